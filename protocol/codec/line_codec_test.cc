// Tests that the messages to and from machines without a vote survive encoding and decoding.

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "protocol/codec/arbitrary.h"
#include "protocol/codec/codec.h"

namespace holdfast::codec {
namespace {

MemberListPtr pick_list() {
  if (pick_bool()) return {};
  MemberList list{.version = pick_number() | 1, .founders = pick_number()};
  list.members.push_back({.id = pick_member(),
                          .first_life = pick_incarnation(),
                          .directory = {pick_number()},
                          .address = *rc::gen::arbitrary<std::string>(),
                          .client_address = {},
                          .grpc_address = *rc::gen::arbitrary<std::string>()});
  list.goal.push_back({.id = pick_member()});
  if (list.version > 1 && pick_bool()) {
    list.retention_changes = list.version - 1;
    list.retention = {pick_number(), pick_number(), {{"a", pick_position()}, {"b", {}}}};
  }
  if (pick_bool()) {
    const std::string name = *rc::gen::arbitrary<std::string>();
    list.format = kFormat4;
    list.access.roles["append"] = {};
    list.access.roles["read"] = {name, "*"};
    list.access.owners["a"] = name;
    list.access.authors["roles"] = {name, pick_number()};
  }
  return MemberListPtr(std::move(list));
}

LineBody pick_line_body(std::size_t kind) {
  switch (kind) {
    case 0:
      return FeedRequest{{pick_number()},
                         pick_position(),
                         pick_bool(),
                         *rc::gen::arbitrary<std::string>(),
                         *rc::gen::arbitrary<std::string>(),
                         *rc::gen::arbitrary<std::string>(),
                         pick_number() % FetchRequest::kBytesMax,
                         pick_bool(),
                         pick_number()};
    case 1:
      if (pick_bool()) {
        return FeedReply{.refusal = FeedRefusal::kFull,
                         .learned = {},
                         .others = *rc::gen::arbitrary<std::vector<std::string>>()};
      }
      return FeedReply{.refusal = FeedRefusal::kNone,
                       .learned = pick_fetch_reply(),
                       .path = {{pick_number()}, {pick_number()}},
                       .age = Duration::milliseconds(7)};
    case 2:
      return StandingRequest{pick_bool() ? NodeId{} : pick_member()};
    case 4:
      return BarrierRequest{};
    case 5:
      return BarrierReply{pick_bool(), pick_bool() ? std::nullopt : std::optional(pick_position())};
    default:
      return StandingReply{.id = pick_bool() ? NodeId{} : pick_member(),
                           .status = pick_status(),
                           .directory = {pick_number()},
                           .missing = pick_position(),
                           .client_address = *rc::gen::arbitrary<std::string>(),
                           .http_address = *rc::gen::arbitrary<std::string>()};
  }
}

RC_GTEST_PROP(LineCodec, every_message_comes_back_whole, ()) {
  Codec codec;
  for (std::size_t kind = 0; kind < std::variant_size_v<LineBody>; ++kind) {
    const LineMessage message{.cluster = pick_number(),
                              .log = pick_number(),
                              .founders = pick_number(),
                              .chosen = {{pick_number()}, pick_position()},
                              .version = pick_number(),
                              .list = pick_list(),
                              .body = pick_line_body(kind)};
    RC_ASSERT(message.body.index() == kind);
    const Frame frame = codec.encode(message);
    const auto read = codec.decode_line(*frame);
    if (!read) RC_FAIL(read.error().text);
    RC_ASSERT(read->list == message.list);
    RC_ASSERT(read->chosen == message.chosen);
    RC_ASSERT(*codec.encode(*read) == *frame);
    // The decoder for frames between members must refuse this frame.
    RC_ASSERT(!codec.decode(*frame));
  }
}

TEST(LineCodec, what_is_damaged_or_says_nothing_is_refused) {
  Codec codec;
  std::string bytes = *codec.encode(LineMessage{.cluster = 1, .log = 1, .body = StandingRequest{}});
  EXPECT_TRUE(codec.decode_line(bytes));
  bytes.back() = static_cast<char>(bytes.back() ^ 1);
  EXPECT_EQ(codec.decode_line(bytes).error().text, "frame does not match its checksum");
  EXPECT_FALSE(codec.decode_line(""));
}

}  // namespace
}  // namespace holdfast::codec
