#pragma once

// Writes log lines to an output whose reader may hang, such as a pipe.  Writing never blocks and
// nothing is queued: if the output has no room, the line is dropped and counted.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "protocol/env/namespaces.h"

namespace holdfast::protocol_link {

// The interface of the destination of log lines.
class LogOutput {
 public:
  // The number of bytes that a writable pipe accepts without blocking.
  static constexpr std::size_t kPartBytes = 4096;

  virtual ~LogOutput() = default;

  virtual bool has_room() = 0;

  // Writes `part`, which has at most kPartBytes bytes.  Blocks unless has_room() is true.
  virtual void write(std::string_view part) = 0;
};

class LossyLogWriter {
 public:
  // Formats the log line that reports how many lines were dropped.
  using Note = std::function<std::string(std::uint64_t lost)>;

  // Writes `line`, or drops it if `out` has no room.  If earlier lines were dropped, a line that
  // reports their number, formatted by `note`, is written first.  Both lines must end with a
  // newline.
  void write(LogOutput& out, std::string_view line, const Note& note);

 private:
  bool try_write(LogOutput& out, std::string_view line);

  std::uint64_t lost_ = 0;
  // True if only the beginning of the last line was written.
  bool is_cut_ = false;
};

}  // namespace holdfast::protocol_link
