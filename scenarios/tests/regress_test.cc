// Every bug that the simulator has found in our own code must stay fixed: each plan file in
// scenarios/regress/ must play without a violation.  A file's first lines describe its bug.  If
// its faults exceed the promises, a line "# Undecided: " has the reason that the run must give.

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "scenarios/plan/plan_file.h"
#include "scenarios/run.h"

namespace holdfast::scenarios {
namespace {

std::vector<std::filesystem::path> decision_files() {
  std::vector<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator(HOLDFAST_REGRESS_DIR)) {
    if (entry.path().extension() == ".plan") files.push_back(entry.path());
  }
  std::sort(files.begin(), files.end());
  return files;
}

class Regress : public testing::TestWithParam<std::filesystem::path> {};

TEST_P(Regress, StaysFixed) {
  std::ifstream in(GetParam());
  std::ostringstream text;
  text << in.rdbuf();
  const auto file = parse_plan_file(text.str());
  ASSERT_TRUE(file.has_value()) << file.error();
  StackPool stacks;
  const RunResult result = run(file->plan, stacks);
  for (const properties::Violation& violation : result.violations) {
    ADD_FAILURE() << violation.describe();
  }
  const auto mentions = [&](const std::string& part) {
    return text.str().find(part) != std::string::npos;
  };
  if (mentions("# Undecided: ")) {
    EXPECT_EQ(result.outcome, RunOutcome::kUndecided);
    EXPECT_TRUE(mentions("# Undecided: " + result.note + "\n")) << result.note;
  } else {
    EXPECT_EQ(result.outcome, RunOutcome::kPassed) << result.note;
  }
}

INSTANTIATE_TEST_SUITE_P(Bugs, Regress, testing::ValuesIn(decision_files()), [](const auto& test) {
  std::string name = test.param.stem().string();
  std::replace(name.begin(), name.end(), '-', '_');
  return name;
});

}  // namespace
}  // namespace holdfast::scenarios
