#pragma once

// An allocator for large tables with random access.  It asks the kernel for 2 MiB pages, because
// with small pages a look-up may also have to wait for address translation (a TLB miss).

#include <cstddef>
#include <new>

#include <sys/mman.h>

namespace holdfast::explore {

template <typename T>
struct HugePages {
  using value_type = T;

  HugePages() = default;

  template <typename Other>
  explicit HugePages(const HugePages<Other>&) {}

  T* allocate(std::size_t count) {
    const std::size_t bytes = count * sizeof(T);
    void* memory = ::operator new(bytes, alignment_of(bytes));
    // This is only a hint.  If it fails, the table still works, but more slowly.
    if (bytes >= kPage) ::madvise(memory, bytes, MADV_HUGEPAGE);
    return static_cast<T*>(memory);
  }

  void deallocate(T* memory, std::size_t count) {
    ::operator delete(memory, alignment_of(count * sizeof(T)));
  }

  friend bool operator==(const HugePages&, const HugePages&) { return true; }

 private:
  static constexpr std::size_t kPage = std::size_t{2} << 20;

  static std::align_val_t alignment_of(std::size_t bytes) {
    return std::align_val_t{bytes >= kPage ? kPage : alignof(T)};
  }
};

}  // namespace holdfast::explore
