#pragma once

// Carries the results of commands from the fiber that applies them to the calls that wait for them.

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "protocol/env/hash.h"

#include "protocol/service/records.h"
#include "protocol/service/sessions.h"

namespace holdfast::protocol_service {

class CommandResults {
 public:
  // While this object exists, the results of all commands from `since` on are kept.  Its destructor
  // also runs when the fiber is cancelled.
  class Waiter {
   public:
    Waiter(CommandResults& results, Position since)
        : all_(results.waiting_since_),
          own_(all_.insert(since)) {}

    ~Waiter() { all_.erase(own_); }

    Waiter(const Waiter&) = delete;
    Waiter& operator=(const Waiter&) = delete;

   private:
    std::multiset<Position>& all_;
    const std::multiset<Position>::iterator own_;
  };

  // Keeps the result if a call waits.
  void add(Position position, const CommandResult& result) {
    if (!waiting_since_.empty()) results_.emplace_hint(results_.end(), position, result);
  }

  std::optional<CommandResult> find(Position position) const {
    const auto found = results_.find(position);
    return found == results_.end() ? std::nullopt : std::optional(found->second);
  }

  void drop(Position position) { results_.erase(position); }

  void drop_all() { results_.clear(); }

  bool empty() const { return results_.empty(); }

  std::size_t waiters() const { return waiting_since_.size(); }

  // Forgets all that no call can ask for, now that the log is applied below `applied`.
  void prune(Position applied) {
    std::erase_if(late_, [&](const auto& late) { return late.second.position < applied; });
    const Position wanted = waiting_since_.empty() ? applied : *waiting_since_.begin();
    results_.erase(results_.begin(), results_.lower_bound(wanted));
  }

  // Remembers a command that is chosen at `position`, and was not applied by its deadline.
  void note_late(const ServiceRecord& command, Position position) {
    late_[{command.key.client, command.key.sequence}] = {position, hash_bytes(command.bytes)};
  }

  // Returns the position of a late command with the same key and bytes, unless it is applied.
  std::optional<Position> late_copy_of(const ServiceRecord& command, Position applied) const {
    const auto late = late_.find({command.key.client, command.key.sequence});
    if (late == late_.end() || late->second.position < applied ||
        late->second.hash != hash_bytes(command.bytes))
      return std::nullopt;
    return late->second.position;
  }

  // All state of this object, for the model checker.
  std::string digest() const {
    std::string out;
    const auto put = [&](std::initializer_list<std::uint64_t> numbers) {
      for (const std::uint64_t number : numbers)
        put_varint(number, out);
    };
    for (const auto& [key, late] : late_)
      put({key.first, key.second, late.position.value, late.hash});
    put({waiting_since_.size()});
    for (const Position since : waiting_since_)
      put({since.value});
    for (const auto& [position, result] : results_) {
      put({position.value, static_cast<std::uint64_t>(result.kind), result.position.value});
      put({result.answer ? hash_bytes(*result.answer) : 0});
    }
    return out;
  }

 private:
  struct LateCommand {
    Position position;
    std::uint64_t hash = 0;
  };

  std::multiset<Position> waiting_since_;
  std::map<Position, CommandResult> results_;
  // The late commands, by their client and sequence number.
  std::map<std::pair<std::uint64_t, std::uint64_t>, LateCommand> late_;
};

}  // namespace holdfast::protocol_service
