#pragma once

// The interface for opening an outgoing connection.

#include <functional>

#include "protocol/link/address.h"
#include "protocol/link/connection.h"

namespace holdfast::protocol_link {

// Starts to connect to `to`, and never blocks.  Events::connected or Events::closed is called in a
// later callback of the event loop.  There is no timeout: neither is called for as long as the name
// server or the other side does not respond.
using Dial =
    std::function<ConnectionPtr(const Address& to, const Connection::Limits&, Connection::Events)>;

}  // namespace holdfast::protocol_link
