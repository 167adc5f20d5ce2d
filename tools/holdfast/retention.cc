#include "tools/holdfast/retention.h"

#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "protocol/link/units.h"

#include "real/client/client.h"

#include "tools/holdfast/call.h"
#include "tools/holdfast/times.h"
#include "tools/holdfast/wrapped.h"

namespace holdfast::tools {
namespace {

using nlohmann::ordered_json;
using real::ExitCode;
using real::RetentionReport;
using real::RetentionRequest;
using Purpose = RetentionRequest::Purpose;

constexpr const char* kRetentionFooter =
    "These settings belong to the log, and need `holdfast upgrade --finish`.  Each command can be\n"
    "repeated.  Exit codes: 0 done, 2 bad usage or configuration, 6 refused, 7 or 8 no answer in\n"
    "time: repeat it.";

struct RetentionArguments : CommonArguments {
  std::optional<std::string> age;
  std::optional<std::string> size;
  bool dry_run = false;
  std::string name;
  std::uint64_t from = 0;
};

std::string limits_text(const Retention& kept) {
  const std::string age =
      real::write_duration(Duration::milliseconds(static_cast<std::int64_t>(kept.age_ms)));
  if (kept.bytes == 0) return kept.age_ms == 0 ? "every entry" : "entries for " + age;
  const std::string size = "at most " + real::size_text(kept.bytes);
  return kept.age_ms == 0 ? size + " of entries"
                          : "entries for " + age + ", and " + size + " of them";
}

std::string retention_text(const RetentionReport& report, bool dry_run) {
  std::string text = fmt::format(
      "The log {} {}.", dry_run ? "would keep" : "keeps", limits_text(report.retention));
  text += fmt::format("\nIt begins at position {}", report.begin.value);
  if (report.oldest_ms != 0) {
    text += fmt::format(
        ", and has {} since {}", real::size_text(report.bytes), time_text(report.oldest_ms));
  }
  text += ".\n";
  if (!report.has_times) {
    text += "Entries have no time until `holdfast upgrade --finish`.\n";
  } else if (report.keep_from > report.begin) {
    text += fmt::format("The positions below {} ({}) {}.\n",
                        report.keep_from.value,
                        real::size_text(report.bytes_to_go),
                        dry_run ? "would go" : "are about to go");
  } else if (report.retention.has_limit()) {
    text += dry_run ? "Nothing would go now.\n" : "Nothing is to go now.\n";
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
  ordered_json holds = ordered_json::array();
  for (const Retention::Hold& hold : kept.holds)
    holds.push_back({{"name", hold.name}, {"from", hold.from.value}});
  const ordered_json out{{"schema", "holdfast/retention/1"},
                         {"age_ms", or_null(kept.age_ms, kept.age_ms != 0)},
                         {"size_bytes", or_null(kept.bytes, kept.bytes != 0)},
                         {"holds", std::move(holds)},
                         {"begin", report.begin.value},
                         {"bytes", report.bytes},
                         {"oldest", or_null(time_text(report.oldest_ms), report.oldest_ms != 0)},
                         {"keep_from", report.keep_from.value},
                         {"bytes_to_go", report.bytes_to_go},
                         {"held_by", or_null(report.held_by, !report.held_by.empty())}};
  return out.dump(2, ' ', false, ordered_json::error_handler_t::replace) + "\n";
}

int ask(const RetentionArguments& arguments, const RetentionRequest& request) {
  const auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  const auto report = real::Client(call->client).retention(request, call->patience);
  if (!report) return complain(report.error());
  std::fputs(
      (arguments.json ? json_of(*report) : retention_text(*report, arguments.dry_run)).c_str(),
      stdout);
  return static_cast<int>(ExitCode::kDone);
}

// In the request 0 is no limit, but "0s" reads like "keep nothing".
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

int set(const RetentionArguments& arguments) {
  if (!arguments.age && !arguments.size)
    return complain("give --age, --size or both", ExitCode::kUsage);
  const auto parse_ms = [](const std::string& text) {
    return real::parse_duration(text).map(
        [](Duration age) { return static_cast<std::uint64_t>(age.ns() / 1'000'000); });
  };
  RetentionRequest request{.purpose = arguments.dry_run ? Purpose::kShow : Purpose::kSet};
  if (!read_limit("--age", arguments.age, parse_ms, request.age_ms) ||
      !read_limit("--size", arguments.size, real::parse_size, request.bytes)) {
    return static_cast<int>(ExitCode::kUsage);
  }
  return ask(arguments, request);
}

int hold(const RetentionArguments& arguments) {
  if (Position{arguments.from} > Position::max())
    return complain("--from: not a valid position", ExitCode::kUsage);
  return ask(arguments,
             {.purpose = Purpose::kHold, .hold = {arguments.name, Position{arguments.from}}});
}

}  // namespace

void add_retention_commands(CLI::App& app, const std::function<void(int)>& done) {
  CLI::App* const group =
      app.add_subcommand("retention", "Show or set how long, and how much, the log keeps");
  group->require_subcommand(1);
  const auto arguments = std::make_shared<RetentionArguments>();
  const auto add = [&](const char* name, const char* what, auto run) {
    CLI::App* const command = add_command(*group, name, what, *arguments);
    command->add_flag("--json", arguments->json, "Print one JSON object (docs/retention.md)");
    command->footer(kRetentionFooter);
    command->callback([=] { done(run(*arguments)); });
    return command;
  };
  add("show", "The limits and holds, and what is to go", [](const RetentionArguments& given) {
    return ask(given, {});
  });
  CLI::App* const setting =
      add("set", "Set the limits; what exceeds them goes within seconds", set);
  setting->add_option("--age", arguments->age, "How long entries are kept, like 7d; or none");
  setting->add_option(
      "--size", arguments->size, "How many bytes of entries are kept, like 50GiB; or none");
  setting->add_flag("--dry-run", arguments->dry_run, "Only say what would go");
  CLI::App* const holding =
      add("hold", "Keep what a reader still needs, whatever the limits are", hold);
  holding->add_option("NAME", arguments->name, "The reader")->required();
  holding->add_option("--from", arguments->from, "The first position that it needs")->required();
  add("release",
      "End a reader's hold",
      [](const RetentionArguments& given) {
        return ask(given, {.purpose = Purpose::kRelease, .hold = {given.name, {}}});
      })
      ->add_option("NAME", arguments->name, "The reader")
      ->required();
}

}  // namespace holdfast::tools
