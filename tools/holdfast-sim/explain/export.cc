#include "tools/holdfast-sim/explain/export.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include <fmt/format.h>

#include "real/program/build.h"
#include "real/program/files.h"
#include "sim/plan/text.h"

#include "scenarios/log_subject.h"
#include "scenarios/plan/plan_file.h"
#include "tools/holdfast-sim/base/input.h"
#include "tools/holdfast-sim/base/load.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

bool is_name(const std::string& name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_';
  });
}

// Turns the name of a property into a file name.  Users may give their checks any name.
std::string name_from(std::string property) {
  for (char& c : property) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    if (!is_name(std::string(1, c))) c = '_';
  }
  return property;
}

// Returns one more than the highest NN among the files NN_*.plan in the folder.
std::uint64_t next_number(const std::filesystem::path& folder) {
  std::uint64_t highest = 0;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    const std::string file = entry.path().filename().string();
    const auto number = sim::parse_unsigned(file.substr(0, file.find('_')));
    if (number && entry.path().extension() == ".plan") highest = std::max(highest, *number);
  }
  return highest + 1;
}

std::string player_of_regressions(const scenarios::Subject& subject, const std::string& folder) {
  if (!subject.runs_log()) return simulator_command() + " run --first " + shell_word(folder);
  return subject.has_user_code() ? "CTest" : "regress_test";
}

// Returns the comment lines at the top of a plan file, without their '#'.
std::string comments_of(const std::string& text) {
  std::string comments;
  std::size_t at = 0;
  while (at < text.size() && text[at] == '#') {
    const std::size_t end = std::min(text.find('\n', at), text.size());
    const std::size_t from = at + 1 < end && text[at + 1] == ' ' ? at + 2 : at + 1;
    comments += text.substr(from, end - from) + "\n";
    at = end + 1;
  }
  return comments;
}

}  // namespace

int export_command(const ExportCommand& command) {
  const auto text = read_text(command.file, kPlanBytesMax);
  if (!text) return complain("export", text.error());
  const auto file = scenarios::parse_plan_file(*text, command.subjects);
  if (!file) return complain("export", command.file + ": " + file.error());
  std::string name = command.name;
  if (name.empty() && file->recording) name = name_from(file->recording->property);
  if (!is_name(name)) {
    return complain(
        "export",
        fmt::format("'{}' is not a valid name for a regression; give one with --name, in "
                    "lower-case letters, digits and _, such as lost_vote",
                    name));
  }
  const scenarios::Subject& subject = subject_of(file->plan);
  std::error_code error;
  // The folder for regression tests is created only in a user's project, which has none before its
  // first export.
  if (subject.has_user_code()) std::filesystem::create_directory(command.folder, error);
  if (!std::filesystem::is_directory(command.folder, error)) {
    return complain(
        "export",
        fmt::format("'{}' is not a folder; run this at the top of the source tree, or name the "
                    "folder of regressions with --folder",
                    command.folder));
  }
  const std::string path =
      fmt::format("{}/{:02}_{}.plan", command.folder, next_number(command.folder), name);
  const std::string problem =
      write_file(path, scenarios::save_plan_file(file->plan, file->recording, comments_of(*text)));
  if (!problem.empty()) return complain("export", problem);
  print_text("wrote {}\n", path);
  if (file->plan.faults.size() + file->plan.operations.size() > 30) {
    print_text("the plan is large: {} shrink {} makes it smaller\n",
               simulator_command(),
               shell_word(command.file));
  }
  print_text(
      "{} plays it from now on, and passes once the bug is fixed;\n"
      "describe the bug in comments (#) at the top of that file: what went wrong, and the fix\n",
      player_of_regressions(subject, command.folder));
  return kExitPassed;
}

}  // namespace holdfast::tools
