#include "real/cli/backup_limit.h"

#include <fmt/format.h>

#include "real/backup/backup_copy.h"
#include "real/cli/times.h"

namespace holdfast::tools {
namespace {

std::string place_of(const real::ReadEntry& entry) {
  return fmt::format("position {}{}",
                     entry.position.value,
                     entry.time_ms == 0 ? "" : ", of " + time_text(entry.time_ms));
}

}  // namespace

void add_limit_options(CLI::App& command, LimitArguments& limit) {
  CLI::Option* const to = command.add_option_function<std::uint64_t>(
      "--to",
      [&limit](std::uint64_t position) { limit.to = position; },
      "The last position to keep");
  command
      .add_option_function<std::string>(
          "--until",
          [&limit](const std::string& time) { limit.until = time; },
          "Leave out the entries from this time on, which is written as for `read --since`")
      ->excludes(to);
}

SetupResult<ChosenEnd> choose_end(const std::string& backup, const LimitArguments& limit) {
  const std::string flag = limit.to ? "--to: " : "--until: ";
  real::BackupLimit wanted;
  if (limit.to) wanted.to = Position{*limit.to};
  if (limit.until) {
    const auto time = parse_time(*limit.until, wall_ms());
    if (!time) return bad_usage(flag + time.error());
    wanted.until_ms = *time;
  }
  const auto cut = real::find_cut(backup, wanted);
  if (!cut) return tl::unexpected(SetupError{cut.error(), real::ExitCode::kDamaged});
  if (!cut->last) {
    return bad_usage(flag + backup + " has no entry that is so early" +
                     (cut->next ? "; its first is at " + place_of(*cut->next) : "") +
                     "; use an older backup");
  }
  if (cut->end < cut->end_min) {
    return bad_usage(
        fmt::format("{}the first snapshot of the service in {} ends only at position {}; stop "
                    "there or later, or use an older backup",
                    flag,
                    backup,
                    cut->end_min->value));
  }
  if (limit.until && !cut->next && cut->last->time_ms == 0)
    return bad_usage(flag + "the entries of " + backup + " have no times; use --to");
  if (!cut->next && cut->end != wanted.to) {
    return bad_usage(flag + backup + " has no later entry than that at " + place_of(*cut->last) +
                     ", so nothing would be left out; correct the flag, or leave it out");
  }
  if (limit.until && (cut->last->time_ms == 0 || cut->last->is_time_unsure)) {
    return bad_usage(flag + "the entry at " + place_of(*cut->last) +
                     " has no sure time, and may be later; use --to");
  }
  std::string text = "The last entry that is kept is at " + place_of(*cut->last) + ".\n";
  if (!cut->next) return ChosenEnd{cut->end, text};
  text += fmt::format("{} later {} left out, from {} on.\n",
                      cut->left_out,
                      cut->left_out == 1 ? "entry is" : "entries are",
                      place_of(*cut->next));
  return ChosenEnd{cut->end, text};
}

}  // namespace holdfast::tools
