#pragma once

// The settings of a client, and the result type of its calls.

#include <cstdint>
#include <memory>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/client/messages.h"
#include "protocol/link/address.h"

namespace holdfast::protocol_client {

// TLS settings (real/wire/tls.h).  Only the production socket code dereferences the pointer.
using TlsPtr = std::shared_ptr<real::Tls>;

struct ClientOptions {
  std::uint64_t cluster = 0;
  std::uint64_t log = 0;

  struct Member {
    NodeId id;
    // The address at which the member listens for clients.
    Address address;
  };

  // The members of the cluster.  Must not be empty.
  std::vector<Member> members;

  // If set, the client connects with TLS only.  If null, it uses plain text.
  TlsPtr tls;

  // How long to wait for a connection to a member before trying the next one.  While members answer
  // late, a Client's writes and queries wait longer, up to `silence`.
  Duration connect_deadline = Duration::seconds(1);

  // How long to wait for the reply to an append before sending it to the next member, in case the
  // host has failed or the process is stopped.  The time starts again whenever the member reports
  // that a transfer is making progress, which it does four times a second.
  Duration silence = Duration::seconds(3);

  // The first pause before another attempt.  It grows up to 32 times as long while attempts fail,
  // and fast if members are overloaded or answer late.  The actual pause is random, between half of
  // that time and all of it.
  Duration pause = Duration::milliseconds(100);

  // If true, the client talks only to the addresses in `members`, and those machines forward its
  // writes to the coordinator (the leader).  This is for clients behind a tunnel or a load
  // balancer.  An entry of `members` may then have the id 0, which accepts any machine.
  bool forward = false;

  // Filled in by the client itself: the original `members`, saved when the client first adopts a
  // member list from the cluster.  The client falls back to a member's original address if the
  // address from the list does not answer.
  std::vector<Member> configured{};

  // Further client addresses, usually one DNS name for all machines.  If the members do not help,
  // the client asks every address behind these names for the present members.  Not used with
  // `forward`.
  std::vector<Address> seeds{};
};

template <typename T>
using ClientResult = tl::expected<T, Failed>;

}  // namespace holdfast::protocol_client
