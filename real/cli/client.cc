#include "real/cli/client.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cinttypes>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

#include "protocol/client/causes.h"
#include "protocol/client/health.h"
#include "protocol/client/successor.h"
#include "protocol/text/units.h"

#include "real/cli/call.h"
#include "real/cli/changes.h"
#include "real/cli/entry_json.h"
#include "real/cli/input/line_reader.h"
#include "real/cli/many_lines.h"
#include "real/cli/readers.h"
#include "real/cli/status.h"
#include "real/client/client.h"
#include "real/config/exit_code.h"
#include "real/wire/descriptor.h"
#include "real/wire/monotonic.h"
#include "real/wire/os_random.h"
#include "real/wire/system_text.h"
#include "real/wire/whole_file.h"

namespace holdfast::tools {
namespace {

using real::Client;
using real::ErrorKind;
using real::ExitCode;
using real::Failed;

struct WriteArguments : CommonArguments {
  std::string at;
};

struct AppendArguments : WriteArguments {
  std::string entry;
  std::string lines;
  std::string file;
  std::string key;
  std::uint64_t after = 0;
  std::size_t in_flight = 1;
};

struct QueryArguments : CommonArguments {
  std::string question;
  std::string at;
  bool is_stale = false;
  bool watches = false;
};

struct TruncateArguments : WriteArguments {
  std::uint64_t to = 0;
};

struct HandOverArguments : CommonArguments {
  unsigned to = 0;
};

constexpr const char* kWriteFooter =
    "Exit codes: 0 done, 2 bad usage or configuration, 6 refused (nothing was written), 7 no\n"
    "quorum answered in time (nothing was written), 8 outcome unknown (the entry may already be\n"
    "in the log, or may still be added).";

constexpr const char* kSubmitFooter =
    "Each answer is followed by a newline.  Without --raw, its control characters are escaped.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 6 refused (nothing was applied), 7 no\n"
    "quorum answered in time (nothing was applied), 8 outcome unknown (the command may have been\n"
    "applied, or may still be).  With several lines, these refer to the line at which it stopped.";

constexpr const char* kQueryFooter =
    "The answer is followed by a newline.  Without --raw, its control characters are escaped.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 6 the machine or its service refused, 7 no\n"
    "answer or no quorum in time.";

constexpr const char* kHandOverFooter =
    "Appends in progress are finished first, and no entry is lost.  If the coordinator's client\n"
    "address does not answer, the new member runs an election instead.  If cluster.preference\n"
    "prefers another member, that one takes over again after it has been healthy for a while.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 6 refused, 7 no coordinator, or no\n"
    "answer in time, 8 outcome unknown: `holdfast status` shows which member coordinates.";

std::optional<Call> prepare_write(const WriteArguments& arguments) {
  auto call = prepare(arguments);
  if (!call || arguments.at.empty()) return call;
  auto at = real::Address::parse(arguments.at);
  if (!at) {
    complain("--at: " + at.error(), ExitCode::kUsage);
    return std::nullopt;
  }
  call->client.members = {{NodeId{}, std::move(*at)}};
  call->client.forward = true;
  return call;
}

void add_place(CLI::App& command, WriteArguments& arguments) {
  command.add_option("--at",
                     arguments.at,
                     "Call only the member with this client_address, as through a tunnel; it "
                     "passes the write on to the coordinator");
}

// --- append and submit

// Writes one entry or command, and prints the result or an error.
using Write = std::function<ExitCode(std::string)>;

// Appends each entry under its own key, so that the log holds it once, even if the connection
// breaks or the coordinator changes.
class Appender {
 public:
  Appender(Client& client, Duration patience, const LineKeys& keys)
      : client_(client),
        patience_(patience),
        keys_(keys) {}

  // Prints the entry's position, or an error.
  ExitCode append(std::string entry) {
    const IdempotencyKey key = keys_.key_of(line_);
    const auto position = keys_.may_be_repeat(line_)
                              ? client_.append_again(std::move(entry), patience_, key, keys_.after)
                              : client_.append(std::move(entry), patience_, key);
    if (!position) {
      const Failed& failed = position.error();
      const int code = complain(failed);
      if (failed.is_too_old) keys_.advise_on_old(line_, failed);
      if (failed.kind == ErrorKind::kUnknown && !failed.is_too_old) {
        std::fprintf(stderr,
                     "holdfast: to retry without a duplicate, append the %s entry with %s\n",
                     real::is_too_large(failed) ? "shortened" : "same",
                     keys_.flags_from(line_, failed.after).c_str());
      }
      return static_cast<ExitCode>(code);
    }
    ++line_;
    std::printf("%" PRIu64 "\n", position->value);
    return ExitCode::kDone;
  }

 private:
  Client& client_;
  Duration patience_;
  const LineKeys keys_;
  std::size_t line_ = 0;
};

void print_answer(const real::Answered& answered,
                  const CommonArguments& arguments,
                  const Output& output) {
  if (!arguments.json) return output.print_line(answered.answer);
  print_entry_json(output, answered.position, answered.answer);
}

// Returns a function that submits commands to a replicated service.  If a command's outcome is
// unknown, the program ends and prints the flags --key and --after for a retry.  In that retry,
// --after is used only for the first command, because the later ones were never sent.
Write submitter(Client& client,
                const Call& call,
                LineKeys keys,
                const std::function<void(const real::Answered&)>& print) {
  return [=, &client, &call](std::string command) mutable {
    // With --after, the user is retrying a command whose outcome was unknown.  Another failure then
    // prints no advice on retrying, because the user already has the flags for that.
    const bool is_repeat = keys.after.has_value();
    const auto answered =
        keys.is_given
            ? client.submit_again(std::move(command), call.patience, keys.first, keys.after)
            : client.submit(std::move(command), call.patience, keys.first);
    if (answered) {
      print(*answered);
      keys = {.first = keys.key_of(1)};
      return ExitCode::kDone;
    }
    const Failed& failed = answered.error();
    const int code = complain(failed);
    if (failed.is_too_old) keys.advise_on_old(0, failed);
    if (failed.kind == ErrorKind::kUnknown && !failed.is_too_old && !is_repeat) {
      std::fprintf(stderr,
                   "holdfast: to get the answer without applying the command twice, submit the "
                   "same command with %s\n",
                   keys.flags_from(0, failed.after).c_str());
    }
    return static_cast<ExitCode>(code);
  };
}

// Returns a key with a random client number, so that no other client has used it.
IdempotencyKey new_key() {
  real::OsRandom random;
  return {random.draw(RandomStream::kWorkload), 1};
}

// Parses "CLIENT:SEQUENCE".  The two numbers must not both be 0.
std::optional<IdempotencyKey> parse_key(const std::string& text) {
  IdempotencyKey key;
  const char* const end = text.data() + text.size();
  const auto client = std::from_chars(text.data(), end, key.client);
  if (client.ec != std::errc() || client.ptr == end || *client.ptr != ':') return std::nullopt;
  const auto sequence = std::from_chars(client.ptr + 1, end, key.sequence);
  if (sequence.ec != std::errc() || sequence.ptr != end) return std::nullopt;
  return key == IdempotencyKey{} ? std::nullopt : std::optional(key);
}

int write_lines(const Write& write, LineReader& reader, Output& output) {
  for (std::size_t number = 1; auto line = reader.next(LineReader::Wait::kYes); ++number) {
    const auto code = static_cast<int>(write(std::move(*line)));
    if (code == 0 && output.flush()) continue;
    if (code == 0) {
      std::fprintf(
          stderr,
          "holdfast: stopped after line %zu, which is in the log: standard output was closed\n",
          number);
      return code;
    }
    std::fprintf(
        stderr, "holdfast: stopped at line %zu; the lines before it are in the log\n", number);
    return code;
  }
  return 0;
}

int write_whole_file(const Write& write, const std::string& path) {
  const real::Descriptor file = real::open_descriptor(path, O_RDONLY);
  auto bytes =
      file.is_open() ? real::read_to_end(file.get(), kEntryBytesMax) : tl::unexpected(errno);
  if (bytes) return static_cast<int>(write(std::move(*bytes)));
  if (bytes.error() != EFBIG) {
    return complain("--file: cannot read '" + path + "': " + real::system_text(bytes.error()),
                    ExitCode::kUsage);
  }
  return complain("--file: '" + path + "' is larger than " + real::size_text(kEntryBytesMax) +
                      ", the limit for an entry; nothing was written: send it in parts",
                  ExitCode::kRefused);
}

// Prints an error and returns nullopt if --key or --after is invalid.
std::optional<LineKeys> keys_of(const AppendArguments& arguments, const CLI::App& command) {
  const auto key = command.count("--key") == 0 ? new_key() : parse_key(arguments.key);
  if (!key) {
    complain("--key: '" + arguments.key +
                 "' is not valid; write CLIENT:SEQUENCE, two numbers that are not both 0",
             ExitCode::kUsage);
    return std::nullopt;
  }
  LineKeys keys{.first = *key, .is_given = command.count("--key") != 0};
  if (command.count("--after") != 0) keys.after = Position{arguments.after};
  if (keys.after <= Position::max()) return keys;
  complain("--after: not a valid position", ExitCode::kUsage);
  return std::nullopt;
}

int end_of_lines(int code, const LineReader& reader) {
  if (code != 0 || reader.problem().empty()) return code;
  return complain(reader.problem(), reader.met_long_line() ? ExitCode::kRefused : ExitCode::kUsage);
}

int run_append(const AppendArguments& arguments, const CLI::App& command, Output& output) {
  const auto call = prepare_write(arguments);
  const auto keys = call ? keys_of(arguments, command) : std::nullopt;
  if (!keys) return static_cast<int>(ExitCode::kUsage);
  Client client(call->client);
  const Write append = std::bind_front(&Appender::append, Appender(client, call->patience, *keys));
  if (command.count("--file") != 0) return write_whole_file(append, arguments.file);
  if (command.count("ENTRY") != 0) return static_cast<int>(append(arguments.entry));
  LineReader reader(command.count("--lines") == 0 ? "-" : arguments.lines, warn);
  const int code = arguments.in_flight > 1
                       ? append_many_lines(*call, reader, {arguments.in_flight, *keys}, output)
                       : write_lines(append, reader, output);
  return end_of_lines(code, reader);
}

int run_submit(const AppendArguments& arguments, const CLI::App& command, Output& output) {
  const auto call = prepare_write(arguments);
  const auto keys = call ? keys_of(arguments, command) : std::nullopt;
  if (!keys) return static_cast<int>(ExitCode::kUsage);
  Client client(call->client);
  const Write submit = submitter(client, *call, *keys, [&](const real::Answered& answered) {
    print_answer(answered, arguments, output);
  });
  if (command.count("--file") != 0) return write_whole_file(submit, arguments.file);
  if (command.count("COMMAND") != 0) return static_cast<int>(submit(arguments.entry));
  LineReader reader("-", warn);
  return end_of_lines(write_lines(submit, reader, output), reader);
}

// --- query

int run_query(const QueryArguments& arguments, const CLI::App& command, Output& output) {
  const auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  const bool has_place = command.count("--at") != 0;
  const auto at = real::Address::parse(arguments.at);
  if (has_place && !at) return complain("--at: " + at.error(), ExitCode::kUsage);
  const auto consistency =
      arguments.is_stale ? real::Consistency::kStale : real::Consistency::kLinearizable;
  Client client(call->client);
  auto answered = has_place ? client.query(*at, arguments.question, call->patience, consistency)
                            : client.query(arguments.question, call->patience, consistency);
  if (!answered) return complain(answered.error());
  print_answer(*answered, arguments, output);
  while (arguments.watches && output.flush()) {
    const auto next = has_place ? client.watch(*at, arguments.question, *answered, call->patience)
                                : client.watch(arguments.question, *answered, call->patience);
    if (!next) return complain(next.error());
    if (next != answered) print_answer(*(answered = next), arguments, output);
  }
  return 0;
}

// --- truncate

int truncate(const TruncateArguments& arguments) {
  const auto call = prepare_write(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  if (Position{arguments.to} > Position::max()) {
    return complain("--to: not a valid position", ExitCode::kUsage);
  }
  Client client(call->client);
  const auto position = client.truncate(Position{arguments.to}, call->patience);
  if (!position) return complain(position.error());
  std::printf("%" PRIu64 "\n", position->value);
  return 0;
}

// --- hand-over

// Asks a member for its status.  It waits for at most half of the time until `end`, so that a
// silent member leaves time for handing the coordinator's role over.
real::ClientResult<real::MemberStatus> status_before(Client& client, NodeId member, Instant end) {
  return client.status(member, (end - client.dialer().now()) / 2);
}

std::string trouble_of(Client& client, NodeId member, Instant end) {
  const auto status = status_before(client, member, end);
  return status && status->disk ? real::trouble_of(*status->disk) : "";
}

// Returns true if some member votes and has a healthy disk.  It is then pointless to make a member
// with a troubled disk the coordinator, because it would pass the role on at once.
bool has_fit_member(Client& client, Instant end) {
  return std::ranges::any_of(client.options().members, [&](const auto& member) {
    const auto status = status_before(client, member.id, end);
    return status && status->status == Status::kVoting &&
           (!status->disk || real::trouble_of(*status->disk).empty());
  });
}

int hand_over(const HandOverArguments& arguments, const CLI::App& command) {
  auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  const Instant end = real::monotonic_now() + call->patience;
  std::optional<NodeId> to;
  if (command.count("--to") == 0) {
    learn_members(*call);
  } else {
    to = find_member(*call, arguments.to, "--to");
    if (!to) return static_cast<int>(ExitCode::kUsage);
  }
  Client client(call->client);
  if (!to) to = real::choose_successor(client, call->config.node.preference, std::nullopt, end);
  if (!to) return complain("no other voting member answers", ExitCode::kNoAnswer);
  if (const std::string trouble = trouble_of(client, *to, end);
      !trouble.empty() && has_fit_member(client, end)) {
    return complain("member " + std::to_string(int{to->value}) + " cannot take over: " + trouble +
                        "; name another member, or omit --to",
                    ExitCode::kRefused);
  }
  const Duration left = end - client.dialer().now();
  if (left <= Duration()) {
    return complain(
        "nothing was changed: the members did not answer within --deadline; see `holdfast status`",
        ExitCode::kNoAnswer);
  }
  const auto coordinator = client.hand_over(*to, left);
  if (!coordinator) return complain(coordinator.error());
  std::printf("%d\n", int{coordinator->value});
  return 0;
}

void add_append(CLI::App& app, Output& output, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<AppendArguments>();
  CLI::App* command = add_command(
      app, "append", "Append one entry, or one per line; print the position of each", *arguments);
  auto* entry =
      command->add_option("ENTRY", arguments->entry, "The entry (default: the lines of stdin)");
  auto* lines =
      command->add_option("--lines",
                          arguments->lines,
                          "A file with one entry per line, of at most 64 MiB each; - reads stdin");
  auto* file = command->add_option(
      "--file", arguments->file, "A file whose whole content is one entry, of at most 64 MiB");
  command->add_option(
      "--key",
      arguments->key,
      "CLIENT:SEQUENCE: append only if no entry has had this key; a repeat with the same bytes "
      "prints the first position; further lines use the next sequence numbers");
  command
      ->add_option("--after",
                   arguments->after,
                   "A position from before the first attempt with --key, as exit code 8 prints it "
                   "(default: 0); the command fails if keys since then are forgotten")
      ->needs("--key");
  command
      ->add_option("--in-flight",
                   arguments->in_flight,
                   "How many lines may be in flight at once.  More than 1 is much faster; the log "
                   "keeps the order of the lines")
      ->check(CLI::Range(1, LineKeys::kInFlightMax))
      ->capture_default_str()
      ->excludes(entry)
      ->excludes(file);
  entry->excludes(lines)->excludes(file);
  lines->excludes(file);
  add_place(*command, *arguments);
  command->footer(
      std::string(kWriteFooter) +
      "\n"
      "With several lines, 2, 6 and 7 refer to the line at which the command stopped and to\n"
      "later lines; the lines whose positions were printed are in the log.");
  command->callback([=, &output] { done(run_append(*arguments, *command, output)); });
}

void add_submit(CLI::App& app, Output& output, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<AppendArguments>();
  CLI::App* command =
      add_command(app,
                  "submit",
                  "Have the cluster's service apply a command, or one per line; print each answer",
                  *arguments);
  auto* text =
      command->add_option("COMMAND", arguments->entry, "The command (default: the lines of stdin)");
  command->add_option("--file", arguments->file, "A file whose whole content is one command")
      ->excludes(text);
  command->add_option(
      "--key",
      arguments->key,
      "CLIENT:SEQUENCE: if this is the key of that client's last command, only print "
      "its answer; further lines use the next sequence numbers");
  command
      ->add_option(
          "--after",
          arguments->after,
          "A position from before the first attempt with --key, as exit code 8 prints it (default: "
          "0); the command fails if the service has forgotten clients since then")
      ->needs("--key");
  add_place(*command, *arguments);
  command->add_flag(
      "--json", arguments->json, "Print one JSON object per answer: position, and text or hex");
  command->footer(kSubmitFooter);
  command->callback([=, &output] { done(run_submit(*arguments, *command, output)); });
}

void add_query(CLI::App& app, Output& output, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<QueryArguments>();
  CLI::App* command = add_command(
      app, "query", "Ask the cluster's service a question; print the answer", *arguments);
  command->add_option("QUESTION", arguments->question, "The question")->required();
  command->add_flag("--stale",
                    arguments->is_stale,
                    "Accept an answer that lacks the latest commands; this needs no quorum");
  command->add_flag("--watch",
                    arguments->watches,
                    "Go on, and print the answer whenever it changes, until Ctrl-C, or until no "
                    "machine has served the watch for --deadline; with --at, until that machine "
                    "first fails or refuses");
  command->add_option(
      "--at", arguments->at, "Ask only the member or listener with this client_address, once");
  command->add_flag("--json",
                    arguments->json,
                    "Print one JSON object: the position of the last command, and text or hex");
  command->footer(kQueryFooter);
  command->callback([=, &output] { done(run_query(*arguments, *command, output)); });
}

void add_truncate(CLI::App& app, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<TruncateArguments>();
  CLI::App* command = add_command(app, "truncate", "Remove the beginning of the log", *arguments);
  command->add_option("--to", arguments->to, "The first position to keep")->required();
  add_place(*command, *arguments);
  command->footer(kWriteFooter);
  command->callback([=] { done(truncate(*arguments)); });
}

void add_hand_over(CLI::App& app, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<HandOverArguments>();
  CLI::App* command = add_command(app,
                                  "hand-over",
                                  "Make another member the coordinator, for instance before "
                                  "stopping this one; print the new coordinator's id",
                                  *arguments);
  command->add_option("--to",
                      arguments->to,
                      "The new coordinator (default: the most preferred voting member that "
                      "answers; among equals, the one that has learned most)");
  command->footer(kHandOverFooter);
  command->callback([=] { done(hand_over(*arguments, *command)); });
}

void add_status(CLI::App& app, Output& output, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<CommonArguments>();
  arguments->deadline = "1s";
  CLI::App* command =
      add_command(app, "status", "Say whether appends work, and show every member", *arguments);
  command->add_flag("--json", arguments->json, "Print one JSON object (docs/operate/monitor.md)");
  const CLI::Option* const watch =
      command->add_flag("--watch")->description("Refresh the status every second, until Ctrl-C");
  const CLI::Option* const readers =
      command->add_flag("--readers")
          ->description("Instead, show the connected readers, and how far behind each is")
          ->excludes("--watch");
  command->footer(
      "Exit codes: 0 a quorum votes and appends are accepted, 2 bad usage or configuration, 6\n"
      "appends are refused or unsafe, or the coordinator's service is not ready, 7 no quorum of\n"
      "voting members answered, or they have no coordinator that answers and completes writes.");
  command->callback([=, &output] {
    const auto call = prepare(*arguments);
    if (!call) return done(static_cast<int>(ExitCode::kUsage));
    if (readers->count() != 0) return done(show_readers(*call, arguments->json, output));
    done(watch->count() == 0 ? show_status(*call, arguments->json, output)
                             : watch_status(*call, arguments->json, output));
  });
}

}  // namespace

void add_client_commands(CLI::App& app,
                         Output& output,
                         const std::function<void(int exit_code)>& done) {
  add_append(app, output, done);
  add_submit(app, output, done);
  add_query(app, output, done);
  add_changes_command(app, output, done);
  add_truncate(app, done);
  add_hand_over(app, done);
  add_status(app, output, done);
}

}  // namespace holdfast::tools
