// A client that watches a service, as release 0.4.0 let people write it.  NEVER EDITED.
//
//   service_client CONFIGURATION      of three members that run service.cc

#include <cstdio>

#include <holdfast/client.h>

#include "expect.h"

int main(int argc, char** argv) {
  using namespace holdfast;
  if (argc != 2) return 2;
  const auto opened = Client::open(argv[1]);
  expect(opened.has_value(), "the configuration is read");
  Client& client = **opened;
  const Answered before = must(client.query("C1", kTimeout), "a query");
  const auto same = client.watch("C1", before, Duration::seconds(2));
  expect(must(same, "a watch without a change") == before, "it returns the previous answer");

  must(client.submit("take C1", kTimeout), "a command");
  expect(must(client.watch("C1", before, kTimeout), "a watch").answer == "taken", "a new answer");
  const Address at = client.options().members.back().address;
  expect(must(client.watch(at, "C1", before, kTimeout), "a watch at a member").answer == "taken",
         "that member has the new answer");
  std::puts("as in 0.4.0");
}
