#include "real/cli/read.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "protocol/env/check.h"

#include "protocol/client/causes.h"
#include "protocol/client/pin.h"
#include "protocol/client/readers.h"
#include "protocol/client/tail.h"
#include "protocol/text/terminal_text.h"
#include "protocol/text/units.h"

#include "real/cli/call.h"
#include "real/cli/entry_json.h"
#include "real/cli/page_reader.h"
#include "real/cli/readers.h"
#include "real/cli/status.h"
#include "real/cli/times.h"
#include "real/client/client.h"
#include "real/client/retry.h"
#include "real/config/exit_code.h"
#include "real/program/interrupt.h"
#include "real/wire/monotonic.h"

namespace holdfast::tools {
namespace {

using real::Address;
using real::Client;
using real::ErrorKind;
using real::ExitCode;
using real::Failed;

struct TimeArguments {
  std::string since;
  bool shown = false;
  bool accepts_gap = false;
};

constexpr const char* kReadFooter =
    "Control characters, and bytes that are not UTF-8, are escaped unless you give --raw.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 6 refused, 7 no member answered in time,\n"
    "11 the disk of standard output is full, 141 broken pipe on standard output.";

constexpr const char* kTailFooter =
    "Prints each entry once and in order, even if it has to switch to another member.  If it\n"
    "finds no machine in touch with the coordinator, it warns and waits; with --deadline it ends.\n"
    "Control characters, and bytes that are not UTF-8, are escaped unless you give --raw.\n"
    "Exit codes: 0 ended by Ctrl-C or SIGTERM, 2 bad usage or configuration, 6 refused (the\n"
    "next entry was truncated), 7 no member answered in time, 11 the disk of standard output is\n"
    "full, 141 broken pipe on standard output.";

struct ReadArguments : Reading {
  std::uint64_t to = 0;
  bool local = false;
  TimeArguments time;
};

struct TailArguments : Reading {
  std::string poll = "200ms";
  TimeArguments time;
};

const Address& address_of(const real::ClientOptions& options, NodeId member) {
  return options.members[real::place_of(options, member)].address;
}

struct Printer {
  Output& output;
  bool json;
  bool with_times;
  // Printing begins with the first entry whose time is this or later.
  std::optional<std::uint64_t> since_ms;
  bool accepts_gap = false;
  // With --since, the first entry that has no time causes one warning.
  bool warns_of_untimed = since_ms.has_value();

  void print(const real::ReadEntry& entry) {
    // An entry without a reliable time counts as appended now, which is the latest possible time.
    if (since_ms &&
        (entry.time_ms != 0 && !entry.is_time_unsure ? entry.time_ms : wall_ms()) < *since_ms)
      return;
    since_ms.reset();
    if (entry.time_ms == 0 && std::exchange(warns_of_untimed, false)) {
      complain("some entries have no time, and are included", ExitCode::kDone);
    }
    if (json) return print_entry_json(output, entry.position, *entry.bytes, entry.time_ms);
    // For a short entry, printf() would take longer than all the other work.
    const fmt::format_int position(entry.position.value);
    ::fwrite_unlocked(position.data(), 1, position.size(), stdout);
    ::fputc_unlocked('\t', stdout);
    if (with_times)
      std::printf("%s\t", entry.time_ms == 0 ? "-" : time_text(entry.time_ms).c_str());
    output.print_line(*entry.bytes);
  }
};

// Prints an error and returns false if --since is not a valid time.
bool read_since(const TimeArguments& time,
                const CLI::App& command,
                std::optional<std::uint64_t>& since_ms) {
  if (command.count("--since") == 0) return true;
  const std::uint64_t now_ms = wall_ms();
  const auto parsed = parse_time(time.since, now_ms);
  if (!parsed) {
    complain("--since: " + parsed.error(), ExitCode::kUsage);
    return false;
  }
  since_ms = *parsed;
  if (*parsed > now_ms)
    warn("--since: " + time_text(*parsed) + " is in the future; earlier entries are left out");
  return true;
}

// Returns the first position with a time of `printer.since_ms` or later.  The caller has made the
// machine catch up, if that is wanted.
real::ClientResult<Position> find_start(Client& client,
                                        const Address& at,
                                        const Printer& printer,
                                        Duration patience) {
  const auto gap = printer.accepts_gap ? real::Gap::kAccepted : real::Gap::kRefused;
  auto found = client.find(at, *printer.since_ms, patience, gap, real::Consistency::kStale);
  if (!found && found.error().kind == ErrorKind::kTruncated)
    found.error().text += "; to get the entries that are left, add --accept-gap";
  return found;
}

// Requires: `command` already has the option --from.
void add_times(CLI::App& command, TimeArguments& time) {
  command
      .add_option("--since",
                  time.since,
                  "Begin with the entries appended at this time: 90m (ago), 02:10, yesterday or "
                  "\"2026-03-01 02:10\" (local time), 2026-03-01T02:10:00Z, or @ and Unix seconds")
      ->excludes("--from");
  command
      .add_flag(
          "--accept-gap",
          time.accepts_gap,
          "Begin with the first entry that is left, if entries since that time may be truncated")
      ->needs("--since");
  command.add_flag("--times", time.shown, "Print the time of each entry after its position");
}

// --- read

// Prints the error and, if the requested entries were truncated, where the log now begins.
int complain_of(Client& client, const Address& at, const Call& call, const Failed& failed) {
  const int code = complain(failed);
  if (failed.kind != ErrorKind::kTruncated || failed.gap) return code;
  if (const auto status = client.status(at, call.patience)) {
    std::fprintf(stderr,
                 "holdfast: the log now begins at %" PRIu64 ": continue with --from %" PRIu64 "\n",
                 status->begin.value,
                 status->begin.value);
  }
  return code;
}

// A read normally sets a pin, a temporary claim that keeps its unread entries from being truncated.
// It sets none while automatic truncation (retention) is far behind, or successive reads would let
// the log fill the disks.  A backlog of up to kHarmlessBytes does not count, because in a small log
// under load most entries are due for truncation at each check.
bool is_retention_far_behind(Client& client) {
  constexpr std::uint64_t kHarmlessBytes = 16 << 20;
  const auto report = client.show_retention(kFirstAnswerTime);
  return report && report->bytes_to_go > std::max(report->bytes / 2, kHarmlessBytes);
}

// Prints page after page, until the end of the range or until standard output is closed.
struct PagedRead {
  Client& client;
  const Address& at;
  const Call& call;
  Printer printer;
  // This is the end of the log when the read began.  It is unset with --local, and the read then
  // does not protect its unread entries from truncation.
  std::optional<Position> end;
  Duration page_time_max;

  int run(const real::ReadRequest& range) {
    Client of_pin(client.options());
    protocol_client::Pin pin(of_pin, "read-", Duration::seconds(2));
    std::optional<bool> may_pin;
    const int code = print(range, [&](Position from) {
      if (!may_pin) may_pin = end && !is_retention_far_behind(of_pin);
      return !*may_pin || pin.advance(from);
    });
    pin.release();
    return code;
  }

  // Prints `range`, and returns the exit code.  `keep` protects the entries from a position on
  // against truncation, and returns false if that position is already truncated.
  int print(const real::ReadRequest& range, const std::function<bool(Position)>& keep) {
    const Instant deadline = real::monotonic_now() + call.patience;
    auto page = first_page(range);
    const auto is_overtaken = [&] {
      return page ? page->next && !keep(*page->next) : page.error().kind == ErrorKind::kTruncated;
    };
    // If a truncation overtakes the first page, nothing is printed yet, so a read of the whole log
    // can start again at the new beginning.
    const auto has_gap = [&] { return !page && printer.since_ms && !printer.accepts_gap; };
    while (!has_gap() && is_overtaken() && !range.from && !range.to &&
           real::monotonic_now() < deadline) {
      if (end) end = client.catchup(at, call.patience).value_or(end);
      page = first_page(range);
    }
    // The read stops at a fixed position.  Otherwise a reader slower than the writers would never
    // finish, and its unread entries would hold back automatic truncation forever.
    PageReader reader(client,
                      at,
                      {.to = range.to ? range.to : end, .learned = end},
                      call.patience,
                      page_time_max);
    while (page) {
      const bool has_more = reader.ask_after(*page);
      for (const real::ReadEntry& entry : page->entries)
        printer.print(entry);
      if (!has_more || !printer.output.flush()) return 0;
      maybe(keep(*page->next));
      page = reader.next();
    }
    return complain_of(client, at, call, page.error());
  }

  real::ClientResult<real::Entries> first_page(real::ReadRequest range) const {
    if (printer.since_ms) {
      const auto found = find_start(client, at, printer, call.patience);
      if (!found) return tl::unexpected(found.error());
      if (range.to && *range.to < *found) return real::Entries{};
      range.from = *found;
    }
    return client.read_while_moving(
        at, range, call.patience, page_time_max, real::Consistency::kStale);
  }
};

int run_read(const ReadArguments& arguments, const CLI::App& command, Output& output) {
  auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  real::ReadRequest range;
  if (command.count("--from") != 0) range.from = Position{arguments.from};
  if (command.count("--to") != 0) range.to = Position{arguments.to};
  if (std::max(arguments.from, arguments.to) > Position::max().value) {
    return complain("--from, --to: not a valid position", ExitCode::kUsage);
  }
  std::optional<std::uint64_t> since_ms;
  if (!read_since(arguments.time, command, since_ms)) return static_cast<int>(ExitCode::kUsage);
  std::optional<Address> at;
  if (!find_wanted(arguments, command, *call, at)) return static_cast<int>(ExitCode::kUsage);
  Client client(call->client);
  if (!at) {
    const auto chosen = real::choose_voter(client, call->patience);
    if (!chosen) return complain(chosen.error());
    at = address_of(client.options(), *chosen);
  }
  std::optional<Position> end;
  if (!arguments.local) {
    const auto upto = client.catchup(*at, call->patience);
    if (!upto) return complain(upto.error());
    end = *upto;
  }
  if (range.from > end) {
    // Checking the start needs a quorum, which --local must not depend on.  So with --local, only
    // the answer that the start is beyond the end of the log stops the read.
    const auto checked = check_start(*range.from, client, *at);
    if (!checked && (!arguments.local || checked.error().kind == ErrorKind::kPastEnd))
      return complain(checked.error());
  }
  const Printer printer{
      output, arguments.json, arguments.time.shown, since_ms, arguments.time.accepts_gap};
  return PagedRead{client, *at, *call, printer, end, page_time_max(command, *call)}.run(range);
}

// --- tail

// This is the first timeout of one request, however long --deadline is.  The timeout grows while
// requests time out.
constexpr Duration kTailTimeout = Duration::seconds(5);

// Prints new entries as they arrive, from a given position on.
class Tail {
 public:
  struct Options {
    std::optional<Address> at;
    Duration poll;
    // If true, the deadline also runs while a machine answers but may be far behind, or cannot tell
    // where the log ends.  The command fails if that lasts until the deadline.
    bool has_deadline = false;
  };

  Tail(const Call& call, Options options, const Printer& printer)
      : call_(call),
        options_(std::move(options)),
        // A request gets only half of the time, so that a machine that hangs leaves time to find
        // another.
        timeout_max_(options_.at ? call.patience : call.patience / 2),
        timeout_(std::min(kTailTimeout, timeout_max_)),
        client_(call.client),
        source_(client_,
                options_.at,
                timeout_,
                options_.has_deadline ? call.patience : Client::kWhileMoving),
        printer_(printer) {}

  // Without `from` and --since, printing begins after the last acknowledged entry.
  int run(std::optional<Position> from) {
    real::Backoff backoff(client_.options());
    next_ = from;
    checks_start_ = from.has_value();
    Instant answered = real::monotonic_now();
    while (interrupt_signal() == 0) {
      const Instant asked = real::monotonic_now();
      const auto worked = follow();
      const Instant now = real::monotonic_now();
      // The flush also notices a closed standard output while there are no new entries.
      if (!printer_.output.flush()) return 0;
      if (!source_.warning().empty()) warn_of_delay(source_.warning());
      Duration pause = options_.poll;
      if (worked) {
        backoff.reset();
        if (source_.warning().empty()) end_warning();
        answered = real::monotonic_now();
        if (*worked) continue;
      } else if (worked.error().kind == ErrorKind::kTruncated) {
        if (!printer_.since_ms || !next_) return complain_of_truncation(worked.error());
        // The entries to be read were truncated before any was printed.  So the search for the
        // first entry at or after --since is repeated, and fails if the truncated entries could
        // have been from that time or later.
        next_.reset();
      } else {
        if ((awaits_quorum_ || source_.has_moved()) && !options_.has_deadline) answered = now;
        if (worked.error().kind == ErrorKind::kNotAllowed ||
            worked.error().kind == ErrorKind::kPastEnd || now >= answered + call_.patience)
          return complain(worked.error());
        if (awaits_quorum_ || real::is_other_cluster(worked.error()) ||
            now >= answered + client_.options().silence)
          warn_of(worked.error());
        if (worked.error().kind == ErrorKind::kBroken && now >= asked + timeout_)
          set_timeout(timeout_ * 2);
        pause = pause + backoff.after(worked.error(), now - asked, client_.dialer().random());
      }
      real::sleep_until(real::monotonic_now() + pause);
    }
    return 0;
  }

 private:
  void set_timeout(Duration wanted) {
    timeout_ = std::min(wanted, timeout_max_);
    source_.set_timeout(timeout_);
  }

  int complain_of_truncation(const Failed& failed) {
    const auto at = source_.choose();
    return at ? complain_of(client_, *at, call_, failed) : complain(failed);
  }

  void warn_of(const Failed& failed) {
    warn_of_delay(failed.text);
    if (real::is_other_cluster(failed) && !std::exchange(has_met_other_cluster_, true))
      warn("a cluster with another id answers. " + std::string(real::kClusterHasChanged));
  }

  void warn_of_delay(const std::string& cause) {
    if (std::exchange(has_warned_, true)) return;
    warn(cause + "; new entries may be late: " +
         (options_.at && !awaits_quorum_ ? "name no machine, and `tail` chooses one"
                                         : "see `holdfast status`"));
  }

  void end_warning() {
    has_met_other_cluster_ = false;
    if (std::exchange(has_warned_, false))
      complain("in touch again; no entry was skipped", ExitCode::kDone);
  }

  real::ClientResult<Position> find_first() {
    awaits_quorum_ = false;
    const auto at = source_.choose();
    if (!at) return tl::unexpected(at.error());
    const auto before = client_.status(*at, timeout_);
    if (!before) return tl::unexpected(before.error());
    const auto upto = client_.catchup(*at, timeout_);
    if (!upto) {
      const ErrorKind kind = upto.error().kind;
      awaits_quorum_ = kind == ErrorKind::kNoQuorum || kind == ErrorKind::kNotCaughtUp;
      // The position at which to start printing is noted now.  When a quorum is back, writers may
      // append before this command asks again, and their entries must not be skipped.
      if (kind == ErrorKind::kNoQuorum && !first_unseen_)
        first_unseen_ = before->learned ? before->learned->next() : before->begin;
      return tl::unexpected(upto.error());
    }
    if (printer_.since_ms) return find_start(client_, *at, printer_, timeout_);
    return first_unseen_.value_or(*upto ? (*upto)->next() : Position{});
  }

  // Reads and prints one page.  Returns true if more entries may be available at once.
  tl::expected<bool, Failed> follow() {
    if (!next_) {
      const auto first = find_first();
      if (!first) {
        source_.leave();
        return tl::unexpected(first.error());
      }
      next_ = *first;
    }
    const auto page = source_.read(*next_);
    if (!page) return tl::unexpected(page.error());
    if (checks_start_ && page->entries.empty()) {
      const auto checked = source_.choose().and_then(
          [&](const Address& at) { return check_start(*next_, client_, at); });
      if (!checked && checked.error().kind == ErrorKind::kPastEnd)
        return tl::unexpected(checked.error());
      checks_start_ = !checked;
    }
    for (const real::ReadEntry& entry : page->entries) {
      printer_.print(entry);
      next_ = entry.position.next();
    }
    if (page->next) next_ = *page->next;
    if (page->entries.empty()) set_timeout(kTailTimeout);
    if (options_.has_deadline && page->entries.empty() && !source_.warning().empty())
      return tl::unexpected(Failed{.kind = ErrorKind::kNotReady, .text = source_.warning()});
    return page->next.has_value();
  }

  const Call& call_;
  const Options options_;
  const Duration timeout_max_;
  Duration timeout_;
  Client client_;
  real::TailSource source_;
  Printer printer_;
  // The position of the next page, once it is known.
  std::optional<Position> next_;
  // If no quorum answered when the command started, this is the first position that the queried
  // machine lacked then.  Printing begins there.
  std::optional<Position> first_unseen_;
  // This is true if the last attempt reached a machine that could not tell where the log ends.
  bool awaits_quorum_ = false;
  // This is true until the position that the user gave is compared with the end of the log.
  bool checks_start_ = false;
  bool has_warned_ = false;
  bool has_met_other_cluster_ = false;
};

int tail(const TailArguments& arguments, const CLI::App& command, Output& output) {
  auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  const auto poll = real::parse_duration(arguments.poll);
  if (!poll || *poll < Duration::milliseconds(1)) {
    return complain("--poll: " + (poll ? "must be at least 1ms" : poll.error()), ExitCode::kUsage);
  }
  std::optional<Position> from;
  if (command.count("--from") != 0) from = Position{arguments.from};
  if (from && *from > Position::max())
    return complain("--from: not a valid position", ExitCode::kUsage);
  std::optional<Address> at;
  if (!find_wanted(arguments, command, *call, at)) return static_cast<int>(ExitCode::kUsage);
  std::optional<std::uint64_t> since_ms;
  if (!read_since(arguments.time, command, since_ms)) return static_cast<int>(ExitCode::kUsage);
  note_interrupts();
  const Printer printer{
      output, arguments.json, arguments.time.shown, since_ms, arguments.time.accepts_gap};
  return Tail(*call, {at, *poll, command.count("--deadline") != 0}, printer).run(from);
}

void add_read(CLI::App& app, Output& output, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<ReadArguments>();
  CLI::App* command =
      add_command(app, "read", "Print entries: position, tab, bytes, newline", *arguments);
  command->add_option("--from", arguments->from, "The first position (default: the beginning)");
  command->add_option("--to", arguments->to, "The last position (default: the last one learned)");
  add_times(*command, arguments->time);
  add_places(*command, *arguments, "the first voting member that answers");
  command->add_flag("--local",
                    arguments->local,
                    "Read what this member has learned, without asking the others first");
  command->add_flag(
      "--json", arguments->json, "Print one JSON object per entry (docs/reference/commands.md)");
  command->footer(kReadFooter);
  command->callback([=, &output] { done(run_read(*arguments, *command, output)); });
}

void add_tail(CLI::App& app, Output& output, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<TailArguments>();
  CLI::App* command =
      add_command(app, "tail", "Print new entries as they are appended", *arguments);
  command->add_option(
      "--from", arguments->from, "The first position (default: the next new entry)");
  add_times(*command, arguments->time);
  add_places(
      *command, *arguments, "any machine that has the log; the coordinator if there is no other");
  command->add_option("--poll", arguments->poll, "How long to wait when there are no new entries")
      ->capture_default_str();
  command->add_flag(
      "--json", arguments->json, "Print one JSON object per entry (docs/reference/commands.md)");
  command->footer(kTailFooter);
  command->callback([=, &output] { done(tail(*arguments, *command, output)); });
}

}  // namespace

bool find_wanted(const Reading& arguments,
                 const CLI::App& command,
                 Call& call,
                 std::optional<Address>& found) {
  if (!arguments.at.empty()) {
    auto at = Address::parse(arguments.at);
    if (!at) {
      complain("--at: " + at.error(), ExitCode::kUsage);
      return false;
    }
    found = std::move(*at);
    return true;
  }
  if (command.count("--member") == 0) return true;
  const auto member = find_member(call, arguments.member, "--member");
  if (member) found = address_of(call.client, *member);
  return member.has_value();
}

void add_places(CLI::App& command, Reading& arguments, const char* otherwise) {
  CLI::Option* const member = command.add_option(
      "--member", arguments.member, std::string("The member to ask (default: ") + otherwise + ")");
  command
      .add_option("--at",
                  arguments.at,
                  "The client_address of the machine to ask, which need not be a member")
      ->excludes(member);
}

void add_read_commands(CLI::App& app,
                       Output& output,
                       const std::function<void(int exit_code)>& done) {
  add_read(app, output, done);
  add_tail(app, output, done);
}

}  // namespace holdfast::tools
