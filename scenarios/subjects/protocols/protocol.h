#pragma once

// The API for testing a user's distributed protocol.  One description of the protocol serves both
// the simulator, which executes random runs from seeds, and the model checker, which tries every
// schedule (order of events).  See docs/test/protocols.md.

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

#include "scenarios/subjects/definition/checks.h"

namespace holdfast::testing {

// The environment of a node's process, from one boot until the process ends.  It outlives the
// process.
class NodeContext {
 public:
  virtual ~NodeContext() = default;

  // Returns this node's id, which is between 1 and Protocol::nodes.
  virtual NodeId self() const = 0;

  // Returns true if the switch `name`, one of Protocol::switches, is turned on.
  virtual bool has(std::string_view name) const = 0;

  // Returns the node's interfaces to the clock, the network, random numbers and disk jobs
  // (functions that run asynchronously and may use files).  Ports also has an interface for
  // recording trace events, but events recorded through it are ignored.
  virtual const Ports& ports() = 0;

  // Returns the durable state that the node found at its boot: the bytes of the last save() that
  // reached the disk.  Empty on a new disk.
  virtual const std::string& saved() const = 0;

  // Atomically replaces the node's durable state, and then calls ProtocolProcess::on_saved().
  // Saves complete in order.  If the disk fails, the process is ended and restarted.
  virtual void save(std::string bytes) = 0;

  // Returns the file system for the process's disk jobs.  Available only in the simulator; the
  // model checker refuses files and disk jobs.
  virtual Files& files() = 0;

  // Reports an observation to the judges, which check the protocol's properties (ProtocolJudge),
  // and adds it to the timeline that is printed after a failure.  `what` is one word.
  virtual void emit(std::string_view what, const std::vector<std::int64_t>& values) = 0;

  void send(NodeId to, std::string bytes) {
    ports().network.send(to, std::make_shared<const std::string>(std::move(bytes)));
  }

  // If you implement this interface yourself, the functions below are optional.  Then note() and
  // role() do nothing, and the others throw std::logic_error.

  // Like save(), for code that expects the disk to block it.  The call returns at once, but until
  // the bytes are durable the process gets no input, and its frames, observations and answers are
  // held back.  on_saved() is not called.
  virtual void save_and_wait(const std::string& bytes);

  // Calls ProtocolProcess::on_timer(name) once, after that time.  This replaces an earlier timer
  // with the same name.  Timers do not disturb the alarm of Ports::clock.
  virtual void set_timer(const std::string& name, Duration after);
  virtual void cancel_timer(const std::string& name);

  // Gives the client the `outcome` and `output` of a call that on_call() has received.
  virtual void answer(const Call& call);

  // Promises that this attempt has no effect, and sends the client to another node.  With node 0
  // the client chooses.
  virtual void redirect(const Call& call, NodeId to);

  // Sets the node's role, one word, until role() is called again or the node crashes.  The
  // simulator aims faults at the nodes whose role is listed in Protocol::roles.
  virtual void role(std::string_view /*name*/) {}

  // Adds a line to the timeline, such as "commits entry 3".  Judges do not see it.
  virtual void note(std::string_view /*text*/) {}

  // Ends the process after this step.  It is started again, and the run goes on.
  virtual void stop(std::string_view why);
};

// The user's code for one node.  A new object is created at each boot.  If a std::exception escapes
// from one of its handlers, the run fails.
class ProtocolProcess : public Process {
 public:
  // Called when a client makes one of Protocol::requests.  `number` counts the requests with this
  // name, starting at 1.
  virtual void on_request(std::string_view name, std::int64_t number);

  // Called for each attempt of one of Protocol::calls.  Keep a copy of the call, and pass it to
  // NodeContext::answer() or redirect(), now or in a later step.
  virtual void on_call(const Call& call);

  void on_alarm() override {}

  virtual void on_timer(const std::string& /*name*/) {}

  // Called after each step, in the simulator and in the model checker.  Compute derived state, such
  // as a sum or an index, again from its source, and throw a std::exception if the two differ.
  virtual void check_state() const {}

  // Says what the process waits for.  This is printed if the run makes no progress.
  virtual std::string progress_note() { return ""; }

  // Called when the bytes that were passed to save() have become durable.
  virtual void on_saved(const std::string& /*bytes*/) {}

  // Returns a digest: a string with all state of this object that affects its future behaviour.
  // The model checker uses the digest to recognise equal states.  Without a digest, states that
  // were reached by different histories are never merged, so the search has many more states.
  virtual std::optional<std::string> digest() const { return std::nullopt; }
};

// An event that the judges check.  Processes report observations with NodeContext::emit().  The
// test itself adds observations with these names:
//
//   a request's name   a client made that request; the value is the request's number
//   crashed            the node's process has ended
//   wiped              the node's disk was lost
//   healed             no more faults occur from now on (simulator only)
//   ended              the run is over; see Protocol::settle (simulator only)
struct Observation {
  // The node at which the event happened; 0 for `healed` and `ended`.
  NodeId node;
  std::string what;
  std::vector<std::int64_t> values;
};

// The only state that a judge may keep: named numbers, each initially 0.  The model checker stores
// this memory as part of every state.  When a judge finds a violation, the failure report names the
// events that set the numbers which the judge has just read.
class JudgeMemory {
 public:
  virtual ~JudgeMemory() = default;

  virtual std::int64_t get(const std::string& name) = 0;
  virtual void set(const std::string& name, std::int64_t value) = 0;
};

struct ProtocolJudge {
  // The name of the property that this judge checks, as a single word.
  std::string name;
  // Says what a client could lose if this judge reports a violation.
  std::string impact = {};
  // Checks one observation.  Returns a description of the violation, or an empty string if there is
  // none.  The result must depend only on the arguments.
  std::function<std::string(JudgeMemory&, const Observation&)> check = {};
};

struct ProtocolRequest {
  // The name of the request, as a single word.
  std::string name;
  // The nodes to which clients send this request.  Empty means any node.
  std::vector<int> nodes = {};
  // The number of such requests that the model checker makes in one schedule.
  int explored = 1;
};

// A kind of call: a request with a key, an answer, and a client that looks for the right node.
struct ProtocolCall {
  // The name of the call, as a single word.
  std::string name;
  Role role = Role::kOther;
  // True if the client repeats the call after an unknown outcome.  The nodes must then recognise
  // the repetition by Call::id().  Reads are always repeated.
  bool repeats = false;
  // `nodes` and `explored` mean the same as in ProtocolRequest.
  std::vector<int> nodes = {};
  int explored = 1;
  // The client waits for an answer for this many times Protocol::timeout.  With 0 it waits
  // until the node crashes, and a call that is never answered fails the run.
  int patience = 4;
};

enum class LinkKind : std::uint8_t {
  // Frames may be lost, delayed, repeated and reordered.
  kDatagrams,
  // Frames may be lost or delayed, as on a connection that breaks and is opened again.  Those from
  // one node to another arrive in order, and at most once.
  kOrdered,
};

// The maximum number of each kind of event in one schedule of the model checker.  In addition, any
// frame (network message) may be lost, delayed or reordered.
struct ProtocolBounds {
  int crashes = 1;
  int alarms = 1;
  int duplicates = 0;
  int disk_errors = 0;
};

// See Protocol::eventually().
struct EndCondition {
  std::string name;
  std::function<std::string(const std::vector<const ProtocolProcess*>&)> find;
};

struct Protocol {
  // The name of the protocol, as a single word.  It is used in the names of output files.
  std::string name;
  // The number of nodes, from 1 to 7.
  int nodes = 3;
  std::function<std::unique_ptr<ProtocolProcess>(NodeContext&)> make;
  // The kinds of requests that clients make.  Together with `calls`, there must be 1 to 10.
  std::vector<ProtocolRequest> requests = {};
  std::vector<ProtocolJudge> judges = {};
  // The names of switches that the flag `--with` can turn on, for example to enable a planted bug.
  std::vector<std::string> switches = {};
  // The kinds of faults that the simulator does not inject.  If the protocol has checksums, remove
  // kCorrupt (damaged frames) from this list.
  std::vector<sim::FaultKind> without = {sim::FaultKind::kCorrupt};
  // The maximum number of disks that are lost in one run or schedule.
  int wipes = 0;
  // How long a simulated run continues after all faults have ended.  Halfway through this time,
  // clients make each kind of request once more, at every node that ProtocolRequest::nodes allows.
  // With `calls`, this is the time within which each kind of call must succeed again; the requests
  // follow as soon as it has.  The default is raised to 100 times `timeout`.
  Duration settle = Duration::seconds(200);
  ProtocolBounds bounds = {};
  // Optional.  Formats a frame for traces and reports.  By default, the frame's bytes are shown.
  std::function<std::string(std::string_view)> frame_text = {};
  // Lets the processes read the real clock, which otherwise fails the run.  Nothing that they do
  // may depend on that time.
  bool may_read_real_clock = false;
  // The protocol's longest ordinary timeout, from 1 ms to 10 minutes; 100 ms if it is not set.
  // Faults occur for 10 to 400 times as long, and their lengths and all delays scale with it.
  std::optional<Duration> timeout = {};
  LinkKind links = LinkKind::kDatagrams;
  std::vector<ProtocolCall> calls = {};
  // The keys that reads and writes choose from, each a single word.
  std::vector<std::string> keys = {"a", "b", "c"};
  // The checks of the history of calls, such as linearizable(register_model).
  std::vector<Check> checks = {};
  // Up to four of the names given to NodeContext::role().  The simulator aims faults at nodes with
  // these roles, most often at the first role.
  std::vector<std::string> roles = {};
  // Observations and roles that must occur in at least one seed.  If one never does, the seeds have
  // tested too little, and the test ends with the exit code 15.
  std::vector<std::string> must_occur = {};
  // For timelines: the names of the values of an observation.
  std::map<std::string, std::vector<std::string>> value_names = {};
  // A seed has from 10 to this many calls and requests, at most 10,000.
  int calls_max = 400;
  std::vector<EndCondition> end_conditions = {};

  // Adds a condition that must hold within `settle` after the last requests and calls of a seed,
  // when no fault is left.  `find` gets the processes of all nodes, in the order of the nodes' ids.
  // Each process must be of the class Node.  `find` returns what is wrong, or an empty string.  The
  // model checker does not check the condition.
  template <typename Node>
  Protocol& eventually(std::string condition_name,
                       std::function<std::string(const std::vector<const Node*>&)> find) {
    const auto of_all = [find = std::move(find)](const std::vector<const ProtocolProcess*>& all) {
      std::vector<const Node*> processes;
      processes.reserve(all.size());
      for (const ProtocolProcess* const process : all)
        processes.push_back(&dynamic_cast<const Node&>(*process));
      return find(processes);
    };
    end_conditions.push_back({std::move(condition_name), of_all});
    return *this;
  }
};

// Returns an empty string if the description is valid, otherwise the first problem and how to fix
// it.
std::string validate(const Protocol& protocol);

}  // namespace holdfast::testing
