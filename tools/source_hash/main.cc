// Computes the source hash: two programs with the same hash play every seed in the same way.
//
//   source_hash ROOT                  prints the hash
//   source_hash ROOT --with-checker   prints a hash that also covers the model checker
//   source_hash ROOT HEADER DEPFILE   writes the hash into a header, for the build
//
// The hash covers the tokens of each file, but not its path.  DEPFILE tells the build to run this
// again when a file changes, or when a folder gains or loses a file.

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/env/hash.h"

#include "tools/source_hash/tokens.h"

namespace {

namespace fs = std::filesystem;

using Folders = std::vector<std::string_view>;

constexpr std::string_view kCovered[] = {"protocol", "storage", "sim", "scenarios", "properties"};

[[noreturn]] void fail(const std::string& what) {
  std::fprintf(stderr, "source_hash: %s\n", what.c_str());
  std::exit(1);
}

std::string read(const fs::path& path) {
  std::ifstream in(path, std::ios::binary);
  std::ostringstream text;
  text << in.rdbuf();
  if (!in) fail("cannot read " + path.string());
  return text.str();
}

void write(const fs::path& path, const std::string& text) {
  std::ofstream out(path, std::ios::binary | std::ios::trunc);
  out << text;
  out.close();
  if (!out) fail("cannot write " + path.string());
}

bool is_test_code(const fs::path& path) {
  const std::string stem = path.stem().string();
  const fs::path folder = path.parent_path().filename();
  return folder == "tests" || folder == "conformance" || stem.starts_with("test_") ||
         stem.ends_with("_test") || stem.ends_with("_bench") || stem.ends_with("_fuzz") ||
         stem.ends_with("_fixture");
}

// Returns true if the source hash includes the file `path`, which is relative to the source root.
bool is_covered(const fs::path& path, const Folders& left_out) {
  for (const std::string_view folder : left_out)
    if (path.generic_string().starts_with(folder)) return false;
  const fs::path extension = path.extension();
  return (extension == ".h" || extension == ".cc" || extension == ".proto") && !is_test_code(path);
}

struct Sources {
  std::vector<fs::path> files;
  std::vector<fs::path> folders;
};

Sources list_sources(const fs::path& root, const Folders& left_out) {
  Sources sources;
  for (const std::string_view folder : kCovered) {
    if (!fs::is_directory(root / folder)) fail(root.string() + " is not the root of the sources");
    sources.folders.push_back(root / folder);
    for (const auto& entry : fs::recursive_directory_iterator(root / folder)) {
      if (entry.is_directory()) sources.folders.push_back(entry.path());
      if (entry.is_regular_file() && is_covered(entry.path().lexically_relative(root), left_out))
        sources.files.push_back(entry.path());
    }
  }
  return sources;
}

// Returns the hash as 16 hexadecimal digits.
std::string hash_of(const Sources& sources) {
  std::vector<std::string> files;
  for (const fs::path& path : sources.files) {
    std::string tokens = holdfast::tools::tokens_of(read(path));
    if (!tokens.empty()) files.push_back(std::move(tokens));
  }
  // The files are sorted by content, so that moving a file does not change the hash.
  std::sort(files.begin(), files.end());
  std::string all;
  for (const std::string& tokens : files)
    all += std::to_string(tokens.size()) + '\n' + tokens;
  char text[17];
  std::snprintf(
      text, sizeof text, "%016llx", static_cast<unsigned long long>(holdfast::hash_bytes(all)));
  return text;
}

std::string depfile_of(const fs::path& header, const Sources& sources) {
  std::string text = header.string() + ":";
  for (const auto* list : {&sources.folders, &sources.files})
    for (const fs::path& path : *list)
      text += " \\\n  " + path.string();
  return text + "\n";
}

}  // namespace

int main(int argc, char** argv) {
  const bool with_checker = argc == 3 && std::string_view(argv[2]) == "--with-checker";
  if (argc != 2 && argc != 4 && !with_checker)
    fail("usage: source_hash ROOT [--with-checker | HEADER DEPFILE]");
  // The code in these folders affects neither a simulated run of a seed nor model checking of the
  // log, so the hash leaves it out.
  Folders left_out = {"scenarios/calibration/",
                      "scenarios/script/",
                      "scenarios/subjects/machines/explore/",
                      "scenarios/subjects/protocols/"};
  if (!with_checker) left_out.insert(left_out.end(), {"sim/explore/", "scenarios/explore/"});
  const Sources sources = list_sources(argv[1], left_out);
  if (argc != 4) return std::puts(hash_of(sources).c_str()) < 0 ? 1 : 0;

  const fs::path header = argv[2];
  const std::string text =
      "#pragma once\n#define HOLDFAST_SOURCE_HASH 0x" + hash_of(sources) + "ULL\n";
  // An unchanged header is not written, so that nothing is compiled again.
  if (!fs::exists(header) || read(header) != text) write(header, text);
  write(argv[3], depfile_of(header, sources));
}
