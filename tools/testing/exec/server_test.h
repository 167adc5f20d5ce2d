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
    // Exit statuses that promise that the call had no effect, and those that fail the run.
    std::set<int> not_done = {};
    std::set<int> wrong = {};
    // If true, each command may be killed, and is then typed again.
    bool is_killed = false;
    // If true, a client makes no such call while it makes another.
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

  // This has all but `main`, `calls`, `judges` and `checks`.
  testing::Program program;
  Words environment;
  // The default of PATH.  It has the folders of all programs that the test names.
  std::string path = "/usr/local/bin:/usr/bin:/usr/sbin";
  // What each new disk gets, by absolute path.
  std::map<std::string, File> files;
  std::vector<Words> first;
  Words server;
  std::set<int> wrong_for_server;
  std::vector<CallKind> calls;
  // Either the name is set, or the command has words.
  std::string check_name;
  CheckCommand check_command;
  posix::AfterFaults after_faults = posix::AfterFaults::kServe;
  // The real files that the test was read from.
  std::set<std::string> inputs;
};

}  // namespace holdfast::exec
