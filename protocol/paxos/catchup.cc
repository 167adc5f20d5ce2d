#include "protocol/paxos/catchup.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/lowered_limits.h"

#include "protocol/fiber/scope.h"
#include "protocol/fiber/stack_note.h"
#include "protocol/model/events.h"
#include "protocol/paxos/links.h"

namespace holdfast {
namespace {

// A reply larger than fetch_bytes_max / kHeavyShare is too large to be requested from all members
// at once.
constexpr std::size_t kHeavyShare = 8;

std::size_t size_of(const FetchReply& reply) {
  std::size_t bytes = 0;
  for (const Action& action : reply.actions)
    bytes += action.value ? action.value->size() : 0;
  return bytes;
}

bool has_learned(const LogImage& image, Interval range) {
  return image.missing(range.first, range.last, 1).empty();
}

Duration longest_answer_time(const NodeOptions& options) {
  return std::max(options.resend_max, options.recovery_deadline);
}

// Returns how long a fetch from a single member waits.  That has a limit, because the last round
// may have been slow only because of a fault, and the member may be down by now.
Duration timeout_for_one(Duration timeout, const CopyWindow& window, const NodeOptions& options) {
  return std::max(timeout,
                  std::min(timeout + window.last_round() * 3, longest_answer_time(options)));
}

// Decides how long a long catch-up pauses between two rounds.  The pauses leave time for appends,
// so there are none while nothing is appended.
class Pace {
 public:
  // Returns the pause after a round, if there is one.  `misses_new` says that the replica does not
  // receive new appends either.  Only then must the catch-up copy faster than the log grows,
  // because otherwise it has a fixed end.
  std::optional<Duration> pause(Instant now,
                                Position chosen,
                                bool misses_new,
                                const NodeOptions& options,
                                const CopyWindow& window) {
    const std::optional<Position> before = std::exchange(chosen_, chosen);
    if (before != chosen) busy_until_ = now + options.fetch_pause * kBusyPauses;
    has_paused_ = false;
    if (now >= busy_until_) return std::nullopt;
    if (!window.is_on()) return options.fetch_pause;
    const Position missed_from = misses_new ? std::min(before.value_or(chosen), chosen) : chosen;
    const Duration time = window.pause(chosen.value - missed_from.value);
    has_paused_ = time > Duration();
    return time;
  }

  bool has_paused() const { return has_paused_; }

  void add_state(StateHash& hash) const {
    if (!chosen_) return;
    hash.add(*chosen_);
    hash.add(busy_until_);
    if (has_paused_) hash.add(std::uint64_t{1});
  }

  // A catch-up counts as long if more than kLongPositions are left to fetch, or if one reply had at
  // least kLongBytes.  Only then do the pauses add up to a noticeable delay.
  static constexpr std::uint64_t kLongPositions = 256;
  static constexpr std::size_t kLongBytes = 64 << 10;

 private:
  // After an append, further appends are expected for this many times `fetch_pause`.
  static constexpr std::int64_t kBusyPauses = 8;

  std::optional<Position> chosen_;
  Instant busy_until_;
  bool has_paused_ = false;
};

// What the replies to the fetch of one range have brought so far.
struct FetchProgress {
  bool progressed = false;
  bool enough = false;
  std::size_t answers = 0;
  Instant asked;
  Instant answered;

  void add_state(StateHash& hash) const {
    hash.add(std::uint64_t{progressed} << 1 | std::uint64_t{enough});
    hash.add(answers);
    hash.add(asked);
    hash.add(answered);
  }
};

struct FetchKind {
  bool is_long = false;
  // If true, one member is asked alone first, because all members would send the same many bytes.
  bool is_much = false;
  // The minimum time to wait for the member that is asked alone.
  Duration timeout_min;
};

// Decides how to fetch `range`.  Paced links (protocol/link/pacer.h) lose no frames, so on them one
// member is asked first for any range that is known to be chosen.  On such links, a range that is
// not known to be chosen never counts as long, because a distant coordinator can have that many
// writes in flight.
FetchKind kind_of_fetch(const Proposer::Wiring& w, Interval range, std::size_t answer_bytes) {
  const bool is_paced = Links(w).all_are_paced();
  const bool is_chosen = range.first <= w.peers.chosen().upto;
  const bool is_long =
      range.last.value - range.first.value > 2 * w.options.window && (is_chosen || !is_paced);
  const bool is_heavy = answer_bytes > w.options.fetch_bytes_max / kHeavyShare;
  return {.is_long = is_long,
          .is_much = is_long || is_heavy || (is_paced && is_chosen),
          .timeout_min = is_paced ? w.options.election_timeout : Duration()};
}

}  // namespace

class CatchUp::Turn {
 public:
  explicit Turn(CatchUp& catchup) : catchup_(catchup) { ++catchup_.turns_; }

  ~Turn() {
    HOLDFAST_CHECK(catchup_.turns_ > 0);
    if (--catchup_.turns_ == 0) catchup_.chosen_rose_.notify_all();
  }

  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

 private:
  CatchUp& catchup_;
};

class CatchUp::Round {
 public:
  explicit Round(CatchUp& catchup) : catchup_(catchup) { ++catchup_.rounds_; }

  ~Round() {
    --catchup_.rounds_;
    catchup_.round_ended_.notify_all();
  }

  Round(const Round&) = delete;
  Round& operator=(const Round&) = delete;

 private:
  CatchUp& catchup_;
};

CatchUp::CatchUp(Proposer::Wiring wiring, Proposer& proposer)
    : w_(wiring),
      proposer_(proposer),
      window_(wiring.options),
      answer_time_(wiring.options.resend_min),
      round_ended_(wiring.scheduler),
      chosen_rose_(wiring.scheduler) {}

bool CatchUp::complete(Position to, Means means, const RetryLimit& patience) {
  const Turn turn(*this);
  const bool complete = learn_up_to(to, means, patience);
  w_.replica.end_catch_up();
  return complete;
}

bool CatchUp::learn_up_to(Position to, Means means, const RetryLimit& patience) {
  const Instant deadline = patience.deadline;
  const LogImage& image = w_.replica.image();
  const Position from = image.first_needed();
  if (from > to && !w_.replica.begin_pending()) return true;
  w_.ports.tracer.record(EventKind::kCatchingUp, {from.value, to.value});
  Pace pace;
  const StackNote note(w_.scheduler, "complete", [&](StateHash& hash) {
    pace.add_state(hash);
    hash.add(from);
    hash.add(to);
    hash.add(means);
    hash.add(deadline);
  });
  while (true) {
    await_other_rounds(deadline);
    if (!await_begin(deadline)) return false;
    if (image.first_needed() > to) break;
    const auto gaps =
        image.needed(means == Means::kFetch ? fetchable_upto(to) : to, window_.plan().requests);
    if (gaps.empty() || patience.over(w_.scheduler.now())) return false;
    if (w_.replica.overloaded() && !w_.replica.make_room(deadline)) return false;
    if (w_.options.mesos_compat.d8) {
      if (means == Means::kFetch) return false;
      fill_lowest(gaps.front().first, patience);
      continue;
    }
    const Instant began = w_.scheduler.now();
    const Fetched fetched = fetch_round(gaps, means, deadline);
    if (fetched == Fetched::kLearned) {
      if (window_.on_round(w_.scheduler.now() - began, pace.has_paused()))
        w_.ports.tracer.reach(Point::kCopyWindowGrows);
      if (!w_.replica.make_room(deadline)) return false;
      const bool is_long = to.value - gaps.front().first.value >
                               lowered(Limit::kLongPositions, Pace::kLongPositions) ||
                           answer_bytes_ >= lowered(Limit::kLongBytes, Pace::kLongBytes);
      // A pause after the last round would only delay the caller.
      if (is_long && image.first_needed() > to) continue;
      // Only a voter whose own records end below `to` counts as missing the new appends too.  A
      // recovery ends at a fixed position, and a voter normally gets new entries as writes.
      const bool misses_new = image.metadata().status == Status::kVoting && image.voting_end() < to;
      const auto pause =
          is_long ? pace.pause(
                        w_.scheduler.now(), w_.peers.chosen().upto, misses_new, w_.options, window_)
                  : w_.options.fetch_pause;
      if (!pause) continue;
      const NotedWait wait(w_.scheduler, "to ask on");
      w_.scheduler.sleep_for(*pause);
      continue;
    }
    window_.close();
    // Only follow() runs without a turn.  After a timeout it needs no backoff, because the next
    // timeout is twice as long, and the answers may merely have been late.
    if (fetched == Fetched::kSilence && turns_ == 0) continue;
    if (means == Means::kFetch) return false;
    // A fill runs ballots to decide one missing position.  Members that were too busy to answer a
    // fetch would not keep up with many ballots either, so then only one fill runs at a time.
    fill_round(to, patience, fetched == Fetched::kSilence ? 1 : Links(w_).fills());
  }
  silent_.clear();
  has_waited_in_vain_ = false;
  w_.ports.tracer.record(EventKind::kCaughtUp, {from.value, to.value});
  return true;
}

// Waits while another fiber's fetch is being answered, because this fiber would ask for the same
// chosen entries.  A fetch from a silent member holds this fiber up only for one timeout.
void CatchUp::await_other_rounds(Instant deadline) {
  const Links links(w_);
  const bool lacks_chosen = w_.replica.image().first_needed() <= w_.peers.chosen().upto;
  if (rounds_ == 0 || !lacks_chosen || !links.all_are_paced()) return;
  while (!round_ended_.await_until(std::min(deadline, w_.scheduler.now() + links.resend_delay()),
                                   [this] { return rounds_ == 0; })) {
    if (w_.scheduler.now() >= deadline || !links.any_moves()) return;
  }
}

// Returns `to`, or a lower limit if a fetch up to `to` could bring entries that are already on
// their way.  Writes arrive in order, so while the coordinator has frames queued for this voter,
// those frames may hold any position above the voter's end.
Position CatchUp::fetchable_upto(Position to) const {
  const LogImage& image = w_.replica.image();
  if (image.metadata().status != Status::kVoting) return to;
  const Links links(w_);
  const bool is_arriving = links.is_receiving(links.to(w_.peers.chosen().ballot.proposer()));
  return is_arriving ? std::min(to, image.voting_end()) : to;
}

bool CatchUp::await_begin(Instant deadline) {
  const NotedWait wait(w_.scheduler, "for a begin");
  return w_.replica.progress().await_until(deadline,
                                           [this] { return !w_.replica.begin_pending(); });
}

CatchUp::Fetched CatchUp::fetch_round(const std::vector<Interval>& gaps,
                                      Means means,
                                      Instant deadline) {
  HOLDFAST_REQUIRE(!gaps.empty());
  const Round counted(*this);
  bool learned = false;
  bool silence = false;
  const StackNote note(w_.scheduler, "fetch round", [&](StateHash& hash) {
    hash.add(std::uint64_t{learned} << 1 | std::uint64_t{silence});
  });
  Scope scope(w_.scheduler);
  const CopyWindow::Round round = window_.plan();
  std::size_t questions = 0;
  for (const Interval& gap : gaps) {
    // A long gap is split into several ranges, which are fetched in parallel.
    for (Position first = gap.first; first <= gap.last;) {
      if (questions++ >= round.requests) break;
      const Position last = std::min(gap.last, first + (round.positions - 1));
      scope.spawn([&, request = FetchRequest{first, last, round.bytes_max}] {
        // fetch_range() waits, and other fibers change `learned` meanwhile, so the call must
        // not be part of the expressions below.
        const Fetched fetched = fetch_range(request, means, deadline);
        learned = learned || fetched == Fetched::kLearned;
        silence = silence || fetched == Fetched::kSilence;
      });
      first = last.next();
    }
  }
  const NotedWait wait(w_.scheduler, "for answers");
  scope.join();
  if (learned) return Fetched::kLearned;
  return silence ? Fetched::kSilence : Fetched::kNothing;
}

// Fetches one range, or a part of it.  Until a reply brings an entry, a fetch normally waits for
// all members, because the slowest may be the only one that has any.  With kFetchFill, a quorum of
// replies is enough in three cases: if the range is short, because ballots for it are cheaper than
// waiting; if waiting for a member that is down would leave no time for the ballots; and if this
// catch-up has waited in vain before.
CatchUp::Fetched CatchUp::fetch_range(const FetchRequest& request, Means means, Instant deadline) {
  const Interval range{request.from, request.to};
  HOLDFAST_REQUIRE(range.first <= range.last, range.first, range.last);
  const std::size_t others = w_.members.others(w_.options.self);
  if (others == 0) return Fetched::kNothing;
  FetchProgress got{.asked = w_.scheduler.now(), .answered = w_.scheduler.now()};
  const auto add_frame = [&](StateHash& hash) {
    hash.add(range.first);
    hash.add(range.last);
    hash.add(means);
    got.add_state(hash);
  };
  const auto has_all = [&] { return has_learned(w_.replica.image(), range); };
  const auto sink = [&](FetchReply& reply) {
    ++got.answers;
    got.answered = w_.scheduler.now();
    note_size(reply);
    const bool learned = take(request, reply);
    if (learned) window_.on_reply(reply);
    got.progressed |= learned;
    return has_all();
  };
  const FetchKind kind = kind_of_fetch(w_, range, answer_bytes_);
  const Duration timeout = std::max(answer_time_, Links(w_).resend_delay());
  if (kind.is_much) {
    const NodeId chosen = choose_source();
    const StackNote note(w_.scheduler, "one", [&](StateHash& hash) {
      add_frame(hash);
      hash.add(chosen);
    });
    proposer_.fetch(
        request,
        got.asked + std::max(timeout_for_one(timeout, window_, w_.options), kind.timeout_min),
        [chosen](NodeId id) { return id == chosen; },
        sink,
        true);
    if (got.progressed || has_all()) return Fetched::kLearned;
    if (got.answers == 0) {
      silent_.insert(chosen);
      window_.on_timeout();
    }
    got.answers = 0;
    got.asked = got.answered = w_.scheduler.now();
  }
  const StackNote note(w_.scheduler, "all", [&](StateHash& hash) {
    add_frame(hash);
    if (kind.is_much) hash.add(std::uint64_t{1});
  });
  const Instant until = got.asked + std::max(answer_time_, timeout);
  const bool decide =
      means == Means::kFetchFill && (!kind.is_long || until >= deadline || has_waited_in_vain_);
  proposer_.fetch(
      request,
      until,
      [](NodeId) { return true; },
      [&](FetchReply& reply) {
        got.enough = sink(reply) || got.progressed ||
                     (decide && w_.members.now().quorum().reached(got.answers + 1));
        return got.enough;
      },
      true);
  // If the entries arrived by other means, no answer was timed, so the timeout stays as it is.
  if (!got.progressed && !got.enough && has_all()) return Fetched::kLearned;
  // Empty replies come at once, so they must not shorten the timeout while others are outstanding.
  const bool silence = !got.progressed && !got.enough && got.answers < others;
  note_answer_time(silence ? std::nullopt : std::optional(got.answered - got.asked));
  // If the range's first position was learned in another way meanwhile, it needs no ballot.
  if (got.progressed || !w_.replica.image().missing(range.first)) return Fetched::kLearned;
  has_waited_in_vain_ |= silence;
  return silence ? Fetched::kSilence : Fetched::kNothing;
}

void CatchUp::note_size(const FetchReply& reply) {
  if (reply.actions.empty()) return;
  answer_bytes_ = size_of(reply);
  fetched_bytes_ += answer_bytes_;
}

// Members that have not answered are avoided, because each request to a member that is down would
// hold up a whole round until its timeout.
NodeId CatchUp::choose_source() {
  std::vector<NodeId> sources = w_.members.now().members;
  std::erase(sources, w_.options.self);
  const auto is_down = [this](NodeId id) { return Links(w_).to(id).is_down; };
  if (!std::ranges::all_of(sources, is_down)) std::erase_if(sources, is_down);
  const auto is_silent = [this](NodeId id) { return silent_.contains(id); };
  if (std::ranges::all_of(sources, is_silent)) silent_.clear();
  std::erase_if(sources, is_silent);
  // The coordinator is the busiest member, so another member is asked if possible.
  if (window_.is_on() && sources.size() > 1)
    std::erase(sources, w_.peers.chosen().ballot.proposer());
  return sources[w_.ports.random.below(RandomStream::kPeerChoice, sources.size())];
}

// Adapts the timeout of fetches to the time that replies take.  If the timeout were shorter than a
// read on a busy disk, every fetch would expire, and the repeated fetches would keep the disk busy.
// When several members recover, their fetches queue at the same disks, so a reply may take far
// longer than a round trip.
void CatchUp::note_answer_time(std::optional<Duration> last_answer) {
  const Duration wanted = (last_answer ? *last_answer : answer_time_) * 2;
  answer_time_ = std::clamp(wanted, w_.options.resend_min, longest_answer_time(w_.options));
  if (!last_answer) w_.ports.tracer.reach(Point::kFetchUnanswered);
}

bool CatchUp::take(const FetchRequest& request, FetchReply& reply) {
  Replica& replica = w_.replica;
  // Only an entry that the replica has kept counts as progress.  A replica with the status EMPTY
  // drops learned entries, and the catch-up would otherwise fetch them again without a pause.
  const auto is_kept = [&](Position p) {
    return replica.begin_pending() || !replica.image().missing(p);
  };
  if (reply.begin.position > replica.image().begin().position &&
      reply.begin.position > request.from) {
    replica.on_truncated(reply.begin);
    return is_kept(reply.begin.position.previous());
  }
  const auto is_wanted = [&](const Action& action) {
    const bool inside = action.position >= request.from && action.position <= request.to;
    return inside && replica.image().missing(action.position);
  };
  bool learned = false;
  for (auto first = reply.actions.begin(), end = first; end != reply.actions.end();) {
    first = std::find_if(end, reply.actions.end(), is_wanted);
    end = std::find_if_not(first, reply.actions.end(), is_wanted);
    for (const RecordRun& run : runs_of({first, end})) {
      replica.on_learned(run, Replica::Source::kFetched);
      learned = learned || is_kept(run.last());
    }
  }
  if (learned) w_.ports.tracer.reach(Point::kFetchLearns);
  return learned;
}

void CatchUp::fill_round(Position to, const RetryLimit& patience, std::size_t fills_max) {
  HOLDFAST_REQUIRE(fills_max > 0);
  const StackNote note(w_.scheduler, "fill round", [](StateHash&) {});
  Scope scope(w_.scheduler);
  std::size_t fills = 0;
  for (const Interval& gap : w_.replica.image().needed(to, fills_max)) {
    for (Position p = gap.first; p <= gap.last; p = p.next()) {
      if (fills++ >= fills_max) break;
      const auto given_up = [this, p, caller = patience.given_up] {
        return w_.replica.image().is_passed(p) || (caller && caller());
      };
      scope.spawn(
          [this, p, own = RetryLimit{patience.deadline, given_up}] { proposer_.fill(p, own); });
    }
  }
  const NotedWait wait(w_.scheduler, "for ballots");
  scope.join();
}

// Catches up as Mesos does (MesosCompat::d8).  Mesos never resends a message, and instead restarts
// a position after a timeout.  holdfast resends, so the timeout here only imitates Mesos's pace.
void CatchUp::fill_lowest(Position position, const RetryLimit& patience) {
  constexpr Duration kMesosTimeout = Duration::seconds(10);
  const Instant deadline = std::min(patience.deadline, w_.scheduler.now() + kMesosTimeout);
  const StackNote note(w_.scheduler, "fill lowest", [](StateHash&) {});
  proposer_.fill(position, {deadline, patience.given_up});
}

void CatchUp::follow() {
  if (w_.options.mesos_compat.d8) return;
  const LogImage& image = w_.replica.image();
  while (true) {
    const ChosenUpto& chosen = w_.peers.chosen();
    const bool lacks_chosen = chosen.ballot != Ballot{} && image.first_needed() <= chosen.upto;
    const bool behind = (lacks_chosen || image.lost().last() >= image.passed_below()) &&
                        image.metadata().status != Status::kEmpty && w_.replica.has_membership();
    if (!behind || turns_ > 0) {
      w_.scheduler.rest(behind ? "another catches up" : "caught up");
      chosen_rose_.wait();
      continue;
    }
    // The missing entries are usually in transit, so the replica waits before it fetches them.
    w_.scheduler.rest("behind");
    w_.scheduler.sleep_for(w_.options.fetch_delay);
    const Instant deadline = w_.scheduler.now() + w_.options.election_deadline;
    const RetryLimit patience{deadline, [this] { return turns_ > 0; }};
    const Position to = std::max(w_.peers.chosen().upto, image.lost().last().value_or(Position{}));
    const Position from = image.first_needed();
    const bool is_arriving = from <= to && from > fetchable_upto(to);
    const bool complete = !is_arriving && learn_up_to(to, Means::kFetch, patience);
    w_.replica.end_catch_up();
    if (complete) continue;
    const Duration backoff = w_.options.backoff;
    const Instant retry_at =
        w_.scheduler.now() + w_.ports.random.between(RandomStream::kBackoff, backoff, backoff * 2);
    const StackNote note(w_.scheduler, "backoff", [&](StateHash& hash) { hash.add(to); });
    const NotedWait wait(w_.scheduler, "follows later");
    // If the entries arrive in another way, the backoff must not delay the fetch of later ones.
    maybe(chosen_rose_.await_until(retry_at, [&] { return image.first_needed() > to; }));
  }
}

void CatchUp::check_state() const {
  window_.check_state();
  HOLDFAST_CHECK(answer_time_ <= std::max(w_.options.resend_max, w_.options.recovery_deadline),
                 answer_time_);
  // A fiber has at most one turn, and only follow() runs a round without a turn.
  HOLDFAST_CHECK(turns_ <= w_.scheduler.fibers() && rounds_ <= turns_ + 1, turns_, rounds_);
}

}  // namespace holdfast
