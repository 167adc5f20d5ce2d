#pragma once

// The simulator, as the process of a machine sees it.  If the simulator closes the channel, the
// machine has crashed: the process then ends at once, without unwinding or destroying anything.

#include <functional>
#include <optional>
#include <string>

#include "protocol/env/node_id.h"

#include "tools/testing/posix/kernel/channel.h"

namespace holdfast::posix {

class Simulator {
 public:
  explicit Simulator(int socket);

  const Message& boot() const { return boot_; }

  const BootSettings& settings() const { return settings_; }

  NodeId self() const { return NodeId{static_cast<std::uint8_t>(boot_.numbers[1])}; }

  void send(const Message& message) { channel_.send(message); }

  Message receive();

  // Adds a line that a process has printed to the timeline.  A line that comes again and again is
  // only counted, until end_repeats().
  void print(std::string line);
  void end_repeats();

  // Sends the stack of the running thread.
  void send_stack() { send(with_stack({Message::Kind::kStack})); }

  // This returns the stack as text if the running thread belongs to an executable.
  std::function<std::optional<std::string>()> foreign_stack;
  // This prints any output that still lacks its final newline.
  std::function<void()> flush_output;

  // These end the process.  The last two fail the run, with the caller's stack.
  [[noreturn]] void exit(int status);
  [[noreturn]] void crash(std::string_view text);
  [[noreturn]] void refuse(const std::string& text);

 private:
  Message with_stack(Message message) const;
  [[noreturn]] void end_with(const Message& last);
  [[noreturn]] void fail(Message::Kind kind, const std::string& text);

  Channel channel_;
  const Message boot_;
  const BootSettings settings_;
  // The last complete line that a process has printed.  It is added to the report of a crash,
  // because it often gives the reason.
  std::string printed_;
  int repeats_ = 0;
  // The failure to report.  It is stored before the stack trace is taken, so that if taking the
  // trace crashes too, the original failure is still the one reported.
  std::optional<Message> failure_;
};

}  // namespace holdfast::posix
