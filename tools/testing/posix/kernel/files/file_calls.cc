#include "tools/testing/posix/kernel/files/file_calls.h"

#include <algorithm>

#include <sys/mman.h>
#include <sys/syscall.h>

namespace holdfast::posix {

long FileCalls::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  auto file = parts_.descriptors.find<DiskFile>(a[0]);
  const long invalid = file || !parts_.descriptors.find(a[0]) ? -EBADF : -EINVAL;
  if (file && (file->flags & O_PATH) != 0) file = nullptr;
  switch (call.number) {
    case SYS_lseek:
      return file ? file->seek(a[1], a[2]) : invalid == -EBADF ? -EBADF : -ESPIPE;
    case SYS_ftruncate:
      return file ? file->truncate(a[1]) : invalid;
    case SYS_fallocate:
      return file ? allocate(call, *file) : invalid == -EBADF ? -EBADF : -ESPIPE;
    case SYS_fsync:
      return file ? file->sync(SyncScope::kAll) : invalid;
    case SYS_fdatasync:
      return file ? file->sync(SyncScope::kData) : invalid;
    case SYS_syncfs:
      return file ? sync_everything() : invalid;
    case SYS_sync:
      sync_everything();
      return 0;
    case SYS_flock:
      return file ? file->lock(a[1]) : invalid;
    case SYS_fcntl: {
      constexpr std::array kLocks{
          F_GETLK, F_SETLK, F_SETLKW, F_OFD_GETLK, F_OFD_SETLK, F_OFD_SETLKW};
      if (std::ranges::count(kLocks, int{a[1]}) == 0) return kNotModelled;
      return file ? file->lock_records(a[1], *static_cast<struct flock*>(a[2])) : invalid;
    }
    case SYS_getdents64:
      if (!file) return invalid == -EBADF ? -EBADF : -ENOTDIR;
      return list(*file, {static_cast<char*>(a[1]), unsigned{a[2]}});
    case SYS_sync_file_range:
      if (!file) return invalid == -EBADF ? -EBADF : -ESPIPE;
      return parts_.disk.noted(
          0, "sync_file_range", file->inode()->path + ": this makes nothing durable");
    case SYS_fadvise64:
    case SYS_readahead:
      return file ? 0 : invalid;
    default:
      return answer_about_transfers(call);
  }
}

long FileCalls::answer_about_transfers(const SystemCall& call) {
  const auto& a = call.arguments;
  const auto file = parts_.descriptors.find<DiskFile>(a[0]);
  const long invalid = parts_.descriptors.find(a[0]) ? -ESPIPE : -EBADF;
  const iovec one[]{{a[1], a[2]}};
  const std::span<const iovec> many(static_cast<iovec*>(a[1]), unsigned{a[2]});
  switch (call.number) {
    case SYS_pread64:
      return file ? file->read_at(a[3], one) : invalid;
    case SYS_pwrite64:
      return file ? file->write_at(a[3], one) : invalid;
    case SYS_preadv:
      return file ? file->read_at(a[3], many) : invalid;
    case SYS_pwritev:
      return file ? file->write_at(a[3], many) : invalid;
    // Given the offset -1, these two calls use the open file's current offset, like readv() and
    // writev().
    case SYS_preadv2:
      if (a[3].value == -1) return parts_.descriptors.answer({SYS_readv, a});
      return file ? file->read_at(a[3], many) : invalid;
    case SYS_pwritev2:
      if (a[3].value != -1) return file ? file->write_at(a[3], many, a[5]) : invalid;
      if (int{a[5]} != 0) return parts_.threads.decline(call, EOPNOTSUPP);
      return parts_.descriptors.answer({SYS_writev, a});
    default:
      return answer_about_queues(call);
  }
}

// Answers the calls for asynchronous I/O.  The model completes each request within io_submit(),
// which Linux is allowed to do too.
long FileCalls::answer_about_queues(const SystemCall& call) {
  const auto& a = call.arguments;
  const int process = parts_.threads.process().id;
  const auto found = queues_.find({process, a[0]});
  const std::shared_ptr<Completions> done = found == queues_.end() ? nullptr : found->second;
  switch (call.number) {
    case SYS_io_setup: {
      // libaio takes the queue's id for the address of a ring buffer, and reads it.  So the id is
      // the address of a page of zeros, where libaio finds no ring and falls back to a system call.
      const long address =
          parts_.memory.map(parts_.threads.process().memory.get(), {kPageBytes, PROT_READ});
      if (address < 0) return address;
      queues_[{process, address}] = std::make_shared<Completions>();
      return store(a[1], address);
    }
    case SYS_io_destroy:
      return queues_.erase({process, a[0]}) == 1 ? 0 : -EINVAL;
    case SYS_io_cancel:
      return -EINVAL;
    case SYS_io_submit:
      if (!done || a[1].value < 0) return -EINVAL;
      for (long i = 0; i < a[1].value; ++i)
        if (const long error = submit(*done, *static_cast<iocb**>(a[2])[i]))
          return i > 0 ? i : error;
      return a[1];
    case SYS_io_getevents: {
      if (!done || a[1].value < 0 || a[1].value > a[2].value) return -EINVAL;
      const auto is_destroyed = [&] { return !queues_.contains({process, a[0]}); };
      parts_.threads.wait([&] { return std::ssize(*done) >= a[1].value || is_destroyed(); },
                          parts_.threads.now() + duration_of(static_cast<timespec*>(a[4])));
      if (is_destroyed()) return -EINVAL;
      const long count = std::min(std::ssize(*done), a[2].value);
      std::copy_n(done->begin(), count, static_cast<io_event*>(a[3]));
      done->erase(done->begin(), done->begin() + count);
      return count;
    }
    default:
      return kNotModelled;
  }
}

long FileCalls::submit(Completions& done, const iocb& request) {
  const auto file = parts_.descriptors.find<DiskFile>(static_cast<int>(request.aio_fildes));
  const auto counter = parts_.descriptors.find(static_cast<int>(request.aio_resfd));
  const bool notifies = (request.aio_flags & IOCB_FLAG_RESFD) != 0;
  if (!file || (notifies && !counter)) return -EBADF;
  const Argument buffer{static_cast<long>(request.aio_buf)};
  const iovec one[]{{buffer, request.aio_nbytes}};
  const int kind = request.aio_lio_opcode;
  const std::span<const iovec> parts =
      kind == IOCB_CMD_PREADV || kind == IOCB_CMD_PWRITEV
          ? std::span<const iovec>(static_cast<iovec*>(buffer), request.aio_nbytes)
          : one;
  long result = 0;
  if (kind == IOCB_CMD_PREAD || kind == IOCB_CMD_PREADV) {
    result = file->read_at(request.aio_offset, parts);
  } else if (kind == IOCB_CMD_PWRITE || kind == IOCB_CMD_PWRITEV) {
    result = file->write_at(request.aio_offset, parts, request.aio_rw_flags);
  } else if (kind == IOCB_CMD_FSYNC || kind == IOCB_CMD_FDSYNC) {
    result = file->sync(kind == IOCB_CMD_FSYNC ? SyncScope::kAll : SyncScope::kData);
  } else {
    return -EINVAL;
  }
  if (result == -EBADF) return result;
  done.push_back({request.aio_data, reinterpret_cast<std::uintptr_t>(&request), result, 0});
  if (notifies) counter->write(bytes_of(std::uint64_t{1}));
  return 0;
}

long FileCalls::allocate(const SystemCall& call, DiskFile& file) {
  const int mode = call.arguments[1];
  const off_t at = call.arguments[2];
  const off_t length = call.arguments[3];
  if (at < 0 || length <= 0) return -EINVAL;
  if (!file.is_writable()) return -EBADF;
  // Reserving space uses none of the simulator's memory, so the limit can be as high as on ext4.
  constexpr off_t kReservedMax = off_t{1} << 44;
  if (mode == FALLOC_FL_KEEP_SIZE)
    return length > kReservedMax - at ? -EFBIG : file.reserve(at + length);
  // Punching holes and moving ranges are refused, as on some real file systems.
  if (mode != 0) return parts_.threads.decline(call, EOPNOTSUPP);
  if (length > Inode::kSizeMax - at) return -EFBIG;
  return at + length > file.inode()->size ? file.truncate(at + length) : 0;
}

long FileCalls::list(DiskFile& file, std::span<char> to) {
  const Paths::Found parent = parts_.paths.look_up(Paths::parent_of(file.inode()->path));
  if (!parent) return parent.error();
  return file.list(to, parts_.real_files, *parent ? (*parent)->attributes : Attributes{});
}

long FileCalls::sync_everything() {
  parts_.mappings.write_back();
  return parts_.disk.changed(
      parts_.disk.await({Message::Kind::kSyncEverything}), "sync", "all files");
}

}  // namespace holdfast::posix
