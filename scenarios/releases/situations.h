#pragma once

// Runs that mix an earlier release with the current code exist to reach certain situations.  This
// class counts how often each occurs, so that a test can require all of them.  It judges nothing.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/observer.h"

#include "scenarios/run.h"

namespace holdfast::scenarios {

class Situations final : public sim::Observer {
 public:
  // `next` may be null; otherwise it gets all notifications too.
  explicit Situations(sim::Observer* next);

  // The cluster must exist from begin() to end().
  void begin(Cluster& cluster) { cluster_ = &cluster; }

  void end();

  // Returns all situations, also those that did not occur.
  std::vector<ObservationCount> counts() const;

  void on_event(const sim::TraceEvent& event) override;
  void on_point(NodeId node, Point point) override;
  void on_life(const sim::LifeNote& note) override;
  void on_fault(const sim::FaultNote& note) override;
  void on_heal(Instant at, sim::NodeSet core) override;

  bool wants_frames() const override { return next_ != nullptr && next_->wants_frames(); }

  void on_frame(const sim::FrameNote& note) override { next_->on_frame(note); }

 private:
  // The history of one data directory.
  struct Directory {
    // The format of the list that the earlier release had at its last event, or 0 for none.
    std::uint32_t list_format = 0;
    // The newest format that the earlier release has confirmed for `holdfast upgrade --finish`.
    std::uint32_t confirmed_format = 0;
    bool was_opened_by_current = false;
    // True if the earlier release has voted after the current code last did.
    bool is_inherited = false;
  };

  void on_earlier_event(const sim::TraceEvent& event);
  void on_current_event(const sim::TraceEvent& event);
  void on_list_migrated(NodeId coordinator);

  sim::Observer* const next_;
  Cluster* cluster_ = nullptr;
  std::map<std::string, std::uint64_t> times_;
  std::map<NodeId, Directory> directories_;
  // The newest format in which the earlier release has voted, as in Directory::list_format.
  std::uint32_t earlier_format_ = 0;
  bool has_earlier_votes_ = false;
  // What the current code has found in directories with older lists.
  bool found_unchosen_vote_ = false;
  bool found_half_finish_ = false;
};

}  // namespace holdfast::scenarios
