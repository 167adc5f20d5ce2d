#include "scenarios/cluster/first_attempts.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "sim/network/streams.h"
#include "sim/plan/keyed_random.h"
#include "sim/plan/text.h"

#include "properties/liveness/first_attempt.h"

namespace holdfast::scenarios {
namespace {

using ReadLevel = Application::ReadLevel;

// Time limits are counted in turns.  A *turn* is one round trip, plus a write and a read of a disk,
// each of which may first have to wait for an earlier one.
constexpr std::int64_t kTurnsOfAnAppend = 2;
constexpr std::int64_t kTurnsOfARead = 4;
// Besides catching up, a recovering member asks the others for their status, registers its new
// disk, and confirms it.  It writes to its disk after each of these steps.
constexpr std::int64_t kTurnsOfARecovery = 8;
// A member serves the barriers of this many listeners at a time, and further ones must ask again.
// So no more calls than this are made at once.
constexpr std::size_t kCallsMax = 16;

// A late or failed call is excused if one of these values has changed since the calls began.  A
// disk job that is slow by chance is always an excuse.  In a run that changes the members, so is a
// change that is still in progress.  So is an election in such a run, because the run itself has
// asked every machine to append.
struct Disturbances {
  std::uint64_t slow_disk_jobs = 0;
  Ballot promised;
  std::uint64_t list_version = 0;
  bool is_changing_members = false;

  bool operator==(const Disturbances&) const = default;
};

// The fibers of the calls share this object, because they may outlive a run that ends early.
class FirstAttempts : public std::enable_shared_from_this<FirstAttempts> {
 public:
  FirstAttempts(Cluster& cluster, const ClusterOptions& options)
      : cluster_(cluster),
        world_(cluster.world()),
        options_(options),
        key_(sim::KeyedRandom(world_.options().seed).at("first attempts")) {}

  std::optional<NodeId> judge(const RunUntil& run) {
    for_each_machine([&](NodeId id, const Node& node) {
      const bool has_cause =
          cluster_.disks().has_lost_data(id) || options_.auto_initialise != AutoInitialise::kOff;
      had_recovery_ |= has_cause && node.image().metadata().status != Status::kVoting &&
                       !node.listener().listens();
    });
    for_each_machine([&](NodeId id, Node& node) {
      if (node.listener().listens()) sent_before_[id] = bytes_sent_by(id);
    });
    if (!run([&] { return !restless(); }))
      return may_lack_coordinator() ? std::nullopt : restless();
    make_calls(run);
    return std::nullopt;
  }

 private:
  // If the application holds the elections, a change of the members that removes the candidate
  // leaves the log without a coordinator, and so without announcements of what is chosen.
  bool may_lack_coordinator() {
    bool has_one = false;
    for_each_machine([&](NodeId, const Node& node) { has_one |= node.coordinating(); });
    return !has_one && options_.newcomers != 0 && options_.elections == Elections::kByApplication;
  }

  void make_calls(const RunUntil& run) {
    const auto are_over = [&] {
      end_duties();
      return calls_.empty();
    };
    disturbances_ = disturbances();
    for_each_machine([&](NodeId id, const Node& node) { await_deletion(id, node); });
    if (!run(are_over)) return;
    const std::optional<NodeId> absent = draw_absent();
    const bool is_lost = absent && sim::chance(key_.at("lost").draw(), 300'000);
    if (absent) world_.crash(*absent, {});
    if (is_lost) world_.wipe(*absent);
    Ballot highest;
    for_each_machine([&](NodeId, const Node& node) {
      highest = std::max(highest, node.image().metadata().promised);
    });
    for_each_machine([&](NodeId id, const Node& node) {
      // Without heartbeats, a coordinator learns of a later, failed election only when its next
      // write is refused.  So a member that has not promised the highest ballot is not asked to
      // append.
      if (node.image().metadata().promised < highest) return;
      // An append would have to wait for any undecided position before it, whose write may have
      // been lost.  So a coordinator with such a position is not asked to append.
      const bool has_open = node.image().first_missing(Position{}) <= node.image().voting_end();
      if (node.coordinating() && !has_open && calls_.empty()) append(id, absent.has_value());
    });
    const bool has_appended = run(are_over) && appended_;
    if (has_appended)
      for_each_machine([&](NodeId id, Node& node) { read(id, node, time_of_read(node)); });
    if (!absent) return maybe(run(are_over));
    world_.boot(*absent);
    const auto is_back = [&] {
      return cluster_.node(*absent) && cluster_.node(*absent)->is_ready();
    };
    if (!run(is_back) || !has_appended) return;
    Node& back = *cluster_.node(*absent);
    is_lost ? await_recovery(*absent, back) : read(*absent, back, time_after_restart(back));
    run(are_over);
  }

  struct Call {
    std::string name;
    Duration limit;
    // Only a duty has this.  A *duty* is work that a machine does without being called.
    std::function<bool(const Node&)> is_done = nullptr;
    // For a duty in several steps: returns a number that changes with each step.  `limit` is then
    // the time for one step.
    std::function<std::uint64_t()> steps = [] { return 0; };
  };

  // Visits the members and listeners that are ready.  Leaves out a member that was removed while it
  // was away, because nobody tells it of its removal.
  void for_each_machine(const std::function<void(NodeId, Node&)>& visit) {
    const sim::NodeSet members = cluster_.lists_in_use().front().members;
    for_each_node(sim::NodeSet::first(cluster_.members()), [&](NodeId id) {
      Node* const node = cluster_.node(id);
      if (node == nullptr || !node->is_ready()) return;
      if (members.contains(id) || node->listener().listens()) visit(id, *node);
    });
  }

  // Returns true if a member that was removed while it was away still serves listeners.  It does so
  // until it notices that it is out of touch.
  bool has_unaware_leaver() {
    const sim::NodeSet members = cluster_.lists_in_use().front().members;
    bool is_found = false;
    for_each_node(sim::NodeSet::first(cluster_.members()) - members, [&](NodeId id) {
      Node* const node = cluster_.node(id);
      is_found |= node != nullptr && node->is_ready() && !node->listener().listens() &&
                  !node->feeds().fed().empty();
    });
    return is_found;
  }

  std::uint64_t bytes_sent_by(NodeId from) const {
    std::uint64_t bytes = 0;
    for_each_node(sim::NodeSet::first(cluster_.members()) - sim::NodeSet::of(from),
                  [&](NodeId to) { bytes += world_.bytes_sent(from, to); });
    return bytes;
  }

  // Returns true if the listener has sent nothing since the judge began, and so may still wait for
  // the answer to a lost request.  Unlike TCP, the simulated network loses frames without ending
  // the connection, so such a fault lasts until the listener gives up and asks again.
  bool has_old_question(NodeId id) const {
    const auto before = sent_before_.find(id);
    return before != sent_before_.end() && before->second == bytes_sent_by(id);
  }

  // Returns a machine that still recovers, has an append or a read in flight,
  // has a delayed job at its disk, or has learned less or more than the others.
  std::optional<NodeId> restless() {
    std::optional<NodeId> found;
    std::optional<Position> common_end;
    for_each_machine([&](NodeId id, Node& node) {
      const LogImage& image = node.image();
      const Position end = image.first_missing(Position{});
      const bool votes = image.metadata().status == Status::kVoting;
      if (end != common_end.value_or(end) || node.window_bytes() != 0 ||
          node.reads_in_flight() != 0 || world_.disk(id).is_delayed() ||
          (node.listener().listens() ? has_old_question(id) : !votes))
        found = id;
      common_end = end;
    });
    return found;
  }

  // In half of the runs, returns a member that is to be down during the append, so that its read
  // has entries to fetch.  Runs with listeners have none, because those would lose their upstream.
  std::optional<NodeId> draw_absent() {
    const int members = cluster_.members();
    const NodeId id = sim::node_at(static_cast<unsigned>(sim::below(key_.draw(), members)));
    const Node* const node = cluster_.node(id);
    // Only a member whose disk says VOTING is stopped, because one whose recovery has just ended
    // may not have stored that status yet.
    if (options_.newcomers != 0 || members < 3 || node == nullptr || node->coordinating() ||
        !cluster_.voting().contains(id) || !sim::chance(key_.at("absent").draw(), 500'000))
      return std::nullopt;
    return id;
  }

  Duration turn() const {
    const sim::NetworkOptions& network = world_.options().network;
    const sim::DiskOptions& disk = world_.options().disk;
    return (network.delay_base + network.delay_spread + disk.commit.base + disk.commit.spread +
            disk.bulk.base + disk.bulk.spread +
            sim::time_to_carry(network, options_.entry_bytes_max)) *
           2;
  }

  Duration time_of_read(Node& node) const {
    // A coordinator skips an announcement of chosen positions if it has sent another frame since
    // the last one, so two intervals can pass.
    const Duration timers =
        options_.chosen_interval * 2 + options_.fetch_delay + options_.fetch_pause;
    // A request must be repeated if its receiver is down, or first has to check that the sender
    // does not run on an older copy of its disk.
    const Duration requests = options_.resend_min + turn() * kTurnsOfARead;
    // An entry reaches a listener through a chain of machines, and each of them can take as long as
    // a member does.
    const std::size_t hops = node.listener().listens() ? node.listener().path().size() + 2 : 1;
    // If a listener's member list lacks addresses, it asks its contacts one by one, and only
    // members answer.  So each newcomer can cost a turn.
    const MemberListPtr& list = node.members().list();
    const bool asks_all =
        node.listener().listens() &&
        (!list || std::ranges::count(list->members, std::string(), &ListedMember::address) != 0);
    const Duration search = turn() * (asks_all ? options_.newcomers : 0);
    return (timers + requests) * static_cast<std::int64_t>(hops) + search;
  }

  // Returns the time allowed for a read on a member that has just restarted.  The others drop its
  // first requests, until they have checked that its disk is not an older copy.  The timeout of its
  // fetches begins at `resend_min`, and doubles until replies arrive in time.  It may also need a
  // separate fetch for each position that it lacks.
  Duration time_after_restart(Node& node) const {
    Duration time = time_of_read(node) + options_.resend_min;
    for (Duration timeout = node.options().resend_min; timeout < turn(); timeout = timeout * 2)
      time = time + time_of_read(node) + options_.backoff * 2;
    const Position first = std::max(node.image().first_missing(Position{}),
                                    cluster_.judge_set().facts().chosen().truncated());
    const std::uint64_t lacking =
        appended_->next().value - std::max(first, cluster_.first_slot()).value;
    return time + (turn() + options_.fetch_pause) * static_cast<std::int64_t>(lacking);
  }

  Disturbances disturbances() {
    Disturbances all;
    all.slow_disk_jobs =
        world_.counters().disk_faults.at(static_cast<std::size_t>(sim::DiskFault::kTailLatency));
    if (options_.newcomers == 0) return all;
    for_each_machine([&](NodeId, const Node& node) {
      all.promised = std::max(all.promised, node.image().metadata().promised);
      all.list_version = std::max(all.list_version, node.members().version());
      all.is_changing_members |= !node.members().describe().goal.empty();
    });
    return all;
  }

  void append(NodeId id, bool is_one_down) {
    // A member that is still checking another member's disk, as after a recovery, answers a write
    // only when it is resent.  If one member is down, the append needs that vote, and so gets more
    // time.
    Duration check;
    for_each_machine([&](NodeId, const Node& node) {
      if (is_one_down && (had_recovery_ || node.holds_frames()))
        check = options_.resend_min + turn() * kTurnsOfAnAppend;
    });
    begin(id, {"an append", turn() * kTurnsOfAnAppend + check});
    cluster_.with_application(id, [&](Application& application) {
      application.append_once([self = shared_from_this(), id](const WriteResult& result) {
        if (result.ok()) self->appended_ = result.position;
        // A member shows a promise to a higher ballot only once that is durable, so disturbances()
        // can miss the election that has deposed this coordinator.  It is excused here instead.
        const bool is_deposed =
            result.failure == Failure::kHigherPromise && self->options_.newcomers != 0;
        self->end(id, result.ok() || is_deposed ? "" : "fails");
      });
    });
  }

  // Expects the machine to delete its truncated records.  It collects them for `free_interval`, and
  // then deletes them in slices, so the time limit applies to each slice.
  void await_deletion(NodeId id, const Node& node) {
    const properties::DurableState& disk = cluster_.durable(id);
    if (disk.metadata() == nullptr) return;
    const Position bound = garbage_bound(node.image().begin());
    begin(id,
          {"the deletion of the truncated records",
           options_.free_interval + turn() * kTurnsOfARead,
           [&disk, bound](const Node&) { return disk.deletions().complete_below >= bound; },
           [&disk] { return disk.deletions().calls; }});
  }

  void await_recovery(NodeId id, Node& node) {
    begin(id,
          {"the recovery of a lost disk",
           time_after_restart(node) + turn() * kTurnsOfARecovery,
           [](const Node& now) { return now.image().metadata().status == Status::kVoting; }});
  }

  void end_duties() {
    std::erase_if(calls_, [&](const auto& each) {
      const Node* const node = cluster_.node(each.first);
      return each.second.is_done && node != nullptr && each.second.is_done(*node);
    });
  }

  void read(NodeId id, Node& node, Duration limit) {
    // The only member of a cluster serves listeners only as a last resort, so they keep changing
    // their upstreams, and their reads are not timed.
    if (node.listener().listens() && cluster_.lists_in_use().front().members.size() == 1) return;
    if (node.listener().listens() && has_unaware_leaver()) return;
    if (calls_.size() >= kCallsMax) return;
    if (sim::chance(key_.at("no call").draw(id.value), 250'000)) {
      const Position last = *appended_;
      return begin(
          id,
          {fmt::format("the catch-up to position {}", last.value), limit, [last](const Node& now) {
             return now.image().first_missing(Position{}) > last;
           }});
    }
    constexpr std::array<std::pair<ReadLevel, const char*>, 3> kLevels{
        {{ReadLevel::kAwait, "await()"},
         {ReadLevel::kBarrier, "barrier()"},
         {ReadLevel::kCatchUp, "catchup()"}}};
    // A listener has no catchup().
    const std::size_t levels = kLevels.size() - (node.listener().listens() ? 1 : 0);
    const auto level = kLevels.at(sim::below(key_.draw(id.value), levels));
    begin(id, {fmt::format("{} for position {}", level.second, appended_->value), limit});
    cluster_.with_application(id, [&](Application& application) {
      application.read_once(
          *appended_, level.first, limit * 2, [self = shared_from_this(), id](bool has_read) {
            self->end(id, has_read ? "" : "fails");
          });
    });
  }

  void begin(NodeId id, Call call) {
    const std::string late = "has no result after " + sim::format_duration(call.limit);
    world_.at(world_.now() + call.limit,
              [self = shared_from_this(), id, late, call, steps = call.steps()] {
                const auto open = self->calls_.find(id);
                if (open == self->calls_.end() || open->second.name != call.name) return;
                call.steps() == steps ? self->end(id, late) : self->begin(id, call);
              });
    calls_.emplace(id, std::move(call));
  }

  // `failure` is empty if the call has succeeded.
  void end(NodeId id, const std::string& failure) {
    const auto call = calls_.extract(id);
    if (call.empty() || failure.empty()) return;
    if (disturbances() != disturbances_ || disturbances_.is_changing_members) return;
    cluster_.judge_set().object(
        properties::kFirstAttempt,
        id,
        fmt::format("in the healed cluster, {} {}", call.mapped().name, failure));
  }

  Cluster& cluster_;
  sim::World& world_;
  const ClusterOptions& options_;
  const sim::KeyedRandom key_;
  Disturbances disturbances_;
  // Whether a member that lost data, or began with an empty disk, was still recovering when the
  // faults had ended.
  bool had_recovery_ = false;
  std::optional<Position> appended_;
  // What each listener had sent when the judge began.
  std::map<NodeId, std::uint64_t> sent_before_;
  // The calls that have no result yet.
  std::map<NodeId, Call> calls_;
};

}  // namespace

std::optional<NodeId> judge_first_attempts(Cluster& cluster,
                                           const ClusterOptions& options,
                                           const RunUntil& run) {
  // On links that keep the order of frames, a delayed frame from before the faults ended can hold
  // up all later ones.  No time limit would hold, so such runs are not judged.
  if (cluster.world().options().network.in_order != 0) return std::nullopt;
  return std::make_shared<FirstAttempts>(cluster, options)->judge(run);
}

}  // namespace holdfast::scenarios
