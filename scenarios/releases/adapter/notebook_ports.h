#pragma once

// Names in namespace `holdfast` and headers in angle brackets refer to the earlier release. Compile
// this file with -fno-access-control, because it needs private members of the release's Notebook,
// in which simulated clients record their operations.

#include <utility>

#include <protocol/env/hash.h>
#include <protocol/model/events.h>
#include <scenarios/cluster/application.h>

#include "scenarios/releases/adapter/world_ports.h"

namespace holdfast::plugged {

// The node's ports (its interfaces to the clock, network, disk and tracer).  This class also keeps
// two Notebooks in sync: a private one of the release's own type, page(), and the one that the
// whole run shares.  The shared Notebook gives operations unique ids, and lets a client retry an
// append on a member that runs another release.  The process writes only to page(), which is
// updated from the shared Notebook before each step (one run of an event handler) and copied back
// after the step.
class NotebookPorts final : public WorldPorts {
 public:
  NotebookPorts(plug::Ports& world, plug::Notebook& shared) : WorldPorts(world), shared_(shared) {}

  scenarios::Notebook& page() { return page_; }

  template <typename Step>
  void step(const Step& body) {
    page_.ids_.last_ = shared_.last_operation();
    if (const auto position = shared_.last_acknowledged()) page_.acknowledged(Position{*position});
    body();
    shared_.used_operations(page_.ids().last());
    if (!std::exchange(has_appended_, false)) return;
    if (const auto position = page_.last_acknowledged()) shared_.acknowledged(position->value);
    for (const auto& [key, bytes, outcome] : std::exchange(page_.attempts_, {}))
      shared_.note({key.client, key.sequence, bytes, static_cast<std::uint8_t>(outcome)});
  }

  // Copies up to `count` randomly chosen earlier appends into page(), so that they can be retried.
  void borrow_attempts(std::uint32_t count) {
    for (std::uint32_t i = 0; i < count; ++i) {
      const auto attempt = shared_.pick(mix(shared_.last_operation(), i));
      if (!attempt) return;
      page_.note({.client = attempt->client, .sequence = attempt->sequence},
                 attempt->bytes,
                 static_cast<Outcome>(attempt->outcome));
    }
  }

  // Every simulated disk has this lane.
  Lane freeing_lane() const override { return Lane::kFree; }

  void submit(Lane lane, Job job, Done done) override {
    WorldPorts::submit(lane, std::move(job), [this, done = std::move(done)] { step(done); });
  }

  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override {
    if (kind == EventKind::kAppendCalled || kind == EventKind::kAppendReturned) {
      has_appended_ = true;
    }
    WorldPorts::record(kind, words, bytes);
  }

 private:
  plug::Notebook& shared_;
  scenarios::Notebook page_;
  bool has_appended_ = false;
};

}  // namespace holdfast::plugged
