// For tools/tests/chaos.py: a library for LD_PRELOAD that breaks the disk and the name server of
// one process, without privileges.
//
// The environment variable HOLDFAST_CHAOS names a folder.  A fault lasts while a file of its name
// is there; the first call that it hits makes NAME.hit beside it.
//
//   hang    syncs do not return
//   low     the file system reports little free space
//   full    it reports none, and writes to the store's files fail
//   names   look-ups of names do not return, and fail afterwards
//   folders a sync of a folder is refused, as by some network file systems
//   direct  writes with O_DIRECT are refused, as by some file systems
//   overlay a folder cannot be renamed, as in the lower layer of an overlay
//
// The environment variable HOLDFAST_CHAOS_THREADS says how many threads the process may start.

#include <atomic>
#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>

#include <dlfcn.h>
#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace {

constexpr unsigned long kLowBytes = 8 << 20;

std::string file_of(const char* fault) {
  const char* const folder = std::getenv("HOLDFAST_CHAOS");
  return folder == nullptr ? "" : std::string(folder) + "/" + fault;
}

bool is_on(const char* fault) {
  return ::access(file_of(fault).c_str(), F_OK) == 0;
}

bool hits(const char* fault) {
  if (!is_on(fault)) return false;
  ::close(::open((file_of(fault) + ".hit").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
  return true;
}

// Waits while `fault` is on.  Returns true if it had to wait.
bool wait_out(const char* fault) {
  if (!hits(fault)) return false;
  while (is_on(fault))
    ::usleep(20'000);
  return true;
}

bool is_of_store(int file) {
  std::error_code gone;
  const auto path = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(file), gone);
  return path.parent_path().filename() == "log";
}

template <typename Function>
Function* original(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" {

int fdatasync(int file) {
  static const auto next = original<int(int)>("fdatasync");
  wait_out("hang");
  return next(file);
}

int fsync(int file) {
  static const auto next = original<int(int)>("fsync");
  wait_out("hang");
  struct stat found = {};
  if (::fstat(file, &found) != 0 || !S_ISDIR(found.st_mode) || !hits("folders")) return next(file);
  errno = EINVAL;
  return -1;
}

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): the header's are reserved
int rename(const char* from, const char* to) noexcept {
  static const auto next = original<int(const char*, const char*)>("rename");
  struct stat found = {};
  if (::stat(from, &found) != 0 || !S_ISDIR(found.st_mode) || !hits("overlay"))
    return next(from, to);
  errno = EXDEV;
  return -1;
}

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): the header's are reserved
int pthread_create(pthread_t* thread,
                   const pthread_attr_t* how,
                   void* (*run)(void*),
                   void* argument) noexcept {
  static const auto next =
      original<int(pthread_t*, const pthread_attr_t*, void* (*)(void*), void*)>("pthread_create");
  static std::atomic<long> started = 0;
  const char* const limit = std::getenv("HOLDFAST_CHAOS_THREADS");
  if (limit != nullptr && ++started > std::strtol(limit, nullptr, 10)) return EAGAIN;
  return next(thread, how, run, argument);
}

ssize_t pwrite(int file, const void* bytes, size_t count, off_t at) {
  static const auto next = original<ssize_t(int, const void*, size_t, off_t)>("pwrite");
  if ((::fcntl(file, F_GETFL) & O_DIRECT) != 0 && hits("direct")) {
    errno = EINVAL;
    return -1;
  }
  if (!is_on("full") || !is_of_store(file) || !hits("full")) return next(file, bytes, count, at);
  errno = ENOSPC;
  return -1;
}

int statvfs(const char* path, struct statvfs* status) noexcept {
  static const auto next = original<int(const char*, struct statvfs*)>("statvfs");
  if (next(path, status) != 0) return -1;
  if (hits("low")) status->f_bavail = kLowBytes / status->f_frsize;
  if (is_on("full")) status->f_bavail = 0;
  return 0;
}

int getaddrinfo(const char* host, const char* service, const addrinfo* hints, addrinfo** found) {
  static const auto next =
      original<int(const char*, const char*, const addrinfo*, addrinfo**)>("getaddrinfo");
  const bool is_name = host != nullptr && std::isalpha(static_cast<unsigned char>(*host)) != 0;
  if (is_name && wait_out("names")) return EAI_AGAIN;
  return next(host, service, hints, found);
}
}
