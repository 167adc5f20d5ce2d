#pragma once

// The addresses of simulated machines, in runs with connections.  Each machine has one port for
// members and one for clients.  It answers under two names, so that an operator can move a member.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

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

// A machine that the world does not have.  No process answers at its addresses.
inline constexpr NodeId kNoSuchMachine{99};

// The addresses that the configuration files have, and those at which the machines answer.  One
// machine of a run, or all, may be *renumbered*: they stop answering under their configured names.
class AddressBook {
 public:
  protocol_link::Address member_address(NodeId machine) const {
    return member_address_of(partner_of(machine), name_of(machine));
  }

  protocol_link::Address client_address(NodeId machine) const {
    return client_address_of(partner_of(machine), name_of(machine));
  }

  // Returns an address for which machine_at() names the machine that answers at `address`, or
  // kNoSuchMachine.
  protocol_link::Address resolve(const protocol_link::Address& address) const;

  bool has_renumbered() const { return renumbered_ != NodeId{}; }

  // True if the machine is or was renumbered.
  bool is_renumbered(NodeId machine) const { return renumbered_ == machine || renumbered_ == kAll; }

  // Pass this as `machine` to renumber all machines.  The configuration files then get the new
  // names at once, and not only in finish_renumbering().
  static constexpr NodeId kAll{255};

  // Returns false, and does nothing, if a machine was renumbered before.
  bool begin_renumbering(NodeId machine);
  // The configuration files get the machine's new name, unless the renumbering was undone.
  void finish_renumbering();
  // The machine answers under both names again, unless the renumbering was finished.
  void undo_renumbering();

  // The two machines answer under each other's names from now on, and all files say so.  Requires:
  // no machine is or was renumbered.
  void exchange(NodeId a, NodeId b) { exchanged_ = {a, b}; }

  // No new connection reaches `address`, under either name of its machine, until the next call.
  void cut_off(std::optional<protocol_link::Address> address) { cut_off_ = std::move(address); }

  // True once the operator has said `--old-machine-is-off`.
  bool old_machines_are_off() const { return old_machines_are_off_; }

  void switch_old_machines_off() { old_machines_are_off_ = true; }

 private:
  enum class Stage : std::uint8_t { kBothNames, kMoving, kMoved };

  HostName name_of(NodeId machine) const {
    const bool has_files =
        stage_ == Stage::kMoved || (stage_ == Stage::kMoving && renumbered_ == kAll);
    return is_renumbered(machine) && has_files ? HostName::kSecond : HostName::kConfigured;
  }

  NodeId partner_of(NodeId machine) const {
    if (machine == exchanged_.first) return exchanged_.second;
    return machine == exchanged_.second ? exchanged_.first : machine;
  }

  std::pair<NodeId, NodeId> exchanged_;
  std::optional<protocol_link::Address> cut_off_;
  NodeId renumbered_;
  bool old_machines_are_off_ = false;
  Stage stage_ = Stage::kBothNames;
};

// The simulated connections (sim/network/streams.h) have a port number of one byte.  This number
// stands for the members' port.  Every other number is the Certificate of a client.
inline constexpr std::uint8_t kMembersStreamPort = 255;

// Returns the number with which the owner of `certificate` connects to `address`.
std::uint8_t stream_port_of(const protocol_link::Address& address, Certificate certificate);

}  // namespace holdfast::scenarios
