#pragma once

// Strict parsing of integers on a command line.  By default the argument parser, CLI11, reads 0100
// as octal 64, an empty value as 0, and both -1 and a number with too many digits as the largest
// unsigned number.

#include <CLI/CLI.hpp>

namespace holdfast::tools {

// Returns a validator for Option::transform() that accepts a non-negative integer, in decimal or,
// after 0x, in hexadecimal.
CLI::Validator decimal();

// Applies this strict parsing to every integer option and positional argument of `app` and its
// subcommands; signed ones may be negative.  Call it after all options have been added.  It
// recognizes integers by their type names, so an option with a custom type_name() needs its own
// transform(decimal()).
void make_integers_decimal(CLI::App& app);

}  // namespace holdfast::tools
