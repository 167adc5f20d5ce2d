// This is Wing and Gong's search for a linearization, with Lowe's cache of visited states.  A state
// is the set of calls that are ordered already, and the value after them.
//
// Writes with an unknown outcome stay candidates forever, and would multiply the states.  So the
// search tries them last, and as few in a row as possible.  It drops a state if it has already
// reached the same state with a subset of those writes.

#include "scenarios/subjects/definition/linearization.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "protocol/env/state_hash.h"

namespace holdfast::testing::internal {
namespace {

// A search gives up after kSteps steps plus kStepsPerCall for each answered call, which is about a
// second for every few thousand calls.  It also gives up if its queue exceeds kQueuedBytes.
constexpr std::size_t kSteps = 500'000;
constexpr std::size_t kStepsPerCall = 200;
constexpr std::size_t kQueuedBytes = 256 << 20;

enum class Result : std::uint8_t { kFound, kNone, kGaveUp };

struct Question {
  const Calls& calls;
  const Model& model;
  Shape shape;
  // The search treats calls that were answered after this instant as unanswered.
  Instant until = Instant::never();
  // If `open` is set, the search ignores that call's recorded output, and accepts any output that
  // is not in `except`.  This finds the answers that the call could legally have given.
  const Call* open = nullptr;
  std::vector<std::string> except = {};
};

struct State {
  // Both fields index the answered calls.  `next` is the first call that began too late to come
  // next, and `pending` has the earlier calls that are not ordered yet.
  std::size_t next = 0;
  std::vector<std::size_t> pending;
  // `used` has the ascending indexes of the writes with an unknown outcome that the search has put
  // into the order so far.  `guesses` counts how many of them follow the last ordered read.
  std::vector<std::size_t> used;
  std::size_t guesses = 0;
  std::string value;
  std::string open_output;
  // If this is set, the search has tried every answered call as the next one from this state, so it
  // now tries a write whose outcome is unknown.  `guesses` already counts that write.
  bool must_guess = false;

  std::size_t ordered() const { return next - pending.size(); }

  std::size_t bytes() const {
    return sizeof(State) + value.size() + open_output.size() +
           (pending.size() + used.size()) * sizeof(std::size_t);
  }
};

bool is_less_promising(const State& a, const State& b) {
  return std::tuple(b.guesses, a.ordered()) < std::tuple(a.guesses, b.ordered());
}

class Search {
 public:
  explicit Search(const Question& question) : question_(question) {
    for (const Call* call : question.calls) {
      if (call->outcome == Outcome::kFailed || call->called > question.until) continue;
      if (call->outcome == Outcome::kOk && call->returned <= question.until) {
        answered_.push_back(call);
      } else if (call->role == Role::kWrite) {
        unknown_.push_back(call);
      }
    }
    shortest_from_.resize(answered_.size() + 1);
    for (std::size_t i = answered_.size(); i-- > 0;)
      shortest_from_[i] = shorter(shortest_from_[i + 1], answered_[i]);
  }

  Result run() {
    State first;
    admit(first);
    enqueue(std::move(first));
    while (!queue_.empty()) {
      std::ranges::pop_heap(queue_, is_less_promising);
      State state = std::move(queue_.back());
      queue_.pop_back();
      queued_bytes_ -= state.bytes();
      if (state.pending.empty()) {
        open_output_ = std::move(state.open_output);
        return Result::kFound;
      }
      if (steps_ > kSteps + kStepsPerCall * answered_.size() || queued_bytes_ > kQueuedBytes)
        return Result::kGaveUp;
      if (state.must_guess) {
        guess(state);
      } else {
        expand(std::move(state));
      }
    }
    return Result::kNone;
  }

  // Returns the output that the call Question::open has in the order that the search found.  It is
  // valid only after run() has returned kFound.
  const std::string& open_output() const { return open_output_; }

 private:
  // Returns `call` if it is a read whose known output is shorter than that of `read`, and otherwise
  // `read`, which may be null.
  const Call* shorter(const Call* read, const Call* call) const {
    if (call->role != Role::kRead || call == question_.open) return read;
    return read != nullptr && read->output.size() <= call->output.size() ? read : call;
  }

  // Returns the time of the earliest pending answer.  A call that began later cannot come next.
  Instant horizon(const State& state) const {
    Instant first = Instant::never();
    for (const std::size_t i : state.pending)
      first = std::min(first, answered_[i]->returned);
    return first;
  }

  void admit(State& state) const {
    Instant limit = horizon(state);
    for (; state.next < answered_.size() && answered_[state.next]->called <= limit; ++state.next) {
      state.pending.push_back(state.next);
      limit = std::min(limit, answered_[state.next]->returned);
    }
  }

  // Returns false if `write` cannot come next in an append-only list.  A list only grows, so every
  // read that is not ordered yet must show the write's input right after the current value.
  bool fits_list(const State& state, const Call& write) const {
    if (question_.shape != Shape::kList) return true;
    const Call* read = shortest_from_[state.next];
    for (const std::size_t i : state.pending)
      read = shorter(read, answered_[i]);
    if (read == nullptr) return true;
    return read->output.size() >= state.value.size() &&
           read->output.compare(state.value.size(), write.input.size(), write.input) == 0;
  }

  // Returns false if ordering `write`, whose outcome is unknown, next is useless.  In a register,
  // such a write matters only if a read that returns its input follows directly.
  bool fits_register(const State& state, const Call& write) const {
    if (question_.shape != Shape::kRegister) return true;
    return std::ranges::any_of(state.pending, [&](std::size_t i) {
      const Call& call = *answered_[i];
      return call.role == Role::kRead && (&call == question_.open || call.output == write.input);
    });
  }

  // Returns the state after the answered call `i`, or nullopt if the model gives that call another
  // output.
  std::optional<State> after(const State& state, std::size_t i) {
    ++steps_;
    const Call& call = *answered_[i];
    State next = state;
    std::string output = question_.model(next.value, call);
    if (&call == question_.open) {
      if (std::ranges::count(question_.except, output) > 0) return std::nullopt;
      next.open_output = std::move(output);
    } else if (output != call.output) {
      return std::nullopt;
    }
    if (call.role == Role::kRead) next.guesses = 0;
    std::erase(next.pending, i);
    admit(next);
    return next;
  }

  void expand(State state) {
    // A read changes nothing, so nothing is lost by ordering it as early as it fits.
    for (const std::size_t i : state.pending) {
      if (answered_[i]->role != Role::kRead) continue;
      if (auto next = after(state, i)) return visit(std::move(*next));
    }
    for (const std::size_t i : state.pending) {
      if (answered_[i]->role != Role::kWrite || !fits_list(state, *answered_[i])) continue;
      if (auto next = after(state, i)) visit(std::move(*next));
    }
    if (state.used.size() == unknown_.size()) return;
    state.must_guess = true;
    ++state.guesses;
    enqueue(std::move(state));
  }

  void guess(const State& state) {
    const Instant limit = horizon(state);
    for (std::size_t i = 0; i < unknown_.size() && unknown_[i]->called <= limit; ++i) {
      const Call& write = *unknown_[i];
      if (std::ranges::binary_search(state.used, i)) continue;
      if (!fits_list(state, write) || !fits_register(state, write)) continue;
      ++steps_;
      State next = state;
      next.must_guess = false;
      next.used.insert(std::ranges::upper_bound(next.used, i), i);
      question_.model(next.value, write);
      visit(std::move(next));
    }
  }

  void visit(State state) {
    StateHash hash;
    hash.add(state.next);
    for (const std::size_t i : state.pending)
      hash.add(i);
    hash.add(std::string_view(state.value));
    auto& ways = seen_[hash.name()];
    steps_ += ways.size() / 16;
    for (const std::vector<std::size_t>& used : ways)
      if (std::ranges::includes(state.used, used)) return;
    ways.push_back(state.used);
    enqueue(std::move(state));
  }

  void enqueue(State state) {
    queued_bytes_ += state.bytes();
    queue_.push_back(std::move(state));
    std::ranges::push_heap(queue_, is_less_promising);
  }

  const Question& question_;
  Calls answered_;
  Calls unknown_;
  // Element i is the read with the shortest output among the answered calls from index i on.
  Calls shortest_from_;
  // This is the cache of visited states.  The key is a state's hash, which omits the writes with an
  // unknown outcome.  The value lists the sets of such writes with which the state was reached.
  std::map<StateName, std::vector<std::vector<std::size_t>>> seen_;
  std::vector<State> queue_;
  std::size_t queued_bytes_ = 0;
  std::size_t steps_ = 0;
  std::string open_output_;
};

// Each answer only rules orders out, so an impossible history stays impossible, and a binary search
// finds the first impossible answer.  If a search gives up, the result may be a later call.
const Call* first_unexplained(Question question) {
  Calls answers = question.calls;
  std::erase_if(answers, [](const Call* call) { return call->outcome != Outcome::kOk; });
  std::ranges::stable_sort(answers, {}, &Call::returned);
  return *std::partition_point(answers.begin(), answers.end() - 1, [&](const Call* answer) {
    question.until = answer->returned;
    return Search(question).run() != Result::kNone;
  });
}

}  // namespace

Verdict linearize(const Calls& calls, const Model& model, Shape shape) {
  Question question{calls, model, shape};
  Result result = Search(question).run();
  if (result != Result::kNone) return {.gave_up = result == Result::kGaveUp};

  question.open = first_unexplained(question);
  question.until = question.open->returned;
  while (true) {
    Search search(question);
    result = search.run();
    if (result != Result::kFound || question.except.size() == 2) break;
    question.except.push_back(search.open_output());
  }
  return {.unexplained = question.open,
          .possible = std::move(question.except),
          .are_all = result == Result::kNone};
}

}  // namespace holdfast::testing::internal
