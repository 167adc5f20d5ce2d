// This file makes a user's state machine a subject of the `explore` command.

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/plan/text.h"

#include "scenarios/subjects/machines/explore/model.h"
#include "scenarios/subjects/machines/explore/reports.h"
#include "scenarios/subjects/services/simulation.h"
#include "tools/holdfast-sim/explore/bounds.h"
#include "tools/testing/runner/explore.h"
#include "tools/testing/runner/explore_report.h"
#include "tools/testing/runner/numbering.h"

namespace holdfast::tools {
namespace {

namespace checker = testing::checker;

using explore::Budget;
using testing::Definition;
using testing::Faults;
using testing::Role;

constexpr unsigned kAmountMax = 20;
constexpr std::uint64_t kDefaultMegabytes = 4000;
constexpr const char* kServiceVersion = "service-version";

// A Fault is a fault that the model checker can inject: its name in --budget, the field that limits
// its count, and the kind by which Simulation::without() turns it off.
struct Fault {
  std::string_view name;
  std::uint8_t Budget::*amount;
  Faults kind;
};

constexpr Fault kFaults[] = {
    {"crash", &Budget::crashes, Faults::kCrashes},
    {"wipe", &Budget::wipes, Faults::kWipes},
    {"error", &Budget::disk_errors, Faults::kDiskErrors},
    {"duplicate", &Budget::duplicates, Faults::kNetwork},
    {"cut", &Budget::cuts, Faults::kNetwork},
};

bool is_ours(const std::string& name) {
  return name == "elect" || name == "retry" || name == "job" || budget_name_of(name) != name;
}

bool declines(const Definition& definition, Faults faults) {
  return std::ranges::count(definition.without, faults) > 0;
}

// Returns the name of a user's call in --budget.  A name that --budget already uses for a built-in
// event gets a prefix, as in "call:crash".
std::string budget_name(const std::string& call) {
  return is_ours(call) ? "call:" + call : call;
}

std::string call_names(const Definition& definition) {
  std::vector<std::string> names;
  for (const testing::CallKind& call : definition.calls)
    names.push_back(budget_name(call.name));
  return fmt::format("{}", fmt::join(names, ", "));
}

// Returns the default for --budget, which limits the events in a search: two calls of the user's
// first kind of write, one of the first kind of read, and one crash.
std::string default_budget(const Definition& definition) {
  std::vector<std::string> parts;
  for (const Role role : {Role::kWrite, Role::kRead, Role::kOther}) {
    const auto first = std::ranges::find(definition.calls, role, &testing::CallKind::role);
    if (first == definition.calls.end() || (role == Role::kOther && !parts.empty())) continue;
    parts.push_back(fmt::format("{}={}", budget_name(first->name), role == Role::kRead ? 1 : 2));
  }
  parts.emplace_back(declines(definition, Faults::kCrashes) ? "crash=0" : "crash=1");
  return fmt::format("{}", fmt::join(parts, ","));
}

std::optional<checker::KeyedCall> find_call(const Definition& definition, const std::string& word) {
  for (std::size_t index = 0; index < definition.calls.size(); ++index) {
    const std::string name = budget_name(definition.calls[index].name);
    if (definition.calls[index].role == Role::kOther) {
      if (word == name) return checker::KeyedCall{.index = index, .key = {}, .name = name};
      continue;
    }
    for (const std::string& key : definition.keys) {
      const std::string keyed = name + ":" + key;
      const std::string& usual = key == definition.keys.front() ? name : keyed;
      if (word == keyed || word == usual) return checker::KeyedCall{index, key, usual};
    }
  }
  return std::nullopt;
}

// The functions that read settings return an error message, or an empty string on success.
class MachineModel final : public ExploreModel {
 public:
  explicit MachineModel(const Definition& definition) : definition_(definition) {
    setup_.definition = &definition;
    name = definition.name;
    amount_max = kAmountMax;
    is_users_code = true;
    default_save = definition.name + ".schedule";
    default_megabytes = kDefaultMegabytes;
    hidden_state =
        "The machine keeps something that the checker cannot see: a field that its digest leaves "
        "out,\na global variable, an order of addresses, or a local variable that the "
        "certificate's assumptions exclude.\n";
  }

  std::string read(ModelSettings settings) {
    if (!settings.has("budget")) settings.values["budget"] = default_budget(definition_);
    if (std::string problem = read_setup(settings); !problem.empty()) return problem;
    if (std::string problem = read_calls(settings); !problem.empty()) return problem;
    static_cast<explore::Model&>(*this) = checker::model_of(setup_);
    for (std::uint8_t kind = 0; kind < checker::kFirstCall + setup_.calls.size(); ++kind)
      operations.push_back(setup_.name_of(kind));
    for (const std::uint8_t kind : setup_.resumes())
      operations.push_back(setup_.name_of(kind));
    use_usual_names(settings, "budget");
    use_usual_names(settings, "where");
    if (std::string problem = apply_common_settings(settings, *this); !problem.empty()) {
      return problem;
    }
    setup_.bounds = bounds;
    assumptions = assumptions_of(setup_);
    schedule_settings = {{"budget", budget_setting(*this, bounds.budget)},
                         {"members", std::to_string(setup_.members)},
                         {"files", setup_.slow_files ? "slow" : "eager"},
                         {"tears", std::to_string(setup_.tears)}};
    for (const char* const setting :
         {"after", "where", "seed", "trust-digest", "audit", kServiceVersion})
      if (settings.has(setting)) schedule_settings[setting] = settings.get(setting);
    if (definition_.service) schedule_settings["clients"] = setup_.slow_clients ? "slow" : "eager";
    const auto numbering = apply_numbering(settings, *this, checker::kFirstCall);
    if (!numbering) return numbering.error();
    setup_.renumbered = *numbering;
    return check_budget();
  }

  std::string timeline(const explore::Explored& explored, bool trace) const override {
    return (trace ? ExploreModel::timeline(explored, true) : "") + story_text(setup_, explored);
  }

  int exit_code_of(const std::string& violation) const override {
    return violation.starts_with(checker::kUnmodelled) ? kExitUnfinished : kExitSafety;
  }

  Findings findings(const ExploreReport& report) const override {
    return findings_of(setup_, report);
  }

 private:
  std::string read_setup(const ModelSettings& settings) {
    const auto refusal = [&](const std::string& setting, std::string_view expected) {
      return fmt::format("--{}: '{}' is not {}", setting, settings.get(setting), expected);
    };
    const std::uint64_t members = sim::parse_unsigned(settings.get("members", "3")).value_or(0);
    if (members == 0 || members > 5) return refusal("members", "a number from 1 to 5");
    setup_.members = static_cast<std::uint8_t>(members);
    setup_.tears = sim::parse_unsigned(settings.get("tears", "1")).value_or(0);
    if (setup_.tears == 0 || setup_.tears > 32) return refusal("tears", "a number from 1 to 32");
    setup_.slow_files = settings.get("files", "slow") == "slow";
    if (!setup_.slow_files && settings.get("files") != "eager") {
      return refusal("files", "'slow' or 'eager'");
    }
    // A replay defaults to "eager", in which clients do not pause between requests.  A schedule
    // file without the setting `clients` has no events that would resume a paused client.
    const std::string clients = settings.get("clients", settings.is_replay ? "eager" : "slow");
    if (clients != "slow" && clients != "eager") return refusal("clients", "'slow' or 'eager'");
    setup_.slow_clients = clients == "slow" && definition_.service;
    setup_.seed = sim::parse_unsigned(settings.get("seed"));
    if (settings.has("seed") && !setup_.seed) return refusal("seed", "a number");
    setup_.trusts_digest = settings.has("trust-digest");
    setup_.audit = settings.has("audit");
    return {};
  }

  std::string unknown(const std::string& word, std::string_view others) const {
    return fmt::format("'{}' is not a call of '{}'; use {}{}, and CALL:KEY for a key among {}",
                       word,
                       definition_.name,
                       call_names(definition_),
                       others,
                       fmt::join(definition_.keys, ", "));
  }

  // Sorts the calls, because their order decides their numbers and must not depend on the order of
  // the arguments.
  std::string read_calls(const ModelSettings& settings) {
    std::vector<std::string> names = settings.list("after");
    for (const std::string& item : settings.list("budget")) {
      const std::string word = item.substr(0, item.find('='));
      const bool is_none = item == word + "=0" && find_call(definition_, word);
      if ((!is_ours(word) || word == "job") && !is_none) names.push_back(word);
    }
    std::vector<checker::KeyedCall>& calls = setup_.calls;
    for (const std::string& word : names) {
      const auto call = find_call(definition_, word);
      if (!call) return unknown(word, " (--help lists the faults)");
      if (!kind_of(word)) calls.push_back(*call);
    }
    if (calls.size() > checker::kCallKindsMax) {
      return fmt::format("one search can have {} kinds of calls, and this has {}; search in parts",
                         checker::kCallKindsMax,
                         calls.size());
    }
    std::ranges::sort(calls, {}, [&](const checker::KeyedCall& call) {
      return std::tuple(definition_.calls[call.index].role, call.index, call.key);
    });
    if (settings.list("after").size() > kAmountMax) {
      return fmt::format("--after can have at most {} calls", kAmountMax);
    }
    for (const std::string& word : settings.list("after"))
      setup_.script.push_back(*kind_of(word));
    return {};
  }

  std::optional<std::uint8_t> kind_of(const std::string& word) {
    if (word == "elect") return checker::kElect;
    if (word == "retry") return checker::kRetry;
    const auto call = find_call(definition_, word);
    for (std::size_t place = 0; call && place < setup_.calls.size(); ++place) {
      if (setup_.calls[place].name == call->name)
        return static_cast<std::uint8_t>(checker::kFirstCall + place);
    }
    return std::nullopt;
  }

  // Rewrites the list `setting` so that each call has one name: `append:a` becomes `append` if `a`
  // is the default key.  Drops from the budget the calls that it allows 0 times, which the model
  // lacks.
  void use_usual_names(ModelSettings& settings, const std::string& setting) {
    const std::vector<std::string> items = settings.list(setting);
    settings.values.erase(setting);
    for (const std::string& item : items) {
      const std::string word = item.substr(0, item.find('='));
      const auto call = find_call(definition_, word);
      if (call && !kind_of(word) && setting == "budget") continue;
      settings.add_to_list(setting, call ? call->name + item.substr(word.size()) : item);
    }
  }

  std::string check_budget() const {
    const Budget& budget = bounds.budget;
    for (const Fault& fault : kFaults) {
      if (budget.*fault.amount == 0 || !declines(definition_, fault.kind)) continue;
      return fmt::format(
          "'{}' does not promise to survive '{}'; leave it out of the budget", name, fault.name);
    }
    if (budget.operations[checker::kRetry] > 0 && setup_.writes().empty()) {
      return "'retry' repeats a write; add one to --budget or --after";
    }
    if (budget.cuts > 0 && bounds.links != explore::Links::kConnections) {
      return "'cut' ends a connection, and --links any has none; leave one of them out";
    }
    return {};
  }

  const Definition& definition_;
  checker::Setup setup_;
};

// For a service with upgrades_from(): returns a variant of its test in which the upgrade is not
// finished, so that the log still has the earlier class's version.  Only in such a log can the
// earlier and the new class be compared.
std::optional<Definition> before_finish(const Definition& definition) {
  if (!definition.service || !definition.service->earlier) return std::nullopt;
  testing::ServiceDefinition service = *definition.service;
  const std::uint32_t earlier = service.earlier->info.newest;
  if (std::exchange(service.type.info.newest, earlier) == earlier) return std::nullopt;
  return definition_of(service);
}

class ExplorableMachine final : public Explorable {
 public:
  ExplorableMachine(const Definition& definition, std::vector<std::string> left_out)
      : definition_(definition),
        before_finish_(before_finish(definition)),
        left_out_(std::move(left_out)) {}

  ExplorableInfo info() const override {
    return {
        .noun = "simulation",
        .names = {{definition_.name, "all members are up, and member 1 coordinates"}},
        .settings =
            {{"after",
              "CALL,...",
              "member 1 serves these calls first, one by one and without faults"},
             {"members", "N", "from 1 to 5 (default 3)"},
             {"files",
              "WORD",
              "slow (default): anything may happen while a job on files waits; eager: only a crash "
              "may, which leaves fewer states"},
             {"clients",
              "WORD",
              "slow (default): anything may happen between two requests of a service's client; "
              "eager: nothing may, which leaves fewer states and misses orders of requests"},
             {kServiceVersion,
              "WORD",
              "for a service with upgrades_from(): the log has the version of the `earlier` or of "
              "the `later` class (default: one search for each)"},
             numbering_setting(),
             {"tears", "N", "cut each unsynced write at so many places (default 1, the middle)"},
             {"seed", "N", "for calls that draw numbers: search with this one sequence of draws"},
             {"trust-digest",
              "",
              "assume that local variables across waits follow from the digest"}},
        .help = fmt::format(
            "{0}: the actions are {1} (on the first key; CALL:KEY uses another one),\n"
            "  elect (a member runs for coordinator) and retry (a write is repeated under its "
            "id);\n"
            "  default {2}, with --links connections --memory {3} --save {0}.schedule\n",
            definition_.name,
            call_names(definition_),
            default_budget(definition_),
            kDefaultMegabytes)};
  }

  std::vector<ModelSettings> searches(const ModelSettings& given) const override {
    std::vector<ModelSettings> all = searches_by_numbering(*this, given, checker::kFirstCall);
    if (!before_finish_ || given.has(kServiceVersion)) return all;
    for (ModelSettings settings : std::exchange(all, {})) {
      for (const char* const version : {"earlier", "later"}) {
        settings.values[kServiceVersion] = version;
        all.push_back(settings);
      }
    }
    return all;
  }

  MadeModel model(const ModelSettings& settings) const override {
    if (!definition_.digest) {
      return tl::unexpected(fmt::format(
          "'{}' has no digest, so its states cannot be told apart; add .digest(...) to the "
          "simulation, with everything in the object that its future depends on",
          definition_.name));
    }
    if (!definition_.end_conditions.empty() && definition_.checks.empty() &&
        definition_.invariants.empty() && !definition_.applied) {
      return tl::unexpected(fmt::format(
          "'{}' has only eventually(), which a search does not judge; add check() or always()",
          definition_.name));
    }
    const std::string version = settings.get(kServiceVersion, "later");
    if (version != "later" && (version != "earlier" || !before_finish_)) {
      return tl::unexpected(
          fmt::format("--{}: '{}' is not possible; use `later`, or `earlier` for a service whose "
                      "upgrades_from() names a class with a lower version",
                      kServiceVersion,
                      version));
    }
    auto model = std::make_unique<MachineModel>(version == "later" ? definition_ : *before_finish_);
    model->left_out = left_out_;
    if (std::string problem = model->read(settings); !problem.empty()) {
      return tl::unexpected(std::move(problem));
    }
    return model;
  }

 private:
  const Definition& definition_;
  const std::optional<Definition> before_finish_;
  const std::vector<std::string> left_out_;
};

}  // namespace

std::shared_ptr<const Explorable> explorable_state_machine(const Definition& definition,
                                                           std::vector<std::string> left_out) {
  return std::make_shared<ExplorableMachine>(definition, std::move(left_out));
}

}  // namespace holdfast::tools
