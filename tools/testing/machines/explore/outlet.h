#pragma once

// Stands between a member and the checker's ports, and adds two kinds of places for other events.
//
// Moments.  The checker can crash a member before each job of a step, so a moment becomes an empty
// job.  The code runs on as it does in production, but what it sends, records and submits waits
// here until that job has ended.  After a crash nothing has left that came after the moment.
//
// Bulk jobs.  They can be held here, in their order, until an operation releases the oldest.

#include <cstddef>
#include <deque>
#include <functional>
#include <string_view>

#include "protocol/env/process.h"
#include "protocol/env/state_hash.h"

namespace holdfast::scenarios::guest {

class Outlet final : public Network, public Disk, public Tracer {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;

    // As the member records it.
    virtual void on_record(EventKind kind, std::initializer_list<std::uint64_t> words) = 0;
    // Names what a job can hold that is submitted now.
    virtual StateName name_job() = 0;
    // Runs a bulk job and its end.
    virtual void finish_bulk(const Job& job, const Done& done) = 0;
    // Runs one of the member's steps.
    virtual void step(const std::function<void()>& code) = 0;
  };

  // Both outlive it.
  Outlet(const Ports& ports, Owner& owner) : ports_(ports), owner_(owner) {}

  void send(NodeId to, Frame frame) override;
  void submit(Lane lane, Job job, Done done) override;
  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override;

  void reach(Point) override {}

  void moment(std::string_view name);

  // From now on bulk jobs are held, or end within the step.
  void hold(bool holds) { holds_ = holds; }

  // The oldest bulk job that has not run; null: there is none.
  const Job* oldest() const { return held_.empty() ? nullptr : &held_.front().job; }

  // Lets it end within this step.
  void release();

  // The member has stopped: bulk jobs that are held never run.
  void drop_held();

  // Whether the checker's step has jobs left.
  bool is_busy() const { return jobs_ > 0; }

  std::size_t jobs_in_step() const { return jobs_in_step_; }

  // After each of the member's steps.
  void end_step();

  // Between the checker's steps.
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
  // Behind a moment.
  bool is_gated_ = false;
  std::deque<std::function<void()>> delayed_;
  bool holds_ = true;
  bool is_released_ = false;
  std::deque<Held> held_;
  std::size_t jobs_ = 0;
  std::size_t jobs_in_step_ = 0;
};

}  // namespace holdfast::scenarios::guest
