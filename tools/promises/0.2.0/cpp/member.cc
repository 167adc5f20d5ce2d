// What <holdfast/member.h> and <holdfast/log.h> of 0.2.0 offered beyond 0.1.0, as programs used
// them.  NEVER EDITED: what this file says compiles with every later release, and does the same.
//
//   member CONFIG            the only member of a log, initialised by `holdfast init`
//   member --options CONFIG  prints what the configuration sets

#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <holdfast/log.h>
#include <holdfast/member.h>
#include <unistd.h>

#include "list.h"

namespace {

using namespace holdfast;

constexpr Duration kPatience = Duration::seconds(30);

void expect(bool is_so, const std::string& what) {
  if (is_so) return;
  std::fprintf(stderr, "member: not as in 0.2.0: %s\n", what.c_str());
  std::_Exit(1);
}

void print(const char* name, std::uint64_t value) {
  std::printf("%s = %llu\n", name, static_cast<unsigned long long>(value));
}

void print_options(const Config& config) {
  const NodeOptions used = config.member_options();
  print("has roles", config.roles.has_value());
  print("has listen.address", config.self->listen.address.has_value());
  print("listens at its address", config.self->listens().address == config.self->reached.address);
  print("founders", config.founders().size());
  print("is a newcomer", used.newcomer);
  print("tunables.feeds_max", used.feeds_max);
  print("tunables.key_positions, as used", used.key_positions);
  print("tunables.witness_deadline in ms", used.witness_deadline.ns() / 1'000'000);
}

void use_files(OwnFiles& files) {
  const FileResult<> done = files.write("draft", "one")
                                .and_then([&] { return files.append("draft", " two"); })
                                .and_then([&] { return files.sync("draft"); })
                                .and_then([&] { return files.rename("draft", "first"); })
                                .and_then([&] { return files.sync_folder(); })
                                .and_then([&] { return files.replace("second", "three"); });
  expect(done.has_value(), "files are written");
  expect(files.list() == std::vector<std::string>{"first", "second"}, "and listed");
  expect(files.read("first").value() == "one two", "and read");
  expect(files.remove("first") && !files.read("first").value(), "and removed");
  const OwnFiles::Job job = [](Files& disk, const std::string& folder) {
    return disk.remove(folder + "/none");
  };
  const FileError error = files.run("remove none", job).error();
  expect(error.code == ENOENT && !error.text.empty(), "a job of one's own fails");
}

void use_the_log(Host& host) {
  Node& node = host.node();
  const MemberList founded = node.members().describe();
  expect(founded.version == 0 && founded.members.size() == 1 && !node.members().list(), "no list");
  const ChangeResult changed = node.change_members(founded.members, std::nullopt, kPatience);
  expect(changed.ok() && changed.why.empty(), "a change of the members: " + changed.why);

  const auto bytes = std::make_shared<const std::string>("<2>");
  const WriteResult written = host.log().current_writer().append_at(1234, bytes, {7003, 2});
  expect(written.ok(), "an append with a time");
  Log::Reader reader = host.log().reader();
  expect(reader.await(written.position, kPatience).has_value(), "it is learned");
  const ReadResult<Log::Reader::Page> page =
      reader.read_page(written.position, written.position, 1);
  expect(page && page->last == written.position && page->entries.size() == 1, "a page");
  const Stamp stamp = page->entries[0].stamp;
  expect(stamp.time_ms == (node.members().list() ? 1234 : 0),
         "it has the time once there is a list");

  Follower follower(node, written.position.next());
  const Follower::Batch batch = follower.next(Duration::milliseconds(1));
  expect(batch.kind == Follower::Kind::kNothingYet && batch.next == follower.position(), "no news");
  follower.seek(written.position);
  expect(follower.next(kPatience).kind == Follower::Kind::kEntries, "a follower goes back");
}

bool use(List& list) {
  list.await_lead();
  expect(list.append("<1>", {7003, 1}) == Outcome::kOk, "an append");
  use_files(list.host().files());
  use_the_log(list.host());
  return list.get() == "<1><2>";
}

// Another thread calls the machine, and then ends the member as an operator would.
ExitCode host(const Config& config, Journal& journal) {
  const auto opened = HostedMember<List>::open(config, journal, kPatience);
  if (!opened) return opened.error();
  HostedMember<List>& hosted = **opened;
  Member& member = hosted.member();
  expect(!member.invited() && member.listed().empty(), "a founder");
  std::thread caller([&] {
    const std::optional<bool> result = hosted.call(use);
    expect(result == true, "the machine has applied both entries");
    ::kill(::getpid(), SIGTERM);
  });
  const ExitCode code = hosted.run();
  caller.join();
  expect(hosted.end() == code && !hosted.call(use), "no call after the end");
  return code;
}

// Its files are where the manual says, and a plain member opens the same directory.
ExitCode open_again(const Config& config, Journal& journal) {
  const std::string file = config.self->data_directory + "/log/state/second";
  expect(::access(file.c_str(), R_OK) == 0, file + " is there");
  const auto member = Member::open(config, journal);
  if (!member) return member.error();
  bool ready = false;
  expect((*member)->boot({.ready = [&] { ready = true; }, .members = [] {}}).has_value(), "a boot");
  (*member)->run_until([&] { return ready; });
  (*member)->set_short_of_space(false);
  return (*member)->end();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2) return 2;
  const tl::expected<Config, ConfigErrors> config = load_config(argv[argc - 1]);
  if (!config) {
    const ConfigError& first = config.error().front();
    std::fprintf(stderr, "member: %s\n", first.to_text().c_str());
    return static_cast<int>(ExitCode::kUsage);
  }
  if (std::string_view(argv[1]) == "--options") {
    print_options(*config);
    return 0;
  }
  TextJournal journal(stderr, config->logging);
  expect(host(*config, journal) == ExitCode::kDone, "the member ends well");
  expect(open_again(*config, journal) == ExitCode::kDone, "and starts again");
  std::puts("as in 0.2.0");
}
