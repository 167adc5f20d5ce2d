// What was new in release 0.3.0 for a program with a member inside.  NEVER EDITED.
//
//   member CONFIGURATION                of the only member of a log
//   member --options CONFIGURATION      prints the defaults of the new settings

#include <csignal>
#include <cstdint>
#include <cstdio>
#include <iostream>
#include <stdexcept>
#include <string_view>
#include <thread>

#include <holdfast/member.h>
#include <holdfast/service.h>
#include <unistd.h>

#include "expect.h"

namespace {

using namespace holdfast;

class Idle final : public StateMachine {
 public:
  explicit Idle(Host& host) : never_(host.scheduler()) {}

  void run() override {
    never_.await([] { return false; });
  }

  void lead() override {}

 private:
  Event never_;
};

void print_options(const Config& config) {
  const auto print = [](const char* name, std::uint64_t value) {
    std::cout << name << " = " << value << '\n';
  };
  const NodeOptions used = config.member_options();
  print("cluster.seeds", config.seeds.size());
  print("tunables.catch_up_bytes", used.catch_up_bytes);
  print("tunables.catch_up_share", used.catch_up_share);
  print("tunables.free_bytes", used.free_bytes);
  print("tunables.free_interval in ms", used.free_interval.ns() / 1'000'000);
  print("tunables.scrub_bytes", used.scrub_bytes);
  print("tunables.scrub_interval in ms", used.scrub_interval.ns() / 1'000'000);
  print("snapshot_after_bytes", ServiceOptions{}.snapshot_after_bytes);
  print("tick_interval in ms", ServiceOptions{}.tick_interval.ns() / 1'000'000);
}

bool passes_exceptions_on(HostedMember<Idle>& hosted) {
  try {
    hosted.call([](Idle&) -> bool { throw std::range_error("planted"); });
  } catch (const std::range_error&) {
    return true;
  }
  return false;
}

void use(HostedMember<Idle>& hosted, const Config& config) {
  expect(passes_exceptions_on(hosted), "call() throws the exception of its function");
  Client client(config.client_options().value());
  must(client.status(NodeId{1}, kTimeout), "the status at the port for clients");
  const ClientResult<Position> refused = client.append("an entry", kTimeout);
  expect(!refused && refused.error().kind != ErrorKind::kUnknown, "clients cannot append");
  ::kill(::getpid(), SIGTERM);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2) return 2;
  const auto config = load_config(argv[argc - 1]);
  expect(config.has_value(), "the configuration is read");
  if (std::string_view(argv[1]) == "--options") {
    print_options(*config);
    return 0;
  }
  TextJournal journal(stderr, config->logging);
  const auto member = HostedMember<Idle>::open(operator_ports, *config, journal);
  expect(member.has_value(), "the member opens its ports");
  std::thread caller([&] { use(**member, *config); });
  expect((*member)->run() == ExitCode::kDone, "the member ends well");
  caller.join();
  std::puts("as in 0.3.0");
}
