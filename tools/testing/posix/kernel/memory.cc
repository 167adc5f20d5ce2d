#include "tools/testing/posix/kernel/memory.h"

#include <algorithm>
#include <memory>

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace holdfast::posix {

AddressSpace::~AddressSpace() {
  for (const std::span<char> range : ranges)
    ::munmap(range.data(), range.size());
}

long Memory::answer(const SystemCall& call, AddressSpace* owner) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_mmap:
      return (a[3].value & MAP_ANONYMOUS) != 0 ? map(owner, a[0], a[1], a[2], a[3]) : kNotModelled;
    case SYS_mremap:
      return remap(owner, call);
    case SYS_munmap:
      return result_of(::munmap(a[0], a[1]));
    case SYS_mprotect:
      return result_of(::mprotect(a[0], a[1], a[2]));
    case SYS_madvise:
      // Only MADV_DONTNEED changes the contents of memory, so other advice is ignored.
      return int{a[2]} == MADV_DONTNEED ? result_of(::madvise(a[0], a[1], MADV_DONTNEED)) : 0;
    case SYS_brk:
      // The real break belongs to the malloc arena of the modelled kernel, so the first process
      // cannot move it.
      return owner != nullptr ? move_break(*owner, a[0]) : ::syscall(SYS_brk, 0);
    case SYS_mincore: {
      // Every page is reported as resident, so that the result does not depend on the real machine.
      const long result = result_of(::mincore(a[0], a[1], a[2]));
      const std::size_t pages = (std::size_t{a[1]} + kPageBytes - 1) / kPageBytes;
      if (result == 0) std::fill_n(static_cast<char*>(a[2]), pages, 1);
      return result;
    }
    case SYS_mlock:
    case SYS_munlock:
    case SYS_mlockall:
    case SYS_munlockall:
      return 0;
    default:
      return kNotModelled;
  }
}

long Memory::map(
    AddressSpace* owner, std::uintptr_t at, std::size_t bytes, int protection, int flags) {
  const bool is_fixed = (flags & MAP_FIXED) != 0;
  if (bytes + 2 * kPageBytes < bytes || bytes + 2 * kPageBytes > kEnd - next_) return -ENOMEM;
  if (is_fixed ? at < kFirst || at + bytes > next_
               : (flags & (MAP_FIXED_NOREPLACE | MAP_32BIT)) != 0)
    return kNotModelled;
  if (!is_fixed) {
    at = next_;
    const std::size_t taken = (bytes / kPageBytes + 2) * kPageBytes;
    next_ += taken;
    char* const begin = reinterpret_cast<char*>(at);
    // A range that directly follows the previous one is merged with it, to keep the list short.
    if (owner != nullptr &&
        (owner->ranges.empty() || std::to_address(owner->ranges.back().end()) != begin))
      owner->ranges.emplace_back(begin, 0);
    if (owner != nullptr) owner->ranges.back() = {owner->ranges.back().data(), begin + taken};
  }
  const long how =
      MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | (is_fixed ? MAP_FIXED : MAP_FIXED_NOREPLACE);
  return result_of(::syscall(SYS_mmap, at, bytes, long{protection}, how, -1L, 0L));
}

long Memory::remap(AddressSpace* owner, const SystemCall& call) {
  const long at = call.arguments[0];
  const std::size_t bytes = call.arguments[1];
  const std::size_t new_bytes = call.arguments[2];
  const int flags = call.arguments[3];
  if ((flags & ~MREMAP_MAYMOVE) != 0) return kNotModelled;
  if (new_bytes <= bytes) return result_of(::syscall(SYS_mremap, at, bytes, new_bytes, 0L));
  const long to = flags == 0 ? -ENOMEM : map(owner, 0, new_bytes, PROT_NONE, 0);
  if (to < 0) return to;
  return result_of(
      ::syscall(SYS_mremap, at, bytes, new_bytes, long{MREMAP_MAYMOVE | MREMAP_FIXED}, to));
}

long Memory::move_break(AddressSpace& owner, const char* to) {
  constexpr std::size_t kHeapBytes = 1 << 30;
  if (owner.heap.empty()) {
    const Argument at{map(&owner, 0, kHeapBytes, PROT_READ | PROT_WRITE, 0)};
    if (at.value < 0) return 0;
    owner.heap = {static_cast<char*>(at), kHeapBytes};
  }
  const auto wanted = static_cast<std::size_t>(to - owner.heap.data());
  if (wanted < owner.heap_bytes)
    std::ranges::fill(owner.heap.subspan(wanted, owner.heap_bytes - wanted), 0);
  if (wanted <= kHeapBytes) owner.heap_bytes = wanted;
  return reinterpret_cast<long>(owner.heap.data() + owner.heap_bytes);
}

}  // namespace holdfast::posix
