#include "tools/testing/posix/kernel/files/disk_file.h"

#include <algorithm>

#include <sys/file.h>
#include <unistd.h>

namespace holdfast::posix {

DiskFile::DiskFile(RemoteDisk& disk, Threads& threads, std::shared_ptr<Inode> inode)
    : disk_(disk),
      threads_(threads),
      inode_(std::move(inode)),
      real_descriptor_(!inode_->real_path.empty() && !inode_->is_directory()
                           ? ::open(inode_->real_path.c_str(), O_RDONLY | O_CLOEXEC)
                           : -1) {}

DiskFile::~DiskFile() {
  std::erase_if(inode_->locks, [this](const Inode::Lock& lock) { return lock.owner == this; });
  if (real_descriptor_ >= 0) ::close(real_descriptor_);
}

// A process loses its classic record locks when it closes any descriptor of the file.
void DiskFile::on_close() {
  unlock({.owner = &threads_.process()});
}

bool DiskFile::accepts(std::span<const iovec> parts, off_t at) const {
  constexpr std::size_t kSectorBytes = 512;
  auto bits = static_cast<std::size_t>(at);
  for (const iovec& part : parts)
    bits |= reinterpret_cast<std::size_t>(part.iov_base) | part.iov_len;
  return (flags & O_DIRECT) == 0 || bits % kSectorBytes == 0;
}

long DiskFile::read(std::span<char> to) {
  const long got = read_some(offset_, to);
  offset_ += std::max(got, 0L);
  return got;
}

long DiskFile::read_some(off_t at, std::span<char> to) {
  if (inode_->is_directory()) return -EISDIR;
  if (!inode_->is_real()) return inode_->read(at, to);
  if (const std::optional<std::string>& text = inode_->text)
    return at < std::ssize(*text)
               ? static_cast<long>(text->copy(to.data(), to.size(), static_cast<std::size_t>(at)))
               : 0;
  return result_of(::pread(real_descriptor_, to.data(), to.size(), at));
}

long DiskFile::read_at(off_t at, std::span<const iovec> parts) {
  if (!is_readable()) return -EBADF;
  if (at < 0 || !accepts(parts, at)) return -EINVAL;
  long total = 0;
  for (const iovec& part : parts) {
    const long got = read_some(at + total, {static_cast<char*>(part.iov_base), part.iov_len});
    if (got < 0) return total > 0 ? total : got;
    total += got;
  }
  return total;
}

long DiskFile::write(std::string_view bytes) {
  return write_and_advance(offset_, bytes, 0);
}

long DiskFile::write_at(off_t at, std::span<const iovec> parts, int how) {
  if (!is_writable()) return -EBADF;
  if (at < 0 || !accepts(parts, at)) return -EINVAL;
  const std::string bytes = joined(parts);
  return bytes.empty() ? 0 : write_and_advance(at, bytes, how);
}

long DiskFile::write_and_advance(off_t& at, std::string_view bytes, int how) {
  if ((flags & O_APPEND) != 0 || (how & RWF_APPEND) != 0) at = inode_->size;
  if (at > Inode::kSizeMax - std::ssize(bytes)) return -EFBIG;
  const std::string object = fmt::format("{}, {} bytes at {}", inode_->path, bytes.size(), at);
  const long result = inode_->write(at, bytes);
  at += std::max(result, 0L);
  disk_.changed(result, "write", object);
  const bool syncs = (flags & O_DSYNC) != 0 || (how & (RWF_DSYNC | RWF_SYNC)) != 0;
  const bool syncs_all = (flags & O_SYNC) == O_SYNC || (how & RWF_SYNC) != 0;
  const long error = result > 0 && syncs ? sync(syncs_all ? SyncScope::kAll : SyncScope::kData) : 0;
  return error != 0 ? error : result;
}

long DiskFile::seek(off_t offset, int whence) {
  if (whence == SEEK_DATA || whence == SEEK_HOLE) {
    // As on a file system without holes, the whole file counts as data.
    if (offset < 0 || offset >= inode_->size) return -ENXIO;
    return offset_ = whence == SEEK_DATA ? offset : inode_->size;
  }
  if (whence != SEEK_SET && whence != SEEK_CUR && whence != SEEK_END) return -EINVAL;
  offset += whence == SEEK_CUR ? offset_ : whence == SEEK_END ? inode_->size : 0;
  return offset < 0 ? -EINVAL : offset_ = offset;
}

long DiskFile::truncate(off_t size) {
  if (size < 0 || !is_writable()) return -EINVAL;
  if (size > Inode::kSizeMax) return -EFBIG;
  const char* const verb = size > inode_->size ? "extend" : "truncate";
  return disk_.changed(
      inode_->resize(size), verb, fmt::format("{} to {} bytes", inode_->path, size));
}

long DiskFile::reserve(off_t bytes) {
  return disk_.changed(
      inode_->reserve(bytes), "reserve", fmt::format("{} bytes for {}", bytes, inode_->path));
}

long DiskFile::sync(SyncScope scope) {
  if (inode_->is_real()) return 0;
  const long error = inode_->sync(scope);
  // With a probability of 1 in 2 (the last argument), the thread waits again after the sync.  Other
  // threads can then write before fsync() returns, and as on Linux, their data need not be durable.
  return disk_.changed(error, scope == SyncScope::kAll ? "fsync" : "fdatasync", inode_->path, 2);
}

const Inode::Lock* DiskFile::obstacle_to(const Inode::Lock& lock) const {
  const auto found = std::ranges::find_if(inode_->locks, [&](const Inode::Lock& other) {
    return other.owner != lock.owner && other.is_of_flock == lock.is_of_flock &&
           (other.is_exclusive || lock.is_exclusive) && other.from < lock.to &&
           lock.from < other.to;
  });
  return found == inode_->locks.end() ? nullptr : &*found;
}

void DiskFile::unlock(const Inode::Lock& lock) {
  std::vector<Inode::Lock> kept;
  for (const Inode::Lock& each : inode_->locks) {
    if (each.owner != lock.owner || each.is_of_flock != lock.is_of_flock) {
      kept.push_back(each);
      continue;
    }
    if (each.from < lock.from) kept.emplace_back(each).to = std::min(each.to, lock.from);
    if (each.to > lock.to) kept.emplace_back(each).from = std::max(each.from, lock.to);
  }
  inode_->locks = std::move(kept);
}

long DiskFile::acquire(const Inode::Lock& lock, bool waits) {
  const auto is_free = [&] { return obstacle_to(lock) == nullptr; };
  if (!threads_.wait(is_free, waits ? Instant::never() : threads_.now())) return -EAGAIN;
  unlock(lock);
  inode_->locks.push_back(lock);
  return 0;
}

long DiskFile::lock(int operation) {
  const int kind = operation & ~LOCK_NB;
  if (kind != LOCK_UN && kind != LOCK_SH && kind != LOCK_EX) return -EINVAL;
  const Inode::Lock lock{.owner = this, .is_of_flock = true, .is_exclusive = kind == LOCK_EX};
  unlock(lock);
  return kind == LOCK_UN ? 0 : acquire(lock, kind == operation);
}

long DiskFile::lock_records(int command, struct flock& wanted) {
  const bool is_classic = command < F_OFD_GETLK;
  const off_t start = wanted.l_start + (wanted.l_whence == SEEK_CUR   ? offset_
                                        : wanted.l_whence == SEEK_END ? inode_->size
                                                                      : 0);
  const off_t end = wanted.l_len == 0 ? INT64_MAX : start + wanted.l_len;
  const Inode::Lock lock{.owner = is_classic ? static_cast<void*>(&threads_.process()) : this,
                         .process = is_classic ? threads_.process().id : -1,
                         .is_exclusive = wanted.l_type == F_WRLCK,
                         .from = std::min(start, end),
                         .to = std::max(start, end)};
  if (lock.from < 0 || wanted.l_type < 0 || wanted.l_type > F_UNLCK) return -EINVAL;
  if (command == F_GETLK || command == F_OFD_GETLK) {
    const Inode::Lock* const other = obstacle_to(lock);
    wanted.l_type = other == nullptr ? F_UNLCK : other->is_exclusive ? F_WRLCK : F_RDLCK;
    if (other == nullptr) return 0;
    const off_t length = other->to == INT64_MAX ? 0 : other->to - other->from;
    wanted = {wanted.l_type, SEEK_SET, other->from, length, other->process};
    return 0;
  }
  if (wanted.l_type == F_UNLCK) {
    unlock(lock);
    return 0;
  }
  if (lock.is_exclusive ? !is_writable() : !is_readable()) return -EBADF;
  return acquire(lock, command == F_SETLKW || command == F_OFD_SETLKW);
}

long DiskFile::list(std::span<char> to, const RealFiles& real_files, const Attributes& parent) {
  if (!inode_->is_directory()) return -ENOTDIR;
  if (inode_->links == 0) return -ENOENT;
  if (offset_ == 0) {
    Message request{Message::Kind::kList, {}, inode_->path};
    add_entry(request.data, ".", inode_->attributes);
    add_entry(request.data, "..", parent);
    Message result;
    for (const std::string& name : inode_->names)
      add_entry(request.data, name, {.number = 1});
    if (inode_->is_real()) {
      result.text = real_files.list(inode_->path, request.data);
    } else if (const long error = disk_.ask(request, &result)) {
      return disk_.noted(error, "list", inode_->path);
    }
    entries_ = std::move(result.text);
  }
  const auto begin = std::min(static_cast<std::size_t>(offset_), entries_.size());
  const std::string_view rest = std::string_view(entries_).substr(begin);
  std::size_t used = 0;
  while (used < rest.size()) {
    const std::size_t size = from_bytes<dirent64>(rest.substr(used)).d_reclen;
    if (size == 0 || used + size > std::min(to.size(), rest.size())) break;
    used += size;
  }
  offset_ += static_cast<off_t>(rest.copy(to.data(), used));
  return used == 0 && !rest.empty() ? -EINVAL : static_cast<long>(used);
}

}  // namespace holdfast::posix
