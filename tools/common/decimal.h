#pragma once

// Whole numbers on a command line.  By itself CLI11 reads 0100 as 64, an empty value as 0, and -1
// or a number of too many digits as the largest number.

#include <CLI/CLI.hpp>

namespace holdfast::tools {

// For Option::transform(): the value is decimal, or hexadecimal after 0x, and not negative.
CLI::Validator decimal();

// Makes every integer option and positional of `app` and its subcommands decimal; signed ones may
// be negative.  Call it when all options are added.  It knows them by their type names, so an
// option with a type_name() of its own needs transform(decimal()).
void make_integers_decimal(CLI::App& app);

}  // namespace holdfast::tools
