// The main() of the programs that unit tests share (tools/cmake/UnitTests.cmake).  Under the name
// of a test, a program runs only the cases of that test's sources.  Under any other name it runs
// all of its cases.  --gtest_filter chooses among these.

#include <cstdlib>
#include <fstream>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace {

// A Source is a line of entries.tsv, which CMake writes: a test's name, the program that contains
// the test, and one of its source files.
struct Source {
  std::string test;
  std::string program;
  std::string path;
};

[[noreturn]] void fail(const std::string& why) {
  std::cerr << "error: " << why << "\n";
  std::exit(EXIT_FAILURE);
}

// Returns the sources of the program that `test` is a part of, or none if no test has this name.
std::vector<Source> sources_beside(std::string_view test) {
  std::ifstream file(HOLDFAST_TEST_ENTRIES);
  if (!file) fail("cannot read " HOLDFAST_TEST_ENTRIES "; run CMake again, which writes it");
  std::vector<Source> sources;
  std::string program;
  for (Source line; std::getline(file, line.test, '\t') && std::getline(file, line.program, '\t') &&
                    std::getline(file, line.path);) {
    if (line.test == test) program = line.program;
    sources.push_back(line);
  }
  std::erase_if(sources, [&](const Source& source) { return source.program != program; });
  return sources;
}

std::string name_of(const testing::TestInfo& info) {
  return std::string(info.test_suite_name()) + "." + info.name();
}

std::string test_of(const testing::TestInfo& info, const std::vector<Source>& sources) {
  const std::string file = std::string("/") + info.file();
  std::vector<std::string> tests;
  for (const Source& source : sources) {
    if (file.ends_with("/" + source.path)) tests.push_back(source.test);
  }
  if (tests.size() != 1) {
    fail(name_of(info) + " belongs to " + std::to_string(tests.size()) + " tests; list " +
         info.file() + " in the SOURCES of one holdfast_test() of " + sources.front().program);
  }
  return tests.front();
}

// Returns `filter`, extended to exclude the cases of all tests except `test`.
std::string narrowed(std::string filter, std::string_view test) {
  const std::vector<Source> sources = sources_beside(test);
  if (sources.empty()) return filter;
  if (filter.find('-') == std::string::npos) filter += '-';
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *all.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const testing::TestInfo& info = *suite.GetTestInfo(j);
      if (test_of(info, sources) != test) filter += ":" + name_of(info);
    }
  }
  return filter;
}

// This listener runs after GoogleTest has chosen the cases, and before it has printed anything.
class ChoiceListener : public testing::EmptyTestEventListener {
 public:
  ChoiceListener(std::string test, std::string filter)
      : test_(std::move(test)),
        filter_(std::move(filter)) {}

  void OnTestProgramStart(const testing::UnitTest& all) override {
    if (all.test_to_run_count() == 0) {
      fail(test_ + " has no case that matches " + filter_ + "; --gtest_list_tests lists its cases");
    }
    // The original filter is restored, because GoogleTest prints it, and the narrowed one fills a
    // screen.
    testing::GTEST_FLAG(filter) = filter_;
  }

 private:
  std::string test_;
  std::string filter_;
};

}  // namespace

int main(int argc, char** argv) {
  const std::string path = argv[0];
  const std::string test = path.substr(path.rfind('/') + 1);
  testing::InitGoogleMock(&argc, argv);
  std::string& filter = testing::GTEST_FLAG(filter);
  testing::UnitTest::GetInstance()->listeners().Append(new ChoiceListener(test, filter));
  filter = narrowed(filter, test);
  return RUN_ALL_TESTS();
}
