#include "tools/testing/posix/kernel/shared_heap.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <cstdint>
#include <new>
#include <utility>

#include <sys/mman.h>

#include "protocol/env/check.h"

#include "tools/testing/posix/kernel/traps.h"
#include "tools/testing/runner/allocation_hook.h"

namespace holdfast::posix {
namespace {

// Only the pages that are touched take memory.  The heap is smaller if the real machine limits the
// address space of a process.
constexpr std::size_t kHeapBytesMax = std::size_t{32} << 30;
constexpr std::size_t kHeapBytesMin = 64 << 20;

// This comes before each block.  The size of a block is a power of two.
struct alignas(std::max_align_t) BlockHead {
  std::size_t power = 0;
  BlockHead* next_free = nullptr;
};

// This lies at the start of the heap.
struct alignas(BlockHead) HeapHead {
  std::size_t used = sizeof(HeapHead);
  std::array<BlockHead*, 64> free_by_power{};
};

HeapHead* shared_heap = nullptr;
std::size_t shared_heap_bytes = 0;

}  // namespace

void start_shared_heap() {
  constexpr int kHow = MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE;
  void* memory = MAP_FAILED;
  for (std::size_t bytes = kHeapBytesMax; memory == MAP_FAILED; bytes /= 8) {
    HOLDFAST_CHECK(bytes >= kHeapBytesMin, errno);
    memory = ::mmap(nullptr, shared_heap_bytes = bytes, PROT_READ | PROT_WRITE, kHow, -1, 0);
  }
  // A core dump would otherwise write out all of it.
  ::madvise(memory, shared_heap_bytes, MADV_DONTDUMP);
  shared_heap = new (memory) HeapHead;
  tools::allocation_hook = [](std::size_t bytes) {
    return is_user_code_running() ? nullptr : allocate_shared(bytes);
  };
}

void* allocate_shared(std::size_t bytes) {
  HOLDFAST_CHECK(bytes < shared_heap_bytes, bytes);
  const std::size_t rounded = std::bit_ceil(std::max(bytes, sizeof(BlockHead)));
  const auto power = static_cast<std::size_t>(std::countr_zero(rounded));
  BlockHead*& first_free = shared_heap->free_by_power[power];
  if (first_free != nullptr) return std::exchange(first_free, first_free->next_free) + 1;
  char* const place = reinterpret_cast<char*>(shared_heap) + shared_heap->used;
  shared_heap->used += sizeof(BlockHead) + rounded;
  HOLDFAST_CHECK(shared_heap->used <= shared_heap_bytes, bytes);
  return new (place) BlockHead{power} + 1;
}

void free_shared(void* block) {
  BlockHead* const head = static_cast<BlockHead*>(block) - 1;
  head->next_free = std::exchange(shared_heap->free_by_power[head->power], head);
}

bool is_shared(const void* address) {
  const auto offset =
      reinterpret_cast<std::uintptr_t>(address) - reinterpret_cast<std::uintptr_t>(shared_heap);
  return offset < shared_heap_bytes;
}

}  // namespace holdfast::posix
