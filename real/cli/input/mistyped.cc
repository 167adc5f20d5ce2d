#include "real/cli/input/mistyped.h"

#include <algorithm>
#include <numeric>
#include <vector>

namespace holdfast::tools {
namespace {

// Returns the edit distance: the number of letters that must be added, removed or replaced.
std::size_t distance(const std::string& from, const std::string& to) {
  std::vector<std::size_t> row(to.size() + 1);
  std::iota(row.begin(), row.end(), 0);
  for (const char letter : from) {
    std::size_t diagonal = row[0]++;
    for (std::size_t i = 1; i < row.size(); ++i) {
      const std::size_t replaced = diagonal + (letter == to[i - 1] ? 0 : 1);
      diagonal = row[i];
      row[i] = std::min({replaced, row[i] + 1, row[i - 1] + 1});
    }
  }
  return row.back();
}

std::vector<std::string> words_of(const CLI::App& app) {
  std::vector<std::string> words;
  for (const CLI::App* command : app.get_subcommands([](const CLI::App*) { return true; }))
    words.push_back(command->get_name());
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_group().empty()) continue;
    for (const std::string& name : option->get_lnames())
      words.push_back("--" + name);
  }
  return words;
}

// Returns the word that is closest to `typed`, or "" if no word is close.
std::string nearest(const std::string& typed, const std::vector<std::string>& words) {
  std::string best;
  std::size_t least = std::min<std::size_t>(3, (typed.size() + 1) / 2);
  for (const std::string& word : words) {
    const bool is_beginning = typed.size() >= 4 && word.starts_with(typed);
    const std::size_t edits = is_beginning ? 1 : distance(typed, word);
    if (edits >= least || word == typed) continue;
    least = edits;
    best = word;
  }
  return best;
}

}  // namespace

std::string mistyped_text(const CLI::App& app) {
  const CLI::App* command = &app;
  std::string line = app.get_name();
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    line += " " + command->get_name();
  }
  const std::vector<std::string> unknown = app.remaining(true);
  if (unknown.empty()) return "";
  const std::string typed = unknown.front().substr(0, unknown.front().find('='));
  const bool has_commands = !command->get_subcommands([](const CLI::App*) { return true; }).empty();
  // There is no suggestion for a surplus argument, or for a valid flag in the wrong place.
  const std::vector<std::string> words = words_of(*command);
  if (typed == "--" || (!has_commands && !typed.starts_with("--")) ||
      std::ranges::count(words, typed) > 0)
    return "";
  const std::string meant = nearest(typed, words);
  return std::string(has_commands ? "there is no command or flag '" : "there is no flag '") +
         typed + "'; " +
         (meant.empty() ? line + " --help lists them" : "did you mean '" + meant + "'?");
}

}  // namespace holdfast::tools
