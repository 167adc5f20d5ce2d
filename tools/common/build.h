#pragma once

// Which program this is.

#include <cstdint>
#include <string>
#include <string_view>

namespace holdfast::tools {

// "0.2.0"
const char* version();

// "0123abcd", the commit that was built; "0123abcd-modified" if the sources differed from it;
// "unknown" if they were no checkout.
const char* commit();

// Names the build of the core by its sources (tools/source_hash/main.cc): two programs of one hash
// play the same runs.
std::uint64_t source_hash();

// 16 digits, as hashes and fingerprints are printed.
std::string hex16(std::uint64_t value);

// "holdfast-sim 0.2.0, core 5d0e0c1a2b3c4d5e": what decides how a run goes, and no more.
std::string program_line();

// What `program` says to --version: "holdfast 0.2.0 (commit 0123abcd, core 5d0e0c1a2b3c4d5e)".
std::string version_line(std::string_view program);

}  // namespace holdfast::tools
