#include "tools/holdfast-sim/run/summary.h"

#include <algorithm>
#include <charconv>
#include <set>

#include <fmt/format.h>

#include "protocol/model/points.h"

#include "real/program/build.h"

#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

using Json = nlohmann::ordered_json;

// A nondeterministic run violates no property, so its failure is filed under this name.
constexpr std::string_view kDeterminism = "determinism";

// The tables below list the stored fields of a Summary, so that adding, writing and reading share
// one list.  Only `digest`, the checksum of the runs, is handled separately.
struct NumberField {
  const char* name;
  std::uint64_t Summary::*member;
};

constexpr NumberField kNumbers[] = {{"seeds", &Summary::seeds},
                                    {"passed", &Summary::passed},
                                    {"failed", &Summary::failed},
                                    {"undecided", &Summary::undecided},
                                    {"events", &Summary::events},
                                    {"messages_sent", &Summary::messages_sent},
                                    {"messages_delivered", &Summary::messages_delivered},
                                    {"operations", &Summary::operations},
                                    {"boots", &Summary::boots},
                                    {"crashes", &Summary::crashes},
                                    {"played_twice", &Summary::played_twice},
                                    {"played_afresh", &Summary::played_afresh},
                                    {"simulated_ns", &Summary::simulated_ns},
                                    {"real_ns", &Summary::real_ns}};

struct TableField {
  const char* name;
  Counts Summary::*member;
};

constexpr TableField kTables[] = {{"undecided_reasons", &Summary::undecided_reasons},
                                  {"faults", &Summary::faults},
                                  {"points", &Summary::points}};

auto find_count(const Counts& counts, std::string_view name) {
  return std::find_if(
      counts.begin(), counts.end(), [&](const auto& row) { return row.first == name; });
}

// A run is undecided if it neither passed nor failed, for example because no entry was chosen.  A
// bug can cause that, so such runs must stay rare, unless the user has asked for more faults than
// the log survives.
bool are_too_many_undecided(const Summary& totals, sim::Profile profile) {
  if (totals.undecided > totals.seeds - totals.undecided) return true;
  return profile == sim::Profile::kDefault && totals.undecided > 3 + totals.seeds / 50;
}

std::vector<std::string> untested_calls(const Summary& totals) {
  const std::string seeds = count_text(totals.seeds, "seed");
  std::vector<std::string> messages;
  for (const scenarios::CallCount& count : totals.calls) {
    if (count.ok != 0) continue;
    messages.push_back(fmt::format(
        "the call '{}' never succeeded in {}, so it is untested; {}",
        count.name,
        seeds,
        count.failed + count.unknown == 0
            ? "no client made it, so use longer runs or more seeds"
            : "see why with `replay SEED --trace`, and give it the outcome kOk when it works"));
  }
  for (const scenarios::ObservationCount& count : totals.observations) {
    if (!count.is_required || count.times != 0) continue;
    // A name with a space belongs to an observation of the simulator itself, not of a user's node,
    // so it gets different advice.
    if (count.name.find(' ') != std::string::npos) {
      messages.push_back(
          fmt::format("'{}' never held in {}, so too little was tested; use more seeds, or see why "
                      "with `replay SEED --trace`",
                      count.name,
                      seeds));
      continue;
    }
    messages.push_back(fmt::format(
        "no node reported {} in {}, so too little was tested; use more seeds, or see what happens "
        "with `replay SEED --trace`, and check that `timeout` is the longest timeout of your code",
        count.name,
        seeds));
  }
  return messages;
}

}  // namespace

std::uint64_t number_of(const Counts& counts, std::string_view name, std::uint64_t absent) {
  const auto row = find_count(counts, name);
  return row == counts.end() ? absent : row->second;
}

void add(Counts& sums, const Counts& more) {
  for (const auto& [name, count] : more) {
    const auto row = find_count(sums, name);
    if (row == sums.end()) {
      sums.emplace_back(name, count);
    } else {
      sums[static_cast<std::size_t>(row - sums.begin())].second += count;
    }
  }
}

FailureClass class_of(const SeedRecord& record) {
  const auto name = name_of(record);
  if (!name) {
    return {.name = {.kind = std::string(exit_name(kExitNotDeterministic)),
                     .property = std::string(kDeterminism),
                     .check = ""},
            .event_kind = ""};
  }
  FailureClass failure{.name = *name, .event_kind = ""};
  if (!died_first(record)) failure.event_kind = record.found.front().event_kind;
  // Failures are grouped by the source location of the failed check.  If the process died without
  // one, the first line of its crash report is used instead.
  if (failure.name.check.empty()) {
    failure.name.check = record.crash.substr(0, record.crash.find('\n'));
  }
  return failure;
}

std::string to_string(const FailureClass& failure) {
  std::string text = to_string(failure.name);
  if (!failure.event_kind.empty()) text += ", on " + failure.event_kind;
  return text;
}

std::vector<std::string> fault_set(const scenarios::RunPlan& plan) {
  std::set<std::string> names;
  for (const sim::Fault& fault : plan.faults)
    names.emplace(sim::info(fault.kind).name);
  return {names.begin(), names.end()};
}

Summary& Summary::operator+=(const Summary& other) {
  for (const NumberField& field : kNumbers)
    this->*field.member += other.*field.member;
  quarantined += other.quarantined;
  digest += other.digest;
  for (const TableField& field : kTables)
    tools::add(this->*field.member, other.*field.member);
  add(other.calls);
  add(other.observations);
  tools::add(faults_over_budget, other.faults_over_budget);
  tools::add(faults_without_target, other.faults_without_target);
  for (const auto& [what, count] : other.classes) {
    ClassCount& sum = classes[what];
    sum.exit_code = heavier_exit(sum.exit_code, count.exit_code);
    sum.seeds += count.seeds;
  }
  failures.insert(failures.end(), other.failures.begin(), other.failures.end());
  return *this;
}

void Summary::add(const std::vector<scenarios::ObservationCount>& more) {
  for (const scenarios::ObservationCount& count : more) {
    auto sum =
        std::ranges::lower_bound(observations, count.name, {}, &scenarios::ObservationCount::name);
    if (sum == observations.end() || sum->name != count.name)
      sum = observations.insert(sum, {.name = count.name, .is_required = count.is_required});
    sum->times += count.times;
    sum->runs += count.runs;
  }
}

void Summary::add(const RunFigures& sums) {
  const sim::WorldCounters& counters = sums.counters;
  const sim::NetworkCounters& network = counters.network;
  Summary more{.events = counters.events,
               .messages_sent = network.sent,
               .messages_delivered = network.delivered,
               .operations = sums.operations,
               .boots = counters.boots,
               .crashes = counters.crashes,
               .played_twice = sums.repeated,
               .played_afresh = sums.repeated_afresh,
               .simulated_ns = static_cast<std::uint64_t>(sums.simulated_ns)};
  for (std::size_t i = 0; i < sim::kFaultKindCount; ++i) {
    const std::string name(sim::kFaultCatalogue[i].name);
    more.faults.emplace_back(name, counters.injected[i]);
    more.faults_over_budget.emplace_back(name, counters.skipped_by_budget[i]);
    more.faults_without_target.emplace_back(name, counters.skipped_for_target[i]);
  }
  // The simulated network and disks also cause random faults that the run's plan does not list.
  // Their counts are appended to the same table.
  const Counts trouble{{"network: frame lost", network.lost},
                       {"network: frame cut off", network.cut},
                       {"network: frame over a full queue", network.overflowed},
                       {"network: frame duplicated", network.duplicated},
                       {"network: frame damaged", network.corrupted},
                       {"network: frame very late", network.tails},
                       {"network: frame clogged", network.clogged},
                       {"network: frame held", network.held}};
  more.faults.insert(more.faults.end(), trouble.begin(), trouble.end());
  for (std::size_t i = 0; i < sim::kDiskFaultCount; ++i) {
    more.faults.emplace_back("disk: " + std::string(name_of(static_cast<sim::DiskFault>(i))),
                             counters.disk_faults[i]);
  }
  for (std::size_t i = 0; i < holdfast::points().size(); ++i)
    more.points.emplace_back(holdfast::points()[i].name, sums.points[i]);
  *this += more;
}

void Summary::add(const std::vector<scenarios::CallCount>& more) {
  for (const scenarios::CallCount& count : more) {
    auto sum = std::ranges::find(calls, count.name, &scenarios::CallCount::name);
    if (sum == calls.end()) sum = calls.insert(sum, {.name = count.name});
    sum->ok += count.ok;
    sum->failed += count.failed;
    sum->unknown += count.unknown;
  }
}

int Summary::exit_code() const {
  int code = kExitPassed;
  for (const auto& [what, count] : classes)
    code = heavier_exit(code, count.exit_code);
  return code;
}

Json counts_json(const Counts& counts) {
  Json json = Json::object();
  for (const auto& [name, count] : counts)
    json[name] = count;
  return json;
}

Shortfall shortfall_of(const Summary& totals, sim::Profile profile) {
  if (totals.seeds == 0) return {kExitUnfinished, {"no seed was played, which is a failure"}};
  if (are_too_many_undecided(totals, profile)) {
    return {
        kExitUnfinished,
        {fmt::format(
            "{} of {} seeds are undecided, which is a failure", totals.undecided, totals.seeds)}};
  }
  std::vector<std::string> lines = untested_calls(totals);
  return {lines.empty() || totals.seeds == 1 ? kExitPassed : kExitPoints, std::move(lines)};
}

void to_json(Json& json, const Summary& totals) {
  json = Json::object();
  for (const NumberField& field : kNumbers)
    json[field.name] = totals.*field.member;
  json["digest"] = hex16(totals.digest);
  for (const TableField& field : kTables)
    json[field.name] = counts_json(totals.*field.member);
  for (const auto& [name, ok, failed, unknown] : totals.calls)
    json["calls"].push_back({{"name", name}, {"ok", ok}, {"failed", failed}, {"unknown", unknown}});
  for (const auto& [name, times, runs, is_required] : totals.observations) {
    json["observations"].push_back(
        {{"name", name}, {"times", times}, {"seeds", runs}, {"required", is_required}});
  }
}

void from_json(const Json& json, Summary& totals) {
  for (const NumberField& field : kNumbers)
    json.at(field.name).get_to(totals.*field.member);
  totals.digest = number_from(json.at("digest"), 16);
  for (const TableField& field : kTables)
    for (const auto& [name, count] : json.at(field.name).items())
      (totals.*field.member).emplace_back(name, count.get<std::uint64_t>());
  for (const Json& row : json.value("calls", Json::array())) {
    totals.calls.push_back({.name = row.at("name").get<std::string>(),
                            .ok = row.at("ok").get<std::uint64_t>(),
                            .failed = row.at("failed").get<std::uint64_t>(),
                            .unknown = row.at("unknown").get<std::uint64_t>()});
  }
  for (const Json& row : json.value("observations", Json::array())) {
    totals.observations.push_back({.name = row.at("name").get<std::string>(),
                                   .times = row.at("times").get<std::uint64_t>(),
                                   .runs = row.at("seeds").get<std::uint64_t>(),
                                   .is_required = row.at("required").get<bool>()});
  }
}

std::uint64_t number_from(const Json& json, int base) {
  const auto& text = json.get_ref<const std::string&>();
  std::uint64_t value = 0;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, value, base);
  if (error == std::errc() && rest == end) return value;
  throw Json::other_error::create(501, "'" + text + "' is not a number", nullptr);
}

}  // namespace holdfast::tools
