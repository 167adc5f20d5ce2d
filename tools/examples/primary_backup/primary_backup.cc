// A register with a primary and a backup, under holdfast's faults and in its model checker.
//
//   primary_backup run                        1000 seeds
//   primary_backup explore                    every schedule within the bounds below
//   primary_backup run --with early_answer    finds a planted bug; so does explore
//
// Node 1 numbers the writes, saves each, copies it to node 2, and acknowledges it when node 2 has
// saved it too.  Either node answers reads.

#include <cstdint>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include <holdfast/testing/protocol.h>

namespace {

using holdfast::Duration;
using holdfast::Frame;
using holdfast::NodeId;
using holdfast::testing::JudgeMemory;
using holdfast::testing::NodeContext;
using holdfast::testing::Observation;

constexpr NodeId kPrimary{1};
constexpr NodeId kBackup{2};

// A record has the same form on the disk and in frames: "3 17" is version 3, with the value 17.
struct Record {
  std::int64_t version = 0;
  std::int64_t value = 0;

  static Record parse(const std::string& bytes) {
    Record record;
    std::istringstream(bytes) >> record.version >> record.value;
    return record;
  }

  std::string bytes() const { return std::to_string(version) + " " + std::to_string(value); }
};

class Replica final : public holdfast::testing::ProtocolProcess {
 public:
  explicit Replica(NodeContext& context)
      : context_(context),
        record_(Record::parse(context.saved())),
        newest_(record_.version) {}

  void start() override { copy(); }

  void on_request(std::string_view name, std::int64_t number) override {
    if (name == "write") {
      context_.save(Record{++newest_, number}.bytes());
    } else {
      context_.emit("returned", {record_.version, record_.value});
    }
  }

  void on_saved(const std::string& bytes) override {
    if (Record::parse(bytes).version <= record_.version) return;
    record_ = Record::parse(bytes);
    context_.self() == kPrimary ? copy() : context_.send(kPrimary, bytes);
  }

  // The backup gets copies, and the primary gets them back as answers.
  void on_frame(const Frame& frame) override {
    const Record record = Record::parse(*frame);
    if (context_.self() == kPrimary) {
      if (record.version <= acknowledged_) return;
      acknowledged_ = record.version;
      context_.emit("acknowledged", {record.version, record.value});
    } else if (record.version > newest_) {
      newest_ = record.version;
      context_.save(*frame);
      // The planted bug: the copy is in use before the disk has it.
      if (context_.has("early_answer")) on_saved(*frame);
    } else if (record.version <= record_.version) {
      context_.send(kPrimary, record_.bytes());
    }
  }

  void on_alarm() override { copy(); }

  std::int64_t version() const { return record_.version; }

  std::optional<std::string> digest() const override {
    return record_.bytes() + " " + std::to_string(newest_) + " " + std::to_string(acknowledged_);
  }

 private:
  // Sends the record to the backup, and repeats that until the backup has answered.
  void copy() {
    if (context_.self() != kPrimary || record_.version <= acknowledged_) return;
    context_.send(kBackup, record_.bytes());
    holdfast::Clock& clock = context_.ports().clock;
    clock.set_alarm(clock.now() + Duration::milliseconds(200));
  }

  NodeContext& context_;
  // `record_` is the last record that was saved, and `newest_` the highest version given to the
  // disk.
  Record record_;
  std::int64_t newest_;
  std::int64_t acknowledged_ = 0;
};

std::string nothing_lost(JudgeMemory& memory, const Observation& seen) {
  if (seen.what != "acknowledged" && seen.what != "returned") return "";
  const std::int64_t version = seen.values[0];
  const std::int64_t highest = memory.get("acknowledged");
  if (seen.what == "acknowledged" && version > highest) memory.set("acknowledged", version);
  if (seen.what == "acknowledged" || version >= highest) return "";
  return "a read returns version " + std::to_string(version) + " after version " +
         std::to_string(highest) + " was acknowledged";
}

std::string progress(JudgeMemory& memory, const Observation& seen) {
  if (seen.what == "healed") memory.set("healed", 1);
  if (memory.get("healed") == 0) return "";
  if (seen.what == "write") memory.set("waiting", seen.values[0]);
  if (seen.what == "acknowledged" && seen.values[1] == memory.get("waiting"))
    memory.set("waiting", 0);
  const bool stuck = seen.what == "ended" && memory.get("waiting") != 0;
  return stuck ? "the last write was never acknowledged" : "";
}

}  // namespace

int main(int argc, char** argv) {
  holdfast::testing::Protocol protocol{
      .name = "primary_backup",
      .nodes = 2,
      .make = [](NodeContext& context) { return std::make_unique<Replica>(context); },
      .requests = {{.name = "write", .nodes = {1}, .explored = 2}, {.name = "read"}},
      .judges = {{.name = "nothing_lost",
                  .impact = "a write that was acknowledged is gone",
                  .check = nothing_lost},
                 {.name = "progress",
                  .impact = "clients wait forever although all is well",
                  .check = progress}},
      .switches = {"early_answer"},
      .bounds = {.crashes = 2, .alarms = 1, .duplicates = 1},
  };
  protocol.eventually<Replica>("copies_agree", [](const std::vector<const Replica*>& nodes) {
    return nodes[0]->version() == nodes[1]->version() ? "" : "the backup lags behind";
  });
  return holdfast::testing::protocol_main(argc, argv, protocol);
}
