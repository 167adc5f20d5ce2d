#include "tools/holdfast-sim/base/event_text.h"

#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/model/non_voter_messages.h"
#include "protocol/model/text.h"

#include "sim/network/sim_non_voter_network.h"

namespace holdfast::tools {
namespace {

using testing::HasSubstr;

TEST(EventText, NamesEveryWord) {
  const Value value = Value::append(std::make_shared<const std::string>("x"), {});
  const std::uint64_t words[] = {
      17, Ballot::of(3, 0, NodeId{2}).value, event_flags(value, true), 0x5d0e0c1a00000000};
  EXPECT_EQ(words_text(EventKind::kAccepted, words),
            "position 17, ballot 3.0.2, append 5d0e0c1a, learned");
  const std::uint64_t promise[] = {kNoPosition, 5};
  EXPECT_EQ(words_text(EventKind::kPromised, promise), "position none, ballot 5");
}

TEST(EventText, NamesTheMembersOfAList) {
  const std::uint64_t words[] = {2, 0x5d0e0c1a00000000, 0b1010, 1, 0, std::uint64_t{1} << 63};
  EXPECT_EQ(words_text(EventKind::kMembersChanged, words),
            "version 2, digest 5d0e0c1a, ids 1 3 64 255");
}

TEST(EventText, ShowsWhatDoesNotFit) {
  const std::uint64_t words[] = {1, 2, 3};
  EXPECT_EQ(words_text(EventKind::kElectCalled, words), "op 1, 2, 3");
  EXPECT_EQ(words_text(static_cast<EventKind>(999), words), "1, 2, 3");
}

TEST(EventText, DecodesFrames) {
  Codec codec;
  Envelope envelope;
  envelope.sender = NodeId{2};
  envelope.request = RequestId{41};
  envelope.body = WriteRequest{
      .ballot = Ballot::of(3, 0, NodeId{2}), .position = {17}, .value = Value::truncate({9})};
  EXPECT_EQ(frame_text(codec, *codec.encode(envelope)),
            "write? ballot 3.0.2, position 17, truncate to 9, request 41");
  EXPECT_THAT(frame_text(codec, "damaged frame"), HasSubstr("13 bytes: "));
}

TEST(EventText, has_what_is_said_on_lines) {
  class Outbox : public Network {
   public:
    void send(NodeId, Frame frame) override { sent = std::move(frame); }

    Frame sent;
  };

  Codec codec;
  Outbox outbox;
  sim::SimNonVoterNetwork lines(outbox, {1}, 1);
  lines.call({1}, "2");
  const MemberListPtr list(MemberList{.version = 3, .members = {{.id = {1}}, {.id = {4}}}});
  lines.send({1}, codec.encode(LineMessage{.list = list, .body = StandingRequest{.id = {4}}}));
  EXPECT_EQ(frame_text(codec, *outbox.sent),
            "on a listener's connection: standing? to join as 4, list 3: 1 4");
  lines.send({1}, codec.encode(LineMessage{.body = FeedReply{.refusal = FeedRefusal::kFull}}));
  EXPECT_EQ(frame_text(codec, *outbox.sent), "on a listener's connection: feed! no: full");
}

TEST(EventText, KnowsWhatAnEventIsAbout) {
  const std::uint64_t vote[] = {17, 5, 0, 0};
  EXPECT_EQ(topic_of(EventKind::kAccepted, vote),
            (Topic{.positions = Interval{{17}, {17}}, .ballot = Ballot{5}}));
  const std::uint64_t promise[] = {kNoPosition, 5};
  EXPECT_EQ(topic_of(EventKind::kPromised, promise), (Topic{.ballot = Ballot{5}}));
  const std::uint64_t range[] = {3, 9};
  EXPECT_EQ(topic_of(EventKind::kCatchingUp, range), (Topic{.positions = Interval{{3}, {9}}}));
  const std::uint64_t empty[] = {9, 3};
  EXPECT_EQ(topic_of(EventKind::kCatchingUp, empty), Topic{});
  // The topic of an event is the log positions and the ballot that it concerns.  A call of truncate
  // has none: its argument, 9, is only the first position to keep.
  const std::uint64_t truncate[] = {1, 9};
  EXPECT_EQ(topic_of(EventKind::kTruncateCalled, truncate), Topic{});
}

TEST(EventText, KnowsWhatAFrameIsAbout) {
  Codec codec;
  const auto subject = [&](Message body) {
    Envelope envelope;
    envelope.sender = NodeId{2};
    envelope.body = std::move(body);
    return topic_of(codec, *codec.encode(envelope));
  };
  const Ballot ballot = Ballot::of(3, 0, NodeId{2});
  EXPECT_EQ(subject(WriteRequest{.ballot = ballot, .position = {17}, .value = Value::nop()}),
            (Topic{.positions = Interval{{17}, {17}}, .ballot = ballot}));
  EXPECT_EQ(subject(PromiseRequest{.ballot = ballot}), (Topic{.ballot = ballot}));
  EXPECT_EQ(subject(FetchRequest{.from = {3}, .to = {9}}),
            (Topic{.positions = Interval{{3}, {9}}}));
  EXPECT_EQ(subject(RecoverRequest{}), Topic{});
  EXPECT_EQ(topic_of(codec, "damaged frame"), Topic{});
}

TEST(EventText, ReadsTheBallotsItWrites) {
  for (const Ballot ballot : {Ballot{0},
                              Ballot{41},
                              Ballot::of(3, 0, NodeId{1}),
                              Ballot::of(Ballot::kRoundMax, 65535, NodeId{255})}) {
    EXPECT_EQ(parse_ballot(ballot_text(ballot)), ballot) << ballot.value;
  }
  for (const char* wrong : {"", "x", "3.0", "3.0.", "3..1", "3.65536.1", "3.0.256", "3.0.1.2"})
    EXPECT_EQ(parse_ballot(wrong), std::nullopt) << wrong;
}

}  // namespace
}  // namespace holdfast::tools
