#include "tools/holdfast-sim/base/load.h"

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <system_error>

#include <fmt/format.h>

#include "real/program/build.h"
#include "sim/plan/text.h"

#include "scenarios/log_subject.h"
#include "tools/holdfast-sim/base/input.h"

namespace holdfast::tools {

using LoadError = tl::unexpected<std::string>;

tl::expected<scenarios::PlanFile, std::string> load_run(const std::string& what,
                                                        const Choice& choice) {
  if (const auto seed = sim::parse_unsigned(what)) {
    auto plan = plan_of(choice, *seed);
    if (!plan) return LoadError(plan.error());
    scenarios::PlanFile file;
    file.plan = std::move(*plan);
    return file;
  }
  std::error_code ignored;
  if (!std::filesystem::exists(what, ignored)) {
    return LoadError("'" + what + "' is neither a seed (a number) nor a file");
  }
  if (!choice.settings.empty()) {
    fmt::print(stderr,
               "warning: --set changes only a seed, not the plan file '{}'; edit that file\n",
               what);
  }
  return load_plan_file(what, choice.subjects);
}

tl::expected<scenarios::PlanFile, std::string> load_plan_file(const std::string& path,
                                                              scenarios::Subjects subjects) {
  const auto text = read_text(path, kPlanBytesMax);
  if (!text) return LoadError(text.error());
  auto file = scenarios::parse_plan_file(*text, subjects);
  const auto core = scenarios::recorded_core(*text);
  const std::uint64_t digest = subjects.empty() ? 0 : subjects.front()->code_digest();
  if (!file && core && *core != source_hash(digest))
    file = scenarios::parse_foreign_plan_file(*text, subjects);
  if (!file) return LoadError(path + ": " + file.error());
  return file;
}

tl::expected<std::vector<std::string>, std::string> list_files(const std::string& folder,
                                                               std::string_view begin,
                                                               std::string_view end) {
  std::error_code problem;
  std::vector<std::string> paths;
  std::filesystem::directory_iterator entries(folder, problem);
  for (; !problem && entries != std::filesystem::directory_iterator(); entries.increment(problem)) {
    const std::string name = entries->path().filename().string();
    if (name.starts_with(begin) && name.ends_with(end)) paths.push_back(entries->path().string());
  }
  if (problem) {
    return LoadError("cannot list the folder '" + folder + "': " + problem.message() +
                     "; make it, or name another");
  }
  std::sort(paths.begin(), paths.end());
  return paths;
}

std::string undecided_comment(const SeedRecord& record) {
  return "# Undecided: " + record.note.substr(0, record.note.find('\n')) + "\n";
}

bool is_unexpectedly_undecided(const std::string& what, const SeedRecord& record) {
  if (record.failed() || record.figures.outcome != scenarios::RunOutcome::kUndecided) return false;
  if (std::error_code ignored; !std::filesystem::is_regular_file(what, ignored)) return true;
  const std::string text = read_text(what, kPlanBytesMax).value_or("");
  return text.find(undecided_comment(record)) == std::string::npos;
}

std::vector<std::string> changed_files(const scenarios::Recording& recorded,
                                       const SeedRecord& record) {
  std::vector<std::string> paths;
  std::istringstream lines(recorded.real_files);
  for (std::string hash, path; lines >> hash >> path;) {
    const auto has = [&](const std::string& text) {
      return record.real_files.find(fmt::format("{} {}\n", text, path)) != std::string::npos;
    };
    if (has("") && !has(hash)) paths.push_back(path);
  }
  return paths;
}

std::string divergence_from(const scenarios::PlanFile& file,
                            const std::string& path,
                            const SeedRecord& record) {
  const scenarios::Subject& subject = subject_of(file.plan);
  const auto& recorded = file.recording;
  if (!recorded || !recorded->fingerprint || *recorded->fingerprint == record.figures.fingerprint)
    return "";
  if (file.edited || recorded->core != source_hash(subject.code_digest())) return "";
  if (subject.has_user_code() && !record.failed()) return "";
  if (!changed_files(*recorded, record).empty()) return "";
  return fmt::format("{} says fingerprint {}, this run has {}{}",
                     path,
                     hex16(*recorded->fingerprint),
                     hex16(record.figures.fingerprint),
                     subject.has_user_code() ? "; if a library of the system or the environment "
                                               "has changed since, delete the file's line "
                                               "recorded.fingerprint"
                                             : "");
}

}  // namespace holdfast::tools
