#include "tools/testing/program/stack.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <string_view>

#include <dlfcn.h>
#include <execinfo.h>
#include <link.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace holdfast::tools {
namespace {

constexpr int kFramesMax = Stack().frames.size();
constexpr int kLinesMax = 8;

// Nothing here allocates: the thread of the run may have stopped inside malloc.
using Word = std::array<char, 32>;

void say(std::string_view text) {
  if (::write(STDERR_FILENO, text.data(), text.size()) < 0) return;
}

// What an address is called in the program's file; 0: it lies in a shared library.
std::uintptr_t in_program(void* address) {
  Dl_info info{};
  link_map* map = nullptr;
  if (::dladdr1(address, &info, reinterpret_cast<void**>(&map), RTLD_DL_LINKMAP) == 0) return 0;
  // A return address is that of the next instruction, perhaps on the next line.
  return map->l_name[0] == '\0' ? reinterpret_cast<std::uintptr_t>(address) - map->l_addr - 1 : 0;
}

// Frames of the standard library and of holdfast's fibers and guards say nothing of the user's
// code.
bool is_of_user(std::string_view line) {
  constexpr std::array<std::string_view, 17> kOthers{"/include/c++/",
                                                     "tools/testing/services/",
                                                     "protocol/service/replicated/",
                                                     "protocol/own_files",
                                                     "/bits/gthr",
                                                     "sim/disk/",
                                                     "??",
                                                     "tools/testing/definition/",
                                                     "tools/testing/machines/",
                                                     "tools/testing/program/",
                                                     "tools/testing/protocols/",
                                                     "protocol/fiber/",
                                                     "protocol/host.cc",
                                                     "scenarios/",
                                                     "boost",
                                                     "_fcontext",
                                                     "_elf_gas."};
  return std::ranges::none_of(
      kOthers, [&](std::string_view other) { return line.find(other) != std::string_view::npos; });
}

// Returns how many it has printed.
int print_lines(std::string_view text) {
  int printed = 0;
  while (!text.empty() && printed < kLinesMax) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (!is_of_user(line)) continue;
    constexpr std::string_view kInlined = " (inlined by) ";
    if (line.starts_with(kInlined)) line.remove_prefix(kInlined.size());
    say("  in ");
    say(line.substr(0, line.find(" (discriminator")));
    say("\n");
    ++printed;
  }
  return printed;
}

// Runs a program, and returns the beginning of what it prints.
std::string_view output_of(const char* const* arguments, char* buffer, std::size_t room) {
  int ends[2];
  if (::pipe(ends) != 0) return {};
  // posix_spawn would allocate to redirect the output.
  const int output = ::dup(STDOUT_FILENO);
  ::dup2(ends[1], STDOUT_FILENO);
  pid_t child = 0;
  const int problem = ::posix_spawnp(
      &child, arguments[0], nullptr, nullptr, const_cast<char* const*>(arguments), ::environ);
  ::dup2(output, STDOUT_FILENO);
  ::close(ends[1]);
  std::size_t size = 0;
  while (problem == 0 && size < room) {
    const ssize_t got = ::read(ends[0], buffer + size, room - size);
    if (got <= 0) break;
    size += static_cast<std::size_t>(got);
  }
  if (problem == 0) {
    ::kill(child, SIGKILL);
    ::waitpid(child, nullptr, 0);
  }
  return {buffer, size};
}

}  // namespace

Stack this_stack() {
  Stack stack;
  stack.count = ::backtrace(stack.frames.data(), kFramesMax);
  return stack;
}

void print_stack(const Stack& stack) {
  const auto& [frames, count] = stack;
  Word program{};
  std::snprintf(program.data(), program.size(), "/proc/%d/exe", static_cast<int>(::getpid()));
  std::array<Word, kFramesMax> words{};
  std::array<const char*, kFramesMax + 5> arguments{"addr2line", "-Cfpi", "-e", program.data()};
  std::size_t used = 4;
  for (std::size_t i = 0; i < static_cast<std::size_t>(count); ++i) {
    const std::uintptr_t address = in_program(frames[i]);
    if (address == 0) continue;
    std::snprintf(words[i].data(), words[i].size(), "%#jx", static_cast<std::uintmax_t>(address));
    arguments[used++] = words[i].data();
  }
  static std::array<char, 1 << 17> buffer;
  if (print_lines(output_of(arguments.data(), buffer.data(), buffer.size())) > 0) return;
  say("  for files and lines, compile with -g and install addr2line (binutils)\n");
  ::backtrace_symbols_fd(frames.data(), count, STDERR_FILENO);
}

}  // namespace holdfast::tools
