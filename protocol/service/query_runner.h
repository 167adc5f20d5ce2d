#pragma once

// Answers queries with this machine's state of the service.

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/service/log_snapshots.h"
#include "protocol/service/query_round.h"
#include "protocol/service/watched_worker.h"

namespace holdfast::protocol_service {

class QueryRunner {
 public:
  using Result = tl::expected<Answered, Failed>;

  struct Uses {
    LogCursor& cursor;
    WatchedWorker& worker;
    const AnswerComparison& comparison;
    const LogSnapshots& snapshots;
  };

  // A call of the service that changes nothing.
  struct Question {
    // One of the names in ServiceCall.
    std::string_view function;
    // Runs on the worker's thread, so it must own its data.
    std::function<StateResult<std::string>(const ServiceState&)> answer;
  };

  QueryRunner(const ServiceSetup& setup, Uses uses)
      : setup_(setup),
        uses_(uses),
        answered_(setup.host.scheduler()) {}

  // Replicator describes these two.
  Result query(const Question& question, Consistency consistency, Instant deadline);
  QueryRound ask_round(std::vector<RoundQuestion> questions);

  // Ends the wait of the query or the round that has made `call`, if there is one.
  void note_crash(ServiceCallPtr call);

 private:
  Result ask(const ServiceCallPtr& call, const Question& question);
  Result ask_by(Instant deadline, const Question& question);

  const ServiceSetup& setup_;
  const Uses uses_;
  // Notified when a query has ended or crashed.
  Event answered_;
  ServiceCallPtr crashed_;
};

}  // namespace holdfast::protocol_service
