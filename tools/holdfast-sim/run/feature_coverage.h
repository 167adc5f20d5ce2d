#pragma once

// Checks that the simulated runs exercise enough.  With `--gate-features`, they must make every
// public call and combine every two features.  With `--gate-refusals`, they must provoke the
// reasons for which a server refuses a request.  Code coverage cannot show this: a bug may need two
// features in one run, although each line of both is reached in some run.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/client/error_cause.h"

#include "sim/observer.h"

#include "scenarios/run.h"

namespace holdfast::tools {

struct ServiceMessage;

// Observes the runs of one seed, and records which calls succeeded and which features took effect.
// A feature counts only until the run's faults have ended.  Otherwise the simulator's own final
// checks could supply the second feature of a pair.
class FeatureObserver final : public sim::Observer {
 public:
  // Call before each run.  Sets `at_start` and `at_end` of `hooks`, but not `watcher`.
  void prepare(const scenarios::RunPlan& plan, scenarios::RunHooks& hooks);

  void on_event(const sim::TraceEvent& event) override;
  void on_point(NodeId node, Point point) override;
  void on_life(const sim::LifeNote& note) override;
  void on_fault(const sim::FaultNote& note) override;

  void on_heal(Instant, sim::NodeSet) override { run_.is_healed = true; }

  bool wants_frames() const override { return run_.options.clients.on != 0; }

  void on_frame(const sim::FrameNote& note) override;

  // Returns the names of the calls, refusals and pairs of features, one per line, and clears them.
  std::string take();

 private:
  struct Request {
    // The calls that count as made if this request succeeds.
    std::vector<std::string_view> calls;
    // The features that count as exercised if this request succeeds.
    std::vector<std::string_view> features;
    bool is_append = false;
    bool is_answered = false;
    bool has_succeeded = false;
  };

  struct Run {
    scenarios::ClusterOptions options;
    // The number of machines, without that of the clients.
    int machines = 0;
    scenarios::Cluster* cluster = nullptr;
    bool is_healed = false;
    // The clients' requests, by their connection and request id.
    std::map<std::pair<std::uint64_t, std::uint64_t>, Request> requests;
    // The words of the commands and gRPC calls in progress, by their numbers.
    std::map<std::uint64_t, std::string> commands;
    std::set<std::uint64_t> keyed_appends;
    // The positions to which a client or an application has asked to truncate.
    std::set<std::uint64_t> asked_truncations;
    std::set<NodeId> wiped;
  };

  void note_call(std::string_view name, NodeId at);
  void note_feature(std::string_view name);
  void note_command(const sim::TraceEvent& event);
  void note_log_call(const sim::TraceEvent& event);
  void note_request(const ServiceMessage& message, std::string_view payload);
  void note_answer(const ServiceMessage& message, const sim::FrameNote& note);

  Run run_;
  // Each call, and whether it was made at a listener.
  std::set<std::pair<std::string_view, bool>> calls_;
  std::set<std::string_view> features_;
  std::set<protocol_client::ErrorCause> refusals_;
};

// Adds up the observations of many seeds.
class FeatureCoverage {
 public:
  // `taken` is the result of FeatureObserver::take() for one seed.
  void add(const std::string& taken);

  // Lists the calls and the pairs of features that occurred with no seed, one per line.
  std::string missed() const;

  // Lists the refusals that no seed met and that are not rare, one per line.
  std::string missed_refusals() const;

  // Lists the calls and pairs with the number of seeds that had them, the rarest first.
  std::string counts_text() const;

 private:
  std::map<std::string, std::uint64_t, std::less<>> seeds_;
};

}  // namespace holdfast::tools
