#include "protocol/members/listener.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/lowered_limits.h"

#include "protocol/fiber/stack_note.h"
#include "protocol/model/events.h"
#include "protocol/paxos/links.h"
#include "protocol/replica/state_names.h"

namespace holdfast {
namespace {

// The upstream (the machine from which this listener copies the log) is considered gone if it has
// not replied for this many times feed_hold(), the time for which it may delay a reply.
constexpr std::int64_t kHoldsSilent = 3;
constexpr std::int64_t kPatienceMax = 64;
// The listener (a machine without a vote) stops copying the log from a machine after more than this
// many replies in a row that lack entries known to be chosen.
constexpr std::uint64_t kBehindMax = 2;
// One search for a machine to copy the log from asks at most this many machines, and then begins
// again with the members.
constexpr std::size_t kAskedMax = 256;
// After a change of upstream, the listener asks again for its last entry, to compare the two logs.
// If that entry is larger than this, the listener sends its hash, so that the upstream need not
// send an equal entry.
constexpr std::size_t kRepeatedBytesMax = 1 << 10;

std::string text_of(FeedRefusal refusal) {
  switch (refusal) {
    case FeedRefusal::kCoordinates:
      return "it coordinates";
    case FeedRefusal::kFull:
      return "it has as many listeners as it takes";
    case FeedRefusal::kNotVoting:
      return "it is starting, or has neither a vote nor an upstream";
    case FeedRefusal::kCircle:
      return "it learns from this machine";
    case FeedRefusal::kTooDeep:
      return "it is too far from the members";
    case FeedRefusal::kOutOfDate:
      return "it is out of touch with the coordinator";
    case FeedRefusal::kSentAway:
      return "an administrator has sent this machine away from it";
    case FeedRefusal::kNone:
      break;
  }
  return "it refuses";
}

// Returns true if the replica has learned a different value at the position of `theirs`.  May wait
// for the disk.
bool contradicts(Replica& replica, const Action theirs) {
  const Position position = theirs.position;
  if (position < replica.image().begin().position || replica.image().missing(position))
    return false;
  const std::vector<Action> own = replica.read_learned(position, position, 1).actions;
  // A tombstone replaces a truncated value, so it matches any value.
  return !own.empty() && !own.front().value->tombstone && !theirs.value->tombstone &&
         *own.front().value != *theirs.value;
}

}  // namespace

std::uint64_t comparison_hash(const Value& value) {
  const Stamp& stamp = value.stamp;
  return mix(mix(value.digest(), stamp.time_ms), mix(stamp.total_bytes, stamp.unsure_from.value));
}

Listener::Listener(Proposer::Wiring wiring,
                   NonVoterChannel& non_voter_channel,
                   CatchUp& catchup,
                   Freshness& freshness)
    : w_(wiring),
      non_voter_channel_(non_voter_channel),
      catchup_(catchup),
      freshness_(freshness),
      window_(wiring.options),
      probe_(wiring, non_voter_channel, feed_hold(wiring.options), [this] { return request(); }),
      news_(wiring.scheduler) {}

std::optional<std::string> Listener::upstream() const {
  if (line_ == ConnectionId{} || !is_fed_) return std::nullopt;
  return round_[next_ - 1];
}

void Listener::run() {
  while (true) {
    if (!listens() || addresses().empty()) {
      if (line_ != ConnectionId{}) leave("");
      w_.scheduler.rest("no listener");
      news_.wait();
      continue;
    }
    if (line_ != ConnectionId{} || find_next()) ask();
  }
}

const std::vector<std::string>& Listener::upstreams() const {
  const std::vector<std::string>& stored = w_.replica.image().metadata().upstreams;
  return stored.empty() ? w_.options.upstreams : stored;
}

std::vector<std::string> Listener::addresses() const {
  if (!upstreams().empty()) return upstreams();
  return last_resort_ ? non_voter_channel_.members_and_contacts() : non_voter_channel_.members();
}

void Listener::begin_again() {
  round_.clear();
  next_ = 0;
  last_resort_ = false;
}

// Connects to the next machine from which this listener might copy the log.  Returns false if there
// is none, or after a pause when all candidates have been asked.
bool Listener::find_next() {
  // After losing the machine that it copied from, the listener normally restarts its search,
  // because earlier refusals are outdated.  If that machine may be cut off, the search continues
  // instead.  Such a machine may accept the listener again (without automatic elections), and
  // restarts would never reach the last round, in which the coordinator accepts listeners too.
  const bool may_be_cut_off = w_.options.elections != Elections::kByElector ||
                              behind_ > kBehindMax ||
                              (reply_ && reply_->refusal == FeedRefusal::kOutOfDate);
  if (std::exchange(is_fed_, false) && !may_be_cut_off) begin_again();
  if (next_ == round_.size()) {
    const bool is_first = round_.empty();
    // `patience_`, the multiplier of the timeout, doubles only if a request timed out and no
    // machine answered.  A refused connection says nothing about the speed of the network.
    if (has_timed_out_ && !is_answered_) patience_ = std::min(patience_ * 2, kPatienceMax);
    has_timed_out_ = is_answered_ = false;
    last_resort_ = !is_first && !last_resort_;
    round_ = addresses();
    next_ = 0;
    for (std::size_t left = round_.size(); left > 1; --left)
      std::swap(round_[left - 1], round_[w_.ports.random.below(RandomStream::kPeerChoice, left)]);
    if (!is_first && !last_resort_) {
      const Duration pause = w_.options.recovery_pause;
      const NotedWait wait(w_.scheduler, "to ask again");
      w_.scheduler.sleep_for(w_.ports.random.between(RandomStream::kRecovery, pause, pause * 2));
      return false;
    }
  }
  if (round_.empty()) return false;
  probe_.cancel();
  line_ = non_voter_channel_.call(round_[next_++]);
  window_.close();
  behind_ = 0;
  return true;
}

void Listener::reset(std::vector<std::string> upstreams) {
  std::erase(upstreams, w_.options.address);
  w_.replica.keep_upstreams(std::move(upstreams));
  begin_again();
  refused_for_.clear();
  if (line_ != ConnectionId{}) leave("");
  news_.notify_all();
}

void Listener::note_upstream(DirectoryId upstream, std::uint64_t depth) {
  if (upstream == noted_upstream_ && depth == noted_depth_) return;
  noted_upstream_ = upstream;
  noted_depth_ = depth;
  w_.ports.tracer.record(EventKind::kListening,
                         {w_.replica.image().metadata().directory.value, upstream.value, depth});
}

void Listener::leave(std::string why) {
  probe_.cancel();
  non_voter_channel_.hang_up(line_);
  line_ = {};
  note_upstream({}, 0);
  if (!why.empty()) refused_for_ = std::move(why);
}

FeedRequest Listener::request() const {
  return {.directory = w_.replica.image().metadata().directory,
          .from = w_.replica.image().first_missing(Position{}),
          .address = w_.options.address,
          .client_address = w_.options.client_address,
          .http_address = w_.options.http_address};
}

// Switches to an upstream (a machine to copy from) that is fewer hops from the members, or starts a
// search for one.  An upstream that was taken as a last resort is left for any other, because it
// may be the coordinator or be cut off.
void Listener::move_up() {
  if (auto better = probe_.take()) {
    non_voter_channel_.hang_up(std::exchange(line_, better->line));
    begin_again();
    round_ = {std::move(better->address)};
    next_ = 1;
    reply_.reset();
    behind_ = 0;
  } else if (is_fed_ && (last_resort_ || !path_.empty()) && probe_.is_due()) {
    std::vector<std::string> others =
        upstreams().empty() ? non_voter_channel_.members() : upstreams();
    if (!last_resort_) std::erase(others, round_[next_ - 1]);
    probe_.begin({.addresses = std::move(others),
                  .descends = upstreams().empty(),
                  .depth = (last_resort_ ? kDepthMax : path_.size()) + 1,
                  .timeout = feed_hold(w_.options) * kHoldsSilent * patience_});
  }
}

// Requests the next entries from the machine that this listener copies the log from, and handles
// the reply.
void Listener::ask() {
  move_up();
  FeedRequest question = request();
  question.last_resort = last_resort_;
  question.bytes_max = window_.plan().bytes_max;
  // Until this listener has compared its log with that of the machine it copies from, the request
  // begins one position early.  store() then checks that both have the same value there.
  const bool is_compared = is_fed_ && reply_ &&
                           std::max(reply_->learned.upto.value + 1,
                                    reply_->learned.begin.position.value) >= question.from.value;
  if (w_.options.comparisons == Comparisons::kOn && !is_compared &&
      question.from > w_.replica.image().begin().position)
    question.from = question.from.previous();
  reply_.reset();
  const Duration least = feed_hold(w_.options) * kHoldsSilent;
  const Instant asked = w_.scheduler.now();
  Instant deadline = asked + least * patience_;
  const Links links(w_);
  if (large_hash_ != 0 && large_position_ == question.from && question.from < request().from)
    question.known_hash = large_hash_;
  non_voter_channel_.say(line_, std::move(question));
  bool is_long = false;
  const StackNote note(w_.scheduler, "ask", [&](StateHash& hash) { hash.add(deadline); });
  {
    // The wait goes on even if this machine becomes a voting member meanwhile, because the
    // membership change cannot continue until the machine has the entries in the reply.
    const NotedWait wait(w_.scheduler, "for an answer");
    const auto is_over = [&] { return reply_ || line_ == ConnectionId{}; };
    bool heard = news_.await_until(deadline, is_over);
    while (!heard && links.is_receiving(links.on(line_))) {
      is_long = true;
      deadline = w_.scheduler.now() + least;
      heard = news_.await_until(deadline, is_over);
    }
    has_timed_out_ |= !heard;
    if (!heard) return leave("it does not answer");
  }
  if (!reply_) return;
  is_answered_ = true;
  const Duration taken = w_.scheduler.now() - asked;
  // `patience_` grows until the timeout is twice the time that this reply took.  A long transfer
  // (`is_long`) does not count, because the timeout only has to cover the wait for the first bytes.
  for (patience_ = 1; !is_long && patience_ < kPatienceMax && least * patience_ < taken * 2;)
    patience_ *= 2;
  window_.on_reply(reply_->learned);
  maybe(window_.on_round(taken));
  take(*reply_);
}

void Listener::take(FeedReply& reply) {
  if (reply.refusal != FeedRefusal::kNone) {
    for (std::string& other : reply.others) {
      const bool is_news =
          other != w_.options.address && std::ranges::find(round_, other) == round_.end();
      const bool is_free = upstreams().empty() && !last_resort_;
      if (is_news && is_free && round_.size() < kAskedMax) round_.push_back(std::move(other));
    }
    return leave(text_of(reply.refusal));
  }
  const DirectoryId self = w_.replica.image().metadata().directory;
  const bool is_above = std::ranges::find(reply.path, self) != reply.path.end();
  if (is_above && self != DirectoryId{}) return leave(text_of(FeedRefusal::kCircle));
  if (reply.path.size() > kDepthMax) return leave(text_of(FeedRefusal::kTooDeep));
  if (!reply.learned.actions.empty() && reply.learned.upto < w_.replica.image().begin().position)
    return leave("its log ends before that of this machine begins, which may be an earlier log");
  is_fed_ = was_fed_ = true;
  of_another_log_.clear();
  path_ = std::move(reply.path);
  note_upstream(path_.empty() ? DirectoryId{} : path_.back(), path_.size() + 1);
  freshness_.hear(w_.peers.chosen().upto, w_.scheduler.now() + (Duration() - reply.age));
  w_.ports.tracer.reach(Point::kListenerFed);
  const FetchReply& learned = reply.learned;
  const Position wanted = w_.replica.image().first_missing(learned.from);
  const bool is_news = learned.upto >= wanted || learned.begin.position > wanted;
  const bool is_chosen = w_.peers.chosen().upto >= wanted;
  behind_ = is_news || !is_chosen ? 0 : behind_ + 1;
  // `behind_` counts the replies in a row that lacked entries known to be chosen.  A few are
  // tolerated, because the machine that sends them may be fetching the entries itself.
  if (behind_ > kBehindMax) return leave("it misses entries itself");
  refused_for_.clear();
  store(reply.learned);
}

void Listener::store(FetchReply& learned) {
  if (w_.options.comparisons == Comparisons::kOn && !learned.actions.empty()) {
    const Position position = learned.actions.front().position;
    if (contradicts(w_.replica, learned.actions.front())) return w_.replica.give_up(position);
    // The comparison may have waited for the disk.  If the upstream has sent this listener away
    // meanwhile, its refusal has replaced the reply.
    if (learned.actions.empty()) return;
    const Action& last = learned.actions.back();
    const bool is_own = last.position == position || w_.replica.image().missing(last.position);
    if (is_own && last.value->size() > lowered(Limit::kRepeatedEntry, kRepeatedBytesMax)) {
      large_position_ = last.position;
      large_hash_ = comparison_hash(*last.value);
    }
  }
  maybe(catchup_.take({.from = learned.from, .to = Position::max()}, learned));
  // The entries are written at once, because a listener has no votes on its disk, and its copy may
  // one day be the only one left.
  w_.replica.write_learned();
  const Instant deadline = w_.scheduler.now() + w_.options.recovery_deadline;
  const NotedWait wait(w_.scheduler, "to store it");
  maybe(
      w_.replica.progress().await_until(deadline, [this] { return !w_.replica.begin_pending(); }));
  maybe(w_.replica.make_room(deadline));
}

void Listener::on_reply(ConnectionId line, FeedReply& reply) {
  if (line != line_) return probe_.on_reply(line, reply);
  reply_ = std::move(reply);
  news_.notify_all();
}

void Listener::on_line_end(ConnectionId line, std::string_view why) {
  if (line != line_) return probe_.on_line_end(line);
  probe_.cancel();
  line_ = {};
  note_upstream({}, 0);
  refused_for_ = why;
  news_.notify_all();
}

void Listener::on_another_log(ConnectionId line) {
  if (line == line_) {
    of_another_log_.insert(round_[next_ - 1]);
    if (of_another_log_.size() >= std::min(w_.members.quorum().size(), addresses().size()))
      w_.replica.give_up_for_another_log();
  }
  non_voter_channel_.hang_up(line);
  on_line_end(line, "it has another log with the same cluster id");
}

void Listener::add_state(StateHash& hash) const {
  for (const std::string& address : of_another_log_)
    hash.add(address);
  hash.add(line_);
  hash.add(next_);
  hash.add(std::uint64_t{last_resort_} << 1 | std::uint64_t{reply_.has_value()});
  hash.add(std::uint64_t{is_fed_} << 1 | std::uint64_t{was_fed_});
  if (was_fed_) freshness_.add_state(hash);
  probe_.add_state(hash);
  window_.add_state(hash);
  hash.add(noted_upstream_);
  hash.add(noted_depth_);
  hash.add(behind_);
  if (large_hash_ != 0) hash.add(mix(large_hash_, large_position_.value));
  hash.add(static_cast<std::uint64_t>(patience_));
  hash.add(std::uint64_t{is_answered_} << 1 | std::uint64_t{has_timed_out_});
  for (const DirectoryId above : path_)
    hash.add(above);
  for (const std::string& address : round_)
    hash.add(address);
  if (reply_) {
    hash.add(reply_->refusal);
    add_to(hash, Message(reply_->learned));
  }
}

void Listener::check_state() const {
  probe_.check_state();
  window_.check_state();
  HOLDFAST_CHECK(patience_ <= kPatienceMax, patience_);
  HOLDFAST_CHECK(next_ <= round_.size(), next_, round_.size());
  HOLDFAST_CHECK(line_ == ConnectionId{} || next_ > 0);
  HOLDFAST_CHECK(!is_fed() || of_another_log_.empty(), of_another_log_.size());
  // In the pause before a search, nobody has been asked yet.
  HOLDFAST_CHECK(next_ > 0 || round_.empty() || (!is_answered_ && !has_timed_out_));
}

}  // namespace holdfast
