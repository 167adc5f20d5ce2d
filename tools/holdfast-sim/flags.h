#pragma once

// What the subcommands of holdfast-sim have in common on their command lines: values with their
// refusals, and flags that several of them take.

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

// Throws what the parser of the command line reports: flag, value, and what to use instead.
[[noreturn]] void refuse(const std::string& flag, const std::string& value, const std::string& use);

// Values of flags; each refuses what is none.
std::uint64_t seed_of(const std::string& flag, const std::string& text);
std::uint64_t count_of(const std::string& flag, const std::string& text);
Duration duration_of(const std::string& flag, const std::string& text);
sim::Profile profile_of(const std::string& flag, const std::string& text);
std::pair<std::string, std::string> setting_of(const std::string& flag, const std::string& text);

// What the help of commands that judge runs ends with.
inline constexpr const char* kExitCodes =
    "exit codes: 0 passed, 2 bad usage, 10 a process crashed or asserted, 11 liveness, 12 safety,\n"
    "13 not deterministic, 15 coverage points missed, 130 interrupted.\n"
    "If several runs fail, the exit code is the first of 12, 13, 11 and 10 that applies.\n"
    "See docs/test/simulator.md.";

// A flag whose value `take(name, text)` makes something of.
template <typename Take>
CLI::Option* add(CLI::App& app, const std::string& name, Take take, const std::string& help) {
  return app.add_option_function<std::string>(
      name, [name, take](const std::string& text) { take(name, text); }, help);
}

// What is checked when all flags are known to be flags: a scenario may be the value of a flag that
// was mistyped.
using Later = std::vector<std::function<void()>>;

// What a command needs to know when it adds its flags to the parser.
struct CommandLine {
  CLI::App& app;
  // The systems that this program tests; not empty.
  scenarios::Subjects subjects;
  // The program as it was called, quoted for the shell.
  std::string program;
  Later later = {};
};

// Adds the flag or argument `name`, which chooses the scenario, and `--with` for a user's protocol.
void add_scenario(CLI::App& app, const std::string& name, Choice& choice, CommandLine& line);
void add_profile(CLI::App& app, Choice& choice);
void add_settings(CLI::App& app, Choice& choice);
void add_jobs(CLI::App& app, unsigned& jobs);

}  // namespace holdfast::tools
