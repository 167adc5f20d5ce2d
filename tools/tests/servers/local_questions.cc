// Questions about Unix sockets, named pipes, and moving bytes through pipes.

#include <array>
#include <csignal>
#include <thread>
#include <vector>

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "tools/tests/servers/questions.h"

namespace holdfast::questions {
namespace {

char bytes[1 << 19];

int local(int kind = SOCK_STREAM) {
  return ::socket(AF_UNIX, kind, 0);
}

std::array<int, 2> pair_of(int kind) {
  std::array<int, 2> ends{};
  call(SYS_socketpair, AF_UNIX, kind, 0, ends.data());
  return ends;
}

// Calls bind() or connect().
long at_name(long number, int socket, const std::string& name) {
  sockaddr_un address{AF_UNIX, {}};
  return call(number, socket, &address, 2 + name.copy(address.sun_path, 100));
}

long size_of_name(int socket, long number = SYS_getsockname) {
  socklen_t size = 200;
  return call(number, socket, bytes, &size) == 0 ? long{size} : -1;
}

long events_of(int descriptor) {
  pollfd entry{descriptor, POLLIN | POLLOUT | POLLRDHUP, 0};
  return ::poll(&entry, 1, 0) < 0 ? -1 : entry.revents;
}

long type_of(const char* path) {
  struct stat status = {};
  return ::stat(path, &status) == 0 ? long{status.st_mode} : -1;
}

// The control data of a message that passes one descriptor.
struct Parcel {
  explicit Parcel(int descriptor) : passed(descriptor) {}

  std::size_t size = CMSG_LEN(sizeof(int));
  int level = SOL_SOCKET;
  int type = SCM_RIGHTS;
  int passed;
  int padding = 0;
};

long transfer(long number, int socket, Parcel& parcel, std::size_t room = sizeof(Parcel)) {
  iovec part{bytes, number == SYS_sendmsg ? 1U : 99U};
  msghdr message{.msg_iov = &part, .msg_iovlen = 1, .msg_control = &parcel, .msg_controllen = room};
  const long result = call(number, socket, &message, 0);
  return result < 0 ? result : result + message.msg_flags * 100;
}

void ask_about_streams() {
  const int listener = local(SOCK_STREAM | SOCK_NONBLOCK);
  const int client = local();
  HOLDFAST_ASK(events_of(client) * 100 + size_of_name(client));
  HOLDFAST_ASK(::listen(listener, 1));
  HOLDFAST_ASK(::read(client, bytes, 1));
  HOLDFAST_ASK(::write(client, bytes, 1));
  HOLDFAST_ASK(size_of_name(client, SYS_getpeername));
  HOLDFAST_ASK(at_name(SYS_connect, client, "socket"));
  HOLDFAST_ASK(at_name(SYS_bind, listener, "missing/socket"));
  HOLDFAST_ASK(at_name(SYS_bind, listener, "socket") + type_of("socket"));
  HOLDFAST_ASK(at_name(SYS_bind, local(), "socket"));
  HOLDFAST_ASK(::open("socket", O_RDWR));
  HOLDFAST_ASK(at_name(SYS_connect, client, "socket"));
  HOLDFAST_ASK(::listen(listener, 1) + ::accept(listener, nullptr, nullptr));
  HOLDFAST_ASK(at_name(SYS_connect, local(SOCK_DGRAM), "socket"));
  HOLDFAST_ASK(::rename("socket", "moved") + at_name(SYS_connect, client, "moved"));
  HOLDFAST_ASK(at_name(SYS_connect, client, "moved"));
  const int second = local();
  HOLDFAST_ASK(at_name(SYS_connect, second, "moved") + events_of(listener));
  HOLDFAST_ASK(at_name(SYS_connect, local(SOCK_STREAM | SOCK_NONBLOCK), "moved"));
  HOLDFAST_ASK(::write(client, "ab", 2) + ::write(client, "cd", 2));
  const int server = ::accept(listener, nullptr, nullptr);
  ucred peer{};
  socklen_t size = sizeof peer;
  int count = 0;
  HOLDFAST_ASK(size_of_name(server) * 100 + size_of_name(client, SYS_getpeername));
  HOLDFAST_ASK(::getsockopt(server, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
               peer.pid == ::getpid() && peer.uid == ::getuid());
  HOLDFAST_ASK(::setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &count, sizeof count));
  HOLDFAST_ASK(::ioctl(server, FIONREAD, &count) + count);
  HOLDFAST_ASK(::recv(server, bytes, 9, MSG_PEEK) * 10 + ::read(server, bytes, 3));
  HOLDFAST_ASK(::shutdown(server, SHUT_WR) + events_of(client));
  HOLDFAST_ASK(::write(server, bytes, 1));
  HOLDFAST_ASK(::read(client, bytes, 1));
  HOLDFAST_ASK(::close(server) + events_of(client));
  HOLDFAST_ASK(::read(client, bytes, 1));
  HOLDFAST_ASK(::write(client, bytes, 1));
  HOLDFAST_ASK(::close(listener) + ::read(second, bytes, 1));
  HOLDFAST_ASK(at_name(SYS_connect, local(), "moved"));
  HOLDFAST_ASK(at_name(SYS_bind, local(), "moved"));

  const auto ends = pair_of(SOCK_STREAM);
  std::thread writer([&] { (void)!::write(ends[0], bytes, sizeof bytes); });
  std::vector<char> all(sizeof bytes);
  HOLDFAST_ASK(::recv(ends[1], all.data(), all.size(), MSG_WAITALL));
  writer.join();
  HOLDFAST_ASK(size_of_name(ends[0]) * 10 + size_of_name(ends[0], SYS_getpeername));
}

void ask_about_datagrams() {
  const std::string name = '\0' + ("holdfast-questions-" + std::to_string(::getpid()));
  const int receiver = local(SOCK_DGRAM | SOCK_NONBLOCK);
  const int sender = local(SOCK_DGRAM);
  HOLDFAST_ASK(at_name(SYS_connect, sender, name));
  HOLDFAST_ASK(at_name(SYS_bind, receiver, name) + at_name(SYS_bind, local(SOCK_DGRAM), name));
  HOLDFAST_ASK(::listen(receiver, 1));
  HOLDFAST_ASK(::write(sender, bytes, 1));
  HOLDFAST_ASK(at_name(SYS_bind, sender, "") + size_of_name(sender));
  HOLDFAST_ASK(at_name(SYS_connect, sender, name) + ::write(sender, "abc", 3) +
               ::write(sender, "", 0));
  sockaddr_un from{};
  socklen_t size = sizeof from;
  HOLDFAST_ASK(call(SYS_recvfrom, receiver, bytes, 1, MSG_TRUNC, &from, &size));
  HOLDFAST_ASK(::read(receiver, bytes, 9));
  HOLDFAST_ASK(::read(receiver, bytes, 9));
  HOLDFAST_ASK(call(SYS_sendto, receiver, "ab", 2, 0, &from, size) + ::read(sender, bytes, 9));
  HOLDFAST_ASK(::close(receiver) + ::write(sender, bytes, 1));
  for (const int kind : {SOCK_DGRAM, SOCK_SEQPACKET}) {
    const auto ends = pair_of(kind);
    iovec part{bytes, 2};
    std::array<mmsghdr, 3> messages{};
    messages.fill({{.msg_iov = &part, .msg_iovlen = 1}, 0});
    HOLDFAST_ASK(call(SYS_sendmmsg, ends[0], messages.data(), 2));
    part.iov_len = 1;
    HOLDFAST_ASK(call(SYS_recvmmsg, ends[1], messages.data(), 3, MSG_WAITFORONE));
    HOLDFAST_ASK(messages[1].msg_len + messages[1].msg_hdr.msg_flags);
    HOLDFAST_ASK(::close(ends[0]) + events_of(ends[1]));
  }
}

void ask_about_passing() {
  const auto ends = pair_of(SOCK_STREAM);
  Parcel sent(file_with("passed", "abc"));
  Parcel closed(999);
  Parcel got(-1);
  HOLDFAST_ASK(transfer(SYS_sendmsg, ends[0], closed));
  HOLDFAST_ASK(::write(ends[0], bytes, 2) + transfer(SYS_sendmsg, ends[0], sent));
  HOLDFAST_ASK(transfer(SYS_sendmsg, ends[0], sent) + ::write(ends[0], bytes, 4) +
               ::close(sent.passed));
  HOLDFAST_ASK(transfer(SYS_recvmsg, ends[1], got));
  HOLDFAST_ASK(::lseek(got.passed, 0, SEEK_CUR));
  HOLDFAST_ASK(transfer(SYS_recvmsg, ends[1], got, 0));
  const int on = 1;
  HOLDFAST_ASK(::read(ends[1], bytes, 9) +
               ::setsockopt(ends[1], SOL_SOCKET, SO_PASSCRED, &on, sizeof on));
  std::array<Parcel, 2> wide{got, got};
  HOLDFAST_ASK(::write(ends[0], bytes, 1) + transfer(SYS_recvmsg, ends[1], wide[0], sizeof wide));
  HOLDFAST_ASK(wide[0].type == SCM_CREDENTIALS && wide[0].passed == ::getpid());

  sigset_t input;
  ::sigemptyset(&input);
  ::sigaddset(&input, SIGIO);
  ::sigprocmask(SIG_BLOCK, &input, nullptr);
  HOLDFAST_ASK(::ioctl(ends[0], FIOASYNC, &on) + ::fcntl(ends[0], F_SETOWN, ::getpid()));
  HOLDFAST_ASK(::fcntl(ends[0], F_GETOWN) == ::getpid() &&
               (::fcntl(ends[0], F_GETFL) & O_ASYNC) != 0);
  HOLDFAST_ASK(::write(ends[1], bytes, 1) + ::sigwaitinfo(&input, nullptr));
  HOLDFAST_ASK(::fcntl(ends[0], F_SETFL, 0));
}

void ask_about_named_pipes() {
  HOLDFAST_ASK(call(SYS_mknod, "fifo", S_IFIFO | 0666) + type_of("fifo"));
  HOLDFAST_ASK(call(SYS_mknodat, AT_FDCWD, "fifo", S_IFIFO | 0666));
  HOLDFAST_ASK(::truncate("fifo", 0));
  HOLDFAST_ASK(::open("fifo", O_WRONLY | O_NONBLOCK));
  const int early = ::open("fifo", O_RDONLY | O_NONBLOCK);
  HOLDFAST_ASK(events_of(early) + ::read(early, bytes, 1));
  HOLDFAST_ASK(::close(::open("fifo", O_WRONLY | O_TRUNC)) + events_of(early) + ::close(early));
  std::thread writer([] { (void)!::write(::open("fifo", O_WRONLY), "abc", 3); });
  const int reader = ::open("fifo", O_RDONLY);
  writer.join();
  HOLDFAST_ASK(::read(::open(("/dev/fd/" + std::to_string(reader)).c_str(), O_RDONLY), bytes, 9));
}

void ask_about_splicing() {
  int first[2];
  int second[2];
  const auto ends = pair_of(SOCK_STREAM);
  const int file = file_with("spliced", "abcdef");
  iovec part{bytes, 2};
  off_t at = 1;
  HOLDFAST_ASK(::pipe(first) + ::pipe(second) + ::fcntl(first[0], F_GETPIPE_SZ));
  HOLDFAST_ASK(::fcntl(first[0], F_SETPIPE_SZ, 100'000));
  HOLDFAST_ASK(::fcntl(file, F_GETPIPE_SZ));
  HOLDFAST_ASK(call(SYS_splice, file, nullptr, ends[0], nullptr, 1));
  HOLDFAST_ASK(call(SYS_splice, first[0], &at, file, nullptr, 1));
  HOLDFAST_ASK(call(SYS_splice, first[0], nullptr, file, nullptr, 1, SPLICE_F_NONBLOCK));
  HOLDFAST_ASK(call(SYS_splice, file, &at, first[1], nullptr, 3));
  HOLDFAST_ASK(call(SYS_tee, first[0], second[1], 2));
  HOLDFAST_ASK(call(SYS_tee, first[0], file, 2));
  HOLDFAST_ASK(call(SYS_splice, first[0], nullptr, ends[0], nullptr, 9));
  HOLDFAST_ASK(call(SYS_splice, ends[1], nullptr, second[1], nullptr, 9));
  HOLDFAST_ASK(call(SYS_splice, second[0], nullptr, file, &at, 9));
  HOLDFAST_ASK(::pread(file, bytes, 99, 0) == 9 && std::memcmp(bytes, "abcdbcbcd", 9) == 0);
  HOLDFAST_ASK(call(SYS_vmsplice, first[1], &part, 1) + ::close(first[1]));
  HOLDFAST_ASK(call(SYS_splice, first[0], nullptr, second[1], nullptr, 9));
  HOLDFAST_ASK(call(SYS_splice, first[0], nullptr, second[1], nullptr, 9));
}

}  // namespace

void ask_about_local_channels() {
  for (const auto ask : {ask_about_streams,
                         ask_about_datagrams,
                         ask_about_passing,
                         ask_about_named_pipes,
                         ask_about_splicing})
    ask();
}

}  // namespace holdfast::questions
