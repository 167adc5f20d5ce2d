#include "tools/holdfast-sim/base/load.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "sim/plan/text.h"

#include "tools/common/build.h"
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

bool binds(const scenarios::PlanFile& file) {
  return file.recording && file.recording->fingerprint && !file.edited &&
         file.recording->core == source_hash(subject_of(file.plan).code_digest());
}

}  // namespace holdfast::tools
