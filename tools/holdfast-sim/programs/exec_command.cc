#include "tools/holdfast-sim/programs/exec_command.h"

#include <cstdlib>
#include <filesystem>

#include <unistd.h>

#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/flags.h"

namespace holdfast::tools {

std::optional<int> leave_for_exec(const std::vector<std::string>& words) {
  ::unsetenv(kExecFileVariable);
  if (words.size() < 3 || words[1] != "exec" || words[2].starts_with('-')) return std::nullopt;
  std::vector<const char*> arguments{words[0].c_str()};
  const bool asks_for_help = words.size() > 3 && (words[3] == "--help" || words[3] == "-h");
  if (words.size() == 3 || (words[3].starts_with('-') && !asks_for_help))
    arguments.push_back("run");
  for (const std::string& word : std::span(words).subspan(3))
    arguments.push_back(word.c_str());
  arguments.push_back(nullptr);
  ::setenv(kExecFileVariable, words[2].c_str(), 1);
  std::error_code ignored;
  const auto folder = std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path();
  for (const auto& path : {folder, folder.parent_path() / "libexec/holdfast"})
    ::execv((path / "holdfast-sim-exec").c_str(), const_cast<char* const*>(arguments.data()));
  return complain("exec",
                  "holdfast-sim-exec is neither beside this program nor in ../libexec/holdfast; "
                  "install the whole package, on x86-64 with glibc 2.34 or later");
}

CommandInfo exec_row() {
  return {"exec", [](CommandLine& line) -> CommandInfo::Action {
            CLI::App& exec = *line.app.add_subcommand(
                "exec", "test unmodified servers and their clients, which a file describes");
            exec.add_option("FILE", "a TOML file (docs/test/servers.md)")->required();
            exec.add_option("COMMAND",
                            "run (the default), replay, shrink or another command, with its flags")
                ->expected(0, -1);
            return [] {
              return complain("exec", "write FILE directly after exec, and ./ before a leading -");
            };
          }};
}

}  // namespace holdfast::tools
