#include "protocol/client/codec.h"

#include <set>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "protocol/env/hash.h"

#include "protocol/client/client.pb.h"
#include "protocol/client/roles.h"

namespace holdfast::protocol_client {
namespace {

using ::testing::HasSubstr;

Payload payload(std::string bytes) {
  return std::make_shared<const std::string>(std::move(bytes));
}

// Returns a frame with these bytes and a valid checksum.
std::string framed(const std::string& bytes) {
  const std::uint64_t sum = hash_bytes(bytes);
  return std::string(reinterpret_cast<const char*>(&sum), sizeof(sum)) + bytes;
}

template <typename Message>
std::string framed(const Message& message) {
  return framed(message.SerializePartialAsString());
}

Request read_back(const Request& request) {
  const auto decoded = decode_request(encode(request));
  EXPECT_TRUE(decoded.has_value()) << (decoded ? "" : decoded.error());
  return decoded ? *decoded : Request{};
}

Response read_back(const Response& response) {
  const auto decoded = decode_response(encode(response));
  EXPECT_TRUE(decoded.has_value()) << (decoded ? "" : decoded.error());
  return decoded ? *decoded : Response{};
}

RC_GTEST_PROP(ClientCodec,
              AnAppendIsReadAsItIsWritten,
              (std::uint64_t id, const std::string& entry, std::uint64_t client)) {
  const auto ms = *rc::gen::inRange<std::int64_t>(1, 1'000'000);
  const IdempotencyKey key{client, id};
  const Request out = read_back({.id = id,
                                 .patience = Duration::milliseconds(ms),
                                 .body = AppendRequest{payload(entry), key}});
  RC_ASSERT(out.id == id);
  RC_ASSERT(out.patience == Duration::milliseconds(ms));
  const auto& append = std::get<AppendRequest>(out.body);
  RC_ASSERT(*append.entry == entry);
  RC_ASSERT(append.key == key);
}

TEST(ClientCodec, RequestsAreReadAsTheyAreWritten) {
  const auto range = std::get<ReadRequest>(
      read_back({.id = 1, .body = ReadRequest{Position{0}, Position::max()}}).body);
  EXPECT_EQ(range.from, Position{0});
  EXPECT_EQ(range.to, Position::max());
  const auto awaiting = std::get<ReadRequest>(
      read_back({.id = 1, .body = ReadRequest{Position{1}, Position{2}, Position{3}}}).body);
  EXPECT_EQ(awaiting.await, Position{3});
  EXPECT_EQ(range.await, std::nullopt);
  const auto open = std::get<ReadRequest>(read_back({.id = 1, .body = ReadRequest{}}).body);
  EXPECT_FALSE(open.from || open.to);
  const auto truncate =
      std::get<TruncateRequest>(read_back({.id = 1, .body = TruncateRequest{Position{7}}}).body);
  EXPECT_EQ(truncate.to, Position{7});
  EXPECT_TRUE(
      std::holds_alternative<StatusRequest>(read_back({.id = 1, .body = StatusRequest{}}).body));
  EXPECT_TRUE(
      std::holds_alternative<CatchupRequest>(read_back({.id = 1, .body = CatchupRequest{}}).body));
  const auto hand_over =
      std::get<HandOverRequest>(read_back({.id = 1, .body = HandOverRequest{NodeId{255}}}).body);
  EXPECT_EQ(hand_over.to, NodeId{255});
}

TEST(ClientCodec, EveryErrorIsReadAsItIsWritten) {
  std::set<std::string_view> names;
  for (int i = 1; i <= static_cast<int>(kLastSentError); ++i) {
    const Failed failed{static_cast<ErrorKind>(i), "why", Position{3}, NodeId{2}};
    EXPECT_EQ(std::get<Failed>(read_back(Response{9, failed}).body), failed);
    EXPECT_TRUE(names.insert(error_name(failed.kind)).second) << "two kinds have one name";
  }
  const Failed bare{ErrorKind::kUnknown, ""};
  EXPECT_EQ(std::get<Failed>(read_back(Response{9, bare}).body), bare);
}

TEST(ClientCodec, AnswersAreReadAsTheyAreWritten) {
  EXPECT_EQ(std::get<Written>(read_back(Response{1, Written{Position{5}}}).body).position,
            Position{5});
  EXPECT_EQ(std::get<CaughtUp>(read_back(Response{1, CaughtUp{}}).body).upto, std::nullopt);
  EXPECT_EQ(std::get<CaughtUp>(read_back(Response{1, CaughtUp{Position{0}}}).body).upto,
            Position{0});
  EXPECT_EQ(std::get<HandedOver>(read_back(Response{1, HandedOver{NodeId{3}}}).body).coordinator,
            NodeId{3});
  const MemberStatus status{.member = NodeId{3},
                            .status = Status::kRecovering,
                            .role = MemberRole::kCoordinator,
                            .begin = Position{4},
                            .end = Position{9},
                            .learned = Position{8},
                            .coordinator = NodeId{255},
                            .incarnation = {65'535},
                            .connected = 2,
                            .uptime = Duration::milliseconds(1'234),
                            .waits_for = "an operator"};
  EXPECT_EQ(std::get<MemberStatus>(read_back(Response{1, status}).body), status);
  const MemberStatus empty{.member = NodeId{1}};
  EXPECT_EQ(std::get<MemberStatus>(read_back(Response{1, empty}).body), empty);
  const Entries entries{
      {{Position{1}, payload("a"), {1, 2}}, {Position{3}, payload(std::string(1'000, '\0')), {}}},
      Position{4}};
  const auto out = std::get<Entries>(read_back(Response{1, entries}).body);
  ASSERT_EQ(out.entries.size(), 2u);
  EXPECT_EQ(*out.entries[1].bytes, std::string(1'000, '\0'));
  EXPECT_EQ(out.entries[0].key, (IdempotencyKey{1, 2}));
  EXPECT_EQ(out.next, Position{4});
}

TEST(ClientCodec, times_and_retention_are_read_as_they_are_written) {
  const Request find = read_back({.id = 1, .body = FindRequest{77}, .forward = true});
  EXPECT_EQ(std::get<FindRequest>(find.body).since_ms, 77u);
  EXPECT_TRUE(find.forward);
  const RetentionRequest wanted{RetentionRequest::Purpose::kHold, 0, std::nullopt, {"r", {5}}, 9};
  const auto got = std::get<RetentionRequest>(read_back({.id = 1, .body = wanted}).body);
  EXPECT_EQ(std::tie(got.purpose, got.age_ms, got.bytes, got.hold, got.now_ms),
            std::tie(wanted.purpose, wanted.age_ms, wanted.bytes, wanted.hold, wanted.now_ms));
  const RetentionReport report{{1, 2, {{"r", {3}}}}, {4}, 5, 6, {7}, 8, true, "r"};
  EXPECT_EQ(std::get<RetentionReport>(read_back(Response{1, report}).body), report);
  EXPECT_EQ(std::get<Found>(read_back(Response{1, Found{{4}}}).body), Found{{4}});
}

TEST(ClientCodec, the_times_of_entries_and_machines_are_read_as_they_are_written) {
  const Response page{1, Entries{{{Position{1}, payload("a"), {}, 99}}, {}}};
  EXPECT_EQ(std::get<Entries>(read_back(page).body).entries[0].time_ms, 99u);
  const MemberStatus status{.member = {1},
                            .version = "0.5.0",
                            .certificate_expires = 5,
                            .clock_ms = 6,
                            .age = Duration::seconds(6),
                            .out_of_touch = true,
                            .unheard = {{2}, {3}}};
  EXPECT_EQ(std::get<MemberStatus>(read_back(Response{1, status}).body), status);
}

TEST(ClientCodec, what_is_said_of_members_is_read_as_it_is_written) {
  using Purpose = ChangeMembersRequest::Purpose;
  const auto change = std::get<ChangeMembersRequest>(
      read_back(Request{.id = 1,
                        .body = ChangeMembersRequest{.version = 0,
                                                     .add = {"a:1", "b:2"},
                                                     .remove = {{3}},
                                                     .moved = ListedClient{{4}, "c:3", "c:4"},
                                                     .purpose = Purpose::kCancel,
                                                     .instead = true,
                                                     .two = true}})
          .body);
  EXPECT_EQ(change.version, 0u);
  EXPECT_EQ(change.add, (std::vector<std::string>{"a:1", "b:2"}));
  EXPECT_EQ(change.remove, std::vector<NodeId>{NodeId{3}});
  EXPECT_EQ(change.moved, (ListedClient{{4}, "c:3", "c:4"}));
  EXPECT_EQ(change.purpose, Purpose::kCancel);
  EXPECT_TRUE(change.instead && change.two);
  EXPECT_TRUE(std::holds_alternative<MembersRequest>(
      read_back(Request{.id = 1, .body = MembersRequest{}}).body));

  const ListOfMembers list{.version = 7,
                           .members = {{{1}, "a:1", "a:2"}, {{200}, "", ""}},
                           .goal = {{{}, "b:1", ""}},
                           .waits_for = "b:1 does not answer",
                           .founders = {{1}, {2}}};
  EXPECT_EQ(std::get<ListOfMembers>(read_back(Response{1, list}).body), list);

  const Failed failed{
      .kind = ErrorKind::kNotCoordinator, .text = "no", .members = {{{1}, "a:1", "a:2"}}};
  EXPECT_EQ(std::get<Failed>(read_back(Response{1, failed}).body), failed);
}

TEST(ClientCodec, EveryChangedByteIsNoticed) {
  const std::string whole = encode(Request{1, Duration::seconds(1), TruncateRequest{Position{7}}});
  for (std::size_t i = 0; i < whole.size(); ++i) {
    std::string changed = whole;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    EXPECT_FALSE(decode_request(changed).has_value()) << "byte " << i;
    EXPECT_FALSE(decode_request(whole.substr(0, i)).has_value()) << "length " << i;
  }
}

// --- invalid messages with a valid checksum

client::Request request_head() {
  client::Request request;
  request.set_id(1);
  request.set_patience_ms(1'000);
  return request;
}

void expect_refused(const client::Request& request, const char* why) {
  const auto decoded = decode_request(framed(request));
  ASSERT_FALSE(decoded.has_value()) << why;
  EXPECT_THAT(decoded.error(), HasSubstr("request"));
}

TEST(ClientCodecRefusal, Requests) {
  EXPECT_THAT(decode_request("short").error(), HasSubstr("shorter than its checksum"));
  EXPECT_THAT(decode_request(framed(std::string("\xff\xff\xff"))).error(),
              HasSubstr("not a Protocol Buffers message"));
  expect_refused(client::Request(), "nothing in it");
  expect_refused(request_head(), "no body");

  client::Request two = request_head();
  two.mutable_status();
  two.mutable_catchup();
  expect_refused(two, "two bodies");

  client::Request impatient = request_head();
  impatient.set_patience_ms(0);
  impatient.mutable_status();
  EXPECT_THAT(decode_request(framed(impatient)).error(), HasSubstr("no deadline"));

  client::Request empty = request_head();
  empty.mutable_append();
  expect_refused(empty, "an append without an entry");

  client::Request far = request_head();
  far.mutable_truncate()->set_to(~std::uint64_t{0});
  expect_refused(far, "the largest number is no position");
  client::Request range = request_head();
  range.mutable_read()->set_to(~std::uint64_t{0});
  expect_refused(range, "nor is it in a range");
  range.mutable_read()->clear_to();
  range.mutable_read()->set_from(~std::uint64_t{0});
  expect_refused(range, "at either end");

  client::Request later = request_head();
  later.mutable_status()->mutable_unknown_fields()->append("\x78\x01");
  expect_refused(later, "a field of a later release");
}

client::Response response_head() {
  client::Response response;
  response.set_id(1);
  return response;
}

void expect_refused(const client::Response& response, const char* why) {
  const auto decoded = decode_response(framed(response));
  ASSERT_FALSE(decoded.has_value()) << why;
  EXPECT_THAT(decoded.error(), HasSubstr("answer"));
}

TEST(ClientCodecRefusal, Responses) {
  expect_refused(client::Response(), "nothing in it");
  expect_refused(response_head(), "no body");

  client::Response two = response_head();
  two.mutable_caught_up();
  two.mutable_written()->set_position(1);
  expect_refused(two, "two bodies");

  for (const std::uint32_t kind : {0u, static_cast<std::uint32_t>(kLastSentError) + 1}) {
    client::Response failed = response_head();
    failed.mutable_failed()->set_kind(kind);
    failed.mutable_failed()->set_text("");
    expect_refused(failed, "no kind that is ever sent");
  }
  client::Response redirect = response_head();
  redirect.mutable_failed()->set_kind(1);
  redirect.mutable_failed()->set_text("");
  redirect.mutable_failed()->set_coordinator(256);
  expect_refused(redirect, "256 is no member");

  client::Response entries = response_head();
  entries.mutable_entries()->set_run("\xff");
  expect_refused(entries, "a run that is cut short");
}

TEST(ClientCodecRefusal, StatusOutOfBounds) {
  client::Response sound;
  ASSERT_TRUE(sound.ParseFromString(
      encode(Response{1, MemberStatus{.member = NodeId{1}}}).substr(sizeof(std::uint64_t))));
  const auto refused_with = [&](auto change) {
    client::Response response = sound;
    change(*response.mutable_status());
    expect_refused(response, "out of bounds");
  };
  using M = client::MemberStatus;
  refused_with([](M& m) { m.set_member(256); });
  refused_with([](M& m) { m.set_status(5); });
  refused_with([](M& m) { m.set_status(0); });
  refused_with([](M& m) { m.set_role(3); });
  refused_with([](M& m) { m.set_incarnation(65'536); });
  refused_with([](M& m) { m.set_coordinator(0); });
  refused_with([](M& m) { m.set_end(~std::uint64_t{0}); });
  refused_with([](M& m) { m.clear_begin(); });
  refused_with([](M& m) { m.set_waits_for(std::string(5'000, 'x')); });
}

// For any bytes with a valid checksum, the decoders return a message or an error, and never abort.
RC_GTEST_PROP(ClientCodecRefusal, Garbage, (const std::string& bytes)) {
  const std::string frame = framed(bytes);
  const auto request = decode_request(frame);
  const auto response = decode_response(frame);
  if (!request) RC_ASSERT(!request.error().empty());
  if (!response) RC_ASSERT(!response.error().empty());
}

// The decoder also survives a valid message in which one byte was changed.
RC_GTEST_PROP(ClientCodecRefusal, DamagedFrames, (std::uint8_t flip)) {
  const Entries entries{{{Position{1}, payload("entry"), {1, 2}}}, Position{4}};
  std::string bytes = encode(Response{1, entries}).substr(sizeof(std::uint64_t));
  const auto at = *rc::gen::inRange<std::size_t>(0, bytes.size());
  bytes[at] = static_cast<char>(bytes[at] ^ flip);
  const auto response = decode_response(framed(bytes));
  if (!response) RC_ASSERT(!response.error().empty());
}

TEST(ClientCodec, LinksAndBeforeWriteAreReadAsTheyAreWritten) {
  const MemberStatus status{
      .member = {1},
      .links = {{{2}, Duration::microseconds(350)},
                {{3}, Duration::milliseconds(80), 5000, Duration::seconds(2)}}};
  EXPECT_EQ(std::get<MemberStatus>(read_back(Response{1, status}).body), status);
  const Request asks{.body = StatusRequest{.before_write = true}};
  EXPECT_TRUE(std::get<StatusRequest>(read_back(asks).body).before_write);
  EXPECT_FALSE(decode_response(kProgressFrame).has_value());
}

TEST(ClientCodec, RevocationsReadersAndFilesAreReadAsTheyAreWritten) {
  const RoleTable roles{{"read", {"audit"}}};
  const RetentionReport report{.access = {.roles = roles, .revoked = {{"key", "shop"}}}};
  EXPECT_EQ(std::get<RetentionReport>(read_back(Response{1, report}).body), report);
  Branch branch{.gone = {{"db4:7001", Duration::seconds(5)}}};
  branch.readers = {{"audit", "app:4000", Position{7}, Duration::seconds(1)}};
  branch.reader_count = 1;
  branch.files = {{{"log.level", 3}}, {"log.level"}, "key", 4, 5};
  EXPECT_EQ(std::get<Branch>(read_back(Response{1, branch}).body), branch);
  const Request forwarded{.body = StatusRequest{},
                          .peer = std::make_shared<const Peer>(Peer{.key = "key"})};
  EXPECT_EQ(read_back(forwarded).client_key, "key");
}

TEST(ClientVersions, OnlyAFinishCarriesAFormat) {
  using Purpose = ChangeMembersRequest::Purpose;
  const auto sent = [](Purpose purpose, std::uint32_t format) {
    const Request request{.body = ChangeMembersRequest{.purpose = purpose, .format = format}};
    client::Request message;
    EXPECT_TRUE(message.ParseFromString(encode(request).substr(sizeof(std::uint64_t))));
    return message.change_members();
  };
  EXPECT_EQ(sent(Purpose::kFinishUpgrade, kFormat4).format(), kFormat4);
  EXPECT_EQ(sent(Purpose::kFinishUpgrade, kFormat5).format(), kFormat5);
  EXPECT_FALSE(sent(Purpose::kChange, kFormat5).has_format());
}

TEST(ClientVersions, AListSaysItsFormatAlsoBeforeTheMigration) {
  for (const std::uint32_t format : {kUnstatedFormat, kFormat4, kFormat5}) {
    const ListOfMembers list{.format = format};
    EXPECT_EQ(std::get<ListOfMembers>(read_back(Response{1, list}).body), list);
  }
  client::Response unstated = response_head();
  unstated.mutable_member_list()->set_version(1);
  EXPECT_EQ(std::get<ListOfMembers>(decode_response(framed(unstated))->body).format,
            kUnstatedFormat);
}

TEST(ClientVersions, OnlyAReaderTellsOfABackupAndNotToThePreviousRelease) {
  const Request told{.patience = Duration::seconds(1),
                     .body = StatusRequest{.backed_up = Position{}}};
  EXPECT_EQ(std::get<StatusRequest>(decode_request(encode(told))->body).backed_up, Position{});
  EXPECT_EQ(role_for(told), Role::kRead);
  EXPECT_TRUE(too_new_for(kClientVersionMin, told).has_value());
  EXPECT_FALSE(too_new_for(kClientVersion, told).has_value());
}

TEST(ClientVersions, ThePreviousReleaseGetsNoFieldThatItWouldRefuse) {
  const auto for_previous = [](const Response& response) {
    return decode_response(encode(response, kClientVersionMin))->body;
  };
  const MemberStatus status{.member = {1},
                            .refuses_clients = "why",
                            .log_disk_bytes = 4096,
                            .last_backup = LastBackup{Position{7}, Duration::seconds(1)}};
  EXPECT_EQ(std::get<MemberStatus>(read_back(Response{1, status}).body), status);
  EXPECT_EQ(std::get<MemberStatus>(for_previous({1, status})), MemberStatus{.member = {1}});
  const Failed lost{.kind = ErrorKind::kTruncated, .gap = Interval{Position{3}, Position{5}}};
  EXPECT_EQ(std::get<Failed>(for_previous({1, lost})), Failed{.kind = ErrorKind::kBadRange});
  const Failed silent{.kind = ErrorKind::kNewcomerWaits, .cause = ErrorCause::kMachineSilent};
  EXPECT_EQ(std::get<Failed>(read_back(Response{1, silent}).body), silent);
  EXPECT_EQ(std::get<Failed>(for_previous({1, silent})), Failed{.kind = silent.kind});
  const Appended refused{{{Position{0}, std::make_shared<const Failed>(silent)}}};
  EXPECT_EQ(std::get<Appended>(for_previous({1, refused})).outcomes.at(0).failed->cause,
            ErrorCause::kNone);
  const Branch listener{.is_listener = true};
  EXPECT_TRUE(std::get<Branch>(read_back(Response{1, listener}).body).is_listener);
  EXPECT_FALSE(std::get<Branch>(for_previous({1, listener})).is_listener);
}

}  // namespace
}  // namespace holdfast::protocol_client
