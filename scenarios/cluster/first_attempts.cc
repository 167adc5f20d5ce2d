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

// A *turn* is a round trip, with a write and a read of a disk that each wait for an earlier one.
constexpr std::int64_t kTurnsOfAnAppend = 2;
constexpr std::int64_t kTurnsOfARead = 4;
// Beside its catch-up, a recovery asks for the status, registers and confirms, and writes after
// each.
constexpr std::int64_t kTurnsOfARecovery = 8;
// A member serves the barriers of this many listeners at a time, and the others must ask again.
constexpr std::size_t kCallsMax = 16;

// A disk job that is slow by chance excuses a call.  In a run that changes the members, so do a
// change that goes on, and an election: there the run itself has asked every machine to append.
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
          cluster_.has_lost_data(id) || options_.auto_initialise != AutoInitialise::kOff;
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
      // Without heartbeats, only a write tells a coordinator of a later election that has failed.
      if (node.image().metadata().promised < highest) return;
      // An append would have to wait for an open position, whose write may have been lost.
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

  // Leaves out a member that was removed while it was away, because nobody tells it.
  void for_each_machine(const std::function<void(NodeId, Node&)>& visit) {
    const sim::NodeSet members = cluster_.lists_in_use().front().members;
    for_each_node(sim::NodeSet::first(cluster_.members()), [&](NodeId id) {
      Node* const node = cluster_.node(id);
      if (node == nullptr || !node->is_ready()) return;
      if (members.contains(id) || node->listener().listens()) visit(id, *node);
    });
  }

  // A member that was removed while it was away serves listeners until it is out of touch.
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

  // Unlike TCP, the simulated network loses frames of a listener's connection without ending it.
  // The last fault lasts until the listener has given up that question, and has asked again.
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
    // A member whose recovery has just ended may not have that on its disk yet.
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
    // A coordinator leaves out an announcement if it has sent another frame since the last one.
    const Duration timers =
        options_.chosen_interval * 2 + options_.fetch_delay + options_.fetch_pause;
    // A request is repeated if its member is down, or first has to check the boot of the sender.
    const Duration requests = options_.resend_min + turn() * kTurnsOfARead;
    // Each machine above a listener adds the time of a member.
    const std::size_t hops = node.listener().listens() ? node.listener().path().size() + 2 : 1;
    // A listener whose list lacks addresses asks its contacts in turn, and only members answer.
    const MemberListPtr& list = node.members().list();
    const bool asks_all =
        node.listener().listens() &&
        (!list || std::ranges::count(list->members, std::string(), &ListedMember::address) != 0);
    const Duration search = turn() * (asks_all ? options_.newcomers : 0);
    return (timers + requests) * static_cast<std::int64_t>(hops) + search;
  }

  // The others drop the first requests of a new boot, until they have checked it.  The timeout of
  // its fetches begins at `resend_min`, and doubles until replies are in time.  And it may have to
  // fetch each position that it lacks by itself.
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
    // A member that still checks the boot of another one, as after a recovery, answers only a
    // repeated write.  Its vote is needed if the run has stopped a member.
    Duration check;
    for_each_machine([&](NodeId, const Node& node) {
      if (is_one_down && (had_recovery_ || node.holds_frames()))
        check = options_.resend_min + turn() * kTurnsOfAnAppend;
    });
    begin(id, {"an append", turn() * kTurnsOfAnAppend + check});
    cluster_.with_application(id, [&](Application& application) {
      application.append_once([self = shared_from_this(), id](const WriteResult& result) {
        if (result.ok()) self->appended_ = result.position;
        // A promise that ends the term is not in the member's state before it is durable.
        const bool is_deposed =
            result.failure == Failure::kHigherPromise && self->options_.newcomers != 0;
        self->end(id, result.ok() || is_deposed ? "" : "fails");
      });
    });
  }

  // Deleted records are collected for `free_interval`, and each slice of them is a job of the disk.
  void await_deletion(NodeId id, const Node& node) {
    const DurableState& disk = cluster_.durable(id);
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
    // A lone member serves listeners only as a last resort, so they keep changing their upstreams.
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
  // On links that keep the order, a frame from before the healing may delay all later ones.
  if (cluster.world().options().network.in_order != 0) return std::nullopt;
  return std::make_shared<FirstAttempts>(cluster, options)->judge(run);
}

}  // namespace holdfast::scenarios
