#include "scenarios/subjects/definition/checks.h"

#include <algorithm>
#include <array>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "scenarios/subjects/definition/history_text.h"
#include "scenarios/subjects/definition/linearization.h"

namespace holdfast::testing {
namespace {

using internal::Calls;
using internal::Verdict;

// Returns true if `function` wraps the plain function `known`.  The checks use this to recognise
// built-in functions, for which they have faster algorithms.
template <typename Signature>
bool holds(const std::function<Signature>& function, Signature* known) {
  Signature* const* const target = function.template target<Signature*>();
  return target != nullptr && *target == known;
}

// Returns the writes and the answered reads of each key, in the order in which they began.
std::map<std::string_view, Calls> by_key(const History& history) {
  std::map<std::string_view, Calls> keys;
  for (const Call& call : history) {
    const bool is_answer = call.role == Role::kRead && call.outcome == Outcome::kOk;
    if (call.role == Role::kWrite || is_answer) keys[call.key].push_back(&call);
  }
  for (auto& [key, calls] : keys)
    std::ranges::stable_sort(calls, {}, &Call::called);
  return keys;
}

// A Finding is a check's report of a violation, with the time of the answer that caused it.
struct Finding {
  Instant at;
  Objection objection;
};

template <typename Find>
std::optional<Objection> earliest(const History& history, const Find& find) {
  std::optional<Finding> first;
  for (const auto& [key, calls] : by_key(history)) {
    std::optional<Finding> found = find(calls);
    if (found && (!first || found->at < first->at)) first = std::move(found);
  }
  if (!first) return std::nullopt;
  return std::move(first->objection);
}

// --- texts of objections

// Returns `text` in quotes.  A long text is cut to the part around the offset `focus`.
std::string excerpt(std::string_view text, std::size_t focus = 0) {
  constexpr std::size_t kBytes = 40;
  if (text.size() <= kBytes) return in_quotes(text);
  const std::size_t from = std::min(focus - std::min(focus, kBytes / 2), text.size() - kBytes);
  return (from > 0 ? "..." : "") + in_quotes(text.substr(from, kBytes)) +
         (from + kBytes < text.size() ? "..." : "");
}

// Returns a text such as `call 3 (append a "<3>")` or `call 7 (get a at member 2)`.
std::string named(const Call& call) {
  std::string text = "call " + std::to_string(call.number) + " (" + call.name + ' ' + call.key;
  if (call.role == Role::kWrite) return text + ' ' + excerpt(call.input) + ')';
  if (call.member != NodeId{})
    text += std::string(" ") + call.member_words + ' ' + std::to_string(int{call.member.value});
  return text + ')';
}

// --- linearizable

// Returns the write to cite when explaining why the output of `wrong` differs from the legal output
// in `possible`.  The candidates are writes whose input occurs more often in one output than in the
// other.  The ranking prefers, in this order, writes that can have taken effect before the answer,
// writes that the answer lacks, writes acknowledged before `wrong` began, and later writes.
const Call* write_at_odds(const Calls& calls, const Call& wrong, const Call& possible) {
  const Call* best = nullptr;
  std::array<bool, 3> best_rank{};
  for (const Call* write : calls) {
    if (write->role != Role::kWrite) continue;
    const std::size_t is = occurrences(*write, wrong);
    const std::size_t should = occurrences(*write, possible);
    const std::array rank{write->outcome != Outcome::kFailed && write->called <= wrong.returned,
                          is < should,
                          write->outcome == Outcome::kOk && write->returned < wrong.called};
    if (is == should || rank < best_rank) continue;
    best = write;
    best_rank = rank;
  }
  return best;
}

// Returns the last call with `role` that was answered before `call` began, or null.
const Call* last_before(const Calls& calls, const Call& call, Role role) {
  const Call* last = nullptr;
  for (const Call* each : calls) {
    if (each->role != role || each->outcome != Outcome::kOk) continue;
    if (each->returned < call.called && (!last || each->returned > last->returned)) last = each;
  }
  return last;
}

std::string fate_of(const Call& write, const Call& wrong) {
  if (write.outcome == Outcome::kFailed) return " failed";
  if (write.called > wrong.returned) return " began only afterwards";
  if (write.outcome == Outcome::kUnknown) return " has an unknown outcome";
  return write.returned < wrong.called ? " was acknowledged before" : " ran at the same time";
}

Objection explain(const Calls& calls, const Verdict& verdict) {
  const Call& wrong = *verdict.unexplained;
  Call possible = wrong;
  possible.output = verdict.possible.empty() ? wrong.output : verdict.possible.front();
  const auto focus = static_cast<std::size_t>(
      std::ranges::mismatch(wrong.output, possible.output).in1 - wrong.output.begin());

  Objection objection{named(wrong) + " returned " + excerpt(wrong.output, focus), {wrong.number}};
  std::string& text = objection.text;
  if (verdict.possible.empty()) {
    text += ", which no order of the calls explains";
  } else {
    text += verdict.are_all ? ", but only " : ", which is impossible; ";
    for (const std::string& output : verdict.possible)
      text += (&output == &verdict.possible.front() ? "" : " or ") + excerpt(output, focus);
    text += verdict.are_all ? " was possible" : ", for example, was possible";
  }

  const Call* write = write_at_odds(calls, wrong, possible);
  const Call* read = last_before(calls, wrong, Role::kRead);
  if (write == nullptr && read == nullptr) write = last_before(calls, wrong, Role::kWrite);
  if (write != nullptr) {
    text += "; " + named(*write) + fate_of(*write, wrong);
    objection.calls.push_back(write->number);
    // The message cites an earlier read only if `write` was still unanswered when the wrong call
    // began, and that read had already shown the write's effect.
    const bool was_open = write->outcome != Outcome::kFailed && write->returned >= wrong.called;
    if (!was_open || (read != nullptr && occurrences(*write, *read) == 0)) read = nullptr;
  }
  if (read != nullptr) {
    text += "; " + named(*read) + " had returned " + excerpt(read->output, focus);
    objection.calls.push_back(read->number);
  }
  return objection;
}

Objection undecided(const Calls& calls) {
  const auto unknown = std::ranges::count(calls, Outcome::kUnknown, &Call::outcome);
  return Objection::undecided(
      "cannot decide whether the " + std::to_string(calls.size()) + " calls on key " +
      in_quotes(calls.front()->key) + ", " + std::to_string(unknown) +
      " of them with an unknown outcome, are linearizable: they have too many possible "
      "orders. Use more keys(), or fewer calls_at_a_time()");
}

// --- writes that reads show

// This trie of the writes' inputs computes occurrences() for all writes in one pass over an output.
class InputTree {
 public:
  explicit InputTree(const Calls& writes) : writes_(writes.size()) {
    for (std::size_t i = 0; i < writes.size(); ++i) {
      std::size_t node = 0;
      for (const char byte : writes[i]->input) {
        node = nodes_[node].children.try_emplace(byte, nodes_.size()).first->second;
        if (node == nodes_.size()) nodes_.emplace_back();
      }
      nodes_[node].writes.push_back(i);
    }
  }

  std::vector<std::size_t> count_in(std::string_view output) const {
    std::vector<std::size_t> counts(writes_);
    std::vector<std::size_t> last_end(writes_);
    for (std::size_t from = 0; from < output.size(); ++from) {
      const Node* node = nodes_.data();
      for (std::size_t at = from; at < output.size(); ++at) {
        const auto child = node->children.find(output[at]);
        if (child == node->children.end()) break;
        node = &nodes_[child->second];
        for (const std::size_t write : node->writes) {
          if (from < last_end[write]) continue;
          ++counts[write];
          last_end[write] = at + 1;
        }
      }
    }
    return counts;
  }

 private:
  struct Node {
    std::map<char, std::size_t> children;
    // These are the indexes of the writes whose input is the path from the trie's root to this
    // node.
    std::vector<std::size_t> writes;
  };

  std::size_t writes_;
  std::vector<Node> nodes_ = std::vector<Node>(1);
};

// A Complaint is given how often the input of `write` occurs in the output of `read`.  It returns a
// text that says why this count is wrong, or an empty string if the count is allowed.
using Complaint = std::string (*)(const Call& write, const Call& read, std::size_t count);

std::optional<Finding> first_complaint(const Calls& calls,
                                       const Sightings& sightings,
                                       Complaint complaint) {
  const bool counts_inputs = holds(sightings, occurrences);
  Calls reads;
  Calls writes;
  for (const Call* call : calls) {
    if (call->role == Role::kRead) {
      reads.push_back(call);
    } else if (!counts_inputs || !call->input.empty()) {
      writes.push_back(call);
    }
  }
  std::ranges::stable_sort(reads, {}, &Call::returned);
  const InputTree inputs(counts_inputs ? writes : Calls());
  for (const Call* read : reads) {
    const std::vector<std::size_t> counts = inputs.count_in(read->output);
    for (std::size_t i = 0; i < writes.size(); ++i) {
      const Call& write = *writes[i];
      const std::string wrong =
          complaint(write, *read, counts_inputs ? counts[i] : sightings(write, *read));
      if (wrong.empty()) continue;
      const std::string output = excerpt(read->output, read->output.rfind(write.input));
      return Finding{read->returned,
                     {named(*read) + " returned " + output + ", which " + wrong,
                      {read->number, write.number}}};
    }
  }
  return std::nullopt;
}

std::function<std::optional<Objection>(const History&)> finder_of(Sightings sightings,
                                                                  Complaint complaint) {
  return [sightings = std::move(sightings), complaint](const History& history) {
    return earliest(
        history, [&](const Calls& calls) { return first_complaint(calls, sightings, complaint); });
  };
}

std::string shown_too_often(const Call& write, const Call&, std::size_t count) {
  if (count > 0 && write.outcome == Outcome::kFailed)
    return "shows " + named(write) + ", although that failed";
  if (count < 2) return "";
  return "shows " + named(write) + (count == 2 ? " twice" : ' ' + std::to_string(count) + " times");
}

std::string lost(const Call& write, const Call& read, std::size_t count) {
  if (count > 0 || write.outcome != Outcome::kOk || write.returned >= read.called) return "";
  return "lacks " + named(write) + ", although that was acknowledged before";
}

}  // namespace

std::string register_model(std::string& value, const Call& call) {
  if (call.role != Role::kWrite) return value;
  value = call.input;
  return "";
}

std::string list_model(std::string& value, const Call& call) {
  if (call.role != Role::kWrite) return value;
  value += call.input;
  return "";
}

Check linearizable(Model model) {
  using internal::Shape;
  const Shape shape = holds(model, list_model)       ? Shape::kList
                      : holds(model, register_model) ? Shape::kRegister
                                                     : Shape::kUnknown;
  const auto judge = [model = std::move(model),
                      shape](const Calls& calls) -> std::optional<Finding> {
    const Verdict verdict = internal::linearize(calls, model, shape);
    if (verdict.gave_up) return Finding{Instant::never(), undecided(calls)};
    if (verdict.unexplained == nullptr) return std::nullopt;
    return Finding{verdict.unexplained->returned, explain(calls, verdict)};
  };
  // `needs` lists the kinds of calls that a test must make for this check.  Reads are optional with
  // a model that the user wrote (kUnknown), because its writes may have outputs to check.
  std::vector needs{Role::kWrite};
  if (shape != Shape::kUnknown) needs.push_back(Role::kRead);
  return {"linearizable",
          "Every call seems to happen at one instant between its beginning and its end.",
          [judge](const History& history) { return earliest(history, judge); },
          {},
          std::move(needs)};
}

std::size_t occurrences(const Call& write, const Call& read) {
  if (write.input.empty()) return 0;
  std::size_t count = 0;
  for (std::size_t at = read.output.find(write.input); at != std::string::npos;
       at = read.output.find(write.input, at + write.input.size()))
    ++count;
  return count;
}

Check exactly_once(Sightings sightings) {
  return {"exactly_once",
          "No read shows a write twice, or one that failed.",
          finder_of(std::move(sightings), shown_too_often),
          {},
          {Role::kWrite, Role::kRead}};
}

Check nothing_lost(Sightings sightings) {
  return {"nothing_lost",
          "Every read shows the writes that were acknowledged before it began.",
          finder_of(std::move(sightings), lost),
          {},
          {Role::kWrite, Role::kRead}};
}

}  // namespace holdfast::testing
