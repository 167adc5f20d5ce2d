#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/client/messages.h"
#include "protocol/link/address.h"

namespace holdfast::protocol_client {

// Only the sockets of production look into it (real/wire/tls.h).
using TlsPtr = std::shared_ptr<real::Tls>;

struct ClientOptions {
  std::uint64_t cluster = 0;
  std::uint64_t log = 0;

  struct Member {
    NodeId id;
    // Its client port.
    Address address;
  };

  // Not empty.
  std::vector<Member> members;

  // If set, the client connects with TLS only; null: plain text.
  TlsPtr tls;

  // How long to wait for a connection to a member before trying the next one.
  Duration connect_deadline = Duration::seconds(1);

  // How long to wait for a reply to an append with a key before sending it to the next member: the
  // host may have failed, or the process may be stopped.  An append without a key is never sent
  // twice; it waits until the deadline of its call.
  Duration silence = Duration::seconds(3);

  // The pause before the next attempt after a temporary refusal: a random time between half of
  // this and all of it.
  Duration pause = Duration::milliseconds(100);

  // The client talks to `members` only, and these pass its writes on to the coordinator: for
  // clients behind a tunnel or a load balancer.  A member may have the id 0: any machine.
  bool forward = false;

  // The client fills this in: `members` as they were before it followed a list.  It calls a member
  // at that address if the listed one does not answer.
  std::vector<Member> configured{};
};

template <typename T>
using ClientResult = tl::expected<T, Failed>;

}  // namespace holdfast::protocol_client
