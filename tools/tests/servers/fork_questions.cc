// Questions about fork(), shared memory, process groups and sessions.

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <functional>

#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <semaphore.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "tools/tests/servers/questions.h"

namespace holdfast::questions {
namespace {

constexpr int kReadWrite = PROT_READ | PROT_WRITE;

// The child exits with the result of `deed`, or with the errno if that is -1.
int forked(const std::function<long()>& deed) {
  const int child = ::fork();
  if (child != 0) return child;
  const long result = deed();
  ::_exit(result == -1 ? errno : static_cast<int>(result));
}

long end_of(int which) {
  int status = 0;
  if (::waitpid(which, &status, 0) < 0) return -1;
  return WIFEXITED(status) ? WEXITSTATUS(status) : 1000 + WTERMSIG(status);
}

long in_child(const std::function<long()>& deed) {
  return end_of(forked(deed));
}

int* mapped(int flags, int file = -1, off_t offset = 0, void* at = nullptr) {
  const int how = flags | (file < 0 ? MAP_ANONYMOUS : 0);
  return static_cast<int*>(::mmap(at, 4096, kReadWrite, how, file, offset));
}

void ask_about_copies() {
  int own = 1;
  const int parent = ::getpid();
  HOLDFAST_ASK(in_child([&] { return ++own; }) * 10 + own);
  HOLDFAST_ASK(in_child([&] { return ::getppid() == parent && ::gettid() == ::getpid(); }));
  HOLDFAST_ASK(in_child([] { return in_child([] { return 5; }) + 1; }));
  const auto raw = static_cast<int>(call(SYS_fork));
  if (raw == 0) ::_exit(4);
  HOLDFAST_ASK(end_of(raw));
  const int file = file_with("forked");
  HOLDFAST_ASK(in_child([&] { return ::write(file, "abc", 3) + ::close(file); }));
  HOLDFAST_ASK(::lseek(file, 0, SEEK_CUR));
  HOLDFAST_ASK(::lockf(file, F_LOCK, 0) + in_child([&] { return ::lockf(file, F_TLOCK, 0); }));
  HOLDFAST_ASK(in_child([] { return ::execl("/bin/sh", "sh", "-c", "exit $(echo 9)", nullptr); }));
  HOLDFAST_ASK(in_child([] { return ::execl("/usr/no-such-program", "", nullptr); }));
  int* const wiped = mapped(MAP_PRIVATE);
  *wiped = 7;
  HOLDFAST_ASK(::madvise(wiped, 4096, MADV_WIPEONFORK) + in_child([&] { return *wiped; }));
}

void ask_about_addresses() {
  void* const wanted = reinterpret_cast<void*>(0x3210'0000'0000);
  const auto map_at = [](void* at, int how) {
    return reinterpret_cast<long>(mapped(MAP_PRIVATE | how, -1, 0, at));
  };
  HOLDFAST_ASK(map_at(wanted, 0));
  HOLDFAST_ASK(mapped(MAP_PRIVATE, -1, 0, wanted) == wanted);
  HOLDFAST_ASK(map_at(wanted, MAP_FIXED_NOREPLACE));
  HOLDFAST_ASK(::munmap(wanted, 4096) + map_at(wanted, MAP_FIXED_NOREPLACE));
  HOLDFAST_ASK(map_at(reinterpret_cast<void*>(0x7000'0000), MAP_FIXED));
}

// The parent waits at `here`, and the child wakes it at `there`.  Both are the same memory.
long wake_across(int* here, int* there) {
  *here = 0;
  const int child = forked([&] {
    while (call(SYS_futex, there, FUTEX_WAKE, 1) == 0)
      ::usleep(1000);
    return *there = 3;
  });
  const long result = call(SYS_futex, here, FUTEX_WAIT, 0);
  return result + end_of(child) * 10 + *here;
}

void ask_about_shared_mappings() {
  int* const shared = mapped(MAP_SHARED);
  HOLDFAST_ASK(wake_across(shared, shared));
  auto* const semaphore = reinterpret_cast<sem_t*>(shared + 16);
  ::sem_init(semaphore, 1, 0);
  const int child = forked([&] { return ::sem_wait(semaphore); });
  HOLDFAST_ASK(::usleep(1000) + ::sem_post(semaphore) + end_of(child));
  // The same address in private memory is another futex.
  static int word = 0;
  const timespec moment{0, 20'000'000};
  const int waiter = forked([&] { return call(SYS_futex, &word, FUTEX_WAIT, 0, &moment); });
  HOLDFAST_ASK(::usleep(5000) + call(SYS_futex, &word, FUTEX_WAKE, 1) + end_of(waiter));
  const int file = file_with("shared");
  HOLDFAST_ASK(::ftruncate(file, 8192));
  int* const first = mapped(MAP_SHARED, file, 4096);
  HOLDFAST_ASK(wake_across(first, mapped(MAP_SHARED, file, 4096)));
  HOLDFAST_ASK(in_child([&] { return *mapped(MAP_SHARED, file) = 6; }));
  HOLDFAST_ASK(::pread(file, &word, sizeof word, 0) + word);
}

void ask_about_segments() {
  const auto attach = [](long id) { return reinterpret_cast<int*>(call(SYS_shmat, id)); };
  shmid_ds status{};
  const auto users_of = [&](long id) {
    return call(SYS_shmctl, id, IPC_STAT, &status) == 0 ? static_cast<long>(status.shm_nattch) : -1;
  };
  const key_t key = 0x6800'0000 + ::getpid();
  HOLDFAST_ASK(call(SYS_shmget, key, 100, 0600));
  HOLDFAST_ASK(call(SYS_shmget, IPC_PRIVATE, 0, 0600));
  const long id = call(SYS_shmget, key, 100, IPC_CREAT | IPC_EXCL | 0600);
  HOLDFAST_ASK(call(SYS_shmget, key, 100, IPC_CREAT | IPC_EXCL | 0600));
  HOLDFAST_ASK(call(SYS_shmget, key, 101, 0600));
  HOLDFAST_ASK(call(SYS_shmget, key, 0, 0) == id);
  HOLDFAST_ASK(in_child([&] { return *attach(id) = 8; }) + users_of(id));
  int* const here = attach(id);
  HOLDFAST_ASK(*here + status.shm_segsz + status.shm_perm.mode);
  HOLDFAST_ASK(in_child([&] { return users_of(id); }));
  int* const there = attach(id);
  HOLDFAST_ASK(wake_across(here, there));
  HOLDFAST_ASK(call(SYS_shmctl, id, IPC_RMID) + call(SYS_shmdt, there));
  HOLDFAST_ASK(users_of(id));
  HOLDFAST_ASK(call(SYS_shmget, key, 0, 0));
  HOLDFAST_ASK(call(SYS_shmdt, there));
  HOLDFAST_ASK(call(SYS_shmdt, here) + users_of(id));
}

void ask_about_memory_folder() {
  std::string folder = "/dev/shm/questions-XXXXXX";
  HOLDFAST_ASK(::mkdtemp(folder.data()) != nullptr);
  const std::string name = folder + "/a";
  const std::string other = folder + "/b";
  const int file = file_with(name.c_str(), "abc");
  HOLDFAST_ASK(::open(name.c_str(), O_RDWR | O_CREAT | O_EXCL, 0600));
  HOLDFAST_ASK(::posix_fallocate(file, 0, 4096) + ::fsync(file) + ::close(file));
  HOLDFAST_ASK(::rename(name.c_str(), other.c_str()) + std::filesystem::file_size(other));
  HOLDFAST_ASK(
      in_child([&] { return ++*mapped(MAP_SHARED, ::open(other.c_str(), O_RDWR)) & 127; }));
  HOLDFAST_ASK(*mapped(MAP_SHARED, ::open(other.c_str(), O_RDWR)));
  HOLDFAST_ASK(std::filesystem::directory_iterator(folder)->path() == other);
  HOLDFAST_ASK(::rmdir(folder.c_str()));
  HOLDFAST_ASK(::unlink(other.c_str()) + ::rmdir(folder.c_str()));
}

void ask_about_groups() {
  const int leader = forked(::pause);
  const int member = forked(::pause);
  const int outsider = forked(::pause);
  HOLDFAST_ASK(::setpgid(member, leader));
  HOLDFAST_ASK(::setpgid(leader, 0) + ::setpgid(member, leader) + (::getpgid(member) == leader));
  HOLDFAST_ASK(::getsid(member) == ::getsid(0) && ::getpgid(outsider) == ::getpgrp());
  HOLDFAST_ASK(::setpgid(::getppid(), 0));
  HOLDFAST_ASK(::kill(-leader, SIGTERM) + end_of(-leader) + end_of(-leader));
  HOLDFAST_ASK(end_of(-leader));
  HOLDFAST_ASK(::getpgid(leader));
  HOLDFAST_ASK(::kill(outsider, SIGKILL) + end_of(0));
  HOLDFAST_ASK(in_child([] { return ::setsid() == ::getpid() && ::getsid(0) == ::getpgrp(); }));
  HOLDFAST_ASK(in_child([] { return ::setpgid(0, 0) + ::setsid(); }));
  HOLDFAST_ASK(in_child([] { return ::setsid() > 0 ? ::setpgid(0, 0) : 0; }));
}

void ask_about_signals_of_children() {
  const std::uint64_t one = 1 << (SIGUSR1 - 1);
  call(SYS_rt_sigprocmask, SIG_BLOCK, &one, nullptr, 8);
  pollfd reader{static_cast<int>(call(SYS_signalfd, -1, &one, 8)), POLLIN};
  const int child = forked([&] { return ::poll(&reader, 1, -1) + reader.revents; });
  HOLDFAST_ASK(::kill(child, SIGUSR1) + end_of(child) + ::poll(&reader, 1, 0));
  // The grandchild writes to the pipe when its parent has ended.
  int ends[2];
  char byte = 0;
  HOLDFAST_ASK(::pipe(ends));
  HOLDFAST_ASK(in_child([&] {
    int ready[2];
    if (::pipe(ready) != 0) return -1L;
    forked([&] {
      ::prctl(PR_SET_PDEATHSIG, SIGUSR1);
      return ::write(ready[1], "r", 1) + ::poll(&reader, 1, -1) + ::write(ends[1], "x", 1);
    });
    return ::read(ready[0], &byte, 1);
  }));
  HOLDFAST_ASK(::close(ends[1]) + ::read(ends[0], &byte, 1));
}

}  // namespace

void ask_about_forks() {
  for (const auto ask : {ask_about_copies,
                         ask_about_addresses,
                         ask_about_shared_mappings,
                         ask_about_segments,
                         ask_about_memory_folder,
                         ask_about_groups,
                         ask_about_signals_of_children})
    ask();
}

}  // namespace holdfast::questions
