// Tests the server and the client of lists.h on two simulated machines (docs/test/libraries.md).

#include <holdfast/testing/program.h>

#include "lists.h"

namespace {

using namespace holdfast::testing;

lists::Bugs bugs_of(const ProgramContext& context) {
  return [&context](const char* name) { return context.has(name); };
}

void append(ProgramContext& context, Call& call) {
  const lists::Client client{context.address_of(1), bugs_of(context)};
  if (client.append(call.key, std::to_string(call.number), call.input))
    call.outcome = holdfast::Outcome::kOk;
}

void get(ProgramContext& context, Call& call) {
  const lists::Client client{context.address_of(1), bugs_of(context)};
  call.returns(client.ask("get " + call.key));
}

}  // namespace

int main(int argc, char** argv) {
  const Program program{
      .name = "lists",
      .nodes = 1,
      .clients = 1,
      .main = [](ProgramContext& context) { lists::Server(bugs_of(context)).run(); },
      .calls = {{"append", Role::kWrite, append}, {"get", Role::kRead, get}},
      .checks = {exactly_once(), linearizable(list_model)},
      .switches =
          {"check_then_act", "short_write", "missing_fsync", "lost_wake_up", "retry_doubles"},
      .timeout = holdfast::Duration::milliseconds(lists::kTimeoutMs),
  };
  return program_main(argc, argv, {program});
}
