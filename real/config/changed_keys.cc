#include "real/config/changed_keys.h"

#include <sstream>

#include "protocol/env/hash.h"

#include "real/client/config_reader.h"
#include "real/client/toml.h"

namespace holdfast::real {
namespace {

void add_values(const toml::table& table,
                const std::string& prefix,
                std::map<std::string, std::string>& values) {
  for (const auto& [key, value] : table) {
    const std::string name = prefix + std::string(key.str());
    if (const toml::table* const inner = value.as_table()) {
      add_values(*inner, name + ".", values);
      continue;
    }
    // Values are formatted as JSON, because it has only one spelling for each value, so equal
    // values give equal texts.  For strings, numbers and lists of them, the result is valid TOML
    // too.
    std::ostringstream text;
    text << toml::json_formatter(value, toml::format_flags::allow_unicode_strings);
    values[name] = text.str();
  }
}

}  // namespace

bool is_pem_key(std::string_view key) {
  return key == "tls.certificate" || key == "tls.key" || key == "tls.authority" ||
         key == "tls.client_authority";
}

std::string without_pem_texts(const std::string& text) {
  toml::table root = parse_toml(text, "").value_or(toml::table());
  // Rewriting the file also drops its comments, which may hold an earlier key.
  bool has_pem = text.find("-----BEGIN") != std::string::npos;
  for (const char* const key : {"certificate", "key", "authority", "client_authority"}) {
    auto* const value = root["tls"][key].as_string();
    if (value == nullptr || pem_blocks_in(value->get()).empty()) continue;
    value->get() = "left out";
    has_pem = true;
  }
  if (!has_pem) return text;
  std::ostringstream out;
  out << root << '\n';
  return out.str();
}

std::string part_for_clients(const std::string& text) {
  const toml::table root = parse_toml(text, "").value_or(toml::table());
  toml::table cluster;
  for (const char* const key : {"id", "name", "log", "preference", "seeds"})
    if (const toml::node* const value = root["cluster"][key].node()) cluster.insert(key, *value);
  toml::table part{{"cluster", std::move(cluster)}};
  if (const auto mode = root["tls"]["mode"].value_or(std::string("off")); mode != "off")
    part.insert("tls", toml::table{{"mode", mode}});
  std::ostringstream out;
  out << toml::toml_formatter(part, toml::format_flags::allow_unicode_strings) << "\n\n";
  return out.str();
}

std::vector<std::string> toml_lines(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    std::size_t end = 0;
    while ((end = text.find_first_of("\n#\"'", end)) != std::string_view::npos && text[end] != '\n')
      end = end_of_quoted(text, end);
    lines.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(lines.back().size() + 1, text.size()));
  }
  return lines;
}

std::map<std::string, std::string> values_by_key(std::string_view text) {
  std::map<std::string, std::string> values;
  add_values(parse_toml(text, "").value_or(toml::table()), "", values);
  return values;
}

bool is_reloaded(const std::string& key) {
  return key == "log.level" || key == "cluster.earlier_ids" || key == "cluster.on_trial" ||
         is_pem_key(key) || key.starts_with("roles.");
}

std::vector<std::string> changed_keys(std::string_view before, std::string_view after) {
  return differing_keys(values_by_key(before), values_by_key(after));
}

std::map<std::string, std::uint64_t> hashes_by_key(std::string_view text) {
  std::map<std::string, std::uint64_t> hashes;
  for (const auto& [key, value] : values_by_key(text))
    if (!is_pem_key(key)) hashes[key] = hash_bytes(value);
  return hashes;
}

}  // namespace holdfast::real
