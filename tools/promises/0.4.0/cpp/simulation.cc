// Tests with what was new in release 0.4.0, as people wrote them.  NEVER EDITED.

#include <algorithm>
#include <cstdint>
#include <string>

#include <holdfast/testing/simulation.h>

#include "../../0.2.0/cpp/simulations.h"
#include "desk.h"

namespace {

using namespace holdfast::testing;

void buy(Session& s) {
  const std::string seat = "A" + std::to_string(s.number());
  const std::uint32_t version = s.version();
  const std::string before = s.query(seat);
  if (s.submit("take " + seat) == "taken") return;
  s.expect(s.watch(seat, before) == "taken", "a watch sees the sale");
  s.expect(s.version() >= version, "the version never falls");
}

bool is_ordered(const AppliedCommands& all) {
  return std::ranges::is_sorted(all, {}, &AppliedCommand::version) &&
         std::ranges::is_sorted(all, {}, &AppliedCommand::resumed_ms);
}

bool ticks_have_no_caller(const AppliedCommands& all) {
  return std::ranges::all_of(all, [](const AppliedCommand& command) {
    return command.client != 0 || command.caller.empty();
  });
}

}  // namespace

int main(int argc, char** argv) {
  Simulation<Desk<2>> desk("desk", false);
  desk.client("buy", buy).upgrades_from<Desk<1>>(false).mutate_commands();
  desk.check("ordered", is_ordered).check("ticks_have_no_caller", ticks_have_no_caller);

  // This one fails, because its releases answer differently.
  Simulation<Desk<2>> differs("differs", true);
  differs.client("buy", buy).upgrades_from<Desk<1>>(false);

  Simulation<List> list = simulations::list();
  list.client_for_each_write();
  return main_of(argc, argv, {desk, differs, list});
}
