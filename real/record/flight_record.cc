#include "real/record/flight_record.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <filesystem>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "protocol/env/check.h"

namespace holdfast::real {
namespace {

namespace fs = std::filesystem;

// The flight record, a file with the member's latest events, has two blocks of 512 KiB.  They hold
// about ten thousand events or more, and are small enough to copy cheaply.
constexpr TraceFile::Size kSize{.window_bytes = 512 << 10, .windows = 2};

// A process that ran at least this long before it crashed is not in a crash loop.
constexpr std::uint64_t kLoopSeconds = 600;

constexpr std::array kCrashes{SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL};
// Shells and container runtimes report death by a signal as this number plus the signal's.
constexpr int kExitBySignal = 128;

// The signal handler can reach only statics, so the record and the previous handlers are kept here.
TraceFile* crashing = nullptr;
std::array<struct sigaction, kCrashes.size()> handlers_before{};

// The threads that save the record to its file (Savers) stop after a crash, because an older copy
// would overwrite the one in which the signal handler has noted the crash.
std::atomic<bool> has_crashed{false};
std::atomic<int> saves_under_way{0};

// Stops the threads that save the record, and waits for any save in progress.  The wait is bounded,
// because the thread that has crashed may be one of them.
void stop_savers() {
  has_crashed = true;
  const timespec millisecond{.tv_nsec = 1'000'000};
  for (int waited = 0; saves_under_way > 0 && waited < 2000; ++waited)
    ::nanosleep(&millisecond, nullptr);
}

std::uint64_t seconds_now() {
  return static_cast<std::uint64_t>(::time(nullptr));
}

void on_crash(int number, siginfo_t* info, void*) {
  if (crashing != nullptr) {
    stop_savers();
    crashing->mark({.kind = ProcessEnd::Kind::kAborted,
                    .number = static_cast<std::uint32_t>(number),
                    .at = seconds_now()});
    crashing->save(crashing->ring());
  }
  for (std::size_t i = 0; i < kCrashes.size(); ++i)
    if (kCrashes[i] == number) ::sigaction(number, &handlers_before[i], nullptr);
  // A real fault recurs when this handler returns, but a signal from kill() must be raised again.
  if (info->si_code > 0) return;
  // As process 1, such as in a container, the program exits with the code for that signal, because
  // the kernel would drop a raised signal that process 1 does not handle.
  if (::getpid() == 1) ::_exit(kExitBySignal + number);
  ::raise(number);
}

}  // namespace

// Writes the changes of the record to its file from a thread of its own, at most once a second.
class FlightRecord::Saver {
 public:
  explicit Saver(std::unique_ptr<TraceFile> file)
      : file_(std::move(file)),
        thread_([this] { run(); }) {}

  ~Saver() {
    {
      const std::lock_guard lock(mutex_);
      stopping_ = true;
    }
    wake_.notify_one();
    thread_.join();
    file_->save(file_->ring());
  }

  Saver(const Saver&) = delete;
  Saver& operator=(const Saver&) = delete;

  TraceFile& file() { return *file_; }

  void mark(const ProcessEnd& end) {
    const std::lock_guard lock(mutex_);
    file_->mark(end);
  }

  void record(const TracedEvent& event) {
    const std::lock_guard lock(mutex_);
    maybe(file_->record(event));
    if (!std::exchange(changed_, true)) wake_.notify_one();
  }

 private:
  void run() {
    std::string copy;
    std::unique_lock lock(mutex_);
    while (!stopping_) {
      wake_.wait(lock, [this] { return changed_ || stopping_; });
      changed_ = false;
      const auto parts = file_->update_copy(copy);
      lock.unlock();
      ++saves_under_way;
      const auto save = [&](TraceFile::Part part) { return file_->save_part(copy, part); };
      // After a failed write, the empty copy makes the next save write the whole record.
      if (!has_crashed && !std::ranges::all_of(parts, save)) copy.clear();
      --saves_under_way;
      lock.lock();
      wake_.wait_for(lock, std::chrono::seconds(1), [this] { return stopping_; });
    }
  }

  const std::unique_ptr<TraceFile> file_;
  std::mutex mutex_;
  std::condition_variable wake_;
  // This is true if events were recorded since the last save.
  bool changed_ = false;
  bool stopping_ = false;
  // The thread is declared last, because it uses the other fields as soon as it starts.
  std::thread thread_;
};

FlightRecord::FlightRecord(FlightRecord&&) noexcept = default;

FlightRecord::~FlightRecord() = default;

void FlightRecord::record(const TracedEvent& event) {
  if (saver_ != nullptr) saver_->record(event);
}

FlightRecord::FlightRecord(const std::string& folder) : path_(folder + "/flight") {
  const auto former = TraceReader::open(path_);
  // There is no earlier record, or the process died before it wrote the record's header.
  if (!former) return;
  former_ = (*former)->end();
  if (former_->kind != ProcessEnd::Kind::kAborted) return;
  const std::uint64_t started = (*former)->head().started;
  const bool brief = former_->at >= started && former_->at - started < kLoopSeconds;
  crashes_ = brief ? (*former)->head().crashes + 1 : 1;
}

void FlightRecord::begin(TraceHead head, Journal& journal) {
  if (former_ && former_->kind != ProcessEnd::Kind::kEnded) keep_previous_record(journal);
  if (former_ && (former_->kind != ProcessEnd::Kind::kEnded || former_->number != 0))
    restarted_after_failure_ = head.started;
  head.crashes = crashes_;
  auto file = TraceFile::create(path_, head, kSize);
  if (file) {
    saver_ = std::make_unique<Saver>(std::move(*file));
  } else {
    journal.say(
        Level::kWarning,
        "no_flight_record",
        {{"why", file.error()},
         {"next", "the member runs without a flight record; free space on the disk for it"}});
  }
}

// Moves the record of a crash into flight.crashed, and returns its new path.  The first crash of a
// loop shows the original cause, and the last one the current state, so both are kept.
std::string FlightRecord::keep_crashed(std::error_code& error) const {
  const std::string folder = path_ + ".crashed";
  // A regular file with the folder's name would keep the folder from being created, so it is
  // removed first.
  if (fs::is_regular_file(folder, error)) fs::remove(folder, error);
  // A missing or already existing folder is not an error.  Real errors show up in the rename below.
  error.clear();
  maybe(::mkdir(folder.c_str(), 0700) == 0);
  const bool is_first = crashes_ == 1;
  if (is_first) fs::remove(folder + "/last", error);
  const std::string kept = folder + (is_first ? "/first" : "/last");
  fs::rename(path_, kept, error);
  return kept;
}

void FlightRecord::keep_previous_record(Journal& journal) const {
  const bool aborted = former_->kind == ProcessEnd::Kind::kAborted;
  std::error_code error;
  std::string record = path_ + ".killed";
  if (aborted) {
    record = keep_crashed(error);
  } else {
    fs::rename(path_, record, error);
  }
  if (error) record = path_ + ": cannot be saved: " + error.message();
  const Journal::Field next{"next", "holdfast-sim flight FILE prints its last events"};
  if (!aborted) {
    journal.say(Level::kInfo, "former_life_was_killed", {{"record", record}, next});
    return;
  }
  const char* name = ::sigabbrev_np(static_cast<int>(former_->number));
  journal.say(Level::kError,
              "former_life_crashed",
              {{"signal", name == nullptr ? std::to_string(former_->number) : std::string(name)},
               {"crashes_in_a_row", std::to_string(crashes_)},
               {"record", record},
               next});
}

void FlightRecord::end(int exit_code) {
  if (saver_ == nullptr) return;
  // A crash after this point is not noted in the record, because the member has already ended.
  if (crashing == &saver_->file()) crashing = nullptr;
  saver_->mark({.kind = ProcessEnd::Kind::kEnded,
                .number = static_cast<std::uint32_t>(exit_code),
                .at = seconds_now()});
  saver_.reset();
}

void FlightRecord::catch_crashes() {
  crashing = saver_ == nullptr ? nullptr : &saver_->file();
  // The handler needs a stack of its own, because a fiber that overflows its stack has none left.
  static char stack[64 << 10];
  const stack_t other{.ss_sp = stack, .ss_flags = 0, .ss_size = sizeof(stack)};
  HOLDFAST_CHECK(::sigaltstack(&other, nullptr) == 0);

  struct sigaction action {};

  action.sa_sigaction = on_crash;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (std::size_t i = 0; i < kCrashes.size(); ++i) {
    struct sigaction before {};

    HOLDFAST_CHECK(::sigaction(kCrashes[i], &action, &before) == 0);
    // A machine that joins a cluster restarts within its process, and installs the handler again.
    // on_crash() must not then be saved as the previous handler, or it would call itself.
    if (before.sa_sigaction != on_crash) handlers_before[i] = before;
  }
}

Duration pause_after(std::uint64_t crashes) {
  if (crashes < 2) return {};
  return Duration::seconds(
      std::min<std::int64_t>(60, std::int64_t{1} << std::min<std::uint64_t>(crashes - 2, 6)));
}

}  // namespace holdfast::real
