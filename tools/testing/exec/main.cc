// Tests the servers that a TOML file describes.  `holdfast-sim exec FILE` starts this program.

#include <cstdlib>

#include "tools/holdfast-sim/base/text.h"
#include "tools/testing/exec/servers.h"
#include "tools/testing/exec/test_file.h"
#include "tools/testing/posix/program_subject.h"

int main(int argc, char** argv) {
  namespace tools = holdfast::tools;
  const char* const file = std::getenv(tools::kExecFileVariable);
  if (file == nullptr)
    return tools::complain("exec", "start this program by `holdfast-sim exec FILE`");
  const auto test = holdfast::exec::read_test_file(file);
  if (!test) {
    for (const holdfast::real::ConfigError& error : test.error())
      tools::complain("exec", error.to_text());
    return tools::kExitUsage;
  }
  return holdfast::posix::run_programs(
      argc, argv, {holdfast::exec::program_of(*test)}, holdfast::exec::executables_of(*test));
}
