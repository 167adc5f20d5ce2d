#pragma once

// Writes a program's log messages for operators to a stream, as text or as JSON.

#include <atomic>
#include <cstdint>
#include <cstdio>
#include <mutex>
#include <string>
#include <string_view>

#include "protocol/link/journal.h"
#include "protocol/link/lossy_lines.h"

namespace holdfast::real {

struct LogOptions {
  // If true, each line is a JSON object instead of name=value pairs.
  bool json = false;
  Level lowest = Level::kInfo;
};

// Writes one line per event, with the time (UTC), the level, the event's name and its fields as
// name=value.  Values that contain special characters are quoted.  It may be called from any
// thread.
//
// It never blocks.  Lines for which a pipe or a terminal has no room are dropped, and their number
// is reported before the next line that is written.
class TextJournal final : public Journal {
 public:
  // `out` must outlive the journal.
  explicit TextJournal(std::FILE* out, LogOptions options = {})
      : out_(out),
        json_(options.json),
        lowest_(options.lowest) {}

  // From now on, events below the level `lowest` are not written.
  void set_level(Level lowest) { lowest_ = lowest; }

  void say(Level level, std::string_view event, const Fields& fields) override;

  // Formats an event without the time: "level=info event=NAME field=value".
  static std::string line(Level level, std::string_view event, const Fields& fields);

  // Formats an event as one JSON object, which starts with `time` unless that is empty.  Invalid
  // UTF-8 is replaced.
  static std::string json_line(std::string_view time,
                               Level level,
                               std::string_view event,
                               const Fields& fields);

 private:
  std::string text_of(Level level, std::string_view event, const Fields& fields) const;

  std::FILE* out_;
  bool json_;
  std::mutex mutex_;
  LossyLogWriter lines_;
  std::atomic<Level> lowest_;
};

}  // namespace holdfast::real
