#pragma once

// Runs a node's process, from one boot until it ends, under the control of the model checker.  The
// node's sends, disk jobs and alarms (timers) are queued until the checker lets them happen.
//
// Time advances only when an alarm fires, and then exactly to the time of that alarm.  Every boot
// starts at the same instant.  Random numbers depend only on the node, its boot count, and how many
// numbers it has drawn.

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/explore/fingerprint.h"
#include "sim/explore/node_factory.h"

namespace holdfast::explore {

// One event that a node recorded with its tracer, for the checks of properties.
struct Seen {
  EventKind kind;
  std::vector<std::uint64_t> words;
  std::string bytes;

  friend auto operator<=>(const Seen&, const Seen&) = default;
};

struct Sent {
  Node to;
  Frame frame;
};

// The frames (messages) that a node sent and the events that it recorded during one step.  A step
// is the node's handling of one input, such as a frame or an alarm.
struct Effects {
  std::vector<Sent> sent;
  std::vector<Seen> seen;
};

// Describes which events a running node can receive next.
struct EnabledEvents {
  bool hears = false;
  bool alarm = false;
  Kinds asks = 0;
  // For each of the disk's two job queues (lanes), true if a job is waiting.
  std::array<bool, 2> jobs{};

  friend bool operator==(const EnabledEvents&, const EnabledEvents&) = default;
};

inline constexpr std::array kLanes{Lane::kCommit, Lane::kBulk};

// Says when the jobs of a node's disk run.
enum class Disks : std::uint8_t {
  kSlow,   // Each job is a separate event, so any other event may come first.
  kEager,  // Jobs run within the step that submitted them.  The power may fail before each job.
};

// Says when two local states of a node count as different.
enum class Identity : std::uint8_t {
  kHistory,  // They differ if the sequences of events since the boot differ.
  kState,    // They differ if the node's own hash of its state differs (Actor::state_name()).
};

struct ExecutionOptions {
  Disks disks = Disks::kSlow;
  Identity identity = Identity::kState;
  // If true, the checker verifies that two sequences of events that give a node the same state hash
  // really leave the node behaving identically.
  bool audit = false;
};

// For each disk lane, says whether its first waiting job had run when the power failed.
struct Cut {
  std::array<bool, 2> ran{};
};

// Returns all values of Cut that are possible, given which lanes have a waiting job
// (`standing.jobs`).
std::vector<Cut> cuts(const EnabledEvents& standing);

class NodeProcess {
 public:
  // `life` is the node's boot count, from 1.  `node_factory` must outlive this object.
  NodeProcess(const NodeFactory& node_factory,
              Node node,
              std::uint32_t life,
              const Image& image,
              ExecutionOptions terms);
  ~NodeProcess();

  // Each of these runs one step of the node, which lasts until the node has to wait.
  Effects start();
  Effects deliver(const Frame& frame);
  Effects ring();
  Effects finish_job(Lane lane);
  Effects perform(Operation operation);
  Effects break_disk(bool done);

  EnabledEvents standing() const;

  bool deaf_to(const Frame& frame, Losses losses) const;

  // Returns the fingerprint (hash) of the node's state.  Call it between steps.  Requires:
  // Identity::kState.
  Fingerprint state_name() const;

  // With Disks::kEager: makes the power fail in the next step, after `jobs` disk jobs.
  void fail_after(unsigned jobs) { jobs_left_ = jobs; }

  // With Disks::kEager: returns how many disk jobs the last step ran.
  unsigned jobs_run() const { return jobs_run_; }

  // Returns true if the process stopped by itself in the last step.
  bool ended() const { return actor_->ended(); }

  // Returns the contents of the node's disk.  Requires: ended().
  Image left_behind() const { return actor_->survivors().front(); }

  // Simulates a power loss, and returns all possible contents of the disk afterwards.  No other
  // method may be called after this one.
  std::vector<Image> crash(Cut cut);

 private:
  class Ports;

  template <typename Step>
  Effects step(const Fingerprint& input, Step step);

  void finish(Lane lane);

  Node node_;
  ExecutionOptions terms_;
  std::optional<unsigned> jobs_left_;
  unsigned jobs_run_ = 0;
  std::unique_ptr<Ports> ports_;
  std::unique_ptr<Actor> actor_;
};

// Returns the fingerprint of a frame, computed from its receiver and its bytes.
Fingerprint fingerprint_of_frame(Node to, std::string_view bytes);

// The inputs of a step other than a frame.  name_of() returns the fingerprint of such an input; a
// delivery uses fingerprint_of_frame() instead.
enum class Given : std::uint32_t { kBoot = 1, kRing, kFinishJob, kPerform, kDiskError };

Fingerprint name_of(Given given, std::uint32_t argument);

}  // namespace holdfast::explore
