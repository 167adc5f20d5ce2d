#pragma once

// Runs golden traces: text files that contain a script for a simulated cluster together with its
// expected output (docs/internals/simulation.md).
//
//   # what the script tests
//
//   cluster nodes=3
//   trace on
//   elect n1
//   ----
//   exact expected output
//
// A file consists of blocks separated by empty lines.  A block has comments, commands, a "----"
// line, and the expected output.

#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

namespace holdfast::scenarios::script {

// A block whose actual output differs from the expected output.
struct Mismatch {
  // The line number of the block's "----", counted from 1.
  int line = 0;
  // The block's last command.
  std::string command;
  // A diff whose lines begin with "  " (unchanged), "- " (expected) or "+ " (actual).
  std::string diff;
};

struct Play {
  // The text of the file, with the actual output in place of the expected output.
  std::string text;
  std::vector<Mismatch> mismatches;
  // The violations of correctness properties that were found while the script ran.  Any violation
  // fails the file, even if its output matches.
  std::vector<std::string> violations;

  bool passed() const { return mismatches.empty() && violations.empty(); }
};

// Runs a whole file, given as text.  If the file is invalid, the error names the line, what is
// wrong, and what to write instead.
tl::expected<Play, std::string> play(std::string_view text);

// Returns a readable report of all violations and mismatches, each prefixed with `name`.
std::string describe(const Play& play, std::string_view name);

}  // namespace holdfast::scenarios::script
