#pragma once

// Finds out who founded the log, for a member whose directory is empty.
//
// Such a member assumes that the members in its configuration file are the founders.  If the
// members have changed since the log began, that guess is wrong, and the others refuse its
// connections.  So it also asks them over the kind of connection that non-voting machines use, and
// restarts if it was wrong.
//
// That is safe because the directory has neither voted nor learned: to start again is the same as
// to start with a new directory and the right founders.  The member then recovers as after any
// lost disk.  Until the log stores its members, the file has to list exactly the founders.

#include <cstdint>
#include <functional>
#include <vector>

#include "protocol/codec/codec.h"
#include "protocol/link/journal.h"
#include "protocol/link/mesh.h"
#include "protocol/node.h"

#include "real/config/config.h"

namespace holdfast::real {

// Returns true if the node's directory is EMPTY, and has neither a record nor a list of members.
bool has_empty_directory(const Node& node);

// Asks the other machines once a second, until one of them names the founders or this member's
// directory is no longer empty.
class FoundersInquiry {
 public:
  // All of these outlive the inquiry.
  struct Host {
    const Config& config;
    const Node& node;
    const Mesh& mesh;
    Loop& loop;
    Journal& journal;
    Dial dial;
  };

  // Called if this member's guess was wrong, with the founders with which it has to restart.  The
  // call is made outside the node's event handlers.  The other machines send only a digest of the
  // founders.  If no list with that digest is found, the argument is a list without this member, so
  // that it restarts as a newcomer, which adopts the digest from the others.
  using Differs = std::function<void(const Membership&)>;

  FoundersInquiry(Host host, Differs differs);

 private:
  void ask();
  void on_answer(const Frame& frame);

  const Host host_;
  const Differs differs_;
  const NetworkOptions network_;
  Codec codec_;
  NonVoterPort port_;
  // For each member of the file, then each seed: the connection on which it is asked, or none.
  std::vector<ConnectionId> lines_;
  std::uint64_t calls_ = 0;
  std::uint64_t rounds_ = 0;
  bool is_answered_ = false;
  bool is_settled_ = false;
  Timer round_;
};

}  // namespace holdfast::real
