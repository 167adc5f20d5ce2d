#include "real/ports/member_network.h"

#include <algorithm>
#include <utility>

#include <netinet/in.h>

#include "protocol/env/check.h"

#include "real/wire/monotonic.h"
#include "real/wire/name_lookup.h"

namespace holdfast::real {
namespace {

bool is_loopback(const SocketAddress& address) {
  if (address.bytes.ss_family == AF_INET6) {
    return IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6&>(address.bytes).sin6_addr);
  }
  return ntohl(reinterpret_cast<const sockaddr_in&>(address.bytes).sin_addr.s_addr) >> 24 == 127;
}

bool is_meant_as_loopback(const std::string& host) {
  return host == "localhost" || host == "::1" || host.starts_with("127.");
}

// Warns if the member's host name resolves to a loopback address.  That is common, because Debian's
// installer gives the machine's name the address 127.0.1.1.
void warn_of_loopback(const Address& own, const NetworkOptions& options, Journal& journal) {
  const bool has_others_elsewhere = std::ranges::any_of(options.members, [&](const auto& member) {
    return member.address.host != own.host && !is_meant_as_loopback(member.address.host);
  });
  if (is_meant_as_loopback(own.host) || !has_others_elsewhere) return;
  const FoundAddresses found = look_up(own, monotonic_now() + Duration::seconds(1));
  if (found.all.empty() || !is_loopback(found.all.front())) return;
  journal.say(Level::kWarning,
              "listens_on_loopback",
              {{"address", own.text()},
               {"next",
                "on this machine the name stands for a loopback address, which no other machine "
                "reaches: set the addresses in [listen], or correct /etc/hosts"}});
}

}  // namespace

MemberNetwork::MemberNetwork(
    EventLoop& loop, Random& random, Journal& journal, NetworkOptions options, Callbacks callbacks)
    : Mesh({.loop = loop,
            .random = random,
            .journal = journal,
            .dial =
                [this](const Address& to, const auto& limits, Connection::Events events) {
                  const auto call = std::ranges::count(seeds_, to) != 0 ? dial_any : dial;
                  return call(event_loop_, to, limits, std::move(events), this->options().tls);
                }},
           std::move(options),
           std::move(callbacks)),
      event_loop_(loop),
      warnings_(journal) {}

tl::expected<void, std::string> MemberNetwork::open() {
  const NodeId self = options().hello.sender;
  const auto own = std::ranges::find(options().members, self, &MemberAddress::id);
  HOLDFAST_REQUIRE(own != options().members.end(), self);
  auto listener = TcpListener::open(
      event_loop_,
      options().listen.value_or(own->address),
      kHandshakeLimits,
      [this](ConnectionPtr connection) { accept(std::move(connection)); },
      options().tls);
  if (!listener) return tl::unexpected(listener.error());
  listener_ = std::move(*listener);
  listener_->tell_failures([this](const std::string& why) { note_accept_failure(why); });
  if (!options().listen) warn_of_loopback(own->address, options(), warnings_);
  begin();
  return {};
}

void MemberNetwork::close() {
  listener_.reset();
  end();
}

}  // namespace holdfast::real
