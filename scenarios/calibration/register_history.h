#pragma once

// Records the calls and results of a register's clients, and checks them for linearizability.  A
// history is linearizable if each operation can be placed at one instant between its call and its
// return so that every read returns the last value written (Herlihy and Wing, "Linearizability",
// 1990).

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/explore/automata.h"
#include "sim/explore/typed_behaviour.h"

namespace holdfast::scenarios {

// The value of a register.  0 is the initial value, before any write.
using RegisterValue = std::uint32_t;

struct RegisterCall {
  std::optional<RegisterValue> write;  // The value to write, or nullopt for a read.
  friend auto operator<=>(const RegisterCall&, const RegisterCall&) = default;
};

// One step of a client: its current operation returns, or it calls the next one, or both.
struct ClientStep {
  explore::Node client;
  std::optional<RegisterValue> returned;  // The value that a read returned; 0 for a write.
  std::optional<RegisterCall> called;
  friend auto operator<=>(const ClientStep&, const ClientStep&) = default;
};

// Assigns a number to each distinct ClientStep.  The number is never explore::kNothingSeen, which
// marks a step with nothing to observe.
class ClientRecord {
 public:
  explore::Observation number_of(const ClientStep& step) { return steps_.number_of(step) + 1; }

  const ClientStep& operator[](explore::Observation number) const { return steps_[number - 1]; }

 private:
  explore::Interned<ClientStep> steps_;
};

class RegisterHistory : public explore::Judge {
 public:
  // `record` must outlive this object.
  explicit RegisterHistory(const ClientRecord& record) : record_(record) {}

  explore::Judgement start() override { return histories_.number_of({}); }

  explore::Judgement observe(explore::Judgement now, explore::Observation seen) override;
  std::string violation(explore::Judgement now) override;

 private:
  struct Operation {
    RegisterCall call;
    std::optional<RegisterValue> returned;  // Nullopt while the operation has not returned.
    // For each other client, how many of its operations had returned when this one was called.
    std::map<explore::Node, std::uint32_t> after;
    friend auto operator<=>(const Operation&, const Operation&) = default;
  };

  // The operations of each client, in the order of their calls.
  using History = std::map<explore::Node, std::vector<Operation>>;

  // For each client, how many of its operations have been placed in the linear order so far.
  using Explained = std::map<explore::Node, std::uint32_t>;
  static bool explainable(const History& history, Explained& explained, RegisterValue value);

  const ClientRecord& record_;
  explore::Interned<History> histories_;
  std::map<explore::Judgement, bool> explainable_;
};

}  // namespace holdfast::scenarios
