#include "protocol/recovery/comparison.h"

#include <algorithm>
#include <string>

#include "protocol/paxos/links.h"

namespace holdfast {
namespace {

// Several positions are compared, because diverged logs may agree at a single position, for example
// on a NOP or on an entry that a client appended again.
constexpr std::uint64_t kPositions = 8;

// A difference between this member's log and the others' must persist for this many rounds of
// requests, because members whose logs agree with this member's may answer late.
constexpr int kRounds = 3;

// Compares two learned records of the same position.  A tombstone replaces a truncated value, so it
// matches any value.  The other member's record, `b`, may be abridged.
bool same(const Action& a, const Action& b) {
  return a.value->tombstone || b.value->tombstone || *a.value == *b.value ||
         a.value->abridged() == *b.value;
}

}  // namespace

Comparison::Comparison(Proposer::Wiring wiring, Proposer& proposer)
    : w_(wiring),
      proposer_(proposer),
      chosen_rose_(wiring.scheduler) {}

void Comparison::run() {
  const LogImage& image = w_.replica.image();
  while (true) {
    const ChosenUpto chosen = w_.peers.chosen();
    const Position begin = image.begin().position;
    const Position missing = image.first_missing(Position{});
    const bool is_over = chosen.ballot == compared_ || missing == begin || chosen.upto < begin;
    if (is_over || !w_.replica.has_membership()) {
      w_.scheduler.rest("compared");
      chosen_rose_.wait();
      continue;
    }
    const Position last = std::min(chosen.upto, missing.previous());
    const std::uint64_t more = std::min(kPositions - 1, last.value - begin.value);
    switch (compare_with_retries(Position{last.value - more}, last)) {
      case Result::kSame:
        compared_ = chosen.ballot;
        break;
      case Result::kUnknown:
        w_.scheduler.sleep_for(w_.options.resend_max);
        break;
      case Result::kDiffers:
        HOLDFAST_CHECK(diverged_at_ <= last, diverged_at_, last);
        w_.replica.give_up(diverged_at_);
        return;
    }
  }
}

// Every round compares the same positions.  Later positions could hide that the logs have diverged,
// because this member copies those from the other members when it catches up.
Comparison::Result Comparison::compare_with_retries(Position first, Position last) {
  for (int round = 1;; ++round) {
    const Result result = compare(first, last);
    if (result != Result::kDiffers || round == kRounds) return result;
    w_.scheduler.sleep_for(w_.options.resend_max);
  }
}

Comparison::Result Comparison::compare(Position first, Position last) {
  HOLDFAST_REQUIRE(first <= last, first, last);
  if (w_.members.count() == 1) return Result::kSame;
  // The size of a reply is limited, so large entries need several requests.
  while (true) {
    std::vector<FetchReply> others;
    // `unanswered` is the first position that no member has either sent or truncated.
    Position unanswered = first;
    proposer_.fetch(
        {.from = first, .to = last, .is_abridged = Links(w_).all_are_paced()},
        w_.scheduler.now() + w_.options.resend_max,
        [](NodeId) { return true; },
        [&](FetchReply& reply) {
          unanswered = std::max(unanswered, reply.begin.position);
          if (!reply.actions.empty())
            unanswered = std::max(unanswered, reply.actions.back().position.next());
          others.push_back(std::move(reply));
          return false;
        });
    const auto own = w_.replica.read_learned(first, last, w_.options.fetch_bytes_max);
    if (judge(own.actions, others) == Result::kDiffers) return Result::kDiffers;
    const Position next = std::min(unanswered, own.upto.next());
    if (next > last) return Result::kSame;
    if (next <= first) return Result::kUnknown;
    first = next;
  }
}

Comparison::Result Comparison::judge(const std::vector<Action>& own,
                                     const std::vector<FetchReply>& others) {
  const Quorum quorum = w_.members.quorum();
  for (const Action& mine : own) {
    if (mine.position < w_.replica.image().begin().position) continue;
    std::size_t agree = 1;
    std::size_t differ = 0;
    for (const FetchReply& reply : others) {
      const auto theirs = std::ranges::find(reply.actions, mine.position, &Action::position);
      if (theirs != reply.actions.end()) ++(same(mine, *theirs) ? agree : differ);
    }
    if (differ == 0 || quorum.reached(agree)) continue;
    diverged_at_ = mine.position;
    return Result::kDiffers;
  }
  return Result::kSame;
}

}  // namespace holdfast
