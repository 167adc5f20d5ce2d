#include "tools/testing/posix/kernel/disk_file.h"

#include <algorithm>
#include <cstring>

#include <dirent.h>
#include <sys/file.h>

namespace holdfast::posix {

long RemoteDisk::result_of(long error) {
  has_failed_ = has_failed_ || error == EIO || error == ENOSPC;
  return -error;
}

long RemoteDisk::ask(const Message& request, Message* result) {
  simulator_.send(request);
  Message reply = simulator_.receive();
  const long error = reply.numbers[0];
  if (result != nullptr) *result = std::move(reply);
  return result_of(error);
}

long RemoteDisk::await(Message request) {
  const std::int64_t ticket = request.numbers[0] = ++tickets_;
  simulator_.send(request);
  threads_.wait_for_disk([&] { return done_.contains(ticket); });
  return result_of(done_.extract(ticket).mapped());
}

long RemoteDisk::noted(long result, std::string_view verb, std::string_view object) {
  threads_.note("{} {}{}{}",
                verb,
                object,
                result < 0 ? ": " : "",
                result < 0 ? ::strerrorname_np(static_cast<int>(-result)) : "");
  return result;
}

long RemoteDisk::changed(long result,
                         std::string_view verb,
                         std::string_view object,
                         unsigned odds) {
  noted(result, verb, object);
  if (threads_.draw() % odds == 0) await({Message::Kind::kDiskWait});
  return result;
}

void Inode::update_mappings(off_t at, std::string_view bytes) const {
  for (const Mapping& mapping : mappings) {
    const off_t from = std::max(at, mapping.offset);
    const off_t to = std::min(at + std::ssize(bytes), mapping.offset + std::ssize(mapping.bytes));
    if (from < to && !mapping.is_writable)
      std::copy_n(
          bytes.begin() + (from - at), to - from, mapping.bytes.begin() + (from - mapping.offset));
  }
}

DiskFile::~DiskFile() {
  if (holds_lock_) --inode_->lock_holders;
  disk_.close(handle_);
}

long DiskFile::read(std::span<char> to) {
  const long got = read_at(offset_, to.data(), to.size());
  offset_ += std::max(got, 0L);
  return got;
}

long DiskFile::read_at(off_t at, char* to, std::size_t count) {
  if (inode_->is_directory) return -EISDIR;
  if ((flags & O_ACCMODE) == O_WRONLY) return -EBADF;
  if (at < 0) return -EINVAL;
  if (at >= inode_->size) return 0;
  const auto length =
      static_cast<off_t>(std::min(count, static_cast<std::size_t>(inode_->size - at)));
  Message result;
  const long error = disk_.ask({Message::Kind::kRead, {handle_, at, length}}, &result);
  return error != 0 ? disk_.changed(error, "read", inode_->path)
                    : static_cast<long>(result.text.copy(to, count));
}

long DiskFile::write(std::string_view bytes) {
  return write_and_advance(offset_, bytes);
}

long DiskFile::write_at(off_t at, std::string_view bytes) {
  if ((flags & O_ACCMODE) == O_RDONLY) return -EBADF;
  return at < 0 ? -EINVAL : bytes.empty() ? 0 : write_and_advance(at, bytes);
}

long DiskFile::write_and_advance(off_t& at, std::string_view bytes) {
  if ((flags & O_APPEND) != 0) at = inode_->size;
  if (at > kSizeMax - std::ssize(bytes)) return -EFBIG;
  const std::string object = fmt::format("{}, {} bytes at {}", inode_->path, bytes.size(), at);
  Message reply;
  long result =
      disk_.ask({Message::Kind::kWrite, {handle_, at, inode_->size}, std::string(bytes)}, &reply);
  // As on Linux, a write that fails after some bytes returns their number.
  const off_t written = reply.numbers[1];
  if (written > 0) {
    inode_->update_mappings(at, bytes.substr(0, static_cast<std::size_t>(written)));
    at += result = written;
    inode_->size = std::max(inode_->size, at);
  }
  disk_.changed(result, "write", object);
  const long error = result > 0 && (flags & O_DSYNC) != 0 ? sync() : 0;
  return error != 0 ? error : result;
}

long DiskFile::seek(off_t offset, int whence) {
  if (whence != SEEK_SET && whence != SEEK_CUR && whence != SEEK_END) return kNotModelled;
  offset += whence == SEEK_CUR ? offset_ : whence == SEEK_END ? inode_->size : 0;
  return offset < 0 ? -EINVAL : offset_ = offset;
}

long DiskFile::truncate(off_t size) {
  if (size < 0 || (flags & O_ACCMODE) == O_RDONLY) return -EINVAL;
  if (size > kSizeMax) return -EFBIG;
  if (size > inode_->size) {
    // OpenFile::truncate() can only shorten a file, so a zero byte is written at the new end.
    Message reply;
    const long error =
        disk_.ask({Message::Kind::kWrite, {handle_, size - 1, inode_->size}, {'\0'}}, &reply);
    if (reply.numbers[1] > 0) inode_->size = size;
    return disk_.changed(error, "extend", fmt::format("{} to {} bytes", inode_->path, size));
  }
  const long error = disk_.ask({Message::Kind::kTruncate, {handle_, size}});
  if (error == 0 && size < inode_->size && !inode_->mappings.empty())
    inode_->update_mappings(size, std::string(static_cast<std::size_t>(inode_->size - size), '\0'));
  if (error == 0) inode_->size = size;
  return disk_.changed(error, "truncate", fmt::format("{} to {} bytes", inode_->path, size));
}

long DiskFile::sync() {
  const auto kind = inode_->is_directory ? Message::Kind::kSyncDirectory : Message::Kind::kSync;
  const long error = disk_.await({kind, {0, handle_}, inode_->path});
  // With a probability of 1 in 2 (the last argument), the thread waits again after the sync.  Other
  // threads can then write before fsync() returns, and as on Linux, their data need not be durable.
  return disk_.changed(error, "fsync", inode_->path, 2);
}

long DiskFile::lock(int operation, Threads& threads) {
  if (std::exchange(holds_lock_, false)) --inode_->lock_holders;
  const int kind = operation & ~LOCK_NB;
  if (kind == LOCK_UN) return 0;
  const auto is_free = [&] {
    return inode_->lock_holders == 0 || (kind == LOCK_SH && inode_->lock_kind == LOCK_SH);
  };
  if (!threads.wait(is_free, kind == operation ? Instant::never() : threads.now())) return -EAGAIN;
  holds_lock_ = true;
  ++inode_->lock_holders;
  inode_->lock_kind = kind;
  return 0;
}

long DiskFile::list(char* to, std::size_t room) {
  if (!inode_->is_directory) return -ENOTDIR;
  if (offset_ == 0) {
    Message result;
    if (const long error = disk_.ask({Message::Kind::kList, {}, inode_->path}, &result))
      return disk_.noted(error, "list", inode_->path);
    names_ = std::string{DT_DIR, '.', '/', DT_DIR, '.', '.', '/'} + result.text;
  }
  std::size_t used = 0;
  while (offset_ < std::ssize(names_)) {
    std::string_view name = std::string_view(names_).substr(static_cast<std::size_t>(offset_));
    name = name.substr(0, name.find('/'));
    const std::size_t size = (offsetof(dirent64, d_name) + name.size() + 7) / 8 * 8;
    if (used + size > room) return used == 0 ? -EINVAL : static_cast<long>(used);
    offset_ += std::ssize(name) + 1;
    dirent64 entry{static_cast<ino_t>(offset_),
                   offset_,
                   static_cast<unsigned short>(size),
                   static_cast<unsigned char>(name[0])};
    name.copy(entry.d_name, NAME_MAX, 1);
    std::memcpy(to + used, &entry, size);
    used += size;
  }
  return static_cast<long>(used);
}

}  // namespace holdfast::posix
