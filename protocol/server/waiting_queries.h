#pragma once

// Keeps the queries that wait until their answer changes (WatchRequest).  They need no fiber.
//
// After a change of the service's state, *rounds* ask each distinct question once.  A pause follows
// each round, so that waiting queries take at most a tenth of the service's time.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "protocol/env/amount.h"

#include "protocol/link/live_callbacks.h"
#include "protocol/link/loop.h"
#include "protocol/server/request_handler.h"
#include "protocol/service/query_round.h"

namespace holdfast::protocol_server {

class WaitingQueries {
 public:
  static constexpr std::size_t kQueriesMax = 16'384;
  static constexpr std::size_t kQuestionBytesMax = 16 << 20;

  struct Host {
    // Asks the service, and passes its answers to the second argument.  It is called from the loop.
    std::function<void(std::vector<RoundQuestion>, std::function<void(QueryRound)>)> ask;
    // Returns the error for all queries if none should wait at this machine.
    std::function<std::optional<Failed>()> refusal;
  };

  // `loop` must outlive this object.
  WaitingQueries(Loop& loop, Host host);

  WaitingQueries(const WaitingQueries&) = delete;
  WaitingQueries& operator=(const WaitingQueries&) = delete;

  // Requires: the request is a WatchRequest.
  void add(PendingRequest pending);

  // Reports that the service's state has changed.  May be called in a step of the node.
  void on_changed();

  std::size_t size() const { return size_.used(); }

  void check_state() const;

 private:
  struct Watch {
    std::uint64_t id = 0;
    std::function<void(Response)> reply;
    // The position and the hash of the answer that the client has.
    Position position;
    std::uint64_t hash = 0;
    Instant deadline;
    // True once the service has given the client's answer again, from a state at `position` or
    // later.
    bool is_confirmed = false;
  };

  struct Question {
    Payload text;
    std::vector<Watch> watches = {};
    // The value of `changes_` when this question was last asked.  It is 0 if the question must be
    // asked again even without a change, for example for a new watch.
    std::uint64_t asked_at = 0;
  };

  using Questions = std::map<std::string_view, Question>;
  using Outcome = std::optional<decltype(Response::body)>;

  void plan_round();
  void begin_round();
  void end_round(const QueryRound& round);
  void sweep();
  // Ends each watch of the question for which `outcome` returns a response.
  template <typename Decide>
  void settle(Question& question, const Decide& outcome);
  void send_replies();

  Loop& loop_;
  const Host host_;
  // Each key refers to the text of its question.  A question without watches is removed by sweep(),
  // unless a round is running.
  Questions questions_;
  Amount size_{Limit::kWatches, kQueriesMax};
  Amount question_bytes_{Limit::kQuestionBytes, kQuestionBytesMax};
  std::uint64_t changes_ = 1;
  // The questions of the running round, and the last question that was answered.  The next round
  // continues after that question, so that all get their turn.
  std::vector<Question*> asked_;
  Payload last_asked_;
  LiveCallbacks rounds_;
  Instant pause_until_;
  std::vector<std::function<void()>> replies_;
  Timer round_due_;
  Timer sweep_due_;
};

}  // namespace holdfast::protocol_server
