#include "protocol/link/lossy_lines.h"

namespace holdfast::protocol_link {

void LossyLogWriter::write(LogOutput& out, std::string_view line, const Note& note) {
  if (lost_ > 0 && try_write(out, note(lost_))) lost_ = 0;
  if (lost_ > 0 || !try_write(out, line)) ++lost_;
}

bool LossyLogWriter::try_write(LogOutput& out, std::string_view line) {
  std::string rest(is_cut_ ? "\n" : "");
  rest.append(line);
  for (std::size_t at = 0; at < rest.size(); at += LogOutput::kPartBytes) {
    if (!out.has_room()) return false;
    const std::string_view part = std::string_view(rest).substr(at, LogOutput::kPartBytes);
    out.write(part);
    is_cut_ = at + part.size() < rest.size();
  }
  return true;
}

}  // namespace holdfast::protocol_link
