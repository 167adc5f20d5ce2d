// Fuzzes the salvage reader and the rebuild.  The first byte of the input selects a kind of file,
// and the rest is that file's contents.  Checksums would reject nearly all mutations, so for most
// kinds the harness adds correct ones.

#include <cstdint>
#include <string>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "storage/files/file_checks.h"
#include "storage/files/overlay_env.h"
#include "storage/memory_store.h"
#include "storage/repair/damaged_survivor.h"
#include "storage/repair/rebuild.h"

namespace holdfast::storage {
namespace {

std::string crc_of(std::string_view bytes) {
  std::string out;
  put_little_endian(masked_crc(bytes), out);
  return out.substr(0, 4);
}

// The last byte of `bytes` is the block's kind of compression.
std::string as_block(const std::string& bytes) {
  return bytes + crc_of(bytes);
}

std::string as_log(const std::string& batch) {
  std::string size;
  put_little_endian(batch.size(), size);
  return crc_of('\1' + batch) + size.substr(0, 2) + '\1' + batch;
}

// Returns a table that has `bytes` as its index, and also as its first block.
std::string as_index(const std::string& bytes) {
  std::string table = as_block(bytes);
  std::string footer;
  for (const std::size_t number :
       {std::size_t{0}, bytes.size() - 1, table.size(), bytes.size() - 1})
    put_varint(number, footer);
  footer.resize(kFooterBytes - sizeof kTableMagic);
  put_little_endian(kTableMagic, footer);
  return table + table + footer;
}

void write_input(leveldb::Env& env, std::uint8_t kind, std::string bytes) {
  const auto write = [&](const std::string& name, const std::string& contents) {
    HOLDFAST_CHECK(write_whole(env, "/log/" + name, contents).ok(), name);
  };
  write("000006.log", "");
  switch (kind % 7) {
    case 0:
      return write("000005.ldb", bytes);
    case 1:
      return write("000005.ldb", as_block(bytes));
    case 2:
      return write("000005.ldb", as_index(bytes));
    case 3:
      return write("000006.log", bytes);
    case 4:
      return write("000006.log", as_log(bytes));
    case 5:
      write("CURRENT", "MANIFEST-000004\n");
      return write("MANIFEST-000004", as_log(bytes));
    default:
      put_little_endian(hash_bytes(bytes), bytes);
      return write(kStateName, bytes);
  }
}

void check_salvage(leveldb::Env& env) {
  const auto salvage = Salvage::open(env, "/log").value();
  std::optional<Position> before;
  for (const auto records = salvage->records(); const auto action = records->next().value();) {
    HOLDFAST_CHECK(before < action->position && action->position >= salvage->begin().position);
    HOLDFAST_CHECK(action->position <= salvage->end() && (action->value || !action->learned));
    before = action->position;
  }
  HOLDFAST_CHECK(survey_damaged(*salvage, "").has_value());
  MemoryImage image;
  {
    MemoryStore target(image);
    const auto records = salvage->records();
    const Remains remains{salvage->state(), salvage->metadata(), salvage->begin(), *records};
    HOLDFAST_CHECK(target.open() && rebuild(remains, target));
  }
  HOLDFAST_CHECK(MemoryStore(image).open().has_value());
}

}  // namespace
}  // namespace holdfast::storage

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 2) return 0;
  holdfast::storage::OverlayEnv env;
  HOLDFAST_CHECK(env.CreateDir("/log").ok());
  holdfast::storage::write_input(env, data[0], {reinterpret_cast<const char*>(data) + 1, size - 1});
  holdfast::storage::check_salvage(env);
  return 0;
}
