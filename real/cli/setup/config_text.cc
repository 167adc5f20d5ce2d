#include "real/cli/setup/config_text.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "real/config/changed_keys.h"

namespace holdfast::tools {
namespace {

// Returns `line` without its comment, quotes, white space and byte order mark.
std::string bare_line(const std::string& line) {
  std::string bare = line.substr(0, line.find('#'));
  std::erase_if(bare, [](unsigned char c) { return c <= ' ' || c > '~' || c == '"' || c == '\''; });
  return bare;
}

bool is_table_header(const std::string& line) {
  return bare_line(line).starts_with('[');
}

// Returns the keys of [tls] that the configuration has, with their texts.  The private key comes
// first, so that the old certificate still names the old key if a command is killed between them.
std::vector<std::pair<std::string, real::Pem>> pems_named_in(const real::Config& config) {
  if (!config.tls) return {};
  const real::TlsPems& pems = config.tls->pems;
  std::vector<std::pair<std::string, real::Pem>> all{
      {"key", pems.key}, {"certificate", pems.certificate}, {"authority", pems.authority}};
  if (ConfigText(config).has("tls", "client_authority"))
    all.emplace_back("client_authority", pems.client_authority);
  return all;
}

}  // namespace

std::string toml_text(const std::string& text) {
  using Json = nlohmann::ordered_json;
  return Json(text).dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string address_lines(const real::Config::Member& machine) {
  const auto line = [](const std::string& key, const std::optional<real::Address>& address) {
    return address ? key + " = " + toml_text(address->text()) + "\n" : "";
  };
  return line("address", machine.address) + line("client_address", machine.client_address) +
         line("http_address", machine.http_address) + line("grpc_address", machine.grpc_address);
}

SetupResult<std::vector<real::Config::Member>> members_in(
    const real::ListOfMembers& list, const std::vector<real::Config::Member>& known) {
  std::vector<real::Config::Member> members;
  for (const real::ListedClient& listed : list.members) {
    const auto old = std::ranges::find(known, listed.id, &real::Config::Member::id);
    real::Config::Member member = old == known.end() ? real::Config::Member() : *old;
    member.id = listed.id;
    const auto take = [](const std::string& text, auto& address) {
      if (const auto parsed = real::Address::parse(text)) address = *parsed;
    };
    take(listed.address, member.address);
    take(listed.client_address, member.client_address);
    // No command changes these two in the list, so the file knows better.
    const bool has_moved = old == known.end() || old->address != member.address;
    if (has_moved || !member.http_address) take(listed.http_address, member.http_address);
    if (has_moved || !member.grpc_address) take(listed.grpc_address, member.grpc_address);
    if (member.address.port == 0 || member.client_address.port == 0) {
      return bad_usage(fmt::format(
          "member {} is listed without a valid address; correct that with `holdfast member move`",
          listed.id.value));
    }
    members.push_back(std::move(member));
  }
  return members;
}

ConfigText::ConfigText(const real::Config& config, std::string_view text)
    : config_(config),
      lines_(real::toml_lines(text)) {}

ConfigText::Line ConfigText::header_of(std::string_view table) {
  return std::ranges::find_if(lines_, [&](const std::string& line) {
    const std::string bare = bare_line(line);
    return bare == fmt::format("[{}]", table) || bare == fmt::format("[[{}]]", table);
  });
}

ConfigText::Line ConfigText::line_of(std::string_view table, std::string_view key) {
  Line line = header_of(table);
  if (line == lines_.end()) missing_ = table;
  while (line != lines_.end() && ++line != lines_.end() && !is_table_header(*line))
    if (bare_line(*line).starts_with(fmt::format("{}=", key))) return line;
  return lines_.end();
}

std::optional<std::string> ConfigText::get(std::string_view table, std::string_view key) const {
  auto values = real::values_by_key(fmt::format("{}\n", fmt::join(lines_, "\n")));
  const auto value =
      nlohmann::json::parse(values[fmt::format("{}.{}", table, key)], nullptr, false);
  return value.is_string() ? std::optional(value.get<std::string>()) : std::nullopt;
}

void ConfigText::set_pem(std::string_view key, std::string_view pem) {
  add("tls", key, "'''\n" + real::pem_blocks_in(pem) + "'''");
}

void ConfigText::set(std::string_view table, std::string_view key, const std::string& value) {
  Line line = line_of(table, key);
  if (!missing_.empty()) return;
  if (line == lines_.end()) {
    line = header_of(table) + 1;
  } else {
    Line last = line;
    const bool is_list = bare_line(*line).starts_with(fmt::format("{}=[", key));
    while (is_list && !bare_line(*last).ends_with(']') && last + 1 != lines_.end())
      ++last;
    line = lines_.erase(line, last + 1);
  }
  if (!value.empty()) lines_.insert(line, fmt::format("{} = {}", key, value));
}

void ConfigText::add(std::string_view table, std::string_view key, const std::string& value) {
  if (header_of(table) == lines_.end())
    lines_.insert(lines_.end(), {"", fmt::format("[{}]", table)});
  set(table, key, value);
}

void ConfigText::replace_tables(std::string_view table, const std::string& text) {
  const auto place = header_of(table) - lines_.begin();
  for (Line first = header_of(table); first != lines_.end(); first = header_of(table)) {
    Line end = std::find_if(first + 1, lines_.end(), is_table_header);
    // A comment directly above the next header belongs to the next table, so it stays.
    while ((end - 1)->starts_with('#'))
      --end;
    lines_.erase(first, end);
  }
  const std::vector<std::string> added = real::toml_lines(text);
  lines_.insert(lines_.begin() + place, added.begin(), added.end());
}

void ConfigText::set_members(const std::vector<real::Config::Member>& members) {
  std::string text;
  for (const real::Config::Member& member : members)
    text += fmt::format("[[members]]\nid = {}\n{}\n", member.id.value, address_lines(member));
  replace_tables("members", text);
  std::vector<int> preferred;
  for (const NodeId id : config_.node.preference)
    if (std::ranges::count(members, id, &real::Config::Member::id) != 0)
      preferred.push_back(id.value);
  if (preferred.size() != config_.node.preference.size())
    set("cluster", "preference", fmt::format("[{}]", fmt::join(preferred, ", ")));
}

SetupResult<File> ConfigText::as_file(const std::filesystem::path& path) const {
  if (!missing_.empty()) {
    return bad_usage(
        fmt::format("{0}: write the keys of {1} under a line [{1}]; nothing was written",
                    config_.file,
                    missing_));
  }
  std::string text = fmt::format("{}\n", fmt::join(lines_, "\n"));
  while (text.ends_with("\n\n"))
    text.pop_back();
  const auto parsed = real::parse_config(text, path);
  if (parsed) return File{path, std::move(text), parsed->tls && parsed->tls->pems.key.is_inside()};
  return bad_usage("nothing was written, because the result would be invalid: " +
                   parsed.error().front().to_text());
}

PemTexts pem_texts_of(const real::Config& config) {
  PemTexts texts;
  for (const auto& [key, pem] : pems_named_in(config))
    texts[key] = pem.read().value_or("");
  return texts;
}

SetupResult<void> write_pem_texts(const real::Config& config, const PemTexts& texts) {
  ConfigText text(config);
  std::vector<File> files;
  bool changes_inside = false;
  for (const auto& [key, pem] : pems_named_in(config)) {
    const std::string& wanted = texts.at(key);
    // An empty text is one that could not be read, and must not replace the file.
    if (wanted.empty() || wanted == pem.read().value_or("")) continue;
    changes_inside |= pem.is_inside();
    if (pem.is_inside()) {
      text.set_pem(key, wanted);
    } else if (std::ranges::count(files, std::filesystem::path(pem.file()), &File::path) == 0) {
      files.push_back({pem.file(), wanted, key == "key"});
    }
  }
  if (changes_inside) {
    const auto file = text.as_file(config.file);
    if (!file) return tl::unexpected(file.error());
    files.push_back(*file);
  }
  return replace_files(files);
}

SetupResult<std::vector<File>> files_of_holder(ConfigText text,
                                               const std::filesystem::path& path,
                                               const PemTexts& pems,
                                               PemForm form) {
  const std::string& cluster = text.original().cluster_name;
  const std::string stem = path.stem();
  std::vector<File> files;
  // A new key goes to the top of its table, so they end up in the opposite order.
  for (const auto& [key, name] : {std::pair("client_authority", cluster + "-clients.pem"),
                                  std::pair("authority", cluster + "-members.pem"),
                                  std::pair("key", stem + ".key"),
                                  std::pair("certificate", stem + ".pem")}) {
    if (!pems.contains(key)) {
      if (!pems.empty()) text.add("tls", key, "");
    } else if (form == PemForm::kInside) {
      text.set_pem(key, pems.at(key));
    } else {
      text.add("tls", key, toml_text(name));
      files.push_back({path.parent_path() / name, pems.at(key), name.ends_with(".key")});
    }
  }
  return text.as_file(path).map([&](const File& file) {
    files.push_back(file);
    return files;
  });
}

SetupResult<File> with_pem_inside(const real::Config& config, const std::filesystem::path& path) {
  ConfigText text(config);
  for (const auto& [key, pem] : pems_named_in(config)) {
    const auto read = pem.read();
    if (!read) return bad_usage(pem.name() + ": cannot be read: " + read.error());
    if (real::pem_blocks_in(*read).empty()) return bad_usage(pem.name() + ": holds no PEM text");
    text.set_pem(key, *read);
  }
  return text.as_file(path);
}

}  // namespace holdfast::tools
