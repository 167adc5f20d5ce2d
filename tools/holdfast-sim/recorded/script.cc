#include "tools/holdfast-sim/recorded/script.h"

#include <algorithm>

#include <fmt/format.h>

#include "real/program/files.h"

#include "scenarios/script/driver.h"
#include "tools/holdfast-sim/base/input.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

int compare(const std::string& file, const scenarios::script::Play& play) {
  if (play.passed()) {
    print_text("{}: as written\n", file);
    return kExitPassed;
  }
  print_text("{}", scenarios::script::describe(play, file));
  return kExitSafety;
}

// Rewrites a test script with the output that it has just produced as its expected output, unless
// the run has violated a property.
int rewrite(const std::string& file, const scenarios::script::Play& play) {
  if (!play.violations.empty()) {
    print_text("{}", scenarios::script::describe(play, file));
    return kExitSafety;
  }
  const std::string problem = write_file(file, play.text);
  if (!problem.empty()) return complain("script", problem);
  print_text("{}: {}\n", file, play.mismatches.empty() ? "as written" : "rewritten");
  return kExitPassed;
}

int play_file(const std::string& file, ScriptCommand::Do what) {
  const auto text = read_text(file, kListBytesMax);
  if (!text) return complain("script", text.error());
  const auto played = scenarios::script::play(*text);
  if (!played) return complain("script", fmt::format("{}: {}", file, played.error()));
  return what == ScriptCommand::Do::kRewrite ? rewrite(file, *played) : compare(file, *played);
}

}  // namespace

int script_command(const ScriptCommand& command) {
  int worst = kExitPassed;
  for (const std::string& file : command.files)
    worst = std::max(worst, play_file(file, command.what));
  return worst;
}

}  // namespace holdfast::tools
