// The store of store.h as a program.
//
//   kv serve CONFIG                     a member (docs/operate/deploy.md), after `holdfast init`
//   kv put|append CONFIG KEY VALUE      CONFIG of any member, or of a client
//   kv get CONFIG KEY
//   kv compact CONFIG                   puts a snapshot into the log, and truncates it
//   kv save CONFIG                      the member of CONFIG writes its snapshot file
//
// A member answers at its client_address, in clear text.  A message is one text field (store.h).  A
// request holds the command, the key, the value and the two numbers of an id; an answer holds the
// Outcome as a number, then the value that was read or why the request was not carried out.

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <iostream>
#include <random>
#include <thread>
#include <vector>

#include <holdfast/member.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include "store.h"

namespace {

using holdfast::Config;
using holdfast::ExitCode;
using holdfast::Outcome;
using kv::field;
using Hosted = holdfast::HostedMember<kv::Store>;

constexpr std::size_t kMessageBytesMax = 64 << 20;
constexpr std::chrono::seconds kPatience(10);
// A client asks the next member when one is silent for this long.
constexpr timeval kSilence = {.tv_sec = 3, .tv_usec = 0};

ExitCode fail(ExitCode code, const std::string& why) {
  std::fprintf(stderr, "kv: %s\n", why.c_str());
  return code;
}

// --- sockets

enum class Side : std::uint8_t { kListens, kConnects };

// Returns a socket, or -1 with the cause in errno.
int open_socket(const holdfast::Address& address, Side side) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const std::string port = std::to_string(address.port);
  if (::getaddrinfo(address.host.c_str(), port.c_str(), &hints, &found) != 0) {
    errno = EADDRNOTAVAIL;
    return -1;
  }
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned(found, ::freeaddrinfo);
  const int fd = ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return -1;
  if (side == Side::kListens) {
    const int yes = 1;
    ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
    if (::bind(fd, found->ai_addr, found->ai_addrlen) == 0 && ::listen(fd, 128) == 0) return fd;
  } else {
    ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &kSilence, sizeof(kSilence));
    ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &kSilence, sizeof(kSilence));
    if (::connect(fd, found->ai_addr, found->ai_addrlen) == 0) return fd;
  }
  ::close(fd);
  return -1;
}

bool send_message(int fd, const std::string& message) {
  const std::string bytes = field(message);
  for (std::string_view rest = bytes; !rest.empty();) {
    const ssize_t sent = ::send(fd, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (sent < 0) return false;
    rest.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

// Returns nullopt if the connection has ended, or does not carry one message at a time.
std::optional<std::string> receive_message(int fd) {
  std::string bytes;
  std::array<char, 16 << 10> part;
  while (bytes.size() <= kMessageBytesMax) {
    const ssize_t got = ::recv(fd, part.data(), part.size(), 0);
    if (got <= 0) break;
    bytes.append(part.data(), static_cast<std::size_t>(got));
    kv::Fields fields{bytes};
    const std::uint64_t size = fields.number();
    if (fields.ok && fields.rest.size() == size) return std::string(fields.rest);
    if (fields.ok ? fields.rest.size() > size : bytes.size() > 20) break;
  }
  return std::nullopt;
}

// --- the member

std::string answer_with(Outcome outcome, std::string_view text) {
  return field(static_cast<std::uint64_t>(outcome)).append(text);
}

// This function runs on a fiber of the member.
std::string answer(kv::Store& store, const std::string& request) {
  kv::Fields fields{request};
  const std::string command = fields.text();
  const std::string key = fields.text();
  const std::string value = fields.text();
  const holdfast::IdempotencyKey id{fields.number(), fields.number()};
  if (!fields.ok) return answer_with(Outcome::kFailed, "malformed request");
  if (command == "get") {
    const std::optional<std::string> read = store.get(key);
    return answer_with(read ? Outcome::kOk : Outcome::kFailed,
                       read.value_or("cannot catch up with a majority of the members"));
  }
  if (command == "save") return answer_with(store.save(), "cannot write its snapshot file");
  if (!store.leads()) return answer_with(Outcome::kFailed, "is not the coordinator");
  const std::string_view why = "lost its term, or the entry is over entry_bytes_max";
  if (command == "put") return answer_with(store.put(key, value, id), why);
  if (command == "append") return answer_with(store.append(key, value, id), why);
  if (command == "compact") return answer_with(store.compact(), why);
  return answer_with(Outcome::kFailed, "unknown command");
}

// Serves one client.  Each client has a thread of its own.
void converse(const std::shared_ptr<Hosted>& hosted, int fd) {
  while (const auto request = receive_message(fd)) {
    const auto reply = hosted->call([&](kv::Store& store) { return answer(store, *request); });
    if (!reply || !send_message(fd, *reply)) break;
  }
  ::close(fd);
}

ExitCode serve(const Config& config) {
  holdfast::TextJournal journal(stderr, config.logging);
  auto opened = Hosted::open(config, journal);
  if (!opened) return opened.error();
  const std::shared_ptr<Hosted> hosted = std::move(*opened);
  const holdfast::Address& address = config.self->reached.client_address;
  const int listener = open_socket(address, Side::kListens);
  if (listener < 0) {
    return fail(ExitCode::kAddress,
                "cannot listen at " + address.text() + ": " + std::strerror(errno) +
                    "; stop what uses the port, or change client_address");
  }
  std::thread([hosted, listener] {
    while (true) {
      const int fd = ::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC);
      if (fd >= 0) std::thread(converse, hosted, fd).detach();
      if (fd < 0) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
  }).detach();
  // The detached threads are never joined.  Their shared pointers keep `hosted` alive after run()
  // has returned, and it then refuses their calls.
  return hosted->run();
}

// --- clients

struct Answer {
  Outcome outcome;
  std::string text;
};

Answer ask_member(const holdfast::Address& address, const std::string& request) {
  const int fd = open_socket(address, Side::kConnects);
  if (fd < 0) return {Outcome::kFailed, std::strerror(errno)};
  const auto reply = send_message(fd, request) ? receive_message(fd) : std::nullopt;
  ::close(fd);
  if (!reply) return {Outcome::kUnknown, "does not answer"};
  kv::Fields fields{*reply};
  const std::uint64_t outcome = fields.number();
  if (!fields.ok || outcome > static_cast<std::uint64_t>(Outcome::kUnknown))
    return {Outcome::kUnknown, "is not `kv serve`"};
  return {static_cast<Outcome>(outcome), std::string(fields.rest)};
}

// Asks the members in turn.  All attempts have the same id, so a write takes effect once.
ExitCode ask(const std::vector<Config::Member>& members,
             const std::string& command,
             const std::string& key,
             const std::string& value) {
  std::random_device random;
  const std::uint64_t client = std::uint64_t{random()} << 32 | random();
  const std::string request = field(command) + field(key) + field(value) + field(client) + field(1);
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  bool may_have_happened = false;
  std::string reasons;
  while (std::chrono::steady_clock::now() < deadline) {
    reasons.clear();
    for (const Config::Member& member : members) {
      const Answer told = ask_member(member.client_address, request);
      if (told.outcome == Outcome::kOk) {
        if (command != "get" || std::cout << told.text << std::endl) return ExitCode::kDone;
        return fail(ExitCode::kStorage, "cannot write the value to standard output");
      }
      may_have_happened |= told.outcome == Outcome::kUnknown && command != "get";
      reasons += "\n  " + member.client_address.text() + ": " + told.text;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  if (may_have_happened) return fail(ExitCode::kUnknown, command + " may have happened:" + reasons);
  return fail(ExitCode::kNoAnswer, command + " was not carried out:" + reasons);
}

ExitCode run(std::vector<std::string> words) {
  const std::map<std::string, std::size_t> lengths = {
      {"serve", 2}, {"put", 4}, {"append", 4}, {"get", 3}, {"compact", 2}, {"save", 2}};
  if (words.empty() || !lengths.contains(words[0]) || lengths.at(words[0]) != words.size()) {
    return fail(ExitCode::kUsage,
                "usage: kv serve|compact|save CONFIG, kv put|append CONFIG KEY VALUE, "
                "or kv get CONFIG KEY");
  }
  words.resize(4);
  const auto config = holdfast::load_config(words[1]);
  if (!config) return fail(ExitCode::kUsage, config.error()[0].to_text());
  if (config->tls)
    return fail(ExitCode::kUsage, "this example has no TLS for clients; remove [tls]");
  if (words[0] == "serve") return serve(*config);
  if (words[0] != "save") return ask(config->members, words[0], words[2], words[3]);
  if (!config->self) return fail(ExitCode::kUsage, "save needs the configuration of a member");
  return ask({config->self->reached}, "save", "", "");
}

}  // namespace

int main(int argc, char** argv) {
  return static_cast<int>(run({argv + 1, argv + argc}));
}
