#include "tools/testing/posix/kernel/memory.h"

#include <algorithm>
#include <array>
#include <memory>

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace holdfast::posix {

namespace {

// Linux uses no address below kMemoryEnd for libraries, or for a program that can be loaded
// anywhere.  The test program gets its mappings from kFirstAddress to kExecutablesAddress.  An
// executable gets them above that, but may choose lower addresses too.
constexpr std::uintptr_t kFirstAddress = 0x1000'0000'0000;
constexpr std::uintptr_t kExecutablesAddress = 0x2000'0000'0000;
constexpr std::uintptr_t kMemoryEnd = 0x5000'0000'0000;

// If the test program itself has fixed addresses, they are low, and its heap follows them.
std::uintptr_t lowest_free_address() {
  const auto heap_end = static_cast<std::uintptr_t>(::syscall(SYS_brk, 0));
  return heap_end < kFirstAddress ? heap_end + (1 << 30) : 0x10000;
}

void claim(AddressSpace& space, std::uintptr_t begin, std::uintptr_t end) {
  auto after = space.ranges.upper_bound(end);
  while (after != space.ranges.begin() && std::prev(after)->second >= begin) {
    --after;
    begin = std::min(begin, after->first);
    end = std::max(end, after->second);
    after = space.ranges.erase(after);
  }
  space.ranges[begin] = end;
}

// Returns 0 if there is no room.
std::uintptr_t unused_address(AddressSpace& space, std::size_t bytes) {
  std::uintptr_t at = space.next;
  for (const auto& [begin, end] : space.ranges)
    if (begin < at + bytes && at < end) at = end;
  if (at + bytes > space.end) return 0;
  space.next = at + bytes;
  return at;
}

void advise_all(const AddressSpace& space, long advice) {
  for (const auto& [begin, end] : space.ranges)
    ::syscall(SYS_madvise, begin, end - begin, advice);
}

}  // namespace

Memory::Memory()
    : of_first_process_{first_host(), kFirstAddress, kExecutablesAddress},
      lowest_(lowest_free_address()) {}

Host Memory::empty_host() {
  if (!idle_.empty()) {
    const Host host = idle_.back();
    idle_.pop_back();
    return host;
  }
  // No host is idle, so this one has an executable, which the new host must not inherit.
  const AddressSpace& tenant = *tenants_.at(this_host());
  advise_all(tenant, MADV_DONTFORK);
  const Host host = copy_host();
  advise_all(tenant, MADV_DOFORK);
  return host;
}

std::shared_ptr<AddressSpace> Memory::new_space() {
  auto* const space = new AddressSpace{empty_host(), kExecutablesAddress, kMemoryEnd};
  tenants_[space->host] = space;
  return {space, [this](const AddressSpace* old) {
            const std::unique_ptr<const AddressSpace> owned(old);
            const Visit visit(old->host);
            for (const auto& [begin, end] : old->ranges)
              ::syscall(SYS_munmap, begin, end - begin);
            tenants_.erase(old->host);
            idle_.push_back(old->host);
          }};
}

std::shared_ptr<AddressSpace> Memory::copy_of(const AddressSpace& original) {
  auto* const space = new AddressSpace(original);
  space->host = copy_host();
  tenants_[space->host] = space;
  return {space, [this](const AddressSpace* old) {
            const std::unique_ptr<const AddressSpace> owned(old);
            const Host next = this_host() == old->host ? first_host() : this_host();
            tenants_.erase(old->host);
            move_to(old->host);
            end_host(next);
          }};
}

long Memory::answer(const SystemCall& call, AddressSpace* owner) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_mmap:
      if ((a[3].value & MAP_ANONYMOUS) == 0) return kNotModelled;
      return map(owner, {a[1], a[2], a[0], a[3]});
    case SYS_mremap:
      return remap(owner, call);
    case SYS_munmap:
      return result_of(::munmap(a[0], a[1]));
    case SYS_mprotect:
      return result_of(::mprotect(a[0], a[1], a[2]));
    case SYS_madvise: {
      // Advice that does not change the contents of memory is ignored.
      constexpr std::array kHeeded{MADV_DONTNEED, MADV_WIPEONFORK, MADV_KEEPONFORK};
      if (std::ranges::count(kHeeded, int{a[2]}) == 0) return 0;
      return result_of(::madvise(a[0], a[1], a[2]));
    }
    case SYS_brk:
      // The real break belongs to the malloc arena of the modelled kernel, so the first process
      // cannot move it.
      return owner != nullptr ? move_break(*owner, a[0]) : ::syscall(SYS_brk, 0);
    case SYS_mincore: {
      // Every page is reported as resident, so that the result does not depend on the real machine.
      const long result = result_of(::mincore(a[0], a[1], a[2]));
      const std::size_t pages = whole_pages(a[1]) / kPageBytes;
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

bool Memory::may_choose(const AddressSpace* owner, std::uintptr_t at, std::size_t bytes) const {
  const auto is_within = [&](std::uintptr_t begin, std::uintptr_t end) {
    return at >= begin && at < end && bytes <= end - at;
  };
  if (owner == nullptr) return is_within(kFirstAddress, of_first_process_.next);
  return is_within(lowest_, kFirstAddress) || is_within(kExecutablesAddress, kMemoryEnd);
}

long Memory::map(AddressSpace* owner, const Request& request) {
  const std::size_t bytes = request.bytes;
  const int flags = request.flags;
  std::uintptr_t at = request.at;
  if (bytes == 0 || bytes > kMemoryEnd) return bytes == 0 ? -EINVAL : -ENOMEM;
  AddressSpace& space = owner != nullptr ? *owner : of_first_process_;
  // The dynamic loader writes to most pages of a library's data.  To copy them all at once is much
  // faster than a page fault for each.
  constexpr std::size_t kCopiedBytesMax = 1 << 20;
  const bool is_library_data = request.file >= 0 && (flags & MAP_FIXED) != 0 &&
                               (request.protection & PROT_WRITE) != 0 && bytes <= kCopiedBytesMax;
  const int kind = (is_library_data ? MAP_POPULATE : 0) |
                   ((flags & MAP_SHARED) != 0 ? MAP_SHARED : MAP_PRIVATE) | MAP_NORESERVE |
                   (request.file < 0 ? MAP_ANONYMOUS : 0);
  const auto map_at = [&](std::uintptr_t address, long place) {
    return result_of(::syscall(SYS_mmap,
                               address,
                               bytes,
                               long{request.protection},
                               kind | place,
                               long{request.file},
                               request.offset));
  };
  const int demand = flags & (MAP_FIXED | MAP_FIXED_NOREPLACE);
  if (demand == 0) at = owner != nullptr ? at - at % kPageBytes : 0;
  if (may_choose(owner, at, bytes)) {
    const long result = map_at(at, demand != 0 ? demand : MAP_FIXED_NOREPLACE);
    if (result >= 0) claim(space, at, at + whole_pages(bytes));
    if (result >= 0 || demand != 0) return result;
  }
  if ((demand & MAP_FIXED_NOREPLACE) != 0) return -EEXIST;
  if (demand != 0 || (flags & MAP_32BIT) != 0) return kNotModelled;
  // At least one page stays free after each mapping.
  const std::size_t taken = (bytes / kPageBytes + 2) * kPageBytes;
  at = unused_address(space, taken);
  if (at == 0) return -ENOMEM;
  claim(space, at, at + taken);
  return map_at(at, MAP_FIXED_NOREPLACE);
}

long Memory::remap(AddressSpace* owner, const SystemCall& call) {
  const long at = call.arguments[0];
  const std::size_t bytes = call.arguments[1];
  const std::size_t new_bytes = call.arguments[2];
  const int flags = call.arguments[3];
  if ((flags & ~MREMAP_MAYMOVE) != 0) return kNotModelled;
  if (new_bytes <= bytes) return result_of(::syscall(SYS_mremap, at, bytes, new_bytes, 0L));
  const long to = flags == 0 ? -ENOMEM : map(owner, {new_bytes, PROT_NONE});
  if (to < 0) return to;
  return result_of(
      ::syscall(SYS_mremap, at, bytes, new_bytes, long{MREMAP_MAYMOVE | MREMAP_FIXED}, to));
}

long Memory::move_break(AddressSpace& owner, const char* to) {
  constexpr std::size_t kHeapBytes = 1 << 30;
  if (owner.heap.empty()) {
    const Argument at{map(&owner, {kHeapBytes, PROT_READ | PROT_WRITE})};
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
