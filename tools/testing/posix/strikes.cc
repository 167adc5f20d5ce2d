#include "tools/testing/posix/strikes.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "sim/plan/keyed_random.h"

#include "tools/testing/posix/kernel/tcp.h"

namespace holdfast::posix {
namespace {

enum class Blow : std::uint8_t { kPower, kKill, kPowerOfAll };

int experiment(const char* name, int usual) {
  const char* const text = std::getenv(name);
  return text == nullptr ? usual : std::atoi(text);
}

// A strike's `arg` is 10 times its Blow, plus its share.
constexpr std::uint32_t kBlows = 3;
const std::uint32_t kShares = static_cast<std::uint32_t>(experiment("HF_SHARES", 4));
constexpr int kStrikesMax = 8;

// Returns the kinds of faults that the test allows for this blow.  The first is repeated, because
// it loses the most.
std::vector<sim::FaultKind> kinds_for(Blow blow, const testing::Program& program) {
  using enum sim::FaultKind;
  std::vector kinds{kCrashLost, kCrashLost, kCrashLost, kCrashPrefix, kCrashTorn, kCrashSectors};
  if (blow == Blow::kKill) kinds = {kRestart};
  for (const sim::FaultKind kind : program.without)
    std::erase(kinds, kind);
  return kinds;
}

// Digits are left out, so that all files of a series, such as log.1 and log.2, are one place.
std::uint64_t hash_of_place(std::string place) {
  std::erase_if(place, [](char c) { return c >= '0' && c <= '9'; });
  return hash_bytes(place);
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
  const int mode = experiment("HF_AIM", 1);
  if (mode == 0 || (mode == 1 && plan.world.seed % 2 == 0)) return;
  std::vector<std::uint32_t> blows;
  for (std::uint32_t blow = 0; blow < (program.nodes == 1 ? kBlows - 1 : kBlows); ++blow)
    if (!kinds_for(static_cast<Blow>(blow), program).empty()) blows.push_back(blow);
  if (blows.empty()) return;
  const sim::KeyedRandom random = sim::KeyedRandom(plan.world.seed).at("strikes");
  const std::uint64_t turn = mode == 1 ? plan.world.seed / 2 : plan.world.seed;
  for (auto left = sim::below(random.draw(), kStrikesMax) + 1; left > 0; --left) {
    const sim::KeyedRandom key = random.at(left);
    const auto share =
        static_cast<std::uint32_t>((turn + left * experiment("HF_MIX", 0)) % kShares);
    plan.operations.push_back(
        {.at = sim::uniform(key.draw(0), Duration(), plan.world.length),
         .node = {static_cast<std::uint8_t>(sim::uniform(key.draw(1), 1, program.nodes))},
         .kind = scenarios::OperationKind::kStrike,
         .arg = blows[(turn / kShares + left) % blows.size()] * 10 + share + 1});
  }
  std::ranges::stable_sort(plan.operations, {}, &scenarios::Operation::at);
}

void Strikes::on_boot(NodeId id) {
  nodes_[id] = {.armed = std::move(nodes_[id].armed)};
}

void Strikes::on_done(NodeId id, const Message& request) {
  if (is_sync(request)) nodes_[id].passed = "after the sync of " + request.text;
}

std::optional<Strikes::Hit> Strikes::before(NodeId id, const Message& output) {
  using enum Message::Kind;
  const bool sends = output.kind == kSend && has_data(output.text);
  if (!sends && !changes_disk(output) && output.kind != kIdle) return std::nullopt;
  Node& node = nodes_[id];
  constexpr const char* kMessage = "a message";
  // Messages in a row count as one, because an answer can take several segments.
  if (sends && node.last == kMessage && node.passed.find(", which") != std::string::npos)
    return std::nullopt;
  if (auto hit = reach(id, std::exchange(node.passed, ""))) return hit;
  if (output.kind == kIdle) return std::nullopt;
  const char* const earlier = std::exchange(node.last,
                                            sends                    ? kMessage
                                            : is_sync(output)        ? "a sync"
                                            : output.kind == kRename ? "a rename"
                                                                     : "a write");
  if (node.armed.empty()) return std::nullopt;
  if (sends) {
    const bool is_answer = output.numbers[0] > program_.nodes;
    node.passed = fmt::format("after {}, which has followed {}",
                              is_answer ? "an answer to a client" : "a message to another node",
                              earlier);
  } else if (output.kind == kRename) {
    node.passed = "after the rename to " + output.data;
    return reach(id, "before the rename to " + output.data);
  }
  return is_sync(output) ? reach(id, "before the sync of " + output.text) : std::nullopt;
}

std::optional<Strikes::Hit> Strikes::reach(NodeId id, const std::string& place) {
  std::vector<std::uint32_t>& armed = nodes_[id].armed;
  if (place.empty() || armed.empty()) return std::nullopt;
  const std::uint64_t share = (experiment("HF_COIN", 0) != 0 ? mix(world_.seed, ++nodes_[id].count)
                                                             : hash_of_place(place)) %
                              kShares;
  const auto due = std::ranges::find_if(
      armed, [&](std::uint32_t arg) { return (arg - 1) % 10 % kShares == share; });
  if (due == armed.end()) return std::nullopt;
  Hit hit{place, crashes_of(id, *due)};
  armed.erase(due);
  return hit.crashes.empty() ? std::nullopt : std::optional(std::move(hit));
}

std::vector<sim::Fault> Strikes::crashes_of(NodeId id, std::uint32_t arg) const {
  const auto blow = static_cast<Blow>(arg / 10 % kBlows);
  const std::vector<sim::FaultKind> kinds = kinds_for(blow, program_);
  const sim::KeyedRandom key = sim::KeyedRandom(world_.seed).at("strike").at(arg).at(id.value);
  std::vector<sim::Fault> crashes;
  for (int each = 1; each <= program_.nodes && !kinds.empty(); ++each) {
    if (each != id.value && blow != Blow::kPowerOfAll) continue;
    crashes.push_back(
        {.kind = kinds[sim::below(key.draw(0), kinds.size())],
         .duration = sim::log_uniform(key.draw(1), program_.timeout / 10, program_.timeout * 20),
         .target = NodeId{static_cast<std::uint8_t>(each)}});
  }
  return crashes;
}

}  // namespace holdfast::posix
