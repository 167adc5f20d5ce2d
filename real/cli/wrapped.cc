#include "real/cli/wrapped.h"

#include <algorithm>

#include "protocol/text/terminal_text.h"

namespace holdfast::tools {

std::string wrapped(std::string_view first, std::string_view words, std::size_t indent) {
  const std::string safe = real::terminal_text(words);
  std::string_view text = safe;
  constexpr std::size_t kWrappedColumns = 80;
  std::string out(first);
  std::size_t column = first.size();
  for (bool is_first = true; !text.empty(); is_first = false) {
    // A command in backticks stays on one line, so that it can be pasted.
    const std::size_t quote = text.starts_with('`') ? text.find('`', 1) : std::string_view::npos;
    const std::string_view word =
        text.substr(0, text.find(' ', quote == std::string_view::npos ? 0 : quote));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    if (!is_first) {
      const bool fits = column + 1 + word.size() <= kWrappedColumns;
      out += fits ? " " : "\n" + std::string(indent, ' ');
      column = fits ? column + 1 : indent;
    }
    out += word;
    column += word.size();
  }
  return out + "\n";
}

}  // namespace holdfast::tools
