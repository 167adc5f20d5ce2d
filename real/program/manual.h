#pragma once

// Generates the manual pages and shell completions of our programs from their CLI11 definitions.

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <sstream>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

struct Manual {
  // The section of the manual: 1 for user commands, 8 for administration.
  int section = 1;
  // The plain text of the DESCRIPTION section.
  std::string description;
  // The related programs and files for the SEE ALSO section, written like "holdfastd(8)".
  std::string see_also;

  struct Example {
    std::string purpose;
    std::string command;
  };

  std::vector<Example> examples = {};
};

namespace manual_detail {

// Escapes `text`, so that troff takes no part of it for a command.
inline std::string escaped(const std::string& text) {
  std::string out;
  for (const char c : text) {
    if (c == '\\') {
      out += "\\e";
    } else if (c == '-') {
      out += "\\-";
    } else if ((c == '.' || c == '\'') && (out.empty() || out.back() == '\n')) {
      out += "\\&";
      out += c;
    } else {
      out += c;
    }
  }
  return out;
}

inline std::string upper(std::string text) {
  std::transform(text.begin(), text.end(), text.begin(), [](unsigned char c) {
    return static_cast<char>(std::toupper(c));
  });
  return text;
}

// Returns the options that the help shows.  Hidden options have no group.
inline std::vector<const CLI::Option*> options_of(const CLI::App& app, bool positional) {
  std::vector<const CLI::Option*> options;
  for (const CLI::Option* option : app.get_options())
    if (!option->get_group().empty() && option->get_positional() == positional) {
      options.push_back(option);
    }
  return options;
}

inline std::string names_of(const CLI::Option& option) {
  std::string names = option.get_name(false, true);
  for (std::size_t at = 0; (at = names.find(',', at)) != std::string::npos; at += 2)
    names.replace(at, 1, ", ");
  return names;
}

inline bool takes_value(const CLI::Option& option) {
  return option.get_expected_max() > 0 && option.get_items_expected_max() > 0;
}

inline void add_option(std::ostringstream& out, const CLI::Option& option) {
  out << ".TP\n\\fB" << escaped(names_of(option)) << "\\fR";
  if (takes_value(option)) out << " \\fI" << escaped(option.get_type_name()) << "\\fR";
  out << "\n" << escaped(option.get_description());
  if (!option.get_default_str().empty()) {
    out << " (default " << escaped(option.get_default_str()) << ")";
  }
  out << (option.get_required() ? "; required\n" : "\n");
}

inline void add_options(std::ostringstream& out, const CLI::App& app) {
  for (const CLI::Option* option : options_of(app, true)) {
    out << ".TP\n\\fI" << escaped(option->get_name(true)) << "\\fR\n"
        << escaped(option->get_description()) << "\n";
  }
  for (const CLI::Option* option : options_of(app, false))
    add_option(out, *option);
}

// Joins the lines of a footer, which are wrapped for a terminal, into one paragraph.
inline std::string paragraph(const std::string& footer) {
  std::string text = footer;
  std::replace(text.begin(), text.end(), '\n', ' ');
  return escaped(text);
}

inline std::vector<const CLI::App*> commands_of(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App*) { return true; });
}

struct Command {
  // The name includes the groups, as in "member add".
  std::string name;
  const CLI::App* app;
};

// Returns the commands that can be run, which excludes groups of commands.
inline std::vector<Command> runnable(const CLI::App& app) {
  std::vector<Command> all;
  for (const CLI::App* command : commands_of(app)) {
    const std::vector<Command> inner = runnable(*command);
    if (inner.empty()) all.push_back({command->get_name(), command});
    for (const Command& each : inner)
      all.push_back({command->get_name() + " " + each.name, each.app});
  }
  return all;
}

inline std::string words(const std::vector<std::string>& all) {
  std::string text;
  for (const std::string& word : all)
    text += (text.empty() ? "" : " ") + word;
  return text;
}

// Returns the long and short names of the options that `is_wanted` accepts.
template <typename IsWanted>
std::string flags_of(const CLI::App& app, const IsWanted& is_wanted) {
  std::vector<std::string> flags;
  for (const CLI::Option* option : options_of(app, false)) {
    if (!is_wanted(*option)) continue;
    for (const std::string& name : option->get_lnames())
      flags.push_back("--" + name);
    for (const std::string& name : option->get_snames())
      flags.push_back("-" + name);
  }
  return words(flags);
}

inline std::vector<std::string> command_names(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::App* command : commands_of(app))
    names.push_back(command->get_name());
  return names;
}

// A command or a group of commands, with the words that lead to it.
struct Place {
  std::vector<std::string> path;
  const CLI::App* app;
};

// Returns `app` and all its subcommands, the innermost first.
inline std::vector<Place> places_of(const CLI::App& app,
                                    const std::vector<std::string>& path = {}) {
  std::vector<Place> all;
  for (const CLI::App* command : commands_of(app)) {
    std::vector<std::string> longer = path;
    longer.push_back(command->get_name());
    for (Place& place : places_of(*command, longer))
      all.push_back(std::move(place));
  }
  all.push_back({path, &app});
  return all;
}

// Returns a pattern for bash and zsh that matches the words before the cursor, each followed by a
// space.  Flags may stand between a command and its subcommand.
inline std::string pattern_of(const std::vector<std::string>& path) {
  if (path.empty()) return "*";
  std::string direct = "'" + words(path) + " '*";
  if (path.size() == 1) return direct;
  const std::vector<std::string> outer(path.begin(), path.end() - 1);
  return direct + "|'" + words(outer) + " -'*' " + path.back() + " '*";
}

// Puts `text` in single quotes for zsh and fish.  It drops quotes and backslashes, which no hint
// needs.
inline std::string hint(std::string text) {
  std::erase_if(text, [](char c) { return c == '\'' || c == '\\'; });
  std::replace(text.begin(), text.end(), '\n', ' ');
  return "'" + text + "'";
}

// Returns the manual page in the format of man(7).
inline std::string man_page(const CLI::App& app, const Manual& manual) {
  std::ostringstream out;
  const std::string name = app.get_name();
  out << ".TH " << upper(name) << " " << manual.section << " \"\" \"holdfast\"\n"
      << ".SH NAME\n"
      << escaped(name) << " \\- "
      << escaped(app.get_description().substr(app.get_description().find(": ") + 2))
      << "\n.SH SYNOPSIS\n.B " << escaped(name) << "\n";
  const auto commands = commands_of(app);
  out << (commands.empty() ? "[\\fIOPTION\\fR]...\n" : "\\fICOMMAND\\fR [\\fIOPTION\\fR]...\n");
  out << ".SH DESCRIPTION\n" << escaped(manual.description) << "\n.SH OPTIONS\n";
  add_options(out, app);
  if (!commands.empty()) out << ".SH COMMANDS\n";
  for (const auto& [full_name, command] : runnable(app)) {
    out << ".SS " << escaped(full_name) << "\n" << escaped(command->get_description()) << ".\n";
    add_options(out, *command);
    if (!command->get_footer().empty()) out << ".PP\n" << paragraph(command->get_footer()) << "\n";
  }
  if (!app.get_footer().empty()) out << ".SH NOTES\n" << paragraph(app.get_footer()) << "\n";
  if (!manual.examples.empty()) out << ".SH EXAMPLES\n";
  for (const auto& [purpose, command] : manual.examples)
    out << ".PP\n" << escaped(purpose) << "\n.IP\n.EX\n" << escaped(command) << "\n.EE\n";
  out << ".SH SEE ALSO\n" << escaped(manual.see_also) << "\n";
  return out.str();
}

// Returns a bash script that completes subcommands, options, and file names as the values of
// options.
inline std::string bash_completion(const CLI::App& app) {
  const std::string name = app.get_name();
  std::ostringstream out;
  out << "# bash completion of " << name << ", made by " << name << " --print-completion\n_" << name
      << R"(() {
  local IFS=$' \t\n' current=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD - 1]}
  local commands flags with_value
  case "${COMP_WORDS[*]:1:COMP_CWORD-1} " in
)";
  for (const auto& [path, place] : places_of(app)) {
    out << "    " << pattern_of(path) << ")\n      commands='" << words(command_names(*place))
        << "'\n      flags='" << flags_of(*place, [](const CLI::Option&) { return true; })
        << "'\n      with_value='" << flags_of(*place, takes_value) << "' ;;\n";
  }
  // Bash splits --config=FILE into three words.
  out << R"(  esac
  if [[ $current == = ]]; then current= previous==; fi
  if [[ $current == -* ]]; then
    mapfile -t COMPREPLY < <(compgen -W "$flags" -- "$current")
  elif [[ $commands && $previous != = && " $with_value " != *" $previous "* ]]; then
    mapfile -t COMPREPLY < <(compgen -W "$commands" -- "$current")
  else
    compopt -o filenames 2>/dev/null
    mapfile -t COMPREPLY < <(compgen -f -- "$current")
  fi
}
complete -F _)"
      << name << " " << name << "\n";
  return out.str();
}

// The scripts for zsh and fish also show a description of each subcommand and option.
inline std::string zsh_completion(const CLI::App& app) {
  std::ostringstream out;
  out << "#compdef " << app.get_name() << "\nlocal -a subcommands flags with_value\n"
      << "case \"${words[2,CURRENT-1]} \" in\n";
  for (const auto& [path, place] : places_of(app)) {
    out << "  " << pattern_of(path) << ")\n    subcommands=(";
    for (const CLI::App* command : commands_of(*place))
      out << "\n      " << hint(command->get_name() + ":" + command->get_description());
    out << ")\n    flags=(";
    for (const CLI::Option* option : options_of(*place, false)) {
      for (const std::string& name : option->get_lnames())
        out << "\n      " << hint("--" + name + ":" + option->get_description());
    }
    out << ")\n    with_value=(" << flags_of(*place, takes_value) << ") ;;\n";
  }
  out << R"(esac
if [[ $PREFIX == --*=* ]]; then
  compset -P 1 '*='
  _files
elif [[ $PREFIX == -* ]]; then
  _describe flag flags
elif (($#subcommands)) && [[ " $with_value " != *" $words[CURRENT-1] "* ]]; then
  _describe command subcommands
else
  _files
fi
)";
  return out.str();
}

inline std::string fish_completion(const CLI::App& app) {
  std::ostringstream out;
  for (const auto& [path, place] : places_of(app)) {
    std::string condition = "true";
    for (const std::string& word : path)
      condition += "; and __fish_seen_subcommand_from " + word;
    const std::vector<std::string> inner = command_names(*place);
    if (!inner.empty()) condition += "; and not __fish_seen_subcommand_from " + words(inner);
    const std::string head = "complete -c " + app.get_name() + " -n '" + condition + "'";
    for (const CLI::App* command : commands_of(*place))
      out << head << " -f -a " << command->get_name() << " -d " << hint(command->get_description())
          << "\n";
    for (const CLI::Option* option : options_of(*place, false)) {
      for (const std::string& name : option->get_lnames()) {
        out << head << " -l " << name << (takes_value(*option) ? " -r -F" : "") << " -d "
            << hint(option->get_description()) << "\n";
      }
    }
  }
  return out.str();
}

}  // namespace manual_detail

// Adds the hidden options --print-manual, --print-completion (for bash), --print-zsh-completion and
// --print-fish-completion.  Each prints the corresponding text and ends the program.
inline void add_manual(CLI::App& app, const Manual& manual) {
  const auto print = [](const std::string& text) {
    std::fwrite(text.data(), 1, text.size(), stdout);
    throw CLI::Success();
  };
  // Newer versions of CLI11 would first demand the required options.
  app.add_flag_callback("--print-manual",
                        [=, &app] { print(manual_detail::man_page(app, manual)); })
      ->group("")
      ->trigger_on_parse();
  app.add_flag_callback("--print-completion",
                        [=, &app] { print(manual_detail::bash_completion(app)); })
      ->group("")
      ->trigger_on_parse();
  app.add_flag_callback("--print-zsh-completion",
                        [=, &app] { print(manual_detail::zsh_completion(app)); })
      ->group("")
      ->trigger_on_parse();
  app.add_flag_callback("--print-fish-completion",
                        [=, &app] { print(manual_detail::fish_completion(app)); })
      ->group("")
      ->trigger_on_parse();
}

}  // namespace holdfast::tools
