// One server of C-raft (Debian's libraft-dev), whose state machine only counts, behind a small TCP
// front end, for tools/bench/peers/peers.py.
//
// raft-server ID DIR CLIENT-PORT ADDRESS ADDRESS ADDRESS
// A frame of a client is the length of an entry (4 bytes, the machine's order) and the entry; the
// answer is one byte, in the order of the entries: 1, it is applied.  An empty entry asks whether
// this server leads.
//
// In its best configuration: one raft_apply() for all entries that arrived in a turn of the loop,
// which then share a write and a message; and few snapshots, each of which syncs several files.

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdarg>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <dlfcn.h>
#include <netinet/in.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <uv.h>

// The headers of C-raft do not declare C linkage themselves.
extern "C" {
#include <raft.h>
#include <raft/uv.h>
}

namespace {

[[noreturn]] void fail(const std::string& what, const char* why) {
  std::fprintf(stderr, "raft-server: %s: %s\n", what.c_str(), why);
  std::exit(1);
}

void need(int result, const char* what) {
  if (result != 0) fail(what, result < 0 ? uv_strerror(result) : raft_strerror(result));
}

// A snapshot is taken after this many entries.  The library's default is 1,024.
constexpr unsigned kSnapshotEvery = 65'536;

class Server;

// The keyword `struct` is needed, because raft_apply is also the name of a function.
using Apply = struct raft_apply;

class Client {
 public:
  explicit Client(Server& server) : server_(server) {}

  void start(uv_stream_t* listener);
  void answer(char what);
  void flush();

 private:
  void take(const char* bytes, std::size_t size);

  Server& server_;
  uv_tcp_t socket_{};
  std::vector<char> buffer_ = std::vector<char>(64 << 10);
  std::string arrived_;
  std::string out_;
};

class Server {
 public:
  Server(raft_id id, const std::string& directory, int port, char** addresses) {
    need(uv_loop_init(&loop_), "loop");
    need(raft_uv_tcp_init(&transport_, &loop_), "transport");
    need(raft_uv_init(&io_, &loop_, directory.c_str(), &transport_), "io");
    fsm_.version = 1;
    fsm_.data = this;
    fsm_.apply = [](raft_fsm* fsm, const raft_buffer*, void**) {
      static_cast<Server*>(fsm->data)->on_applied();
      return 0;
    };
    fsm_.snapshot = [](raft_fsm*, raft_buffer* buffers[], unsigned* count) {
      *count = 1;
      *buffers = static_cast<raft_buffer*>(raft_malloc(sizeof(raft_buffer)));
      (*buffers)->len = 8;
      (*buffers)->base = raft_calloc(1, 8);
      return 0;
    };
    fsm_.restore = [](raft_fsm*, raft_buffer* buffer) {
      raft_free(buffer->base);
      return 0;
    };
    need(raft_init(&raft_, &io_, &fsm_, id, addresses[id - 1]), "raft_init");
    raft_configuration members;
    raft_configuration_init(&members);
    for (raft_id i = 1; i <= 3; ++i)
      need(raft_configuration_add(&members, i, addresses[i - 1], RAFT_VOTER), "configuration");
    const int made = raft_bootstrap(&raft_, &members);
    if (made != 0 && made != RAFT_CANTBOOTSTRAP) need(made, "bootstrap");
    raft_configuration_close(&members);
    raft_set_pre_vote(&raft_, true);
    raft_set_snapshot_threshold(&raft_, kSnapshotEvery);
    need(raft_start(&raft_), "raft_start");
    listen(port);
  }

  void run() { uv_run(&loop_, UV_RUN_DEFAULT); }

  raft* core() { return &raft_; }

  uv_loop_t* loop() { return &loop_; }

  void mark(Client* client) { to_flush_.insert(client); }

  void gather(Client* client, const char* entry, std::uint32_t size) {
    // C-raft needs the size of an entry to be a multiple of 8 bytes.
    const std::size_t bytes = (size + 7) / 8 * 8;
    gathered_.push_back({.base = raft_calloc(1, bytes), .len = bytes});
    std::memcpy(gathered_.back().base, entry, size);
    gathered_for_.push_back(client);
  }

 private:
  void submit() {
    if (gathered_.empty()) return;
    raft_index index = raft_last_index(&raft_);
    for (Client* const client : gathered_for_)
      waiting_.emplace_back(++index, client);
    auto* const request = new Apply{};
    request->data = this;
    // C-raft calls this callback only for the batch's first entry, so it handles only failures.
    // Successful entries are answered one by one in on_applied().
    const auto on_done = [](Apply* done, int status, void*) {
      if (status != 0) static_cast<Server*>(done->data)->fail_all();
      delete done;
    };
    const auto count = static_cast<unsigned>(gathered_.size());
    if (raft_apply(&raft_, request, gathered_.data(), count, on_done) != 0) {
      for (const raft_buffer& buffer : gathered_)
        raft_free(buffer.base);
      delete request;
      fail_all();
    }
    gathered_.clear();
    gathered_for_.clear();
  }

  // Tells the waiting client that its entry is applied (the answer 1).  C-raft has not yet counted
  // this entry, so its index is raft_last_applied() + 1.
  void on_applied() {
    if (waiting_.empty() || waiting_.front().first != raft_last_applied(&raft_) + 1) return;
    waiting_.front().second->answer(1);
    waiting_.pop_front();
  }

  void fail_all() {
    for (const auto& [index, client] : std::exchange(waiting_, {}))
      client->answer(0);
  }

  void listen(int port) {
    need(uv_tcp_init(&loop_, &listener_), "listener");
    listener_.data = this;
    sockaddr_in at{};
    need(uv_ip4_addr("127.0.0.1", port, &at), "address");
    need(uv_tcp_bind(&listener_, reinterpret_cast<const sockaddr*>(&at), 0), "bind");
    const auto on_client = [](uv_stream_t* listener, int) {
      auto* const self = static_cast<Server*>(listener->data);
      self->clients_.push_back(std::make_unique<Client>(*self));
      self->clients_.back()->start(listener);
    };
    need(uv_listen(reinterpret_cast<uv_stream_t*>(&listener_), 128, on_client), "listen");
    // The answers of one turn of the loop are sent together.
    need(uv_prepare_init(&loop_, &flush_), "prepare");
    flush_.data = this;
    const auto on_turn = [](uv_prepare_t* handle) {
      auto* const self = static_cast<Server*>(handle->data);
      for (Client* const client : self->to_flush_)
        client->flush();
      self->to_flush_.clear();
    };
    need(uv_prepare_start(&flush_, on_turn), "prepare");
    // libuv runs a check handle after all reads of a turn of its loop, so the entries from these
    // reads are submitted to C-raft as one batch.
    need(uv_check_init(&loop_, &submit_), "check");
    submit_.data = this;
    need(uv_check_start(&submit_,
                        [](uv_check_t* handle) { static_cast<Server*>(handle->data)->submit(); }),
         "check");
  }

  uv_loop_t loop_{};
  raft_uv_transport transport_{};
  raft_io io_{};
  raft_fsm fsm_{};
  raft raft_{};
  uv_tcp_t listener_{};
  uv_prepare_t flush_{};
  uv_check_t submit_{};
  std::vector<raft_buffer> gathered_;
  std::vector<Client*> gathered_for_;
  // The waiting clients are ordered by the index of their entries.
  std::deque<std::pair<raft_index, Client*>> waiting_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::set<Client*> to_flush_;
};

void Client::start(uv_stream_t* listener) {
  need(uv_tcp_init(server_.loop(), &socket_), "client");
  socket_.data = this;
  need(uv_accept(listener, reinterpret_cast<uv_stream_t*>(&socket_)), "accept");
  uv_tcp_nodelay(&socket_, 1);
  const auto on_room = [](uv_handle_t* handle, std::size_t, uv_buf_t* into) {
    std::vector<char>& buffer = static_cast<Client*>(handle->data)->buffer_;
    *into = uv_buf_init(buffer.data(), static_cast<unsigned>(buffer.size()));
  };
  const auto on_read = [](uv_stream_t* stream, ssize_t size, const uv_buf_t* buffer) {
    auto* const self = static_cast<Client*>(stream->data);
    if (size > 0) self->take(buffer->base, static_cast<std::size_t>(size));
    if (size < 0) uv_read_stop(stream);
  };
  need(uv_read_start(reinterpret_cast<uv_stream_t*>(&socket_), on_room, on_read), "read");
}

void Client::take(const char* bytes, std::size_t size) {
  arrived_.append(bytes, size);
  std::size_t at = 0;
  while (arrived_.size() - at >= 4) {
    std::uint32_t length = 0;
    std::memcpy(&length, arrived_.data() + at, 4);
    if (arrived_.size() - at - 4 < length) break;
    if (length == 0) {
      answer(raft_state(server_.core()) == RAFT_LEADER ? 1 : 0);
    } else {
      server_.gather(this, arrived_.data() + at + 4, length);
    }
    at += 4 + length;
  }
  arrived_.erase(0, at);
}

void Client::answer(char what) {
  out_.push_back(what);
  server_.mark(this);
}

void Client::flush() {
  struct Write {
    uv_write_t request{};
    std::string bytes;
  };

  auto* const write = new Write{.request = {}, .bytes = std::move(out_)};
  out_.clear();
  write->request.data = write;
  const uv_buf_t buffer =
      uv_buf_init(write->bytes.data(), static_cast<unsigned>(write->bytes.size()));
  const auto on_written = [](uv_write_t* request, int) {
    delete static_cast<Write*>(request->data);
  };
  const int begun =
      uv_write(&write->request, reinterpret_cast<uv_stream_t*>(&socket_), &buffer, 1, on_written);
  if (begun != 0) delete write;
}

}  // namespace

// libraft leaves Nagle's algorithm on between its servers, so a small message may wait 40 ms for a
// TCP acknowledgement.  This function overrides libuv's, and turns the algorithm off.
extern "C" int uv_tcp_connect(uv_connect_t* request,
                              uv_tcp_t* socket,
                              const sockaddr* to,
                              uv_connect_cb then) {
  static const auto connect =
      reinterpret_cast<decltype(&uv_tcp_connect)>(::dlsym(RTLD_NEXT, "uv_tcp_connect"));
  const int error = connect(request, socket, to, then);
  if (error == 0) uv_tcp_nodelay(socket, 1);
  return error;
}

// When a segment is full, libraft calls io_destroy through syscall() on its loop, which can block
// for 30 ms.  This function overrides the C library's, and leaves that one call to a thread.  The
// segment's writes have ended by then, so nothing is acknowledged earlier than it is durable.
extern "C" long syscall(long number, ...) noexcept {
  static const auto real = reinterpret_cast<decltype(&syscall)>(::dlsym(RTLD_NEXT, "syscall"));
  // The number of arguments is unknown, so this passes on the most that a system call can have.
  std::array<long, 6> words{};
  std::va_list arguments;
  va_start(arguments, number);
  for (long& word : words)
    word = va_arg(arguments, long);
  va_end(arguments);
  const auto call = [number, words] {
    return real(number, words[0], words[1], words[2], words[3], words[4], words[5]);
  };
  if (number != SYS_io_destroy) return call();
  std::thread(call).detach();
  return 0;
}

int main(int argc, char** argv) {
  if (argc != 7) fail("usage", "ID DIR CLIENT-PORT ADDRESS ADDRESS ADDRESS");
  const int id = std::atoi(argv[1]);
  if (id < 1 || id > 3) fail(argv[1], "an id is 1, 2 or 3");
  // A client may disconnect before it has received its answers.
  std::signal(SIGPIPE, SIG_IGN);
  if (::mkdir(argv[2], 0755) != 0 && errno != EEXIST) fail(argv[2], std::strerror(errno));
  Server server(static_cast<raft_id>(id), argv[2], std::atoi(argv[3]), argv + 4);
  server.run();
}
