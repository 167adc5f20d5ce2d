// Tests the judges with random histories of the reference model.  No judge may object to a correct
// history, and some judge must object once an event that matters is corrupted.

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "properties/tests/model_for_test.h"

namespace holdfast::properties {
namespace {

std::string found(const JudgeSet& judge_set) {
  std::string text;
  for (const Violation& violation : judge_set.verdict().violations())
    text += violation.describe() + "\n";
  return text;
}

Model random_history() {
  const std::size_t members = *rc::gen::element<std::size_t>(1, 3, 5);
  const std::uint64_t start =
      *rc::gen::element<std::uint64_t>(0, 1, (1ull << 31) - 5, (1ull << 32) - 5, 9'999'999'995);
  Model model(members, start);
  for (const std::uint64_t decision : *rc::gen::container<std::vector<std::uint64_t>>(
           300, rc::gen::resize(100, rc::gen::arbitrary<std::uint64_t>())))
    model.step(decision);
  return model;
}

RC_GTEST_PROP(Model, NoJudgeObjectsToACorrectHistory, ()) {
  const Model model = random_history();
  JudgeSet judge_set(model.members());
  play(model.tape(), judge_set);
  RC_LOG() << found(judge_set);
  RC_ASSERT(judge_set.verdict().clean());
}

// A Spoiler corrupts the tape (the recorded events of a correct history) at one suitable place.  It
// returns false if there is no such place.
using Spoiler = std::function<bool(Tape&)>;

// Applies `change` to a random event of this kind for which `fits` returns true.
bool spoil_one(Tape& tape,
               EventKind kind,
               const std::function<bool(const Tape&, std::size_t)>& fits,
               const std::function<void(Tape&, std::size_t)>& change) {
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < tape.size(); ++i)
    if (tape[i].what == TapeItem::What::kEvent && tape[i].kind == kind && fits(tape, i))
      places.push_back(i);
  if (places.empty()) return false;
  change(tape, *rc::gen::elementOf(places));
  return true;
}

bool anywhere(const Tape&, std::size_t) {
  return true;
}

bool succeeded(const Tape& tape, std::size_t i) {
  return tape[i].words[1] == 0;
}

// Returns true if the node that emitted the recorded event `tape[i]` has made a promise for all
// positions earlier on the tape.
bool promised_before(const Tape& tape, std::size_t i) {
  for (std::size_t j = 0; j < i; ++j) {
    const TapeItem& item = tape[j];
    if (item.node == tape[i].node && item.what == TapeItem::What::kEvent &&
        item.kind == EventKind::kPromised && item.words[0] == kNoPosition)
      return true;
  }
  return false;
}

// Returns true if an append was acknowledged before the election at item `i` began.
bool acknowledged_before(const Tape& tape, std::size_t i) {
  bool acknowledged = false;
  bool before = false;
  for (std::size_t j = 0; j < i; ++j) {
    if (tape[j].what != TapeItem::What::kEvent) continue;
    if (tape[j].kind == EventKind::kAppendReturned && tape[j].words[1] == 0) acknowledged = true;
    if (tape[j].kind == EventKind::kElecting && tape[j].node == tape[i].node) before = acknowledged;
  }
  return before;
}

bool has_begun_later(const Tape& tape, std::size_t i) {
  return tape[i].words[1] != kNoPosition;
}

// `tape[i]` reports a record that a node found on its disk at boot.  Returns true if the node has
// voted at that record's position earlier on the tape.
bool is_vote_restored(const Tape& tape, std::size_t i) {
  for (std::size_t j = 0; j < i; ++j) {
    const TapeItem& item = tape[j];
    if (item.node == tape[i].node && item.what == TapeItem::What::kEvent &&
        item.kind == EventKind::kAccepted && item.words[0] == tape[i].words[0])
      return true;
  }
  return false;
}

// Returns true if an append was acknowledged before the call of the barrier that returns at `i`.
bool acknowledged_before_barrier(const Tape& tape, std::size_t i) {
  bool acknowledged = false;
  for (std::size_t j = 0; j < i; ++j) {
    const TapeItem& item = tape[j];
    if (item.what != TapeItem::What::kEvent) continue;
    if (item.kind == EventKind::kAppendReturned && item.words[1] == 0) acknowledged = true;
    if (item.kind == EventKind::kBarrierCalled && item.words[0] == tape[i].words[0]) {
      return acknowledged;
    }
  }
  return false;
}

// Returns true if the append at `i` got the position that an earlier call with its key got.
bool is_answered_from_its_key(const Tape& tape, std::size_t i) {
  for (std::size_t j = 0; j < i; ++j) {
    const TapeItem& item = tape[j];
    if (item.what == TapeItem::What::kEvent && item.kind == EventKind::kAppendReturned &&
        item.words[1] == 0 && item.words[2] == tape[i].words[2])
      return succeeded(tape, i);
  }
  return false;
}

// Gives a later append the value of an earlier one, in its call and in all its events, as if the
// entry had been written again under the same key.
bool write_again(Tape& tape) {
  std::vector<std::size_t> calls;
  std::vector<std::uint64_t> decided;
  for (std::size_t i = 0; i < tape.size(); ++i) {
    if (tape[i].what != TapeItem::What::kEvent) continue;
    if (tape[i].kind == EventKind::kTruncateCalled) return false;
    if (tape[i].kind == EventKind::kAppendCalled) calls.push_back(i);
    if (tape[i].kind == EventKind::kChosen) decided.push_back(tape[i].words[3]);
  }
  const auto chosen = [&](std::size_t call) {
    return std::find(decided.begin(), decided.end(), tape[call].words[1]) != decided.end();
  };
  std::erase_if(calls, [&](std::size_t call) { return !chosen(call); });
  for (const std::size_t second : calls) {
    const TapeItem first = tape[calls.front()];
    const std::uint64_t digest = tape[second].words[1];
    if (digest == first.words[1]) continue;
    for (TapeItem& item : tape) {
      if (item.what != TapeItem::What::kEvent) continue;
      if (item.kind == EventKind::kAppendCalled && item.words[1] == digest) {
        item.words[2] = first.words[2];
        item.words[3] = first.words[3];
      }
      std::replace(item.words.begin(), item.words.end(), digest, first.words[1]);
    }
    return true;
  }
  return false;
}

void flip_digest(Tape& tape, std::size_t i, std::size_t word) {
  tape[i].words[word] ^= 0x5555;
}

void drop(Tape& tape, std::size_t i) {
  tape.erase(tape.begin() + static_cast<std::ptrdiff_t>(i));
}

// Removes all but the first `keep` votes for the position of the item `chosen`.
void drop_votes(Tape& tape, std::size_t chosen, std::size_t keep) {
  const std::uint64_t p = tape[chosen].words[0];
  std::size_t kept = 0;
  std::erase_if(tape, [&](const TapeItem& item) {
    return item.what == TapeItem::What::kEvent && item.kind == EventKind::kAccepted &&
           item.words[0] == p && ++kept > keep;
  });
}

std::vector<Spoiler> spoilers(std::size_t quorum) {
  using K = EventKind;
  return {
      [](Tape& t) {
        return spoil_one(t, K::kLearned, anywhere, [](Tape& s, std::size_t i) {
          // Flag 2 (truncation marker) is cleared, or the judges would accept any digest.
          // digest.
          s[i].words[1] &= ~std::uint64_t{2};
          flip_digest(s, i, 2);
        });
      },
      [](Tape& t) {
        return spoil_one(
            t, K::kChosen, anywhere, [](Tape& s, std::size_t i) { flip_digest(s, i, 3); });
      },
      [](Tape& t) {
        return spoil_one(t, K::kProposed, anywhere, [](Tape& s, std::size_t i) {
          s[i].words[2] = 2u << 8;  // The value becomes an APPEND.
          flip_digest(s, i, 3);
        });
      },
      [quorum](Tape& t) {
        return spoil_one(t, K::kChosen, anywhere, [quorum](Tape& s, std::size_t i) {
          drop_votes(s, i, quorum - 1);
        });
      },
      [](Tape& t) {
        return spoil_one(t, K::kAppendReturned, succeeded, [](Tape& s, std::size_t i) {
          s[i].words[2] += 1000;
        });
      },
      [](Tape& t) { return spoil_one(t, K::kReadEntry, anywhere, drop); },
      [](Tape& t) {
        return spoil_one(
            t, K::kReadEntry, anywhere, [](Tape& s, std::size_t i) { flip_digest(s, i, 2); });
      },
      [](Tape& t) {
        return spoil_one(
            t, K::kRestored, promised_before, [](Tape& s, std::size_t i) { s[i].words[1] = 0; });
      },
      [](Tape& t) {
        return spoil_one(t, K::kElected, acknowledged_before, [](Tape& s, std::size_t i) {
          s[i].words[1] = kNoPosition;
        });
      },
      [](Tape& t) {
        return spoil_one(
            t, K::kBegin, has_begun_later, [](Tape& s, std::size_t i) { s[i].words[0] += 1; });
      },
      [](Tape& t) { return spoil_one(t, K::kRestoredAction, is_vote_restored, drop); },
      [](Tape& t) { return spoil_one(t, K::kAppendCalled, anywhere, drop); },
      [](Tape& t) {
        return spoil_one(
            t, K::kBarrierReturned, acknowledged_before_barrier, [](Tape& s, std::size_t i) {
              s[i].words[2] = kNoPosition;
            });
      },
      [](Tape& t) {
        return spoil_one(
            t, K::kBarrierReturned, anywhere, [](Tape& s, std::size_t i) { s[i].words[2] += 1; });
      },
      [](Tape& t) {
        return spoil_one(
            t, K::kAppendReturned, is_answered_from_its_key, [](Tape& s, std::size_t i) {
              s[i].words[2] += 1;
            });
      },
      write_again,
  };
}

RC_GTEST_PROP(Model, OneSpoiledEventIsFlagged, ()) {
  const Model model = random_history();
  const auto all = spoilers(model.members().quorum);
  const auto which = *rc::gen::resize(100, rc::gen::inRange<std::size_t>(0, all.size()));
  Tape tape = model.tape();
  RC_TAG(which);
  RC_PRE(all[which](tape));
  JudgeSet judge_set(model.members());
  play(tape, judge_set);
  RC_ASSERT(!judge_set.verdict().clean());
}

}  // namespace
}  // namespace holdfast::properties
