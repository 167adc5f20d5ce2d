#include "real/cli/setup/pending.h"

#include <algorithm>
#include <array>
#include <sstream>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "real/cli/setup/config_text.h"
#include "real/config/changed_keys.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;

// In the order of Pending::Stage.
constexpr std::array kStageNames{"none",
                                 "trust both",
                                 "sign clients",
                                 "await clients",
                                 "sign machines",
                                 "drop old",
                                 "put in force"};

std::string toml_list(const std::set<std::string>& texts) {
  std::vector<std::string> quoted;
  std::ranges::transform(texts, std::back_inserter(quoted), toml_text);
  return fmt::format("[{}]", fmt::join(quoted, ", "));
}

template <typename Table, typename Spell>
std::string toml_table(const char* name, const Table& table, const Spell& spell) {
  std::string text = table.empty() ? "" : fmt::format("\n[{}]\n", name);
  for (const auto& [key, value] : table)
    text += fmt::format("{} = {}\n", toml_text(key), spell(value));
  return text;
}

// Returns false for an unknown key, or a value of the wrong type.
bool take_pending(Pending& pending, const std::string& name, const nlohmann::json& value) {
  const std::string table = name.substr(0, name.find('.'));
  const std::string key = name.substr(std::min(name.size(), table.size() + 1));
  const auto is_text = [](const nlohmann::json& one) { return one.is_string(); };
  const bool is_list = value.is_array() && std::all_of(value.begin(), value.end(), is_text);
  const std::string text = value.is_string() ? value.get<std::string>() : "";
  const auto stage = std::ranges::find(kStageNames, text);
  if (name == "first_start" && value.is_boolean()) {
    pending.first_start = value.get<bool>();
  } else if (name == "leaving" && is_list) {
    pending.leaving = value.get<std::set<std::string>>();
  } else if (name == "authority" && stage != kStageNames.end()) {
    pending.authority = static_cast<Pending::Stage>(stage - kStageNames.begin());
  } else if (table == "joining" && value.is_number_unsigned() && value <= 255) {
    pending.joining[key] = value.get<unsigned>();
  } else if (table == "roles" && is_list) {
    pending.roles[key] = value.get<std::set<std::string>>();
  } else if (table == "revoke" && value.is_string()) {
    pending.revoke[key] = text;
  } else if (table == "restore" && value.is_string()) {
    pending.restore[key] = text;
  } else {
    return false;
  }
  return true;
}

// Returns the files in which release 0.4.0 noted what was still to do.
std::vector<fs::path> old_marks_in(const fs::path& folder) {
  std::vector<fs::path> marks;
  std::error_code error, ignored;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    for (const char* const name : {".to-prepare", ".prepared", ".replaced-keys"})
      if (fs::exists(at->path() / name, ignored)) marks.push_back(at->path() / name);
  }
  for (const char* const name : {".steps", ".restore"})
    if (fs::exists(folder / name, ignored)) marks.push_back(folder / name);
  return marks;
}

SetupResult<Pending> pending_by_old_marks(const fs::path& folder) {
  Pending pending;
  for (const fs::path& mark : old_marks_in(folder)) {
    if (mark.filename() == ".to-prepare") pending.first_start = true;
    // The members of a restored cluster begin with a backup, and never with an empty log.
    if (mark.filename() == ".restore") pending.first_start = false;
    if (mark.filename() != ".replaced-keys") continue;
    const auto keys = read_optional_file(mark);
    if (!keys) return tl::unexpected(keys.error());
    std::istringstream lines(keys->value_or(""));
    for (std::string key; lines >> key;)
      pending.revoke[key] = mark.parent_path().filename();
  }
  return pending;
}

}  // namespace

SetupResult<Pending> Pending::read(const fs::path& folder) {
  const fs::path file = folder / kFile;
  if (std::error_code ignored; !fs::exists(file, ignored)) return pending_by_old_marks(folder);
  const auto content = read_setup_file(file);
  if (!content) return tl::unexpected(content.error());
  const auto values = real::values_by_key(*content);
  const auto damaged = [&](const std::string& why) {
    return bad_usage(file.string() + ": " + why + "; undo your edit, or put back a copy");
  };
  if (values.empty()) return damaged("is empty, or not TOML");
  Pending pending;
  for (const auto& [name, value] : values) {
    if (!take_pending(pending, name, nlohmann::json::parse(value, nullptr, false)))
      return damaged(name + " is unknown, or has a wrong value");
  }
  return pending;
}

std::string Pending::text() const {
  std::string all = "# What is still to do in this cluster.  The commands keep this file.\n";
  if (first_start) all += "first_start = true\n";
  if (!leaving.empty()) all += "leaving = " + toml_list(leaving) + "\n";
  if (authority != Stage::kNone)
    all += fmt::format("authority = \"{}\"\n", kStageNames[static_cast<std::size_t>(authority)]);
  return all + toml_table("joining", joining, std::identity()) +
         toml_table("roles", roles, toml_list) + toml_table("revoke", revoke, toml_text) +
         toml_table("restore", restore, toml_text);
}

SetupResult<void> Pending::write(const fs::path& folder) const {
  const bool is_done = *this == Pending();
  if (!is_done) {
    if (auto written = replace_files({{folder / kFile, text()}}); !written) return written;
  }
  std::vector<fs::path> needless = old_marks_in(folder);
  if (is_done) needless.push_back(folder / kFile);
  return remove_files(needless);
}

}  // namespace holdfast::tools
