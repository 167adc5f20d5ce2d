#pragma once

#include <functional>

#include "protocol/link/address.h"
#include "protocol/link/connection.h"

namespace holdfast::protocol_link {

// The port for making a connection.  It never blocks: `connected` or `closed` follows in a later
// call of the loop, or neither does, for as long as a name server or the other side is silent.
using Dial =
    std::function<ConnectionPtr(const Address& to, const Connection::Limits&, Connection::Events)>;

}  // namespace holdfast::protocol_link
