#include "tools/holdfast-sim/base/service_text.h"

#include <memory>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/client/codec.h"
#include "protocol/fiber/manual_clock.h"
#include "protocol/link/hello.h"
#include "protocol/model/text.h"

#include "sim/network/step_loop.h"
#include "sim/network/streams.h"

#include "scenarios/cluster/certificates.h"
#include "tools/holdfast-sim/base/event_text.h"

namespace holdfast::tools {
namespace {

namespace calls = protocol_client;

class ServiceText : public testing::Test, private Network {
 protected:
  using Certificate = scenarios::Certificate;

  ServiceText() {
    callee_.listen(kLimits, [](const protocol_link::ConnectionPtr&) {});
  }

  // Returns the frame that carries `payload` on a new connection.
  std::string frame_of(std::string payload, Certificate caller = Certificate::kOperator) {
    const auto connection = caller_.dial(NodeId{2}, kLimits, {}, static_cast<std::uint8_t>(caller));
    callee_.hear(std::exchange(sent_, nullptr));
    caller_.hear(std::exchange(sent_, nullptr));
    connection->send(std::make_shared<const std::string>(std::move(payload)));
    return *sent_;
  }

  std::string text_of(std::string payload, Certificate caller = Certificate::kOperator) {
    return frame_text(codec, frame_of(std::move(payload), caller));
  }

  std::string asked(decltype(calls::Request::body) body) {
    const std::string text = text_of(encode(calls::Request{.id = 1, .body = std::move(body)}));
    return text.substr(0, text.find(", by an operator, timeout 10s ("));
  }

  std::string answered(decltype(calls::Response::body) body) {
    const std::string text = text_of(encode(calls::Response{.id = 1, .body = std::move(body)}));
    return text.substr(0, text.find(" (connection "));
  }

  Codec codec;

 private:
  static constexpr protocol_link::Connection::Limits kLimits{.frame_bytes_max = 1000,
                                                             .queue_bytes_max = 1000};

  void send(NodeId, Frame frame) override { sent_ = std::move(frame); }

  ManualClock clock_;
  sim::StepLoop loop_{clock_};
  sim::Streams caller_{*this, loop_, NodeId{4}, 3};
  sim::Streams callee_{*this, loop_, NodeId{2}, 1};
  Frame sent_;
};

TEST_F(ServiceText, NamesHandshakes) {
  using protocol_link::Hello;
  using protocol_link::Welcome;
  EXPECT_EQ(text_of(encode(Hello{.version_max = 6, .sender = {1}, .receiver = {2}})),
            "hello: from member 1 to member 2, versions 5 to 6 (connection 1)");
  EXPECT_EQ(text_of(encode(Hello{.party = protocol_link::Party::kClient, .version_max = 7})),
            "hello: from a client to any machine, versions 5 to 7 (connection 2)");
  EXPECT_EQ(text_of(encode(Welcome{.version = 3, .challenge = 0x5d0e0c1a00000000})),
            "welcome: version 3, challenge 5d0e0c1a (connection 3)");
  EXPECT_EQ(text_of(protocol_link::encode_proof(0x5d0e0c1a00000000)),
            "proof: repeats challenge 5d0e0c1a (connection 4)");
  EXPECT_EQ(text_of(encode(Welcome{.verdict = protocol_link::Verdict::kFull})),
            "connection refused: too many connections (connection 5)");
}

TEST_F(ServiceText, TellsAForwardedWriteFromThatOfAClient) {
  const calls::AppendRequest append{std::make_shared<const std::string>("hello"), {4, 11}};
  const std::string value = hash_text(Value::append(append.entry, append.key).digest());
  calls::Request request{.id = 7, .patience = Duration::milliseconds(375), .body = append};
  EXPECT_EQ(text_of(encode(request), Certificate::kMember),
            "forwarded request: append " + value +
                ", 5 bytes, key 4.11, timeout 375ms (connection 1, request 7)");
  request.forward = true;
  EXPECT_EQ(text_of(encode(request), Certificate::kWriter),
            "request: append " + value +
                ", 5 bytes, key 4.11, by a writer, may be forwarded, timeout 375ms (connection 2, "
                "request 7)");
}

TEST_F(ServiceText, NamesEveryRequest) {
  using Purpose = calls::RetentionRequest::Purpose;
  EXPECT_EQ(asked(calls::ReadRequest{}), "request: read from the beginning");
  EXPECT_EQ(asked(calls::ReadRequest{Position{3}, Position{9}, Position{4}}),
            "request: read from 3 to 9, waits for position 4");
  EXPECT_EQ(asked(calls::TruncateRequest{{9}}), "request: truncate to 9");
  EXPECT_EQ(asked(calls::StatusRequest{}), "request: status");
  EXPECT_EQ(asked(calls::CatchupRequest{}), "request: catch up");
  EXPECT_EQ(asked(calls::HandOverRequest{{3}}), "request: hand over to member 3");
  EXPECT_EQ(asked(calls::MembersRequest{}), "request: list the members");
  EXPECT_EQ(asked(calls::ChangeMembersRequest{.version = 2, .add = {"d:1"}, .remove = {NodeId{3}}}),
            "request: change the members, add d:1, remove 3, only at version 2");
  EXPECT_EQ(asked(calls::ListenersRequest{}), "request: list the listeners");
  EXPECT_EQ(asked(calls::KickListenerRequest{"d:1"}), "request: disconnect the listener d:1");
  EXPECT_EQ(asked(calls::ResetUpstreamsRequest{}), "request: allow any upstream");
  EXPECT_EQ(asked(calls::FindRequest{12}), "request: find the first entry since Unix time 12 ms");
  EXPECT_EQ(asked(calls::RetentionRequest{.purpose = Purpose::kSet, .age_ms = 1000, .bytes = 0}),
            "request: set the retention, age limit 1000 ms, no size limit");
  EXPECT_EQ(asked(calls::RetentionRequest{.purpose = Purpose::kHold, .hold = {"backup", {5}}}),
            "request: set the hold \"backup\" from position 5");
}

TEST_F(ServiceText, NamesEveryAnswer) {
  const auto bytes = std::make_shared<const std::string>("x");
  EXPECT_EQ(answered(calls::Written{{17}}), "answer: written at position 17");
  EXPECT_EQ(answered(calls::Entries{
                .entries = {{.position = {3}, .bytes = bytes}, {.position = {5}, .bytes = bytes}},
                .next = Position{6}}),
            "answer: 2 entries, from position 3 to 5, more from 6");
  EXPECT_EQ(answered(calls::MemberStatus{
                .member = {2}, .status = Status::kVoting, .coordinator = NodeId{3}}),
            "answer: member 2 is VOTING, coordinator 3, begin 0");
  EXPECT_EQ(answered(calls::CaughtUp{Position{8}}), "answer: caught up to position 8");
  EXPECT_EQ(answered(calls::HandedOver{{3}}), "answer: handed over, coordinator 3");
  EXPECT_EQ(answered(calls::ListOfMembers{.version = 2,
                                          .members = {{.id = {1}}, {.id = {2}}},
                                          .goal = {{.id = {1}}, {.address = "d:1"}}}),
            "answer: members 1 2, version 2, changing to 1 d:1");
  EXPECT_EQ(answered(calls::Branch{.upstream = "a:1", .places = 4}),
            "answer: learns from a:1, has 0 of at most 4 listeners");
  EXPECT_EQ(answered(calls::Found{{4}}), "answer: found position 4");
  EXPECT_EQ(answered(calls::RetentionReport{.retention = {.bytes = 100}, .keep_from = {5}}),
            "answer: retention keeps from position 5, no age limit, size limit 100 bytes");
}

TEST_F(ServiceText, EscapesTheTextOfAnError) {
  EXPECT_EQ(answered(calls::Failed{.kind = calls::ErrorKind::kNotCoordinator,
                                   .text = "nothing written\n\x1b[2J",
                                   .coordinator = NodeId{3}}),
            R"(error: not_coordinator, coordinator 3, "nothing written\n\x1b[2J")");
}

TEST_F(ServiceText, KnowsThePositionOfAnAnswer) {
  EXPECT_EQ(topic_of(codec, frame_of(encode(calls::Response{1, calls::Written{{17}}}))),
            (Topic{.positions = Interval{{17}, {17}}}));
}

TEST_F(ServiceText, LeavesTheFramesOfMembersAsTheyAre) {
  Envelope envelope;
  envelope.sender = NodeId{2};
  envelope.body = FetchRequest{.from = {3}, .to = {9}};
  EXPECT_EQ(text_of(*codec.encode(envelope)), "fetch? from 3, to 9");
  EXPECT_THAT(text_of("damaged frame"), testing::StartsWith("13 bytes: "));
}

}  // namespace
}  // namespace holdfast::tools
