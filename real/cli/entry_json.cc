#include "real/cli/entry_json.h"

#include <cstdio>
#include <span>
#include <string>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "protocol/text/terminal_text.h"

#include "real/cli/status.h"
#include "real/cli/times.h"

namespace holdfast::tools {
namespace {

// The library of JSON would take five times as long as the rest of a read.
void add_printable(std::string& line, std::string_view text) {
  const std::size_t before = line.size();
  line.resize_and_overwrite(before + 2 * text.size(), [&](char* const first, std::size_t) {
    char* next = first + before;
    for (const char c : text) {
      *next = '\\';
      next += c == '"' || c == '\\' ? 1 : 0;
      *next++ = c;
    }
    return next - first;
  });
}

std::string field_of_any_bytes(std::string_view bytes) {
  try {
    return R"("text":)" + nlohmann::json(bytes).dump();
  } catch (const nlohmann::json::type_error&) {
    return fmt::format(R"("hex":"{:02x}")", fmt::join(std::as_bytes(std::span(bytes)), ""));
  }
}

}  // namespace

void print_entry_json(const Output& output,
                      Position position,
                      std::string_view bytes,
                      std::uint64_t time_ms) {
  std::string line;
  line.reserve(2 * bytes.size() + 100);
  line.append(R"({"position":)").append(fmt::format_int(position.value).c_str());
  if (time_ms != 0) line.append(R"(,"time":")").append(time_text(time_ms)).push_back('"');
  if (real::is_printable(bytes)) {
    add_printable(line.append(R"(,"text":")"), bytes);
    line += "\"}\n";
  } else {
    line += "," + json_for(output, field_of_any_bytes(bytes)) + "}\n";
  }
  ::fwrite_unlocked(line.data(), 1, line.size(), stdout);
}

}  // namespace holdfast::tools
