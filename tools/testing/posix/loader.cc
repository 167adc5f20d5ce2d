#include "tools/testing/posix/loader.h"

#include <algorithm>
#include <cstring>
#include <sstream>

#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace holdfast::posix {
namespace {

constexpr long kStackBytes = 8 << 20;

// Builds a stack from its top downwards.
class FirstStack {
 public:
  explicit FirstStack(long top) : top_{top} {}

  long push(std::string_view bytes) {
    top_.value -= std::ssize(bytes) + 1;
    bytes.copy(top_, bytes.size());
    return top_.value;
  }

  long finish(const std::vector<long>& words) {
    top_.value = (top_.value - std::ssize(words) * long{sizeof(long)}) & ~15L;
    std::ranges::copy(words, static_cast<long*>(top_));
    return top_.value;
  }

 private:
  Argument top_;
};

// Returns the words after "#!": an interpreter, and at most one argument.
Loader::Words interpreter_of(std::string_view script) {
  std::istringstream line(
      std::string(script.substr(2, std::min<std::size_t>(script.find('\n'), 255) - 2)));
  Loader::Words words(2);
  line >> words[0] >> std::ws;
  std::getline(line, words[1]);
  if (words[1].empty()) words.pop_back();
  return words;
}

bool map_part(const ElfFile& file, const Elf64_Phdr& part, char* at) {
  const std::size_t skipped = part.p_vaddr % kPageBytes;
  const int protection = ((part.p_flags & PF_R) != 0 ? PROT_READ : 0) |
                         ((part.p_flags & PF_W) != 0 ? PROT_WRITE : 0) |
                         ((part.p_flags & PF_X) != 0 ? PROT_EXEC : 0);
  const auto offset = static_cast<off_t>(part.p_offset - skipped);
  if (::mprotect(at - skipped, part.p_memsz + skipped, protection) != 0) return false;
  if (part.p_filesz == 0) return true;
  if (::mmap(at - skipped,
             part.p_filesz + skipped,
             protection,
             MAP_PRIVATE | MAP_FIXED,
             file.descriptor(),
             offset) == MAP_FAILED)
    return false;
  // The zero-initialised variables (.bss) begin within the last page that is mapped from the file,
  // so the rest of that page is cleared.
  if (part.p_memsz > part.p_filesz && (protection & PROT_WRITE) != 0)
    std::memset(at + part.p_filesz, 0, -(part.p_vaddr + part.p_filesz) % kPageBytes);
  return true;
}

}  // namespace

tl::expected<std::string, long> Loader::real_path_of(const std::string& path) {
  const auto found = real_files_.find(path);
  if (!found) return tl::unexpected(-ENOENT);
  if (!S_ISREG(found->attributes.mode) || (found->attributes.mode & 0111) == 0)
    return tl::unexpected(-EACCES);
  real_files_.note_use(found->real_path);
  return found->real_path;
}

// Returns the address to which the file's own addresses are relative.
long Loader::reserve(const ElfFile& file, AddressSpace& owner) {
  std::uint64_t begin = UINT64_MAX;
  std::uint64_t end = 0;
  for (const Elf64_Phdr& part : file.parts()) {
    if (part.p_type != PT_LOAD) continue;
    if (part.p_filesz > part.p_memsz || part.p_vaddr + part.p_memsz < part.p_vaddr) return -ENOEXEC;
    begin = std::min(begin, part.p_vaddr / kPageBytes * kPageBytes);
    end = std::max(end, part.p_vaddr + part.p_memsz);
  }
  if (end == 0) return -ENOEXEC;
  if (file.head()->e_type == ET_DYN) return memory_.map(&owner, {end, PROT_NONE});
  return memory_.map(&owner, {end - begin, PROT_NONE, begin, MAP_FIXED_NOREPLACE}) < 0 ? -ENOMEM
                                                                                       : 0;
}

tl::expected<Loader::Image, long> Loader::map(const std::string& path, AddressSpace& owner) {
  const auto real_path = real_path_of(path);
  if (!real_path) return tl::unexpected(real_path.error());
  const ElfFile file(*real_path);
  Image image{.base = reserve(file, owner), .part_count = std::ssize(file.parts())};
  if (image.base < 0) return tl::unexpected(image.base);
  image.entry = image.base + static_cast<long>(file.head()->e_entry);
  for (const Elf64_Phdr& part : file.parts()) {
    if (part.p_type == PT_INTERP)
      image.interpreter = file.bytes().substr(part.p_offset, part.p_filesz - 1);
    if (part.p_type != PT_LOAD) continue;
    const Argument at{image.base + static_cast<long>(part.p_vaddr)};
    if (part.p_offset == 0) image.parts = at.value + static_cast<long>(file.head()->e_phoff);
    if (!map_part(file, part, at)) return tl::unexpected(-ENOEXEC);
    const std::size_t skipped = part.p_vaddr % kPageBytes;
    if ((part.p_flags & PF_X) != 0)
      add_code(owner,
               {{static_cast<char*>(at) - skipped, part.p_filesz + skipped},
                *real_path,
                part.p_offset - skipped});
  }
  return image;
}

tl::expected<Loader::Loaded, long> Loader::load(const std::string& path,
                                                Words arguments,
                                                const Words& environment) {
  const auto real_path = real_path_of(path);
  if (!real_path) return tl::unexpected(real_path.error());
  Loaded loaded{path, memory_.new_space()};
  if (const ElfFile file(*real_path); file.bytes().starts_with("#!")) {
    const Words first = interpreter_of(file.bytes());
    arguments.resize(std::max<std::size_t>(arguments.size(), 1));
    arguments[0] = path;
    arguments.insert(arguments.begin(), first.begin(), first.end());
    loaded.path = normal_path("/", first[0]);
  }
  const Visit visit(loaded.memory->host);
  const auto program = map(loaded.path, *loaded.memory);
  if (!program) return tl::unexpected(program.error());
  const auto loader = program->interpreter.empty()
                          ? Image{.entry = program->entry}
                          : map(normal_path("/", program->interpreter), *loaded.memory);
  if (!loader) return tl::unexpected(loader.error());
  const long bottom = memory_.map(loaded.memory.get(), {kStackBytes, PROT_READ | PROT_WRITE});
  if (bottom < 0) return tl::unexpected(bottom);

  loaded.memory->stack = {static_cast<char*>(Argument{bottom}), std::size_t{kStackBytes}};
  for (const std::string& word : arguments)
    loaded.memory->command_line += word + '\0';

  FirstStack stack(bottom + kStackBytes);
  std::string random(16, '\0');
  machine_.fill_randomly(random);
  // The executable is given the vDSO (AT_SYSINFO_EHDR), whose functions traps.cc has redirected to
  // the model.  Without a vDSO, Go would read the real time through the old vsyscall page, whose
  // calls are not trapped.
  // clang-format off
  const std::vector<long> auxiliary{
      AT_PHDR, program->parts, AT_PHENT, sizeof(Elf64_Phdr), AT_PHNUM, program->part_count,
      AT_BASE, loader->base, AT_ENTRY, program->entry, AT_PAGESZ, kPageBytes, AT_CLKTCK, 100,
      AT_UID, kUserId, AT_EUID, kUserId, AT_GID, kUserId, AT_EGID, kUserId, AT_SECURE, 0,
      AT_SYSINFO_EHDR, static_cast<long>(::getauxval(AT_SYSINFO_EHDR)),
      AT_RANDOM, stack.push(random), AT_EXECFN, stack.push(path), AT_PLATFORM, stack.push("x86_64"),
      AT_NULL, 0};
  // clang-format on
  // Programs that set their title expect the strings in order, one after the other.
  std::vector<long> words;
  std::size_t bytes = 0;
  for (const Words* const list : {&environment, &std::as_const(arguments)}) {
    words.push_back(0);
    for (auto word = list->rbegin(); word != list->rend(); ++word) {
      if ((bytes += word->size() + 1 + sizeof(long)) > kStackBytes / 4)
        return tl::unexpected(-E2BIG);
      words.push_back(stack.push(*word));
    }
  }
  words.push_back(std::ssize(arguments));
  std::ranges::reverse(words);
  words.insert(words.end(), auxiliary.begin(), auxiliary.end());
  loaded.registers.gregs[REG_RSP] = stack.finish(words);
  loaded.registers.gregs[REG_RIP] = loader->entry;
  return loaded;
}

}  // namespace holdfast::posix
