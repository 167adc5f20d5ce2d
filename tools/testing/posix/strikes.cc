#include "tools/testing/posix/strikes.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "sim/plan/keyed_random.h"

#include "tools/testing/posix/kernel/tcp.h"

namespace holdfast::posix {
namespace {

enum class Blow : std::uint8_t { kPower, kKill, kPowerOfAll };

constexpr std::uint32_t kBlowFactor = 10;
constexpr std::uint32_t kOnlyRenames = 100;
constexpr int kStrikesMax = 16;
constexpr std::string_view kAfterRename = "after the rename to ";

bool is_allowed(sim::FaultKind kind, const testing::Program& program) {
  return std::ranges::count(program.without, kind) == 0;
}

// Returns what a loss of power may do to unsynced data in this test.  Losing all is the likeliest.
std::vector<sim::UnsyncedData> losses_of(const testing::Program& program) {
  using Data = sim::UnsyncedData;
  std::vector<Data> losses;
  using enum sim::FaultKind;
  if (is_allowed(kCrashLost, program)) losses.assign(4, Data::kLost);
  for (const auto& [kind, loss] : {std::pair(kCrashPrefix, Data::kPrefix),
                                   std::pair(kCrashTorn, Data::kTorn),
                                   std::pair(kCrashSectors, Data::kSectors),
                                   std::pair(kCrashStretched, Data::kStretched)})
    if (is_allowed(kind, program)) losses.push_back(loss);
  return losses;
}

bool is_sync(const Message& message) {
  return message.kind == Message::Kind::kSync || message.kind == Message::Kind::kSyncDirectory;
}

bool changes_disk(const Message& output) {
  using enum Message::Kind;
  return output.kind == kWrite || output.kind == kResize || output.kind == kRemove ||
         output.kind == kRename || output.kind == kSyncEverything || is_sync(output);
}

}  // namespace

void add_strikes(scenarios::RunPlan& plan, const testing::Program& program) {
  std::vector<Blow> blows;
  if (!losses_of(program).empty()) blows = {Blow::kPower, Blow::kPower, Blow::kPowerOfAll};
  if (is_allowed(sim::FaultKind::kRestart, program)) blows.push_back(Blow::kKill);
  if (blows.empty() || plan.world.seed % 4 == 2) return;
  const bool only_renames = plan.world.seed % 4 == 0;
  const sim::KeyedRandom random = sim::KeyedRandom(plan.world.seed).at("strikes");
  for (auto left = sim::below(random.draw(), kStrikesMax) + 1; left > 0; --left) {
    const sim::KeyedRandom key = random.at(left);
    const auto blow = static_cast<std::uint32_t>(blows[sim::below(key.draw(2), blows.size())]);
    const auto nth =
        static_cast<std::uint32_t>(sim::log_uniform(key.draw(3), 1, only_renames ? 4 : 7));
    plan.operations.push_back(
        {.at = sim::uniform(key.draw(0), Duration(), plan.world.length),
         .node = {static_cast<std::uint8_t>(sim::uniform(key.draw(1), 1, program.nodes))},
         .kind = scenarios::OperationKind::kStrike,
         .arg = (only_renames ? kOnlyRenames : 0) + blow * kBlowFactor + nth});
  }
  std::ranges::stable_sort(plan.operations, {}, &scenarios::Operation::at);
}

void Strikes::on_boot(NodeId id) {
  nodes_[id] = {.armed = std::move(nodes_[id].armed)};
}

void Strikes::on_done(NodeId id, const Message& request) {
  Node& node = nodes_[id];
  if (request.kind == Message::Kind::kSyncEverything) node.unsynced.clear();
  if (!is_sync(request)) return;
  node.unsynced.erase(request.numbers[1]);
  node.passed = "after the sync of " + request.text;
}

std::optional<Strikes::Hit> Strikes::before(NodeId id, const Message& output) {
  using enum Message::Kind;
  const bool sends = output.kind == kSend && has_data(output.text);
  if (!sends && !changes_disk(output) && output.kind != kIdle) return std::nullopt;
  Node& node = nodes_[id];
  if (std::exchange(node.is_sending, sends) && sends) return std::nullopt;
  if (auto hit = reach(node, std::exchange(node.passed, ""))) return hit;
  if (output.kind == kWrite || output.kind == kResize) node.unsynced.insert(output.numbers[0]);
  if (sends && !node.unsynced.empty()) {
    node.passed = output.numbers[0] > program_.nodes
                      ? "after an answer to a client, with changes that are not synced"
                      : "after a message to another node, with changes that are not synced";
  }
  if (is_sync(output)) return reach(node, "before the sync of " + output.text);
  if (output.kind != kRename) return std::nullopt;
  node.unsynced.insert(0);
  node.passed = std::string(kAfterRename) + output.data;
  return reach(node, "before the rename to " + output.data);
}

std::optional<Strikes::Hit> Strikes::reach(Node& node, const std::string& place) const {
  if (place.empty() || node.armed.empty()) return std::nullopt;
  // Digits are left out, so that all files of a series, such as log.1 and log.2, are one place.
  std::string name = place;
  std::erase_if(name, [](char c) { return c >= '0' && c <= '9'; });
  for (auto each = node.armed.begin(); each != node.armed.end(); ++each) {
    const std::uint32_t arg = each->arg;
    if (arg >= kOnlyRenames && !place.starts_with(kAfterRename)) continue;
    each->places.insert(name);
    if (each->places.size() < arg % kBlowFactor) continue;
    node.armed.erase(each);
    return hit_of(arg, place);
  }
  return std::nullopt;
}

std::optional<Strikes::Hit> Strikes::hit_of(std::uint32_t arg, const std::string& place) const {
  const auto blow = static_cast<Blow>(std::min(arg % kOnlyRenames / kBlowFactor, 2U));
  const sim::KeyedRandom key = sim::KeyedRandom(seed_).at("strike").at(arg);
  Hit hit{.place = place,
          .hits_all_nodes = blow == Blow::kPowerOfAll,
          .down_time = sim::log_uniform(key.draw(0), program_.timeout / 10, program_.timeout * 10)};
  // Shrinking changes `arg`, so the blow may be one that the test has turned off.
  if (blow == Blow::kKill) {
    hit.crash.power = std::nullopt;
    return is_allowed(sim::FaultKind::kRestart, program_) ? std::optional(hit) : std::nullopt;
  }
  const std::vector<sim::UnsyncedData> losses = losses_of(program_);
  if (losses.empty()) return std::nullopt;
  hit.crash.power = {losses[sim::below(key.draw(1), losses.size())],
                     sim::chance(key.draw(2), 500'000) ? sim::UnsyncedEntries::kLost
                                                       : sim::UnsyncedEntries::kKept};
  return hit;
}

}  // namespace holdfast::posix
