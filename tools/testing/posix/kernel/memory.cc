#include "tools/testing/posix/kernel/memory.h"

#include <cerrno>

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace holdfast::posix {
namespace {

long result_of(long returned) {
  return returned == -1 ? -errno : returned;
}

}  // namespace

long Memory::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_mmap:
      return (a[3].value & MAP_ANONYMOUS) != 0 ? map(a[0], a[1], a[2], a[3]) : kNotModelled;
    case SYS_mremap:
      return remap(a[0], a[1], a[2], a[3]);
    case SYS_munmap:
      return result_of(::munmap(a[0], a[1]));
    case SYS_mprotect:
      return result_of(::mprotect(a[0], a[1], a[2]));
    case SYS_madvise:
      // Only MADV_DONTNEED changes the contents of memory, so other advice is ignored.
      return int{a[2]} == MADV_DONTNEED ? result_of(::madvise(a[0], a[1], MADV_DONTNEED)) : 0;
    case SYS_brk:
      // The program break belongs to the malloc arena of the modelled kernel, so user code cannot
      // move it.
      return ::syscall(SYS_brk, 0);
    case SYS_msync:
    case SYS_mlock:
    case SYS_munlock:
      return 0;
    default:
      return kNotModelled;
  }
}

long Memory::map(std::uintptr_t at, std::size_t bytes, int protection, int flags) {
  constexpr std::size_t kPage = 4096;
  const bool is_fixed = (flags & MAP_FIXED) != 0;
  if (bytes + 2 * kPage < bytes || bytes + 2 * kPage > kEnd - next_) return -ENOMEM;
  if (is_fixed ? at < kFirst || at + bytes > next_
               : (flags & (MAP_FIXED_NOREPLACE | MAP_32BIT)) != 0)
    return kNotModelled;
  if (!is_fixed) {
    at = next_;
    next_ += (bytes / kPage + 2) * kPage;
  }
  const long how =
      MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | (is_fixed ? MAP_FIXED : MAP_FIXED_NOREPLACE);
  return result_of(::syscall(SYS_mmap, at, bytes, long{protection}, how, -1L, 0L));
}

long Memory::remap(std::uintptr_t at, std::size_t bytes, std::size_t new_bytes, int flags) {
  if ((flags & ~MREMAP_MAYMOVE) != 0) return kNotModelled;
  if (new_bytes <= bytes) return result_of(::syscall(SYS_mremap, at, bytes, new_bytes, 0L));
  const long to = flags == 0 ? -ENOMEM : map(0, new_bytes, PROT_NONE, 0);
  if (to < 0) return to;
  return result_of(
      ::syscall(SYS_mremap, at, bytes, new_bytes, long{MREMAP_MAYMOVE | MREMAP_FIXED}, to));
}

}  // namespace holdfast::posix
