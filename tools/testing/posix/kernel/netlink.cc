#include "tools/testing/posix/kernel/netlink.h"

#include <deque>

#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <sys/syscall.h>

#include "tools/testing/posix/kernel/socket_options.h"
#include "tools/testing/posix/kernel/tcp.h"

namespace holdfast::posix {
namespace {

std::string attribute(unsigned short type, const std::string& value) {
  std::string bytes =
      bytes_of(rtattr{static_cast<unsigned short>(RTA_LENGTH(value.size())), type}) + value;
  bytes.resize(RTA_ALIGN(bytes.size()));
  return bytes;
}

// Returns the body of the message about the interface `index`, where 1 is lo and 2 is eth0.
std::string describe_interface(int request, int index, NodeId self) {
  const bool is_loopback = index == 1;
  const std::string name = std::string(is_loopback ? "lo" : "eth0") + '\0';
  if (request == RTM_GETLINK) {
    const ifinfomsg link{
        .ifi_type = static_cast<unsigned short>(is_loopback ? ARPHRD_LOOPBACK : ARPHRD_ETHER),
        .ifi_index = index,
        .ifi_flags = unsigned{IFF_UP | IFF_RUNNING} | (is_loopback ? IFF_LOOPBACK : IFF_BROADCAST)};
    const std::string hardware = is_loopback
                                     ? std::string(6, '\0')
                                     : std::string{2, 0, 0, 0, 0, static_cast<char>(self.value)};
    return bytes_of(link) + attribute(IFLA_IFNAME, name) + attribute(IFLA_ADDRESS, hardware) +
           attribute(IFLA_MTU, bytes_of(1500));
  }
  const ifaddrmsg head{
      .ifa_family = AF_INET,
      .ifa_prefixlen = static_cast<std::uint8_t>(is_loopback ? 8 : 24),
      .ifa_flags = IFA_F_PERMANENT,
      .ifa_scope = static_cast<std::uint8_t>(is_loopback ? RT_SCOPE_HOST : RT_SCOPE_UNIVERSE),
      .ifa_index = static_cast<unsigned>(index)};
  const std::string address =
      bytes_of(htonl(is_loopback ? INADDR_LOOPBACK : Endpoint::kNetwork + self.value));
  return bytes_of(head) + attribute(IFA_ADDRESS, address) + attribute(IFA_LOCAL, address) +
         attribute(IFA_LABEL, name);
}

struct RouteSocket final : Description {
  RouteSocket(Threads& its_threads, Descriptors& all, NodeId its_machine)
      : threads(its_threads),
        descriptors(all),
        machine(its_machine),
        port(static_cast<unsigned>(its_threads.process().id)) {}

  long send_message(const msghdr& message, int) override {
    const std::string bytes = joined({message.msg_iov, message.msg_iovlen});
    if (bytes.size() <= sizeof(nlmsghdr)) return -EINVAL;
    const auto request = from_bytes<nlmsghdr>(bytes);
    const int kind = request.nlmsg_type;
    if ((kind != RTM_GETLINK && kind != RTM_GETADDR) || (request.nlmsg_flags & NLM_F_DUMP) == 0)
      return threads.decline(fmt::format("sendmsg(netlink request {})", kind), EOPNOTSUPP);
    std::string& answer = answers.emplace_back();
    const auto add = [&](int type, const std::string& body) {
      answer += bytes_of(nlmsghdr{static_cast<unsigned>(sizeof(nlmsghdr) + body.size()),
                                  static_cast<std::uint16_t>(type),
                                  NLM_F_MULTI,
                                  request.nlmsg_seq,
                                  port}) +
                body;
    };
    const bool is_empty = kind == RTM_GETADDR && bytes[sizeof(nlmsghdr)] == AF_INET6;
    for (int index = 1; index <= 2 && !is_empty; ++index)
      add(kind == RTM_GETLINK ? RTM_NEWLINK : RTM_NEWADDR,
          describe_interface(kind, index, machine));
    add(NLMSG_DONE, bytes_of(0));
    ++requests;
    return std::ssize(bytes);
  }

  long receive_message(msghdr& message, int how) override {
    if (answers.empty() && ((how & MSG_DONTWAIT) != 0 || !descriptors.await(*this, POLLIN)))
      return -EAGAIN;
    const std::string answer = answers.front();
    if ((how & MSG_PEEK) == 0) answers.pop_front();
    store_address(bytes_of(sockaddr_nl{AF_NETLINK}), message.msg_name, &message.msg_namelen);
    message.msg_controllen = 0;
    return store_datagram(answer, message, how);
  }

  unsigned events() const override { return answers.empty() ? POLLOUT : POLLIN | POLLOUT; }

  std::uint64_t wake_ups(unsigned) const override { return requests; }

  mode_t type() const override { return S_IFSOCK; }

  Threads& threads;
  Descriptors& descriptors;
  const NodeId machine;
  const unsigned port;
  std::deque<std::string> answers;
  std::uint64_t requests = 0;
};

}  // namespace

long answer_about_netlink(const SystemCall& call,
                          Threads& threads,
                          Descriptors& descriptors,
                          NodeId self) {
  const auto& a = call.arguments;
  if (call.number == SYS_socket && int{a[0]} == AF_NETLINK && int{a[2]} == NETLINK_ROUTE)
    return descriptors.add(std::make_shared<RouteSocket>(threads, descriptors, self), a[1]);
  const auto socket = descriptors.find<RouteSocket>(a[0]);
  if (!socket) return kNotModelled;
  switch (call.number) {
    case SYS_bind:
    case SYS_connect:
      return 0;
    case SYS_getsockname:
      return store_address(bytes_of(sockaddr_nl{AF_NETLINK, 0, socket->port}), a[1], a[2]);
    case SYS_setsockopt:
    case SYS_getsockopt:
      return threads.decline(call, ENOPROTOOPT);
    default:
      return kNotModelled;
  }
}

}  // namespace holdfast::posix
