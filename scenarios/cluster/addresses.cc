#include "scenarios/cluster/addresses.h"

#include <charconv>
#include <string_view>

#include "protocol/env/check.h"

namespace holdfast::scenarios {
namespace {

constexpr std::string_view kHostPrefix = "node";
constexpr std::uint16_t kPortForMembers = 7000;
constexpr std::uint16_t kPortForClients = 7100;

std::string host_of(NodeId machine, HostName name) {
  return std::string(kHostPrefix) + std::to_string(int{machine.value}) +
         (name == HostName::kSecond ? "-new" : "");
}

}  // namespace

protocol_link::Address member_address_of(NodeId machine, HostName name) {
  return {host_of(machine, name), kPortForMembers};
}

protocol_link::Address client_address_of(NodeId machine, HostName name) {
  return {host_of(machine, name), kPortForClients};
}

NodeId machine_at(const protocol_link::Address& address) {
  const std::string& host = address.host;
  HOLDFAST_REQUIRE(host.starts_with(kHostPrefix), host);
  NodeId machine;
  maybe(std::from_chars(&host[kHostPrefix.size()], host.data() + host.size(), machine.value).ptr);
  return machine;
}

protocol_link::Address AddressBook::resolve(const protocol_link::Address& address) const {
  const NodeId machine = machine_at(address);
  const bool is_gone = stage_ != Stage::kBothNames && is_renumbered(machine) &&
                       address.host == host_of(machine, HostName::kConfigured);
  const bool is_cut_off =
      cut_off_ && machine_at(*cut_off_) == machine && cut_off_->port == address.port;
  return {
      host_of(is_gone || is_cut_off ? kNoSuchMachine : partner_of(machine), HostName::kConfigured),
      address.port};
}

bool AddressBook::begin_renumbering(NodeId machine) {
  if (renumbered_ != NodeId{}) return false;
  renumbered_ = machine;
  stage_ = Stage::kMoving;
  return true;
}

void AddressBook::finish_renumbering() {
  if (stage_ == Stage::kMoving) stage_ = Stage::kMoved;
}

void AddressBook::undo_renumbering() {
  if (stage_ == Stage::kMoving) stage_ = Stage::kBothNames;
}

std::uint8_t stream_port_of(const protocol_link::Address& address, Certificate certificate) {
  return address.port == kPortForMembers ? kMembersStreamPort
                                         : static_cast<std::uint8_t>(certificate);
}

}  // namespace holdfast::scenarios
