#pragma once

// A protocol that is not ours, described once for seeds and for the model checker
// (docs/test/protocols.md).

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/env/files.h"
#include "protocol/env/node_id.h"
#include "protocol/env/process.h"

#include "sim/plan/faults.h"

namespace holdfast::testing {

// What one life of a node has.  It outlives the process.
class NodeContext {
 public:
  virtual ~NodeContext() = default;

  // Ids are 1 to Protocol::nodes.
  virtual NodeId self() const = 0;

  // Whether one of Protocol::switches is on.
  virtual bool has(std::string_view name) const = 0;

  // The clock, the network, chance and disk jobs.  Nobody listens to the tracer.
  virtual const Ports& ports() = 0;

  // What the last save that reached the disk held when this life began; empty on a new disk.
  virtual const std::string& saved() const = 0;

  // Replaces the node's durable state, whole or not at all, and then calls on_saved().  Saves
  // happen in order.  If the disk fails, the process ends and is started again.
  virtual void save(std::string bytes) = 0;

  // For disk jobs of the process.  Seeds only: the model checker refuses files and jobs.
  virtual Files& files() = 0;

  // Reports an observation to the judges, and adds it to the timeline.  `what` is one word.
  void emit(std::string_view what, const std::vector<std::int64_t>& values) { say(what, values); }

  // The earlier name of emit().
  virtual void say(std::string_view what, const std::vector<std::int64_t>& values) = 0;

  void send(NodeId to, std::string bytes) {
    ports().network.send(to, std::make_shared<const std::string>(std::move(bytes)));
  }
};

// One life of a node.  A std::exception that leaves a step fails the run.
class ProtocolProcess : public Process {
 public:
  // A client asks for one of Protocol::requests.  `number` counts those of that name, from 1.
  virtual void on_request(std::string_view name, std::int64_t number) = 0;

  // These bytes are durable.
  virtual void on_saved(const std::string& /*bytes*/) {}

  // For the model checker: everything in the object that its future depends on.  Without it, no two
  // histories of a node count as one state, and there are many more states.
  virtual std::optional<std::string> digest() const { return std::nullopt; }
};

// What a judge checks.  Besides what processes emit, there are these observations:
//
//   a request's name   it is made; its number is the value
//   crashed, wiped     a process is gone; a disk is
//   healed             from now on nothing fails; seeds only
//   ended              Protocol::settle has passed since; seeds only
struct Observation {
  // 0 for `healed` and `ended`.
  NodeId node;
  std::string what;
  std::vector<std::int64_t> values;
};

// The earlier names of these two types.
using Station = NodeContext;
using Saying = Observation;

// All that a judge remembers: numbers by name, each 0 at first.  The model checker keeps it in
// every state.  A failure names the events that set what the judge read last.
class JudgeMemory {
 public:
  virtual ~JudgeMemory() = default;

  virtual std::int64_t get(const std::string& name) = 0;
  virtual void set(const std::string& name, std::int64_t value) = 0;
};

struct ProtocolJudge {
  // One word.
  std::string name;
  // The earlier names of `impact` and `check`.  Each is used if the field below is empty.  They
  // come first, so that {"name", "impact", check} works.
  std::string stake = {};
  std::function<std::string(JudgeMemory&, const Observation&)> hear = {};
  // What a client could lose if the judge objects.
  std::string impact = {};
  // Returns what is wrong, or an empty string.  The result must depend only on the arguments.
  std::function<std::string(JudgeMemory&, const Observation&)> check = {};
};

struct ProtocolRequest {
  // One word.
  std::string name;
  // The nodes that clients take it to; empty: any.
  std::vector<int> nodes = {};
  // How many of them the model checker makes.
  int explored = 1;
};

// How often each may happen in one schedule of the model checker.  Any frame may also be lost,
// late or overtaken.
struct ProtocolBounds {
  int crashes = 1;
  int alarms = 1;
  int duplicates = 0;
  int disk_errors = 0;
};

struct Protocol {
  // One word; files are named after it.
  std::string name;
  // 1 to 7.
  int nodes = 3;
  std::function<std::unique_ptr<ProtocolProcess>(NodeContext&)> make;
  // 1 to 10.
  std::vector<ProtocolRequest> requests = {};
  std::vector<ProtocolJudge> judges = {};
  // Words that `--with` can turn on, such as planted bugs.
  std::vector<std::string> switches = {};
  // Faults that seeds leave out.  A protocol with checksums takes kCorrupt off the list.
  std::vector<sim::FaultKind> without = {sim::FaultKind::kCorrupt};
  // How many disks may be lost in one run or schedule.
  int wipes = 0;
  // How long a run goes on after all is healed.  Halfway, each request is made at each of its
  // nodes.
  Duration settle = Duration::seconds(200);
  ProtocolBounds bounds = {};
  // A frame for people; without it, its bytes are shown.
  std::function<std::string(std::string_view)> frame_text = {};
  // Lets the processes read the real clock, which otherwise fails the run.  Nothing that they do
  // may depend on that time.
  bool may_read_real_clock = false;
};

// Empty, or the first thing wrong and what to do.
std::string validate(const Protocol& protocol);

}  // namespace holdfast::testing
