#include "tickets.h"

#include <holdfast/testing/simulation.h>

int main(int argc, char** argv) {
  using namespace holdfast::testing;
  Simulation<Tickets> tickets("tickets");
  tickets.client("buy", [](Session& s) {
    const std::string seat = "A" + std::to_string(s.draw(20));
    s.submit(seat);
    s.expect(s.query(seat) == "taken", "somebody has the seat");
  });
  return main_of(argc, argv, {tickets});
}
