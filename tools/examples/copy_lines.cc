// A client of a running cluster: appends every line of standard input, then prints the whole log.
//
//   copy_lines CONFIG      the file that `holdfast append --config` takes
//
// The lines are sent without waiting for each other, and each is in the log once, also when the
// coordinator dies meanwhile.

#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>

#include <holdfast/client.h>

namespace {

using namespace holdfast;

constexpr Duration kPatience = Duration::seconds(10);

[[noreturn]] void fail(const std::string& why) {
  std::fprintf(stderr, "copy_lines: %s\n", why.c_str());
  std::exit(1);
}

void append_lines(const ClientOptions& options) {
  AppendStream stream(options, kPatience);
  std::string line;
  while (std::getline(std::cin, line)) {
    stream.append(line, [](const ClientResult<Position>& position) {
      if (!position) fail(position.error().text);
    });
    // At most 64 appends are in flight.  Each answer makes room for another.
    while (stream.outstanding() >= 64)
      stream.wait(Instant::never());
  }
  while (stream.outstanding() > 0)
    stream.wait(Instant::never());
}

void print_log(Client& client) {
  const NodeId member = client.options().members.front().id;
  // After catchup(), the member has every entry that was acknowledged to any client before the
  // call.
  const auto end = client.catchup(member, kPatience);
  if (!end) fail(end.error().text);
  Position next;
  bool has_printed = false;
  while (*end && next <= **end) {
    const auto news = client.follow(member, next, kPatience);
    if (!news) fail(news.error().text);
    for (const ReadEntry& entry : news->entries)
      std::cout << entry.position.value << '\t' << *entry.bytes << '\n';
    has_printed = has_printed || !news->entries.empty();
    next = news->next;
    if (news->kind != Followed::Kind::kTruncated) continue;
    if (has_printed) fail("the log was truncated while it was printed; run it again");
    next = news->begin;
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) fail("usage: copy_lines CONFIG");
  const auto client = Client::open(argv[1]);
  if (!client) fail(client.error());
  append_lines((*client)->options());
  print_log(**client);
}
