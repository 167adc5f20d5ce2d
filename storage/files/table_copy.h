#pragma once

// Copies the intact records of a damaged table into a new one of the same size.  The copy can then
// take the table's name, and LevelDB's MANIFEST need not change.

#include <cstdint>
#include <optional>
#include <string>

#include "storage/files/table_scan.h"

namespace holdfast::storage {

struct TableCopy {
  std::string bytes;
  std::uint64_t versions = 0;
};

// Reads `scan` to its end.  Returns nullopt if the records do not fit into `size` bytes.
std::optional<TableCopy> copy_table(TableScan& scan, std::uint64_t size);

}  // namespace holdfast::storage
