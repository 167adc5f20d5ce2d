// A protocol of one's own, as release 0.2.0 let people describe it.  NEVER EDITED.
//
// Node 1 sends numbers to node 2, which saves the highest and says so.  Each switch plants a bug.

#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>

#include <holdfast/testing/protocol.h>

namespace {

using namespace holdfast;
using namespace holdfast::testing;

constexpr NodeId kKeeper{2};

class Peer final : public ProtocolProcess {
 public:
  explicit Peer(Station& station)
      : station_(station),
        highest_(station.saved().empty() ? 0 : std::stoll(station.saved())) {}

  void start() override {
    if (station_.self() == kKeeper) station_.say("restored", {highest_});
  }

  void on_request(std::string_view name, std::int64_t number) override {
    if (station_.has("throws")) throw std::runtime_error("planted in " + std::string(name));
    highest_ = number;
    on_alarm();
  }

  void on_alarm() override {
    if (highest_ == 0 || station_.has("silent")) return;
    station_.send(kKeeper, std::to_string(highest_));
    Clock& clock = station_.ports().clock;
    clock.set_alarm(clock.now() + Duration::seconds(1));
  }

  void on_frame(const Frame& frame) override {
    const std::int64_t number = std::stoll(*frame);
    if (number <= highest_) return;
    highest_ = number;
    station_.save(*frame);
    if (station_.has("early")) on_saved(*frame);
  }

  void on_saved(const std::string& bytes) override { station_.say("kept", {std::stoll(bytes)}); }

  void on_disconnect(NodeId) override {
    if (station_.files().exists("/none")) station_.say("surprised", {});
  }

  std::optional<std::string> digest() const override { return std::to_string(highest_); }

 private:
  Station& station_;
  std::int64_t highest_;
};

std::string durable(JudgeMemory& memory, const Saying& said) {
  if (said.what == "kept") memory.set("kept", said.values[0]);
  if (said.what == "wiped" && said.node == kKeeper) memory.set("kept", 0);
  const bool is_lost = said.what == "restored" && said.values[0] < memory.get("kept");
  return is_lost ? "a number that was kept is gone" : "";
}

std::string progress(JudgeMemory& memory, const Saying& said) {
  if (said.what == "kept" || (said.what == "restored" && said.values[0] > 0)) memory.set("has", 1);
  return said.what == "ended" && memory.get("has") == 0 ? "no number was kept" : "";
}

}  // namespace

int main(int argc, char** argv) {
  const Protocol protocol{
      .name = "pair",
      .nodes = 2,
      .make = [](Station& station) { return std::make_unique<Peer>(station); },
      .requests = {ProtocolRequest{.name = "count", .nodes = {1}, .explored = 2}},
      .judges = {ProtocolJudge{.name = "durable", .stake = "a number is lost", .hear = durable},
                 {"progress", "a client waits forever", progress}},
      .switches = {"early", "silent", "throws"},
      .without = {sim::FaultKind::kCorrupt, sim::FaultKind::kPause},
      .wipes = 1,
      .settle = Duration::seconds(200),
      .bounds = ProtocolBounds{.crashes = 1, .alarms = 1, .duplicates = 1, .disk_errors = 1},
      .frame_text = [](std::string_view frame) { return "number " + std::string(frame); }};
  if (!validate(protocol).empty() || validate(Protocol{}).empty()) return 1;
  return protocol_main(argc, argv, protocol);
}
