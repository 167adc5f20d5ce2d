#pragma once

// A test of servers and their clients, as a file for `holdfast-sim exec` describes it.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/testing/posix/program_subject.h"

namespace holdfast::exec {

// A command line.  Its words may have placeholders such as {id}.
using Words = std::vector<std::string>;

struct ServerTest {
  struct CallKind {
    std::string name;
    testing::Role role = testing::Role::kOther;
    // A call runs `commands`, or sends a line to the client.  With neither, it is the client's own.
    std::vector<Words> commands = {};
    std::string line = {};
    // The standard input of each command.
    std::optional<std::string> input = {};
    std::uint32_t weight = 1;
    // The names of the checks that see this call.  If there is none, all checks do.
    std::set<std::string> checks = {};
    // `not_done` lists the exit statuses that guarantee that the call had no effect.  `wrong` lists
    // those that make the run fail.
    std::set<int> not_done = {};
    std::set<int> wrong = {};
    // If true, the test sometimes kills a command of this call midway, and then runs it again.
    bool is_killed = false;
    // If true, a client's machine runs at most one call with this flag at a time.  A call that
    // would overlap with another fails at once.
    bool is_serial = false;
    // True if the call has the placeholder {node}.
    bool names_node = false;

    bool is_own() const { return commands.empty() && line.empty(); }
  };

  struct CheckCommand {
    Words words;
    // The working directory.
    std::string folder;
    // The real time that the command may take for one history.
    Duration limit = Duration::seconds(30);
  };

  struct Check {
    // The name is empty for the key `check`.
    std::string name;
    unsigned line = 0;
    // The name of a built-in check, or empty if `command` checks.
    std::string model = {};
    CheckCommand command = {};

    bool is_command() const { return model.empty(); }

    bool sees(const CallKind& kind) const {
      return kind.checks.empty() || kind.checks.contains(name);
    }
  };

  // A program that stays alive between calls.
  struct Client {
    Words command;
    int processes = 4;
    bool chooses_calls = false;
  };

  struct File {
    std::string bytes;
    unsigned mode = 0644;
    bool has_placeholders = false;
    bool is_folder = false;
  };

  // Returns null if there is no such call.
  const CallKind* call_named(std::string_view name) const {
    const auto found = std::ranges::find(calls, name, &CallKind::name);
    return found == calls.end() ? nullptr : &*found;
  }

  bool has_built_in_check(const CallKind& kind) const {
    return std::ranges::any_of(checks, [&](const Check& check) {
      return !check.is_command() && check.model != "none" && check.sees(kind);
    });
  }

  // The path of the test file, and the line of its table [nodes].
  std::string file;
  unsigned nodes_line = 0;
  // The fields `main`, `calls`, `judges` and `checks` are still empty; program_of() fills them in.
  testing::Program program;
  Words environment;
  // The default of PATH.  It has the folders of all programs that the test names.
  std::string path = "/usr/local/bin:/usr/bin:/usr/sbin";
  // The files that are written to each new disk, by absolute path.
  std::map<std::string, File> files;
  std::vector<Words> first;
  Words server;
  std::set<int> wrong_for_server;
  // A node is ready when this command has succeeded there, unless it is empty.
  Words ready;
  Client client;
  std::vector<CallKind> calls;
  std::vector<Check> checks;
  // executables_of() fills in the fields that follow from the others here.
  posix::Executables executables;
};

}  // namespace holdfast::exec
