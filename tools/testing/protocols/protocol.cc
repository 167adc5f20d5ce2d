#include "tools/testing/protocols/protocol.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "sim/explore/node_factory.h"

#include "tools/testing/protocols/judge_set.h"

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

std::string check_requests(const Protocol& protocol) {
  if (protocol.requests.empty() || protocol.requests.size() > explore::kOperationKinds) {
    return fmt::format(
        "requests: there are {}; give 1 to {}", protocol.requests.size(), explore::kOperationKinds);
  }
  std::vector<std::string> names;
  for (const ProtocolRequest& request : protocol.requests) {
    names.push_back(request.name);
    for (const int node : request.nodes) {
      if (node >= 1 && node <= protocol.nodes) continue;
      return fmt::format(
          "requests: '{}' goes to node {}; use 1 to {}", request.name, node, protocol.nodes);
    }
    if (request.explored < 0 || request.explored > kBoundMax) {
      return fmt::format("requests: '{}' is explored {} times; use 0 to {}",
                         request.name,
                         request.explored,
                         kBoundMax);
    }
  }
  return check_names("requests", names);
}

std::string check_judges(const Protocol& protocol) {
  if (protocol.judges.empty()) return "judges: there is none, so no run could fail; add one";
  std::vector<std::string> names;
  for (const ProtocolJudge& judge : protocol.judges) {
    if (!judge.check && !judge.hear)
      return fmt::format("judges: '{}' has no function; set `check`", judge.name);
    names.push_back(judge.name);
  }
  return check_names("judges", names);
}

}  // namespace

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
  for (const std::string& problem : {check_names("name", {protocol.name}),
                                     check_names("switches", protocol.switches),
                                     check_requests(protocol),
                                     check_judges(protocol)}) {
    if (!problem.empty()) return problem;
  }
  return "";
}

}  // namespace holdfast::testing
