// Tests of plain POSIX code, as release 0.3.0 let people write them.  NEVER EDITED.
//
// `synced` and `served` pass.  `unsynced` and each switch have a planted bug.

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <memory>
#include <stdexcept>
#include <string>

#include <arpa/inet.h>
#include <fcntl.h>
#include <holdfast/testing/program.h>
#include <sys/socket.h>
#include <unistd.h>

namespace {

using namespace holdfast;
using namespace holdfast::testing;

void require(bool has_worked) {
  if (!has_worked) throw std::runtime_error("a system call has failed");
}

// One file for each key, which a rename replaces.
class Folder final : public DurableStore {
 public:
  explicit Folder(bool syncs) : syncs_(syncs) { sync("/"); }

  void put(const std::string& key, const std::string& value) override {
    require((std::ofstream("/draft") << value << std::flush).good());
    sync("/draft");
    require(::rename("/draft", ("/" + key).c_str()) == 0);
    sync("/");
  }

  std::string get(const std::string& key) override {
    std::ifstream file("/" + key);
    return {std::istreambuf_iterator<char>(file), {}};
  }

 private:
  void sync(const char* path) const {
    if (!syncs_) return;
    const int file = ::open(path, O_RDONLY);
    require(::fsync(file) == 0 && ::close(file) == 0);
  }

  bool syncs_;
};

sockaddr_in server_address() {
  const in_addr host{::inet_addr(ProgramContext::address_of(1).c_str())};
  return {.sin_family = AF_INET, .sin_port = htons(7000), .sin_addr = host, .sin_zero = {}};
}

// Sends one byte to each client.
void serve(ProgramContext& context) {
  if (context.has("aborts")) std::abort();
  if (context.has("forks")) ::fork();
  context.role("server");
  context.emit("booted", {context.self().value, context.disk_has_failed()});
  const sockaddr_in address = server_address();
  const int port = ::socket(AF_INET, SOCK_STREAM, 0);
  require(::bind(port, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  require(::listen(port, 16) == 0);
  while (true) {
    const int client = ::accept(port, nullptr, nullptr);
    ::send(client, "!", 1, MSG_NOSIGNAL);
    ::close(client);
  }
}

void ping(ProgramContext&, Call& call) {
  const sockaddr_in address = server_address();
  const timeval timeout{.tv_sec = 1, .tv_usec = 0};
  const int server = ::socket(AF_INET, SOCK_STREAM, 0);
  ::setsockopt(server, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  char byte = 0;
  const bool is_answered =
      ::connect(server, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
      ::recv(server, &byte, 1, 0) == 1;
  ::close(server);
  call.outcome = is_answered ? Outcome::kOk : Outcome::kFailed;
}

std::string only_nodes_boot(JudgeMemory&, const Observation& seen) {
  return seen.what == "booted" && seen.values[0] != 1 ? "main runs on a client's machine" : "";
}

std::optional<Objection> find_output(const History& history) {
  for (const Call& call : history)
    if (!call.output.empty()) return Objection{"a ping has an output", {call.number}};
  return std::nullopt;
}

OpenStore folder(bool syncs) {
  return [syncs](ProgramContext&) { return std::make_unique<Folder>(syncs); };
}

}  // namespace

int main(int argc, char** argv) {
  const Program served{
      .name = "served",
      .nodes = 1,
      .clients = 1,
      .main = serve,
      .calls = {ProgramCall{.name = "ping", .role = Role::kOther, .body = ping}},
      .keys = {"a"},
      .checks = {{.name = "silent",
                  .statement = "a ping has no output",
                  .find = find_output,
                  .needs = {Role::kOther}}},
      .judges = {{.name = "only_nodes_boot", .impact = "two servers", .check = only_nodes_boot}},
      .switches = {"aborts", "forks"},
      .roles = {"server"},
      .must_occur = {"booted"},
      .without = {sim::FaultKind::kCorrupt},
      .wipes = 1,
      .timeout = Duration::milliseconds(100),
      .calls_max = 20,
      .stack_bytes = 1 << 20};
  const Program synced = durability_test("synced", folder(true));
  return program_main(argc, argv, {served, synced, durability_test("unsynced", folder(false))});
}
