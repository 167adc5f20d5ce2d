#include "protocol/model/run_map.h"

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace holdfast {
namespace {

std::vector<Action> pick_records(std::uint64_t ballot) {
  std::vector<Action> records;
  const auto first = *rc::gen::inRange<std::uint64_t>(0, 30);
  for (auto p = first, end = first + *rc::gen::inRange<std::uint64_t>(1, 8); p < end; ++p) {
    const auto client = *rc::gen::inRange<std::uint64_t>(0, 3);
    Value value = Value::append(std::make_shared<const std::string>(p % 5, 'x'),
                                {client, client == 0 ? 0 : ballot * 100 + p});
    value.stamp = {1 + p / 3, p * 2};
    records.push_back({{p}, {ballot}, {ballot}, false, value});
  }
  return records;
}

RC_GTEST_PROP(RunMap, HoldsWhatAMapOfSingleRecordsHolds, ()) {
  RunMap runs;
  std::map<Position, Action> singles;
  for (std::uint64_t step = 1; step < 30; ++step) {
    const std::vector<Action> records = pick_records(step);
    const Position from = records.front().position;
    const Position to = records.back().position;
    if (const int kind = *rc::gen::inRange(0, 4); kind == 0) {
      runs.erase(from, to);
      singles.erase(singles.lower_bound(from), singles.upper_bound(to));
    } else if (kind == 1) {
      runs.dissolve(from, to);
      runs.for_each(from, to, [](const RecordRun& run) { RC_ASSERT(run.count() == 1u); });
    } else {
      runs.set(runs_of(records).at(0));
      RC_ASSERT(runs.find(to)->count() == records.size());
      for (const Action& record : records)
        singles.insert_or_assign(record.position, record);
    }
    runs.check_state();
    std::vector<Action> all;
    runs.for_each([&](const RecordRun& run) { run.copy_to(all); });
    RC_ASSERT(all.size() == singles.size());
    for (const Action& record : all)
      RC_ASSERT(record == singles.at(record.position));
  }
}

RC_GTEST_PROP(RecordRun, HasTheBytesTheKeysAndTheStampOfItsRecords, ()) {
  const std::vector<Action> records = pick_records(1);
  const auto split = *rc::gen::inRange<std::size_t>(0, records.size());
  std::string whole_bytes;
  RunWriter whole_writer(whole_bytes);
  KeyTable whole_keys(100);
  LastStamp whole_stamp;
  for (const auto part : {std::span(records).first(split), std::span(records).subspan(split)}) {
    for (const RecordRun& run : runs_of(part)) {
      run.write_to(whole_writer);
      run.add_keys_to(whole_keys);
      run.add_stamp_to(whole_stamp);
    }
  }
  std::string bytes;
  RunWriter writer(bytes);
  KeyTable keys(100);
  for (const Action& record : records) {
    writer.add(RunEntry::of(record.position, *record.value));
    if (record.value->key != IdempotencyKey{}) keys.add(record.position, record.value->key);
  }
  RC_ASSERT(whole_bytes == bytes);
  RC_ASSERT(whole_keys.spans({}) == keys.spans({}));
  RC_ASSERT(whole_stamp.stamp == records.back().value->stamp);
}

}  // namespace
}  // namespace holdfast
