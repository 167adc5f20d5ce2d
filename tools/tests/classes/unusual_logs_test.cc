// Tests a service on logs that no seed produces: after a rescue, or with entries of other programs.

#include <functional>

#include <gtest/gtest.h>

#include "protocol/service/replicator.h"

#include "tools/testing/gtest.h"

namespace holdfast::testing {
namespace {

using protocol_service::ServiceRecord;

struct Text {
  std::string text;

  std::string apply(const Command& command) { return text += command.bytes; }

  std::string query(std::string_view) const { return text; }

  void save(Sink& out) const { out.write(text); }

  void restore(Source& in) { in.read(text); }
};

class Forger : public StateMachine {
 public:
  explicit Forger(Host& host, const protocol_service::ReplicatorSettings& settings = {})
      : host_(host),
        service_(host, service_type<Text>(), settings, nullptr) {}

  void run() override { service_.run(); }

  void lead() override { service_.lead(); }

  Position append_entry(Payload entry) {
    return host_.log().current_writer().append(entry).position;
  }

  Position append_entry(const ServiceRecord& record) {
    return append_entry(encode_service_record(record));
  }

  void command(std::string_view bytes) { append_entry({ServiceRecord::Kind::kCommand, bytes}); }

  void truncate(Position to) { maybe(host_.log().current_writer().truncate(to).ok()); }

  // Appends a snapshot of `text` that does not match the commands in the log, without its first
  // `lost_pieces` pieces.  Returns the position of the record that starts the snapshot.
  Position snapshot(const std::string& text, std::size_t lost_pieces = 0) {
    protocol_service::ServiceState state(service_type<Text>(), {});
    protocol_service::Spool spool;
    protocol_service::SpoolSink sink(spool, 2, 2);
    maybe(state.reset() && state.apply({ServiceRecord::Kind::kCommand, text}, Position{1}, 0) &&
          state.save(&sink));
    sink.finish();
    const Position mark = append_entry({ServiceRecord::Kind::kMark});
    for (std::size_t i = lost_pieces; i < spool.pieces(); ++i)
      append_entry({ServiceRecord::Kind::kPiece, spool.get(i)});
    append_entry({.kind = ServiceRecord::Kind::kEnd,
                  .mark = mark,
                  .size = spool.sum().size,
                  .checksum = spool.sum().checksum,
                  .history = 77});
    return mark;
  }

  std::optional<std::string> text() {
    const auto answered = service_.query({}, host_.scheduler().now() + Duration::seconds(1));
    return answered ? std::optional(answered->answer) : std::nullopt;
  }

 private:
  Host& host_;
  protocol_service::Replicator service_;
};

// This Forger takes no automatic snapshots.  So a member cannot replace a forged snapshot with one
// of its in-memory state, just as in a cluster rebuilt by `holdfast rescue`.
struct ForgerWithoutSnapshots final : Forger {
  explicit ForgerWithoutSnapshots(Host& host) : Forger(host, {.is_automatic = false}) {}
};

// Lets the coordinator forge its log, restarts all members, and expects each to have the state
// `text`.
template <typename Machine = Forger>
Result play_forged(const std::function<void(Forger&)>& forge, const std::string& text) {
  Simulation<Machine> forged("forged");
  forged.call("forge", To::kCoordinator, [&](Forger& forger, Call&) { forge(forger); });
  forged.read("get", [](Forger& forger, Call& call) { call.returns(forger.text()); });
  forged.check({"has_text", "", [&](const History& history) -> std::optional<Objection> {
                  for (const Call& call : history) {
                    if (call.outcome == Outcome::kOk && call.output != text)
                      return Objection{"a member has " + call.output};
                  }
                  return std::nullopt;
                }});
  return play_lines(forged,
                    {"operation ask at=600ms node=1 call=forge arg=1",
                     "operation ask at=900ms node=1 call=get key=a arg=1",
                     "fault restart at=1s for=10ms target=1",
                     "fault restart at=1s for=10ms target=2",
                     "fault restart at=1s for=10ms target=3"});
}

TEST(UnusualLogs, ASnapshotWinsOverCommandsThatARescueHasThinnedOut) {
  const auto forge = [](Forger& log) {
    log.command("a");
    log.snapshot("ab");
    log.command("c");
  };
  EXPECT_TRUE(holds(play_forged(forge, "abc")));
}

TEST(UnusualLogs, ASnapshotThatLacksAPieceIsPassedOver) {
  const auto forge = [](Forger& log) {
    log.command("a");
    log.snapshot("wrong", 1);
    log.command("c");
  };
  EXPECT_TRUE(holds(play_forged(forge, "ac")));
}

TEST(UnusualLogs, TheMembersStopIfTheOnlySnapshotLacksAPiece) {
  const auto forge = [](Forger& log) {
    log.command("a");
    log.truncate(log.snapshot("a", 1));
  };
  EXPECT_THAT(play_forged<ForgerWithoutSnapshots>(forge, "a").text,
              ::testing::HasSubstr("has no whole snapshot"));
}

TEST(UnusualLogs, TheCoordinatorReplacesASnapshotThatWasTruncated) {
  const auto forge = [](Forger& log) {
    log.command("a");
    const Position next = log.append_entry(std::make_shared<const std::string>("plain"));
    maybe(log.text().has_value());
    log.truncate(next);
  };
  EXPECT_TRUE(holds(play_forged(forge, "a")));
}

TEST(UnusualLogs, APlainAppendIsPassedOver) {
  const auto forge = [](Forger& log) {
    log.append_entry(std::make_shared<const std::string>("plain"));
    log.command("a");
  };
  EXPECT_TRUE(holds(play_forged(forge, "a")));
}

TEST(UnusualLogs, AnEntryOfANewerFormatStopsTheMember) {
  const auto forge = [](Forger& log) { log.append_entry({static_cast<ServiceRecord::Kind>(6)}); };
  EXPECT_THAT(play_forged(forge, "").text, ::testing::HasSubstr("this release does not know"));
}

}  // namespace
}  // namespace holdfast::testing
