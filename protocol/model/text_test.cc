#include "protocol/model/text.h"

#include <gtest/gtest.h>

namespace holdfast {
namespace {

Value entry(std::string bytes, IdempotencyKey key = {}) {
  return Value::append(std::make_shared<const std::string>(std::move(bytes)), key);
}

TEST(Text, OfValuesHasThreeForms) {
  const struct {
    Value value;
    std::string digest;
    std::string bytes;
    std::string record;
  } rows[] = {
      {Value::nop(), "nop", "nop", "NOP"},
      {Value::tombstone_for({3}),
       "tombstone, begin made at 3",
       "tombstone",
       "NOP tombstone begin_at=3"},
      {Value::truncate({4}), "truncate to 4", "truncate to=4", "TRUNCATE to=4"},
      {entry("hello", {7, 1}),
       "append " + hash_text(entry("hello", {7, 1}).digest()) + " of 5 bytes",
       "append \"hello\"",
       "APPEND 5 bytes \"hello\" key=7.1"},
  };

  for (const auto& row : rows) {
    EXPECT_EQ(value_text(row.value), row.digest);
    EXPECT_EQ(value_text(row.value, ValueText::kBytes), row.bytes);
    EXPECT_EQ(value_text(row.value, ValueText::kRecord), row.record);
  }
}

TEST(Text, of_a_list_of_members_says_who_they_are) {
  MemberList list{.version = 3, .members = {{.id = {1}}, {.id = {4}}}};
  EXPECT_EQ(value_text(Value::members(MemberListPtr(list)), ValueText::kRecord),
            "NOP members 1,4 version=3");
  list.goal = {{.id = {4}}};
  EXPECT_EQ(value_text(Value::members(MemberListPtr(list))), "nop members 1,4 version=3 goal=4");
}

TEST(Text, OfRecordsIsPrintableAndShort) {
  EXPECT_EQ(value_text(entry("a\n\"b"), ValueText::kRecord), "APPEND 4 bytes \"a..b\"");
  EXPECT_EQ(value_text(entry(std::string(41, 'x')), ValueText::kRecord),
            "APPEND 41 bytes \"" + std::string(40, 'x') + "...\"");
  Value of_mesos = entry("");
  of_mesos.checksum.reset();
  EXPECT_EQ(value_text(of_mesos, ValueText::kRecord), "APPEND 0 bytes \"\" (no checksum)");
  Value tombstone_of_mesos = Value::tombstone_for({3});
  tombstone_of_mesos.begin_at.reset();
  EXPECT_EQ(value_text(tombstone_of_mesos, ValueText::kRecord), "NOP tombstone");
  EXPECT_EQ(value_text(tombstone_of_mesos), "tombstone, begin made at none");
}

TEST(Text, OfBallotsCanLeaveOutTheIncarnation) {
  EXPECT_EQ(ballot_text(Ballot::of(3, 0, NodeId{1})), "3.0.1");
  EXPECT_EQ(ballot_text(Ballot::of(3, 0, NodeId{1}), BallotText::kShort), "3.1");
  EXPECT_EQ(ballot_text(Ballot::of(3, 7, NodeId{1}), BallotText::kShort), "3.7.1");
  EXPECT_EQ(ballot_text({5}), "5");
}

TEST(Text, IsThereForWhatDamagedFilesHave) {
  EXPECT_EQ(status_name(Status::kVoting), "VOTING");
  EXPECT_EQ(status_name(static_cast<Status>(9)), "unknown status");
  EXPECT_EQ(type_name(static_cast<ValueType>(9), Letters::kLower), "");
  EXPECT_EQ(hash_text(0x0d0e0c1a12345678), "0d0e0c1a");
}

}  // namespace
}  // namespace holdfast
