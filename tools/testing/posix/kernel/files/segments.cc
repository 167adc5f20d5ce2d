#include "tools/testing/posix/kernel/files/segments.h"

#include <algorithm>

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace holdfast::posix {

struct Segments::Segment {
  Segment() = default;

  ~Segment() { ::close(pages); }

  Segment(const Segment&) = delete;
  Segment& operator=(const Segment&) = delete;

  const int pages = ::memfd_create("segment", MFD_CLOEXEC);
  shmid_ds status{};
};

long Segments::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  if (threads_.process().is_first()) return kNotModelled;
  switch (call.number) {
    case SYS_shmget:
      return get(a[0], a[1], a[2]);
    case SYS_shmat:
      return attach(a[0], a[1], a[2]);
    case SYS_shmdt:
      return detach(a[0]);
    case SYS_shmctl:
      return control(a[0], a[1], a[2]);
    default:
      return kNotModelled;
  }
}

std::shared_ptr<Segments::Segment> Segments::find(int id) const {
  return id >= 0 && id < std::ssize(all_) ? all_[static_cast<std::size_t>(id)].lock() : nullptr;
}

long Segments::get(key_t key, std::size_t bytes, int flags) {
  // The number is Linux's default, and the size is the memory of a simulated machine.
  constexpr std::size_t kSegmentsMax = 4096;
  constexpr std::size_t kSharedBytesMax = std::size_t{8} << 30;
  for (const auto& [id, segment] : kept_) {
    if (key == IPC_PRIVATE || segment->status.shm_perm.__key != key) continue;
    if ((flags & IPC_CREAT) != 0 && (flags & IPC_EXCL) != 0) return -EEXIST;
    return bytes > segment->status.shm_segsz ? -EINVAL : id;
  }
  if (key != IPC_PRIVATE && (flags & IPC_CREAT) == 0) return -ENOENT;
  if (bytes == 0) return -EINVAL;
  if (bytes > kSharedBytesMax || (flags & SHM_HUGETLB) != 0) return -ENOMEM;
  if (kept_.size() == kSegmentsMax) return -ENOSPC;
  const auto segment = std::make_shared<Segment>();
  if (::ftruncate(segment->pages, static_cast<off_t>(bytes)) != 0) return -ENFILE;
  segment->status.shm_perm = {key, kUserId, kUserId, kUserId, kUserId, mode_t(flags) & 0777};
  segment->status.shm_segsz = bytes;
  segment->status.shm_cpid = threads_.process().id;
  const int id = static_cast<int>(all_.size());
  all_.emplace_back(kept_[id] = segment);
  return id;
}

long Segments::attach(int id, std::uintptr_t at, int flags) {
  const std::shared_ptr<Segment> segment = find(id);
  if ((flags & SHM_RND) != 0) at -= at % kPageBytes;
  if (!segment) return -EINVAL;
  const std::size_t bytes = whole_pages(segment->status.shm_segsz);
  const int place = at == 0 ? 0 : (flags & SHM_REMAP) != 0 ? MAP_FIXED : MAP_FIXED_NOREPLACE;
  const int protection = PROT_READ | ((flags & SHM_RDONLY) != 0 ? 0 : PROT_WRITE) |
                         ((flags & SHM_EXEC) != 0 ? PROT_EXEC : 0);
  const Argument address{memory_.map(threads_.process().memory.get(),
                                     {bytes, protection, at, MAP_SHARED | place, segment->pages})};
  if (address.value < 0) return address.value == -EEXIST ? -EINVAL : address.value;
  mappings_.add({{static_cast<char*>(address), bytes}, segment});
  segment->status.shm_lpid = threads_.process().id;
  return address;
}

long Segments::detach(char* at) {
  for (const Mappings::Mapping& mapping : mappings_.within({at, 1})) {
    const auto is_mapped = [&](const auto& each) { return each.lock() == mapping.shared; };
    if (mapping.bytes.data() != at || mapping.file || std::ranges::none_of(all_, is_mapped)) break;
    return mappings_.answer(
        {SYS_munmap, {{{reinterpret_cast<long>(at)}, {std::ssize(mapping.bytes)}}}});
  }
  return -EINVAL;
}

long Segments::control(int id, int command, shmid_ds* status) {
  const std::shared_ptr<Segment> segment = find(id);
  if (!segment) return -EINVAL;
  ipc_perm& rights = segment->status.shm_perm;
  switch (command) {
    case IPC_STAT:
      *status = segment->status;
      // Each owner is a mapping, except for this function and `kept_`.
      status->shm_nattch = static_cast<shmatt_t>(segment.use_count()) - 1 - kept_.count(id);
      return 0;
    case IPC_SET:
      rights.mode = (rights.mode & ~0777U) | (status->shm_perm.mode & 0777);
      return 0;
    case IPC_RMID:
      rights.__key = IPC_PRIVATE;
      rights.mode |= SHM_DEST;
      kept_.erase(id);
      return 0;
    case SHM_LOCK:
    case SHM_UNLOCK:
      return 0;
    default:
      return kNotModelled;
  }
}

}  // namespace holdfast::posix
