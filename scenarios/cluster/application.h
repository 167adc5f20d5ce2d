#pragma once

// The simulated application on one node, from the node's boot to the end of its process.  It
// performs the operations of the run's workload (scenarios/plan/operations.h).  It records each
// call and each result as a trace event, such as kAppendCalled and kAppendReturned, for the code
// that checks the log's properties.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/env/process.h"

#include "protocol/node.h"

#include "properties/judge_set.h"
#include "scenarios/plan/operations.h"

namespace holdfast::scenarios {

// Hands out the ids of operations.  Each id is unique within a run, across all nodes.
class OperationIds {
 public:
  std::uint64_t next() { return ++last_; }

  std::uint64_t last() const { return last_; }

 private:
  std::uint64_t last_ = 0;
};

// The knowledge that all clients of a run share.  It lets a client whose member has crashed
// continue at another member, for example by retrying an append there.
class Notebook {
 public:
  // An append that a client may retry with the same idempotency key.
  struct Attempt {
    IdempotencyKey key;
    Payload bytes;
    // The outcome of the latest call with this key; kUnknown until that call returns.
    Outcome outcome = Outcome::kUnknown;
  };

  OperationIds& ids() { return ids_; }

  // Records that an append was called or has returned.
  void note(const IdempotencyKey& key, const Payload& bytes, Outcome outcome);
  void acknowledged(Position p);

  // Picks one of the recent appends by the random number `draw`, preferring those whose outcome is
  // unknown.  Returns nothing if there was no append yet.
  std::optional<Attempt> pick(std::uint64_t draw) const;

  // The highest position that was acknowledged to any client.
  std::optional<Position> last_acknowledged() const { return last_acknowledged_; }

  // The positions that the restore of the log has left out.  Empty for any other log.
  const RestoreGaps& gaps() const { return gaps_; }

  void restored(RestoreGaps gaps) { gaps_ = std::move(gaps); }

  // Returns the position that is `steps` below `from`, or 0.  Gaps do not count.
  Position back(Position from, std::uint64_t steps) const {
    const std::uint64_t slot = gaps_.slot_of(from).value;
    return gaps_.position_of({slot - std::min(steps, slot)});
  }

 private:
  static constexpr std::size_t kAttemptsMax = 64;

  OperationIds ids_;
  // The most recent appends, oldest first.
  std::deque<Attempt> attempts_;
  std::optional<Position> last_acknowledged_;
  RestoreGaps gaps_;
};

class Application {
 public:
  struct Settings {
    // The size of each entry is chosen at random between 1 and this many bytes.
    std::size_t entry_bytes_max = 1024;
    // The timeout for catching up, that is, for fetching missing entries from other members.
    Duration patience = Duration::seconds(5);
    // If true, the application keeps using its Log::Writer after a failed write, until the writer
    // reports that the node is not the elected leader.
    bool careless = false;
    // If true, each append carries the time of the node's clock (Log::Writer::append_at).
    bool gives_times = false;
    // Returns true if the given machine is up and has never been a member of the cluster.
    std::function<bool(NodeId)> is_newcomer = [](NodeId) { return false; };
    // If set, these judges are shown the fields of each entry that is read.
    properties::JudgeSet* judges = nullptr;
  };

  // The consistency levels of Log::Reader.
  enum class ReadLevel : std::uint8_t { kLocal, kAwait, kCatchUp, kBarrier };

  // The references must outlive the application.  The node must not run its fibers after the
  // application is destroyed.
  Application(Node& node, Ports ports, Notebook& notebook, const Settings& settings);

  // Starts an operation on new fibers.  Must be called inside a step of the node, that is, from one
  // of its event handlers or from Node::act().
  void perform(const Operation& operation);

  // Keeps trying, with back-off and without a time limit, until a read at `level` has returned the
  // log from its beginning to `end` or further.  A listener cannot call catchup(), and uses
  // kAwait in its place.  Must be called inside a step.
  void persist_until_read(Position end, ReadLevel level);

  // These two make one attempt, and pass its result to `done`.  append_once() requires that this
  // node coordinates.  read_once() reads up to `end`, or as far as catchup() has come.  Both must
  // be called inside a step.
  void append_once(std::function<void(const WriteResult&)> done);
  void read_once(Position end, ReadLevel level, Duration patience, std::function<void(bool)> done);

  // Starts an append of exactly `bytes` bytes, for tests that need a constant load.  Must be called
  // inside a step.
  void append_sized(std::size_t bytes);

  // Records a call that no other event describes, and its outcome, in words.
  void record_command(const std::string& text, Outcome outcome);

  // The number of fibers that operations have started and that are still running.
  std::size_t running() const { return running_; }

  // Access to the node and its tracer, for scripted tests (scenarios/script), which call the log
  // and record their calls themselves.
  Node& node() { return node_; }

  Tracer& tracer() { return ports_.tracer; }

  // Keeps trying, with back-off and without a time limit, until one append on this node is
  // acknowledged; then calls `done`.  Each attempt first runs an election for this node.  If
  // elections are automatic, it waits until this node is elected instead.  Must be called inside a
  // step.
  void persist_until_appended(std::function<void(std::uint64_t op)> done);

 private:
  void spawn(std::function<void()> body);
  std::size_t largest_entry() const;
  bool elect();
  bool get_writer();
  void append_burst(std::uint32_t count);
  void append_together(std::uint32_t count);
  WriteResult append_one();
  WriteResult append_entry(std::uint64_t op, Payload bytes);
  WriteResult append_keyed(std::uint64_t op, IdempotencyKey key, Payload bytes);
  void retry(std::uint32_t count);
  void truncate(std::uint32_t keep);
  void read_last(std::uint32_t count);
  std::optional<ReadError> read_range(Position from, Position to);
  void read_to(Position end);
  std::optional<Position> catch_up(Duration patience);
  std::optional<Position> barrier(Duration patience);
  bool await(Position to, Duration patience);
  std::optional<Position> readable_end(Position wanted, ReadLevel level, Duration patience);
  void read_acknowledged();
  void copy();
  void copy_at_once();
  void follow(std::uint32_t batches);
  void record_entries(std::string_view caller,
                      Position from,
                      Position to,
                      const std::vector<Entry>& entries);
  void append_keyless();
  void append_oversize(std::uint32_t excess);
  void deliver_foreign_frame(std::uint32_t draw);
  void change_members(const sim::NodeSet& wanted);
  void note_outcome(const WriteResult& result);
  Payload make_entry(std::uint64_t op, std::uint64_t draw, std::size_t length) const;

  Node& node_;
  Ports ports_;
  Notebook& notebook_;
  const Settings& settings_;
  Log::Writer writer_;
  Log::Reader reader_;
  bool has_writer_ = false;
  std::size_t running_ = 0;
};

}  // namespace holdfast::scenarios
