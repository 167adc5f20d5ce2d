// `made-up-backup FILE ENTRIES` writes a backup with that many small entries, each with an
// idempotency key.  The benchmark limits.py restores it to get a long log, which is much faster
// than appending the entries.

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>

#include "real/backup/backup.h"

namespace holdfast::real {
namespace {

BackupResult<void> write(const std::string& file, std::uint64_t entries) {
  const auto out = BackupWriter::create(
      file, {.cluster = 1, .cluster_name = "made-up", .begin = {0}, .end = {entries}});
  if (!out) return tl::unexpected(out.error());
  for (std::uint64_t i = 1; i <= entries; ++i) {
    const auto bytes = std::make_shared<const std::string>("entry " + std::to_string(i));
    if (auto added = (*out)->add({Position{i}, bytes, {1, i}}); !added) return added;
  }
  return (*out)->finish();
}

}  // namespace
}  // namespace holdfast::real

int main(int argc, char** argv) {
  const std::uint64_t entries = argc == 3 ? std::strtoull(argv[2], nullptr, 10) : 0;
  if (entries == 0) {
    std::fputs("usage: made-up-backup FILE ENTRIES\n", stderr);
    return 2;
  }
  const auto written = holdfast::real::write(argv[1], entries);
  if (!written) std::fprintf(stderr, "made-up-backup: %s\n", written.error().c_str());
  return written ? 0 : 1;
}
