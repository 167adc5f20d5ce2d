#pragma once

// The addresses of simulated machines, in runs with connections.  Each machine has one port for
// members and one for clients.  It answers under two names, so that an operator can move a member.

#include <cstdint>
#include <string>

#include "protocol/env/node_id.h"

#include "protocol/link/address.h"

#include "scenarios/cluster/certificates.h"

namespace holdfast::scenarios {

enum class HostName : std::uint8_t {
  kConfigured,  // Equals Connection::remote_host() on connections from that machine.
  kSecond,
};

protocol_link::Address member_address_of(NodeId machine, HostName name = HostName::kConfigured);
protocol_link::Address client_address_of(NodeId machine, HostName name = HostName::kConfigured);

// Requires: one of the two functions above has returned `address`.
NodeId machine_at(const protocol_link::Address& address);

// The simulated connections (sim/network/streams.h) have a port number of one byte.  This number
// stands for the members' port.  Every other number is the Certificate of a client.
inline constexpr std::uint8_t kMembersStreamPort = 255;

// Returns the number with which the owner of `certificate` connects to `address`.
std::uint8_t stream_port_of(const protocol_link::Address& address, Certificate certificate);

}  // namespace holdfast::scenarios
