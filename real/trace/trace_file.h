#pragma once

// Stores a member's trace events in a file.  There are two kinds of file.  A growing file keeps all
// events and is memory-mapped, so every recorded event survives a crash of the process.  Nothing is
// synced, so a crash of the machine can lose events.  A ring keeps only the latest events, and
// holds them in memory until save() is called.
//
// The file consists of one header page, with text and numbers, followed by blocks of equal size,
// called windows.  A window begins with its sequence number, which increases by one for each new
// window.  Then come the records, aligned to 8 bytes.  A record has its size (32 bits; 0 ends the
// window), the event's kind (16 bits), the number of its words (16 bits), its time (64 bits), its
// words (the event's numeric arguments) and its bytes (the event's payload).

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/env/node_id.h"

#include "real/trace/trace_ring.h"
#include "real/wire/descriptor.h"

namespace holdfast::real {

// The header of a trace file, which identifies the member that wrote it.
struct TraceHead {
  std::uint64_t cluster = 0;
  std::uint64_t log = 0;
  NodeId member;
  // When the process started, in Unix seconds.
  std::uint64_t started = 0;
  // How many consecutive runs of the member aborted immediately before this one.
  std::uint64_t crashes = 0;
};

// How the process that wrote a file ended.
struct ProcessEnd {
  enum class Kind : std::uint32_t {
    kNone = 0,  // the process is still running, was killed, or died with its machine
    kEnded = 1,
    kAborted = 2,
  };
  Kind kind = Kind::kNone;
  // The exit code for kEnded, or the signal number for kAborted.
  std::uint32_t number = 0;
  // When the process ended, in Unix seconds.
  std::uint64_t at = 0;
};

class TraceFile {
 public:
  using Result = tl::expected<std::unique_ptr<TraceFile>, std::string>;

  struct Size {
    std::size_t window_bytes = 16 << 20;
    // If 0, the file grows as needed and must not exist yet.  Otherwise the file is a ring of this
    // many windows, at least 2, which keeps the latest events and replaces any existing file.
    std::size_t windows = 0;
  };

  // Creates the file.  Disk space is allocated one window at a time, or all at once for a ring, and
  // a full disk is detected at those points.
  static Result create(const std::string& path, const TraceHead& head, Size size);

  static Result create(const std::string& path, const TraceHead& head) {
    return create(path, head, Size());
  }

  // Truncates a growing file to the part that was used.
  ~TraceFile();

  TraceFile(const TraceFile&) = delete;
  TraceFile& operator=(const TraceFile&) = delete;

  // For a ring only: returns its memory, which is an image of the whole file.
  std::string_view ring() const;

  // A range of bytes of ring(), and so of the file.
  struct Part {
    std::size_t at = 0;
    std::size_t bytes = 0;
  };

  // Makes `copy` equal to ring(), and returns the parts that may have changed, oldest first.
  // Requires: `copy` is empty, or unchanged since the last call.
  std::vector<Part> update_copy(std::string& copy);

  // Writes `ring`, the result of ring() or a copy of it, to the file.  Write errors are ignored.
  // May be called from any thread and from signal handlers.
  void save(std::string_view ring) const;

  // Like save(), but writes only `part`.  Returns false after a write error.
  bool save_part(std::string_view ring, Part part) const;

  // Appends `event`.  Returns false if the disk is full, and then for all later events too.  A ring
  // never returns false.
  bool record(const TracedEvent& event);

  // Records in the header how the process ended.  For a ring, this reaches the file with the next
  // save().  May be called from signal handlers.
  void mark(ProcessEnd end);

 private:
  friend class TraceReader;
  struct Head;

  TraceFile(std::string path, Descriptor file, Size size);

  bool is_ring() const { return size_.windows > 0; }

  // Returns the size of the part that stays mapped while the file is open: the header and, for a
  // ring, all windows.  Mapping a ring's windows one at a time would reduce the member's append
  // throughput by up to a fifth, because each newly mapped page causes a page fault on the event
  // loop's thread.
  std::size_t first_bytes() const;

  bool open_window();
  char* map_window(std::size_t offset) const;
  char* map(std::size_t offset, std::size_t bytes) const;

  std::string path_;
  Descriptor file_;
  Size size_;
  Head* head_ = nullptr;
  char* window_ = nullptr;
  std::uint64_t windows_opened_ = 0;
  // The offset of the next record in the current window.
  std::size_t at_ = 0;
  bool full_ = false;
  // How far update_copy() has copied, as an offset in the sequence of all windows ever opened.
  std::uint64_t copied_ = 0;
};

// Reads a trace file, even while it is being written.
class TraceReader {
 public:
  static tl::expected<std::unique_ptr<TraceReader>, std::string> open(const std::string& path);

  ~TraceReader();

  TraceReader(const TraceReader&) = delete;
  TraceReader& operator=(const TraceReader&) = delete;

  const TraceHead& head() const { return head_; }

  ProcessEnd end() const { return end_; }

  // Reads the next event in the order of time.  Returns false at the end of the file or at a
  // damaged record, which damage() then describes.
  bool next(TracedEvent& event);

  // Says where the file is damaged, or is empty if next() has found no damage.
  const std::string& damage() const { return damage_; }

 private:
  TraceReader(std::string path, const char* bytes, std::size_t size);

  std::string take_head();
  bool open_window();

  std::string path_;
  const char* bytes_;
  std::size_t size_;
  TraceHead head_;
  ProcessEnd end_;
  std::size_t window_bytes_ = 0;
  // The file offsets of the unread windows, in reverse order, so the next window is at the back.
  std::vector<std::size_t> windows_;
  std::size_t at_ = 0;
  std::size_t window_end_ = 0;
  std::string damage_;
};

}  // namespace holdfast::real
