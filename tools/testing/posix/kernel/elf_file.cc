#include "tools/testing/posix/kernel/elf_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace holdfast::posix {

ElfFile::ElfFile(const std::string& real_path)
    : descriptor_(::open(real_path.c_str(), O_RDONLY | O_CLOEXEC)) {
  const auto size = static_cast<std::size_t>(::lseek(descriptor_, 0, SEEK_END));
  void* const at = ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, descriptor_, 0);
  if (at != MAP_FAILED) bytes_ = {static_cast<char*>(at), size};
}

ElfFile::~ElfFile() {
  if (!bytes_.empty()) ::munmap(const_cast<char*>(bytes_.data()), bytes_.size());
  ::close(descriptor_);
}

template <typename Item>
std::span<const Item> ElfFile::items(std::uint64_t offset, std::uint64_t count) const {
  if (offset > bytes_.size() || count > (bytes_.size() - offset) / sizeof(Item)) return {};
  return {reinterpret_cast<const Item*>(bytes_.data() + offset), count};
}

const Elf64_Ehdr* ElfFile::head() const {
  const Elf64_Ehdr* const first = items<Elf64_Ehdr>(0, 1).data();
  const bool is_ours = first != nullptr && bytes_.starts_with(ELFMAG) &&
                       first->e_ident[EI_CLASS] == ELFCLASS64 && first->e_machine == EM_X86_64;
  return is_ours ? first : nullptr;
}

std::span<const Elf64_Phdr> ElfFile::parts() const {
  if (head() == nullptr) return {};
  const auto all = items<Elf64_Phdr>(head()->e_phoff, head()->e_phnum);
  for (const Elf64_Phdr& part : all)
    if (items<char>(part.p_offset, part.p_filesz).size() != part.p_filesz) return {};
  return all;
}

std::uint64_t ElfFile::address_of(std::uint64_t offset) const {
  for (const Elf64_Phdr& part : parts())
    if (part.p_type == PT_LOAD && (part.p_flags & PF_X) != 0)
      return offset + part.p_vaddr - part.p_offset;
  return offset;
}

std::string ElfFile::library_path() const {
  if (head() == nullptr) return "";
  const auto sections = items<Elf64_Shdr>(head()->e_shoff, head()->e_shnum);
  for (const Elf64_Shdr& table : sections) {
    if (table.sh_type != SHT_DYNAMIC || table.sh_link >= sections.size()) continue;
    const auto names =
        items<char>(sections[table.sh_link].sh_offset, sections[table.sh_link].sh_size);
    if (names.empty() || names.back() != '\0') continue;
    for (const Elf64_Dyn& entry :
         items<Elf64_Dyn>(table.sh_offset, table.sh_size / sizeof(Elf64_Dyn)))
      if ((entry.d_tag == DT_RUNPATH || entry.d_tag == DT_RPATH) && entry.d_un.d_val < names.size())
        return &names[entry.d_un.d_val];
  }
  return "";
}

void ElfFile::for_each_function(
    const std::function<void(const char*, const Elf64_Sym&)>& visit) const {
  if (head() == nullptr) return;
  const auto sections = items<Elf64_Shdr>(head()->e_shoff, head()->e_shnum);
  for (const Elf64_Shdr& table : sections) {
    if (table.sh_type != SHT_SYMTAB && table.sh_type != SHT_DYNSYM) continue;
    if (table.sh_link >= sections.size()) continue;
    const auto names =
        items<char>(sections[table.sh_link].sh_offset, sections[table.sh_link].sh_size);
    if (names.empty() || names.back() != '\0') continue;
    for (const Elf64_Sym& symbol :
         items<Elf64_Sym>(table.sh_offset, table.sh_size / sizeof(Elf64_Sym)))
      if (ELF64_ST_TYPE(symbol.st_info) == STT_FUNC && symbol.st_name < names.size())
        visit(&names[symbol.st_name], symbol);
  }
}

}  // namespace holdfast::posix
