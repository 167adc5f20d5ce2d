// The client of a service, as release 0.3.0 let people write it.  NEVER EDITED.
//
//   service_client CONFIGURATION      of three members that run service.cc

#include <cstdio>
#include <string>

#include <holdfast/client.h>

#include "expect.h"

namespace {

using namespace holdfast;

void submit(Client& client) {
  const Answered sold = must(client.submit("take C1", kTimeout), "a command");
  expect(sold.answer == "ticket " + std::to_string(sold.position.value), "its position");
  expect(must(client.submit("take C1", kTimeout), "a second command").answer == "taken",
         "each command is applied");
  const Answered keyed = must(client.submit("take C2", kTimeout, {3002, 1}), "a key");
  const auto again = client.submit_again("take C2", kTimeout, {3002, 1}, sold.position);
  expect(must(again, "a repeat") == keyed, "a repeat gets the first answer");

  const Failed failed = client.append("an entry", kTimeout).error();
  expect(failed.kind != ErrorKind::kUnknown && !failed.is_too_old && !failed.after &&
             failed.key == IdempotencyKey{},
         "a service refuses appends");
}

void submit_in_a_stream(const ClientOptions& options) {
  AppendStream stream(options, kTimeout);
  stream.submit("take C3", {3003, 1}, [](const ClientResult<Answered>& result) {
    expect(must(result, "a command in a stream").answer.starts_with("ticket "), "its answer");
  });
  while (stream.outstanding() > 0)
    stream.wait(Instant::never());
}

void query(Client& client) {
  expect(must(client.query("C3", kTimeout), "a query").answer == "taken", "it sees all commands");
  const Address at = client.options().members.back().address;
  expect(must(client.query(at, "C3", kTimeout, Consistency::kLinearizable), "a query at a member")
                 .answer == "taken",
         "that member has all commands");
  expect(must(client.query("C4", kTimeout, Consistency::kStale), "a stale query").answer == "free",
         "a seat that nobody took is free");
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const auto client = Client::open(argv[1]);
  expect(client.has_value(), "the configuration is read");
  submit(**client);
  submit_in_a_stream((*client)->options());
  query(**client);
  std::puts("as in 0.3.0");
}
