// The calls of a log's client that were new in release 0.4.0.  NEVER EDITED.
//
//   client CONFIGURATION      of three members that run without a service

#include <cstdio>

#include <holdfast/client.h>

#include "expect.h"

namespace {

using namespace holdfast;

void change_retention(Client& client, Position entry) {
  constexpr std::uint64_t kDayMs = 86'400'000;
  must(client.set_limits({.age_ms = kDayMs, .bytes = 1 << 30}, kTimeout), "limits");
  must(client.preview_limits({.age_ms = 2 * kDayMs}, kTimeout), "a preview");
  must(client.set_limits({.bytes = 0}, kTimeout), "one limit");
  const auto held = must(client.set_hold({.name = "billing", .from = entry}, kTimeout), "a hold");
  expect(held.retention.age_ms == kDayMs && held.retention.bytes == 0,
         "a preview changes nothing, and an unset limit keeps its value");
  const auto shown = must(client.show_retention(kTimeout), "the retention");
  expect(shown.retention.holds.size() == 1 && shown.retention.holds[0].from == entry, "the hold");
  expect(must(client.release_hold("billing", kTimeout), "a release").retention.holds.empty(),
         "the hold is gone");
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const auto opened = Client::open(argv[1]);
  expect(opened.has_value(), "the configuration is read");
  Client& client = **opened;
  const Position entry = must(client.append("an entry", kTimeout), "an append");
  change_retention(client, entry);
  expect(!client.set_roles({{"read", {"audit"}}}, kTimeout), "roles need TLS");

  const Address at = client.options().members.back().address;
  must(client.catchup(at, kTimeout), "a catchup");
  const Entries page = must(client.read_while_moving(at, {.from = entry}, kTimeout), "a read");
  expect(page.entries.size() == 1, "the page has the entry");
  std::puts("as in 0.4.0");
}
