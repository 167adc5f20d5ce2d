#include "real/trace/trace_file.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/wire/system_text.h"

namespace holdfast::real {
namespace {

constexpr char kMagic[] = "holdfast trace 1\n";
constexpr std::size_t kHeadBytes = 4096;
// A trace file is divided into blocks of equal size, called windows.  Each begins with its sequence
// number, which has this size.
constexpr std::size_t kWindowHeadBytes = 8;
constexpr std::size_t kWindowBytesMax = std::size_t{1} << 30;

struct RecordHead {
  std::uint32_t size;
  std::uint16_t kind;
  std::uint16_t words;
  std::int64_t at;
};

std::size_t aligned(std::size_t bytes) {
  return (bytes + 7) / 8 * 8;
}

// Says why the file does not begin like a trace, or returns "".
std::string problem_of_magic(int file) {
  char magic[sizeof(kMagic)] = {};
  if (::pread(file, magic, sizeof(magic), 0) < 0) return "cannot be read: " + system_text(errno);
  if (std::ranges::all_of(magic, [](char c) { return c == 0; }))
    return "has no events: the member was killed while it started";
  if (std::ranges::equal(magic, kMagic)) return "";
  return "is not a trace of a member (holdfastd writes them)";
}

}  // namespace

// The header as it lies in the first mapped page.  TraceReader works on a copy.
struct TraceFile::Head {
  char magic[24];
  std::uint64_t window_bytes;
  std::uint64_t cluster;
  std::uint64_t log;
  std::uint64_t member;
  std::uint64_t started;
  std::uint64_t crashes;
  std::uint64_t end_at;
  std::uint32_t end_number;
  std::uint32_t end;
};

TraceFile::TraceFile(std::string path, Descriptor file, Size size)
    : path_(std::move(path)),
      file_(std::move(file)),
      size_(size) {}

TraceFile::Result TraceFile::create(const std::string& path, const TraceHead& head, Size size) {
  HOLDFAST_REQUIRE(size.windows != 1 && size.window_bytes % 4096 == 0);
  const int mode = size.windows == 0 ? O_EXCL : O_TRUNC;
  Descriptor file = open_descriptor(path, O_RDWR | O_CREAT | mode);
  if (!file.is_open()) {
    return tl::unexpected(path + ": cannot be created: " + system_text(errno) +
                          (errno == EEXIST ? "; name a file that does not exist yet" : ""));
  }
  std::unique_ptr<TraceFile> made(new TraceFile(path, std::move(file), size));
  // A ring is a trace file of fixed size that overwrites its oldest events.  It is allocated whole
  // here, so that it never runs out of space later.
  const std::size_t bytes = made->first_bytes();
  const int error = ::posix_fallocate(made->file_.get(), 0, static_cast<off_t>(bytes));
  if (error == 0) made->head_ = reinterpret_cast<Head*>(made->map(0, bytes));
  if (made->head_ == nullptr || !made->open_window()) {
    const int why = error == 0 ? errno : error;
    ::unlink(path.c_str());
    return tl::unexpected(path + ": no space for its events: " + system_text(why));
  }
  Head& written = *made->head_;
  written.window_bytes = size.window_bytes;
  written.cluster = head.cluster;
  written.log = head.log;
  written.member = head.member.value;
  written.started = head.started;
  written.crashes = head.crashes;
  // The magic bytes that identify the file are written last.  If the process dies before that, a
  // reader reports a trace without events, and not a damaged one.
  std::atomic_signal_fence(std::memory_order_seq_cst);
  std::memcpy(written.magic, kMagic, sizeof(kMagic));
  if (made->is_ring()) made->save(made->ring());
  return made;
}

TraceFile::~TraceFile() {
  if (head_ != nullptr) ::munmap(head_, first_bytes());
  if (window_ != nullptr && !is_ring()) {
    ::munmap(window_, size_.window_bytes);
    // If the truncation fails, the file ends with zeros, which a reader takes for the end.
    const std::size_t used = kHeadBytes + (windows_opened_ - 1) * size_.window_bytes + at_;
    maybe(::ftruncate(file_.get(), static_cast<off_t>(used)) == 0);
  }
}

std::size_t TraceFile::first_bytes() const {
  return kHeadBytes + size_.windows * size_.window_bytes;
}

std::string_view TraceFile::ring() const {
  HOLDFAST_REQUIRE(is_ring());
  return {reinterpret_cast<const char*>(head_), first_bytes()};
}

std::vector<TraceFile::Part> TraceFile::update_copy(std::string& copy) {
  const std::size_t ring_bytes = size_.windows * size_.window_bytes;
  const std::uint64_t end = (windows_opened_ - 1) * size_.window_bytes + at_;
  const std::uint64_t from = std::exchange(copied_, end);
  // The changed bytes include the size field of 0 that follows the last record and marks the end.
  const std::size_t bytes = end - from + sizeof(std::uint32_t);
  if (copy.empty() || bytes >= ring_bytes) {
    copy = ring();
    return {{0, copy.size()}};
  }
  std::vector<Part> parts;
  if (std::memcmp(copy.data(), head_, kHeadBytes) != 0) parts.push_back({0, kHeadBytes});
  const std::size_t before_wrap = std::min<std::size_t>(bytes, ring_bytes - from % ring_bytes);
  parts.push_back({kHeadBytes + from % ring_bytes, before_wrap});
  if (before_wrap < bytes) parts.push_back({kHeadBytes, bytes - before_wrap});
  for (const Part& part : parts)
    ring().copy(copy.data() + part.at, part.bytes, part.at);
  return parts;
}

void TraceFile::save(std::string_view ring) const {
  maybe(save_part(ring, {0, ring.size()}));
}

bool TraceFile::save_part(std::string_view ring, Part part) const {
  while (part.bytes > 0) {
    const ssize_t count =
        ::pwrite(file_.get(), ring.data() + part.at, part.bytes, static_cast<off_t>(part.at));
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return false;
    part.at += static_cast<std::size_t>(count);
    part.bytes -= static_cast<std::size_t>(count);
  }
  return true;
}

// Writing to a mapped page of a file can block until the disk responds, so a ring (a trace of fixed
// size that keeps the latest events) is kept in anonymous memory instead.
char* TraceFile::map(std::size_t offset, std::size_t bytes) const {
  const int flags = is_ring() ? MAP_PRIVATE | MAP_ANONYMOUS : MAP_SHARED;
  void* at = ::mmap(nullptr,
                    bytes,
                    PROT_READ | PROT_WRITE,
                    flags,
                    is_ring() ? -1 : file_.get(),
                    static_cast<off_t>(offset));
  return at == MAP_FAILED ? nullptr : static_cast<char*>(at);
}

char* TraceFile::map_window(std::size_t offset) const {
  // The blocks are allocated first, because on a full disk a write to a mapped hole raises SIGBUS.
  const int error = ::posix_fallocate(
      file_.get(), static_cast<off_t>(offset), static_cast<off_t>(size_.window_bytes));
  if (error != 0) {
    errno = error;
    return nullptr;
  }
  return map(offset, size_.window_bytes);
}

bool TraceFile::open_window() {
  const std::uint64_t number = windows_opened_;
  if (is_ring()) {
    window_ =
        reinterpret_cast<char*>(head_) + kHeadBytes + number % size_.windows * size_.window_bytes;
  } else {
    char* const window = map_window(kHeadBytes + number * size_.window_bytes);
    if (window == nullptr) return false;
    if (window_ != nullptr) ::munmap(window_, size_.window_bytes);
    window_ = window;
  }
  // This window (block of the file) may be reused.  It is emptied before it gets the newest
  // sequence number, so that its old records never look new.
  std::memset(window_ + kWindowHeadBytes, 0, sizeof(RecordHead));
  std::atomic_signal_fence(std::memory_order_seq_cst);
  const std::uint64_t shown = number + 1;
  std::memcpy(window_, &shown, sizeof(shown));
  at_ = kWindowHeadBytes;
  ++windows_opened_;
  return true;
}

bool TraceFile::record(const TracedEvent& event) {
  const std::size_t words = event.words.size() * sizeof(std::uint64_t);
  const std::size_t size = sizeof(RecordHead) + words + event.bytes.size();
  HOLDFAST_REQUIRE(kWindowHeadBytes + aligned(size) + sizeof(std::uint32_t) <= size_.window_bytes);
  // The current window (block of the file) must have room for the record, and for the size field of
  // 0 that marks the end of its records.
  if (!full_ && at_ + aligned(size) + sizeof(std::uint32_t) > size_.window_bytes) {
    full_ = !open_window();
  }
  if (full_) return false;
  char* const to = window_ + at_;
  const RecordHead head{.size = 0,
                        .kind = static_cast<std::uint16_t>(event.kind),
                        .words = static_cast<std::uint16_t>(event.words.size()),
                        .at = event.at.ns()};
  std::memcpy(to, &head, sizeof(head));
  if (words > 0) std::memcpy(to + sizeof(head), event.words.data(), words);
  if (!event.bytes.empty()) {
    std::memcpy(to + sizeof(head) + words, event.bytes.data(), event.bytes.size());
  }
  std::memset(to + aligned(size), 0, sizeof(std::uint32_t));
  // The record's size is written last.  If the process dies before that, the size is still 0, which
  // a reader takes for the end of the records in this block of the file.
  std::atomic_signal_fence(std::memory_order_seq_cst);
  const auto shown = static_cast<std::uint32_t>(size);
  std::memcpy(to, &shown, sizeof(shown));
  at_ += aligned(size);
  return true;
}

void TraceFile::mark(ProcessEnd end) {
  head_->end_number = end.number;
  head_->end_at = end.at;
  head_->end = static_cast<std::uint32_t>(end.kind);
}

// --- reading

TraceReader::TraceReader(std::string path, const char* bytes, std::size_t size)
    : path_(std::move(path)),
      bytes_(bytes),
      size_(size) {}

TraceReader::~TraceReader() {
  ::munmap(const_cast<char*>(bytes_), size_);
}

tl::expected<std::unique_ptr<TraceReader>, std::string> TraceReader::open(const std::string& path) {
  const Descriptor file = open_descriptor(path, O_RDONLY);
  if (!file.is_open()) return tl::unexpected(path + ": cannot be opened: " + system_text(errno));

  struct stat status {};

  void* bytes = MAP_FAILED;
  const bool is_known = ::fstat(file.get(), &status) == 0;
  const bool is_short =
      is_known && S_ISREG(status.st_mode) && status.st_size < static_cast<off_t>(kHeadBytes);
  // The magic is checked first, because a large file of another kind may be too large to map.
  const std::string foreign =
      S_ISREG(status.st_mode) && !is_short ? problem_of_magic(file.get()) : "";
  if (is_known && !is_short && foreign.empty()) {
    bytes = ::mmap(
        nullptr, static_cast<std::size_t>(status.st_size), PROT_READ, MAP_PRIVATE, file.get(), 0);
  }
  const int code = S_ISDIR(status.st_mode) ? EISDIR : errno;
  if (is_short)
    return tl::unexpected(path + ": is too short for a trace; give a file of holdfastd --trace");
  if (!foreign.empty()) return tl::unexpected(path + ": " + foreign);
  if (bytes == MAP_FAILED) return tl::unexpected(path + ": cannot be read: " + system_text(code));
  std::unique_ptr<TraceReader> reader(new TraceReader(
      path, static_cast<const char*>(bytes), static_cast<std::size_t>(status.st_size)));
  if (auto wrong = reader->take_head(); !wrong.empty()) {
    return tl::unexpected(path + ": " + std::move(wrong));
  }
  return reader;
}

std::string TraceReader::take_head() {
  TraceFile::Head head{};
  std::memcpy(&head, bytes_, sizeof(head));
  if (head.window_bytes < 4096 || head.window_bytes % 4096 != 0 ||
      head.window_bytes > kWindowBytesMax || head.member > 255 ||
      head.end > static_cast<std::uint32_t>(ProcessEnd::Kind::kAborted)) {
    return "its header is damaged";
  }
  head_ = {.cluster = head.cluster,
           .log = head.log,
           .member = NodeId{static_cast<std::uint8_t>(head.member)},
           .started = head.started,
           .crashes = head.crashes};
  end_ = {.kind = static_cast<ProcessEnd::Kind>(head.end),
          .number = head.end_number,
          .at = head.end_at};
  window_bytes_ = head.window_bytes;
  std::vector<std::pair<std::uint64_t, std::size_t>> numbered;
  for (std::size_t at = kHeadBytes; at + kWindowHeadBytes <= size_; at += window_bytes_) {
    std::uint64_t number = 0;
    std::memcpy(&number, bytes_ + at, sizeof(number));
    // A window (block of the file) whose sequence number is 0 has never been written.
    if (number != 0) numbered.emplace_back(number, at);
  }
  std::sort(numbered.rbegin(), numbered.rend());
  for (const auto& [number, at] : numbered)
    windows_.push_back(at);
  return "";
}

bool TraceReader::open_window() {
  if (windows_.empty()) return false;
  at_ = windows_.back() + kWindowHeadBytes;
  window_end_ = std::min(windows_.back() + window_bytes_, size_);
  windows_.pop_back();
  return true;
}

bool TraceReader::next(TracedEvent& event) {
  while (true) {
    RecordHead head{};
    if (at_ + sizeof(head.size) <= window_end_) {
      std::memcpy(&head.size, bytes_ + at_, sizeof(head.size));
    }
    if (head.size == 0) {
      if (!open_window()) return false;
      continue;
    }
    if (head.size < sizeof(head) || head.size > window_end_ - at_) break;
    std::memcpy(&head, bytes_ + at_, sizeof(head));
    const std::size_t words = head.words * sizeof(std::uint64_t);
    if (head.size < sizeof(head) + words) break;
    const char* const from = bytes_ + at_ + sizeof(head);
    event.at = Instant::at(head.at);
    event.kind = static_cast<EventKind>(head.kind);
    event.words.resize(head.words);
    if (words > 0) std::memcpy(event.words.data(), from, words);
    event.bytes.assign(from + words, head.size - sizeof(head) - words);
    at_ += aligned(head.size);
    return true;
  }
  damage_ = path_ + ": no record at byte " + std::to_string(at_);
  windows_.clear();
  at_ = window_end_;
  return false;
}

}  // namespace holdfast::real
