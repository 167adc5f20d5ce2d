#include "tools/testing/posix/kernel/files/inode.h"

#include <algorithm>
#include <cstring>

#include <sys/mman.h>
#include <unistd.h>

#include "protocol/env/check.h"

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

long RemoteDisk::ask_if_it_may_fail(const Message& request) {
  if (may_fail_) return ask(request);
  tell(request);
  return 0;
}

long RemoteDisk::await(Message request) {
  const std::int64_t ticket = request.numbers[0] = ++tickets_;
  simulator_.send(request);
  threads_.wait_for_disk([&] { return done_.contains(ticket); });
  return result_of(done_.extract(ticket).mapped());
}

long RemoteDisk::noted(long result, std::string_view verb, std::string_view object) {
  // If the first process only launches executables, its file operations are not shown.  The thread
  // with the id 0 is an exception: it is the modelled kernel's own loop, which writes back what the
  // executables have changed in mapped files.
  const bool is_launcher = threads_.process().is_first() && threads_.current().id != 0;
  if (is_launcher && simulator_.settings().only_launches != 0) return result;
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

Inode::~Inode() {
  drop_pages();
  if (!is_real()) disk_->tell({Message::Kind::kForget, {number()}});
}

void Inode::save_attributes() {
  disk_->tell({Message::Kind::kDescribe, {number()}, bytes_of(attributes) + link_target});
}

void Inode::touch() {
  if (std::exchange(attributes.modified_ns, disk_->file_time()) != disk_->file_time())
    save_attributes();
}

long Inode::read(off_t at, std::span<char> to) {
  const off_t length = std::min(std::ssize(to), size - at);
  if (length <= 0) return 0;
  if (view_ != nullptr) {
    std::copy_n(view_ + at, length, to.begin());
    return length;
  }
  Message result;
  const long error = disk_->ask({Message::Kind::kRead, {number(), at, length}}, &result);
  return error != 0 ? disk_->noted(error, "read", path)
                    : static_cast<long>(result.text.copy(to.data(), to.size()));
}

long Inode::write_to_disk(off_t at, std::string_view bytes) {
  const Message request{Message::Kind::kWrite, {number(), at}, std::string(bytes)};
  if (!disk_->may_fail()) {
    disk_->tell(request);
    return std::ssize(bytes);
  }
  Message reply;
  const long error = disk_->ask(request, &reply);
  return reply.numbers[1] > 0 ? reply.numbers[1] : error;
}

long Inode::write(off_t at, std::string_view bytes) {
  const long written = write_to_disk(at, bytes);
  if (written < 0) return written;
  if (at + written > size) set_size(at + written);
  // This needs memmove(), because `bytes` might lie in a mapping of this very file.
  if (view_ != nullptr) std::memmove(view_ + at, bytes.data(), static_cast<std::size_t>(written));
  if (written_) std::copy_n(view_ + at, written, written_->begin() + at);
  touch();
  return written;
}

long Inode::resize(off_t new_size) {
  const Message request{Message::Kind::kResize, {number(), new_size}};
  if (const long error = disk_->ask_if_it_may_fail(request)) return error;
  set_size(new_size);
  touch();
  return 0;
}

long Inode::reserve(off_t bytes) {
  return disk_->ask_if_it_may_fail({Message::Kind::kReserve, {number(), bytes}});
}

void Inode::set_size(off_t new_size) {
  size = new_size;
  if (pages_ >= 0) HOLDFAST_CHECK(::ftruncate(pages_, size) == 0, errno);
  if (written_) written_->resize(static_cast<std::size_t>(size));
}

long Inode::sync(SyncScope scope) {
  if (const long error = write_back()) return error;
  if (!is_directory())
    return disk_->await({Message::Kind::kSync, {0, number(), static_cast<std::int64_t>(scope)}});
  return links == 0 ? 0 : disk_->await({Message::Kind::kSyncDirectory, {}, path});
}

long Inode::pages() {
  if (pages_ >= 0) return pages_;
  const int memory = ::memfd_create("pages", MFD_CLOEXEC);
  if (memory < 0) return -ENFILE;
  void* const view = ::mmap(nullptr, kSizeMax, PROT_READ | PROT_WRITE, MAP_SHARED, memory, 0);
  HOLDFAST_CHECK(view != MAP_FAILED, errno);
  pages_ = memory;
  set_size(size);
  const long got = read(0, {static_cast<char*>(view), static_cast<std::size_t>(size)});
  view_ = static_cast<char*>(view);
  if (got < 0) drop_pages();
  return got < 0 ? got : pages_;
}

void Inode::drop_pages() {
  if (pages_ < 0) return;
  write_back();
  ::munmap(std::exchange(view_, nullptr), kSizeMax);
  ::close(std::exchange(pages_, -1));
  written_.reset();
}

void Inode::watch_pages() {
  if (!written_) written_.emplace(view_, static_cast<std::size_t>(size));
}

long Inode::write_back() {
  if (!written_) return 0;
  const std::string_view now(view_, written_->size());
  const auto differs = [&](std::size_t at) {
    return at < now.size() && written_->compare(at, kPageBytes, now.substr(at, kPageBytes)) != 0;
  };
  for (std::size_t from = 0; from < now.size(); from += kPageBytes) {
    std::size_t to = from;
    while (differs(to))
      to += kPageBytes;
    if (to == from) continue;
    const std::string_view changed = now.substr(from, to - from);
    const long written = write_to_disk(static_cast<off_t>(from), changed);
    disk_->noted(
        written, "write_mapped", fmt::format("{}, {} bytes at {}", path, changed.size(), from));
    // The pages stay changed after an error, and are written again later.
    if (written < std::ssize(changed)) return written < 0 ? written : -EIO;
    written_->replace(from, changed.size(), changed);
    touch();
    from = to;
  }
  return 0;
}

}  // namespace holdfast::posix
