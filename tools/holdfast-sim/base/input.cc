#include "tools/holdfast-sim/base/input.h"

#include <fstream>
#include <stdexcept>
#include <tuple>

#include <nlohmann/json.hpp>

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

// The callback keeps no value.  A parser that has a callback and keeps the values needs quadratic
// time for an array of objects, so the caller parses again, without one.
bool is_nested_too_deep(std::string_view json) {
  using Event = nlohmann::json::parse_event_t;
  const auto limit = [](int depth, Event event, nlohmann::json& /*value*/) {
    if (depth >= kJsonDepthMax && (event == Event::object_start || event == Event::array_start))
      throw std::length_error("nested too deep");
    return false;
  };
  try {
    std::ignore = nlohmann::json::parse(json, limit, false);
    return false;
  } catch (const std::length_error&) {
    return true;
  }
}

}  // namespace holdfast::tools
