#pragma once

// Starts other programs.  No shell is involved, so arguments need no quotes.  Every error is an
// errno value, such as ENOENT for a program that is not installed.
//
// Requires: descriptors 0 to 2 of this process are open (see open_standard_files()).

#include <string>
#include <variant>
#include <vector>

#include <sys/types.h>
#include <tl/expected.hpp>
#include <unistd.h>

namespace holdfast::tools {

struct ChildOptions {
  // For `output` and `errors`: run_child() returns the text.
  static constexpr int kCollect = -2;
  // For `errors`: they go wherever the output goes.
  static constexpr int kWithOutput = -3;

  // The program and its arguments.  A program without a slash is searched in PATH.
  std::vector<std::string> words;
  // If set, this program runs, and the first word is only the name that it sees.
  std::string program;
  // Entries of the form NAME=VALUE, which add to this process's environment or override it.
  std::vector<std::string> environment;
  // The standard input: bytes, of which the child may read as few as it likes, or a descriptor.
  std::variant<std::string, int> input;
  // Descriptors for the standard output and error.  The caller keeps all descriptors that it gives.
  int output = STDOUT_FILENO;
  int errors = STDERR_FILENO;
  // The child ignores and blocks no signal.  Otherwise it inherits both, as `nohup` expects, except
  // that it never ignores SIGPIPE.
  bool resets_signals = false;
  // The child has no terminal, so neither Ctrl-C nor a logout reaches it.
  bool has_own_session = false;
  // The child is killed when the thread that started it ends.
  bool dies_with_parent = false;
};

struct ChildResult {
  // The exit code, or 128 plus the number of the signal that ended the child, as in a shell.
  int exit_code = 0;
  // The signal that ended the child, or 0.
  int signal = 0;
  std::string output;
  std::string errors;
};

// Runs a program to its end.  If text is collected, this also waits for every process that has
// inherited that stream from the child.
tl::expected<ChildResult, int> run_child(ChildOptions options);

// Starts a program and returns its process id.  Call wait_for_child() later, unless the child is to
// outlive this process.  Requires: no stream is kCollect.
tl::expected<pid_t, int> start_child(const ChildOptions& options);

// Waits for the end of a child, also of a forked one, and returns the status of waitpid().
tl::expected<int, int> wait_for_child(pid_t child);

}  // namespace holdfast::tools
