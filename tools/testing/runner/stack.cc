#include "tools/testing/runner/stack.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/core/demangle.hpp>
#include <dlfcn.h>
#include <execinfo.h>
#include <fmt/format.h>
#include <link.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

namespace holdfast::tools {
namespace {

constexpr int kFramesMax = Stack().frames.size();
constexpr int kLinesMax = 8;
// A printed stack gives at most this many lines to frames in shared libraries, so that there is
// room for the user's code that called them.
constexpr int kLibraryLinesMax = 5;
constexpr std::string_view kProgram = "program";

// stack_text() and its helpers must not allocate, because the run's thread may have stopped inside
// malloc.
using Word = std::array<char, 32>;

struct Place {
  // This is the name of a shared library, or kProgram.  It is empty for an address outside all
  // code.
  std::string_view file;
  std::uintptr_t offset = 0;
  // This is null if the function is not exported.
  const char* function = nullptr;

  bool is_of_system() const {
    constexpr std::array<std::string_view, 7> kLibraries{"libc.",
                                                         "libstdc++.",
                                                         "libgcc_s.",
                                                         "libasan.",
                                                         "libboost_context.",
                                                         "ld-linux",
                                                         "linux-vdso"};
    return file.empty() ||
           std::ranges::any_of(kLibraries, [&](auto name) { return file.starts_with(name); });
  }
};

Place locate(const void* address) {
  Dl_info info{};
  link_map* map = nullptr;
  if (::dladdr1(address, &info, reinterpret_cast<void**>(&map), RTLD_DL_LINKMAP) == 0) return {};
  const std::string_view path = map->l_name;
  // The offset is reduced by 1 to point into the call instruction.  The return address itself is
  // that of the next instruction, which may belong to the next source line.
  return {.file = path.empty() ? kProgram : path.substr(path.rfind('/') + 1),
          .offset = reinterpret_cast<std::uintptr_t>(address) - map->l_addr - 1,
          .function = info.dli_sname};
}

// Returns false for the frames of the standard library and of holdfast's fibers and guards, because
// they say nothing about the user's code.
bool is_of_user(std::string_view line) {
  constexpr std::array<std::string_view, 16> kOthers{"holdfast::sim::",
                                                     "holdfast::posix::",
                                                     "tools/testing/posix/",
                                                     "/include/c++/",
                                                     "protocol/service/",
                                                     "protocol/own_files",
                                                     "/bits/gthr",
                                                     "sim/disk/",
                                                     "?? ",
                                                     "tools/testing/runner/",
                                                     "protocol/fiber/",
                                                     "protocol/host.cc",
                                                     "scenarios/",
                                                     "boost",
                                                     "_fcontext",
                                                     "_elf_gas."};
  const auto has = [&](std::string_view part) { return line.find(part) != std::string_view::npos; };
  if (line.ends_with(":?") && (has("holdfast::") || line.starts_with("std::") || has("_start ")))
    return false;
  return std::ranges::none_of(kOthers, has);
}

// Removes the lines of one address from the output of addr2line, and visits the lines that are in
// the user's code.
template <typename Visit>
void take_lines(std::string_view& text, const Visit& visit) {
  constexpr std::string_view kInlined = " (inlined by) ";
  do {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (line.starts_with(kInlined)) line.remove_prefix(kInlined.size());
    if (line.empty() || !is_of_user(line)) continue;
    visit(line.substr(0, line.ends_with(":?") ? line.rfind(" at ") : line.find(" (discriminator")));
  } while (text.starts_with(kInlined));
}

// Runs a program, and returns the beginning of what it prints.
std::string_view output_of(const char* const* arguments, char* buffer, std::size_t room) {
  int ends[2];
  if (::pipe(ends) != 0) return {};
  // The child inherits the pipe through a temporary redirection of this process's own output.  The
  // file actions of posix_spawn would allocate memory, which could deadlock here.
  const int output = ::dup(STDOUT_FILENO);
  ::dup2(ends[1], STDOUT_FILENO);
  pid_t child = 0;
  const int problem = ::posix_spawnp(
      &child, arguments[0], nullptr, nullptr, const_cast<char* const*>(arguments), ::environ);
  ::dup2(output, STDOUT_FILENO);
  ::close(output);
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
  ::close(ends[0]);
  return {buffer, size};
}

// Returns the output of addr2line for the places that are in the executable itself.
std::string_view source_lines(std::span<const Place> places) {
  Word program{};
  std::snprintf(program.data(), program.size(), "/proc/%d/exe", static_cast<int>(::getpid()));
  std::array<Word, kFramesMax> words{};
  std::array<const char*, kFramesMax + 5> arguments{"addr2line", "-Cfpi", "-e", program.data()};
  std::size_t used = 0;
  for (const Place& place : places) {
    if (place.file != kProgram) continue;
    std::snprintf(words[used].data(), sizeof(Word), "%#jx", std::uintmax_t{place.offset});
    arguments[4 + used] = words[used].data();
    ++used;
  }
  static std::array<char, 1 << 17> buffer;
  return used == 0 ? "" : output_of(arguments.data(), buffer.data(), buffer.size());
}

}  // namespace

Stack this_stack() {
  Stack stack;
  stack.count = ::backtrace(stack.frames.data(), kFramesMax);
  return stack;
}

std::string demangled(const char* symbol) {
  return std::string_view(symbol).starts_with("_Z") ? boost::core::demangle(symbol) : symbol;
}

std::string_view stack_text(const Stack& stack, std::string (*name_of)(const char*)) {
  std::array<Place, kFramesMax> places{};
  std::transform(stack.frames.begin(), stack.frames.begin() + stack.count, places.begin(), locate);
  std::string_view lines = source_lines(places);
  static std::array<char, 8192> text;
  char* end = text.data();
  const auto append = [&](std::string_view part) {
    end += part.copy(end, static_cast<std::size_t>(text.data() + text.size() - end));
  };
  // Without symbols, each line begins with question marks.
  const bool has_lines = !lines.empty() && !lines.starts_with("??");
  int shown = 0;
  bool lacks_file = false;
  const auto show = [&](std::string_view line) {
    if (++shown > kLinesMax && has_lines) return;
    // Names are cut, because the name of a template can fill several lines.
    constexpr std::size_t kNameMax = 80;
    const std::size_t name = std::min(line.rfind(" at "), line.size());
    lacks_file = name == line.size() && (lacks_file || shown == 1);
    append("  in ");
    append(line.substr(0, std::min(name, kNameMax)));
    append(name > kNameMax ? "..." : "");
    append(line.substr(name));
    append("\n");
  };
  for (const Place& place : places) {
    if (place.file == kProgram && has_lines) {
      take_lines(lines, show);
    } else if (!place.is_of_system() && (shown < kLibraryLinesMax || !has_lines)) {
      std::array<char, 300> line{};
      const char* const symbol = place.function != nullptr ? place.function : "";
      fmt::format_to_n(line.data(),
                       line.size() - 1,
                       "{}+{:#x} {}",
                       place.file,
                       place.offset,
                       name_of != nullptr ? name_of(symbol).c_str() : symbol);
      show(line.data());
    }
  }
  if (!has_lines || lacks_file)
    append("  for files and lines, compile with -g and install addr2line (binutils)\n");
  return {text.data(), end};
}

std::string place_of(const void* address) {
  const Place place = locate(address);
  return fmt::format("{}+{:#x}", place.file, place.offset);
}

std::string place_of_signal(const Stack& stack) {
  const auto is_of_system = [](void* frame) { return locate(frame).is_of_system(); };
  const auto end = stack.frames.begin() + stack.count;
  // The signal handler returns into the C library, so the fault is in the first frame after that
  // library's frames.
  const auto found =
      std::find_if_not(std::find_if(stack.frames.begin(), end, is_of_system), end, is_of_system);
  return found == end ? "unknown" : place_of(*found);
}

std::string with_source_lines(std::string text) {
  const std::string mark = fmt::format(" {}+0x", kProgram);
  std::vector<Place> places;
  for (std::size_t at = text.find(mark); at != std::string::npos && places.size() < kFramesMax;
       at = text.find(mark, at + 1))
    places.push_back({kProgram, std::strtoull(&text[at + mark.size()], nullptr, 16)});
  std::string_view lines = source_lines(places);
  for (const Place& place : places) {
    const std::string word = fmt::format("{}+{:#x}", kProgram, place.offset);
    std::size_t at = text.find(word);
    take_lines(lines, [&](std::string_view line) {
      if (line.find(" at ") != std::string_view::npos)
        line.remove_prefix(line.find_last_of("/ ") + 1);
      if (at != std::string::npos)
        text.replace(std::exchange(at, std::string::npos), word.size(), line);
    });
  }
  return text;
}

}  // namespace holdfast::tools
