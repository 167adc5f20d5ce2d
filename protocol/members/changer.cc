#include "protocol/members/changer.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/fiber/stack_note.h"
#include "protocol/replica/state_names.h"

namespace holdfast {
namespace {

// A member that has not answered for this many election timeouts is considered dead.
constexpr std::int64_t kSilentTimeouts = 4;

// Returns the reason why `newcomer` cannot join, or an empty string if it can.
std::string wrong_with(const ListedMember& newcomer, const std::vector<ListedMember>& members) {
  if (newcomer.address.empty()) {
    return "member " + std::to_string(newcomer.id.value) + " is new, and has no address";
  }
  const auto holder = std::ranges::find(members, newcomer.address, &ListedMember::address);
  if (holder == members.end()) return "";
  return newcomer.address + " is the address of member " + std::to_string(holder->id.value) +
         ", which needs no change of the members to come back with an empty directory";
}

std::string wrong_with(const MemberList& list) {
  if (list.goal.empty()) return "a log needs at least one member";
  for (const ListedMember& wanted : list.goal) {
    const auto is_it = [&](const ListedMember& other) { return is_same(wanted, other); };
    if (std::ranges::any_of(list.members, is_it)) continue;
    if (std::string wrong = wrong_with(wanted, list.members); !wrong.empty()) return wrong;
  }
  for (auto it = list.goal.begin(); it != list.goal.end(); ++it) {
    const auto among_others = [&](const auto& is_like) {
      return std::any_of(list.goal.begin(), it, is_like);
    };
    if (among_others(
            [&](const auto& other) { return is_same(*it, other) || it->id == other.id; })) {
      return "member " + std::to_string(it->id.value) + " is named twice";
    }
    if (!it->address.empty() &&
        among_others([&](const auto& other) { return it->address == other.address; })) {
      return it->address + " is named twice";
    }
  }
  return "";
}

}  // namespace

// Sets `stepping_` for its lifetime, so that the flag is also cleared when a cancelled fiber
// unwinds.
class Changer::Stepping {
 public:
  explicit Stepping(Changer& changer) : changer_(changer) {
    HOLDFAST_REQUIRE(!changer_.stepping_);
    changer_.stepping_ = true;
  }

  ~Stepping() {
    changer_.stepping_ = false;
    changer_.changes_retention_ = false;
    changer_.news_.notify_all();
  }

  Stepping(const Stepping&) = delete;
  Stepping& operator=(const Stepping&) = delete;

 private:
  Changer& changer_;
};

Changer::Changer(Proposer::Wiring wiring,
                 NonVoterChannel& non_voter_channel,
                 Coordinator& coordinator,
                 Elector& elector)
    : w_(wiring),
      coordinator_(coordinator),
      elector_(elector),
      newcomers_(wiring, non_voter_channel),
      news_(wiring.scheduler) {}

ChangeResult Changer::change(std::vector<ListedMember> goal,
                             std::optional<std::uint64_t> version,
                             Duration patience,
                             OpenGoal open) {
  const Instant deadline = w_.scheduler.now() + patience;
  if (ChangeResult waited = await_current_list(deadline); !waited.ok()) return waited;
  const bool was_current = version == w_.members.version();
  const std::uint64_t members_before = w_.members.describe().members_version();
  news_.await([&] { return !changes_retention_; });
  if (open == OpenGoal::kReplaced) news_.await([&] { return !stepping_; });
  if (!coordinator_.elected()) return {.failure = Failure::kNotElected};
  MemberList list = w_.members.describe();
  // While this call waited, a change of settings may have raised the list's version.  That is no
  // reason to refuse, so only members_version() must be unchanged.
  if (version && (!was_current || list.members_version() != members_before)) {
    return {.failure = Failure::kBusy, .why = "the members have changed in the meantime"};
  }
  if (stepping_ || (open == OpenGoal::kStays && !list.goal.empty())) {
    return {.failure = Failure::kBusy,
            .why = "another change of the members is under way",
            .is_other_change = true};
  }
  if (list.goal.empty() && has_reached(goal)) return {};
  list.goal = std::move(goal);
  if (!give_ids(list)) return {.failure = Failure::kBadMembers, .why = "all 255 ids are in use"};
  if (std::string wrong = wrong_with(list); !wrong.empty()) {
    return {.failure = Failure::kBadMembers, .why = std::move(wrong)};
  }
  if (ChangeResult begun = begin(list, patience); !begun.ok()) return begun;
  // A background fiber, drive(), writes the remaining member lists of the change.  This call only
  // waits until the change is over or this member no longer coordinates.
  const auto is_over = [&] { return !stepping_ && (!has_open_goal() || !coordinator_.elected()); };
  if (!news_.await_until(deadline, is_over)) return {.failure = Failure::kDeadline};
  if (!coordinator_.elected()) return {.failure = coordinator_.stepped_down_for()};
  if (has_reached(list.goal)) return {};
  return {.failure = Failure::kNewMembers, .why = "the change was cancelled, or replaced"};
}

ChangeResult Changer::change_retention(const Edit& edit, Instant deadline) {
  return change_settings([&](MemberList& list) { return edit(list.retention); }, deadline);
}

ChangeResult Changer::change_settings(const ListEdit& edit, Instant deadline) {
  if (ChangeResult waited = await_current_list(deadline); !waited.ok()) return waited;
  if (!news_.await_until(deadline, [&] { return !stepping_; })) {
    return {.failure = Failure::kBusy, .why = "a change of the members is under way; try again"};
  }
  if (!coordinator_.elected()) return {.failure = Failure::kNotElected};
  MemberList next = w_.members.describe();
  if (std::string why = edit(next); !why.empty()) {
    return {.failure = Failure::kBadMembers, .why = std::move(why)};
  }
  if (next == *w_.members.list()) return {};
  return write_settings(std::move(next));
}

// Writes `next`, which differs from the present list only in its settings, as the next list.
ChangeResult Changer::write_settings(MemberList next) {
  // Operators see the version minus `retention_changes`.  A log's first list is not counted there,
  // so that it shows as version 1, as it does in a new log.
  if (next.version++ != 0) ++next.retention_changes;
  const Stepping stepping(*this);
  changes_retention_ = true;
  return coordinator_.change_members(std::move(next));
}

// Brings the member list of an older log to format 4.  Unlike a later format, this one needs only a
// quorum and not every member, because members of this release do not talk to those of earlier
// releases until the list is chosen.
ChangeResult Changer::migrate_list() {
  MemberList next = w_.members.describe();
  next.format = kFormat4;
  ChangeResult written = write_settings(std::move(next));
  if (written.ok()) w_.ports.tracer.reach(Point::kListMigrated);
  return written;
}

ChangeResult Changer::await_current_list(Instant deadline) {
  const auto is_over = [&] { return w_.members.has_current_list() || !coordinator_.elected(); };
  if (!news_.await_until(deadline, is_over))
    return {.failure = Failure::kBusy, .why = "the log is being migrated; try again"};
  return {.failure = w_.members.has_current_list() ? Failure::kNone : Failure::kNotElected};
}

// Takes the first step of a membership change, which stores `list.goal`, the wanted members, in the
// log.  Before that, it fills in the ids and addresses that the joining machines report.
ChangeResult Changer::begin(MemberList& list, Duration patience) {
  const Stepping stepping(*this);
  const Instant deadline = w_.scheduler.now() + patience;
  const StackNote note(w_.scheduler, "change", [&](StateHash& hash) {
    hash.add(list.digest());
    hash.add(deadline);
  });
  while (true) {
    const std::vector<MachineStatus> statuses = look(list, deadline);
    MemberStep step = next_step(list, statuses, w_.options.self);
    if (std::string why = missing_newcomer(list, statuses); !why.empty()) {
      step = {.kind = MemberStep::Kind::kWait, .next = {}, .why = std::move(why)};
    }
    waits_for_ = step.why;
    if (std::ranges::any_of(statuses, &MachineStatus::hopeless)) {
      return {.failure = Failure::kBadMembers, .why = std::move(step.why)};
    }
    if (step.kind != MemberStep::Kind::kWait) return take(std::move(step), list);
    if (w_.scheduler.now() >= deadline || !coordinator_.elected()) {
      return {.failure = Failure::kDeadline,
              .why = std::move(step.why),
              .is_machine_silent = std::ranges::any_of(statuses, &MachineStatus::may_be_slow)};
    }
    const NotedWait wait(w_.scheduler, "until it can begin");
    w_.scheduler.sleep_for(w_.options.resend_min);
  }
}

void Changer::drive() {
  while (true) {
    if (stepping_ || !coordinator_.elected() ||
        (w_.members.has_current_list() && !has_open_goal())) {
      if (!stepping_) {
        waits_for_.clear();
        newcomers_.dismiss();
      }
      w_.scheduler.rest("no change of members");
      news_.wait();
      continue;
    }
    if (!w_.members.has_current_list()) {
      if (migrate_list().ok()) continue;
    } else {
      const Stepping stepping(*this);
      MemberList list = w_.members.describe();
      const std::vector<MachineStatus> statuses = look(list, Instant::never());
      MemberStep step = next_step(list, statuses, w_.options.self);
      waits_for_ = step.why;
      if (step.kind != MemberStep::Kind::kWait) {
        ChangeResult taken = take(std::move(step), list);
        if (taken.ok()) continue;
        waits_for_ = std::move(taken.why);
      }
    }
    const Duration pause = w_.options.recovery_pause;
    const NotedWait wait(w_.scheduler, "to go on");
    w_.scheduler.sleep_for(w_.ports.random.between(RandomStream::kRecovery, pause, pause * 2));
  }
}

// Asks the newcomers and then the members for their status, and waits at most an election timeout
// for each group.
std::vector<MachineStatus> Changer::look(MemberList& list, Instant deadline) {
  const Duration timeout = w_.options.election_timeout;
  const Duration patience = std::min(timeout, std::max(deadline - w_.scheduler.now(), Duration()));
  const std::vector<MachineStatus> newcomers = newcomers_.look(list, patience);
  std::vector<MachineStatus> all;
  for (const ListedMember& member : list.members)
    all.push_back({.id = member.id, .directory = member.directory});
  Gather<RecoverReply> gather(w_.scheduler);
  bool ended = false;
  const OpenRequest request(
      w_.requests,
      [&](const ReplySender& from, Message& message) {
        if (auto* reply = std::get_if<RecoverReply>(&message)) {
          maybe(gather.offer(from.node, std::move(*reply)));
        }
      },
      [&](NodeId member) { gather.forget(member); },
      [&] {
        ended = true;
        gather.wake();
      });
  const auto is_dead = [&](NodeId id) { return elector_.silence(id) >= timeout * kSilentTimeouts; };
  const auto open = [&](const MachineStatus& each) {
    return each.id != w_.options.self && !gather.answered(each.id) && !is_dead(each.id);
  };
  const auto over = [&](const auto&) { return ended || std::ranges::none_of(all, open); };
  const Instant asked = w_.scheduler.now();
  const Instant end = std::min(deadline, asked + timeout);
  Duration resend = w_.options.resend_min;
  const StackNote note(w_.scheduler, "look", [&](StateHash& hash) {
    hash.add(request.id());
    hash.add(end);
    hash.add(resend);
    for (const MachineStatus& newcomer : newcomers)
      hash.add(std::uint64_t{newcomer.ready} << 1 | std::uint64_t{newcomer.silent});
    add_answers(hash, gather.replies());
  });
  while (!over(gather.replies()) && w_.scheduler.now() < end) {
    for (const MachineStatus& each : all)
      if (open(each)) w_.peers.ask(each.id, request.id(), RecoverRequest{});
    const NotedWait wait(w_.scheduler, "for answers");
    maybe(gather.wait_until(std::min(end, w_.scheduler.now() + resend), over));
    resend = std::min(resend * 2, w_.options.resend_max);
  }
  for (MachineStatus& each : all) {
    const auto answer =
        std::ranges::find(gather.replies(), each.id, [](const auto& entry) { return entry.first; });
    if (each.id == w_.options.self) {
      each.ready = true;
    } else if (answer != gather.replies().end()) {
      each.ready = answer->second.status == Status::kVoting;
      unanswered_since_.erase(each.id);
    } else if (!ended) {
      const Instant since = unanswered_since_.try_emplace(each.id, asked).first->second;
      each.silent = is_dead(each.id) || since + timeout * kSilentTimeouts <= w_.scheduler.now();
    }
  }
  all.insert(all.end(), newcomers.begin(), newcomers.end());
  return all;
}

ChangeResult Changer::take(MemberStep step, const MemberList& list) {
  HOLDFAST_REQUIRE(stepping_ && step.kind != MemberStep::Kind::kWait, step.why);
  if (step.kind == MemberStep::Kind::kDone) return {};
  const bool leaves = step.kind == MemberStep::Kind::kHandOver;
  if (leaves && w_.options.elections == Elections::kByElector) {
    if (w_.members.describe().goal == list.goal) return hand_over(step.next);
    // This coordinator must hand its role over for the change to go on.  It first writes a list
    // with the same members and the wanted members (`goal`), so that its successor can continue.
    step.next = list;
    ++step.next.version;
  }
  return coordinator_.change_members(std::move(step.next));
}

ChangeResult Changer::hand_over(const MemberList& next) {
  const auto to = std::ranges::find_if(next.members, [&](const ListedMember& member) {
    return member.id != w_.options.self && elector_.is_ready(member.id);
  });
  if (to == next.members.end()) {
    return {.failure = Failure::kDeadline, .why = "no other member is ready to coordinate"};
  }
  return {.failure = elector_.hand_over(to->id) ? Failure::kHandedOver : Failure::kNotElected};
}

bool Changer::has_reached(const std::vector<ListedMember>& goal) const {
  const MemberList now = w_.members.describe();
  return goal.size() == now.members.size() &&
         std::ranges::all_of(goal, [&](const ListedMember& wanted) {
           return std::ranges::any_of(now.members, [&](const ListedMember& member) {
             return is_same(member, wanted) && member.address == wanted.address &&
                    member.client_address == wanted.client_address;
           });
         });
}

void Changer::add_state(StateHash& hash) const {
  newcomers_.add_state(hash);
  for (const auto& [id, since] : unanswered_since_) {
    hash.add(id);
    hash.add(since);
  }
}

void Changer::check_state() const {
  HOLDFAST_CHECK(stepping_ || (!changes_retention_ && !coordinator_.prepares_list()));
}

}  // namespace holdfast
