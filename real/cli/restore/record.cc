#include "real/cli/restore/record.h"

#include <algorithm>
#include <array>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "real/cli/setup/config_text.h"

namespace holdfast::tools {
namespace {

using RecordFields = std::map<std::string, std::string>;

constexpr std::array<std::string_view, 5> kRestoreStages{
    "stage", "swap", "trial", "put back", "commit"};

template <typename Range>
std::string as_words(const Range& range) {
  return fmt::format("{}", fmt::join(range, " "));
}

RecordFields fields_of(const RestoreRecord& record) {
  RecordFields fields{
      {"next", std::string(kRestoreStages.at(static_cast<std::size_t>(record.stage)))},
      {"request", record.request},
      {"source", record.source},
      {"old_cluster", std::to_string(record.old_cluster)},
      {"new_cluster", std::to_string(record.new_cluster)},
      {"backup_cluster", std::to_string(record.backup_cluster)},
      {"old_earlier_ids", as_words(record.old_earlier_ids)},
      {"reported_version", std::to_string(record.reported_version)},
      {"left_out", as_words(record.left_out)},
      {"skipped", as_words(record.skipped)},
      {"advice", record.advice}};
  for (const auto& [name, cluster] : record.machines)
    fields["machines"] += fmt::format("{} {} ", name, cluster);
  for (const auto& [name, seat] : record.seats) {
    fields["members"] += fmt::format("{} {} {} {} {} {} ",
                                     name,
                                     int{seat.id.value},
                                     seat.address.text(),
                                     seat.client_address.text(),
                                     seat.http_address ? seat.http_address->text() : "-",
                                     seat.grpc_address ? seat.grpc_address->text() : "-");
  }
  return fields;
}

std::optional<RestoreRecord> record_in(RecordFields fields) {
  RestoreRecord record{
      .request = fields["request"], .source = fields["source"], .advice = fields["advice"]};
  const auto stage = std::ranges::find(kRestoreStages, fields["next"]) - kRestoreStages.begin();
  record.stage = static_cast<RestoreRecord::Stage>(stage);
  const auto words = [&](const char* key) { return std::istringstream(fields[key]); };
  words("old_cluster") >> record.old_cluster;
  words("new_cluster") >> record.new_cluster;
  words("backup_cluster") >> record.backup_cluster;
  words("reported_version") >> record.reported_version;
  std::string name;
  std::uint64_t number = 0;
  for (auto in = words("old_earlier_ids"); in >> number;)
    record.old_earlier_ids.push_back(number);
  for (auto in = words("left_out"); in >> name;)
    record.left_out.insert(name);
  for (auto in = words("skipped"); in >> name;)
    record.skipped.insert(name);
  for (auto in = words("machines"); in >> name >> number;)
    record.machines[name] = number;
  for (auto in = words("members"); in >> name >> number;) {
    real::Config::Member& seat = record.seats[name];
    seat.id.value = static_cast<std::uint8_t>(number);
    const auto take = [&in](auto& address) {
      std::string word;
      in >> word;
      if (const auto parsed = real::Address::parse(word)) address = *parsed;
    };
    take(seat.address);
    take(seat.client_address);
    take(seat.http_address);
    take(seat.grpc_address);
  }
  if (stage == std::ssize(kRestoreStages) || record.new_cluster == 0 || record.seats.empty())
    return std::nullopt;
  return record;
}

}  // namespace

SetupResult<std::optional<RestoreRecord>> RestoreRecord::of(const ClusterFolder& folder) {
  if (!folder.pending.restore.empty()) {
    if (auto record = record_in(folder.pending.restore)) return record;
    return bad_usage((folder.path / Pending::kFile).string() +
                     ": the table [restore] is incomplete; undo the edit of that file");
  }
  const auto text = read_optional_file(folder.path / kLastRestoreFile);
  if (!text) return tl::unexpected(text.error());
  const auto json = nlohmann::json::parse(text->value_or("{}"), nullptr, false);
  RecordFields fields;
  for (const auto& item : json.items())
    if (item.value().is_string()) fields[item.key()] = item.value().get<std::string>();
  auto last = record_in(fields);
  if (last && last->new_cluster != folder.model().config.cluster) last.reset();
  return last;
}

SetupResult<void> RestoreRecord::save(ClusterFolder& folder) const {
  folder.pending.restore = fields_of(*this);
  return folder.save();
}

SetupResult<void> RestoreRecord::close(ClusterFolder& folder) const {
  if (stage == Stage::kCommit) {
    const std::string text = nlohmann::json(fields_of(*this))
                                 .dump(2, ' ', false, nlohmann::json::error_handler_t::replace);
    if (auto kept = replace_files({{folder.path / kLastRestoreFile, text + "\n"}}); !kept)
      return kept;
  }
  std::error_code ignored;
  std::filesystem::remove(folder.path / kRestoreCopyFile, ignored);
  folder.pending.restore.clear();
  return folder.save();
}

SetupResult<File> RestoreRecord::file_of(const Holder& holder,
                                         const real::Heritage& heritage) const {
  ConfigText text(holder.config);
  if (holder.config.cluster != new_cluster) {
    std::vector<real::Config::Member> members;
    for (const auto& [name, seat] : seats)
      members.push_back(seat);
    std::ranges::sort(members, {}, &real::Config::Member::id);
    text.set("cluster", "id", std::to_string(new_cluster));
    text.set_members(members);
    if (const auto seat = seats.find(holder.name); seat != seats.end()) {
      for (const char* const key : {"address", "client_address", "http_address", "grpc_address"})
        text.set("member", key, "");
      text.set("member", "id", std::to_string(int{seat->second.id.value}));
    }
  }
  const real::Heritage own = holder.is_machine() ? heritage : real::Heritage();
  text.set("cluster", "on_trial", own.is_on_trial ? "true" : "");
  text.set("cluster",
           "earlier_ids",
           own.earlier_ids.empty() ? "" : fmt::format("[{}]", fmt::join(own.earlier_ids, ", ")));
  return text.as_file(holder.config.file);
}

}  // namespace holdfast::tools
