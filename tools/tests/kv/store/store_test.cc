// Tests the store in the simulator.  KV_BUG=NAME plants one of the bugs of store.h.

#include "store.h"

#include <cstdio>
#include <cstdlib>

#include <holdfast/testing/simulation.h>

int main(int argc, char** argv) {
  using namespace holdfast::testing;
  using kv::Store;

  kv::Bug planted = kv::Bug::kNone;
  const char* const wanted = std::getenv("KV_BUG");
  for (const auto& [bug, name] : kv::kBugs)
    if (wanted != nullptr && name == wanted) planted = bug;
  if (wanted != nullptr && planted == kv::Bug::kNone) {
    std::fprintf(stderr, "KV_BUG: there is no bug '%s'; store.h lists them in kBugs\n", wanted);
    return 2;
  }

  Simulation<Store> store("store", planted);
  store.write("append", [](Store& s, Call& c) { c.outcome = s.append(c.key, c.input, c.id()); });
  store.read("get", [](Store& s, Call& c) { c.returns(s.get(c.key)); });
  store.call("save", To::kAnyMember, [](Store& s, Call& c) { c.outcome = s.save(); });
  store.call("compact", To::kCoordinator, [](Store& s, Call& c) { c.outcome = s.compact(); });
  store.check(exactly_once()).check(nothing_lost()).check(linearizable(list_model));
  store.standbys_agree([](const Store& s) { return Applied{s.applied(), s.state()}; });
  store.digest(&Store::digest);
  return main_of(argc, argv, {store});
}
