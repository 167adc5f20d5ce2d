// Questions about pipes, sockets on loopback, waiting for them, and copies between descriptors.

#include <csignal>
#include <cstdint>

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/timerfd.h>

#include "tools/tests/servers/questions.h"

namespace holdfast::questions {
namespace {

char bytes[1 << 16];

int tcp(int flags = 0) {
  return static_cast<int>(call(SYS_socket, AF_INET, SOCK_STREAM | flags, 0));
}

long at_port(long number, int socket, int port, in_addr_t host = INADDR_LOOPBACK) {
  const sockaddr_in address{AF_INET, htons(port), {htonl(host)}};
  return call(number, socket, &address, sizeof address);
}

int port_of(int socket, long number = SYS_getsockname) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  return call(number, socket, &address, &size) == 0 ? ntohs(address.sin_port) : -1;
}

long set(int socket, int level, int option, int value) {
  return call(SYS_setsockopt, socket, level, option, &value, sizeof value);
}

long get(int socket, int level, int option) {
  int value = 0;
  socklen_t size = sizeof value;
  return call(SYS_getsockopt, socket, level, option, &value, &size) == 0 ? value : -1;
}

// Returns the events that have come.
long await(int descriptor, short events, int milliseconds = -1) {
  pollfd entry{descriptor, events, 0};
  return call(SYS_poll, &entry, 1, milliseconds) < 0 ? -1 : entry.revents;
}

void ask_about_pipes() {
  int ends[2];
  HOLDFAST_ASK(call(SYS_pipe2, ends, O_NONBLOCK) + ::write(ends[1], bytes, sizeof bytes));
  HOLDFAST_ASK(::write(ends[1], bytes, 1));
  HOLDFAST_ASK(::lseek(ends[0], 0, SEEK_SET));
  HOLDFAST_ASK(::fsync(ends[0]));
  HOLDFAST_ASK(call(SYS_sendto, ends[1], bytes, 1));
  HOLDFAST_ASK(call(SYS_recvfrom, file_with("plain"), bytes, 1));
  HOLDFAST_ASK(call(SYS_pipe, ends) + ::close(ends[1]) + await(ends[0], POLLIN));
  HOLDFAST_ASK(call(SYS_socketpair, AF_UNIX, SOCK_STREAM, 0, ends) + ::write(ends[0], "ab", 2));
  iovec part{bytes, 9};
  msghdr message{.msg_iov = &part, .msg_iovlen = 1};
  HOLDFAST_ASK(call(SYS_recvmsg, ends[1], &message, 0) + call(SYS_sendmsg, ends[1], &message, 0));
  const std::uint64_t most = UINT64_MAX;
  HOLDFAST_ASK(::write(static_cast<int>(call(SYS_eventfd2, 0, EFD_NONBLOCK)), &most, 8));
  HOLDFAST_ASK(::read(static_cast<int>(call(SYS_eventfd, 5)), bytes, 8) + bytes[0]);
}

void ask_about_waiting() {
  const int counter = ::eventfd(1, 0);
  const auto inner = static_cast<int>(call(SYS_epoll_create, 1));
  const auto outer = static_cast<int>(call(SYS_epoll_create1, 0));
  epoll_event event{EPOLLIN | EPOLLET, {}};
  const timespec none{};
  HOLDFAST_ASK(call(SYS_epoll_ctl, inner, EPOLL_CTL_ADD, counter, &event));
  HOLDFAST_ASK(call(SYS_epoll_ctl, inner, EPOLL_CTL_ADD, counter, &event));
  HOLDFAST_ASK(call(SYS_epoll_ctl, inner, EPOLL_CTL_ADD, file_with("plain"), &event));
  HOLDFAST_ASK(call(SYS_epoll_ctl, outer, EPOLL_CTL_ADD, inner, &event));
  HOLDFAST_ASK(call(SYS_epoll_ctl, inner, EPOLL_CTL_ADD, outer, &event));
  HOLDFAST_ASK(call(SYS_epoll_ctl, inner, EPOLL_CTL_ADD, inner, &event));
  HOLDFAST_ASK(call(SYS_epoll_wait, outer, &event, 1, 0));
  HOLDFAST_ASK(call(SYS_epoll_pwait, inner, &event, 1, 0));
  HOLDFAST_ASK(call(SYS_epoll_pwait2, inner, &event, 1, &none));
  fd_set set{};
  FD_SET(counter, &set);
  timeval short_time{0, 1000};
  pollfd closed{99, POLLIN, 0};
  HOLDFAST_ASK(call(SYS_select, counter + 1, &set, nullptr, nullptr, &short_time));
  HOLDFAST_ASK(call(SYS_pselect6, counter + 1, &set, &set));
  HOLDFAST_ASK(call(SYS_ppoll, &closed, 1) + closed.revents);
  const auto timer = static_cast<int>(call(SYS_timerfd_create, CLOCK_MONOTONIC, TFD_NONBLOCK));
  itimerspec soon{{}, {0, 1000}};
  HOLDFAST_ASK(::read(timer, bytes, 8));
  HOLDFAST_ASK(call(SYS_timerfd_settime, timer, 0, &soon) + await(timer, POLLIN));
  HOLDFAST_ASK(call(SYS_timerfd_gettime, timer, &soon) + soon.it_value.tv_nsec);
}

void ask_about_wrong_waits() {
  const int counter = ::eventfd(1, 0);
  const int epoll = ::epoll_create1(0);
  epoll_event plain{EPOLLIN, {}};
  epoll_event exclusive{EPOLLIN | EPOLLEXCLUSIVE, {}};
  epoll_event once{EPOLLIN | EPOLLEXCLUSIVE | EPOLLONESHOT, {}};
  for (const char* const device : {"/dev/null", "/dev/zero", "/dev/urandom", "/dev/random"})
    HOLDFAST_ASK(::epoll_ctl(epoll, EPOLL_CTL_ADD, ::open(device, O_RDONLY), &plain));
  HOLDFAST_ASK(::epoll_ctl(epoll, EPOLL_CTL_ADD, counter, &once));
  HOLDFAST_ASK(::epoll_ctl(epoll, EPOLL_CTL_ADD, counter, &plain));
  HOLDFAST_ASK(::epoll_ctl(epoll, EPOLL_CTL_MOD, counter, &exclusive));
  HOLDFAST_ASK(::epoll_ctl(epoll, EPOLL_CTL_DEL, counter, nullptr));
  HOLDFAST_ASK(::epoll_ctl(epoll, EPOLL_CTL_ADD, counter, &exclusive));
  HOLDFAST_ASK(::epoll_ctl(epoll, EPOLL_CTL_MOD, counter, &plain));
  for (timespec wrong : {timespec{0, 1'000'000'000}, {0, -1}, {-1, 0}}) {
    const itimerspec setting{{}, wrong};
    HOLDFAST_ASK(call(SYS_ppoll, nullptr, 0, &wrong));
    HOLDFAST_ASK(call(SYS_pselect6, 0, nullptr, nullptr, nullptr, &wrong));
    HOLDFAST_ASK(call(SYS_epoll_pwait2, epoll, &plain, 1, &wrong));
    HOLDFAST_ASK(::timerfd_settime(::timerfd_create(CLOCK_MONOTONIC, 0), 0, &setting, nullptr));
  }
  timeval negative{0, -1};
  HOLDFAST_ASK(call(SYS_select, 0, nullptr, nullptr, nullptr, &negative));
}

void ask_about_addresses() {
  const in_addr_t other = INADDR_LOOPBACK + 1;
  const int first = tcp();
  const int second = tcp();
  HOLDFAST_ASK(at_port(SYS_bind, first, 0, other) + ::listen(first, 9));
  const int port = port_of(first);
  HOLDFAST_ASK(at_port(SYS_connect, tcp(), port, other + 1));
  HOLDFAST_ASK(at_port(SYS_bind, tcp(), port, INADDR_ANY));
  HOLDFAST_ASK(at_port(SYS_bind, second, port, other + 1) + ::listen(second, 9));
  HOLDFAST_ASK(at_port(SYS_connect, tcp(), port, other + 1) + await(second, POLLIN));
  HOLDFAST_ASK(await(first, POLLIN, 0));
  HOLDFAST_ASK(::close(second) + at_port(SYS_connect, tcp(), port, other) + await(first, POLLIN));
}

void ask_about_accepted() {
  const int listener = tcp(SOCK_NONBLOCK);
  const int client = tcp();
  HOLDFAST_ASK(at_port(SYS_bind, listener, 0) + ::listen(listener, 9));
  HOLDFAST_ASK(at_port(SYS_connect, client, port_of(listener)) + await(listener, POLLIN));
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  const rlimit few{3, files.rlim_max};
  HOLDFAST_ASK(::setrlimit(RLIMIT_NOFILE, &few) + ::accept(listener, nullptr, nullptr));
  HOLDFAST_ASK(::creat("unmade", 0644));
  HOLDFAST_ASK(::setrlimit(RLIMIT_NOFILE, &files) + await(listener, POLLIN, 0));
  HOLDFAST_ASK(::access("unmade", F_OK));
  const int server = ::accept(listener, nullptr, nullptr);
  off_t at = 1;
  HOLDFAST_ASK(call(SYS_sendfile, server, file_with("sent", "abcd"), &at, 9) * 10);
  HOLDFAST_ASK(::recv(client, bytes, 3, MSG_WAITALL) + bytes[0] + at * 1000);

  struct sigaction restarting = {};
  restarting.sa_handler = [](int) {};
  restarting.sa_flags = SA_RESTART;
  const timeval patience{1000, 0};
  const itimerval often{{0, 20'000}, {0, 20'000}};
  const itimerval off{};
  ::sigaction(SIGALRM, &restarting, nullptr);
  ::setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  HOLDFAST_ASK(::setitimer(ITIMER_REAL, &often, nullptr));
  HOLDFAST_ASK(::recv(client, bytes, 1, 0));
  ::setitimer(ITIMER_REAL, &off, nullptr);
}

void ask_about_copies() {
  const int from = file_with("from", "abcdef");
  const int to = file_with("to");
  const int appended = ::open("to", O_WRONLY | O_APPEND);
  off_t read_at = 4;
  off_t write_at = 5;
  HOLDFAST_ASK(::lseek(from, 0, SEEK_SET) + call(SYS_sendfile, to, from, nullptr, 2));
  HOLDFAST_ASK(call(SYS_copy_file_range, from, nullptr, to, nullptr, 1));
  HOLDFAST_ASK(call(SYS_copy_file_range, from, &read_at, to, &write_at, 9));
  HOLDFAST_ASK(call(SYS_copy_file_range, from, &read_at, to, &write_at, 9));
  HOLDFAST_ASK(read_at * 10 + write_at);
  HOLDFAST_ASK(::lseek(from, 0, SEEK_CUR) * 10 + ::lseek(to, 0, SEEK_CUR));
  HOLDFAST_ASK(::pread(to, bytes, 9, 0) == 7 && std::memcmp(bytes, "abc\0\0ef", 7) == 0);
  HOLDFAST_ASK(call(SYS_copy_file_range, from, nullptr, appended, nullptr, 1));
  HOLDFAST_ASK(call(SYS_copy_file_range, from, nullptr, tcp(), nullptr, 1));
  HOLDFAST_ASK(call(SYS_sendfile, appended, from, nullptr, 1));
  HOLDFAST_ASK(call(SYS_sendfile, to, appended, nullptr, 1));
}

void ask_about_options() {
  const int socket = tcp();
  HOLDFAST_ASK(get(socket, SOL_SOCKET, SO_TYPE) + get(socket, SOL_SOCKET, SO_DOMAIN) * 10);
  HOLDFAST_ASK(get(socket, SOL_SOCKET, SO_ACCEPTCONN));
  HOLDFAST_ASK(set(socket, SOL_TCP, TCP_USER_TIMEOUT, 500) +
               get(socket, SOL_TCP, TCP_USER_TIMEOUT));
  HOLDFAST_ASK(set(socket, SOL_SOCKET, SO_BROADCAST, 1) + get(socket, SOL_SOCKET, SO_BROADCAST));
  HOLDFAST_ASK(set(socket, SOL_SOCKET, 9999, 1));
  HOLDFAST_ASK(get(socket, SOL_TCP, 9999));
  HOLDFAST_ASK(get(socket, SOL_TCP, TCP_INFO) & 0xff);
  HOLDFAST_ASK(get(socket, SOL_IP, IP_OPTIONS));
  HOLDFAST_ASK(set(socket, SOL_SOCKET, SO_TYPE, 1));
  HOLDFAST_ASK(call(SYS_setsockopt, socket, SOL_SOCKET, SO_KEEPALIVE, bytes, 1));
  HOLDFAST_ASK(::recv(socket, bytes, 1, MSG_ERRQUEUE));
  HOLDFAST_ASK(::recv(socket, bytes, 1, 0));
  HOLDFAST_ASK(::send(socket, bytes, 1, 0));
  HOLDFAST_ASK(call(SYS_shutdown, socket, SHUT_WR));
  HOLDFAST_ASK(port_of(socket, SYS_getpeername));
}

void ask_about_connections() {
  const int listener = tcp();
  HOLDFAST_ASK(at_port(SYS_bind, listener, 0));
  const int port = port_of(listener);
  HOLDFAST_ASK(at_port(SYS_bind, tcp(), port));
  HOLDFAST_ASK(at_port(SYS_connect, tcp(), port));
  HOLDFAST_ASK(call(SYS_listen, listener, 1));
  HOLDFAST_ASK(::write(listener, bytes, 0));
  const int client = tcp();
  HOLDFAST_ASK(at_port(SYS_connect, client, port));
  const auto server = static_cast<int>(call(SYS_accept, listener));
  int waiting = 0;
  HOLDFAST_ASK(::send(client, "abcd", 4, 0) + ::recv(server, bytes, 3, MSG_WAITALL));
  HOLDFAST_ASK(await(server, POLLIN) + ::ioctl(server, FIONREAD, &waiting) + waiting);
  HOLDFAST_ASK(::ioctl(server, TIOCOUTQ, &waiting) + waiting);
  HOLDFAST_ASK(::recv(server, bytes, 9, MSG_PEEK) + ::recv(server, bytes, 9, 0));
  HOLDFAST_ASK(::recv(server, bytes, 9, MSG_DONTWAIT));
  // The server closes first, and starts again.
  HOLDFAST_ASK(::close(server) + ::recv(client, bytes, 1, 0) + ::close(client) + ::close(listener));
  ::usleep(20'000);
  HOLDFAST_ASK(at_port(SYS_bind, tcp(), port));

  const int small = tcp();
  HOLDFAST_ASK(set(small, SOL_SOCKET, SO_REUSEADDR, 1) + at_port(SYS_bind, small, 0) +
               ::listen(small, 1));
  int connected = 0;
  for (int i = 0; i < 4; ++i) {
    const int socket = tcp(SOCK_NONBLOCK);
    at_port(SYS_connect, socket, port_of(small));
    connected += await(socket, POLLOUT, i < 2 ? -1 : 20) == POLLOUT ? 1 : 0;
  }
  HOLDFAST_ASK(connected);
  const int its_port = port_of(small);
  const auto accepted = static_cast<int>(call(SYS_accept4, small, nullptr, nullptr, SOCK_NONBLOCK));
  HOLDFAST_ASK(::recv(accepted, bytes, 1, 0));
  HOLDFAST_ASK(::close(accepted) + ::close(small));
  const int again = tcp();
  HOLDFAST_ASK(set(again, SOL_SOCKET, SO_REUSEADDR, 1) + at_port(SYS_bind, again, its_port));
}

}  // namespace

void ask_about_sockets() {
  for (const auto ask : {ask_about_pipes,
                         ask_about_waiting,
                         ask_about_wrong_waits,
                         ask_about_addresses,
                         ask_about_accepted,
                         ask_about_copies,
                         ask_about_options,
                         ask_about_connections})
    ask();
}

}  // namespace holdfast::questions
