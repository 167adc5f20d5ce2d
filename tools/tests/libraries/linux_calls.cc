// Checks the model of Linux against Linux itself: `linux_calls real` makes these calls in the
// working directory and on loopback, and any other command makes them on simulated machines.

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <future>
#include <random>
#include <set>
#include <shared_mutex>
#include <sstream>
#include <thread>

#include <arpa/inet.h>
#include <fcntl.h>
#include <holdfast/testing/program.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define EXPECT_THAT(...) expect(__VA_ARGS__, __LINE__)
#define EXPECT_ERROR(call, error) expect((call) == -1 && errno == (error), __LINE__)

namespace {

using namespace holdfast::testing;
using namespace std::chrono_literals;
namespace fs = std::filesystem;

void expect(bool holds, int line) {
  if (holds) return;
  std::fprintf(stderr, "line %d does not hold; errno: %m\n", line);
  std::abort();
}

std::string read_all(int descriptor) {
  std::string text;
  char bytes[3000];
  for (ssize_t got = 0; (got = ::read(descriptor, bytes, sizeof bytes)) != 0;
       text.append(bytes, got))
    if (got < 0) return "error";
  return text;
}

void files() {
  const int file = ::open("d/a", O_RDWR | O_CREAT | O_EXCL, 0644);
  EXPECT_ERROR(::open("d/a", O_RDWR | O_CREAT | O_EXCL, 0644), EEXIST);
  EXPECT_THAT(::write(file, "one", 3) == 3 && ::pwrite(file, "x", 1, 4) == 1);
  const int copy = ::dup(file);
  EXPECT_THAT(read_all(copy) == std::string("\0x", 2) && ::lseek(file, 0, SEEK_CUR) == 5);
  const auto* mapped = static_cast<char*>(::mmap(nullptr, 100, PROT_READ, MAP_SHARED, file, 0));
  EXPECT_THAT(::ftruncate(file, 2) == 0 && std::string(mapped) == "on");
  std::ofstream("d/./../d/a", std::ios::app) << "ce";
  EXPECT_THAT(std::string(mapped) == "once" && fs::file_size("d/a") == 4);
  EXPECT_THAT(::madvise(const_cast<char*>(mapped), 100, MADV_DONTNEED) == 0 && *mapped == 'o');
  EXPECT_THAT(::posix_fallocate(file, 0, 7) == 0 && read_all(file) == std::string(2, 0) &&
              ::ftruncate(file, 4) == 0);
  EXPECT_THAT(::munmap(const_cast<char*>(mapped), 100) == 0 && ::pwrite(file, "O", 1, 0) == 1);
  const int other = ::open("d/a", O_RDONLY);
  EXPECT_ERROR(::write(other, "x", 1), EBADF);
  EXPECT_THAT(::flock(file, LOCK_EX) == 0 && ::close(file) == 0);
  EXPECT_ERROR(::flock(other, LOCK_SH | LOCK_NB), EAGAIN);
  EXPECT_THAT(::close(copy) == 0 && ::flock(other, LOCK_SH | LOCK_NB) == 0);
  EXPECT_ERROR(::close(copy), EBADF);
  struct stat status = {};
  EXPECT_THAT(::unlink("d/a") == 0 && ::fstat(other, &status) == 0 && status.st_nlink == 0);
  EXPECT_THAT(read_all(other) == "Once" && ::close(other) == 0);
}

void directories() {
  fs::create_directories("d/from/below");
  std::ofstream("d/from/below/a") << "first";
  std::ofstream("d/from/b") << "second";
  EXPECT_ERROR(::open("d/none/a", O_WRONLY | O_CREAT, 0644), ENOENT);
  EXPECT_ERROR(::open("d/from", O_WRONLY), EISDIR);
  EXPECT_ERROR(::rmdir("d/from"), ENOTEMPTY);
  EXPECT_ERROR(::mkdir("d/from", 0755), EEXIST);
  EXPECT_THAT(!fs::exists("d/to/b") && ::rename("d/from", "d/to") == 0 && !fs::exists("d/from/b"));
  EXPECT_THAT(::rename("d/to/b", "d/to/below/a") == 0 && fs::file_size("d/to/below/a") == 6);
  const std::set<fs::path> all(fs::recursive_directory_iterator("d"), {});
  EXPECT_THAT(all == std::set<fs::path>{"d/to", "d/to/below", "d/to/below/a"});
  EXPECT_THAT(fs::copy_file("d/to/below/a", "d/c") && fs::file_size("d/c") == 6);
  EXPECT_THAT(fs::canonical("d/to/..") == fs::current_path() / "d");
}

void threads() {
  thread_local int own = 0;
  std::shared_mutex mutex;
  int sum = 0;
  std::vector<std::future<int>> results;
  for (int i = 0; i < 4; ++i) {
    results.push_back(std::async(std::launch::async, [&, i] {
      try {
        throw i;
      } catch (const int thrown) {
        const std::lock_guard lock(mutex);
        const int before = sum;
        std::this_thread::sleep_for(1ms);
        sum = before + ++own;
        return thrown;
      }
    }));
  }
  for (int i = 0; i < 4; ++i)
    EXPECT_THAT(results[i].get() == i);
  EXPECT_THAT(sum == 4 && own == 0);
  const auto began = std::chrono::steady_clock::now();
  std::promise<void> never;
  const std::future<void> future = never.get_future();
  EXPECT_THAT(future.wait_for(5ms) == std::future_status::timeout);
  EXPECT_THAT(future.wait_until(std::chrono::system_clock::now() + 5ms) ==
              std::future_status::timeout);
  EXPECT_THAT(std::chrono::steady_clock::now() - began >= 10ms);
  while (std::chrono::steady_clock::now() - began < 12ms) {
  }
}

void events() {
  int ends[2];
  EXPECT_THAT(::pipe2(ends, O_NONBLOCK) == 0);
  const int counter = ::eventfd(0, 0);
  const int epoll = ::epoll_create1(0);
  epoll_event event{EPOLLIN | EPOLLET, {.u32 = 1}};
  EXPECT_THAT(::epoll_ctl(epoll, EPOLL_CTL_ADD, ends[0], &event) == 0);
  EXPECT_ERROR(::epoll_ctl(epoll, EPOLL_CTL_ADD, ends[0], &event), EEXIST);
  event = {EPOLLIN | EPOLLONESHOT, {.u32 = 2}};
  EXPECT_THAT(::epoll_ctl(epoll, EPOLL_CTL_ADD, counter, &event) == 0);
  const auto next = [&] { return ::epoll_wait(epoll, &event, 1, 1) == 1 ? event.data.u32 : 0; };
  EXPECT_THAT(next() == 0 && ::write(ends[1], "a", 1) == 1 && next() == 1 && next() == 0);
  EXPECT_THAT(::eventfd_write(counter, 3) == 0 && next() == 2 && next() == 0);
  eventfd_t count = 0;
  EXPECT_THAT(::eventfd_read(counter, &count) == 0 && count == 3);
  fd_set set{};
  FD_SET(ends[0], &set);
  FD_SET(counter, &set);
  EXPECT_THAT(::select(FD_SETSIZE, &set, nullptr, nullptr, nullptr) == 1 &&
              !FD_ISSET(counter, &set));
  EXPECT_THAT(::close(ends[1]) == 0 && next() == 1 && event.events == (EPOLLIN | EPOLLHUP));
  EXPECT_THAT(read_all(ends[0]) == "a" && ::close(ends[0]) == 0);
  const int timer = ::timerfd_create(CLOCK_MONOTONIC, 0);
  const itimerspec every{{0, 1'000'000}, {0, 1'000'000}};
  timeval left{0, 3000};
  EXPECT_THAT(::timerfd_settime(timer, 0, &every, nullptr) == 0);
  EXPECT_THAT(::select(0, nullptr, nullptr, nullptr, &left) == 0 && left.tv_usec == 0);
  EXPECT_THAT(::eventfd_read(timer, &count) == 0 && count >= 3 &&
              ::eventfd_read(timer, &count) == 0);
  EXPECT_THAT(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0 && ::close(ends[0]) == 0);
  EXPECT_ERROR(::write(ends[1], "a", 1), EPIPE);
}

// Returns -1 if there is no connection.
int connect_to(const std::string& host, int port) {
  const addrinfo hints{.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  EXPECT_THAT(::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found) == 0);
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  return ::connect(socket, found->ai_addr, found->ai_addrlen) == 0 ? socket : -1;
}

int bind_to(in_addr_t host, int& port) {
  const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{AF_INET, htons(port), {htonl(host)}};
  socklen_t size = sizeof address;
  EXPECT_THAT(::bind(socket, reinterpret_cast<sockaddr*>(&address), size) == 0);
  EXPECT_THAT(::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size) == 0);
  port = ntohs(address.sin_port);
  return socket;
}

void echo(int socket) {
  const std::string text = read_all(socket);
  ::send(socket, text.data(), text.size(), MSG_NOSIGNAL);
  ::close(socket);
}

// Returns false if the connection breaks.
bool is_echoed(int socket, std::size_t size) {
  std::string text(size, 0);
  std::ranges::generate(text, std::minstd_rand(size));
  if (::send(socket, text.data(), size, MSG_NOSIGNAL) != std::ssize(text) ||
      ::shutdown(socket, SHUT_WR) != 0)
    return false;
  const std::string back = read_all(socket);
  EXPECT_THAT(back == text || back == "error");
  return back == text;
}

void sockets() {
  const addrinfo passive{.ai_flags = AI_PASSIVE};
  addrinfo* own = nullptr;
  EXPECT_THAT(::getaddrinfo(nullptr, "7", &passive, &own) == 0);
  int port = 0;
  const int listener = bind_to(INADDR_LOOPBACK, port);
  EXPECT_ERROR(connect_to("127.0.0.1", port), ECONNREFUSED);
  EXPECT_THAT(::listen(listener, 5) == 0);
  std::thread server([&] { echo(::accept(listener, nullptr, nullptr)); });
  EXPECT_THAT(is_echoed(connect_to("127.0.0.1", port), 300'000));
  server.join();
  const int client = connect_to("127.0.0.1", port);
  const int accepted = ::accept(listener, nullptr, nullptr);
  char byte = 0;
  EXPECT_ERROR(::recv(client, &byte, 1, MSG_DONTWAIT), EAGAIN);
  const timeval short_time{0, 1000};
  EXPECT_THAT(::setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &short_time, sizeof short_time) == 0);
  EXPECT_ERROR(::read(client, &byte, 1), EAGAIN);
  EXPECT_THAT(::write(client, "a", 1) == 1 && ::recv(accepted, &byte, 1, MSG_PEEK) == 1);
  // Closing with unread bytes resets the connection.
  pollfd entry{client, POLLIN, 0};
  EXPECT_THAT(::close(accepted) == 0 && ::poll(&entry, 1, -1) == 1 &&
              entry.revents == (POLLIN | POLLERR | POLLHUP));
  EXPECT_ERROR(::read(client, &byte, 1), ECONNRESET);
  EXPECT_ERROR(::write(client, "a", 1), EPIPE);
}

void all_calls() {
  static int boots = 0;
  EXPECT_THAT(++boots == 1);
  fs::remove_all("d");
  fs::create_directory("d");
  for (const auto part : {files, directories, threads, events, sockets})
    part();
}

// Returns random numbers, times and addresses that would differ between real runs.  The simulator
// must make each of them the same when it replays a seed.
void draw(ProgramContext&, Call& call) {
  std::uint64_t device = 0;
  std::ifstream("/dev/urandom").read(reinterpret_cast<char*>(&device), sizeof device);
  std::ostringstream out;
  out << device << ' ' << std::random_device()() << ' ' << std::time(nullptr) << ' ' << std::clock()
      << ' ' << std::chrono::system_clock::now().time_since_epoch().count() << ' '
      << __builtin_ia32_rdtsc() << ' ' << &device << ' ' << new int << ' '
      << std::this_thread::get_id() << ' ' << std::rand();
  call.returns(out.str());
}

std::optional<Objection> find_equal_draws(const History& history) {
  std::set<std::string> seen;
  for (const Call& call : history)
    if (!call.output.empty() && !seen.insert(call.output.substr(0, 15)).second)
      return Objection{"a number comes twice", {call.number}};
  return std::nullopt;
}

void serve_echoes(ProgramContext&) {
  int port = 7;
  const int listener = bind_to(INADDR_ANY, port);
  for (::listen(listener, 100);;)
    std::thread(echo, ::accept(listener, nullptr, nullptr)).detach();
}

// Only keepalive tells this client that the server has lost power.
void ask_for_echo(ProgramContext& context, Call& call) {
  const int socket = connect_to(context.address_of(1), 7);
  const int one = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof one);
  ::setsockopt(socket, IPPROTO_TCP, TCP_KEEPIDLE, &one, sizeof one);
  if (is_echoed(socket, 1 + call.draw(1 << call.number % 17))) call.returns("");
  ::close(socket);
}

}  // namespace

int main(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);
  if (argc == 2 && std::string_view(argv[1]) == "real") return all_calls(), 0;
  const Check check{"distinct", "random numbers differ", find_equal_draws};
  const Program one{.name = "one_machine",
                    .main = [](ProgramContext&) { all_calls(); },
                    .calls = {{"draw", Role::kOther, draw}},
                    .checks = {check},
                    .without = disk_errors()};
  const Program two{.name = "echo",
                    .clients = 1,
                    .main = serve_echoes,
                    .calls = {{"echo", Role::kOther, ask_for_echo}},
                    .checks = {check}};
  return program_main(argc, argv, {one, two});
}
