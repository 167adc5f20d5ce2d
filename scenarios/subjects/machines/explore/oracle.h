#pragma once

// The oracle (the property checker) with which the model checker decides whether a user's state
// machine behaves correctly.  It applies the user's checks and invariants.  If the user has called
// Simulation::standbys_agree(), it checks that members which have applied the same entries have the
// same state.  It also applies LogOracle (scenarios/explore/log_oracle.h), which checks the
// replicated log itself.
//
// The verdicts depend only on the oracle's memory, the data that it keeps between steps (runs of an
// event handler).  The memory is part of every state of the search.  Below, an instance is the
// state machine's object on one member.  Its digest is a string with all its state, which the
// user's function Simulation::digest() returns.  The memory holds:
//
//   * The history of calls: the order of their starts and answers, without times.  Starts with no
//     answer between them are sorted by call number, and so are answers with no start between
//     them.  This sorting does not change which calls ended before which others began.  Clients
//     could have observed the sorted history, since requests and answers take time to travel.
//     For a retried write, only the answer to the last attempt counts; earlier answers are
//     treated as lost.
//   * For each log position, the state of the first instance that applied the log up to there, even
//     if that instance has crashed since.
//   * The digest of each running instance at the end of its last step.  Invariants are checked on
//     instances with these digests (NodeFactory::instance() in node_factory.h).

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "sim/explore/oracle.h"

#include "scenarios/explore/log_oracle.h"
#include "scenarios/subjects/machines/explore/node_factory.h"

namespace holdfast::testing::checker {

// Coverage statistics, collected over all states of a search.
struct Reached {
  // The indexes in Setup::calls of the reads and writes that succeeded at least once, and of the
  // other calls that returned at least once.
  std::set<std::size_t> calls;
  std::set<std::string> moments;
  // The number of distinct histories that were checked.
  std::size_t histories = 0;
};

class Oracle final : public explore::Oracle {
 public:
  // `setup` and `node_factory` must outlive this object.
  Oracle(const Setup& setup, const NodeFactory& node_factory)
      : setup_(setup),
        node_factory_(node_factory),
        log_(setup.members) {}

  std::string start() const override;

  // Once a violation has been found, it is kept in the memory and reported for all later steps too.
  explore::OracleState judge(const std::string& memory,
                             const explore::Observed& observed) const override;

  const Reached& reached() const { return reached_; }

 private:
  struct Memory;

  std::string take(Memory& memory, const explore::Observed& observed) const;
  std::string check_history(const std::string& calls) const;
  std::string check_instances(const Memory& memory) const;
  std::string check_log(Memory& memory, const explore::Observed& observed) const;

  const Setup& setup_;
  const NodeFactory& node_factory_;
  scenarios::LogOracle log_;
  mutable Reached reached_;
  // Caches the result of the user's checks for each history.
  mutable std::map<std::string, std::string> verdicts_;
};

}  // namespace holdfast::testing::checker
