#include "tools/testing/posix/kernel/files/mappings.h"

#include <algorithm>

#include <sys/mman.h>
#include <sys/syscall.h>

namespace holdfast::posix {
namespace {

std::span<char> pages_of(char* at, std::size_t bytes) {
  return {at, (bytes + kPageBytes - 1) / kPageBytes * kPageBytes};
}

char* end_of(std::span<char> range) {
  return range.data() + range.size();
}

}  // namespace

long Mappings::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  const std::span<char> range = pages_of(a[0], a[1]);
  if (call.number == SYS_mmap && (a[3].value & MAP_ANONYMOUS) == 0) return map(call);
  if (call.number == SYS_mprotect) return protect(call, range);
  if (call.number == SYS_msync) return sync(range, a[2]);
  const Argument result{memory_.answer(call, threads_.process().memory.get())};
  if (result.value < 0) return result;
  if (call.number == SYS_munmap || (call.number == SYS_mmap && (a[3].value & MAP_FIXED) != 0))
    forget(range);
  if (call.number != SYS_mremap) return result;
  for (Mapping moved : within(range)) {
    // The new mapping is added before the old one is forgotten, because forget() frees the pages of
    // a file that has no mapping left.
    const auto kept = mappings_.insert(mappings_.end(), {{}, moved.file, moved.is_shared});
    forget(range);
    kept->bytes = pages_of(result, a[2]);
  }
  return result;
}

long Mappings::map(const SystemCall& call) {
  const auto& [at, length, protection, flags, descriptor, offset] = call.arguments;
  const bool is_shared = (flags.value & MAP_SHARED) != 0;
  const bool writes = is_shared && (protection.value & PROT_WRITE) != 0;
  const auto file = descriptors_.find<DiskFile>(descriptor);
  if (!file) return descriptors_.find(descriptor) ? -ENODEV : -EBADF;
  if (length.value == 0 || std::size_t{offset} % kPageBytes != 0) return -EINVAL;
  if (!file->is_readable() || (writes && !file->is_writable())) return -EACCES;
  // MAP_SYNC is refused, as it is on all but a few special devices.
  if ((flags.value & MAP_SYNC) != 0) return threads_.decline(call, EOPNOTSUPP);
  Inode& inode = *file->inode();
  if (inode.is_directory()) return -ENODEV;
  AddressSpace* const owner = threads_.process().memory.get();
  const Argument address{memory_.map(owner, at, length, PROT_NONE, flags)};
  if (address.value < 0) return address;
  const std::span<char> range = pages_of(address, length);
  forget(range);
  const long pages = inode.is_real() ? file->real_descriptor() : inode.pages();
  if (pages < 0) return pages;
  const int how = (is_shared && !inode.is_real() ? MAP_SHARED : MAP_PRIVATE) | MAP_FIXED;
  if (::mmap(address, length, protection, how, static_cast<int>(pages), offset) == MAP_FAILED)
    return -errno;
  if (!inode.is_real()) {
    mappings_.push_back({range, file, is_shared});
    if (writes) inode.watch_pages();
  } else if ((protection.value & PROT_EXEC) != 0) {
    add_code(*owner, {range, inode.real_path, offset});
  }
  return address;
}

long Mappings::protect(const SystemCall& call, std::span<char> range) {
  const bool writes = (call.arguments[2].value & PROT_WRITE) != 0;
  for (const Mapping& mapping : within(range)) {
    if (!writes || !mapping.is_shared) continue;
    if (!mapping.file->is_writable()) return -EACCES;
    mapping.file->inode()->watch_pages();
  }
  return memory_.answer(call, nullptr);
}

long Mappings::sync(std::span<char> range, int flags) {
  // The real msync() is called only to check the arguments.  The loop below syncs the simulated
  // disk.
  if (::msync(range.data(), range.size(), flags) != 0) return -errno;
  for (const Mapping& mapping : within(range)) {
    if ((flags & MS_SYNC) == 0 || !mapping.is_shared) continue;
    if (const long error = mapping.file->sync(SyncScope::kData)) return error;
  }
  return 0;
}

std::vector<Mappings::Mapping> Mappings::within(std::span<char> range) const {
  std::vector<Mapping> found;
  for (const Mapping& mapping : mappings_)
    if (mapping.bytes.data() < end_of(range) && range.data() < end_of(mapping.bytes))
      found.push_back(mapping);
  return found;
}

void Mappings::write_back() {
  for (const Mapping& mapping : mappings_)
    mapping.file->inode()->write_back();
}

void Mappings::forget(std::span<char> range) {
  for (const auto& [bytes, file, is_shared] : within(range)) {
    mappings_.remove_if(
        [at = bytes.data()](const Mapping& each) { return each.bytes.data() == at; });
    if (bytes.data() < range.data())
      mappings_.push_back({{bytes.data(), range.data()}, file, is_shared});
    if (end_of(range) < end_of(bytes))
      mappings_.push_back({{end_of(range), end_of(bytes)}, file, is_shared});
    const auto is_same = [&, &inode = file->inode()](const Mapping& each) {
      return each.file->inode() == inode;
    };
    if (std::ranges::none_of(mappings_, is_same)) file->inode()->drop_pages();
  }
}

}  // namespace holdfast::posix
