// A batch of ReplicaStore::write() must survive a power failure as a whole or not at all.

#include <cstdint>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "scenarios/disk/store_machine.h"

namespace holdfast::scenarios {
namespace {

constexpr std::uint64_t kLast = 40;

// The batch has both metadata and entries, as when a member begins to vote.
WriteBatch batch(Status status, std::uint64_t from, std::uint64_t to) {
  WriteBatch batch;
  batch.metadata = Metadata{.status = status, .promised = Ballot{to}};
  for (std::uint64_t position = from; position <= to; ++position) {
    auto bytes = std::make_shared<const std::string>(position * 37 % 400, 'x');
    batch.actions.push_back(Action{.position = {position},
                                   .promised = Ballot{1},
                                   .performed = Ballot{1},
                                   .learned = true,
                                   .value = Value::append(std::move(bytes), {})});
  }
  return batch;
}

// Cuts the power after `change` file changes of a batch's write, and checks that all or none of the
// batch survives.  Returns false if the write was not interrupted.
bool fail_batch_at(std::uint64_t change, const sim::PowerLoss& loss) {
  StoreMachine machine;
  EXPECT_EQ(machine.files().make_directory(StoreMachine::kDirectory), 0);
  EXPECT_EQ(machine.files().sync_directory("/"), 0);
  EXPECT_TRUE(machine.open());
  EXPECT_TRUE(machine.write(batch(Status::kRecovering, 1, 3)));
  machine.files().die_after(change, change);
  const bool written = machine.write(batch(Status::kVoting, 4, kLast));
  machine.lose_power(loss, change);
  EXPECT_TRUE(machine.open());
  const Restored& found = machine.found();
  const bool votes = found.metadata.status == Status::kVoting;
  EXPECT_EQ(found.end, Position{votes ? kLast : 3}) << "after " << change << " changes of files";
  EXPECT_TRUE(votes || !written);
  return !written;
}

TEST(StoreBatch, IsThereWholeOrNotAtAll) {
  for (const sim::UnsyncedData data : {sim::UnsyncedData::kLost,
                                       sim::UnsyncedData::kPrefix,
                                       sim::UnsyncedData::kTorn,
                                       sim::UnsyncedData::kSectors,
                                       sim::UnsyncedData::kStretched}) {
    std::uint64_t change = 0;
    while (fail_batch_at(change, {.data = data, .entries = sim::UnsyncedEntries::kLost}))
      ++change;
    EXPECT_GT(change, 1u);
  }
}

}  // namespace
}  // namespace holdfast::scenarios
