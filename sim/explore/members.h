#pragma once

// Caches the behaviour of nodes for the model checker, so that a node's code runs only once for
// each pair of local state and event.
//
// To try a new event in a known local state, a process in that state is needed.  Either one was
// kept (process_cache.h), or a new one boots from the same disk image and replays the events that
// led to the state.  Each replay is compared with the original.  This catches nodes that depend on
// hidden state, such as a global variable or the order of addresses.

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "protocol/env/check.h"

#include "sim/explore/automata.h"
#include "sim/explore/bounds.h"
#include "sim/explore/hash_tables.h"
#include "sim/explore/life.h"
#include "sim/explore/oracle.h"
#include "sim/explore/process_cache.h"
#include "sim/explore/typed_behaviour.h"

namespace holdfast::explore {

// The kinds of events at a single node.
enum class LocalEventKind : std::uint8_t {
  kBoot,
  kDeliver,
  kRing,
  kFinishJob,
  kPerform,
  kDiskError
};

struct LocalEvent {
  LocalEventKind what = LocalEventKind::kBoot;
  // Depends on `what`: the message, the index of the disk's job queue, the operation's kind and
  // serial number, or whether a failing write takes effect anyway.
  std::uint32_t argument = 0;

  static LocalEvent of(Operation operation) {
    return {LocalEventKind::kPerform, std::uint32_t{operation.kind} << 8 | operation.serial};
  }

  Operation operation() const {
    return {.kind = static_cast<std::uint8_t>(argument >> 8),
            .serial = static_cast<std::uint8_t>(argument)};
  }

  friend bool operator==(const LocalEvent&, const LocalEvent&) = default;
};

struct Local {
  Node node = 0;
  bool up = false;
  BootHistory past;
  // The number of the disk image from which the node booted or, if it is down, will boot.
  std::uint32_t image = 0;
  // For a running node: the previous local state, and the event that led from there to this one.
  // Before a boot, the previous state is one in which the node is down.
  LocalState before = 0;
  LocalEvent last;
  EnabledEvents standing;
  Fingerprint name;
  // The term that this state contributes to the fingerprint (hash) of the whole system, which is a
  // sum of such terms.
  Fingerprint worth{};
};

class Members {
 public:
  // `node_factory` must outlive this object.
  Members(const NodeFactory& node_factory, ExecutionOptions terms)
      : node_factory_(node_factory),
        terms_(terms) {}

  // Returns the node's initial state: down, with its initial disk.
  LocalState first(Node node);

  // Returns the state after a wipe: down, with an erased disk and an unchanged boot count.
  LocalState wiped(LocalState local);

  // Returns the node's reaction to `event`.  The reference is valid as long as this object.
  // Requires: the event is possible in this state, according to Local::standing.
  const Reaction& react(LocalState local, LocalEvent event);

  // Returns the distinct outcomes of a power loss during `event`.  This is for Disks::kEager
  // (life.h), with which disk jobs run within the event; the power may fail before each job.  Each
  // outcome gives the resulting state and what was sent until then.  Requires: the node is running,
  // and the requirement of react() holds.
  const std::vector<Reaction>& interrupted(LocalState local, LocalEvent event);

  // Returns true if the message has no effect in this state, and the node's code declares that it
  // never will have one (Actor::deaf_to() in node_factory.h).
  bool deaf(LocalState local, Message message, Losses losses);

  // Returns true if the reaction changes no state, sends nothing and records nothing.
  bool nothing(LocalState local, const Reaction& reaction) const {
    return reaction.next == local && reaction.sent.empty() && observed(reaction.seen).seen.empty();
  }

  // Returns the distinct states that a power loss can lead to.  Requires: the node is running.
  const std::vector<LocalState>& crashed(LocalState local);

  const Local& local(LocalState number) const { return locals_[number]; }

  const Sent& message(Message number) const { return messages_[number].sent; }

  Node sender(Message number) const { return messages_[number].from; }

  // Returns the sender's boot count at the time it sent the message.
  std::uint32_t life(Message number) const { return link(number) >> 16; }

  // Identifies the connection that carries the message: the sender's boot count, the sender and the
  // receiver, in 16, 8 and 8 bits.  Requires: no message with the same bytes was sent during
  // another boot.
  std::uint32_t link(Message number) const {
    HOLDFAST_REQUIRE(!messages_[number].shared, number);
    return messages_[number].link;
  }

  // Returns the term that the message contributes to the fingerprint of the whole system.
  const Fingerprint& worth_of_message(Message number) const { return messages_[number].worth; }

  const Observed& observed(Observation number) const { return observations_[number]; }

  Observation observation(const Observed& observed) { return observations_.number_of(observed); }

  const NodeFactory& node_factory() const { return node_factory_; }

  const ExecutionOptions& terms() const { return terms_; }

  // Returns an error message if a node behaved differently in a replay, or if it behaved
  // differently after two sequences of events for which it had reported the same state hash.
  // Otherwise the string is empty.
  const std::string& problem() const { return problem_; }

  std::size_t locals() const { return locals_.size(); }

  std::size_t messages() const { return messages_.size(); }

  // first_runs() counts the distinct pairs of state and event for which a node's code has run.
  // steps_run() counts all steps, including replays.
  std::uint64_t first_runs() const { return reactions_.size(); }

  std::uint64_t steps_run() const { return steps_run_; }

  // The node whose code is running, or ran last, and the event that it was given.
  struct Doing {
    Node node = 0;
    LocalEvent event;
  };

  const Doing& doing() const { return doing_; }

  // Describes the event for a human reader.
  std::string text_of(LocalEvent event) const;

  // Returns the number of audits.  If two sequences of events lead to the same local state, an
  // audit runs an event after the second sequence too, and verifies that the reaction is the same.
  // ExecutionOptions::audit (life.h) enables audits.
  std::uint64_t audits() const { return audits_; }

 private:
  struct StoredMessage {
    Node from;
    std::uint32_t link;
    // True if the same bytes were also sent in another boot.  `from` and `link` describe the first.
    bool shared;
    Sent sent;
    Fingerprint name;
    Fingerprint worth;
  };

  struct Names {
    std::size_t operator()(const Fingerprint& name) const {
      return static_cast<std::size_t>(name.low);
    }
  };

  // For each value of Losses (whether nodes may still lose their memory or their disks), true if a
  // message will never have any effect.
  using Deaf = std::array<bool, 3>;

  // A path into a local state other than the one stored in Local::before and Local::last.
  struct OtherWay {
    LocalState before;
    LocalEvent event;
  };

  void audit_merge(LocalState local, OtherWay way);
  void audit_event(LocalState local, OtherWay way, LocalEvent event);
  LocalState down(Node node, const BootHistory& past, std::uint32_t image);
  LocalState intern(const Local& local);
  Message number_of(Node from, std::uint32_t life, const Sent& sent);
  std::vector<LocalEvent> history(LocalState local) const;
  std::unique_ptr<NodeProcess> life_at(LocalState local);
  std::unique_ptr<NodeProcess> replay_to(LocalState local);
  Effects apply(NodeProcess& life, Node node, LocalEvent event);
  Deaf deaf_to(const NodeProcess& life, LocalEvent event) const;
  Reaction numbered(LocalState next, std::uint32_t life, const Effects& effects);
  Fingerprint name_of(LocalEvent event) const;
  Fingerprint name_of(const NodeProcess& life, LocalState before, LocalEvent event) const;
  std::uint32_t index_of(LocalState local, LocalEvent event) const;

  const NodeFactory& node_factory_;
  ExecutionOptions terms_;
  std::vector<Local> locals_;
  HashMap<Fingerprint, LocalState, Names> known_locals_;
  std::vector<StoredMessage> messages_;
  HashMap<Fingerprint, Message, Names> known_messages_;
  Interned<Image> images_;
  Interned<Observed> observations_;
  std::deque<Reaction> reactions_;
  // For each element of `reactions_`, a hash of what it sent and recorded.
  std::vector<Fingerprint> effects_;
  std::vector<Deaf> deaf_;  // Also indexed like `reactions_`.
  HashMap<std::uint64_t, std::uint32_t> known_reactions_;
  HashMap<LocalState, std::vector<LocalState>> known_crashes_;
  HashMap<std::uint64_t, std::vector<Reaction>> known_interruptions_;
  // Used only with ExecutionOptions::audit.  Both maps are indexed by local state.
  HashMap<LocalState, std::vector<OtherWay>> other_ways_;
  HashMap<LocalState, std::vector<LocalEvent>> events_at_;
  std::uint64_t audits_ = 0;
  ProcessCache spares_;
  std::string problem_;
  std::uint64_t steps_run_ = 0;
  Doing doing_;
};

}  // namespace holdfast::explore
