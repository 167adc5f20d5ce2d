#include "scenarios/catalog/client_scripts.h"

#include <algorithm>
#include <cstdint>

#include "scenarios/catalog/durations.h"

namespace holdfast::scenarios {
namespace {

// The faults and operations of one script.  Times are in milliseconds.
class Timetable {
 public:
  Timetable(const RunPlan& plan, Aim aim)
      : machines_(sim::NodeSet::first(members_in(plan.world, plan.cluster))),
        key_(sim::KeyedRandom(plan.world.seed).at("damaged files")) {
    if (plan.world.length < ms(6000) || machines_.size() - plan.cluster.newcomers < 3) return;
    if (aim == Aim::kRefusedEntry) overload_with_streams();
    if (aim == Aim::kDroppedEntry) drop_entries_of_stream();
    if (aim == Aim::kUnheardList) hide_list_from_member();
    if (aim == Aim::kNoRoles) use_file(MemberFile::kWithoutRoles, 1, 1500);
    if (aim == Aim::kLoweredLimit) lower_limit();
    if (aim == Aim::kLostEntries) damage_all_copies();
  }

  std::vector<sim::Fault> faults;
  std::vector<Operation> operations;
  // The run has no other operations before this time.
  Duration alone_until;

 private:
  using enum OperationKind;

  static constexpr NodeId kFirst{1};
  static constexpr NodeId kSecond{2};
  static constexpr NodeId kThird{3};

  void perform(std::int64_t at, NodeId node, OperationKind kind, std::uint32_t arg = 0) {
    operations.push_back({.at = ms(at), .node = node, .kind = kind, .arg = arg});
  }

  void strike(std::int64_t from, std::int64_t to, sim::Target target, sim::FaultKind kind) {
    faults.push_back({.kind = kind, .at = ms(from), .duration = ms(to - from), .target = target});
  }

  void cut(std::int64_t from, std::int64_t to, NodeId node, sim::NodeSet others) {
    strike(from, to, node, sim::FaultKind::kCut);
    faults.back().group.nodes = others;
    faults.back().arg = static_cast<std::int64_t>(sim::Direction::kBoth);
  }

  void use_file(MemberFile file, std::int64_t from, std::int64_t to) {
    for_each_node(machines_, [&](NodeId id) {
      perform(from, id, kConfigure, static_cast<std::uint32_t>(file));
      perform(from, id, kStop);
      perform(to, id, kConfigure, static_cast<std::uint32_t>(MemberFile::kUsual));
      perform(to, id, kStop);
    });
    alone_until = ms(to + 1000);
  }

  // Overloads the coordinator, so that it refuses one request of a stream, but has room again when
  // the next request arrives.
  void overload_with_streams() {
    for (std::int64_t at = 1000; at <= 4000; at += 1000)
      for (std::int64_t i = 0; i < 4; ++i)
        perform(at + i, kFirst, kStream, 40);
  }

  // While the other members are paused, the coordinator's send queues overflow and drop the middle
  // of a stream.  The coordinator sends the end of the stream, and crashes before it resends
  // anything, so its successor finds a hole among the votes.
  void drop_entries_of_stream() {
    for (const std::int64_t at : {1000, 3000}) {
      for_each_node(machines_ - sim::NodeSet::of(kFirst),
                    [&](NodeId id) { strike(at, at + 50, id, sim::FaultKind::kPause); });
      // A connection has few requests in progress, so one stream alone may not fill the queues.
      for (int i = 0; i < 4; ++i)
        perform(at, kFirst, kStream, 48);
      strike(at + 100, at + 700, sim::Role::kCoordinator, sim::FaultKind::kCrashLost);
    }
  }

  // Member 3 misses a change of the roles.  Then it hears the others, but they do not answer its
  // calls.  A pause of member 2 causes an election, which tells all members of the open positions.
  void hide_list_from_member() {
    cut(500, 2400, kThird, machines_);
    perform(1000, kFirst, kRevoke);
    for_each_node(machines_ - sim::NodeSet::of(kThird),
                  [&](NodeId id) { perform(2000, id, kMute, 3500); });
    for (const std::int64_t at : {3400, 4400}) {
      strike(at, at + 600, kSecond, sim::FaultKind::kPause);
      perform(at + 1, kFirst, kStream, 4);
    }
  }

  // A large entry is stored while the limit on the size of entries is raised.  After the limit is
  // set back, member 3 loses its disk, and so has to fetch an entry that exceeds its limit.
  void lower_limit() {
    use_file(MemberFile::kWithLargeEntries, 300, 2500);
    perform(2000, kFirst, kAppendLarge, kLargeEntryKibibytes);
    strike(4000, 4001, kThird, sim::FaultKind::kWipe);
  }

  // Restarts all machines, which moves their entries into LevelDB's table files, and then damages
  // the files of all of them.  If the clients are cut off meanwhile, the last entries are lost,
  // without which no member can be elected.
  void damage_all_copies() {
    const NodeId clients = sim::node_at(static_cast<unsigned>(machines_.size()));
    if (sim::chance(key_.draw(), 500'000)) cut(600, 1500, clients, machines_);
    for_each_node(machines_, [&](NodeId id) {
      strike(800, 801, id, sim::FaultKind::kRestart);
      for (std::uint64_t i = 0; i < 8; ++i) {
        strike(1400, 1400, id, sim::FaultKind::kCutFile);
        faults.back().group.key = key_.at(id.value).draw(i);
        faults.back().arg = 1;
      }
    });
  }

  const sim::NodeSet machines_;
  const sim::KeyedRandom key_;
};

}  // namespace

void adapt_to_script(ClusterOptions& options, Aim aim) {
  if (aim == Aim::kRefusedEntry) {
    options.clients.requests_max = 16;
    options.limits.at(static_cast<std::size_t>(Limit::kPackBytes)) = 128;
  }
  if (aim == Aim::kDroppedEntry) {
    // With larger entries, the last commands would stream a mebibyte.  These short queues and slow
    // resends cannot carry that within the deadline of a write.
    options.entry_bytes_max = 690;
    options.fetch_bytes_max = 4 << 10;
    options.window = 64;
    options.window_max = 0;
    options.resend_round_trips = 0;
    options.resend_min = ms(160);
    options.clients.requests_max = 256;
    options.clients.queue_bytes_max = 8 << 10;
    options.clients.link_window_bytes = 4 << 10;
  }
  if (aim == Aim::kDroppedEntry || aim == Aim::kUnheardList) options.preferred = 1;
  // A restored log has the roles of its backup, so a run without roles cannot begin with one.
  if (aim == Aim::kNoRoles) options.clients.restored_entries = 0;
  if (aim == Aim::kLoweredLimit) options.clients.link_window_bytes = 16 << 10;
  if (aim == Aim::kLostEntries) {
    options.store = StoreKind::kLevelDb;
    options.repairs = 1;
    options.scrub_interval = ms(200);
    options.scrub_bytes = 8 << 20;
  }
}

void add_faults_of_script(std::vector<sim::Fault>& faults, const RunPlan& plan, Aim aim) {
  if (!is_script(aim)) return;
  const Timetable timetable(plan, aim);
  faults.insert(faults.end(), timetable.faults.begin(), timetable.faults.end());
  std::ranges::stable_sort(faults, {}, &sim::Fault::at);
}

void add_operations_of_script(std::vector<Operation>& operations, const RunPlan& plan, Aim aim) {
  const Timetable timetable(plan, aim);
  std::erase_if(operations, [&](const Operation& each) { return each.at < timetable.alone_until; });
  operations.insert(operations.end(), timetable.operations.begin(), timetable.operations.end());
}

}  // namespace holdfast::scenarios
