#pragma once

// A small reference model of the log, for testing the judges.  Its members vote, learn chosen
// values, crash, lose disks and truncate correctly, one operation at a time.  The model records its
// events in a list called a tape.  A test replays the tape to the judges, either unchanged or with
// one event corrupted.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "protocol/model/action.h"

#include "properties/judge_set.h"

namespace holdfast::properties {

// One item of a tape: an event, the boot or crash of a node, or the erasure of a node's disk.
struct TapeItem {
  enum class What : std::uint8_t { kEvent, kBoot, kCrash, kWipe };

  What what = What::kEvent;
  std::uint8_t node = 0;
  EventKind kind{};
  std::vector<std::uint64_t> words;
};

using Tape = std::vector<TapeItem>;

// Passes all items of the tape to the judges, and then ends the run.
void play(const Tape& tape, JudgeSet& judge_set);

class Model {
 public:
  // The log of every member begins at position `start`.
  Model(std::size_t members, std::uint64_t start);

  // Performs one random action.  `decision` is the only source of randomness.
  void step(std::uint64_t decision);

  const Tape& tape() const { return tape_; }

  Members members() const;

 private:
  struct Record {
    Ballot promised;
    Ballot performed;
    std::optional<Value> value;
    bool learned_on_disk = false;
  };

  struct Node {
    bool up = false;
    bool wiped = false;
    Ballot promised;
    std::uint64_t begin = 0;
    std::uint64_t begin_at = kNoPosition;
    std::map<std::uint64_t, Record> records;
    std::map<std::uint64_t, Value> learned;
  };

  struct Draw {
    std::uint64_t seed = 0;
    std::uint64_t counter = 0;

    std::uint64_t below(std::uint64_t bound);
  };

  using Ids = std::vector<std::uint8_t>;

  void emit(std::uint8_t node, EventKind kind, std::vector<std::uint64_t> words);
  void emit_vote(std::uint8_t node, EventKind kind, std::uint64_t p, Ballot b, const Value& v);
  Ids up() const;
  // Returns a random set of `count` or more running members that always includes `with`.
  Ids some(std::uint8_t with, std::size_t count, Draw& draw) const;
  Ballot fresh(std::uint8_t node);

  void append(Draw& draw);
  void truncate(Draw& draw);
  void elect(Draw& draw);
  void read(Draw& draw);
  void crash(Draw& draw);
  void restart(Draw& draw);
  void wipe(Draw& draw);
  void catch_up(Draw& draw);
  void barrier(Draw& draw);
  void append_again(Draw& draw);

  void accept(std::uint8_t node, std::uint64_t p, Ballot b, const Value& v);
  void learn(std::uint8_t node, std::uint64_t p, const Value& v);
  void move_begin(std::uint8_t node, std::uint64_t begin, std::uint64_t at);
  void adopt_begin(std::uint8_t node, const Ids& from);
  void learn_from(std::uint8_t node, std::uint8_t other);
  void fill(std::uint8_t node, std::uint64_t p, const Ids& quorum);
  std::uint64_t frontier(std::uint8_t node) const;

  void depose() { coordinator_ = 0; }

  std::size_t quorum_ = 0;
  std::vector<Node> nodes_;  // Indexed by node id; element 0 is unused.
  Tape tape_;
  std::uint8_t coordinator_ = 0;
  Ballot ballot_;
  std::uint64_t next_ = 0;
  std::uint64_t round_ = 0;
  std::uint64_t op_ = 0;
  // Appends that were acknowledged, by position.
  std::map<std::uint64_t, Value> acknowledged_;
  std::uint64_t wipes_ = 0;
};

}  // namespace holdfast::properties
