#pragma once

// A layer between a member and the model checker's network, disk and tracer.  Below, a step is one
// run of an event handler, a disk job is an asynchronous disk operation, and a frame is a network
// message.  The layer lets the checker do two more things.
//
// First, the checker can crash a member at a crash point, which a user's state machine marks by
// calling Host::moment().  The checker itself can crash a member before each disk job of a step, so
// this layer turns a crash point into an empty disk job.  The member's code keeps running, as it
// does in production, but its later frames, trace events and jobs are queued here until the empty
// job has completed.  If the member crashes before that job, nothing that it did after the crash
// point has any effect.
//
// Second, the checker can delay bulk jobs (the disk jobs other than the log's durable writes).
// They are then queued here in order, and the checker decides when the oldest one completes.

#include <cstddef>
#include <deque>
#include <functional>
#include <string_view>

#include "protocol/env/process.h"
#include "protocol/env/state_hash.h"

namespace holdfast::testing::checker {

class PortGate final : public Network, public Disk, public Tracer {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;

    // Called as soon as the member records a trace event, even if the event is then queued.
    virtual void on_record(EventKind kind, std::initializer_list<std::uint64_t> words) = 0;
    // Returns a hash that identifies the job which is being submitted.  It covers all data that the
    // job's closure could have captured.
    virtual StateName name_job() = 0;
    // Runs a bulk job and then its completion callback.
    virtual void finish_bulk(const Job& job, const Done& done) = 0;
    // Runs `code` as one step of the member.
    virtual void step(const std::function<void()>& code) = 0;
  };

  // The objects behind `ports`, and `owner`, must outlive this object.
  PortGate(const Ports& ports, Owner& owner) : ports_(ports), owner_(owner) {}

  void send(NodeId to, Frame frame) override;
  void submit(Lane lane, Job job, Done done) override;
  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override;

  void reach(Point) override {}

  void moment(std::string_view name);

  // Sets whether bulk jobs are queued from now on (true), or complete within the step that submits
  // them (false).
  void hold(bool holds) { holds_ = holds; }

  // Returns the oldest bulk job that has not run yet, or null if there is none.
  const Job* oldest() const { return held_.empty() ? nullptr : &held_.front().job; }

  // Makes the oldest queued bulk job complete within the current step.
  void release();

  // Discards the queued bulk jobs.  Called when the member has stopped.
  void drop_held();

  // Returns true if a disk job is still pending on the checker's disk.  Such a job was passed on by
  // this object during the checker's current event.
  bool is_busy() const { return jobs_ > 0; }

  std::size_t jobs_in_step() const { return jobs_in_step_; }

  // Must be called after each step of the member.
  void end_step();

  // Hashes the queued jobs.  Call this only between two events of the checker.
  void add_state(StateHash& hash) const;

 private:
  struct Held {
    Job job;
    Done done;
    StateName name;
  };

  template <typename Effect>
  void emit(Effect effect);
  void pass_on(Lane lane, Job job, Done done);

  Ports ports_;
  Owner& owner_;
  // True while the member's output is queued behind a crash point.
  bool is_gated_ = false;
  std::deque<std::function<void()>> delayed_;
  bool holds_ = true;
  bool is_released_ = false;
  std::deque<Held> held_;
  std::size_t jobs_ = 0;
  std::size_t jobs_in_step_ = 0;
};

}  // namespace holdfast::testing::checker
