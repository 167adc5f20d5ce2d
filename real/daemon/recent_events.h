#pragma once

// A short history of what happened to a member, as sentences for its status page.  It is kept in
// memory only; the member's log lines are the full record.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "protocol/client/messages.h"

namespace holdfast::real {

class RecentEvents {
 public:
  static constexpr std::size_t kEventsMax = 10;

  // A snapshot of the member's state, taken at the time `status.clock_ms`.
  struct Moment {
    MemberStatus status;
    ListOfMembers list{};
    // The other members to which this member is connected.
    std::set<NodeId> connected{};
    // The addresses of the listeners (machines that copy the log but do not vote) that get the log
    // from this member.
    std::set<std::string> listeners{};
    // True for a listener, which neither recovers a vote nor hears of elections.
    bool listens = false;
  };

  struct Event {
    // The time of the event, in Unix milliseconds.
    std::uint64_t time_ms = 0;
    std::string text;
  };

  // Adds an event for each change since the previous snapshot.
  void note(Moment now);

  // Returns the last kEventsMax events, the newest first.
  const std::deque<Event>& events() const { return events_; }

  // Returns the Unix time of the last snapshot in which `member` was connected, or nullopt if it
  // never was.
  std::optional<std::uint64_t> last_seen_ms(NodeId member) const;

 private:
  void add(std::string text);
  void note_links(const Moment& before);
  void note_self(const MemberStatus& before);
  void note_list(const ListOfMembers& before);

  std::optional<Moment> now_;
  std::deque<Event> events_;
  std::map<NodeId, std::uint64_t> last_seen_ms_;
};

}  // namespace holdfast::real
