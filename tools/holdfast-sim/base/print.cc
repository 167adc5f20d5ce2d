#include "tools/holdfast-sim/base/print.h"

#include "protocol/link/terminal_text.h"

namespace holdfast::tools {

std::string printable(std::string_view text) {
  const std::string lines = protocol_link::terminal_lines(text);
  std::string out;
  out.reserve(lines.size());
  // GitHub skips white space before a command, also that of Unicode.
  bool is_indentation = true;
  for (std::string_view rest = lines; !rest.empty(); rest.remove_prefix(1)) {
    const auto c = static_cast<unsigned char>(rest.front());
    const bool begins_command = (is_indentation && rest.starts_with("::")) ||
                                rest.starts_with("##[") || rest.starts_with("##vso[");
    if (begins_command) {
      out += fmt::format("\\x{:02x}", c);
    } else {
      out += rest.front();
    }
    is_indentation = c == '\n' || (is_indentation && (c <= ' ' || c >= 0x80));
  }
  return out;
}

std::string printable_line(std::string_view text) {
  return printable(protocol_link::terminal_text(text));
}

}  // namespace holdfast::tools
