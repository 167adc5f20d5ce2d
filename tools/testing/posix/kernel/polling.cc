#include "tools/testing/posix/kernel/polling.h"

#include <algorithm>
#include <list>
#include <optional>

#include <sys/syscall.h>

namespace holdfast::posix {
namespace {

// This function serves both poll and epoll, because their event flags have the same values.
unsigned events_of(const Description& description, unsigned wanted) {
  unsigned events = description.events();
  if ((events & POLLIN) != 0) events |= POLLRDNORM;
  if ((events & POLLOUT) != 0) events |= POLLWRNORM;
  return events & (wanted | POLLERR | POLLHUP);
}

struct Interest {
  unsigned pending() const {
    const std::shared_ptr<Description> open = description.lock();
    if (!open || (reported_at && (wanted.events & EPOLLONESHOT) != 0)) return 0;
    if ((wanted.events & EPOLLET) != 0 && reported_at == open->wake_ups(wanted.events)) return 0;
    return events_of(*open, wanted.events);
  }

  int descriptor = -1;
  std::weak_ptr<Description> description;
  epoll_event wanted{};
  // This is the descriptor's count of wake-ups when epoll last reported it.  In edge-triggered mode
  // (EPOLLET), the descriptor is reported again only after that count has changed.
  std::optional<std::uint64_t> reported_at = {};
};

struct Epoll final : Description {
  unsigned events() const override {
    return std::ranges::any_of(interests, &Interest::pending) ? POLLIN : 0;
  }

  std::uint64_t wake_ups(unsigned) const override {
    std::uint64_t sum = 0;
    for (const Interest& each : interests)
      if (const auto open = each.description.lock()) sum += open->wake_ups(each.wanted.events);
    return sum;
  }

  // Returns true if `other` is this epoll, or lies within it.
  bool has(const Description& other) const {
    return this == &other || std::ranges::any_of(interests, [&](const Interest& each) {
             const auto inner = std::dynamic_pointer_cast<Epoll>(each.description.lock());
             return inner && inner->has(other);
           });
  }

  std::list<Interest> interests;
};

struct Timer final : Description {
  Timer(Threads& its_threads, clockid_t its_clock) : threads(its_threads), clock(its_clock) {}

  long read(std::span<char> to) override {
    if (to.size() < sizeof(std::int64_t)) return -EINVAL;
    if (events() == 0) return -EAGAIN;
    const bool repeats = interval != Duration();
    const std::int64_t count = 1 + (repeats ? (threads.now() - due).ns() / interval.ns() : 0);
    arm(repeats ? due + interval * count : Instant::never());
    return static_cast<long>(bytes_of(count).copy(to.data(), to.size()));
  }

  unsigned events() const override { return due <= threads.now() ? POLLIN : 0; }

  std::uint64_t wake_ups(unsigned) const override { return settings; }

  // Sets the timer to `wanted` and stores its old setting in `before`, like timerfd_settime().
  // Either pointer may be null.
  long set(int how, const itimerspec* wanted, itimerspec* before) {
    const itimerspec old{timespec_of(interval),
                         timespec_of(due == Instant::never() ? Duration() : due - threads.now())};
    if (wanted != nullptr) {
      if (!is_valid(&wanted->it_value) || !is_valid(&wanted->it_interval)) return -EINVAL;
      interval = duration_of(&wanted->it_interval);
      const bool stops = duration_of(&wanted->it_value) == Duration();
      arm(stops ? Instant::never() : threads.deadline_of(clock, how, &wanted->it_value));
    }
    if (before != nullptr) *before = old;
    return 0;
  }

  void arm(Instant at) {
    threads.wake_at(due = at);
    ++settings;
  }

  Threads& threads;
  const clockid_t clock;
  Instant due = Instant::never();
  Duration interval;
  std::uint64_t settings = 0;
};

Duration from_milliseconds(int count) {
  return count < 0 ? Duration::max() : Duration::milliseconds(count);
}

}  // namespace

long Polling::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_poll:
      return poll(a[0], a[1], from_milliseconds(a[2]));
    case SYS_ppoll:
      if (!is_valid(a[2])) return -EINVAL;
      threads_.block_during_call(a[3]);
      return poll(a[0], a[1], duration_of(static_cast<timespec*>(a[2])));
    case SYS_select: {
      timeval* const left = a[4];
      if (left != nullptr && (left->tv_sec < 0 || left->tv_usec < 0)) return -EINVAL;
      timespec time = timespec_of(duration_of(left));
      const long result = select(a[0], {{a[1], a[2], a[3]}}, left != nullptr ? &time : nullptr);
      if (left != nullptr) *left = {time.tv_sec, time.tv_nsec / 1000};
      return result;
    }
    case SYS_pselect6:
      if (!is_valid(a[4])) return -EINVAL;
      if (const SignalSet* const* const signals = a[5]) threads_.block_during_call(*signals);
      return select(a[0], {{a[1], a[2], a[3]}}, a[4]);
    case SYS_timerfd_create:
      return descriptors_.add(std::make_shared<Timer>(threads_, a[0]), a[1]);
    case SYS_timerfd_settime:
    case SYS_timerfd_gettime: {
      const auto timer = descriptors_.find<Timer>(a[0]);
      if (!timer) return -EBADF;
      return call.number == SYS_timerfd_settime ? timer->set(a[1], a[2], a[3])
                                                : timer->set(0, nullptr, a[1]);
    }
    case SYS_epoll_create:
      return descriptors_.add(std::make_shared<Epoll>(), 0);
    case SYS_epoll_create1:
      return descriptors_.add(std::make_shared<Epoll>(), a[0]);
    case SYS_epoll_ctl:
      return change_epoll(a[0], a[1], a[2], a[3]);
    case SYS_epoll_pwait2:
      if (!is_valid(a[3])) return -EINVAL;
      threads_.block_during_call(a[4]);
      return wait_at_epoll(a[0], a[1], a[2], duration_of(static_cast<timespec*>(a[3])));
    case SYS_epoll_pwait:
      threads_.block_during_call(a[4]);
      [[fallthrough]];
    case SYS_epoll_wait:
      return wait_at_epoll(a[0], a[1], a[2], from_milliseconds(a[3]));
    default:
      return kNotModelled;
  }
}

long Polling::poll(pollfd* first, unsigned count, Duration timeout) {
  // The condition may run in another host, which cannot reach the caller's memory.
  std::vector<pollfd> all(first, first + count);
  long ready = 0;
  const auto look = [&] {
    ready = 0;
    for (pollfd& each : all) {
      const std::shared_ptr<Description> open = descriptors_.find(each.fd);
      each.revents = static_cast<short>(open          ? events_of(*open, each.events)
                                        : each.fd < 0 ? 0
                                                      : POLLNVAL);
      ready += each.revents != 0 ? 1 : 0;
    }
    return ready > 0;
  };
  for (pollfd& each : std::span(first, count))
    each.revents = 0;
  threads_.wait(look, threads_.now() + timeout);
  for (unsigned i = 0; i < count; ++i)
    first[i].revents = all[i].revents;
  return ready;
}

long Polling::select(int count, const std::array<fd_set*, 3>& sets, timespec* timeout) {
  constexpr std::array<unsigned, 3> kEvents{POLLIN | POLLHUP | POLLERR, POLLOUT | POLLERR, POLLPRI};
  if (count < 0 || count > FD_SETSIZE) return -EINVAL;

  struct Watched {
    int descriptor;
    std::size_t set;
    std::shared_ptr<Description> description;
  };

  std::vector<Watched> all;
  for (std::size_t set = 0; set < sets.size(); ++set) {
    for (int descriptor = 0; sets[set] != nullptr && descriptor < count; ++descriptor) {
      if (!FD_ISSET(descriptor, sets[set])) continue;
      all.push_back({descriptor, set, descriptors_.find(descriptor)});
      if (!all.back().description) return -EBADF;
    }
  }
  const auto is_ready = [&](const Watched& each) {
    return (each.description->events() & kEvents[each.set]) != 0;
  };
  const Instant deadline = threads_.now() + duration_of(timeout);
  threads_.wait([&] { return std::ranges::any_of(all, is_ready); }, deadline);
  if (timeout != nullptr) *timeout = timespec_of(deadline - threads_.now());
  for (const Watched& each : all)
    if (!is_ready(each)) FD_CLR(each.descriptor, sets[each.set]);
  return std::ranges::count_if(all, is_ready);
}

long Polling::change_epoll(int descriptor, int operation, int watched, const epoll_event* event) {
  const auto epoll = descriptors_.find<Epoll>(descriptor);
  const std::shared_ptr<Description> open = descriptors_.find(watched);
  if (!epoll || !open) return open && descriptors_.find(descriptor) ? -EINVAL : -EBADF;
  if (const auto inner = descriptors_.find<Epoll>(watched); inner && inner->has(*epoll))
    return inner == epoll ? -EINVAL : -ELOOP;
  if (!open->can_wait()) return -EPERM;
  if (operation != EPOLL_CTL_DEL && (event->events & EPOLLEXCLUSIVE) != 0) {
    constexpr unsigned kAllowed =
        EPOLLEXCLUSIVE | EPOLLIN | EPOLLOUT | EPOLLERR | EPOLLHUP | EPOLLWAKEUP | EPOLLET;
    if (operation == EPOLL_CTL_MOD || (event->events & ~kAllowed) != 0 ||
        descriptors_.find<Epoll>(watched))
      return -EINVAL;
  }
  std::list<Interest>& interests = epoll->interests;
  interests.remove_if([](const Interest& each) { return each.description.expired(); });
  const auto found = std::ranges::find_if(interests, [&](const Interest& each) {
    return each.descriptor == watched && each.description.lock() == open;
  });
  if (operation == EPOLL_CTL_ADD && found != interests.end()) return -EEXIST;
  if (operation != EPOLL_CTL_ADD && found == interests.end()) return -ENOENT;
  if (operation == EPOLL_CTL_MOD && (found->wanted.events & EPOLLEXCLUSIVE) != 0) return -EINVAL;
  if (operation != EPOLL_CTL_ADD) interests.erase(found);
  if (operation != EPOLL_CTL_DEL) interests.push_back({watched, open, *event});
  return 0;
}

long Polling::wait_at_epoll(int descriptor, epoll_event* results, int most, Duration timeout) {
  const auto epoll = descriptors_.find<Epoll>(descriptor);
  if (!epoll) return -EBADF;
  if (most <= 0) return -EINVAL;
  threads_.wait([&] { return epoll->events() != 0; }, threads_.now() + timeout);
  std::list<Interest>& interests = epoll->interests;
  int count = 0;
  // The list rotates, so that no descriptor starves.
  for (std::size_t i = 0; i < interests.size() && count < most; ++i) {
    Interest& each = interests.front();
    interests.splice(interests.end(), interests, interests.begin());
    if (each.pending() == 0) continue;
    results[count++] = {each.pending(), each.wanted.data};
    each.reported_at = each.description.lock()->wake_ups(each.wanted.events);
  }
  return count;
}

}  // namespace holdfast::posix
