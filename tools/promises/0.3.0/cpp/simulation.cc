// The test of a service, as release 0.3.0 let people write it.  NEVER EDITED.

#include <algorithm>
#include <string>

#include <holdfast/testing/simulation.h>

#include "seats.h"

namespace {

using namespace holdfast::testing;

void buy(Session& s) {
  const std::string seat = "A" + std::to_string(s.draw(20));
  s.submit("take " + seat);
  s.expect(s.query(seat) == "taken", "somebody has the seat");
}

void borrow(Session& s) {
  const std::string seat = "B" + std::to_string(s.number());
  s.submit("lend " + seat);
  s.sleep_for(holdfast::Duration::milliseconds(300));
  s.expect(!s.stale_query(seat).empty(), "a stale query has an answer");
}

bool is_ordered(const AppliedCommands& all) {
  return std::ranges::is_sorted(all, {}, &AppliedCommand::position) &&
         std::ranges::is_sorted(all, {}, &AppliedCommand::time_ms);
}

bool only_ticks_expire(const AppliedCommands& all) {
  return std::ranges::all_of(all, [](const AppliedCommand& command) {
    return (command.client == 0) == (command.bytes == "expire") && !command.answer.empty();
  });
}

}  // namespace

int main(int argc, char** argv) {
  Simulation<Seats> seats("seats", false);
  seats.client("buy", buy).client(borrow);
  seats.check("ordered", is_ordered).check("only_ticks_expire", only_ticks_expire);
  seats.always("bounded", [](const Seats& state, const AppliedCommands& all) {
    return state.taken() <= all.size();
  });

  // These three fail: by a planted bug, by a wrong condition, and by a wrong expectation.
  Simulation<Seats> forgets("forgets", true);
  forgets.client("buy", buy).without(Faults::kWipes).allow_real_clock();
  Simulation<Seats> empty("empty", false);
  empty.client("buy", buy).always("empty", [](const Seats& state) { return state.taken() == 0; });
  Simulation<Seats> expects("expects", false);
  expects.client([](Session& s) { s.expect(s.submit("take A1").empty(), "there is no answer"); });
  return main_of(argc, argv, {seats, forgets, empty, expects});
}
