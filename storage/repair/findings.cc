#include "storage/repair/findings.h"

#include <algorithm>
#include <charconv>
#include <sstream>

#include "storage/damage_note.h"
#include "storage/files/file_checks.h"

namespace holdfast::storage {
namespace {

constexpr std::size_t kFindingsKept = 16;
constexpr std::size_t kFindingTextMax = 1000;
constexpr std::size_t kFindingsBytesMax = kFindingsKept * 1024;

}  // namespace

std::vector<PastFinding> read_findings(leveldb::Env& env, const std::string& directory) {
  const std::string name = directory + "/" + kFindingsName;
  std::string all;
  if (!env.FileExists(name) || !read_start(env, name, kFindingsBytesMax, all).ok()) return {};
  std::vector<PastFinding> findings;
  std::istringstream lines(all);
  for (std::string line; std::getline(lines, line);) {
    PastFinding finding;
    const auto [rest, error] =
        std::from_chars(line.data(), line.data() + line.size(), finding.at_ms);
    if (error != std::errc() || *rest != ' ') continue;
    finding.text = printable_finding(line.substr(static_cast<std::size_t>(rest - line.data()) + 1));
    findings.push_back(std::move(finding));
  }
  return findings;
}

leveldb::Status write_findings(leveldb::Env& env,
                               const std::string& directory,
                               const std::vector<PastFinding>& findings) {
  std::string all;
  for (auto at = findings.end() - static_cast<int>(std::min(findings.size(), kFindingsKept));
       at != findings.end();
       ++at) {
    all += std::to_string(at->at_ms) + " " + printable_finding(at->text.substr(0, kFindingTextMax));
    all += '\n';
  }
  return write_whole(env, directory + "/" + kFindingsName, all);
}

}  // namespace holdfast::storage
