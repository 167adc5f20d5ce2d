#pragma once

// A test of servers and their clients, as a file for `holdfast-sim exec` describes it.

#include <map>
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
    std::vector<Words> commands = {};
    // `not_done` lists the exit statuses that guarantee that the call had no effect.  `wrong` lists
    // those that make the run fail.
    std::set<int> not_done = {};
    std::set<int> wrong = {};
    // If true, the test sometimes kills a command of this call midway, and then runs it again.
    bool is_killed = false;
    // If true, a client's machine runs at most one call with this flag at a time.  A call that
    // would overlap with another fails at once.
    bool is_serial = false;
    // True if a command has the placeholder {node}.
    bool names_node = false;
  };

  struct CheckCommand {
    Words words;
    // The working directory.
    std::string folder;
    // The real time that the command may take for one history.
    Duration limit = Duration::seconds(30);
  };

  struct File {
    std::string bytes;
    unsigned mode = 0644;
    bool has_placeholders = false;
  };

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
  std::vector<CallKind> calls;
  // The history of calls is checked either by the built-in check `check_name` or, if that is empty,
  // by `check_command`.
  std::string check_name;
  CheckCommand check_command;
  posix::AfterFaults after_faults = posix::AfterFaults::kServe;
  // The real files that the test was read from.
  std::set<std::string> inputs;
};

}  // namespace holdfast::exec
