#pragma once

// The flight record is a file in a member's data directory that holds the member's most recent
// events.  After the process has died, `holdfast-sim flight FILE` prints them.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <system_error>

#include "protocol/link/journal.h"

#include "real/trace/trace_file.h"

namespace holdfast::real {

class FlightRecord {
 public:
  // Reads the record that the previous process left in `folder`.  Changes no file.
  explicit FlightRecord(const std::string& folder);
  FlightRecord(FlightRecord&&) noexcept;
  ~FlightRecord();

  // The number of consecutive runs of the member, just before this one, that crashed within ten
  // minutes of starting.
  std::uint64_t crashes() const { return crashes_; }

  // After begin(): the Unix time of this start, unless it is the first or the previous process
  // ended with the exit code 0.  Otherwise 0.
  std::uint64_t restarted_after_failure() const { return restarted_after_failure_; }

  // Starts to record events.  If the previous process was killed or crashed, its record is kept
  // under another name, and that name is logged to `journal`.  Of several crashes in a row, the
  // records of the first and the last crash are kept.  If the disk has no space for a record, this
  // is logged and nothing is recorded.
  void begin(TraceHead head, Journal& journal);

  // Adds an event without waiting for the disk.  The event reaches the file within a second, or
  // when the process crashes.
  void record(const TracedEvent& event);

  // Marks in the record that the process exits normally, with this exit code.
  void end(int exit_code);

  // Installs handlers for signals such as SIGSEGV and SIGABRT, which note the crash in the record
  // and save it.  Only one record in a program can use this, and the handlers are never removed.
  void catch_crashes();

 private:
  class Saver;

  void keep_previous_record(Journal& journal) const;
  std::string keep_crashed(std::error_code& error) const;

  std::string path_;
  // How the previous process ended; empty if there was none.
  std::optional<ProcessEnd> former_;
  std::uint64_t crashes_ = 0;
  std::uint64_t restarted_after_failure_ = 0;
  std::unique_ptr<Saver> saver_;
};

// Returns how long a member waits before it starts, after this many crashes in a row.  It does not
// wait after the first crash.  It waits one second after the second, and then twice as long each
// time, up to a minute.
Duration pause_after(std::uint64_t crashes);

}  // namespace holdfast::real
