#include "protocol/recovery/recovery.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "protocol/fiber/stack_note.h"
#include "protocol/model/events.h"
#include "protocol/replica/member_lists.h"
#include "protocol/replica/state_names.h"

namespace holdfast {
namespace {

std::size_t count(const std::vector<Proposer::PeerStatus>& heard, Status status) {
  return static_cast<std::size_t>(std::ranges::count(
      heard, status, [](const Proposer::PeerStatus& t) { return t.reply.status; }));
}

// Returns true if the sender of the status reply `t` also answered in the earlier round of requests
// `first`, and has not restarted since.  The caller can then be sure that both replies come from
// one process, and that the member did not lose its disk between them.
bool in_same_boot(const std::vector<Proposer::PeerStatus>& first, const Proposer::PeerStatus& t) {
  const auto before = std::ranges::find(first, t.member, &Proposer::PeerStatus::member);
  return before != first.end() && before->boot == t.boot;
}

// Returns false if the member list shows that the log has had a coordinator, as any version above 1
// does.  A new log begins with version 1, so that version counts as unused while the founding
// (protocol/model/founding.h) is begun but not complete.
bool is_unused(const Members& members) {
  const Founding& founding = members.founding();
  return members.version() == 0 ||
         (members.version() == 1 && !founding.empty() && !founding.is_complete());
}

// Adds this founder's random number to the founding (protocol/model/founding.h).
void join_founding(const Proposer::Wiring& w) {
  // A log in an older format may have members of 0.4.0, which cannot read a provisional number.
  if (w.members.list() && w.members.list()->format < kFormat5) return;
  const std::uint32_t number = w.replica.image().metadata().founder_number;
  const Founding own(w.options.self, number, w.options.membership.founders().quorum());
  w.replica.hear_founding(own.as_provisional());
}

void add_testimonies(StateHash& hash, const std::vector<Proposer::PeerStatus>& heard) {
  for (const Proposer::PeerStatus& testimony : heard)
    add_to(hash, testimony);
}

}  // namespace

std::string RecoveryReport::text() const {
  const std::string answers = "of the members that answered " + std::to_string(voting) + " vote, " +
                              std::to_string(recovering) + " recover, " + std::to_string(starting) +
                              " start and " + std::to_string(empty) + " are empty";
  const std::string needed = std::to_string(voters_needed);
  switch (wait) {
    case Wait::kNothing:
      return "votes";
    case Wait::kAnswers:
      return "waiting for the other members' status; " + answers;
    case Wait::kInitialise:
      return "the log is not initialised: run `holdfast init` once on every member or, if this log "
             "has held entries before, restore a backup; " +
             answers;
    case Wait::kFirstStart:
      return "waiting for the first initialisation, which needs every member; " + answers;
    case Wait::kVoters:
      return "its directory is lost or was never initialised, and recovery needs " + needed +
             " other voting members; start those that are down (" + answers +
             "); if too many of them have lost their directories, see docs/operate/disasters.md, "
             "A majority is lost";
    case Wait::kNeverReturns:
      return "its directory is lost, and a cluster of fewer than three members cannot recover it: "
             "see docs/operate/disasters.md, A majority is lost; " +
             answers;
    case Wait::kRegistration:
      return "registering incarnation " + std::to_string(incarnation.value) + " with " + needed +
             " other voting members; " + answers;
    case Wait::kRange:
      return "learning the log up to position " + std::to_string(end.value) + " as incarnation " +
             std::to_string(incarnation.value);
    case Wait::kConfirmation:
      return "has learned the log; to vote as incarnation " + std::to_string(incarnation.value) +
             " it needs confirmation from " + needed +
             " other voting members; start those that are down (" + answers + ")";
    case Wait::kMembership:
      return "this directory is not that of a member: it has yet to join, or was removed";
  }
  HOLDFAST_UNREACHABLE("wait");
}

void Recovery::run() {
  if (status() == Status::kRecovering) w_.ports.tracer.reach(Point::kRecoveryResumed);
  while (true) {
    if (witness_.has_objection()) witness_.disown();
    version_ = w_.members.version();
    report_.incarnation = w_.replica.image().metadata().incarnation;
    report_.voters_needed = members().quorum();
    if (!w_.replica.has_membership()) {
      report_.wait = RecoveryReport::Wait::kMembership;
      w_.scheduler.rest("no member");
      outnumbered_.wait();
      continue;
    }
    switch (status()) {
      case Status::kVoting:
        vote_until_outnumbered();
        break;
      case Status::kEmpty:
      case Status::kStarting:
        attend_first_start();
        break;
      case Status::kRecovering:
        // A data directory that Apache Mesos left in the middle of a recovery has no incarnation
        // (the number that counts a member's lost disks), so it starts like an empty one.
        if (report_.incarnation == Incarnation{} && !w_.options.mesos_compat.d2) {
          attend_first_start();
        } else {
          recover();
        }
        break;
    }
  }
}

bool Recovery::outnumbered() const {
  return w_.peers.outdated(w_.options.self, w_.replica.image().metadata().incarnation);
}

void Recovery::vote_until_outnumbered() {
  report_.wait = RecoveryReport::Wait::kNothing;
  announce();
  while (!outnumbered() && !is_over()) {
    w_.scheduler.rest("votes");
    outnumbered_.wait();
  }
  if (is_over()) return;
  w_.ports.tracer.reach(Point::kOutnumbered);
  const Current current = ask_whether_current();
  if (is_over()) return;
  switch (current) {
    case Current::kUnknown:
      pause();
      break;
    case Current::kYes:
      renumber();
      break;
    case Current::kNo:
      start_over();
      break;
  }
}

// Tells the other members that this member votes under its present incarnation (the generation
// number of its disk).  A voter that has moved to a higher number has told them only the number.
// Until they know that it votes, they would take an old copy of this data directory for the current
// one.
void Recovery::announce() {
  constexpr std::int64_t kPauseGrowthMax = 64;
  const Incarnation mine = w_.replica.image().metadata().incarnation;
  if (mine == Incarnation{} || w_.options.mesos_compat.d2) return;
  if (!members().quorum().survives_a_loss()) return;
  const auto confirmed = [&](const PeerStatuses& heard) {
    return members().quorum().reached(
        count_others(heard, [this](const PeerStatus& t) { return votes(t); }));
  };
  Duration pause = w_.options.recovery_pause;
  const StackNote note(w_.scheduler, "announce", [&](StateHash& hash) {
    hash.add(mine);
    hash.add(pause);
  });
  while (!announced_ && !outnumbered() && !is_over()) {
    announced_ =
        confirmed(proposer_.interview({.registering = mine, .about_to_vote = true},
                                      w_.scheduler.now() + w_.options.recovery_deadline,
                                      [&](const PeerStatuses& so_far) {
                                        return outnumbered() || is_over() || confirmed(so_far);
                                      }));
    if (announced_ || outnumbered() || is_over()) return;
    const Duration drawn = w_.ports.random.between(RandomStream::kRecovery, pause, pause * 2);
    const NotedWait wait(w_.scheduler, "to announce again");
    if (outnumbered_.wait_until(w_.scheduler.now() + drawn)) return;
    pause = std::min(pause * 2, w_.options.recovery_pause * kPauseGrowthMax);
  }
}

// Counts the replies for which `which` is true.  This member's own reply is left out, because the
// member cannot testify that its own data directory is current.
template <typename Which>
std::size_t Recovery::count_others(const PeerStatuses& heard, Which which) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      heard, [&](const PeerStatus& t) { return t.member != w_.options.self && which(t); }));
}

// Returns true if the sender of the status reply `t` counts as a voter: it says that it votes, and
// no later incarnation (disk generation) of that member is known to have voted.
bool Recovery::votes(const PeerStatus& t) const {
  return t.reply.status == Status::kVoting && t.incarnation >= w_.peers.seen().voted(t.member);
}

bool Recovery::vouches(const PeerStatus& t) const {
  return votes(t) && t.knows_voting <= w_.replica.image().metadata().incarnation;
}

// Asks the others whether a later incarnation (disk generation) of this member may have voted,
// which would make this data directory an old copy.  An incarnation announces itself to a quorum of
// q other members before it votes, so none has voted if q - 1 others know of no announcement.  A
// higher number that was never announced is ignored, because its disk has not voted.
Recovery::Current Recovery::ask_whether_current() {
  const Incarnation mine = w_.replica.image().metadata().incarnation;
  const auto doubts = [mine](const PeerStatus& t) { return t.knows_voting > mine; };
  const std::size_t to_vouch = members().quorum().witnesses();
  const std::size_t to_doubt = members().members.size() - to_vouch;
  const auto verdict = [&](const PeerStatuses& heard) {
    if (count_others(heard, [this](const PeerStatus& t) { return vouches(t); }) >= to_vouch)
      return Current::kYes;
    return count_others(heard, doubts) >= to_doubt ? Current::kNo : Current::kUnknown;
  };
  const StackNote note(w_.scheduler, "whether current", [&](StateHash& hash) { hash.add(mine); });
  return verdict(proposer_.interview(
      {},
      w_.scheduler.now() + w_.options.recovery_deadline,
      [&](const PeerStatuses& so_far) { return is_over() || verdict(so_far) != Current::kUnknown; },
      Proposer::Witnesses::kAny));
}

// Gives this member a new incarnation (disk generation) while it keeps voting.  Some members
// discard its votes because they know a higher incarnation, whose disk was lost before it voted.
// For a quorum size q, telling q - 1 other members the new number is enough, because any quorum
// that a later incarnation asks includes one of them.
void Recovery::renumber() {
  HOLDFAST_REQUIRE(status() == Status::kVoting, status());
  if (give_up_if_outnumbered()) return;
  w_.ports.tracer.reach(Point::kRenumberedVoting);
  const Incarnation seen = w_.peers.seen().of(w_.options.self);
  // If the highest known incarnation is the one that an earlier attempt began to register, this
  // attempt uses it again.
  if (seen != next_) {
    if (!has_next_incarnation(seen)) return;
    next_ = {static_cast<std::uint16_t>(seen.value + 1)};
  }
  if (!register_twice(next_) || is_over() || w_.peers.seen().of(w_.options.self) > next_) return;
  ++outnumbered_times_;
  announced_ = false;
  w_.replica.renumber(next_);
}

// Asks other members to store this member's new incarnation (disk generation) `number`, until they
// form a quorum with this member.  Each must answer twice without a restart, which proves that all
// knew the number at one moment.  A reply counts even if a higher incarnation is known for its
// sender, or two such members would wait for each other forever (docs/internals/proofs.md, 10).
bool Recovery::register_twice(Incarnation number) {
  HOLDFAST_REQUIRE(number > w_.replica.image().metadata().incarnation, number);
  const RecoverRequest request{.registering = number};
  std::optional<PeerStatuses> first;
  const StackNote note(w_.scheduler, "register twice", [&](StateHash& hash) {
    hash.add(std::uint64_t{first.has_value()});
    if (first) add_testimonies(hash, *first);
  });
  const auto round = [&](auto which) {
    const auto enough = [&](const PeerStatuses& heard) {
      return members().quorum().reached(count_others(heard, which) + 1);
    };
    const auto until = [&](const PeerStatuses& heard) { return is_over() || enough(heard); };
    PeerStatuses heard = proposer_.interview(request,
                                             w_.scheduler.now() + w_.options.recovery_deadline,
                                             until,
                                             Proposer::Witnesses::kAny);
    return !is_over() && enough(heard) ? std::optional(std::move(heard)) : std::nullopt;
  };
  first = round([this](const PeerStatus& t) { return vouches(t); });
  if (!first) return false;
  return round([&](const PeerStatus& t) { return vouches(t) && in_same_boot(*first, t); })
      .has_value();
}

// Called when this member's data directory is an old copy, and a newer directory may have voted
// since.  The copy's records are still true, but it may lack promises, so the member recovers as if
// it had lost its disk.
void Recovery::start_over() {
  HOLDFAST_REQUIRE(status() == Status::kVoting, status());
  if (give_up_if_outnumbered()) return;
  w_.ports.tracer.reach(Point::kStaleDirectory);
  ++outnumbered_times_;
  coordinator_.on_vote_lost();
  w_.replica.become_recovering(w_.replica.image().metadata().incarnation);
}

bool Recovery::give_up_if_outnumbered() {
  if (outnumbered_times_ < kOutnumberedMax) return false;
  give_up("another process is running as member " + std::to_string(w_.options.self.value) +
          " (the cluster knows its incarnation " +
          std::to_string(w_.peers.seen().of(w_.options.self).value) +
          "): stop one of the two; if their directories are copies, keep the newer one");
  return true;
}

bool Recovery::has_next_incarnation(Incarnation above) {
  if (above.value < std::numeric_limits<std::uint16_t>::max()) return true;
  give_up("member " + std::to_string(w_.options.self.value) +
          " has lost its directory 65535 times, the most that incarnations can count: give it a "
          "new id");
  return false;
}

// Stops the node.  That cancels this fiber, so the function does not return.
void Recovery::give_up(std::string why) {
  listener_.on_store_failed({StoreError::Kind::kForeign, std::move(why)});
  outnumbered_.wait();
}

// Takes the next incarnation, the number that tells this member's successive disks apart.
// Requires: a quorum of other VOTING members has answered since this process started, so that the
// number is above any that they have stored.  Otherwise ballots, which contain the incarnation,
// could be used twice.
void Recovery::take_number() {
  if (w_.options.mesos_compat.d2) {
    w_.ports.tracer.reach(Point::kRecoveryBegins);
    w_.replica.become_recovering({w_.options.mesos_compat.disks_lost});
    return;
  }
  const Incarnation above =
      std::max(w_.replica.image().metadata().incarnation, w_.peers.seen().of(w_.options.self));
  if (!has_next_incarnation(above)) return;
  w_.ports.tracer.reach(Point::kRecoveryBegins);
  w_.replica.become_recovering({static_cast<std::uint16_t>(above.value + 1)});
}

// --- the first start

void Recovery::attend_first_start() {
  HOLDFAST_REQUIRE(status() != Status::kVoting, status());
  const bool starting = status() == Status::kStarting;
  const StackNote note(
      w_.scheduler, "first start", [&](StateHash& hash) { hash.add(std::uint64_t{starting}); });
  const PeerStatuses heard = ask({});
  if (is_over()) return;
  const std::size_t voting = count(heard, Status::kVoting);
  const bool all = heard.size() == members().members.size();
  // A STARTING member (one that is initialising a new log) may vote as soon as another member does.
  // The exception is a higher incarnation (disk generation) known for its id: a disk that this
  // member has lost may then have voted, so the member must recover.
  if (starting && voting > 0 && !outnumbered()) {
    w_.ports.tracer.reach(Point::kVotingFollows);
    // A log that began without a founding never gets one.
    if (!w_.members.founding().empty()) join_founding(w_);
    w_.replica.become_voting();
    return;
  }
  if (members().quorum().reached(voting)) {
    take_number();
    return;
  }
  const bool nobody = voting == 0 && count(heard, Status::kRecovering) == 0;
  // If the log has had a coordinator, this cannot be its first start, whatever the members report.
  const bool first_start = w_.options.auto_initialise == AutoInitialise::kOn && all && nobody &&
                           !outnumbered() && is_unused(w_.members);
  using Wait = RecoveryReport::Wait;
  if (first_start && starting && count(heard, Status::kEmpty) == 0) {
    w_.ports.tracer.reach(Point::kVotingFirst);
    // The member list is stored no later than the status VOTING.  Otherwise a crash could leave a
    // voter without a list, which would look like a log of an older release.
    join_founding(w_);
    w_.replica.take_over(founding_list(w_.options.membership));
    w_.replica.become_voting();
    return;
  }
  if (first_start && !starting && confirm_all_empty(heard)) {
    w_.replica.become_starting(
        static_cast<std::uint32_t>(w_.ports.random.draw(RandomStream::kBootNonce)));
    return;
  }
  if (first_start || (starting && nobody)) {
    report_.wait = Wait::kFirstStart;
  } else if (all && nobody) {
    report_.wait = Wait::kInitialise;
  } else if (voting > 0) {
    report_.wait = members().quorum().survives_a_loss() ? Wait::kVoters : Wait::kNeverReturns;
  } else {
    report_.wait = Wait::kAnswers;
  }
  pause();
}

// Confirms that no member has a log yet.  One round of replies is not enough, because members may
// lose their disks and recover in turn, and each may happen to answer while it is EMPTY.  If every
// member is EMPTY or STARTING in two rounds, without a restart, all were so at one moment.
bool Recovery::confirm_all_empty(const PeerStatuses& first) {
  const auto unborn = [](const PeerStatus& t) {
    return t.reply.status == Status::kEmpty || t.reply.status == Status::kStarting;
  };
  if (!std::ranges::all_of(first, unborn)) return false;
  const StackNote note(
      w_.scheduler, "all empty", [&](StateHash& hash) { add_testimonies(hash, first); });
  const PeerStatuses second = ask({});
  if (is_over() || second.size() != first.size() || !std::ranges::all_of(second, unborn))
    return false;
  if (!std::ranges::all_of(second, [&](const PeerStatus& t) { return in_same_boot(first, t); })) {
    w_.ports.tracer.reach(Point::kStartingRaced);
    return false;
  }
  w_.ports.tracer.reach(Point::kStartingAll);
  return true;
}

// --- after a lost disk

void Recovery::recover() {
  HOLDFAST_REQUIRE(status() == Status::kRecovering, status());
  using Wait = RecoveryReport::Wait;
  report_.wait = Wait::kRegistration;
  const bool renumber = outnumbered();
  const Incarnation mine = w_.replica.image().metadata().incarnation;
  RecoverRequest request;
  const bool as_mesos = w_.options.mesos_compat.d2;
  HOLDFAST_CHECK(as_mesos || mine != Incarnation{}, mine);
  if (!renumber && !as_mesos) request.registering = mine;
  Position end;
  Ballot floor;
  const StackNote note(w_.scheduler, "recover", [&](StateHash& hash) {
    hash.add(std::uint64_t{renumber});
    hash.add(mine);
    hash.add(end);
    hash.add(floor);
  });
  const PeerStatuses heard = ask(request);
  if (is_over()) return;
  if (!members().quorum().reached(count(heard, Status::kVoting))) {
    const bool may_return = members().quorum().survives_a_loss();
    report_.wait = may_return ? Wait::kVoters : Wait::kNeverReturns;
    pause();
    return;
  }
  if (renumber) {
    w_.ports.tracer.reach(Point::kRecoveryRenumbered);
    take_number();
    return;
  }
  if (outnumbered()) return;
  Begin begin;
  for (const PeerStatus& t : heard) {
    if (t.reply.status != Status::kVoting) continue;
    begin = std::max(begin, t.reply.begin);
    end = std::max(end, t.reply.end);
    floor = std::max(floor, t.reply.promised);
    witness_.adopt(t.reply.marks);
  }
  w_.ports.tracer.record(EventKind::kRegistered, {mine.value, begin.position.value, end.value});
  report_.wait = Wait::kRange;
  report_.end = end;
  w_.replica.on_truncated(begin);
  if (!learn_up_to(end)) return;
  if (!as_mesos && !confirm()) return;
  if (is_over()) return;
  Incarnations known = w_.peers.seen();
  known.raise_voted(w_.options.self, mine);
  w_.replica.become_voting_again(as_mesos ? Ballot{} : floor, as_mesos ? Incarnations{} : known);
  announced_ = true;
  w_.ports.tracer.reach(Point::kRecoveryDone);
}

// Learns every position up to `end`.  Returns false if the recovery must begin again, for example
// because another member has reported a higher incarnation (disk generation) for this member's id.
bool Recovery::learn_up_to(Position end) {
  constexpr std::int64_t kSpanGrowthMax = 64;
  const LogImage& image = w_.replica.image();
  if (image.begin().position > end) w_.ports.tracer.reach(Point::kRecoveryEmptyLog);
  ChosenUpto heard = w_.peers.chosen();
  Duration span = w_.options.recovery_deadline;
  Instant quiet_since = w_.scheduler.now();
  const StackNote note(w_.scheduler, "learn up to", [&](StateHash& hash) {
    add_to(hash, heard);
    hash.add(span);
    hash.add(quiet_since);
  });
  while (true) {
    if (outnumbered() || is_over()) return false;
    const Instant now = w_.scheduler.now();
    if (w_.peers.chosen() > heard) {
      heard = w_.peers.chosen();
      quiet_since = now;
    }
    // Running Paxos for the missing positions could depose a coordinator.  So they are only
    // fetched, unless all are known to be chosen, or no coordinator has made progress for
    // `close_deadline`.
    const bool settled = heard.ballot != Ballot{} && heard.upto >= end;
    const bool alone = quiet_since + w_.options.close_deadline <= now;
    if (alone && !settled) w_.ports.tracer.reach(Point::kRecoveryBallots);
    const auto means = settled || alone ? CatchUp::Means::kFetchFill : CatchUp::Means::kFetch;
    const RetryLimit patience{now + span, [this] { return outnumbered() || is_over(); }};
    if (catchup_.complete(end, means, patience)) return !outnumbered() && !is_over();
    if (means == CatchUp::Means::kFetchFill) {
      // The next attempt gets more time, because ballots that expire before they are answered only
      // keep the disks busy.
      span = std::min(span * 2, w_.options.recovery_deadline * kSpanGrowthMax);
      continue;
    }
    w_.ports.tracer.reach(Point::kRecoveryCloses);
    w_.peers.broadcast(RequestId{}, CloseRequest{end});
    const NotedWait wait(w_.scheduler, "to ask again");
    const Duration pause = std::min(w_.options.resend_max, w_.options.close_deadline / 4);
    // The pause ends early once the coordinator has decided the missing positions and the
    // background catch-up has fetched them.
    maybe(w_.replica.progress().await_until(w_.scheduler.now() + pause, [&] {
      return image.first_missing(Position{}) > end && !w_.replica.begin_pending();
    }));
  }
}

// Tells a quorum of other members that this member's new incarnation (disk generation) is about to
// vote.  If an old copy of the data directory is started later, it then hears that it is outdated.
// Returns false if the recovery must begin again.
bool Recovery::confirm() {
  report_.wait = RecoveryReport::Wait::kConfirmation;
  const RecoverRequest request{.registering = w_.replica.image().metadata().incarnation,
                               .about_to_vote = true};
  const StackNote note(
      w_.scheduler, "confirm", [&](StateHash& hash) { hash.add(request.registering); });
  while (!outnumbered() && !is_over()) {
    const bool heard = members().quorum().reached(count(ask(request), Status::kVoting));
    if (heard) return !outnumbered() && !is_over();
    pause();
  }
  return false;
}

// --- status requests

Recovery::PeerStatuses Recovery::ask(const RecoverRequest& request) {
  const std::size_t all = members().members.size();
  const bool any = status() == Status::kStarting && !outnumbered();
  const std::size_t voters = any ? 1 : members().quorum().size();
  const auto enough = [&](const PeerStatuses& heard) {
    return is_over() || heard.size() == all || count(heard, Status::kVoting) >= voters;
  };
  const StackNote asking(w_.scheduler, "ask", [&](StateHash& hash) { hash.add(voters); });
  PeerStatuses heard =
      proposer_.interview(request, w_.scheduler.now() + w_.options.recovery_deadline, enough);
  note(heard);
  return heard;
}

void Recovery::note(const PeerStatuses& heard) {
  report_.voting = count(heard, Status::kVoting);
  report_.recovering = count(heard, Status::kRecovering);
  report_.starting = count(heard, Status::kStarting);
  report_.empty = count(heard, Status::kEmpty);
}

// The pause is random, so that members that change their status together do not keep asking each
// other at the same moment.
void Recovery::pause() {
  const Duration pause = w_.options.recovery_pause;
  const NotedWait wait(w_.scheduler, "pause");
  w_.scheduler.sleep_for(w_.ports.random.between(RandomStream::kRecovery, pause, pause * 2));
}

}  // namespace holdfast
