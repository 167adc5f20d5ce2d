// A test that runs executables, as release 0.4.0 let people write it.  NEVER EDITED.

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <ctime>

#include <holdfast/testing/program.h>
#include <sys/inotify.h>

namespace {

using namespace holdfast;
using namespace holdfast::testing;

constexpr std::time_t kDate = 2'000'000'000;

void serve(ProgramContext& context) {
  if (::inotify_init1(0) != -1 || errno != EMFILE) std::abort();
  if (std::time(nullptr) < kDate - 86'400) std::abort();
  while (true)
    context.run({.arguments = {"sleep", "1000"}, .takes_signals = true});
}

void greet(ProgramContext& context, Call& call) {
  const ProgramContext::Command command{
      .arguments = {"sh", "-c", "test -e /shown/sh && echo $WORD; exit 3"},
      .environment = {"WORD=hello"},
      .keeps_output = true,
      .limit = Duration::seconds(100),
      .killed_at_write = 100};
  const ProgramContext::Exit exit = context.run(command);
  call.outcome = exit.status == 3 && exit.output == "hello\n" ? Outcome::kOk : Outcome::kFailed;
}

}  // namespace

int main(int argc, char** argv) {
  const Program runs{.name = "runs",
                     .nodes = 1,
                     .clients = 1,
                     .main = serve,
                     .calls = {ProgramCall{.name = "greet", .role = Role::kOther, .body = greet}},
                     .calls_max = 10,
                     .failing_calls = {{"inotify_init1", EMFILE}},
                     .has_journal = true,
                     .date = Duration::seconds(kDate),
                     .shown = {{"/shown", "/bin"}},
                     .signals = {SIGTERM}};
  return program_main(argc, argv, {runs});
}
