#pragma once

// Remembers which readers are connected to a machine, and which listeners have left it, for
// `holdfast status`.  Nothing of this is stored.

#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "protocol/client/messages.h"
#include "protocol/members/feeds.h"

namespace holdfast::protocol_server {

class Attendance {
 public:
  // The most readers in a report, and the most listeners that are remembered after they have left.
  static constexpr std::size_t kReportedMax = 1000;
  static constexpr std::size_t kGoneMax = 64;
  static constexpr Duration kGoneTime = Duration::seconds(86'400);

  // A reader counts as connected for as long as its connection or call keeps `peer` alive.
  void note_read(const std::shared_ptr<const Peer>& peer, Position from, Instant now);

  // Notes the listeners that now learn from this machine (`fed`).  Call it periodically.  A machine
  // that has been a member is never remembered as a listener.  Such a machine is recognised by its
  // address or, because it may have moved since the last call, by the id of its data directory.
  void note_listeners(const std::vector<Feeds::Fed>& fed,
                      const std::vector<ListedMember>& members,
                      Instant now);

  // Returns false if no listener with this address has left.
  bool forget(const std::string& address);

  void add_readers(Branch& branch, Instant now) const;
  void add_gone(Branch& branch, Instant now) const;

 private:
  struct Read {
    Position from;
    Instant at;
  };

  struct Listener {
    Instant seen;
    DirectoryId directory;
    bool is_gone = false;
  };

  // The order of this map differs from run to run, so reports are sorted.
  std::map<std::weak_ptr<const Peer>, Read, std::owner_less<>> readers_;
  // When `readers_` reaches this size, the readers that have disconnected are removed from it.
  std::size_t sweep_size_ = 0;
  std::map<std::string, Listener> listeners_;
  std::set<std::string> members_;
};

}  // namespace holdfast::protocol_server
