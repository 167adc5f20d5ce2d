#pragma once

// Generates the manual pages and shell completions of our programs from their CLI11 definitions.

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

// Returns the manual page in the format of man(7).
std::string man_page(const CLI::App& app, const Manual& manual);

// Returns a bash script that completes subcommands, options, and file names as the values of
// options.
std::string bash_completion(const CLI::App& app);

// These two return completion scripts for zsh and fish, which also show a description of each
// subcommand and option.
std::string zsh_completion(const CLI::App& app);
std::string fish_completion(const CLI::App& app);

// Adds the hidden options --print-manual, --print-completion (for bash), --print-zsh-completion and
// --print-fish-completion.  Each prints the corresponding text and ends the program.
void add_manual(CLI::App& app, const Manual& manual);

}  // namespace holdfast::tools
