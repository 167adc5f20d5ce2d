#pragma once

// A threaded server of durable lists, and its client, in plain POSIX.  It knows nothing of
// holdfast. A connection carries one request and one answer:
//
//   append KEY ID ITEM    adds the item, unless the server has seen the ID; the answer is empty
//   get KEY               the answer is the list

#include <cerrno>
#include <condition_variable>
#include <cstdio>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <thread>
#include <utility>

#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <unistd.h>

namespace lists {

inline constexpr int kPort = 7000;
inline constexpr int kTimeoutMs = 200;

// Says whether a planted bug is turned on.
using Bugs = std::function<bool(const char*)>;

// After an error of the disk, only a new start finds out what the log holds.
inline long checked(long result, const char* call) {
  if (result >= 0) return result;
  std::fprintf(stderr, "%s: %m\n", call);
  ::_exit(1);
}

inline bool await(int socket, short event) {
  pollfd entry{socket, event, 0};
  return ::poll(&entry, 1, kTimeoutMs) == 1;
}

inline bool send_all(int socket, std::string_view bytes, const Bugs& bug) {
  while (!bytes.empty()) {
    if (!await(socket, POLLOUT)) return false;
    const ssize_t sent = ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0) return false;
    bytes.remove_prefix(bug("short_write") ? bytes.size() : static_cast<std::size_t>(sent));
  }
  return true;
}

inline std::optional<std::string> receive_line(int socket) {
  std::string line;
  while (!line.ends_with('\n')) {
    char bytes[4096];
    const ssize_t got = await(socket, POLLIN) ? ::recv(socket, bytes, sizeof bytes, 0) : -1;
    if (got <= 0) return std::nullopt;
    line.append(bytes, static_cast<std::size_t>(got));
  }
  line.pop_back();
  return line;
}

class Server {
 public:
  explicit Server(Bugs bug) : bug_(std::move(bug)) {}

  [[noreturn]] void run() {
    recover();
    std::thread(&Server::write_log, this).detach();
    const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    const sockaddr_in address{AF_INET, htons(kPort), {INADDR_ANY}, {}};
    checked(::bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address), "bind");
    checked(::listen(listener, SOMAXCONN), "listen");
    const int events = ::epoll_create1(0);
    epoll_event event{EPOLLIN | EPOLLET, {}};
    checked(::epoll_ctl(events, EPOLL_CTL_ADD, listener, &event), "epoll_ctl");
    while (true) {
      ::epoll_wait(events, &event, 1, -1);
      for (int socket = 0; (socket = ::accept4(listener, nullptr, nullptr, SOCK_NONBLOCK)) >= 0;)
        std::thread(&Server::serve, this, socket).detach();
    }
  }

 private:
  // The log is written again, because after a failed sync it may show bytes that the disk lacks.
  void recover() {
    std::string text;
    if (const int old = ::open("log", O_RDONLY); old >= 0 || errno != ENOENT) {
      checked(old, "open");
      char bytes[4096];
      while (const long got = checked(::read(old, bytes, sizeof bytes), "read"))
        text.append(bytes, static_cast<std::size_t>(got));
      ::close(old);
    }
    // A loss of power may leave zeros, or a part of a line.
    text.erase(text.rfind('\n', text.find('\0')) + 1);
    std::istringstream lines(text);
    for (std::string verb, key, id, item; lines >> verb >> key >> id >> item; ids_.insert(id))
      lists_[key] += item;
    log_ = static_cast<int>(checked(::creat("log.new", 0644), "creat"));
    write_all(text);
    checked(::fsync(log_), "fsync");
    checked(::rename("log.new", "log"), "rename");
    checked(::fsync(::open(".", O_RDONLY)), "fsync");
  }

  void write_all(std::string_view bytes) const {
    while (!bytes.empty())
      bytes.remove_prefix(
          static_cast<std::size_t>(checked(::write(log_, bytes.data(), bytes.size()), "write")));
  }

  // One sync serves all appends that have arrived during the previous one.
  void write_log() {
    std::unique_lock lock(mutex_);
    while (true) {
      if (bug_("lost_wake_up")) has_work_.wait(lock);
      has_work_.wait(lock, [this] { return !unwritten_.empty(); });
      const std::string batch = std::exchange(unwritten_, "");
      const std::size_t count = appended_;
      lock.unlock();
      write_all(batch);
      if (!bug_("missing_fsync")) checked(::fdatasync(log_), "fdatasync");
      lock.lock();
      durable_ = count;
      has_synced_.notify_all();
    }
  }

  void serve(int socket) {
    const std::optional<std::string> request = receive_line(socket);
    if (request && send_all(socket, answer(*request), bug_)) send_all(socket, "\n", bug_);
    ::close(socket);
  }

  std::string answer(const std::string& request) {
    std::string verb, key, id, item;
    std::istringstream(request) >> verb >> key >> id >> item;
    std::unique_lock lock(mutex_);
    if (!lists_.contains(key)) {
      if (bug_("check_then_act")) {
        lock.unlock();
        lock.lock();
      }
      lists_[key] = "";
    }
    if (verb == "append" && ids_.insert(id).second) {
      lists_[key] += item;
      if (unwritten_.empty()) has_work_.notify_one();
      unwritten_ += request + "\n";
      ++appended_;
    }
    std::string list = verb == "get" ? lists_[key] : "";
    has_synced_.wait(lock, [this, needed = appended_] { return durable_ >= needed; });
    return list;
  }

  const Bugs bug_;
  int log_ = -1;
  std::mutex mutex_;
  std::condition_variable has_work_;
  std::condition_variable has_synced_;
  std::map<std::string, std::string> lists_;
  std::set<std::string> ids_;
  std::string unwritten_;
  std::size_t appended_ = 0;
  std::size_t durable_ = 0;
};

struct Client {
  std::optional<std::string> ask(const std::string& request) const {
    const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    const sockaddr_in address{AF_INET, htons(kPort), {::inet_addr(server.c_str())}, {}};
    // A refused connection shows when sending.
    ::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address);
    auto answer = send_all(socket, request + "\n", bug) ? receive_line(socket) : std::nullopt;
    ::close(socket);
    return answer;
  }

  // Returns false if the outcome is unknown.
  bool append(const std::string& key, std::string id, const std::string& item) const {
    for (int attempt = 0; attempt < 3; ++attempt) {
      if (ask("append " + key + " " + id + " " + item)) return true;
      if (bug("retry_doubles")) id += "+";
      std::this_thread::sleep_for(std::chrono::milliseconds(kTimeoutMs / 4));
    }
    return false;
  }

  std::string server;
  Bugs bug;
};

}  // namespace lists
