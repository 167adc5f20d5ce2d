#pragma once

// Code shared by the plug-ins that run earlier releases in the current simulator.  Names in
// namespace `holdfast` and headers in angle brackets refer to the release whose plug-in includes
// this file.  Compile it with -fno-access-control, because it needs private members of the
// release's Application, and of its Notebook, in which simulated clients record their operations.

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <protocol/env/hash.h>
#include <protocol/node.h>
#if __has_include(<scenarios/application.h>)  // Up to release 0.2.0.
#include <protocol/events.h>
#include <scenarios/application.h>
#else
#include <protocol/model/events.h>
#include <scenarios/cluster/application.h>
#endif

#include "scenarios/releases/adapter/world_ports.h"

namespace holdfast::plugged {

inline std::vector<NodeId> ids_of(const std::vector<std::uint8_t>& numbers) {
  std::vector<NodeId> ids;
  ids.reserve(numbers.size());
  for (const std::uint8_t number : numbers)
    ids.push_back(NodeId{number});
  return ids;
}

template <typename Number>
void take(const plug::Settings& settings, const char* name, Number& field) {
  field = static_cast<Number>(settings.numbers.at(name));
}

inline void take(const plug::Settings& settings, const char* name, Duration& field) {
  field = Duration::nanoseconds(settings.numbers.at(name));
}

// Converts `settings` to the release's NodeOptions, except for the tuning parameters.
inline NodeOptions basic_options_of(const plug::Settings& settings) {
  NodeOptions options;
  options.cluster = settings.cluster;
  options.log = settings.log;
  options.self = NodeId{settings.self};
  options.membership = Membership(ids_of(settings.members));
  options.preference = ids_of(settings.preference);
  take(settings, "auto_initialise", options.auto_initialise);
  take(settings, "elections", options.elections);
  return options;
}

inline scenarios::Application::Settings application_of(const plug::Settings& settings) {
  scenarios::Application::Settings application;
  take(settings, "clients.entry_bytes_max", application.entry_bytes_max);
  take(settings, "clients.patience", application.patience);
  take(settings, "clients.careless", application.careless);
  return application;
}

// The node's ports (its interfaces to the clock, network, disk and tracer).  This class also keeps
// two Notebooks in sync: a private one of the release's own type, page(), and the one that the
// whole run shares.  The shared Notebook gives operations unique ids, and lets a client retry an
// append on a member that runs another release.  The process writes only to page(), which is
// updated from the shared Notebook before each step (one run of an event handler) and copied back
// after the step.
class NotebookPorts : public WorldPorts {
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

// A node of the release, together with the release's simulated client application.  Each release's
// plug-in derives from this class and adds what is specific to that release.
class BasicMember : public plug::Member {
 public:
  void start() override {
    ports().step([&] { node().start(); });
  }

  void on_alarm() override {
    ports().step([&] { node().on_alarm(); });
  }

  bool is_ready() const override { return node().is_ready(); }

  bool votes() const override { return has_status(Status::kVoting); }

  bool coordinates() const override { return node().coordinating(); }

  std::uint8_t coordinator() const override {
    return node().coordinator().value_or(NodeId{}).value;
  }

  void catch_up_then(std::function<void()> done) override {
    act([&] {
      application().spawn([this, done = std::move(done)] {
        application().catch_up();
        done();
      });
    });
  }

  void persist_until_appended(std::function<void()> done) override {
    act([&] { application().persist_until_appended([done](std::uint64_t) { done(); }); });
  }

 protected:
  virtual NotebookPorts& ports() = 0;
  virtual Node& node() = 0;
  virtual const Node& node() const = 0;
  virtual scenarios::Application& application() = 0;

  bool has_status(Status status) const {
    return is_ready() && node().image().metadata().status == status;
  }

  void begin(const scenarios::Operation& operation) {
    act([&] {
      if (operation.kind == scenarios::OperationKind::kRetry)
        ports().borrow_attempts(operation.arg);
      application().perform(operation);
    });
  }

 private:
  void act(const std::function<void()>& action) {
    ports().step([&] { node().act(action); });
  }
};

// Initialises an empty store, as an operator does once before the member's first start.
// `more` are the further arguments of the release's initial_batch().
template <typename... More>
void initialise_log(ReplicaStore& store,
                    const NodeOptions& options,
                    const plug::Settings& settings,
                    More... more) {
  const auto opened = store.open();
  HOLDFAST_CHECK(opened.has_value(), opened ? std::string() : opened.error().text);
  Position first;
  take(settings, "first_position", first.value);
  const auto written = store.write(initial_batch(options, first, more...));
  HOLDFAST_CHECK(written.has_value(), written ? std::string() : written.error().text);
}

}  // namespace holdfast::plugged
