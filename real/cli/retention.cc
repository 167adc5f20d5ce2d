#include "real/cli/retention.h"

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "protocol/client/readers.h"
#include "protocol/server/wanted_retention.h"
#include "protocol/text/units.h"

#include "real/cli/call.h"
#include "real/cli/readers.h"
#include "real/cli/roles.h"
#include "real/cli/times.h"
#include "real/cli/wrapped.h"
#include "real/client/client.h"

namespace holdfast::tools {
namespace {

using nlohmann::ordered_json;
using real::ExitCode;
using real::RetentionLimits;
using real::RetentionReport;

constexpr const char* kRetentionFooter =
    "These settings belong to the log.  Each command can be repeated.  Exit codes: 0 done, 2 bad\n"
    "usage or configuration, 6 refused, 7 no answer in time (in both cases nothing was changed),\n"
    "8 outcome unknown: repeat it.";

struct RetentionArguments : CommonArguments {
  std::optional<std::string> age;
  std::optional<std::string> size;
  bool dry_run = false;
  bool yes = false;
  std::string name;
  std::uint64_t from = 0;
};

std::string limits_text(const Retention& kept) {
  const std::string age =
      real::duration_words(Duration::milliseconds(static_cast<std::int64_t>(kept.age_ms)));
  if (kept.bytes == 0) return kept.age_ms == 0 ? "every entry" : "entries for " + age;
  const std::string size = "at most " + real::size_text(kept.bytes);
  return kept.age_ms == 0 ? size + " of entries"
                          : "entries for " + age + ", and " + size + " of them";
}

// Returns true if the members run a service, a user's replicated class, which truncates the log by
// itself.  The retention report does not say so, so this function asks a member.
bool has_service(real::Client& client) {
  const auto member = real::choose_voter(client, kFirstAnswerTime);
  if (!member) return false;
  const auto status = client.status(*member, kFirstAnswerTime);
  return status && status->service;
}

std::string retention_text(real::Client& client, const RetentionReport& report, bool dry_run) {
  const std::string kept = !report.retention.has_limit() && has_service(client)
                               ? "the latest snapshot of its service, and the entries after it"
                               : limits_text(report.retention);
  std::string text = fmt::format("The log {} {}.", dry_run ? "would keep" : "keeps", kept);
  text += fmt::format("\nIt begins at position {}", report.begin.value);
  if (report.oldest_ms != 0) {
    text += fmt::format(
        ", and has {} since {}", real::size_text(report.bytes), time_text(report.oldest_ms));
  }
  text += ".\n";
  if (report.keep_from > report.begin) {
    text += fmt::format("The positions below {} ({}) {}.\n",
                        report.keep_from.value,
                        real::size_text(report.bytes_to_go),
                        dry_run ? "would be deleted" : "are about to be deleted");
  } else if (report.retention.has_limit()) {
    text += dry_run ? "Nothing would be deleted now.\n" : "Nothing is due for deletion now.\n";
  }
  for (const Retention::Hold& hold : report.retention.holds) {
    text += wrapped(
        "",
        fmt::format("The reader {} holds the positions from {} on{}.",
                    hold.name,
                    hold.from.value,
                    hold.name == report.held_by ? ", and so keeps the log above its limit" : ""),
        2);
  }
  return text;
}

std::string json_of(const RetentionReport& report) {
  const auto or_null = [](const auto& value, bool is_there) {
    return is_there ? ordered_json(value) : ordered_json(nullptr);
  };
  const Retention& kept = report.retention;
  auto owners = report.access.owners;
  ordered_json holds = ordered_json::array();
  for (const Retention::Hold& hold : kept.holds)
    holds.push_back(
        {{"name", hold.name},
         {"from", hold.from.value},
         {"owner", or_null(owners[hold.name], report.access.owners.contains(hold.name))},
         {"changed", author_json(report.access, "hold " + hold.name)}});
  const ordered_json out{{"schema", "holdfast/retention/1"},
                         {"age_ms", or_null(kept.age_ms, kept.age_ms != 0)},
                         {"size_bytes", or_null(kept.bytes, kept.bytes != 0)},
                         {"holds", std::move(holds)},
                         {"begin", report.begin.value},
                         {"bytes", report.bytes},
                         {"oldest", or_null(time_text(report.oldest_ms), report.oldest_ms != 0)},
                         {"keep_from", report.keep_from.value},
                         {"bytes_to_go", report.bytes_to_go},
                         {"held_by", or_null(report.held_by, !report.held_by.empty())},
                         {"changed", author_json(report.access, "limits")}};
  return out.dump(2, ' ', false, ordered_json::error_handler_t::replace) + "\n";
}

// Prints the report that `send(client)` returns.
template <typename Send>
int ask(const RetentionArguments& arguments, const Call& call, const Send& send) {
  real::Client client(call.client);
  const auto report = send(client);
  if (!report) return complain(report.error());
  const std::string text =
      arguments.json ? json_of(*report) : retention_text(client, *report, arguments.dry_run);
  std::fputs(text.c_str(), stdout);
  return static_cast<int>(ExitCode::kDone);
}

// Returns the retention report that setting `limits` would lead to, without making the change.
// Returns nullopt if this client lacks the permission to read it.
real::ClientResult<std::optional<RetentionReport>> preview(const Call& call,
                                                           RetentionLimits limits) {
  const auto report = real::Client(call.client).preview_limits(limits, call.patience);
  if (report) return *report;
  if (report.error().kind == real::ErrorKind::kNotAllowed) return std::nullopt;
  return tl::unexpected(report.error());
}

// Returns true if the limits in `report` would truncate more than half of the log's bytes.  The
// report does not count the bytes of entries without a timestamp, so if the log begins with such an
// entry, truncating more than half of the positions also returns true.
bool removes_most(const Call& call, const RetentionReport& report) {
  if (report.keep_from <= report.begin) return false;
  if (report.bytes_to_go > report.bytes / 2) return true;
  real::Client client(call.client);
  const auto member = real::choose_voter(client, call.patience);
  if (!member) return false;
  const auto first = client.read(*member, {}, call.patience);
  if (!first || first->entries.empty() || first->entries.front().time_ms != 0) return false;
  const auto status = client.status(*member, call.patience);
  if (!status || !status->learned) return false;
  return status->gaps.count(report.begin, report.keep_from) >
         status->gaps.count(report.keep_from, status->learned->next());
}

bool may_remove_most(const RetentionReport& report) {
  return is_confirmed(
      fmt::format("keeping {} removes most of the log for good, the positions {} to {}",
                  limits_text(report.retention),
                  report.begin.value,
                  report.keep_from.value - 1));
}

// Parses a limit.  In the request, 0 means no limit, but "0s" reads like "keep nothing", so the
// user must write "none".
template <typename Parse>
bool read_limit(const char* flag,
                const std::optional<std::string>& text,
                const Parse& parse,
                std::optional<std::uint64_t>& limit) {
  if (text == "none") limit = 0;
  if (!text || limit) return true;
  const tl::expected<std::uint64_t, std::string> number = parse(*text);
  if (number && *number > 0) {
    limit = *number;
    return true;
  }
  complain(
      fmt::format(
          "{}: {}; or none, for no limit", flag, number ? "write more than that" : number.error()),
      ExitCode::kUsage);
  return false;
}

int set(const RetentionArguments& arguments, const Call& call) {
  if (!arguments.age && !arguments.size)
    return complain("give --age, --size or both", ExitCode::kUsage);
  const auto parse_ms = [](const std::string& text) {
    return real::parse_duration(text).map(
        [](Duration age) { return static_cast<std::uint64_t>(age.ns() / 1'000'000); });
  };
  RetentionLimits limits;
  if (!read_limit("--age", arguments.age, parse_ms, limits.age_ms) ||
      !read_limit("--size", arguments.size, real::parse_size, limits.bytes)) {
    return static_cast<int>(ExitCode::kUsage);
  }
  if (!arguments.dry_run && !arguments.yes) {
    const auto report = preview(call, limits);
    if (!report) return complain(report.error());
    if (*report && removes_most(call, **report) && !may_remove_most(**report))
      return static_cast<int>(ExitCode::kUsage);
  }
  return ask(arguments, call, [&](real::Client& client) {
    return arguments.dry_run ? client.preview_limits(limits, call.patience)
                             : client.set_limits(limits, call.patience);
  });
}

int hold(const RetentionArguments& arguments, const Call& call) {
  const Position from{arguments.from};
  if (from > Position::max()) return complain("--from: not a valid position", ExitCode::kUsage);
  return ask(arguments, call, [&](real::Client& client) {
    const auto member = real::choose_voter(client, kFirstAnswerTime);
    const auto checked = member.and_then([&](NodeId id) {
      const real::ClientOptions& options = client.options();
      return check_start(from, client, options.members[real::place_of(options, id)].address);
    });
    if (!checked && checked.error().kind == real::ErrorKind::kPastEnd)
      return real::ClientResult<RetentionReport>(tl::unexpect, checked.error());
    return client.set_hold({arguments.name, from}, call.patience);
  });
}

// Releases a hold, a named claim that keeps positions from being truncated.  An unknown name causes
// only a warning, because users repeat a release whose outcome is unknown.
int release(const RetentionArguments& arguments, const Call& call) {
  const auto before = preview(call, {});
  if (!before) return complain(before.error());
  // The hold of a restore protects the log from limits that the operator may have forgotten.
  // Setting any limit ends that hold too, so a preview of the present limits shows the effect.
  if (*before && !arguments.yes && arguments.name == real::restored_hold().name) {
    const auto after = preview(call, {.age_ms = (*before)->retention.age_ms});
    if (!after) return complain(after.error());
    if (*after && removes_most(call, **after) && !may_remove_most(**after))
      return static_cast<int>(ExitCode::kUsage);
  }
  const int code = ask(arguments, call, [&](real::Client& client) {
    return client.release_hold(arguments.name, call.patience);
  });
  if (code == 0 && *before &&
      std::ranges::count((*before)->retention.holds, arguments.name, &Retention::Hold::name) == 0) {
    warn("there is no hold named '" + arguments.name +
         "': it was released before, or the name is mistyped; `holdfast retention show` lists the "
         "holds");
  }
  return code;
}

}  // namespace

void add_retention_commands(CLI::App& app, const std::function<void(int)>& done) {
  CLI::App* const group =
      app.add_subcommand("retention", "Show or set how long, and how much, the log keeps");
  group->require_subcommand(1);
  const auto arguments = std::make_shared<RetentionArguments>();
  const auto add = [&](const char* name, const char* what, auto run) {
    CLI::App* const command = add_command(*group, name, what, *arguments);
    command->add_flag(
        "--json", arguments->json, "Print one JSON object (docs/operate/retention.md)");
    command->footer(kRetentionFooter);
    command->callback([=] {
      const auto call = prepare(*arguments);
      done(call ? run(*arguments, *call) : static_cast<int>(ExitCode::kUsage));
    });
    return command;
  };
  add("show",
      "Show the limits and holds, and what is due for deletion",
      [](const RetentionArguments& given, const Call& call) {
        return ask(given, call, [&](real::Client& client) {
          return client.show_retention(call.patience);
        });
      });
  CLI::App* const setting =
      add("set", "Set the limits; entries that exceed them are deleted within seconds", set);
  // A callback is used because CLI11, bound to an optional, would take an empty value for a missing
  // one.
  setting->add_option_function<std::string>(
      "--age",
      [=](const std::string& age) { arguments->age = age; },
      "How long entries are kept, like 7d or 2w (m is minutes); or none");
  setting->add_option_function<std::string>(
      "--size",
      [=](const std::string& size) { arguments->size = size; },
      "How many bytes of entries are kept, like 50GiB; or none");
  setting->add_flag("--yes", arguments->yes, "Go on although most of the log would be deleted");
  setting->add_flag("--dry-run", arguments->dry_run, "Only show what would be deleted");
  CLI::App* const holding =
      add("hold", "Keep what a reader still needs, whatever the limits are", hold);
  holding->add_option("NAME", arguments->name, "The reader")->required();
  holding->add_option("--from", arguments->from, "The first position that the reader needs")
      ->required();
  CLI::App* const releasing = add("release", "Release a reader's hold", release);
  releasing->add_option("NAME", arguments->name, "The reader")->required();
  releasing->add_flag(
      "--yes", arguments->yes, "Release `restored` although most of the log would be deleted");
}

}  // namespace holdfast::tools
