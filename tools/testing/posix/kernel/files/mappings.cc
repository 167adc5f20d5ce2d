#include "tools/testing/posix/kernel/files/mappings.h"

#include <algorithm>

#include <sys/mman.h>
#include <sys/syscall.h>

namespace holdfast::posix {
namespace {

std::span<char> pages_of(char* at, std::size_t bytes) {
  return {at, whole_pages(bytes)};
}

char* end_of(std::span<char> range) {
  return range.data() + range.size();
}

}  // namespace

Mappings::Mappings(Threads& threads, Memory& memory, Descriptors& descriptors)
    : threads_(threads),
      memory_(memory),
      descriptors_(descriptors) {
  threads.shared_futex = [this](const int* word) -> std::optional<Threads::Futex> {
    char* const at = reinterpret_cast<char*>(const_cast<int*>(word));
    for (const Mapping& each : within({at, sizeof *word}))
      if (each.shared) return {{each.shared.get(), each.offset + (at - each.bytes.data())}};
    return std::nullopt;
  };
}

long Mappings::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  const std::span<char> range = pages_of(a[0], a[1]);
  if (call.number == SYS_mmap && (a[3].value & MAP_ANONYMOUS) == 0) return map(call);
  if (call.number == SYS_mprotect) return protect(call, range);
  if (call.number == SYS_msync) return sync(range, a[2]);
  const Argument result{memory_.answer(call, own_space())};
  if (result.value < 0) return result;
  if (call.number == SYS_munmap || (call.number == SYS_mmap && (a[3].value & MAP_FIXED) != 0))
    forget(range);
  if (call.number == SYS_mmap && (a[3].value & MAP_SHARED) != 0)
    add({pages_of(result, a[1]), std::make_shared<char>()});
  if (call.number == SYS_mremap) note_move(range, pages_of(result, a[2]));
  return result;
}

void Mappings::note_move(std::span<char> from, std::span<char> to) {
  for (Mapping moved : within(from)) {
    moved.offset += from.data() - moved.bytes.data();
    moved.bytes = to;
    replace(from, moved);
  }
}

long Mappings::map(const SystemCall& call) {
  const auto& [at, length, protection, flags, descriptor, offset] = call.arguments;
  const bool shares = (flags.value & MAP_SHARED) != 0;
  const bool writes = shares && (protection.value & PROT_WRITE) != 0;
  const auto file = descriptors_.find<DiskFile>(descriptor);
  if (!file) return descriptors_.find(descriptor) ? -ENODEV : -EBADF;
  if (length.value == 0 || std::size_t{offset} % kPageBytes != 0) return -EINVAL;
  if (!file->is_readable() || (writes && !file->is_writable())) return -EACCES;
  // MAP_SYNC is refused, as it is on all but a few special devices.
  if ((flags.value & MAP_SYNC) != 0) return threads_.decline(call, EOPNOTSUPP);
  Inode& inode = *file->inode();
  if (inode.is_directory()) return -ENODEV;
  const long pages = inode.is_real() ? file->real_descriptor() : inode.pages();
  if (pages < 0) return pages;
  // A real file is always mapped privately, so that nothing can change it.
  const int how = inode.is_real() ? int{flags} & ~MAP_SHARED : int{flags};
  const Argument address{
      memory_.map(own_space(), {length, protection, at, how, static_cast<int>(pages), offset})};
  if (address.value < 0) return address;
  const std::span<char> range = pages_of(address, length);
  if (!inode.is_real()) {
    add({range, shares ? file->inode() : nullptr, file, offset});
    if (writes) inode.watch_pages();
  } else {
    forget(range);
    if ((protection.value & PROT_EXEC) != 0)
      add_code(*own_space(), {range, inode.real_path, offset});
  }
  return address;
}

long Mappings::protect(const SystemCall& call, std::span<char> range) {
  const bool writes = (call.arguments[2].value & PROT_WRITE) != 0;
  for (const Mapping& mapping : within(range)) {
    if (!writes || !mapping.shared || !mapping.file) continue;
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
    if ((flags & MS_SYNC) == 0 || !mapping.shared || !mapping.file) continue;
    if (const long error = mapping.file->sync(SyncScope::kData)) return error;
  }
  return 0;
}

std::vector<Mappings::Mapping> Mappings::within(std::span<char> range) const {
  std::vector<Mapping> found;
  for (const Mapping& mapping : mappings_)
    if (mapping.owner == own_space() && mapping.bytes.data() < end_of(range) &&
        range.data() < end_of(mapping.bytes))
      found.push_back(mapping);
  return found;
}

void Mappings::write_back() {
  for (const Mapping& mapping : mappings_)
    if (mapping.file) mapping.file->inode()->write_back();
}

void Mappings::add(const Mapping& mapping) {
  replace(mapping.bytes, mapping);
}

void Mappings::replace(std::span<char> range, const Mapping& mapping) {
  // The new mapping is added before the old ones are forgotten, because forget() frees the pages of
  // a file that has no mapping left.
  Mapping& added = mappings_.emplace_back(mapping);
  added.bytes = {};
  added.owner = own_space();
  forget(range);
  added.bytes = mapping.bytes;
}

void Mappings::copy(const AddressSpace& from, const AddressSpace& to) {
  for (const Mapping& mapping : mappings_)
    if (mapping.owner == &from) mappings_.emplace_back(mapping).owner = &to;
}

void Mappings::forget(std::span<char> range) {
  for (const Mapping& old : within(range)) {
    mappings_.remove_if([&](const Mapping& each) {
      return each.owner == old.owner && each.bytes.data() == old.bytes.data();
    });
    if (old.bytes.data() < range.data())
      mappings_.emplace_back(old).bytes = {old.bytes.data(), range.data()};
    if (end_of(range) < end_of(old.bytes)) {
      Mapping& rest = mappings_.emplace_back(old);
      rest.bytes = {end_of(range), end_of(old.bytes)};
      rest.offset += end_of(range) - old.bytes.data();
    }
    drop_if_unmapped(old.file);
  }
}

void Mappings::forget_all(const AddressSpace& owner) {
  std::vector<std::shared_ptr<DiskFile>> files;
  for (const Mapping& mapping : mappings_)
    if (mapping.owner == &owner) files.push_back(mapping.file);
  mappings_.remove_if([&](const Mapping& each) { return each.owner == &owner; });
  for (const std::shared_ptr<DiskFile>& file : files)
    drop_if_unmapped(file);
}

void Mappings::drop_if_unmapped(const std::shared_ptr<DiskFile>& file) const {
  const auto is_same = [&](const Mapping& each) {
    return each.file && each.file->inode() == file->inode();
  };
  if (file && std::ranges::none_of(mappings_, is_same)) file->inode()->drop_pages();
}

}  // namespace holdfast::posix
