#include "tools/testing/posix/kernel/files/real_files.h"

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <set>
#include <sstream>

#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "protocol/env/hash.h"
#include "protocol/env/time.h"

#include "tools/testing/posix/kernel/elf_file.h"
#include "tools/testing/runner/stack.h"

extern "C" void register_frames(void* frames) __asm__("__register_frame");

namespace holdfast::posix {
namespace {

std::string_view file_name_of(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

char* base_of(const AddressSpace::Code& code, const ElfFile& file) {
  return code.bytes.data() - file.address_of(code.offset);
}

// Registers the unwind table of `code`, so that stack traces can pass through it.  By itself, the
// unwinder knows only the files that the test program has loaded.
void tell_unwinder(const AddressSpace::Code& code) {
  static std::set<const char*> told;
  // The dynamic loader (ld-*.so) is skipped, because its table lacks the end mark that the unwinder
  // needs.
  if (file_name_of(code.real_path).starts_with("ld-") || !told.insert(code.bytes.data()).second)
    return;
  const ElfFile file(code.real_path);
  for (const Elf64_Phdr& part : file.parts()) {
    if (part.p_type != PT_GNU_EH_FRAME) continue;
    // The table's address is relative to its own field, which follows four bytes of encodings.
    char* const field = base_of(code, file) + part.p_vaddr + 4;
    register_frames(field + from_bytes<std::int32_t>({field, 4}));
  }
}

}  // namespace

RealFiles::RealFiles(Simulator& simulator, std::map<std::string, std::string> shown)
    : simulator_(simulator),
      shown_(std::move(shown)) {
  for (const char* path : kSystemFolders)
    shown_.emplace(path, path);
}

std::optional<std::string> RealFiles::real_path_of(const std::string& path) const {
  for (std::size_t end = path.size(); end != 0; end = path.rfind('/', end - 1)) {
    if (const auto found = shown_.find(path.substr(0, end)); found != shown_.end())
      return found->second + path.substr(end);
  }
  return std::nullopt;
}

bool RealFiles::leads_to_shown(const std::string& path) const {
  const auto next = shown_.lower_bound(path + '/');
  return next != shown_.end() && next->first.starts_with(path + '/');
}

std::optional<RealFiles::Found> RealFiles::find(const std::string& path) const {
  const std::optional<std::string> real_path = real_path_of(path);
  struct stat status = {};
  if (!real_path || ::stat(real_path->c_str(), &status) != 0) return std::nullopt;
  if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) return std::nullopt;
  // Real files have the time 0, so that a run is the same in every copy of them.  But Python uses
  // its compiled modules only if their sources have the right time.  Only packages keep that
  // time in every copy.
  const bool is_packaged_module = path.ends_with(".py") && real_path->starts_with("/usr/");
  const std::int64_t seconds = is_packaged_module ? status.st_mtim.tv_sec : 0;
  return Found{{.number = hash_bytes(path) >> 1,
                .mode = status.st_mode & (S_IFMT | 0777),
                .modified_ns = Duration::seconds(seconds).ns()},
               S_ISREG(status.st_mode) ? status.st_size : 0,
               *real_path};
}

std::string RealFiles::without_links(const std::string& path) const {
  std::error_code error;
  const std::string target = std::filesystem::canonical(real_path_of(path).value_or(""), error);
  return !error && real_path_of(target) == target ? target : path;
}

std::string RealFiles::list(const std::string& path, std::string entries) const {
  std::set<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator each(real_path_of(path).value_or(""), error), end;
       !error && each != end;
       each.increment(error))
    names.insert(each->path().filename());
  for (const std::string& name : names)
    if (const auto found = find(path + '/' + name)) add_entry(entries, name, found->attributes);
  return entries;
}

void RealFiles::note_use(const std::string& real_path) {
  simulator_.send({Message::Kind::kRealFile, {}, real_path});
}

std::string normal_path(const std::string& directory, std::string_view name) {
  std::string path = (std::filesystem::path(directory) / name).lexically_normal();
  if (path.size() > 1 && path.back() == '/') path.pop_back();
  return path;
}

std::map<std::string, std::string> own_libraries_of(const std::string& path,
                                                    const std::string& real_path) {
  namespace fs = std::filesystem;
  std::map<std::string, std::string> libraries;
  std::error_code error;
  const fs::path real_origin = fs::canonical(real_path, error).parent_path();
  std::istringstream folders(ElfFile(real_path).library_path());
  for (std::string folder; std::getline(folders, folder, ':');) {
    if (folder.starts_with("$ORIGIN") || folder.starts_with("${ORIGIN}")) {
      folder.replace(0, folder.find('/'), ".");
    } else if (!folder.starts_with('/')) {
      continue;
    }
    const std::string seen_folder = normal_path(fs::path(path).parent_path(), folder);
    const std::string real_folder = normal_path(real_origin, folder);
    if (seen_folder == real_folder && seen_folder.starts_with("/usr/")) continue;
    for (fs::directory_iterator each(real_folder, error), end; !error && each != end;
         each.increment(error)) {
      const std::string name = each->path().filename();
      if (name.ends_with(".so") || name.find(".so.") != std::string::npos)
        libraries[normal_path(seen_folder, name)] = each->path();
    }
  }
  return libraries;
}

void add_code(AddressSpace& owner, AddressSpace::Code code) {
  if (file_name_of(code.real_path).starts_with("libstdc++.so")) {
    // These instructions return four bytes of getrandom().
    using namespace std::string_view_literals;
    constexpr std::string_view kAsks =
        "\x50\x48\x89\xe7\xbe\x04\0\0\0\x31\xd2\xb8\x3e\x01\0\0\x0f\x05\x58\xc3"sv;
    const ElfFile file(code.real_path);
    file.for_each_function([&](const char* name, const Elf64_Sym& symbol) {
      if (std::strcmp(name, "_ZNSt13random_device9_M_getvalEv") != 0) return;
      ::mprotect(code.bytes.data(), code.bytes.size(), PROT_READ | PROT_WRITE);
      kAsks.copy(base_of(code, file) + symbol.st_value, kAsks.size());
      ::mprotect(code.bytes.data(), code.bytes.size(), PROT_READ | PROT_EXEC);
    });
  }
  owner.code.push_back(std::move(code));
}

std::string stack_within(const AddressSpace& owner) {
  constexpr int kLinesMax = 10;
  for (const AddressSpace::Code& code : owner.code) {
    // msync() fails for unmapped memory, so this skips a library that has been unloaded.
    if (::msync(code.bytes.data(), code.bytes.size(), MS_ASYNC) == 0) tell_unwinder(code);
  }
  const tools::Stack stack = tools::this_stack();
  std::string text;
  for (const void* const frame : std::span(stack.frames).first(std::size_t(stack.count))) {
    // The byte before a return address belongs to the call.
    const char* const at = static_cast<const char*>(frame) - 1;
    const auto code = std::ranges::find_if(owner.code, [&](const AddressSpace::Code& each) {
      return at >= each.bytes.data() && at < each.bytes.data() + each.bytes.size();
    });
    if (code == owner.code.end() || std::ranges::count(text, '\n') == kLinesMax) continue;
    const ElfFile file(code->real_path);
    const auto address = static_cast<std::uint64_t>(at - base_of(*code, file));
    std::string function;
    file.for_each_function([&](const char* name, const Elf64_Sym& symbol) {
      if (address - symbol.st_value < symbol.st_size) function = " " + tools::demangled(name);
    });
    text += fmt::format("  in {}+{:#x}{:.100}\n", file_name_of(code->real_path), address, function);
  }
  return text;
}

}  // namespace holdfast::posix
