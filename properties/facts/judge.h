#pragma once

// The base class of all judges.  A judge receives the events of a simulated run and reports
// violations of one property.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "properties/facts/event.h"
#include "properties/facts/facts.h"
#include "properties/facts/verdict.h"

namespace holdfast::properties {

// Says whether a property must hold at all times, or must become true eventually.
enum class Modality : std::uint8_t {
  kAlways,
  kEventually,
};

// The order in which a judge must receive events to give correct results.
enum class Order : std::uint8_t {
  // Each node's events are in order, but events of different nodes may be interleaved in any way.
  kPerNode,
  // All events are in a single order that is consistent with causality.
  kTotal,
};

// Says whether a property is still promised when a run has worse faults than the protocol is
// designed to survive.  Examples are too many lost disks, bit rot, and stale copies of a disk.
enum class Beyond : std::uint8_t {
  kHolds,
  kNotPromised,
};

// Describes one property.  properties/catalog.h lists all properties.
struct PropertyInfo {
  std::string_view name;
  Modality modality = Modality::kAlways;
  Order order = Order::kTotal;
  Beyond beyond = Beyond::kNotPromised;
  FailureClass failure = FailureClass::kSafety;
  // The property, stated in one sentence.
  std::string_view statement;
  // The document that explains or proves the property.
  std::string_view reference;
  // One sentence on what a client could lose if the property is violated.
  std::string_view impact = {};
};

// `facts` is what is known about the run so far, which all judges share.  `verdict` collects the
// violations that they find.  Both must outlive the judge.
struct JudgeContext {
  const Facts& facts;
  Verdict& verdict;
};

// Checks one property.  on_event() is called for the event kinds given to the constructor, after
// the shared facts have been updated with the event.  Judges do not know about each other.
class Judge {
 public:
  Judge(const PropertyInfo& info, KindSet kinds, const JudgeContext& context)
      : info_(info),
        kinds_(kinds),
        context_(context) {}

  virtual ~Judge() = default;

  Judge(const Judge&) = delete;
  Judge& operator=(const Judge&) = delete;

  const PropertyInfo& info() const { return info_; }

  KindSet kinds() const { return kinds_; }

  virtual void on_event(const Event& e) = 0;

  // Called when `e` causes a value to be chosen.  The call comes before on_event(e), and does not
  // depend on the event kinds that the judge subscribed to.
  virtual void on_chosen(const Event& e, const Decision& decision);

  // These report what the simulator did to the nodes.  A crash ends the node's process.  A wipe
  // erases its disk between two boots.  A storage fault is any error, false result or corruption of
  // its disk.  on_heal() reports that the faults of the nodes in `core` have ended.  It may be
  // called again with more nodes.
  virtual void on_boot(NodeId node);
  virtual void on_crash(NodeId node);
  virtual void on_wipe(NodeId node);
  virtual void on_storage_fault(NodeId node);
  virtual void on_heal(std::span<const NodeId> core);

  // Tells the judge that it may discard its state for positions below `p`, because no later event
  // needs it.
  virtual void forget_below(Position p);

  // Called at the end of the run.
  virtual void finish();

  // Reports a violation that no event shows.  The code that runs the simulation calls this when it
  // detects one itself.
  void object(NodeId node, std::string text, CheckSite where = CheckSite::current()) {
    violated(node, std::move(text), where);
  }

 protected:
  const Facts& facts() const { return context_.facts; }

  void violated(const Event& e, std::string text, CheckSite where = CheckSite::current());

  // Reports a violation that is not tied to an event.  It gets the sequence number and time of the
  // latest event.
  void violated(NodeId node, std::string text, CheckSite where = CheckSite::current());

 private:
  const PropertyInfo& info_;
  KindSet kinds_;
  JudgeContext context_;
};

// These two format a value or a ballot for the message of a violation.
std::string show(ValueName value);
std::string show(Ballot ballot);

}  // namespace holdfast::properties
