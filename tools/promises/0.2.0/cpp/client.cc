// What <holdfast/client.h> of 0.2.0 offered beyond 0.1.0, as programs used it.  NEVER EDITED: what
// this file says compiles with every later release, and does the same.
//
//   client CONFIG     of a client of three new members

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <holdfast/client.h>

namespace {

using namespace holdfast;

constexpr Duration kPatience = Duration::seconds(30);

void expect(bool is_so, const std::string& what) {
  if (is_so) return;
  std::fprintf(stderr, "client: not as in 0.2.0: %s\n", what.c_str());
  std::exit(1);
}

template <typename T>
T must(ClientResult<T> result, const std::string& what) {
  expect(result.has_value(), result ? "" : what + ": " + result.error().text);
  return *result;
}

void check_names() {
  expect(real::error_name(ErrorKind::kChangeRefused) == "change_refused" &&
             real::error_name(ErrorKind::kNewcomerWaits) == "newcomer_waits" &&
             real::error_name(ErrorKind::kNotAllowed) == "not_allowed",
         "the new errors have their names");
  const tl::expected<TlsPtr, std::string> tls = Tls::load(TlsFiles{"none", "none", "none"});
  expect(!tls && !Client::open("none.toml").has_value(), "files that are not there");
}

void change_members(Client& client) {
  using Request = real::ChangeMembersRequest;
  const real::ListOfMembers founded = must(client.members(kPatience), "the members");
  expect(founded.version == 0 && founded.members.size() == 3 && founded.goal.empty() &&
             founded.waits_for.empty() && founded.founders.size() == 3,
         "three founders");
  must(client.change_members({.purpose = Request::Purpose::kFinishUpgrade}, kPatience), "finish");
  const auto refused = client.change_members({.version = std::nullopt,
                                              .add = {},
                                              .remove = {NodeId{3}},
                                              .moved = std::nullopt,
                                              .purpose = Request::Purpose::kChange,
                                              .instead = false,
                                              .two = false},
                                             kPatience);
  expect(!refused, "two members are refused");
  const Failed& failed = refused.error();
  expect(failed.kind == ErrorKind::kChangeRefused && failed.members.size() <= 3, "as a change");
  const real::ListedClient first = must(client.members(NodeId{1}, kPatience), "a list").members[0];
  expect(first.id == NodeId{1} && first.grpc_address.empty(), "a listed member");
  expect(first ==
             real::ListedClient{first.id, first.address, first.client_address, first.http_address},
         "with its addresses");
}

Position append_through(ClientOptions options) {
  options.forward = true;
  options.members = {{NodeId{}, options.members.back().address}};
  Client client(options);
  const Position position = must(client.append("passed on", kPatience, {7002, 1}), "an append");
  AppendStream stream(options, kPatience);
  stream.append(
      "streamed", {7002, 2}, [](const ClientResult<Position>& at) { must(at, "stream"); });
  while (stream.outstanding() > 0)
    stream.wait(Instant::never());
  return position;
}

void read_at(Client& client, Position first) {
  const Address at = must(choose_reader(client, kPatience), "a place to read");
  const std::optional<Position> last = must(client.catchup(at, kPatience), "a catch-up");
  const Entries page = must(client.read(at, ReadRequest{.from = first}, kPatience), "a read");
  const ReadEntry& entry = page.entries.at(0);
  const auto& [position, bytes, key] = entry;
  expect(position == first && *bytes == "passed on" && key.client == 7002, "the entry");
  expect(entry.time_ms > 0, "an entry has a time");
  expect(must(client.find(at, entry.time_ms, kPatience), "a search") <= first,
         "and is found by it");

  const Followed some = must(client.follow(at, first, kPatience), "following");
  expect(some.kind == Followed::Kind::kEntries && !some.entries.empty() && some.next > first,
         "entries");
  const Followed none =
      must(client.follow(NodeId{1}, last->next(), Duration::milliseconds(500)), "waiting");
  expect(none.kind == Followed::Kind::kNothingYet && none.next == last->next(), "nothing yet");

  const MemberStatus status = must(client.status(at, kPatience), "a status");
  expect(!status.version.empty() && !status.refuses_appends && !status.certificate_expires &&
             status.clock_ms > 0,
         "of a member");
  expect(status.disk && status.disk->free_bytes > 0 && !status.disk->wanted_bytes &&
             status.disk->silent >= Duration(),
         "and of its disk");

  const real::Branch branch = must(client.listeners(at, kPatience), "the listeners");
  expect(branch.member == status.member && branch.votes && !branch.upstream && branch.depth == 0 &&
             branch.age >= Duration() && branch.learned && branch.waits_for.empty() &&
             branch.upstreams.empty() && branch.listeners.empty() && branch.places > 0,
         "a member without listeners");
  expect(!client.kick_listener(at, at.text(), kPatience), "no listener is sent away");
  expect(!client.reset_upstreams(at, {}, kPatience), "a member has no upstreams");
}

void retain(Client& client, Position first) {
  using Purpose = real::RetentionRequest::Purpose;
  const auto ask = [&](const real::RetentionRequest& request) {
    return must(client.retention(request, kPatience), "the retention");
  };
  ask({.purpose = Purpose::kSet, .age_ms = 86'400'000, .bytes = 1 << 30});
  ask({.purpose = Purpose::kHold, .hold = {.name = "billing", .from = first}});
  const real::RetentionReport report = ask({.purpose = Purpose::kShow});
  const Retention& kept = report.retention;
  expect(kept.age_ms == 86'400'000 && kept.bytes == 1 << 30 && kept.holds.at(0).name == "billing",
         "limits and a hold");
  expect(report.has_times && report.begin <= first && report.bytes > 0 && report.oldest_ms > 0 &&
             report.keep_from <= first && report.bytes_to_go == 0 && !report.is_due &&
             report.held_by.empty(),
         "nothing is to go");
  expect(!client.truncate(first.next(), kPatience), "a hold stops a truncation");
  ask({.purpose = Purpose::kRelease, .hold = {.name = "billing"}});
  must(client.truncate(first.next(), kPatience), "a truncation");
  must(client.catchup(NodeId{1}, kPatience), "a catch-up");
  const Followed gone = must(client.follow(NodeId{1}, first, kPatience), "following");
  expect(gone.kind == Followed::Kind::kTruncated && gone.begin == first.next(), "truncated");
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  check_names();
  const tl::expected<std::unique_ptr<Client>, std::string> client = Client::open(argv[1]);
  const tl::expected<ClientOptions, std::string> options = real::load_client_options(argv[1]);
  expect(client && options, "the configuration is read");
  change_members(**client);
  const Position first = append_through(*options);
  read_at(**client, first);
  retain(**client, first);
  std::puts("as in 0.2.0");
}
