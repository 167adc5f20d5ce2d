#include "tools/holdfast-sim/base/pool.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <fstream>
#include <new>

#include <fmt/format.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/program/child.h"
#include "real/program/interrupt.h"
#include "real/wire/descriptor.h"

namespace holdfast::tools {
namespace {

constexpr unsigned kJobsMax = 1024;
// The pool keeps at most this many bytes from the end of a worker's standard error.
constexpr std::size_t kLastWordsMax = 16'384;
constexpr std::int64_t kGraceNs = 1'000'000'000;

std::int64_t now_ns() {
  return std::chrono::steady_clock::now().time_since_epoch().count();
}

// A worker sets this bit in a message's size field if its run is not over yet, and the message
// holds only the violations that were found so far.
constexpr std::uint64_t kFoundSoFar = std::uint64_t{1} << 63;

[[noreturn]] void die(const char* what) {
  std::fprintf(stderr, "holdfast-sim: %s: %s\n", what, std::strerror(errno));
  std::exit(kExitCrash);
}

// Returns false if the reader has closed the pipe.
bool write_message(int fd, const SeedRecord& record, std::uint64_t flag) {
  const std::string bytes = save(record);
  const std::uint64_t size = bytes.size() | flag;
  const std::string_view head(reinterpret_cast<const char*>(&size), sizeof size);
  return real::write_all(fd, head) == 0 && real::write_all(fd, bytes) == 0;
}

std::string content_of(int file) {
  const off_t size = ::lseek(file, 0, SEEK_END);
  const auto wanted = static_cast<std::size_t>(std::max<off_t>(size, 0));
  std::string text(std::min(wanted, kLastWordsMax), '\0');
  const ssize_t got =
      ::pread(file, text.data(), text.size(), static_cast<off_t>(wanted - text.size()));
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  return text;
}

void empty(int file) {
  if (::ftruncate(file, 0) != 0 || ::lseek(file, 0, SEEK_SET) != 0) die("cannot empty a buffer");
}

}  // namespace

// The parent and all workers share this memory.  Each worker reports its current run in a slot.
struct Pool::Shared {
  struct Slot {
    // `current` is the index of the worker's run plus 1, or 0 between runs.
    std::atomic<std::uint64_t> current{0};
    std::atomic<std::int64_t> began_ns{0};
    std::atomic<bool> in_run{false};
  };

  std::atomic<std::uint64_t> next{0};
  std::atomic<bool> stopped{false};
  std::atomic<bool> interrupted{false};
  Slot slots[kJobsMax];
};

struct Pool::Worker {
  pid_t pid = 0;
  unsigned number = 0;
  // `results` is this process's end of the worker's pipe.  It is open while the worker runs.
  real::Descriptor results;
  // `errors` is a file in memory that receives the worker's standard error.
  real::Descriptor errors;
  std::string buffer;
  // `found` holds the violations of the worker's current run, in case the worker dies in that run.
  std::vector<ViolationRecord> found;
  bool killed = false;
};

Pool::Pool(const Options& options, Work work, MakeCrashRecord record_death)
    : options_(options),
      work_(std::move(work)),
      bury_(std::move(record_death)) {
  HOLDFAST_REQUIRE(options.jobs >= 1 && options.jobs <= kJobsMax, options.jobs);
  void* memory =
      ::mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) die("cannot share memory with workers");
  shared_ = new (memory) Shared;
  const auto jobs = options.here ? 0 : std::min<std::uint64_t>(options.jobs, options.count);
  for (unsigned i = 0; i < jobs; ++i) {
    Worker& worker = *workers_.emplace_back(std::make_unique<Worker>());
    worker.number = i;
    worker.errors = real::Descriptor(::memfd_create("stderr of a worker", MFD_CLOEXEC));
    if (!worker.errors.is_open()) die("cannot make a buffer for a worker's standard error");
    start(worker);
  }
}

Pool::~Pool() {
  for (const auto& worker : workers_) {
    if (!worker->results.is_open()) continue;
    ::kill(worker->pid, SIGKILL);
    ::waitpid(worker->pid, nullptr, 0);
  }
  ::munmap(shared_, sizeof(Shared));
}

void Pool::start(Worker& worker) {
  auto ends = real::make_pipe();
  if (!ends) die("cannot make a pipe");
  empty(worker.errors.get());
  worker.found.clear();
  worker.killed = false;
  // Without the flush, both parent and child would write the buffered output.
  std::fflush(nullptr);
  worker.pid = ::fork();
  if (worker.pid < 0) die("cannot start a worker");
  if (worker.pid > 0) {
    worker.results = std::move(ends->read_end);
    return;
  }
  ends->read_end.close();
  worker.results = std::move(ends->write_end);
  work(worker);
}

namespace {

template <typename Slot>
class SharedDispatcher final : public Pool::Dispatcher {
 public:
  SharedDispatcher(const std::atomic<bool>& interrupted, Slot& slot, int results)
      : interrupted_(interrupted),
        slot_(slot),
        results_(results) {}

  bool interrupted() const override { return interrupted_.load(std::memory_order_relaxed); }

  void begins_run() override { slot_.in_run = true; }

  void found(const std::vector<ViolationRecord>& so_far) override {
    SeedRecord record;
    record.found = so_far;
    if (!write_message(results_, record, kFoundSoFar)) ::_exit(1);
  }

 private:
  const std::atomic<bool>& interrupted_;
  Slot& slot_;
  const int results_;
};

}  // namespace

// This is the main loop of a worker process.  It never returns.
void Pool::work(Worker& worker) {
  // A worker dies with its parent, which is the only reader of its results.  SIGINT and SIGTERM may
  // reach the whole process group, but only the parent decides when workers stop.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::signal(SIGINT, SIG_IGN);
  ::signal(SIGTERM, SIG_IGN);
  ::signal(SIGPIPE, SIG_IGN);
  ::dup2(worker.errors.get(), STDERR_FILENO);
  Shared::Slot& slot = shared_->slots[worker.number];
  SharedDispatcher dispatcher(shared_->interrupted, slot, worker.results.get());
  while (!shared_->stopped) {
    const std::uint64_t index = shared_->next.fetch_add(1);
    if (index >= options_.count) break;
    slot.in_run = false;
    slot.began_ns = now_ns();
    slot.current = index + 1;
    SeedRecord record = work_(index, dispatcher);
    record.index = index;
    std::fflush(nullptr);
    if (::lseek(STDERR_FILENO, 0, SEEK_CUR) > 0) {
      record.output = content_of(STDERR_FILENO);
      empty(STDERR_FILENO);
    }
    if (!write_message(worker.results.get(), record, 0)) ::_exit(1);
    slot.current = 0;
  }
  ::_exit(0);
}

bool Pool::over() const {
  if (options_.here) return shared_->stopped || shared_->next >= options_.count;
  return arrived_.empty() && std::all_of(workers_.begin(), workers_.end(), [](const auto& worker) {
           return !worker->results.is_open();
         });
}

void Pool::stop() {
  shared_->stopped = true;
}

void Pool::interrupt() {
  shared_->stopped = true;
  if (!shared_->interrupted.exchange(true)) interrupted_ns_ = now_ns();
}

std::optional<SeedRecord> Pool::pop() {
  if (arrived_.empty()) return std::nullopt;
  const auto first = arrived_.begin();
  const bool complete = std::all_of(workers_.begin(), workers_.end(), [](const auto& worker) {
    return !worker->results.is_open();
  });
  if (first->first != next_index_ && !complete) return std::nullopt;
  SeedRecord record = std::move(first->second);
  next_index_ = first->first + 1;
  arrived_.erase(first);
  return record;
}

namespace {

// A run uses its Dispatcher to report progress and to ask whether it was interrupted.  This one is
// for runs in the main process, which gets Ctrl-C directly and has no parent to report to.
class OwnDispatcher final : public Pool::Dispatcher {
 public:
  bool interrupted() const override { return interrupt_signal() != 0; }

  void begins_run() override {}

  void found(const std::vector<ViolationRecord>& /*so_far*/) override {}
};

}  // namespace

std::optional<SeedRecord> Pool::play_here() {
  OwnDispatcher dispatcher;
  const std::uint64_t index = shared_->next++;
  SeedRecord record = work_(index, dispatcher);
  record.index = index;
  if (record.interrupted) return std::nullopt;
  return record;
}

std::optional<SeedRecord> Pool::next(Duration tick) {
  if (options_.here) return play_here();
  if (auto record = pop()) return record;
  listen(tick);
  return pop();
}

void Pool::listen(Duration tick) {
  std::vector<pollfd> ends;
  std::vector<Worker*> whose;
  for (const auto& worker : workers_) {
    if (!worker->results.is_open()) continue;
    ends.push_back({.fd = worker->results.get(), .events = POLLIN, .revents = 0});
    whose.push_back(worker.get());
  }
  const int ready = ::poll(ends.data(), ends.size(), static_cast<int>(tick.ns() / 1'000'000));
  if (ready < 0 && errno != EINTR) die("cannot wait for workers");
  for (std::size_t i = 0; ready > 0 && i < ends.size(); ++i)
    if (ends[i].revents != 0) read_from(*whose[i]);
  kill_the_stuck();
}

void Pool::read_from(Worker& worker) {
  char bytes[1 << 16];
  const ssize_t got = ::read(worker.results.get(), bytes, sizeof bytes);
  if (got < 0 && errno == EINTR) return;
  if (got > 0) {
    worker.buffer.append(bytes, static_cast<std::size_t>(got));
    take_records(worker);
  } else {
    ended(worker);
  }
}

void Pool::take_records(Worker& worker) {
  std::string_view rest = worker.buffer;
  std::uint64_t size = 0;
  while (rest.size() >= sizeof size) {
    std::memcpy(&size, rest.data(), sizeof size);
    const bool goes_on = (size & kFoundSoFar) != 0;
    size &= ~kFoundSoFar;
    if (rest.size() < sizeof size + size) break;
    auto record = load(rest.substr(sizeof size, size));
    HOLDFAST_CHECK(record.has_value(), worker.number, size);
    worker.found = goes_on ? std::move(record->found) : std::vector<ViolationRecord>();
    if (!goes_on && !record->interrupted) arrived_.emplace(record->index, std::move(*record));
    rest.remove_prefix(sizeof size + size);
  }
  worker.buffer.erase(0, worker.buffer.size() - rest.size());
}

// Handles a worker whose pipe was closed, because the worker has finished or died.
void Pool::ended(Worker& worker) {
  const int status = wait_for_child(worker.pid).value_or(0);
  worker.results.close();
  worker.buffer.clear();
  Shared::Slot& slot = shared_->slots[worker.number];
  const std::uint64_t current = slot.current.exchange(0);
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0 && current == 0) return;
  if (worker.killed && shared_->interrupted) return;
  std::string how = "it ended with exit status " + std::to_string(WEXITSTATUS(status));
  if (worker.killed) {
    how = fmt::format("it did not end within {} s and was killed",
                      options_.patience.ns() / 1'000'000'000);
  } else if (WIFSIGNALED(status)) {
    how = fmt::format("signal {} ({})", WTERMSIG(status), ::strsignal(WTERMSIG(status)));
  }
  const std::string said = last_words(worker);
  if (current == 0) {
    std::fprintf(
        stderr, "holdfast-sim: a worker died between two runs: %s\n%s", how.c_str(), said.c_str());
    std::exit(kExitCrash);
  }
  const Death death{.index = current - 1,
                    .text = how + "\n" + said,
                    .in_run = slot.in_run,
                    .found = std::move(worker.found)};
  SeedRecord record = bury_(death);
  record.index = death.index;
  arrived_.insert_or_assign(death.index, std::move(record));
  if (!shared_->stopped) start(worker);
}

std::string Pool::last_words(const Worker& worker) const {
  return content_of(worker.errors.get());
}

void Pool::kill_the_stuck() {
  // After Ctrl-C, a run stops by itself unless it hangs within one simulated event.  So the workers
  // get a grace period (kGraceNs), after which every worker that is still in a run is killed.
  const bool is_overdue = shared_->interrupted && now_ns() - interrupted_ns_ > kGraceNs;
  const std::int64_t latest = now_ns() - (is_overdue ? 0 : options_.patience.ns());
  for (const auto& worker : workers_) {
    const Shared::Slot& slot = shared_->slots[worker->number];
    if (!worker->results.is_open() || worker->killed || slot.current == 0 ||
        slot.began_ns > latest) {
      continue;
    }
    worker->killed = true;
    ::kill(worker->pid, SIGKILL);
  }
}

scenarios::RunHooks hooks_of(Pool::Dispatcher& dispatcher) {
  scenarios::RunHooks hooks;
  hooks.interrupted = [&dispatcher] { return dispatcher.interrupted(); };
  hooks.at_violation = [&dispatcher](const auto& violations) {
    dispatcher.found(found_of(violations));
  };
  return hooks;
}

bool is_debugged() {
  std::ifstream status("/proc/self/status");
  std::string word;
  while (status >> word)
    if (word == "TracerPid:") return status >> word && word != "0";
  return false;
}

}  // namespace holdfast::tools
