// Exhausts a model of `member move` without a quorum, while the original of the moved member still
// runs (docs/internals/proofs.md, 13).  The log has one position.  Members B and C each propose a
// value, and each needs A or its copy for a quorum.  The only product code that the model runs is
// Lineage::descends_from().

#include <array>
#include <bit>

#include <gtest/gtest.h>

#include "protocol/model/lineage.h"

#include "sim/explore/search.h"

namespace holdfast::scenarios {
namespace {

class MovedCopy final : public explore::StateSpace {
 public:
  enum class Rule : std::uint8_t {
    kAllMarkFirst,     // This is the product's rule.
    kQuorumMarks,      // A member calls the copy as soon as it has marked the copy itself.
    kFollowAnnounced,  // A member calls any address that it hears of.
    kCountsOnly,       // A directory passes if its count has reached the mark's count.
  };

  explicit MovedCopy(Rule rule) : rule_(rule) {}

  void initial(explore::Transitions& out) override {
    State state{};
    boot(state, kOriginal);
    for (Proposer& proposer : state.proposers)
      mark(proposer, state.directories[kOriginal]);
    add(state, out);
  }

  void successors(explore::Words words, explore::Transitions& out) override {
    const auto step = [&](const auto& change) {
      State next = state_of(words);
      if (change(next)) add(next, out);
    };
    step([](State& s) {
      if (s.directories[kCopy].boots != 0) return false;
      s.directories[kCopy] = s.directories[kOriginal];
      return boot(s, kCopy);
    });
    for (const std::uint32_t i : {0U, 1U}) {
      step([&](State& s) { return s.directories[i].boots != 0 && boot(s, i); });
      step([&](State& s) { return mark(s.proposers[i], s.directories[s.proposers[i].calls]); });
      step([&](State& s) { return move(s, s.proposers[i]); });
      // A proposer that restarts forgets the copy's address, and calls the original member again.
      step([&](State& s) { return std::exchange(s.proposers[i].calls, kOriginal) == kCopy; });
      for (const bool is_heard : {false, true})
        step([&](State& s) { return ask(s, i, is_heard); });
    }
  }

  std::string violation(explore::Words words) override {
    const auto [b, c] = state_of(words).proposers;
    if (b.phase != kAcknowledged || c.phase != kAcknowledged) return "";
    both_worked_ |= b.calls != c.calls;
    return b.value == c.value ? "" : "two values are acknowledged";
  }

  bool both_worked() const { return both_worked_; }

 private:
  static constexpr std::uint32_t kOriginal = 0;
  static constexpr std::uint32_t kCopy = 1;
  static constexpr std::uint32_t kAcknowledged = 2;
  static constexpr std::size_t kBootsMax = 5;

  struct Directory {
    std::uint32_t promised, value, count, boots;
    std::array<std::uint32_t, kBootsMax> nonces, opened_at;
  };

  struct Proposer {
    std::uint32_t phase, value, calls, has_marked_copy, marked_boot, marked_count;
  };

  struct State {
    std::array<Directory, 2> directories;
    std::array<Proposer, 2> proposers;
    std::uint32_t boots;
  };

  using Packed = std::array<std::uint32_t, sizeof(State) / sizeof(std::uint32_t)>;

  static State state_of(explore::Words words) {
    Packed packed{};
    std::ranges::copy(words, packed.begin());
    return std::bit_cast<State>(packed);
  }

  static void add(const State& state, explore::Transitions& out) {
    out.add(static_cast<explore::EventName>(out.size()), std::bit_cast<Packed>(state));
  }

  static bool boot(State& state, std::uint32_t which) {
    if (state.boots == kBootsMax) return false;
    Directory& directory = state.directories[which];
    directory.nonces[directory.boots] = ++state.boots;
    directory.opened_at[directory.boots++] = directory.count++;
    return true;
  }

  bool mark(Proposer& proposer, const Directory& directory) const {
    Lineage lineage{.life = {}, .count = directory.count, .boots = {}};
    for (std::uint32_t i = 0; i < directory.boots; ++i)
      lineage.boots.push_back({{directory.nonces[i]}, directory.opened_at[i]});
    const bool passes =
        rule_ == Rule::kCountsOnly
            ? directory.count >= proposer.marked_count
            : lineage.descends_from({{}, {proposer.marked_boot}, proposer.marked_count});
    if (proposer.marked_boot != 0 && !passes) return false;
    proposer.marked_boot = directory.nonces[directory.boots - 1];
    proposer.marked_count = directory.count;
    return true;
  }

  // Takes the next step of `member move` at `proposer`: it first records the moved member's copy if
  // `rule_` demands that, and then calls the copy instead of the original.
  bool move(State& state, Proposer& proposer) const {
    if (state.directories[kCopy].boots == 0) return false;
    if (rule_ != Rule::kFollowAnnounced && std::exchange(proposer.has_marked_copy, 1) == 0)
      return mark(proposer, state.directories[kCopy]);
    proposer.calls = kCopy;
    return rule_ == Rule::kFollowAnnounced || rule_ == Rule::kQuorumMarks ||
           std::ranges::all_of(state.proposers, &Proposer::has_marked_copy);
  }

  // Runs the next phase of Paxos, whose reply may be lost.  Proposer `i` has the ballot and value i
  // + 1.
  static bool ask(State& state, std::uint32_t i, bool is_heard) {
    Proposer& proposer = state.proposers[i];
    Directory& acceptor = state.directories[proposer.calls];
    if (proposer.phase == kAcknowledged || acceptor.promised > i + 1) return false;
    const std::uint32_t value = proposer.phase == 0 ? acceptor.value : proposer.value;
    if (acceptor.promised != i + 1 || acceptor.value != value) ++acceptor.count;
    acceptor.promised = i + 1;
    acceptor.value = value;
    if (!is_heard || proposer.marked_boot != acceptor.nonces[acceptor.boots - 1]) return true;
    proposer.marked_count = acceptor.count;
    proposer.value = value != 0 ? value : i + 1;
    ++proposer.phase;
    return true;
  }

  const Rule rule_;
  bool both_worked_ = false;
};

TEST(MovedCopyModel, NoScheduleAcknowledgesTwoValues) {
  MovedCopy space(MovedCopy::Rule::kAllMarkFirst);
  EXPECT_EQ(search(space, explore::Order::kBreadthFirst, {}).ending, explore::Ending::kExhausted);
  EXPECT_TRUE(space.both_worked());
}

TEST(MovedCopyModel, EachWeakerRuleDoes) {
  using enum MovedCopy::Rule;
  for (const MovedCopy::Rule rule : {kQuorumMarks, kFollowAnnounced, kCountsOnly}) {
    MovedCopy space(rule);
    EXPECT_EQ(search(space, explore::Order::kBreadthFirst, {}).ending, explore::Ending::kViolation);
  }
}

}  // namespace
}  // namespace holdfast::scenarios
