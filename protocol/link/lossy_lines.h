#pragma once

// Log lines on their way to a reader that may hang.  They never wait, and nothing is queued: a line
// that finds no room is dropped and counted.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "protocol/link/namespaces.h"

namespace holdfast::protocol_link {

// The port for log output.
class LogOutput {
 public:
  // What a pipe with any room takes at once.
  static constexpr std::size_t kPartBytes = 4096;

  virtual ~LogOutput() = default;

  virtual bool has_room() = 0;

  // At most kPartBytes.  Blocks unless has_room().
  virtual void write(std::string_view part) = 0;
};

class LossyLines {
 public:
  // The line that says how many were lost.
  using Note = std::function<std::string(std::uint64_t lost)>;

  // NonVoterNetwork end with a newline.
  void write(LogOutput& out, std::string_view line, const Note& note);

 private:
  bool try_write(LogOutput& out, std::string_view line);

  std::uint64_t lost_ = 0;
  // Only the beginning of the last line was written.
  bool is_cut_ = false;
};

}  // namespace holdfast::protocol_link
