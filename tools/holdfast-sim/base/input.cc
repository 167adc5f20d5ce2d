#include "tools/holdfast-sim/base/input.h"

#include <fstream>

#include "real/program/files.h"

namespace holdfast::tools {
namespace {

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

}  // namespace

tl::expected<std::string, std::string> read_text(const std::string& path, std::uint64_t bytes_max) {
  auto text = read_file(path, bytes_max);
  if (text && text->starts_with(kByteOrderMark)) text->erase(0, kByteOrderMark.size());
  return text;
}

bool has_first_line(const std::string& path, std::string_view line) {
  std::string begin(kByteOrderMark.size() + line.size() + 1, '\n');
  std::ifstream(path).read(begin.data(), static_cast<std::streamsize>(begin.size()));
  if (begin.starts_with(kByteOrderMark)) begin.erase(0, kByteOrderMark.size());
  return begin.substr(0, begin.find_first_of(" \t\r\n", line.size())) == line;
}

bool is_nested_too_deep(std::string_view json) {
  int depth = 0;
  bool in_string = false;
  for (std::size_t i = 0; i < json.size() && depth <= kJsonDepthMax; ++i) {
    const char c = json[i];
    if (c == '"') in_string = !in_string;
    if (in_string && c == '\\') ++i;
    if (!in_string && (c == '[' || c == '{')) ++depth;
    if (!in_string && (c == ']' || c == '}')) --depth;
  }
  return depth > kJsonDepthMax;
}

}  // namespace holdfast::tools
