#pragma once

// Reads the ELF file of a real executable or shared library.  Its "parts" are its program headers.
// A damaged file appears to have no parts and no symbols.

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include <elf.h>

namespace holdfast::posix {

class ElfFile {
 public:
  explicit ElfFile(const std::string& real_path);
  ~ElfFile();

  ElfFile(const ElfFile&) = delete;
  ElfFile& operator=(const ElfFile&) = delete;

  int descriptor() const { return descriptor_; }

  std::string_view bytes() const { return bytes_; }

  // Returns null unless the file is for x86-64.
  const Elf64_Ehdr* head() const;

  std::span<const Elf64_Phdr> parts() const;

  // Returns the address, relative to the loaded file, of the code at this offset in the file.
  std::uint64_t address_of(std::uint64_t offset) const;

  // Returns the folders in which the file asks the dynamic loader to look for libraries, with
  // colons between them.
  std::string library_path() const;

  void for_each_function(
      const std::function<void(const char* name, const Elf64_Sym&)>& visit) const;

 private:
  template <typename Item>
  std::span<const Item> items(std::uint64_t offset, std::uint64_t count) const;

  const int descriptor_;
  std::string_view bytes_;
};

}  // namespace holdfast::posix
