// Tests the check of the judge `restored` with a store whose starts are falsified.

#include "properties/rules/durable_state.h"

#include <functional>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/memory_store.h"

namespace holdfast::scenarios {
namespace {

class FalsifiedStore : public storage::MemoryStore {
 public:
  using MemoryStore::MemoryStore;

  StoreResult<Restored> open() override {
    auto restored = MemoryStore::open();
    falsify(*restored);
    return restored;
  }

  StoreResult<void> write(const WriteBatch& batch) override {
    const auto written = MemoryStore::write(batch);
    return fails ? tl::unexpected(StoreError{}) : written;
  }

  std::function<void(Restored&)> falsify;
  bool fails = false;
};

class DurableStateTest : public testing::Test {
 protected:
  static Action entry_at(std::uint64_t position, bool learned) {
    const Ballot ballot = Ballot::of(1, 0, NodeId{1});
    return {{position},
            ballot,
            ballot,
            learned,
            Value::append(std::make_shared<const std::string>("a"), {7, position + 1})};
  }

  // Positions 0 and 1 are learned, and position 2 has a vote.
  DurableStateTest() {
    Metadata metadata;
    metadata.rounds_reserved = 5;
    EXPECT_EQ(start(), "");
    EXPECT_TRUE(
        store_->write({metadata, {entry_at(0, true), entry_at(1, true), entry_at(2, false)}}));
  }

  std::string start(std::function<void(Restored&)> falsify = [](Restored&) {}) {
    store_ = nullptr;
    auto inner = std::make_shared<FalsifiedStore>(image_);
    inner->falsify = std::move(falsify);
    inner_ = inner.get();
    store_ = state_.watch(std::move(inner), 2, [] { return false; });
    EXPECT_TRUE(store_->open());
    return state_.take_difference();
  }

  storage::MemoryImage image_;
  properties::DurableState state_;
  FalsifiedStore* inner_ = nullptr;
  std::shared_ptr<ReplicaStore> store_;
};

TEST_F(DurableStateTest, AFaithfulStartHasNoDifference) {
  EXPECT_EQ(start(), "");
}

TEST_F(DurableStateTest, AFieldOfTheMetadataIsNamed) {
  EXPECT_THAT(start([](Restored& r) { r.metadata.rounds_reserved = 4; }),
              testing::HasSubstr("`rounds_reserved`"));
}

TEST_F(DurableStateTest, AFieldOfAVoteIsNamed) {
  EXPECT_THAT(start([](Restored& r) { r.unlearned.at(0).value->stamp.time_ms = 1; }),
              testing::HasSubstr("time or total size of the vote at position 2"));
}

TEST_F(DurableStateTest, ALostVoteIsFound) {
  EXPECT_THAT(start([](Restored& r) { r.unlearned.clear(); }),
              testing::HasSubstr("record of position 2"));
}

TEST_F(DurableStateTest, ALostKeyIsFound) {
  EXPECT_THAT(start([](Restored& r) { r.keys.clear(); }),
              testing::HasSubstr("is missing, although the store reports all from 0 on"));
}

TEST_F(DurableStateTest, OnlyOldKeysMayBeForgotten) {
  EXPECT_EQ(start([](Restored& r) { r.keys_from = Position{1}; }), "");
  EXPECT_THAT(start([](Restored& r) { r.keys_from = Position{2}; }),
              testing::HasSubstr("forgotten keys below position 2"));
}

TEST_F(DurableStateTest, AFailedWriteMayBeOnTheDiskOnlyAsAWhole) {
  inner_->fails = true;
  EXPECT_FALSE(store_->write({{}, {entry_at(3, false)}}));
  EXPECT_EQ(start(), "");
  inner_->fails = true;
  EXPECT_FALSE(store_->write({{}, {entry_at(4, false), entry_at(5, false)}}));
  EXPECT_THAT(
      start([](Restored& r) { r.unlearned.pop_back(); }),
      testing::HasSubstr("if an unfinished write is on the disk, the record of position 5"));
}

TEST_F(DurableStateTest, AReplacedDiskIsTakenAsGiven) {
  state_.forget();
  EXPECT_EQ(start([](Restored& r) { r.unlearned.clear(); }), "");
}

}  // namespace
}  // namespace holdfast::scenarios
