#include "scenarios/subjects/machines/explore/oracle.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "scenarios/explore/log_node_factory.h"
#include "scenarios/subjects/machines/conditions.h"
#include "scenarios/subjects/machines/explore/packing.h"
#include "scenarios/subjects/machines/explore/reports.h"

namespace holdfast::testing::checker {
namespace {

using explore::Observed;
using explore::Seen;

// The ledger is the history of calls.  It keeps their order but no times, so that more states
// merge.
class Ledger {
 public:
  explicit Ledger(std::string_view bytes) {
    if (bytes.empty()) return;
    Unpacker in(bytes);
    for (std::uint64_t left = in.number(); left > 0; --left) {
      const std::uint64_t number = in.number();
      rows_[number] = {.attempt = in.number(),
                       .member = in.number(),
                       .is_in_doubt = in.number() != 0,
                       .outcome = static_cast<Outcome>(in.number()),
                       .input = in.text(),
                       .output = in.text()};
    }
    for (std::uint64_t left = in.number(); left > 0; --left)
      order_.push_back({.is_answer = in.number() != 0, .number = in.number()});
  }

  std::string bytes() const {
    std::string bytes;
    pack(bytes, rows_.size());
    for (const auto& [number, row] : rows_) {
      const auto outcome = static_cast<std::uint64_t>(row.outcome);
      for (const auto word :
           {number, row.attempt, row.member, std::uint64_t{row.is_in_doubt}, outcome})
        pack(bytes, word);
      pack(bytes, row.input);
      pack(bytes, row.output);
    }
    pack(bytes, order_.size());
    for (const Mark& mark : order_) {
      pack(bytes, std::uint64_t{mark.is_answer});
      pack(bytes, mark.number);
    }
    return bytes;
  }

  void ask(const testing::Call& call, std::uint64_t attempt, NodeId member) {
    const auto [place, is_new] = rows_.try_emplace(call.number, Row{.input = call.input});
    Row& row = place->second;
    row = {.attempt = attempt,
           .member = member.value,
           .is_in_doubt = !is_new && row.outcome != Outcome::kFailed,
           .input = row.input};
    std::erase(order_, Mark{.is_answer = true, .number = call.number});
    if (is_new) order_.push_back({.is_answer = false, .number = call.number});
    sort_runs();
  }

  void set_input(std::uint64_t number, const std::string& input) { rows_.at(number).input = input; }

  void answer(std::uint64_t number, std::uint64_t attempt, Outcome outcome, std::string output) {
    Row& row = rows_.at(number);
    if (attempt != row.attempt || outcome == Outcome::kUnknown) return;
    // A failed attempt does not fail the call while an earlier attempt may still take effect.
    if (outcome == Outcome::kFailed && row.is_in_doubt) return;
    row.is_in_doubt = false;
    row.outcome = outcome;
    row.output = std::move(output);
    order_.push_back({.is_answer = true, .number = number});
    sort_runs();
  }

  testing::History history(const Setup& setup) const {
    testing::History all;
    for (const auto& [number, row] : rows_) {
      testing::Call call = setup.call_of(number);
      call.input = row.input;
      call.outcome = row.outcome;
      call.output = row.output;
      call.member = NodeId{static_cast<std::uint8_t>(row.member)};
      for (std::size_t i = 0; i < order_.size(); ++i) {
        if (order_[i].number != number) continue;
        (order_[i].is_answer ? call.returned : call.called) =
            Instant::at(static_cast<std::int64_t>(i + 1) * 1'000'000'000);
      }
      all.push_back(std::move(call));
    }
    return all;
  }

 private:
  struct Row {
    // `attempt` and `member` describe the latest attempt of the call.
    std::uint64_t attempt = 0;
    std::uint64_t member = 0;
    bool is_in_doubt = false;
    Outcome outcome = Outcome::kUnknown;
    std::string input = {};
    std::string output = {};
  };

  struct Mark {
    bool is_answer = false;
    std::uint64_t number = 0;

    friend auto operator<=>(const Mark&, const Mark&) = default;
  };

  void sort_runs() {
    for (auto from = order_.begin(); from != order_.end();) {
      const auto to = std::find_if(
          from, order_.end(), [&](const Mark& mark) { return mark.is_answer != from->is_answer; });
      std::sort(from, to);
      from = to;
    }
  }

  std::map<std::uint64_t, Row> rows_;
  std::vector<Mark> order_;
};

// Adapts an event for the checks of the log's own invariants, which assume that every value is
// unique and is chosen only once.  A state machine may append the same bytes again, so this
// function mixes the position into each value's digest.
std::optional<Seen> for_the_log(const Seen& seen) {
  const auto placed = [&](std::size_t position, std::size_t digest) {
    Seen copy = seen;
    copy.words[digest] = mix(seen.words[digest], seen.words[position]);
    return copy;
  };
  switch (seen.kind) {
    case EventKind::kAccepted:
    case EventKind::kChosen:
      return placed(0, 3);
    case EventKind::kLearned:
      return placed(0, 2);
    case EventKind::kRestoredAction:
      return placed(0, 4);
    case EventKind::kReadEntry:
      return placed(1, 2);
    case EventKind::kReadReturned: {
      Seen copy = seen;
      copy.words[0] = std::uint64_t{static_cast<std::uint8_t>(scenarios::LogOperation::kRead)} << 8;
      return copy;
    }
    default:
      return seen.kind < EventKind::kAppendCalled ? std::optional(seen) : std::nullopt;
  }
}

// Returns true if the member crashed or stopped in this event.
bool is_end_of_life(const Observed& observed) {
  if (observed.what != Observed::What::kStep) return true;
  bool is_busy = false;
  for (const Seen& seen : observed.seen) {
    if (seen.kind == EventKind::kStopped) return true;
    is_busy = is_report(seen, Report::kBusy) || (is_busy && !is_report(seen, Report::kIdle));
  }
  return is_busy;
}

}  // namespace

struct Oracle::Memory {
  std::string violation;
  std::string log;
  // This is the history of the clients' calls, serialised by Ledger::bytes().
  std::string calls;
  // This maps a log position to the state of a state machine that has applied all entries below it.
  std::map<std::uint64_t, std::string> states = {};
  // This maps each running member to the hash of its state machine.
  std::map<std::uint64_t, StateName> instances = {};

  std::string bytes() const {
    std::string bytes;
    for (const std::string* text : {&violation, &log, &calls})
      pack(bytes, *text);
    pack(bytes, states.size());
    for (const auto& [next, state] : states) {
      pack(bytes, next);
      pack(bytes, state);
    }
    pack(bytes, instances.size());
    for (const auto& [node, name] : instances) {
      for (const std::uint64_t word : {node, name.high, name.low})
        pack(bytes, word);
    }
    return bytes;
  }

  static Memory of(std::string_view bytes) {
    Unpacker in(bytes);
    Memory memory{.violation = in.text(), .log = in.text(), .calls = in.text()};
    for (std::uint64_t left = in.number(); left > 0; --left) {
      const std::uint64_t next = in.number();
      memory.states[next] = in.text();
    }
    for (std::uint64_t left = in.number(); left > 0; --left) {
      const std::uint64_t node = in.number();
      memory.instances[node] = {.high = in.number(), .low = in.number()};
    }
    return memory;
  }

  // Remembers the `state` of a state machine that has applied all entries below position `next`.
  // Returns a violation if a different state was seen at that position before.
  std::string note_state(NodeId member, std::uint64_t next, const std::string& state) {
    const std::string& known = states.try_emplace(next, state).first->second;
    if (known == state) return {};
    return fmt::format(
        "standbys_agree: member {} has applied everything before position {} and holds {}, but an "
        "instance that had applied the same positions held {}",
        member.value,
        next,
        shown(state),
        shown(known));
  }
};

std::string Oracle::start() const {
  return Memory{.violation = {}, .log = log_.start(), .calls = {}}.bytes();
}

explore::OracleState Oracle::judge(const std::string& memory, const Observed& observed) const {
  Memory now = Memory::of(memory);
  if (now.violation.empty()) now.violation = check_log(now, observed);
  if (now.violation.empty()) now.violation = take(now, observed);
  return {.memory = now.bytes(), .violation = now.violation};
}

std::string Oracle::check_log(Memory& memory, const Observed& observed) const {
  Observed part{.node = observed.node, .life = observed.life, .what = observed.what, .seen = {}};
  for (const Seen& seen : observed.seen)
    if (auto theirs = for_the_log(seen)) part.seen.push_back(std::move(*theirs));
  if (part.seen.empty() && part.what == Observed::What::kStep) return {};
  explore::OracleState ruling = log_.judge(memory.log, part);
  memory.log = std::move(ruling.memory);
  if (ruling.violation.empty()) return {};
  return ruling.violation + " (this is a fault of holdfast itself; please report it)";
}

std::string Oracle::take(Memory& memory, const Observed& observed) const {
  std::optional<Ledger> ledger;
  const auto calls = [&]() -> Ledger& { return ledger ? *ledger : ledger.emplace(memory.calls); };
  bool instances_changed = false;
  for (const Seen& seen : observed.seen) {
    const std::vector<std::uint64_t>& w = seen.words;
    if (is_report(seen, Report::kWrong)) return seen.bytes;
    if (seen.kind == EventKind::kAsked) {
      calls().ask(setup_.call_of(w[0]), w[1], explore::id_of(observed.node));
    } else if (seen.kind == EventKind::kAnswered) {
      const auto outcome = static_cast<Outcome>(w[2]);
      calls().answer(w[0], w[1], outcome, seen.bytes);
      const std::size_t place = setup_.place_of(w[0]);
      if (outcome == Outcome::kOk ||
          (outcome == Outcome::kUnknown && setup_.kind_of(place).role == testing::Role::kOther)) {
        reached_.calls.insert(place);
      }
    } else if (seen.kind == EventKind::kMoment) {
      reached_.moments.insert(seen.bytes);
    } else if (is_report(seen, Report::kInput)) {
      calls().set_input(w[1], seen.bytes);
    } else if (is_report(seen, Report::kApplied)) {
      std::string problem = memory.note_state(explore::id_of(observed.node), w[1], seen.bytes);
      if (!problem.empty()) return problem;
    } else if (is_report(seen, Report::kInstance)) {
      memory.instances[observed.node] = {.high = w[1], .low = w[2]};
      instances_changed = true;
    }
  }
  if (is_end_of_life(observed) && memory.instances.erase(observed.node) > 0) {
    instances_changed = true;
  }
  if (ledger) {
    memory.calls = ledger->bytes();
    if (std::string problem = check_history(memory.calls); !problem.empty()) return problem;
  }
  return instances_changed ? check_instances(memory) : "";
}

std::string Oracle::check_history(const std::string& calls) const {
  const auto [verdict, is_new] = verdicts_.try_emplace(calls);
  if (!is_new) return verdict->second;
  ++reached_.histories;
  const testing::History history = Ledger(calls).history(setup_);
  for (const testing::Check& check : setup_.definition->checks) {
    const std::optional<testing::Objection> objection = evaluate(check, history);
    if (!objection) continue;
    verdict->second = fmt::format(
        "{}{}: {}", objection->is_undecided ? kUnmodelled : "", check.name, objection->text);
    if (!objection->is_undecided) break;
  }
  return verdict->second;
}

std::string Oracle::check_instances(const Memory& memory) const {
  std::vector<testing::Instance> instances;
  instances.reserve(memory.instances.size());
  for (const auto& [node, name] : memory.instances)
    instances.push_back(node_factory_.instance(name));
  for (const testing::Invariant& invariant : setup_.definition->invariants) {
    const std::string problem = evaluate(invariant, instances);
    if (!problem.empty()) return fmt::format("{}: {}", invariant.name, problem);
  }
  return {};
}

}  // namespace holdfast::testing::checker
