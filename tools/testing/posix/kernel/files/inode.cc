#include "tools/testing/posix/kernel/files/inode.h"

#include <algorithm>
#include <cstring>

#include <sys/mman.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "tools/testing/posix/kernel/hosts.h"

namespace holdfast::posix {

long RemoteDisk::result_of(long error) {
  has_failed_ = has_failed_ || error == EIO || error == ENOSPC;
  return -error;
}

long RemoteDisk::ask(const Message& request, Message* result) {
  tell(request);
  Message reply =
      MemoryFolder::covers(request) ? memory_folder_.answer(request) : simulator_.receive();
  const long error = reply.numbers[0];
  if (result != nullptr) *result = std::move(reply);
  return result_of(error);
}

void RemoteDisk::tell(const Message& request) {
  if (!MemoryFolder::covers(request)) simulator_.send(request);
}

long RemoteDisk::ask_if_it_may_fail(const Message& request) {
  if (may_fail_) return ask(request);
  tell(request);
  return 0;
}

long RemoteDisk::await(Message request) {
  if (MemoryFolder::covers(request)) return 0;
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
  if (pages_ >= 0) ::close(pages_);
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
  if (pages_ >= 0) return result_of(::pread(pages_, to.data(), std::size_t(length), at));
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
  bytes = bytes.substr(0, static_cast<std::size_t>(written));
  if (written_) std::ranges::copy(bytes, written_->begin() + at);
  if (pages_ >= 0)
    HOLDFAST_CHECK(::pwrite(pages_, bytes.data(), bytes.size(), at) == written, errno);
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
  if (is_in_memory()) HOLDFAST_CHECK(pages() >= 0, errno);
  size = new_size;
  if (pages_ >= 0) HOLDFAST_CHECK(::ftruncate(pages_, size) == 0, errno);
  if (written_) written_->resize(static_cast<std::size_t>(size));
}

long Inode::sync(SyncScope scope) {
  if (const long error = write_back()) return error;
  if (!is_directory())
    return disk_->await(
        {Message::Kind::kSync, {0, number(), static_cast<std::int64_t>(scope)}, path});
  return links == 0 ? 0 : disk_->await({Message::Kind::kSyncDirectory, {}, path});
}

long Inode::pages() {
  if (pages_ >= 0) return pages_;
  std::string contents(static_cast<std::size_t>(size), '\0');
  if (const long got = read(0, contents); got < 0) return got;
  pages_ = ::memfd_create("pages", MFD_CLOEXEC);
  if (pages_ < 0) return -ENFILE;
  HOLDFAST_CHECK(::pwrite(pages_, contents.data(), contents.size(), 0) == size, errno);
  return pages_;
}

void Inode::drop_pages() {
  if (pages_ < 0 || is_in_memory()) return;
  if (written_) {
    const Visit visit(first_host());
    write_back();
    ::munmap(std::exchange(view_, nullptr), kSizeMax);
    written_.reset();
  }
  ::close(std::exchange(pages_, -1));
}

void Inode::watch_pages() {
  if (written_ || is_in_memory()) return;
  const Visit visit(first_host());
  view_ = static_cast<char*>(::mmap(nullptr, kSizeMax, PROT_READ, MAP_SHARED, pages_, 0));
  HOLDFAST_CHECK(view_ != MAP_FAILED, errno);
  written_.emplace(view_, static_cast<std::size_t>(size));
}

long Inode::write_back() {
  if (!written_) return 0;
  const Visit visit(first_host());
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
