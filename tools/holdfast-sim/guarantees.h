#pragma once

// The guarantees that the manual gives to users of the log, and what checks each of them.

#include <span>
#include <string_view>

namespace holdfast::tools {

// A judge checks one property of simulated runs.  A mutant is a planted bug in properties/mutants/.
// A row with a judge but no mutant, or with neither a judge nor a test, records a gap in the tests.
struct Guarantee {
  std::string_view statement;
  // The file that gives the guarantee, relative to the repository, and perhaps "#" and a section.
  std::string_view page;
  std::string_view judge = {};
  // A mutant that breaks this guarantee.  The judge finds it, or the test if there is no judge.
  std::string_view mutant = {};
  // The name of a CTest test, and perhaps a space and one of its GoogleTest cases.
  std::string_view test = {};
  // For a row without a judge: why no seed checks the guarantee.
  std::string_view why_no_seed = {};
};

std::span<const Guarantee> guarantees();

}  // namespace holdfast::tools
