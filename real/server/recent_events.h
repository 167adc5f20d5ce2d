#pragma once

// The last things that happened to a member, in words, for those who open its page afterwards.  In
// memory only: the member's log lines are the full record.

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

  // What the member knows at one time, which is `status.clock_ms`.
  struct Moment {
    MemberStatus status;
    ListOfMembers list{};
    // The members that it has a connection to.
    std::set<NodeId> connected{};
    // The addresses of the machines that learn from it.
    std::set<std::string> listeners{};
  };

  struct Event {
    // Unix time.
    std::uint64_t time_ms = 0;
    std::string text;
  };

  // Records what differs from the last moment.
  void note(Moment now);

  // The latest first.
  const std::deque<Event>& events() const { return events_; }

  // The last moment with a connection to that member, as Unix time; none: there was none.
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
