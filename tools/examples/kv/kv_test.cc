// Tests the key-value store in the simulator.

#include "kv.h"

#include <algorithm>
#include <map>

#include <holdfast/testing/simulation.h>

#include "first_release.h"

using namespace holdfast::testing;

namespace {

// Appends one '|' to the value of the key "marks" by compare-and-set, and retries after a conflict.
void increment(Session& s) {
  while (true) {
    const std::string item = s.query("marks");
    if (s.submit("cas marks " + item + "|").starts_with("ok")) return;
  }
}

void put_and_delete(Session& s) {
  const std::string key = "key" + std::to_string(s.number());
  const std::string version = s.submit("put " + key + " two words").substr(3);
  s.expect(s.query(key) == version + " two words", "a value is there once it was put");
  s.submit("delete " + key);
  s.expect(s.query(key) == "0 ", "a deleted key is missing");
}

// The value only grows, so a watch must never see a shorter one.
void watch_marks(Session& s) {
  const std::string before = s.query("marks");
  const std::string after = s.watch("marks", before);
  s.expect(std::ranges::count(after, '|') > std::ranges::count(before, '|'), "marks are added");
}

// No update is lost if the n-th successful compare-and-set writes a value with n '|' characters.
bool loses_no_update(const AppliedCommands& commands) {
  std::ptrdiff_t marks = 0;
  return std::ranges::all_of(commands, [&](const AppliedCommand& command) {
    return !command.bytes.starts_with("cas") || !command.answer.starts_with("ok") ||
           std::ranges::count(command.bytes, '|') == ++marks;
  });
}

// A consumer of the feed keeps the last event of each key.
using Copy = std::map<std::string, std::string>;

void take_event(Copy& copy, const std::string& event) {
  if (event.starts_with("put ")) {
    copy[event.substr(4, event.find(' ', 4) - 4)] = event;
  } else {
    copy.erase(event.substr(7));
  }
}

}  // namespace

int main(int argc, char** argv) {
  Simulation<Store> kv("kv");
  kv.client("increment", increment).client("put_and_delete", put_and_delete);
  kv.client("mistype", [](Session& s) {
    s.expect(s.submit("cas key one").starts_with("error"), "a bad command is refused");
  });
  kv.client("watch_marks", watch_marks).check("no_lost_update", loses_no_update);
  kv.consumer<Copy>("feed_matches_dump", take_event);
  kv.upgrades_from<first_release::Store>();
  return main_of(argc, argv, {kv});
}
