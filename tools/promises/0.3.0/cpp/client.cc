// The calls of a log's client that were new in release 0.3.0.  NEVER EDITED.
//
//   client CONFIGURATION      of three members that run without a service

#include <cstdio>
#include <filesystem>
#include <optional>

#include <holdfast/client.h>

#include "expect.h"

namespace {

using namespace holdfast;

void repeat_in_a_stream(const ClientOptions& options, Position first) {
  AppendStream stream(options, kTimeout);
  expect(stream.connections() == 0, "a new stream has not connected");
  stream.append_again("once", {3001, 1}, std::nullopt, [&](const ClientResult<Position>& result) {
    expect(must(result, "a repeat in a stream") == first, "the stream gets the same position");
  });
  while (stream.outstanding() > 0)
    stream.wait(Instant::never());
  expect(stream.connections() > 0, "the stream counts its connections");
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const auto opened = Client::open(std::filesystem::path(argv[1]).parent_path().string());
  expect(opened.has_value(), "a folder stands for its configuration");
  Client& client = **opened;
  expect(client.options().seeds.empty(), "there are no seeds");

  const Position before = must(client.append("before", kTimeout, {3000, 1}), "an append");
  const Position first = must(client.append("once", kTimeout, {3001, 1}), "another append");
  expect(must(client.append_again("once", kTimeout, {3001, 1}, before), "a repeat") == first,
         "a repeat gets the same position");
  repeat_in_a_stream(client.options(), first);

  const ClientResult<Answered> refused = client.submit("take A1", kTimeout);
  expect(!refused && refused.error().kind != ErrorKind::kUnknown, "a plain log refuses commands");
  std::puts("as in 0.3.0");
}
