#include <array>
#include <list>
#include <map>
#include <set>
#include <stdexcept>
#include <unordered_map>  // lint: allow(unordered) users' states may have one

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "protocol/service/reports.h"
#include "protocol/service/service_state.h"

namespace holdfast::protocol_server {
namespace {

using Kind = ServiceRecord::Kind;

template <typename... Values>
Spool spool_of(std::size_t piece_bytes, const Values&... values) {
  Spool spool;
  SpoolSink sink(spool, piece_bytes, piece_bytes);
  sink.write(values...);
  sink.finish();
  return spool;
}

TEST(SpoolSink, PiecesGrowUpToTheirLimit) {
  Spool spool;
  SpoolSink sink(spool, 2, 1000);
  sink.write(std::string(100'000, 'z'));
  sink.finish();
  EXPECT_LT(spool.pieces(), 400u);
  EXPECT_EQ(spool.get(0).size(), 2u);
  EXPECT_EQ(spool.get(spool.pieces() - 2).size(), 1000u);
}

TEST(ServiceRecords, HaveTheStoredFormat) {
  EXPECT_EQ(*encode_service_record({Kind::kCommand, "x", {1, 300}, Position{6}}),
            "\x89hfs\x01\x01\xac\x02\x07x");
  EXPECT_EQ(*encode_service_record({Kind::kTick, "x"}), "\x89hfs\x02x");
  EXPECT_EQ(*encode_service_record({Kind::kMark}), "\x89hfs\x03");
  EXPECT_EQ(*encode_service_record({Kind::kPiece, "x"}), "\x89hfs\x04x");
  EXPECT_EQ(*encode_service_record({Kind::kEnd, "", {}, {}, Position{1}, 2, 3, 4}),
            "\x89hfs\x05\x01\x02\x03\x04");
}

TEST(ServiceRecords, OfFormat4HaveTheStoredFormat) {
  EXPECT_EQ(*encode_service_record({.kind = Kind::kIdentity, .bytes = "kv", .version = 2}),
            "\x89hfs\x06\x02kv");
  EXPECT_EQ(*encode_service_record({.kind = Kind::kCheck, .mark = {1}, .history = 2, .answers = 3}),
            "\x89hfs\x07\x01\x02\x03");
  EXPECT_EQ(*encode_service_record({Kind::kResume}), "\x89hfs\x08");
  EXPECT_EQ(*encode_service_record({Kind::kEnd, "kv", {}, {}, Position{1}, 2, 3, 4, 5, 6, 7, 8}),
            "\x89hfs\x09\x01\x02\x03\x04\x05\x06\x07\x08kv");
  EXPECT_EQ(*encode_service_record(
                {Kind::kCommand, "x", {1, 2}, Position{2}, {}, 0, 0, 0, 0, 0, 0, 0, "op"}),
            "\x89hfs\x0a\x01\x02\x03\x02opx");
  EXPECT_EQ(*encode_service_record({.kind = Kind::kMark, .origin = Position{4}, .is_first = true}),
            "\x89hfs\x0c\x04\x03");
  EXPECT_EQ(*encode_service_record({.kind = Kind::kMark, .origin = Position{5}}),
            "\x89hfs\x0b\x05\x03");
}

RC_GTEST_PROP(ServiceRecords, StayWithinTheirOverhead, (std::uint64_t a)) {
  const std::uint64_t large = a | std::uint64_t{1} << 63;
  const Payload entry =
      encode_service_record({Kind::kCommand, "", {large, large}, Position::max()});
  RC_ASSERT(entry->size() <= kRecordOverheadBytes);
}

RC_GTEST_PROP(ServiceReports,
              SurviveTheirEncodingButNoDamage,
              (std::string name, std::uint64_t a)) {
  const ServiceReport report{name,
                             1,
                             2,
                             ServiceReport::Standing::kSkipped,
                             {Position{a >> 8}, a, ~a},
                             {{}, 1, 2, a},
                             a / 3};
  std::string bytes = encode_report(report);
  RC_ASSERT(decode_report(bytes) == report);
  RC_ASSERT(!decode_report(bytes.substr(0, a % bytes.size())));
  bytes[a % bytes.size()] ^= *rc::gen::nonZero<char>();
  RC_ASSERT(!decode_report(bytes));
}

RC_GTEST_PROP(ServiceRecords,
              SurviveTheirEncoding,
              (std::uint64_t a, std::uint64_t b, std::string bytes)) {
  for (const ServiceRecord& record :
       {ServiceRecord{Kind::kCommand, bytes, {a, b}, Position{a / 2}},
        ServiceRecord{Kind::kEnd, "", {}, {}, Position{a}, b, ~a, ~b}}) {
    const Payload entry = encode_service_record(record);
    RC_ASSERT(decode_service_record(*entry) == record);
    RC_ASSERT(entry->size() <= record.bytes.size() + kRecordOverheadBytes);
  }
}

RC_GTEST_PROP(ServiceRecords, OfAnyBytesAreReadOrRefused, (std::string bytes)) {
  const std::string entry = "\x89hfs" + std::string(1, *rc::gen::inRange<char>(0, 14)) + bytes;
  const ServiceRecord record = decode_service_record(entry);
  RC_ASSERT(record.kind != Kind::kForeign);
  if (record.kind == Kind::kUnreadable) return;
  const Payload again = encode_service_record(record);
  RC_ASSERT(decode_service_record(*again) == record);
}

using Nested = std::tuple<std::map<std::string, std::vector<std::int64_t>>,
                          std::set<std::pair<std::uint8_t, bool>>,
                          std::list<std::string>,
                          std::vector<bool>,
                          std::array<std::int16_t, 2>,
                          double,
                          float>;

RC_GTEST_PROP(SnapshotStreams, RestoreWhatWasSaved, (Nested saved, Nested restored, bool has)) {
  const auto optional = has ? std::optional<std::string>("x") : std::nullopt;
  Spool spool = spool_of(*rc::gen::inRange<std::size_t>(1, 50), saved, optional);
  SpoolSource source(spool);
  std::optional<std::string> read = "old";
  source.read(restored, read);
  RC_ASSERT(restored == saved && read == optional && source.at_end());
}

RC_GTEST_PROP(SnapshotStreams, ReadAnyBytesOrThrow, (std::vector<std::string> pieces)) {
  Spool spool;
  for (const std::string& piece : pieces)
    spool.add(piece);
  SpoolSource source(spool);
  std::map<std::string, std::vector<std::uint64_t>> value;
  try {
    source.read(value);
    RC_ASSERT(value.size() <= spool.sum().size);
  } catch (const std::runtime_error& error) {
    RC_ASSERT(std::string_view(error.what()).starts_with("it reads more"));
  }
}

template <typename Field>
Field restored_as(const auto& saved) {
  Spool spool = spool_of(64, saved);
  Field field{};
  SpoolSource(spool).read(field);
  return field;
}

TEST(SnapshotStreams, RefuseANumberThatDoesNotFit) {
  EXPECT_EQ(restored_as<std::int8_t>(-128), -128);
  EXPECT_EQ(restored_as<std::uint8_t>(255), 255);
  EXPECT_THROW(restored_as<std::int8_t>(-129), std::runtime_error);
  EXPECT_THROW(restored_as<std::uint32_t>(std::uint64_t{1} << 32), std::runtime_error);
  EXPECT_THROW(restored_as<float>(1.5), std::runtime_error);
}

TEST(SnapshotStreams, DoNotDependOnTheOrderOfAHashTable) {
  std::unordered_map<int, int> table;  // lint: allow(unordered) this is what is tested
  for (int i = 0; i < 100; ++i)
    table[i * 7919 % 1000] = i;
  EXPECT_EQ(spool_of(64, table).sum(), spool_of(64, std::map(table.begin(), table.end())).sum());
}

class SessionTable : public ::testing::Test {
 protected:
  // Returns nullopt if the command is applied.
  std::optional<CommandResult::Kind> send(IdempotencyKey key,
                                          std::optional<Position> after,
                                          std::string bytes = "") {
    const ServiceRecord command{Kind::kCommand, bytes, key, after};
    position_ = position_.next();
    if (const auto known = sessions_.find(command, position_)) return known->kind;
    sessions_.add(command, position_, std::make_shared<const std::string>(bytes));
    return std::nullopt;
  }

  Sessions sessions_{{.sessions = 2, .answer_bytes = 10}};
  Position position_;
};

TEST_F(SessionTable, TellsRepeatsFromOtherUsesOfAKey) {
  EXPECT_EQ(send({1, 2}, Position{0}, "a"), std::nullopt);
  EXPECT_EQ(send({1, 2}, Position{0}, "a"), CommandResult::Kind::kAnswered);
  EXPECT_EQ(send({1, 2}, Position{0}, "b"), CommandResult::Kind::kKeyInUse);
  EXPECT_EQ(send({1, 1}, Position{0}), CommandResult::Kind::kSuperseded);
  EXPECT_EQ(send({1, 3}, Position{99}), CommandResult::Kind::kBadAfter);
  EXPECT_EQ(send({}, std::nullopt), std::nullopt);
  EXPECT_EQ(sessions_.size(), 1u);
}

TEST_F(SessionTable, RefusesWhatItMayHaveForgottenAlsoAfterARestore) {
  send({1, 1}, Position{0}, "123456");
  send({2, 1}, Position{0}, "123456");
  Spool spool = spool_of(3, sessions_);
  SpoolSource source(spool);
  (sessions_ = Sessions({.sessions = 2, .answer_bytes = 10})).restore(source);
  EXPECT_EQ(send({1, 1}, Position{0}, "123456"), CommandResult::Kind::kTooOld);
  EXPECT_EQ(send({2, 1}, Position{0}, "123456"), CommandResult::Kind::kAnswered);
  EXPECT_EQ(send({3, 1}, Position{1}), std::nullopt);
  EXPECT_EQ(send({4, 1}, Position{1}), std::nullopt);
  EXPECT_EQ(send({2, 1}, Position{1}, "123456"), CommandResult::Kind::kTooOld);
}

}  // namespace
}  // namespace holdfast::protocol_server
