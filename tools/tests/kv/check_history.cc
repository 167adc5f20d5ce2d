// Checks a history of appends and reads from standard input with the built-in checks, as a user
// would.

#include <iostream>
#include <iterator>
#include <string>

#include "scenarios/subjects/definition/checks.h"
#include "scenarios/subjects/definition/history_text.h"

int main() {
  using namespace holdfast::testing;
  const auto history = parse_history(std::string(std::istreambuf_iterator<char>(std::cin), {}));
  if (!history) {
    std::cerr << history.error() << '\n';
    return 2;
  }
  bool all_hold = true;
  for (const Check& check : {linearizable(list_model), exactly_once(), nothing_lost()}) {
    const auto objection = check.find(*history);
    std::cout << check.name << ": " << (objection ? objection->text : "holds") << '\n';
    all_hold = all_hold && !objection;
  }
  return all_hold ? 0 : 1;
}
