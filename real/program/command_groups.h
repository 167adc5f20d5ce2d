#pragma once

// Lists the commands of a program in groups, in the output of --help.

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

struct CommandGroup {
  std::string title;
  std::vector<std::string> commands;
};

// CLI11's own groups appear in the order in which the commands were added, which is also the order
// of the manual page.  This formatter takes the order from a table instead.
class GroupedHelp final : public CLI::Formatter {
 public:
  explicit GroupedHelp(std::vector<CommandGroup> groups) : groups_(std::move(groups)) {}

  std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode /*mode*/) const override {
    std::vector<const CLI::App*> left =
        app->get_subcommands([](const CLI::App* command) { return !command->get_group().empty(); });
    std::string text;
    for (const CommandGroup& group : groups_) {
      std::string lines;
      for (const std::string& name : group.commands) {
        const auto command = std::ranges::find(left, name, &CLI::App::get_name);
        if (command == left.end()) continue;
        lines += make_subcommand(*command);
        left.erase(command);
      }
      if (!lines.empty()) text += "\n" + group.title + ":\n" + lines;
    }
    if (!left.empty()) text += "\nOther commands:\n";
    for (const CLI::App* const command : left)
      text += make_subcommand(command);
    return text;
  }

 private:
  std::vector<CommandGroup> groups_;
};

// Makes the help of `app` list its commands in these groups.  A name that is not a visible command
// of `app` is skipped, and a command that no group names is listed last.  Call this after all
// commands were added, because a new command inherits the formatter of `app`.
inline void group_commands(CLI::App& app, std::vector<CommandGroup> groups) {
  app.formatter(std::make_shared<GroupedHelp>(std::move(groups)));
}

}  // namespace holdfast::tools
