#pragma once

// One client of a user's service in a simulated run.  It uses the real client library, and compares
// each answer with the commands that the machines have applied.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "scenarios/cluster/client_calls.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/subjects/machines/story.h"
#include "scenarios/subjects/services/checked_service.h"

namespace holdfast::testing {

inline constexpr std::string_view kSnapshotCall = "snapshot";
inline constexpr std::string_view kBarrierCall = "barrier";
inline constexpr std::string_view kTickCall = "tick";
// The kind of the clients that the test starts by itself.
inline constexpr const char* kOwnClient = "the test's own";
inline constexpr std::string_view kWatches = "watches_see_changes";
inline constexpr std::string_view kFeedIsExact = "feed_is_exact";

// Thrown to end a client's function.
struct ClientEnd {};

// Calls a client's function.  Returns an error if that throws a std::exception.
std::optional<std::string> run_client(const std::function<void()>& body);

// All clients of one run share these records.
struct ClientRecords {
  scenarios::Cluster& cluster;
  Story& story;
  // Reports a violation.  `request` is the number of the request that demonstrates it, or 0.
  std::function<void(std::string_view property, std::string text, std::uint64_t request, Site)>
      object;

  // Gets each answer that must be linearizable.
  std::function<void(Position, const Tagged&)> answered;
  // Returns the position of the poison command (programs.h), which stops the machines.  Returns 0
  // until a machine has reached that command.
  std::function<Position()> poison_position;

  // The longest sequence of commands that a machine has applied.
  AppliedCommands commands = {};
  // The position at which a consumer of the former cluster would go on, if the restore has lost a
  // command that it has seen.
  std::optional<Position> lost_consumer = {};
  // The highest number of commands that an answer has included.
  std::uint64_t acknowledged = 0;
  // The clients and sequence numbers of the commands that were reported as not applied.
  std::set<std::pair<std::uint64_t, std::uint64_t>> refused = {};
  std::map<std::string, scenarios::CallCount> counts = {};
  std::uint64_t clients = 0;
  std::uint64_t requests = 0;
  // When the faults have ended.
  std::optional<Instant> healed_at = {};
  // When each open request began, by its number.
  std::map<std::uint64_t, Instant> open = {};
  // The latest request of each client.
  std::map<std::uint64_t, std::uint64_t> latest = {};
  // For each client, the index of the timeline's line about its latest command.
  std::map<std::uint64_t, std::size_t> submit_lines = {};

  void count(std::string_view name, Outcome outcome);
};

class ClientSession final : public Session {
 public:
  // `first` is the machine that the client contacts first.  `arg` seeds draw() and the client's own
  // random choices.  With an `arg` of 1, the client uses no forwarding, and sends no late copies of
  // its commands.
  ClientSession(ClientRecords& records,
                scenarios::ClientCalls& calls,
                std::string kind,
                NodeId first,
                std::uint32_t arg);
  ~ClientSession() override;

  std::string submit(std::string command) override;
  std::string query(std::string question) override;
  std::string stale_query(std::string question) override;
  std::string watch(std::string question, std::string previous) override;
  std::uint32_t version() const override;
  void sleep_for(Duration time) override;
  std::uint64_t draw(std::uint64_t bound) override;

  std::uint64_t number() const override { return number_; }

  // These make requests that test only the library, and do not reach the user's class.  In order: a
  // command, a query at `machine`, a series of watches, and a poison command (programs.h).
  void probe_submit(std::string_view bytes = {});
  void probe_query(NodeId machine);
  void probe_watch();
  void submit_poison();

  // Follows the feed until it has all events from before the end of the faults (feed_consumer.cc).
  void consume();

  scenarios::ClientCalls& calls() { return calls_; }

  // The number of the last request.
  std::uint64_t request() const { return request_; }

 private:
  using Answer = protocol_client::ClientResult<protocol_client::Answered>;

  [[noreturn]] void fail(std::string_view text, Site site) override;
  // Returns true with a chance of one in `parts`.
  bool chooses(std::uint64_t parts);
  void begin_request(std::string_view name, const std::string& text);
  void end_request(std::string_view name, Outcome outcome, const std::string& text);
  Tagged send(Tagged command, const std::string& text);
  void check_answer(const Tagged& command, const protocol_client::Answered& answered);
  void repeat_late(const Tagged& command, Position after, protocol_client::Answered first);
  Tagged ask(const Tagged& question,
             protocol_client::Consistency consistency,
             std::optional<NodeId> only_at);
  Tagged await_change(const Tagged& question);
  // These are defined in feed_consumer.cc.  The first returns where the consumer goes on.
  Position start_with_dump();
  void check_events(Position from, const protocol_client::EventPage& page);
  void check_loss(Position from, const protocol_client::Failed& failed, std::uint64_t bytes_kept);
  void check_lost_consumer();
  void demand_of_feed(bool condition, const std::string& text);

  ClientRecords& records_;
  scenarios::ClientCalls& calls_;
  const std::string kind_;
  const std::uint32_t arg_;
  const std::uint64_t number_;
  scenarios::SimClient writer_;
  scenarios::SimClient reader_;
  std::uint64_t sequence_ = 0;
  std::uint64_t draws_ = 0;
  std::uint64_t choices_ = 0;
  std::uint64_t requests_after_faults_ = 0;
  // These describe the present request: its number, its number in the trace, the index of its line
  // in the timeline, and the value of ClientRecords::acknowledged when it began.
  std::uint64_t request_ = 0;
  std::uint64_t traced_ = 0;
  std::size_t line_ = 0;
  std::uint64_t floor_ = 0;
  // The last answer to a query or a watch, and its question.
  protocol_client::Answered seen_;
  std::optional<std::string> seen_for_;
};

}  // namespace holdfast::testing
