#include "tools/holdfast-sim/base/print.h"

#include "protocol/text/terminal_text.h"

namespace holdfast::tools {

std::string printable(std::string_view text) {
  const std::string lines = protocol_text::terminal_lines(text);
  std::string out;
  out.reserve(lines.size());
  // GitHub Actions executes an output line that begins with "::" as a command, even after white
  // space.  Any non-ASCII byte may be Unicode white space, so it counts as indentation.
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
  return printable(protocol_text::terminal_text(text));
}

std::string xml_escaped(std::string_view text) {
  std::string valid = protocol_text::terminal_lines(text);
  // XML forbids the characters U+FFFE and U+FFFF.
  for (const unsigned last : {0xbeu, 0xbfu}) {
    const std::string refused{'\xef', '\xbf', static_cast<char>(last)};
    for (std::size_t at = 0; (at = valid.find(refused, at)) != std::string::npos;)
      valid.replace(at, refused.size(), fmt::format("\\xef\\xbf\\x{:02x}", last));
  }
  std::string out;
  for (const char c : valid) {
    switch (c) {
      case '&':
        out += "&amp;";
        break;
      case '<':
        out += "&lt;";
        break;
      case '>':
        out += "&gt;";
        break;
      case '"':
        out += "&quot;";
        break;
      case '\n':
        out += "&#10;";
        break;
      case '\t':
        out += "&#9;";
        break;
      default:
        out += c;
    }
  }
  return out;
}

}  // namespace holdfast::tools
