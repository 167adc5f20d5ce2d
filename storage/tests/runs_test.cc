// Compares the LevelDB store with the store in memory.  The first packs consecutive entries into
// one record and writes summaries of the log; here such records are tiny and the summaries
// frequent. Most logs begin with old records.

#include <map>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "protocol/env/hash.h"

#include "storage/files/overlay_env.h"
#include "storage/leveldb_store.h"
#include "storage/memory_store.h"
#include "storage/start_scan.h"
#include "storage/test_old_records.h"
#include "storage/test_records.h"

namespace holdfast::storage {
namespace {

Value entry_for(Position at, Ballot ballot) {
  Value value =
      Value::append(payload("entry " + std::to_string(at.value)), {ballot.value, at.value});
  value.stamp = {1 + at.value / 5, 8 * at.value};
  return value;
}

// Writes the same random batches, such as a replica could write, to both stores.
class RunTwins {
 public:
  explicit RunTwins(std::uint64_t seed) : seed_(seed) {
    options_.run_bytes = 40 + draw(200);
    options_.summary_bytes = 1 + draw(1500);
    options_.verifies_at_start = true;
    begin_ = {draw(2) == 0 ? 1 : 9'999'999'980u};
    reopen();
  }

  void step(bool is_old) {
    WriteBatch batch{.metadata = {}, .actions = {}, .count = ++count_};
    if (count_ == 1 || draw(4) == 0) {
      Metadata& metadata = batch.metadata.emplace();
      metadata.count = count_;
      metadata.promised = {count_ / 20};
      metadata.watermarks[NodeId{2}].end = {count_};
      metadata.confirmed_format = is_old ? 2 : kFormat4;
    }
    std::map<Position, Action> actions;
    for (std::uint64_t i = draw(3); i > 0; --i)
      change_range(actions);
    if (draw(8) == 0) {
      const Position at = begin_ + draw(12);
      actions[at] = learned(at, Value::tombstone_for(at + 30));
      begin_ = at.next();
      bound_ = at;
    }
    std::vector<Action> records;
    for (const auto& [position, action] : actions)
      records.push_back(action);
    batch.actions = draw(4) == 0 ? batch_of(records).actions : runs_of(records);
    if (!batch.empty()) is_old ? write_old(batch) : write(batch);
    if (draw(3) == 0) RC_ASSERT(real_->free_below(bound_, 1 + draw(3), 1 + draw(2000)).has_value());
    if (draw(5) == 0) reopen();
    const Position from = bound_ + draw(10);
    const std::size_t bytes = 1 + draw(400);
    RC_ASSERT(real_->read(from, begin_ + 20, bytes).value() ==
              *model_->read(from, begin_ + 20, bytes));
  }

 private:
  std::uint64_t draw(std::uint64_t bound) { return mix(seed_, ++draws_) % bound; }

  void write(const WriteBatch& batch) { RC_ASSERT(real_->write(batch) && model_->write(batch)); }

  void write_old(const WriteBatch& batch) {
    real_.reset();
    write_old_records(env_, "log", batch);
    RC_ASSERT(model_->write(batch).has_value());
    reopen();
  }

  void change_range(std::map<Position, Action>& actions) {
    const std::uint64_t kind = draw(6);
    const Ballot ballot{count_};
    const Position first = kind == 5 ? begin_ : begin_ + draw(25);
    for (Position p = first, last = first + draw(kind == 5 ? 30 : 8); p <= last; p = p.next()) {
      const auto stored = image_.records().find(p);
      Action action = stored == image_.records().end() ? Action{p} : stored->second;
      if (action.learned || (kind >= 4 && !action.value)) continue;
      if (kind == 0) action.promised = ballot;
      if (kind >= 1 && kind <= 3) action = written(p, ballot, entry_for(p, ballot));
      action.learned = kind >= 3;
      actions[p] = action;
    }
  }

  void reopen() {
    real_.reset();
    model_.reset();
    env_.power_fail();
    const auto found = real_.emplace(env_, "log", options_).open();
    if (!found) RC_FAIL(found.error().text);
    const Restored wanted = *model_.emplace(image_).open();
    RC_ASSERT(found->metadata == wanted.metadata && found->begin == wanted.begin &&
              found->end == wanted.end);
    RC_ASSERT(found->learned == wanted.learned && found->unlearned == wanted.unlearned);
    RC_ASSERT(found->keys == wanted.keys && found->last_stamp.stamp == wanted.last_stamp.stamp);
  }

  std::uint64_t seed_;
  std::uint64_t draws_ = 0;
  std::uint64_t count_ = 0;
  Position begin_;
  Position bound_;
  LevelDbOptions options_;
  OverlayEnv env_;
  MemoryImage image_;
  std::optional<LevelDbStore> real_;
  std::optional<MemoryStore> model_;
};

RC_GTEST_PROP(Runs, ReadLikeSingleRecords, (std::uint64_t seed)) {
  RunTwins twins(seed);
  for (std::uint64_t i = 0; i < 60; ++i)
    twins.step(i < seed % 16);
}

class LongLog : public testing::Test {
 protected:
  LongLog() {
    reopen();
    for (std::uint64_t first = 0; first < 10'000; first += 100) {
      WriteBatch batch;
      batch.metadata.emplace().confirmed_format = kFormat4;
      for (std::uint64_t p = first; p < first + 100; ++p)
        batch.actions.push_back(learned({p}, entry_for({p}, {1})));
      EXPECT_TRUE(store_->write(batch));
    }
  }

  void reopen() {
    store_.reset();
    const LevelDbOptions options{
        .database = {}, .summary_bytes = 10'000, .wall_ms = [this] { return now_ms_; }};
    EXPECT_TRUE(store_.emplace(env_, "log", options).open());
  }

  OverlayEnv env_;
  std::uint64_t now_ms_ = 1000;
  std::optional<LevelDbStore> store_;
};

TEST_F(LongLog, AStartReadsOnlyItsEnd) {
  store_.reset();
  const std::string path = "log";
  const auto database = Database::open(env_, path, {}).value();
  Codec codec;
  EXPECT_LT(scan_from_summary({database->db(), path, codec}, path).value().bytes, 15'000u);
  const std::uint64_t all = scan_all({database->db(), path, codec}).value().bytes;
  EXPECT_GT(all, 200'000u);
  EXPECT_LT(all, 300'000u) << "single records take more than twice as much";
}

TEST_F(LongLog, AScrubGoesOnAfterARestart) {
  now_ms_ = 5000;
  EXPECT_TRUE(store_->scrub({9999}, 150'000).value().is_in_round);
  WriteBatch note;
  note.metadata.emplace().confirmed_format = kFormat4;
  ASSERT_TRUE(store_->write(note));
  now_ms_ = 7000;
  reopen();
  EXPECT_EQ(store_->scrub({9999}, 0).value().age, Duration::seconds(6));
  const Scrubbed ended = store_->scrub({9999}, 150'000).value();
  EXPECT_FALSE(ended.is_in_round);
  EXPECT_EQ(ended.age, Duration::seconds(2));
}

}  // namespace
}  // namespace holdfast::storage
