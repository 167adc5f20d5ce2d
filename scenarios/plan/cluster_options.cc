#include "scenarios/plan/cluster_options.h"

#include <algorithm>
#include <array>
#include <string>
#include <variant>

#include "sim/network/sim_non_voter_network.h"
#include "sim/plan/keyed_random.h"
#include "sim/plan/knobs.h"

namespace holdfast::scenarios {
namespace {

using Setting = NodeOptions::Setting;
using sim::Knob;
using sim::KnobUnit;

constexpr std::array<std::string_view, 2> kStoreNames{"leveldb", "memory"};
constexpr std::int64_t kHour = 3'600'000'000'000;

constexpr Knob count(std::string_view name,
                     std::int64_t min,
                     std::int64_t max,
                     std::string_view help) {
  return {name, KnobUnit::kCount, min, max, help, {}};
}

constexpr Knob time(std::string_view name, std::int64_t min, std::string_view help) {
  return {name, KnobUnit::kTime, min, kHour, help, {}};
}

template <typename Options, typename Visit>
void visit_compat(Options& o, Visit& visit) {
  visit(
      count("compat.d1", 0, 1, "1: a vote does not raise the promise, as in Mesos (a planted bug)"),
      o.d1);
  visit(count("compat.d2", 0, 1, "1: wiped members rejoin as in Mesos (a planted bug)"), o.d2);
  visit(count("compat.d3",
              0,
              1,
              "1: refused coordinators do not step down, as in Mesos (a planted bug)"),
        o.d3);
  visit(count("compat.d8", 0, 1, "1: ballots for all catch-up, as in Mesos (slow, not unsafe)"),
        o.d8);
  visit(count("compat.d14", 0, 1, "1: elections do not settle, as in Mesos (a planted bug)"),
        o.d14);
}

template <typename Options, typename Visit>
void visit_formats(Options& o, Visit& visit) {
  visit(count("log.first_format",
              kUnstatedFormat,
              kNewestFormat,
              "the format of the directories with which the run begins"),
        o.first_format);
  visit(
      count("log.odd_format", 0, kNewestFormat, "if those are old, that of member 1; 0: the same"),
      o.odd_format);
  visit(count("log.keeps_marks", 0, 1, "0: members keep no marks, as in Mesos"), o.keeps_marks);
}

template <typename Options, typename Visit>
void visit_clients(Options& o, Visit& visit) {
  visit(count("service.on", 0, 1, "1: the last node runs clients, and members serve them"), o.on);
  visit(
      count("service.connections_max", 8, 4096, "maximum number of clients connected to a member"),
      o.connections_max);
  visit(
      count("service.requests_max", 1, 8192, "maximum number of requests in progress at a member"),
      o.requests_max);
  visit(count("service.awaiting_max", 1, 4096, "maximum number of waiting reads at a member"),
        o.awaiting_max);
  visit(count("service.queue_bytes_max", 1, 1 << 30, "limit on the replies queued for one client"),
        o.queue_bytes_max);
  visit(
      count(
          "service.reserve_bytes", 0, 1 << 30, "a disk with less free space counts as nearly full"),
      o.reserve_bytes);
  visit(count("service.even_key_positions",
              0,
              65'536,
              "key_positions of the members with even ids; 0: the same as the others"),
        o.even_key_positions);
  visit(count("service.forgets_keys",
              0,
              1,
              "1: members remember log.key_positions keys, not the maximum"),
        o.forgets_keys);
  visit(time("service.bound",
             100'000'000,
             "longest allowed time without an acknowledged append, or with a wrong status"),
        o.bound);
  visit(count("service.wrong_clocks",
              0,
              7,
              "how many members, counted from the first, have wrong wall clocks"),
        o.wrong_clocks);
  visit(count("service.clocks_ahead", 0, 1, "1: wrong clocks are ahead; 0: behind"),
        o.clocks_ahead);
  visit(time("service.clock_error", 0, "by how much the wrong clocks are off"), o.clock_error);
  visit(time("service.clocks_wrong_from", 0, "when the clocks become wrong"), o.clocks_wrong_from);
  visit(count("service.restored_entries",
              0,
              100'000,
              "the log is restored from a backup of so many entries; 0: it begins empty"),
        o.restored_entries);
  visit(count("service.restores", 0, 3, "so many restores replace the cluster while clients run"),
        o.restores);
  const auto of_service = [&](std::string_view name, std::string_view help, auto& value) {
    visit(count(name, 0, 1 << 30, help), value);
  };
  of_service("class.snapshot_after_bytes",
             "commands before a service's snapshot; 0: as in production",
             o.snapshot_after_bytes);
  of_service(
      "class.piece_bytes", "size of a snapshot's pieces; 0: as in production", o.piece_bytes);
  of_service("class.spool_memory_bytes",
             "part of a snapshot that stays in memory; 0: as in production",
             o.spool_memory_bytes);
  of_service("class.sessions", "clients that a service remembers; 0: as in production", o.sessions);
  of_service("class.backlog_max",
             "positions that may wait to be applied; 0: as in production",
             o.backlog_max);
  visit(count("class.compares", 0, 1, "has no effect; services always compare"), o.compares);
  of_service(
      "class.check_ms", "time between two checks of the answers; 0: as in production", o.check_ms);
  of_service(
      "class.outage_ms", "time after which a service resumes; 0: as in production", o.outage_ms);
  visit(count("class.upgrades", 0, 1, "1: the machines begin with the class's earlier release"),
        o.upgrades);
}

struct LimitRow {
  std::string_view setting;
  std::int64_t from;
  std::int64_t to;
  std::string_view help;
};

constexpr LimitRow kLimitRows[] = {
#define HOLDFAST_LIMIT_ROW(enumerator, name, from, to, text) \
  {"limit." name, from, to, text "; 0: as in production"},
    HOLDFAST_LIMITS(HOLDFAST_LIMIT_ROW)
#undef HOLDFAST_LIMIT_ROW
};

// Visits the settings of members, which protocol/replica/options.cc lists.
template <typename Options, typename Visit>
void visit_members(Options& o, Visit& visit) {
  for (const Setting& setting : NodeOptions::settings()) {
    if (!setting.is_in(Setting::Place::kSimulator)) continue;
    // Two settings that the loop does not cover are visited here, because plan files list them just
    // before `heartbeat_interval`.
    if (setting.name == "heartbeat_interval") {
      visit(count("log.comparisons", 0, 1, "1: members compare what they have learned"),
            o.comparisons);
      visit(count("log.elector", 0, 1, "1: members elect by themselves"), o.elections);
    }
    const std::string name = "log." + std::string(setting.name);
    const KnobUnit unit = setting.unit == Setting::Unit::kTime ? KnobUnit::kTime : KnobUnit::kCount;
    const Knob knob{
        name, unit, setting.numbers.min, setting.numbers.simulated_max, setting.text, {}};
    std::visit([&](auto field) { visit(knob, o.*field); }, setting.field);
  }
}

// Calls visit(const Knob&, field&) for every setting, always in the same order.  The Knob is valid
// only during the call.
template <typename Options, typename Visit>
void visit_options(Options& o, Visit&& visit) {
  visit(Knob{"store", KnobUnit::kName, 0, 1, "where members keep their records", kStoreNames},
        o.store);
  visit(count("store.write_buffer_bytes", 64 << 10, 64 << 20, "size of LevelDB's memtable"),
        o.write_buffer_bytes);
  visit(count("store.compact_after_erased", 1, 1 << 30, "records erased between compactions"),
        o.compact_after_erased);
  visit(count("store.compact_after_bytes", 1, 1 << 30, "bytes erased between compactions"),
        o.compact_after_bytes);
  visit(count("store.run_bytes", 1, 1 << 20, "size of a record with several entries"), o.run_bytes);
  visit(count("store.summary_bytes", 1, 1 << 30, "bytes written between two summaries"),
        o.summary_bytes);
  visit(count("store.directory_sync", 0, 1, "0: directories are not synced (a planted fault)"),
        o.directory_sync);
  visit(count("canary", 0, 1, "1: replies leave before their sync (a planted bug)"), o.canary);
  visit_compat(o.mesos_compat, visit);
  visit(count("clients.careless", 0, 1, "1: clients continue after a refused write"),
        o.careless_clients);
  visit(time("clients.steady_load", 0, "time between appends that go on while machines catch up"),
        o.steady_load);
  visit(count("log.first_position", 0, 1'000'000'000'000'000, "the first position of the log"),
        o.first_position);
  visit(count("log.newcomers",
              0,
              sim::kMaxNodes - 1,
              "how many nodes, counted from the last, start as non-members"),
        o.newcomers);
  visit(count("log.auto_initialise", 0, 1, "1: an empty log is initialised by its members"),
        o.auto_initialise);
  visit_formats(o, visit);
  visit(count("copies.run", 0, 1, "1: a copy of a disk also runs beside its original"),
        o.copies_run);
  visit(count("boots.continue", 0, 1, "1: half of the restarts happen within the process"),
        o.boots_continue);
  visit(count("damage.repairs", 0, 1, "1: faults may damage files, and members repair them"),
        o.repairs);
  visit(time("copies.stand_in_at", 0, "when an empty machine stands in for member 1; 0: never"),
        o.stand_in_at);
  visit_members(o, visit);
  visit(count("log.preferred", 0, 7, "the member that should coordinate; 0: any"), o.preferred);
  visit(count("judge.recovery_percent", 1, 100'000, "share of its bound that a recovery may take"),
        o.recovery_percent);
  visit(count("judge.disks", 0, 1, "1: check the limits on queued disk writes and on disk usage"),
        o.judges_disks);
  visit(count("judge.conflicts", 0, 1, "1: different learned values must be noticed"),
        o.judges_conflicts);
  visit_clients(o.clients, visit);
  visit(count("links.production", 0, 1, "1: servers and clients have production's timeouts"),
        o.clients.is_production);
  visit(count("links.window_bytes", 64, 1 << 20, "smallest window of a link between members"),
        o.clients.link_window_bytes);
  visit(count("clients.entry_bytes", 0, 64 << 20, "largest ordinary append; 0: the log's limit"),
        o.usual_entry_bytes);
  visit(count("judge.links", 0, 1, "1: check the bytes and times of appends and failovers"),
        o.judges_links);
  visit(count("class.on", 0, 1, "1: the members run the simulator's own service"),
        o.clients.has_class);
  visit(count("settings_vary", 0, 1, "1: each boot of a machine has its own lower settings"),
        o.settings_vary);
  for (std::size_t i = 0; i < o.limits.size(); ++i)
    visit(count(kLimitRows[i].setting, 0, 1 << 30, kLimitRows[i].help), o.limits[i]);
}

std::vector<std::int64_t> values_of(const ClusterOptions& options) {
  std::vector<std::int64_t> values;
  visit_options(options,
                [&](const Knob&, const auto& field) { values.push_back(sim::load_knob(field)); });
  return values;
}

std::uint64_t draw_first_position(const sim::KeyedRandom& key) {
  // The log starts just below a number at which storage keys change their form, so that the run
  // crosses that number.
  constexpr std::array<std::uint64_t, 3> kEdges{
      std::uint64_t{1} << 31, std::uint64_t{1} << 32, 10'000'000'000};
  const std::uint64_t pick = sim::below(key.draw(0), 6);
  if (pick >= kEdges.size()) return 0;
  return kEdges[pick] - 2 - sim::below(key.draw(1), 30);
}

// In a share of the seeds, the members hold elections by themselves.
void draw_elector(const sim::KeyedRandom& key, ClusterOptions& o) {
  using D = Duration;
  if (!sim::chance(key.at("elector").draw(), 400'000)) return;
  o.elections = Elections::kByElector;
  o.election_timeout =
      sim::log_uniform(key.at("election_timeout").draw(), D::milliseconds(100), D::seconds(3));
  o.heartbeat_interval =
      o.election_timeout / sim::uniform(key.at("heartbeats_per_timeout").draw(), 3, 12);
  const sim::KeyedRandom preferred = key.at("preferred");
  if (sim::chance(preferred.draw(0), 300'000)) o.preferred = sim::uniform(preferred.draw(1), 1, 7);
}

}  // namespace

ClusterOptions::ClusterOptions() : NodeOptions(Setting::defaults(Setting::Place::kSimulator)) {}

bool ClusterOptions::operator==(const ClusterOptions& other) const {
  return values_of(*this) == values_of(other);
}

ClusterOptions draw_cluster_options(std::uint64_t seed) {
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at("cluster");
  const auto number = [&](std::string_view name, std::int64_t from, std::int64_t to) {
    return sim::log_uniform(key.at(name).draw(), from, to);
  };
  const auto span = [&](std::string_view name, Duration from, Duration to) {
    return sim::log_uniform(key.at(name).draw(), from, to);
  };
  using D = Duration;
  ClusterOptions o;
  o.store = sim::chance(key.at("store").draw(), 200'000) ? StoreKind::kMemory : StoreKind::kLevelDb;
  o.write_buffer_bytes = std::int64_t{64 << 10} << sim::below(key.at("write_buffer").draw(), 5);
  if (sim::chance(key.at("compactions").draw(), 300'000)) {
    o.compact_after_erased = number("compact_after_erased", 4, 10'000);
    o.compact_after_bytes = number("compact_after_bytes", 4 << 10, 8 << 20);
  }
  o.first_position = draw_first_position(key.at("first_position"));
  if (sim::chance(key.at("auto_initialise").draw(), 120'000)) {
    o.auto_initialise = AutoInitialise::kOn;
    // Members that initialise a log by themselves always start it at position 0.
    o.first_position = 0;
  }
  o.window = number("window", 1, 64);
  o.resend_min = span("resend_min", D::milliseconds(2), D::milliseconds(1000));
  o.resend_max = std::max(o.resend_min, span("resend_max", D::milliseconds(50), D::seconds(5)));
  // The deadlines are long enough for a healthy cluster to answer.  A run with shorter ones would
  // only show that the setting is wrong.
  o.election_deadline = span("election_deadline", D::seconds(2), D::seconds(30));
  o.write_deadline = span("write_deadline", D::milliseconds(700), D::seconds(30));
  o.backoff = span("backoff", D::milliseconds(5), D::milliseconds(500));
  o.chosen_interval = span("chosen_interval", D::milliseconds(5), D::seconds(2));
  o.fetch_delay = span("fetch_delay", D::microseconds(100), D::seconds(1));
  o.fetch_pause = span("fetch_pause", D::microseconds(10), D::milliseconds(20));
  o.fetch_positions_max = number("fetch_positions_max", 1, 256);
  o.fetch_bytes_max = number("fetch_bytes_max", 64, 64 << 10);
  o.fetches_in_flight = number("fetches_in_flight", 1, 8);
  if (sim::chance(key.at("apart").draw(), 500'000)) {
    o.fetched_apart_bytes = number("fetched_apart_bytes", 64, 64 << 10);
  }
  o.fills_in_flight = number("fills_in_flight", 1, 16);
  o.recovery_deadline = span("recovery_deadline", D::milliseconds(200), D::seconds(10));
  o.recovery_pause = span("recovery_pause", D::milliseconds(5), D::seconds(1));
  o.close_deadline = span("close_deadline", D::milliseconds(20), D::seconds(5));
  o.erase_records_max = number("erase_records_max", 1, 256);
  o.rounds_per_reservation = number("rounds_per_reservation", 1, 64);
  o.entry_bytes_max = number("entry_bytes_max", 32, 4 << 10);
  o.key_positions = number("key_positions", 1, 4 << 10);
  if (sim::chance(key.at("bounded").draw(), 300'000)) {
    o.unwritten_bytes_max = number("unwritten_bytes_max", 4 << 10, 256 << 10);
  }
  if (sim::chance(key.at("comparisons").draw(), 500'000)) o.comparisons = Comparisons::kOn;
  draw_elector(key, o);
  return o;
}

void draw_long_log_options(std::uint64_t seed, ClusterOptions& o) {
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at("long log");
  const auto draw = [&](std::string_view name, auto from, auto to) {
    return sim::log_uniform(key.at(name).draw(), from, to);
  };
  const auto has = [&](std::string_view name) { return sim::chance(key.at(name).draw(), 600'000); };
  o.run_bytes = draw("run_bytes", 128, 16 << 10);
  o.summary_bytes = draw("summary_bytes", 32, 16 << 10);
  if (o.catch_up_bytes == 0 && has("window"))
    o.catch_up_bytes = draw("catch_up_bytes", 1 << 10, 64 << 10);
  o.catch_up_share = draw("catch_up_share", 20, 100);
  if (has("freeing")) {
    o.free_bytes = draw("free_bytes", 64, 64 << 10);
    o.free_interval = draw("free_interval", Duration::milliseconds(10), Duration::seconds(2));
  }
  if (has("scrub") && o.repairs == 0) {
    o.scrub_interval = draw("scrub_interval", Duration::milliseconds(500), Duration::seconds(30));
    o.scrub_bytes = draw("scrub_bytes", 8 << 10, 1 << 20);
  }
  if (sim::chance(key.at("reads").draw(), 300'000)) o.reads_in_flight_max = draw("reads_max", 2, 8);
  for (std::size_t i = 0; i < o.limits.size(); ++i) {
    const LimitRow& row = kLimitRows[i];
    if (sim::chance(key.at(row.setting).draw(1), 300'000))
      o.limits[i] = static_cast<std::uint64_t>(draw(row.setting, row.from, row.to));
  }
}

void draw_first_formats(std::uint64_t seed, ClusterOptions& o) {
  const sim::KeyedRandom key = sim::KeyedRandom(seed).at("first formats");
  if (o.auto_initialise == AutoInitialise::kOn || o.clients.restored_entries != 0 ||
      !sim::chance(key.draw(0), 120'000))
    return;
  const auto format_up_to = [&](std::uint64_t draw, std::int64_t newest) {
    return static_cast<std::uint32_t>(
        sim::uniform(key.draw(draw), std::int64_t{kUnstatedFormat}, newest));
  };
  o.first_format = format_up_to(1, kNewestFormat - 1);
  if (sim::chance(key.draw(2), 300'000)) o.odd_format = format_up_to(3, kNewestFormat);
}

ClusterOptions options_of_boot(const ClusterOptions& options, std::uint64_t key) {
  ClusterOptions o = options;
  if (options.settings_vary == 0) return o;
  // The judges compute their bounds from the settings of the plan, so values are only ever lowered
  // here.
  const sim::KeyedRandom random(key);
  std::uint64_t draws = 0;
  const auto shift = [&] { return sim::below(random.draw(draws++), 3); };
  for (std::size_t* const count : {&o.window,
                                   &o.fetch_positions_max,
                                   &o.fetch_bytes_max,
                                   &o.fetches_in_flight,
                                   &o.fills_in_flight,
                                   &o.erase_records_max,
                                   &o.rounds_per_reservation})
    *count = std::max<std::size_t>(*count >> shift(), 1);
  for (std::int64_t* const bytes : {&o.run_bytes, &o.summary_bytes})
    *bytes = std::max<std::int64_t>(*bytes >> shift(), 1);
  // With 0, these three turn their feature off.
  for (std::size_t* const bytes : {&o.fetched_apart_bytes, &o.catch_up_bytes, &o.free_bytes})
    *bytes = shift() == 0 ? 0 : *bytes;
  for (Duration* const time : {&o.resend_min, &o.backoff, &o.fetch_delay, &o.close_deadline})
    *time = shift() == 0 ? std::max(*time / 2, Duration::nanoseconds(1)) : *time;
  if (shift() == 0 && o.repairs == 0) o.scrub_interval = Duration();
  // The judges of clients expect the same limit on entries at every machine.
  if (o.clients.on == 0 && o.entry_bytes_max >= 128) o.entry_bytes_max >>= shift();
  return o;
}

NodeOptions member_options(const ClusterOptions& options, int nodes, NodeId self) {
  const int founders = std::max(nodes - static_cast<int>(options.newcomers), 1);
  std::vector<NodeId> members;
  for (int i = 1; i <= founders; ++i)
    members.push_back(NodeId{static_cast<std::uint8_t>(i)});
  NodeOptions member = options;
  member.cluster = 0x5eed;
  member.self = self;
  member.membership = Membership(std::move(members));
  member.newcomer = self.value > founders;
  member.address = sim::SimNonVoterNetwork::address_of(self);
  for (int i = 1; i <= nodes && options.newcomers != 0; ++i)
    member.contacts.push_back(sim::SimNonVoterNetwork::address_of({static_cast<std::uint8_t>(i)}));
  for (std::int64_t i = 0; options.preferred != 0 && i < founders; ++i) {
    member.preference.push_back(
        NodeId{static_cast<std::uint8_t>((options.preferred - 1 + i) % founders + 1)});
  }
  if (options.clients.on == 0 || options.clients.forgets_keys != 0) return member;
  if (self.value % 2 == 0 && options.clients.even_key_positions != 0) {
    member.key_positions = static_cast<std::size_t>(options.clients.even_key_positions);
  }
  return member.as_deployed();
}

std::string validate(const ClusterOptions& options) {
  std::string problem;
  visit_options(options, [&](const Knob& knob, const auto& field) {
    const std::int64_t value = sim::load_knob(field);
    if (!problem.empty() || (knob.min <= value && value <= knob.max)) return;
    problem = std::string(knob.name) + " is out of range; " + sim::expected_of(knob);
  });
  if (!problem.empty()) return problem;
  return member_options(options, 1, NodeId{1}).invalid();
}

std::vector<std::pair<std::string, std::string>> list_options(const ClusterOptions& options) {
  std::vector<std::pair<std::string, std::string>> all;
  visit_options(options, [&](const Knob& knob, const auto& field) {
    all.emplace_back(knob.name, sim::format_knob(knob, sim::load_knob(field)));
  });
  return all;
}

std::string describe(const ClusterOptions& options) {
  std::string text;
  visit_options(options, [&](const Knob& knob, const auto& field) {
    std::string line =
        std::string(knob.name) + " = " + sim::format_knob(knob, sim::load_knob(field));
    line.resize(std::max<std::size_t>(48, line.size() + 1), ' ');
    text += line.append(knob.help).append("\n");
  });
  return text;
}

std::string set_option(ClusterOptions& options, std::string_view name, std::string_view value) {
  // This limit has no effect, but is accepted because users' plan files may contain it.
  if (name == "limit.flow_bytes") return "";
  std::string problem = "unknown setting";
  visit_options(options, [&](const Knob& knob, auto& field) {
    if (knob.name != name) return;
    const auto parsed = sim::parse_knob(knob, value);
    if (!parsed || *parsed < knob.min || *parsed > knob.max) {
      problem = "'" + std::string(value) + "' is not a valid value; " + sim::expected_of(knob);
      return;
    }
    sim::store_knob(field, *parsed);
    problem.clear();
  });
  return problem;
}

std::string set_option(sim::WorldOptions& world,
                       ClusterOptions& cluster,
                       std::string_view name,
                       std::string_view value) {
  bool ours = false;
  visit_options(cluster, [&](const Knob& knob, auto&) { ours = ours || knob.name == name; });
  return ours ? set_option(cluster, name, value) : sim::set_knob(world, name, value);
}

}  // namespace holdfast::scenarios
