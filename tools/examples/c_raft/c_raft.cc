// Tests C-raft 0.15 with its default timeouts (docs/test/libraries.md).

#include <memory>
#include <string>

#include <holdfast/testing/protocol.h>

#include "raft_node.h"

namespace {

using namespace holdfast::testing;
using std::to_string;

std::string one_leader(JudgeMemory& memory, const Observation& seen) {
  if (seen.what != "elected") return "";
  const std::string name = "leader of term " + to_string(seen.values[0]);
  if (memory.get(name) != 0) return "there is a second " + name;
  memory.set(name, seen.node.value);
  return "";
}

// A later leader lacks a committed entry if its log is shorter, or has another term at that index.
std::string commits_stay(JudgeMemory& memory, const Observation& seen) {
  if (seen.what != "elected" && seen.what != "committed") return "";
  const std::int64_t term = seen.values[0];
  const std::int64_t index = seen.values[1];
  const std::int64_t committed = memory.get("index");
  if (seen.what == "committed" && index > committed) {
    memory.set("index", index);
    memory.set("term of " + to_string(index), seen.values[2]);
    memory.set("commit of " + to_string(index), term);
  }
  const std::string entry = to_string(committed);
  if (seen.what != "elected" || term < memory.get("commit of " + entry) || index > committed)
    return "";
  if (index == committed && seen.values[2] == memory.get("term of " + entry)) return "";
  return "the leader of term " + to_string(term) + " lacks the committed entry " + entry;
}

// Like commits_stay(), but only for entries that were committed in a later term than they were
// written in.  This is a separate check, because a failing run is shrunk only to runs that fail the
// same check.  Shrinking thus cannot replace this failure by a simpler one.
std::string inherited_commits_stay(JudgeMemory& memory, const Observation& seen) {
  if (seen.what == "committed" && seen.values[0] == seen.values[2]) return "";
  return commits_stay(memory, seen);
}

}  // namespace

int main(int argc, char** argv) {
  const Protocol protocol{
      .name = "c_raft",
      .make = [](NodeContext& context) { return std::make_unique<c_raft::RaftNode>(context); },
      .requests = {{.name = "assign", .explored = 0}},
      .judges = {{"one_leader", "two logs are written", one_leader},
                 {"inherited_commits_stay", "a committed entry is lost", inherited_commits_stay},
                 {"commits_stay", "a committed entry is lost", commits_stay}},
      .switches = {"snapshots", "assign"},
      .timeout = holdfast::Duration::seconds(2),
      .calls = {{"put", Role::kWrite}, {"get", Role::kRead}},
      .checks = {linearizable(register_model)},
      .roles = {"leader"},
      .must_occur = {"committed"},
      .value_names = {{"elected", {"in term", "with last entry", "of term"}},
                      {"committed", {"in term", "up to entry", "of term"}}},
      .calls_max = 100,
  };
  return protocol_main(argc, argv, protocol);
}
