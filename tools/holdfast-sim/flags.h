#pragma once

// Command-line helpers that the subcommands of holdfast-sim share: parsers for the values of flags,
// and the flags that several subcommands take.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "protocol/env/time.h"

#include "tools/holdfast-sim/base/choice.h"

namespace holdfast::tools {

// Throws the command-line parser's exception for an invalid value.  The message names the flag and
// the value, and `use` says what to write instead.
[[noreturn]] void refuse(const std::string& flag, const std::string& value, const std::string& use);

// Each of these functions parses `text` as the value of `flag`, and calls refuse() if it is
// invalid.
std::uint64_t seed_of(const std::string& flag, const std::string& text);
std::uint64_t count_of(const std::string& flag, const std::string& text);
Duration duration_of(const std::string& flag, const std::string& text);
sim::Profile profile_of(const std::string& flag, const std::string& text);
std::pair<std::string, std::string> setting_of(const std::string& flag, const std::string& text);

// The text at the end of the help of the commands that run simulations and report failures.
inline constexpr const char* kExitCodes =
    "exit codes: 0 passed, 2 bad usage, 10 a process crashed or asserted, 11 liveness, 12 safety,\n"
    "13 not deterministic, 14 unfinished (a limit ended a search, or too little was tested),\n"
    "15 coverage points missed or a call untested, 130 interrupted.\n"
    "If several runs fail, the exit code is the first of 12, 13, 11 and 10 that applies.\n"
    "See test/simulator.md in /usr/share/doc/holdfast/, or in docs/ of the sources.";

// Follows kExitCodes for the commands that play many seeds.
inline constexpr const char* kUntestedExitCode =
    "\nThe exit code is 14 if no seed was played, or if too many seeds are undecided.";

// Adds a flag whose value is handled by calling `take(name, text)`.
template <typename Take>
CLI::Option* add(CLI::App& app, const std::string& name, Take take, const std::string& help) {
  return app.add_option_function<std::string>(
      name, [name, take](const std::string& text) { take(name, text); }, help);
}

// Checks that are deferred until the whole command line has been parsed.  For example, the value of
// a mistyped flag may be taken for a scenario's name, and the error should then name the flag.
using DeferredChecks = std::vector<std::function<void()>>;

// What a command needs to know when it adds its flags to the parser.
struct CommandLine {
  CLI::App& app;
  // The systems that this program tests; not empty.
  scenarios::Subjects subjects;
  // The name under which this program was started, quoted for the shell.
  std::string program;
  DeferredChecks later = {};
};

// Adds the flag or argument `name`, which chooses the scenario (a simulated setup of machines,
// clients and faults).  If the program tests a user's protocol, also adds `--with`, which turns on
// options of that protocol.
void add_scenario(CLI::App& app, const std::string& name, Choice& choice, CommandLine& line);
void add_profile(CLI::App& app, Choice& choice);
void add_settings(CLI::App& app, Choice& choice);
void add_jobs(CLI::App& app, unsigned& jobs);

}  // namespace holdfast::tools
