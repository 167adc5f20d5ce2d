#include "tools/testing/exec/placeholders.h"

namespace holdfast::exec {
namespace {

// Replaces each placeholder by what `replace` returns for its name.
template <typename Replace>
std::string replaced(std::string_view text, const Replace& replace) {
  std::string result;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::size_t end =
        text[at] == '{' ? text.find_first_not_of("abcdefghijklmnopqrstuvwxyz", at + 1) : at;
    const char before = at == 0 ? ' ' : text[at - 1];
    if (end <= at + 1 || end >= text.size() || text[end] != '}' || before == '$') {
      result += text[at];
    } else if (before == '\\') {
      result.back() = '{';
    } else {
      result += replace(std::string(text.substr(at + 1, end - at - 1)));
      at = end;
    }
  }
  return result;
}

}  // namespace

std::vector<std::string> placeholders_in(std::string_view text) {
  std::vector<std::string> names;
  replaced(text, [&](const std::string& name) { return names.emplace_back(name); });
  return names;
}

std::string filled(std::string_view text, const Values& values) {
  return replaced(text, [&](const std::string& name) {
    return values.contains(name) ? values.at(name) : "{" + name + "}";
  });
}

}  // namespace holdfast::exec
