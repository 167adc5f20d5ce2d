#include "real/cli/load_run.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <utility>

#include <poll.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/wire/monotonic.h"
#include "real/wire/os_random.h"

namespace holdfast::tools {
namespace {

using real::monotonic_now;

constexpr Duration kTick = Duration::milliseconds(200);
// When appends are sent at a fixed rate, more than this many in flight mean that the cluster does
// not keep up.  Sending more would only use up this process's memory.
constexpr std::size_t kUnderWayMax = 200'000;

Duration processor_time() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto of = [](const timeval& time) {
    return Duration::microseconds(std::int64_t{time.tv_sec} * 1'000'000 + time.tv_usec);
  };
  return of(usage.ru_utime) + of(usage.ru_stime);
}

}  // namespace

double LoadResult::throughput() const {
  return time > Duration()
             ? static_cast<double>(latencies.count()) * 1e9 / static_cast<double>(time.ns())
             : 0;
}

LoadRun::LoadRun(LoadOptions options)
    : options_(std::move(options)),
      ready_(::epoll_create1(EPOLL_CLOEXEC)) {
  HOLDFAST_CHECK(ready_.is_open(), errno);
  real::OsRandom random;
  client_ = random.draw(RandomStream::kWorkload);
}

bool LoadRun::connect(const GoOn& go_on) {
  for (std::size_t i = 0; i < options_.connections; ++i) {
    streams_.push_back(
        {.appends = std::make_unique<real::AppendStream>(options_.client, options_.patience)});
    send(*streams_.back().appends, [this](const auto& result) {
      if (result) return;
      ++result_.errors[std::string(real::error_name(result.error().kind))];
      result_.not_begun = result.error();
    });
  }
  while (under_way() > 0) {
    if (!go_on(result_)) return false;
    wait(monotonic_now() + kTick);
  }
  return result_.errors.empty();
}

LoadResult LoadRun::run(const GoOn& go_on) {
  if (!connect(go_on)) return std::move(result_);
  began_ = monotonic_now();
  from_ = began_ + options_.warm_up;
  to_ = from_ + options_.time;
  second_from_ = from_;
  if (options_.rate == 0) {
    for (std::size_t i = 0; i < options_.outstanding; ++i)
      append(*streams_[i % streams_.size()].appends, began_);
    for (std::size_t i = 0; i < streams_.size(); ++i)
      progress(i);
  }
  Duration processor;
  bool counted = false;
  Instant next_tick = began_ + kTick;
  while (!ending_) {
    const Instant now = monotonic_now();
    if (!counted && now >= from_) {
      counted = true;
      processor = processor_time();
    }
    if (now >= next_tick) {
      next_tick = now + kTick;
      result_.time = std::max(std::min(now, to_) - from_, Duration());
      if (!go_on(result_)) to_ = std::min(to_, now);
    }
    if (options_.rate > 0) append_due(now);
    if (now >= to_ || result_.overloaded) break;
    wait(std::min(next_tick, to_));
  }
  const Instant ended = std::min(monotonic_now(), to_);
  result_.time = std::max(ended - from_, Duration());
  if (counted) result_.processor = processor_time() - processor;
  ending_ = true;
  while (under_way() > 0)
    wait(monotonic_now() + kTick);
  return std::move(result_);
}

void LoadRun::send(real::AppendStream& stream, real::AppendStream::Done done) {
  if (options_.command) {
    if (idle_clients_.empty()) idle_clients_.push_back(++client_);
    const IdempotencyKey key{idle_clients_.back(), ++sequence_};
    idle_clients_.pop_back();
    return stream.submit(
        *options_.command, key, [this, key, done = std::move(done)](const auto& answered) {
          idle_clients_.push_back(key.client);
          done(answered.map(&real::Answered::position));
        });
  }
  std::string entry(options_.bytes, 'x');
  const std::string number = std::to_string(++sequence_);
  entry.replace(0, std::min(number.size(), entry.size()), number, 0, entry.size());
  stream.append(std::move(entry), {client_, sequence_}, std::move(done));
}

void LoadRun::append(real::AppendStream& stream, Instant due) {
  send(stream, [this, &stream, due](const auto& result) {
    const Instant now = monotonic_now();
    take(due, now, result);
    if (options_.rate == 0 && !ending_) append(stream, now);
  });
}

void LoadRun::append_due(Instant now) {
  const auto due_at = [this](std::uint64_t number) {
    const double seconds = static_cast<double>(number) / static_cast<double>(options_.rate);
    return began_ + Duration::nanoseconds(static_cast<std::int64_t>(seconds * 1e9));
  };
  const std::uint64_t first = sent_;
  const std::uint64_t most = std::min<std::uint64_t>(
      kUnderWayMax, LoadOptions::kBytesUnderWayMax / std::max<std::size_t>(options_.bytes, 1));
  for (std::size_t count = under_way(); count <= most && due_at(sent_) <= std::min(now, to_);
       ++count, ++sent_)
    append(*streams_[sent_ % streams_.size()].appends, due_at(sent_));
  // The loop above only queued the appends.  Each connection sends now, so that all its due appends
  // leave together.
  for (std::uint64_t i = first; i < std::min(sent_, first + streams_.size()); ++i)
    progress(i % streams_.size());
  result_.overloaded = under_way() > most;
}

// Waits until a stream can send or read, or until `until`.  Only the streams that are ready are
// served, because polling all of them would take processor time from members on this machine.
void LoadRun::wait(Instant until) {
  const Instant now = monotonic_now();
  if (now >= look_at_) look_at_all(now);
  until = std::min(until, look_at_);
  if (options_.rate > 0 && !ending_) until = std::min(until, now + Duration::microseconds(100));
  const Duration left = std::max(until - now, Duration());
  const timespec time{.tv_sec = left.ns() / 1'000'000'000, .tv_nsec = left.ns() % 1'000'000'000};
  std::array<epoll_event, 64> events;
  const int count = ::epoll_wait(ready_.get(), events.data(), events.size(), 0);
  if (count == 0) {
    // ppoll() does the sleeping, because epoll_wait() sleeps whole milliseconds, which is too
    // coarse for sending appends at a fixed rate.
    pollfd any{.fd = ready_.get(), .events = POLLIN, .revents = 0};
    ::ppoll(&any, 1, &time, nullptr);
  }
  for (int i = 0; i < count; ++i)
    progress(events[static_cast<std::size_t>(i)].data.u64);
}

void LoadRun::look_at_all(Instant now) {
  look_at_ = Instant::never();
  for (std::size_t i = 0; i < streams_.size(); ++i) {
    const Instant wake = streams_[i].appends->wake_at();
    if (wake <= now) {
      progress(i);
    } else {
      look_at_ = std::min(look_at_, wake);
    }
  }
}

void LoadRun::progress(std::size_t stream) {
  auto& [appends, connection, events] = streams_[stream];
  appends->progress();
  look_at_ = std::min(look_at_, appends->wake_at());
  const bool is_new = appends->connections() != connection;
  if (appends->handle() < 0 || (!is_new && appends->events() == events)) return;
  connection = appends->connections();
  events = appends->events();
  static_assert(POLLIN == EPOLLIN && POLLOUT == EPOLLOUT);
  epoll_event event{.events = static_cast<std::uint32_t>(events), .data = {.u64 = stream}};
  const int change = is_new ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
  HOLDFAST_CHECK(::epoll_ctl(ready_.get(), change, appends->handle(), &event) == 0, errno);
}

void LoadRun::take(Instant due, Instant now, const real::ClientResult<Position>& result) {
  const Instant counts_from = options_.rate > 0 ? due : now;
  if (counts_from < from_ || counts_from > to_) return;
  if (result) {
    count(now, now - due);
  } else {
    ++result_.errors[std::string(real::error_name(result.error().kind))];
  }
}

void LoadRun::count(Instant now, Duration latency) {
  result_.latencies.add(latency);
  second_.add(latency);
  if (now - second_from_ < Duration::seconds(1)) return;
  result_.seconds.push_back({second_from_, now, second_.percentile(990), second_.steps()});
  second_ = LatencyHistogram();
  second_from_ = now;
}

std::size_t LoadRun::under_way() const {
  std::size_t sum = 0;
  for (const auto& stream : streams_)
    sum += stream.appends->outstanding();
  return sum;
}

}  // namespace holdfast::tools
