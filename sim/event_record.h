#pragma once

// A plain-data record of one event of the simulator.  Records are used to compare runs, and to show
// the events that preceded a failure.

#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::sim {

// The numeric values of these kinds are hashed into a run's fingerprint (the hash of all its
// events), so never reuse a value.
enum class WorldEventKind : std::uint8_t {
  kDelivery = 1,
  kAlarm = 2,
  kDisk = 3,
  // A fault has slowed down a node, and the sends and disk requests that it delayed are carried
  // out.
  kDeparture = 4,
  kBoot = 5,
  kFaultBegins = 6,
  kFaultEnds = 7,
  kAction = 8,
  kNodeAction = 9,
  kDisconnect = 10,
};

struct EventRecord {
  // The event's number within the run, counted from 0.
  std::uint64_t index = 0;
  std::int64_t time_ns = 0;
  // Depends on `kind`: the checksum of a network message, the number of a disk job, or the hash
  // that identifies a fault.
  std::uint64_t content = 0;
  // The run's fingerprint after this event.
  std::uint64_t fingerprint = 0;
  std::uint32_t life = 0;
  WorldEventKind kind = WorldEventKind::kAction;
  // The node on which the event happened, and the sending node; 0 if not applicable.
  std::uint8_t node = 0;
  std::uint8_t from = 0;
  // Explicit padding, so that equal records have equal bytes.
  std::uint8_t unused = 0;

  bool operator==(const EventRecord&) const = default;
};

std::string_view name_of(WorldEventKind kind);

// Formats the record as one line, in which `life` is the node's boot count.  For example:
//   #48112 14.318221000s delivery 3 -> 2 life 1 content 51d7c2.. fingerprint 5d0e..
std::string to_string(const EventRecord& record);

// Receives the record of each event after the simulator has processed the event.
class EventSink {
 public:
  virtual ~EventSink() = default;

  virtual void on_world_event(const EventRecord& record) = 0;
};

}  // namespace holdfast::sim
