#pragma once

// Decodes one block of a LevelDB table.  LevelDB's own decoder trusts the sizes in a block whose
// checksum is right, and the salvage reader may meet such a checksum by chance.

#include <string>
#include <string_view>

namespace holdfast::storage {

class TableBlock {
 public:
  // `bytes` include the block's trailer.
  explicit TableBlock(std::string bytes);

  TableBlock(const TableBlock&) = delete;
  TableBlock& operator=(const TableBlock&) = delete;

  // Goes to the next entry.  Returns false at the end and at damage, and must then not be called
  // again.
  bool advance();

  // Returns true if advance() has reached the end without damage.
  bool was_whole() const { return was_whole_; }

  // These two require that advance() has returned true.  The key includes its suffix.
  std::string_view key() const { return key_; }

  std::string_view value() const { return value_; }

 private:
  bool unpack();

  std::string bytes_;
  // The entries that advance() has not yet reached.
  std::string_view rest_;
  std::string key_;
  std::string_view value_;
  bool is_unpacked_ = false;
  bool was_whole_ = false;
};

}  // namespace holdfast::storage
