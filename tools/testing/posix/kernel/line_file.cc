#include "tools/testing/posix/kernel/line_file.h"

#include <algorithm>
#include <utility>

#include <sys/syscall.h>

namespace holdfast::posix {
namespace {

struct LineFile final : Description {
  LineFile(Simulator& its_simulator, LineSource its_source)
      : simulator(its_simulator),
        source(its_source) {}

  long read(std::span<char>) override { return 0; }

  long write(std::string_view bytes) override {
    for (const char c : bytes) {
      if (c != '\n') line += c;
      // A line that is too long is sent as it is, so that the simulator refuses it.
      if (c == '\n' || line.size() > kLineBytesMax) send_line();
    }
    return std::ssize(bytes);
  }

  // A last line counts without its line break, unless the end of its process has cut it short.
  void on_close() override {
    if (line.ends_with('}') && std::ranges::count(line, '{') == std::ranges::count(line, '}'))
      send_line();
  }

  void send_line() {
    simulator.send({Message::Kind::kLine, {static_cast<int>(source)}, std::exchange(line, "")});
  }

  bool can_wait() const override { return false; }

  Simulator& simulator;
  const LineSource source;
  std::string line;
};

}  // namespace

std::shared_ptr<Description> open_line_file(Simulator& simulator, std::string_view path) {
  using enum LineSource;
  for (const LineSource source : {kAssertions, kCalls, kLauncher})
    if (path == path_of(source)) return std::make_shared<LineFile>(simulator, source);
  return nullptr;
}

long answer_about_line_files(const SystemCall& call, const Descriptors& descriptors) {
  switch (call.number) {
    case SYS_ftruncate:
    case SYS_fchmod:
    case SYS_fsync:
    case SYS_fdatasync:
    case SYS_flock:
    case SYS_lseek:
      return descriptors.find<LineFile>(call.arguments[0]) ? 0 : kNotModelled;
    default:
      return kNotModelled;
  }
}

}  // namespace holdfast::posix
