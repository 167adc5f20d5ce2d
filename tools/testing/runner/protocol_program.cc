#include "tools/testing/runner/protocol_program.h"

#include "real/program/build.h"

#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/commands.h"
#include "tools/testing/runner/explore.h"
#include "tools/testing/runner/protocol_subject.h"

namespace holdfast::testing {

int protocol_main(int argc, char** argv, const Protocol& protocol) {
  if (const std::string problem = validate(protocol); !problem.empty()) {
    tools::print_error(
        "{}: the description of the protocol: {}\n", tools::simulator_name(), problem);
    return tools::kExitUsage;
  }
  const tools::ProtocolSubject subject(protocol);
  const scenarios::Subject* const subjects[] = {&subject};
  return tools::simulator_main(
      argc, argv, subjects, tools::subject_commands({tools::explorable_protocol(protocol)}));
}

}  // namespace holdfast::testing
