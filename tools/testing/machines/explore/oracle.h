#pragma once

// What is right for a user's state machine, as an oracle of the checker: the user's checks and
// invariants, that standbys agree, and what holdfast's own oracle says of votes, of what is
// learned and truncated, and of reads of the log.
//
// All that its verdicts depend on is in its memory, which is part of every state:
//
//   * The history of calls, with their order but no times.  Calls that begin with no answer between
//     them count as begun in the order of their numbers, and so do answers with no beginning
//     between them.  Clients could have seen that history, since requests and answers take time,
//     and it has the same pairs of calls of which one ended before the other began.  Of a repeated
//     write only the last attempt's answer counts; the earlier ones are taken for lost.
//   * For each position, the state of the first instance that came so far, dead or alive.
//   * The digest of each live instance at the end of its last step.  Invariants are asked of
//     instances with those digests (NodeFactory::instance()).

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "sim/explore/oracle.h"

#include "scenarios/explore/log_oracle.h"
#include "tools/testing/machines/explore/node_factory.h"

namespace holdfast::scenarios::guest {

// What happened anywhere in a search.
struct Reached {
  // Places in Setup::calls: a read or a write succeeded, or any other call returned.
  std::set<std::size_t> calls;
  std::set<std::string> moments;
  // Different ones that the checks were asked about.
  std::size_t histories = 0;
};

class Oracle final : public explore::Oracle {
 public:
  // Both outlive it.
  Oracle(const Setup& setup, const NodeFactory& node_factory)
      : setup_(setup),
        node_factory_(node_factory),
        log_(setup.members) {}

  std::string start() const override;

  // A violation stays.
  explore::Ruling judge(const std::string& memory,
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
  LogOracle log_;
  mutable Reached reached_;
  // By history.
  mutable std::map<std::string, std::string> verdicts_;
};

}  // namespace holdfast::scenarios::guest
