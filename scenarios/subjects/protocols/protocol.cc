#include "scenarios/subjects/protocols/protocol.h"

#include <algorithm>
#include <set>
#include <stdexcept>

#include <fmt/format.h>

#include "sim/explore/node_factory.h"

#include "scenarios/subjects/definition/check_needs.h"
#include "scenarios/subjects/protocols/judge_set.h"

namespace holdfast::testing {
namespace {

constexpr int kNodesMax = 7;
constexpr int kBoundMax = 100;

std::string check_names(std::string_view field, const std::vector<std::string>& names) {
  std::set<std::string> seen;
  for (const std::string& name : names) {
    if (!user::is_word(name)) {
      return fmt::format("{}: '{}' is not a word; use letters, digits, - and _", field, name);
    }
    if (!seen.insert(name).second)
      return fmt::format("{}: '{}' comes twice; rename one", field, name);
  }
  return "";
}

template <typename Kind>
std::string check_kinds(std::string_view field,
                        const std::vector<Kind>& kinds,
                        int nodes,
                        std::vector<std::string>& names) {
  for (const Kind& kind : kinds) {
    names.push_back(kind.name);
    for (const int node : kind.nodes) {
      if (node >= 1 && node <= nodes) continue;
      return fmt::format("{}: '{}' goes to node {}; use 1 to {}", field, kind.name, node, nodes);
    }
    if (kind.explored < 0 || kind.explored > kBoundMax) {
      return fmt::format(
          "{}: '{}' is explored {} times; use 0 to {}", field, kind.name, kind.explored, kBoundMax);
    }
  }
  return check_names(field, names);
}

std::string check_workload(const Protocol& protocol) {
  const std::size_t kinds = protocol.requests.size() + protocol.calls.size();
  if (kinds == 0 || kinds > explore::kOperationKinds) {
    return fmt::format(
        "calls and requests: there are {}; give 1 to {}", kinds, explore::kOperationKinds);
  }
  for (const ProtocolCall& call : protocol.calls) {
    if (call.patience < 0 || call.patience > 1000)
      return fmt::format(
          "calls: '{}' has a patience of {}; use 0 to 1000", call.name, call.patience);
  }
  if (protocol.calls_max < 10 || protocol.calls_max > 10'000)
    return "calls_max is out of range; use 10 to 10000";
  if (protocol.keys.empty()) return "keys: there is none; give at least one";
  std::vector<std::string> names;
  const std::string problem = check_kinds("requests", protocol.requests, protocol.nodes, names);
  return problem.empty() ? check_kinds("calls", protocol.calls, protocol.nodes, names) : problem;
}

std::string check_judges(const Protocol& protocol) {
  if (protocol.judges.empty() && protocol.checks.empty() && protocol.end_conditions.empty())
    return "judges and checks: there is none, so no run could fail; add one";
  if (!protocol.checks.empty() && protocol.calls.empty())
    return "checks: they examine calls, and there are none; add some to `calls`";
  std::vector<std::string> names;
  for (const ProtocolJudge& judge : protocol.judges) {
    if (!judge.check) return fmt::format("judges: '{}' has no function; set `check`", judge.name);
    names.push_back(judge.name);
  }
  for (const Check& check : protocol.checks) {
    if (!check.find) return fmt::format("checks: '{}' has no function; set `find`", check.name);
    if (const std::string need = unmet_need(check, protocol.calls); !need.empty())
      return need + "; set the `role` of a call, add such a call, or use another check";
    names.push_back(check.name);
  }
  for (const EndCondition& condition : protocol.end_conditions)
    names.push_back(condition.name);
  return check_names("judges and checks", names);
}

[[noreturn]] void missing(std::string_view function) {
  throw std::logic_error(fmt::format("{}() was called; override it in your class", function));
}

}  // namespace

void NodeContext::save_and_wait(const std::string&) {
  missing("NodeContext::save_and_wait");
}

void NodeContext::set_timer(const std::string&, Duration) {
  missing("NodeContext::set_timer");
}

void NodeContext::cancel_timer(const std::string&) {
  missing("NodeContext::cancel_timer");
}

void NodeContext::answer(const Call&) {
  missing("NodeContext::answer");
}

void NodeContext::redirect(const Call&, NodeId) {
  missing("NodeContext::redirect");
}

void NodeContext::stop(std::string_view) {
  missing("NodeContext::stop");
}

void ProtocolProcess::on_request(std::string_view, std::int64_t) {
  missing("ProtocolProcess::on_request");
}

void ProtocolProcess::on_call(const Call&) {
  missing("ProtocolProcess::on_call");
}

std::string validate(const Protocol& protocol) {
  if (protocol.nodes < 1 || protocol.nodes > kNodesMax) {
    return fmt::format("nodes is {}; use 1 to {}", protocol.nodes, kNodesMax);
  }
  if (!protocol.make) return "make is empty; set it to a function that makes a process";
  const ProtocolBounds& bounds = protocol.bounds;
  for (const int bound :
       {bounds.crashes, bounds.alarms, bounds.duplicates, bounds.disk_errors, protocol.wipes}) {
    if (bound < 0 || bound > kBoundMax) {
      return fmt::format("one of bounds and wipes is {}; use 0 to {}", bound, kBoundMax);
    }
  }
  if (protocol.settle < Duration::seconds(1) || protocol.settle > Duration::seconds(86'400)) {
    return "settle is out of range; use a second to a day";
  }
  if (protocol.timeout && (*protocol.timeout < Duration::milliseconds(1) ||
                           *protocol.timeout > Duration::seconds(600))) {
    return "timeout is out of range; use 1 ms to 10 minutes";
  }
  if (protocol.roles.size() > 4) return "roles: faults can aim at four at most; remove some";
  for (const std::string& problem : {check_names("name", {protocol.name}),
                                     check_names("switches", protocol.switches),
                                     check_names("keys", protocol.keys),
                                     check_names("roles", protocol.roles),
                                     check_names("must_occur", protocol.must_occur),
                                     check_workload(protocol),
                                     check_judges(protocol)}) {
    if (!problem.empty()) return problem;
  }
  return "";
}

}  // namespace holdfast::testing
