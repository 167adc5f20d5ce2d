#include "tools/testing/program/explore_flags.h"

#include <algorithm>
#include <cerrno>
#include <map>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "sim/plan/text.h"

namespace holdfast::tools {
namespace {

namespace guest = scenarios::guest;

using explore::Budget;
using explore::Where;
using guest::Setup;
using testing::Definition;
using testing::Faults;
using testing::Role;

constexpr std::uint64_t kAmountMax = 20;
constexpr std::uint64_t kDefaultMegabytes = 4000;

struct Fault {
  std::string_view name;
  std::uint8_t Budget::*amount;
  // Null: it cannot be limited to members.
  std::uint32_t Where::*where;
  // None: every machine has to survive it.
  std::optional<Faults> kind;
};

constexpr Fault kFaults[] = {
    {"alarm", &Budget::alarms, &Where::alarms, std::nullopt},
    {"crash", &Budget::crashes, &Where::crashes, Faults::kCrashes},
    {"wipe", &Budget::wipes, &Where::wipes, Faults::kWipes},
    {"error", &Budget::disk_errors, &Where::disk_errors, Faults::kDiskErrors},
    {"duplicate", &Budget::duplicates, nullptr, Faults::kNetwork},
    {"cut", &Budget::cuts, nullptr, Faults::kNetwork},
};

const Fault* find_fault(std::string_view name) {
  const auto* const found = std::ranges::find(kFaults, name, &Fault::name);
  return found == std::end(kFaults) ? nullptr : found;
}

bool is_ours(std::string_view name) {
  return name == "elect" || name == "retry" || name == "job" || find_fault(name) != nullptr;
}

bool declines(const Definition& definition, Faults faults) {
  return std::ranges::count(definition.without, faults) > 0;
}

std::vector<std::string> split(std::string_view text, char separator) {
  std::vector<std::string> parts;
  for (std::size_t end = 0; end != std::string_view::npos; text.remove_prefix(end + 1)) {
    end = text.find(separator);
    parts.emplace_back(text.substr(0, end));
  }
  return parts;
}

// One whose name is taken is called "call:crash".
std::string budget_name(const std::string& call) {
  return is_ours(call) ? "call:" + call : call;
}

std::string call_names(const Definition& definition) {
  std::vector<std::string> names;
  for (const testing::CallKind& call : definition.calls)
    names.push_back(budget_name(call.name));
  return fmt::format("{}", fmt::join(names, ", "));
}

// Two of the first write and one of the first read, with a crash.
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

std::optional<guest::KeyedCall> find_call(const Definition& definition, const std::string& word) {
  for (std::size_t index = 0; index < definition.calls.size(); ++index) {
    const std::string name = budget_name(definition.calls[index].name);
    if (definition.calls[index].role == Role::kOther) {
      if (word == name) return guest::KeyedCall{.index = index, .key = {}, .name = name};
      continue;
    }
    for (const std::string& key : definition.keys) {
      const std::string keyed = name + ":" + key;
      const std::string& usual = key == definition.keys.front() ? name : keyed;
      if (word == keyed || word == usual) return guest::KeyedCall{index, key, usual};
    }
  }
  return std::nullopt;
}

// Each function returns what is wrong, or nothing.
class Reader {
 public:
  explicit Reader(const Definition& definition) : definition_(definition) {
    search_.setup.definition = &definition;
    search_.limits.bytes = kDefaultMegabytes * 1'000'000;
    search_.save = definition.name + ".schedule";
  }

  std::string read(std::span<const std::string> arguments) {
    for (std::size_t i = 0; i < arguments.size(); ++i) {
      const std::size_t equals = arguments[i].find('=');
      const std::string flag = arguments[i].substr(0, equals);
      if (arguments[i] == "--audit" || arguments[i] == "--trust-digest") {
        (flag == "--audit" ? setup().audit : setup().trusts_digest) = true;
        continue;
      }
      if (std::ranges::count(kWithValue, flag) == 0) {
        return fmt::format("'{}' is not an option; --help lists them", arguments[i]);
      }
      if (equals == std::string::npos && i + 1 == arguments.size()) return flag + " needs a value";
      const std::string value =
          equals == std::string::npos ? arguments[++i] : arguments[i].substr(equals + 1);
      if (const std::string expected = take(flag, value); !expected.empty()) {
        return fmt::format("{}: '{}' is not {}", flag, value, expected);
      }
    }
    if (!lists_.contains("--budget")) lists_["--budget"] = split(default_budget(definition_), ',');
    for (const auto part : {&Reader::read_calls, &Reader::read_budget, &Reader::read_where})
      if (std::string problem = (this->*part)(); !problem.empty()) return problem;
    return {};
  }

  OwnSearch search() && { return std::move(search_); }

 private:
  static constexpr std::string_view kWithValue[] = {"--budget",
                                                    "--where",
                                                    "--after",
                                                    "--members",
                                                    "--links",
                                                    "--files",
                                                    "--tears",
                                                    "--seed",
                                                    "--time",
                                                    "--memory",
                                                    "--json",
                                                    "--save"};

  Setup& setup() { return search_.setup; }

  // Returns what the value should have been.
  std::string take(const std::string& flag, const std::string& value) {
    const std::optional<std::uint64_t> number = sim::parse_unsigned(value);
    const auto is_in = [&](std::uint64_t most) { return number && *number > 0 && *number <= most; };
    if (flag == "--members") {
      if (!is_in(5)) return "a number from 1 to 5";
      setup().members = static_cast<std::uint8_t>(*number);
    } else if (flag == "--links") {
      if (value != "any" && value != "connections") return "'connections' or 'any'";
      setup().bounds.links =
          value == "any" ? explore::Links::kUnordered : explore::Links::kConnections;
    } else if (flag == "--files") {
      if (value != "slow" && value != "eager") return "'slow' or 'eager'";
      setup().slow_files = value == "slow";
    } else if (flag == "--tears") {
      if (!is_in(32)) return "a number from 1 to 32";
      setup().tears = *number;
    } else if (flag == "--seed") {
      if (!number) return "a number";
      setup().seed = number;
    } else if (flag == "--time") {
      const std::optional<Duration> time = sim::parse_duration(value);
      if (!time || time->ns() <= 0) return "a time such as 90s";
      search_.limits.real_ns = time->ns();
    } else if (flag == "--memory") {
      if (!is_in(1'000'000)) return "a number of megabytes from 1 to 1000000";
      search_.limits.bytes = *number * 1'000'000;
    } else if (flag == "--json" || flag == "--save") {
      if (value.empty()) return "the name of a file";
      (flag == "--json" ? search_.json : search_.save) = value;
    } else {
      for (std::string& item : split(value, ','))
        lists_[flag].push_back(std::move(item));
    }
    return {};
  }

  std::string unknown(const std::string& name, std::string_view others) const {
    return fmt::format("'{}' is not a call of '{}'; use {}{}, and CALL:KEY for a key among {}",
                       name,
                       definition_.name,
                       call_names(definition_),
                       others,
                       fmt::join(definition_.keys, ", "));
  }

  // In an order that does not depend on the arguments', since it decides the numbers of calls.
  std::string read_calls() {
    std::vector<std::string> names = lists_["--after"];
    for (const std::string& item : lists_["--budget"]) {
      const std::string name = item.substr(0, item.find('='));
      const bool is_none = item == name + "=0" && find_call(definition_, name);
      if ((!is_ours(name) || name == "job") && !is_none) names.push_back(name);
    }
    std::vector<guest::KeyedCall>& calls = setup().calls;
    for (const std::string& name : names) {
      const auto call = find_call(definition_, name);
      if (!call) return unknown(name, " (--help lists the faults)");
      if (!kind_of(name)) calls.push_back(*call);
    }
    if (calls.size() > guest::kCallKindsMax) {
      return fmt::format("one search can have {} kinds of calls, and this has {}; search in parts",
                         guest::kCallKindsMax,
                         calls.size());
    }
    std::ranges::sort(calls, {}, [&](const guest::KeyedCall& call) {
      return std::tuple(definition_.calls[call.index].role, call.index, call.key);
    });
    if (lists_["--after"].size() > kAmountMax) {
      return fmt::format("--after can have at most {} calls", kAmountMax);
    }
    for (const std::string& name : lists_["--after"])
      setup().script.push_back(*kind_of(name));
    return {};
  }

  std::optional<std::uint8_t> kind_of(const std::string& name) {
    if (name == "elect") return guest::kElect;
    if (name == "retry") return guest::kRetry;
    const auto call = find_call(definition_, name);
    for (std::size_t place = 0; call && place < setup().calls.size(); ++place) {
      if (setup().calls[place].name == call->name)
        return static_cast<std::uint8_t>(guest::kFirstCall + place);
    }
    return std::nullopt;
  }

  std::string read_budget() {
    Budget& budget = setup().bounds.budget;
    for (const std::string& item : lists_["--budget"]) {
      const std::vector<std::string> halves = split(item, '=');
      const auto amount = halves.size() == 2 ? sim::parse_unsigned(halves[1]) : std::nullopt;
      if (!amount || *amount > kAmountMax) {
        return fmt::format(
            "'{}' is not a valid budget; use a name and a number up to {}, such as crash=1",
            item,
            kAmountMax);
      }
      if (const Fault* const fault = find_fault(halves[0])) {
        if (*amount > 0 && fault->kind && declines(definition_, *fault->kind)) {
          return fmt::format("'{}' does not promise to survive '{}'; leave it out of the budget",
                             definition_.name,
                             fault->name);
        }
        budget.*fault->amount = static_cast<std::uint8_t>(*amount);
      } else if (const auto kind = kind_of(halves[0])) {
        budget.operations[*kind] = static_cast<std::uint8_t>(*amount);
      }
    }
    if (budget.operations[guest::kRetry] > 0 && setup().writes().empty()) {
      return "'retry' repeats a write; add one to --budget or --after";
    }
    if (budget.cuts > 0 && setup().bounds.links != explore::Links::kConnections) {
      return "'cut' ends a connection, and --links any has none; leave one of them out";
    }
    return {};
  }

  std::string read_where() {
    for (const std::string& item : lists_["--where"]) {
      const std::vector<std::string> halves = split(item, '=');
      std::uint32_t nodes = 0;
      for (const std::string& word : split(halves.back(), '+')) {
        const std::uint64_t member = sim::parse_unsigned(word).value_or(0);
        if (halves.size() != 2 || member == 0 || member > setup().members) {
          return fmt::format(
              "'{}' names no members; use a name and members from 1 to {}, such as crash=1+2",
              item,
              setup().members);
        }
        nodes |= 1u << (member - 1);
      }
      const Fault* const fault = find_fault(halves[0]);
      if (fault != nullptr && fault->where != nullptr) {
        setup().bounds.where.*fault->where = nodes;
      } else if (const auto kind = kind_of(halves[0])) {
        setup().bounds.where.operations[*kind] = nodes;
      } else {
        return fmt::format(
            "'{}' cannot be limited to members; use a call of the budget, elect, retry, alarm, "
            "crash, wipe or error",
            halves[0]);
      }
    }
    return {};
  }

  const Definition& definition_;
  OwnSearch search_;
  // By flag.
  std::map<std::string, std::vector<std::string>> lists_;
};

// The calls first.
std::vector<std::uint8_t> kinds_of(const Setup& setup) {
  std::vector<std::uint8_t> kinds;
  for (std::size_t place = 0; place < setup.calls.size(); ++place)
    kinds.push_back(static_cast<std::uint8_t>(guest::kFirstCall + place));
  kinds.insert(kinds.end(), {guest::kRetry, guest::kElect});
  return kinds;
}

}  // namespace

tl::expected<OwnSearch, std::string> parse_own_search(const Definition& definition,
                                                      std::span<const std::string> arguments) {
  if (!definition.digest) {
    return tl::unexpected(fmt::format(
        "'{}' has no digest, so its states cannot be told apart; add .digest(...) to the "
        "simulation, with everything in the object that its future depends on",
        definition.name));
  }
  Reader reader(definition);
  if (std::string problem = reader.read(arguments); !problem.empty()) {
    return tl::unexpected(std::move(problem));
  }
  return std::move(reader).search();
}

std::string budget_text(const Setup& setup) {
  const Budget& budget = setup.bounds.budget;
  std::vector<std::string> parts;
  for (const std::uint8_t kind : kinds_of(setup)) {
    const unsigned amount = budget.operations[kind];
    if (amount > 0) parts.push_back(fmt::format("{}={}", setup.name_of(kind), amount));
  }
  for (const Fault& fault : kFaults) {
    const unsigned amount = budget.*fault.amount;
    if (amount > 0) parts.push_back(fmt::format("{}={}", fault.name, amount));
  }
  return parts.empty() ? "crash=0" : fmt::format("{}", fmt::join(parts, ","));
}

std::string where_text(const Setup& setup) {
  std::vector<std::string> parts;
  const auto add = [&](std::string_view name, std::uint32_t nodes) {
    std::vector<unsigned> members;
    for (explore::Node node = 0; node < setup.members; ++node)
      if (explore::is_at(nodes, node)) members.push_back(node + 1);
    if (nodes != ~0u) parts.push_back(fmt::format("{}={}", name, fmt::join(members, "+")));
  };
  for (const std::uint8_t kind : kinds_of(setup))
    add(setup.name_of(kind), setup.bounds.where.operations[kind]);
  for (const Fault& fault : kFaults)
    if (fault.where != nullptr) add(fault.name, setup.bounds.where.*fault.where);
  return fmt::format("{}", fmt::join(parts, ","));
}

std::vector<std::string> arguments_of(const Setup& setup) {
  std::vector<std::string> all;
  const auto add = [&](const char* flag, const std::string& value) {
    if (!value.empty()) all.insert(all.end(), {flag, value});
  };
  std::vector<std::string> script;
  for (const std::uint8_t kind : setup.script)
    script.push_back(setup.name_of(kind));
  add("--after", fmt::format("{}", fmt::join(script, ",")));
  add("--budget", budget_text(setup));
  add("--where", where_text(setup));
  add("--members", std::to_string(setup.members));
  add("--links", setup.bounds.links == explore::Links::kUnordered ? "any" : "connections");
  add("--files", setup.slow_files ? "slow" : "eager");
  add("--tears", std::to_string(setup.tears));
  add("--seed", setup.seed ? std::to_string(*setup.seed) : "");
  if (setup.trusts_digest) all.emplace_back("--trust-digest");
  if (setup.audit) all.emplace_back("--audit");
  return all;
}

std::string own_search_help(const Definition& definition) {
  return fmt::format(
      R"(usage: {0} explore {1} [OPTIONS]

Searches every schedule of the state machine within a budget, on the real log. It begins when all
members are up and member 1 coordinates, and ends with a certificate or the shortest story.

  --budget WHAT=N,...   how often each thing may happen (default {2})
      {3}
                        the calls, on the first key; CALL:KEY uses another one
      retry             a write is repeated under its id: the first, then the second, ...
      elect             a member runs for coordinator
      crash             a member loses power, also within a write or at a moment, and may restart
      wipe              a member loses its disk
      error             the next change of the machine's files fails, done or not
      alarm             time passes at a member until its next timer is due
      duplicate, cut    a frame comes twice; a connection ends
  --where WHAT=M+M,...  only at these members
  --after CALL,...      member 1 serves these calls first, one by one and without faults
  --members N           from 1 to 5 (default 3)
  --links WORD          connections (default): frames keep their order; any: they overtake
  --files WORD          slow (default): anything may happen while a job on files waits;
                        eager: only a crash may, which leaves fewer states
  --tears N             cut each unsynced write at so many places (default 1, the middle)
  --seed N              for calls that draw numbers: search with this one sequence of draws
  --trust-digest        assume that local variables across waits follow from the digest
  --audit               look for state that the digest leaves out; takes several times as long
  --time T              stop after this much real time
  --memory MB           stop when the states use this many megabytes (default {4})
  --json FILE           write the certificate there
  --save FILE           where the schedule of a violation goes (default {1}.schedule)

exit codes: 0 exhausted without a violation, 2 bad usage, 10 the code aborts, 12 a violation,
13 the machine is not deterministic or its digest leaves something out, 14 stopped by a limit or by
something that is not modelled, 15 exhausted, but a call never succeeded, 130 interrupted
)",
      ::program_invocation_short_name,
      definition.name,
      default_budget(definition),
      call_names(definition),
      kDefaultMegabytes);
}

}  // namespace holdfast::tools
