#include "tools/holdfast-sim/farm/shard.h"

#include <filesystem>
#include <functional>

#include <fmt/format.h>

#include "real/program/build.h"

#include "tools/holdfast-sim/base/input.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;
using Error = tl::unexpected<std::string>;

constexpr const char* kSweepSchema = "holdfast-sim/sweep/1";
constexpr const char* kShardSchema = "holdfast-sim/shard/1";
constexpr const char* kCapsules = "capsules";

Json sweep_json(const Sweep& sweep) {
  return {{"core", sweep.core},
          {"scenario", sweep.scenario},
          {"profile", sweep.profile},
          {"arguments", sweep.arguments},
          {"first_seed", std::to_string(sweep.seeds.first)},
          {"seeds", std::to_string(sweep.seeds.count)},
          {"shards", std::to_string(sweep.seeds.shards)}};
}

Sweep sweep_from(const Json& json) {
  return {.core = json.at("core").get<std::string>(),
          .scenario = json.at("scenario").get<std::string>(),
          .profile = json.at("profile").get<std::string>(),
          .arguments = json.at("arguments").get<std::vector<std::string>>(),
          .seeds = {.first = number_from(json.at("first_seed"), 10),
                    .count = number_from(json.at("seeds"), 10),
                    .shards = number_from(json.at("shards"), 10)}};
}

// Returns the path that the file `path` has in `folder`.  The stored directory is not used, because
// the folder with the results may have been moved since.
std::string file_in(const std::string& folder, const std::string& path) {
  return path.empty() ? "" : fmt::format("{}/{}", folder, fs::path(path).filename().string());
}

Json failures_json(const Summary& totals) {
  Json rows = Json::array();
  for (const auto& [what, count] : totals.classes) {
    Json examples = Json::array();
    for (const FailedSeed& failed : totals.failures) {
      if (failed.what != what) continue;
      examples.push_back({{"seed", std::to_string(failed.seed)},
                          {"event", failed.event},
                          {"text", failed.text},
                          {"file", file_in(kCapsules, failed.smallest_file())},
                          {"faults", failed.faults},
                          {"shrunk", !failed.small_file.empty()}});
      if (!failed.story.empty()) examples.back()["story"] = failed.story;
    }
    rows.push_back({{"property", what.name.property},
                    {"kind", what.name.kind},
                    {"event_kind", what.event_kind},
                    {"check", what.name.check},
                    {"exit_code", count.exit_code},
                    {"seeds", count.seeds},
                    {"examples", std::move(examples)}});
    if (!what.name.objection.empty()) rows.back()["objection"] = what.name.objection;
  }
  return rows;
}

void read_failures(const Json& json, Summary& totals) {
  for (const Json& row : json) {
    const FailureClass what{.name = {.kind = row.at("kind").get<std::string>(),
                                     .property = row.at("property").get<std::string>(),
                                     .check = row.at("check").get<std::string>(),
                                     .objection = row.value("objection", "")},
                            .event_kind = row.at("event_kind").get<std::string>()};
    totals.classes[what] = {.exit_code = row.at("exit_code").get<int>(),
                            .seeds = row.at("seeds").get<std::uint64_t>()};
    for (const Json& example : row.at("examples")) {
      FailedSeed& failed = totals.failures.emplace_back();
      failed.seed = number_from(example.at("seed"), 10);
      failed.what = what;
      example.at("event").get_to(failed.event);
      example.at("text").get_to(failed.text);
      example.at("faults").get_to(failed.faults);
      failed.story = example.value("story", "");
      example.at("file").get_to(example.at("shrunk").get<bool>() ? failed.small_file : failed.file);
    }
  }
}

ShardResult shard_from(const Json& json) {
  ShardResult result{.sweep = sweep_from(json.at("sweep")),
                     .shard = number_from(json.at("shard"), 10),
                     .totals = json.at("sums").get<Summary>(),
                     .finished = json.at("finished").get<bool>()};
  read_failures(json.at("failures"), result.totals);
  return result;
}

// Returns why the sweep is impossible, or an empty string.  Its file may be damaged or edited.
std::string contradiction_in(const Sweep& sweep) {
  const Seeds& seeds = sweep.seeds;
  if (seeds.count == 0) return "it has no seeds";
  if (seeds.shards == 0 || seeds.shards > seeds.count) return "it has more shards than seeds";
  return "";
}

std::string contradiction_in(const ShardResult& result) {
  if (std::string problem = contradiction_in(result.sweep); !problem.empty()) return problem;
  if (result.shard >= result.sweep.seeds.shards) return "the sweep has no such shard";
  const Summary& totals = result.totals;
  const std::uint64_t all = range_of(result.sweep, result.shard).count;
  if (totals.passed + totals.failed + totals.undecided != totals.seeds || totals.seeds > all) {
    return "its seeds do not add up";
  }
  if (result.finished && totals.seeds != all) return "it is finished without all its seeds";
  std::uint64_t failed = 0;
  for (const auto& [what, count] : totals.classes)
    failed += count.seeds;
  return failed == totals.failed ? "" : "its failures do not add up";
}

// Reads a JSON file of the given schema, and converts it with `parse`.
template <typename T>
tl::expected<T, std::string> load(const std::string& path,
                                  std::string_view schema,
                                  const std::function<T(const Json&)>& parse) {
  const auto text = read_text(path, kPlanBytesMax);
  if (!text) return Error(text.error());
  const auto damaged = [&](std::string_view what) {
    return Error(fmt::format(
        "'{}' is cut off or damaged ({}); remove it, and the sweep plays that part again",
        path,
        what));
  };
  if (is_nested_too_deep(*text))
    return damaged(fmt::format("it is nested deeper than the limit of {}", kJsonDepthMax));
  try {
    const Json json = Json::parse(*text);
    const auto found = json.at("schema").get<std::string>();
    if (found != schema) {
      return Error(fmt::format(
          "'{}' has schema {}, not {}; use the program that wrote it", path, found, schema));
    }
    T value = parse(json);
    if (const std::string problem = contradiction_in(value); !problem.empty()) {
      return damaged(problem);
    }
    return value;
  } catch (const Json::exception& error) {
    return damaged(error.what());
  }
}

std::string file_name(const Sweep& sweep, std::uint64_t shard) {
  const std::string shards = std::to_string(sweep.seeds.shards);
  return fmt::format("shard-{:0{}}-of-{}", shard, shards.size(), shards);
}

}  // namespace

std::string joined(const std::vector<std::string>& words) {
  std::string text;
  for (const std::string& word : words)
    text += (text.empty() ? "" : " ") + word;
  return text;
}

Sweep make_sweep(const Choice& choice, const Seeds& seeds) {
  return {.core = hex16(source_hash(choice.subject->code_digest())),
          .scenario = std::string(choice.scenario->name),
          .profile = std::string(name_of(choice.profile)),
          .arguments = arguments_of(choice),
          .seeds = {.first = seeds.first, .count = seeds.count, .shards = seeds.shards}};
}

std::string difference_of(const Sweep& a, const Sweep& b) {
  std::string text;
  const auto compare = [&](std::string_view name, const auto& one, const auto& other) {
    if (one == other) return;
    text += fmt::format("{}{} {} instead of {}", text.empty() ? "" : ", ", name, one, other);
  };
  compare("core", a.core, b.core);
  compare("arguments", joined(a.arguments), joined(b.arguments));
  compare("first seed", a.seeds.first, b.seeds.first);
  compare("seeds", a.seeds.count, b.seeds.count);
  compare("shards", a.seeds.shards, b.seeds.shards);
  return text;
}

SeedRange range_of(const Sweep& sweep, std::uint64_t shard) {
  Seeds seeds = sweep.seeds;
  seeds.shard = shard;
  return seeds.all_of_shard();
}

std::string shard_text(const Sweep& sweep, std::uint64_t shard) {
  const SeedRange range = range_of(sweep, shard);
  return fmt::format("shard {}/{} (seeds {} to {})",
                     shard,
                     sweep.seeds.shards,
                     range.first,
                     range.first + (range.count - 1));
}

std::string sweep_path(const std::string& folder) {
  return folder + "/sweep.json";
}

std::string finished_path(const std::string& folder, const Sweep& sweep, std::uint64_t shard) {
  return fmt::format("{}/{}.json", folder, file_name(sweep, shard));
}

std::string part_path(const std::string& folder, const Sweep& sweep, std::uint64_t shard) {
  return fmt::format("{}/{}.part.json", folder, file_name(sweep, shard));
}

std::string plan_files_path(const std::string& folder) {
  return fmt::format("{}/{}", folder, kCapsules);
}

std::string save(const Sweep& sweep) {
  Json json = {{"schema", kSweepSchema}};
  json.update(sweep_json(sweep));
  return json.dump(2) + "\n";
}

std::string save(const ShardResult& result) {
  const Json json = {{"schema", kShardSchema},
                     {"sweep", sweep_json(result.sweep)},
                     {"shard", std::to_string(result.shard)},
                     {"finished", result.finished},
                     {"sums", result.totals},
                     {"failures", failures_json(result.totals)}};
  // Invalid UTF-8 is replaced, because the JSON may hold any output of a crashed process.
  return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

tl::expected<Sweep, std::string> load_sweep(const std::string& path) {
  return load<Sweep>(path, kSweepSchema, sweep_from);
}

tl::expected<ShardResult, std::string> load_shard(const std::string& path) {
  auto result = load<ShardResult>(path, kShardSchema, shard_from);
  if (!result) return result;
  const std::string capsules = plan_files_path(fs::path(path).parent_path().string());
  for (FailedSeed& failed : result->totals.failures) {
    failed.file = file_in(capsules, failed.file);
    failed.small_file = file_in(capsules, failed.small_file);
  }
  return result;
}

}  // namespace holdfast::tools
