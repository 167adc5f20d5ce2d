#pragma once

// One Unix socket, and the messages that it sends and receives.  Such a socket connects processes
// of one machine, so no fault of the network hits it.

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "tools/testing/posix/kernel/socket_options.h"

namespace holdfast::posix {

class UnixSocket final : public Description {
 public:
  // The error is a negated errno.
  using Found = tl::expected<std::shared_ptr<UnixSocket>, long>;
  // Finds the socket that is bound to an address.
  using Finder = std::function<Found(const void* address, socklen_t size)>;

  // `its_kind` is SOCK_STREAM, SOCK_DGRAM or SOCK_SEQPACKET.  `find` must outlive the socket.
  UnixSocket(Threads& threads, Descriptors& descriptors, const Finder& find, int its_kind);
  ~UnixSocket() override;

  long receive_message(msghdr& message, int how) override;
  long send_message(const msghdr& message, int how) override;
  std::size_t unread_bytes() const override;
  unsigned events() const override;
  std::uint64_t wake_ups(unsigned wanted) const override;

  mode_t type() const override { return S_IFSOCK; }

  // Makes `other` the peer of this socket, but not the other way round.
  void point_at(const std::shared_ptr<UnixSocket>& other);

  long shut_down(int how);

  // Returns the ids of the running process.
  ucred own_credentials() const { return {threads_.process().id, kUserId, kUserId}; }

  const int kind;
  SocketOptions options;
  // A sockaddr_un of its exact size.  Without a name, it has only the family.
  std::string address = bytes_of(sa_family_t{AF_UNIX});
  // Those of the process that has made the socket, or has last called listen() or connect().
  ucred credentials;
  // These two stay as they are when the peer is closed.  The address is empty without a peer.
  std::string peer_address;
  ucred peer_credentials{0, ~0U, ~0U};
  // The errno that the program has not seen yet.
  int error = 0;
  bool is_listening = false;
  // True until accept() has returned the socket.
  bool is_queued = false;
  std::size_t backlog = 0;
  std::deque<std::shared_ptr<UnixSocket>> queue;
  // Counts the events that wake a reader.
  std::uint64_t arrivals = 0;

 private:
  struct Packet {
    std::string bytes = {};
    std::string from = {};
    ucred sender = {};
    std::vector<std::shared_ptr<Description>> passed = {};
  };

  // Returns 1 if there is a packet, 0 at the end of the input, or a negated errno.
  long await_packet(int how);
  // Moves received data to `got`: one datagram, or bytes of a stream until it has `wanted`.
  void take(Packet& got, std::size_t wanted, int how);
  void store_control(const Packet& packet, msghdr& message, int how);
  long read_control(const msghdr& message, Packet& packet) const;
  long send_datagram(const msghdr& message, Packet packet, int how);
  long send_to_stream(Packet packet, int how);
  // Returns false if the caller may not wait, or at its timeout.
  bool await_room(const std::weak_ptr<UnixSocket>& at, int how);
  bool has_room() const;
  void add(Packet packet);

  Threads& threads_;
  Descriptors& descriptors_;
  const Finder& find_;
  std::weak_ptr<UnixSocket> peer_;
  std::deque<Packet> packets_;
  std::size_t queued_bytes_ = 0;
  bool has_input_ended_ = false;
  bool has_output_ended_ = false;
  // Counts the events that wake a writer.
  std::uint64_t departures_ = 0;
};

}  // namespace holdfast::posix
