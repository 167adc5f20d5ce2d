#include "tools/testing/posix/process_calls.h"

#include <algorithm>
#include <csignal>
#include <cstring>

#include <fmt/ranges.h>
#include <sched.h>
#include <sys/syscall.h>
#include <sys/wait.h>

namespace holdfast::posix {
namespace {

Loader::Words words_of(const char* const* first) {
  Loader::Words words;
  for (; first != nullptr && *first != nullptr; ++first)
    words.emplace_back(*first);
  return words;
}

int shell_status_of(int status) {
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

siginfo_t info_about_end(int child, int status) {
  siginfo_t info = signal_info(SIGCHLD, WIFEXITED(status) ? CLD_EXITED : CLD_KILLED, child);
  info.si_status = WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status);
  return info;
}

}  // namespace

long ProcessCalls::answer(const SystemCall& call) {
  const auto& a = call.arguments;
  Process& self = threads_.process();
  int status = 0;
  switch (call.number) {
    case SYS_getpid:
      return self.id;
    case SYS_getppid:
      return self.is_first() ? 0 : std::max(self.parent, Process::kFirstId);
    case SYS_getpgrp:
    case SYS_getpgid:
    case SYS_getsid:
      return self.group;
    // A process group is killed as a whole, and no process must escape that.  So these two calls
    // only pretend to change the group.
    case SYS_setsid:
      return self.id == self.group ? -EPERM : self.id;
    case SYS_setpgid:
      return 0;
    case SYS_clone:
      return start_child(call, a[0], a[1]);
    case SYS_vfork:
      return start_child(call, CLONE_VM | CLONE_VFORK, nullptr);
    case SYS_execve:
      return self.is_first() ? kNotModelled : execute(a[0], a[1], a[2]);
    case SYS_wait4: {
      const long id = await_child(a[0], int{a[2]} & WNOHANG, status);
      return id <= 0 ? id : id + store(a[1], status) + store(a[3], rusage{});
    }
    case SYS_waitid:
      return describe_child(a[0], a[1], a[2], a[3]);
    case SYS_exit:
      threads_.clear_id();
      throw Threads::Ended();
    case SYS_exit_group:
      threads_.end_process(self, W_EXITCODE(int{a[0]} & 0xff, 0));
      HOLDFAST_UNREACHABLE("a thread runs after the end of its process");
    default:
      return kNotModelled;
  }
}

std::shared_ptr<Process> ProcessCalls::add_child() {
  const Process& self = threads_.process();
  return threads_.processes().emplace_back(
      std::make_shared<Process>(Process{.executable = self.executable,
                                        .group = self.group,
                                        .memory = self.memory,
                                        .descriptors = self.descriptors,
                                        .working_directory = self.working_directory,
                                        .umask = self.umask,
                                        .limits = self.limits,
                                        .actions = self.actions,
                                        .id = threads_.new_id(),
                                        .parent = self.id}));
}

long ProcessCalls::start_child(const SystemCall& call, long flags, char* stack) {
  if ((flags & ~CSIGNAL) != (CLONE_VM | CLONE_VFORK) || threads_.process().is_first())
    return kNotModelled;
  if (!threads_.has_room()) return -EAGAIN;
  const std::shared_ptr<Process> child = add_child();
  child->borrows_memory = true;
  Threads::Thread& thread = threads_.start(child, child->id, call.context->uc_mcontext);
  thread.storage = *call.storage;
  if (stack != nullptr) thread.registers.gregs[REG_RSP] = reinterpret_cast<long>(stack);
  threads_.wait_uninterrupted([&] { return !child->borrows_memory; });
  return child->id;
}

void ProcessCalls::release_memory(Process& process) {
  if (!std::exchange(process.borrows_memory, false) && process.memory) {
    for (const std::span<char> range : process.memory->ranges)
      parts_.mappings.forget(range);
  }
  process.memory = nullptr;
}

void ProcessCalls::adopt(Process& process, Loader::Loaded loaded) {
  release_memory(process);
  process.memory = std::move(loaded.memory);
  process.executable = std::move(loaded.path);
  // As on Linux, execve() resets all signal handlers, but an ignored signal (SIG_IGN, 1) stays so.
  for (Process::Action& action : process.actions)
    action = {.handler = action.handler == 1 ? action.handler : 0};
}

long ProcessCalls::execute(const char* name,
                           const char* const* arguments,
                           const char* const* environment) {
  const std::shared_ptr<Process> self = threads_.current().process;
  auto loaded = parts_.loader.load(
      normal_path(self->working_directory, name), words_of(arguments), words_of(environment));
  if (!loaded) return loaded.error();
  threads_.note("runs {}", fmt::join(words_of(arguments), " "));
  threads_.end_other_threads();
  parts_.descriptors.close_all(true);
  threads_.start(self, self->id, loaded->registers);
  adopt(*self, std::move(*loaded));
  throw Threads::Ended();
}

long ProcessCalls::await_child(int id, int options, int& status) {
  auto& all = threads_.processes();
  const int self = threads_.process().id;
  const auto is_meant = [&](const auto& each) {
    return each->parent == self && (id <= 0 || each->id == id) && self != Process::kFirstId;
  };
  const auto find_ended = [&] {
    return std::ranges::find_if(
        all, [&](const auto& each) { return is_meant(each) && each->has_ended; });
  };
  const auto is_over = [&] {
    return find_ended() != all.end() || std::ranges::none_of(all, is_meant);
  };
  if (!threads_.wait(is_over, (options & WNOHANG) != 0 ? threads_.now() : Instant::never()))
    return 0;
  const auto ended = find_ended();
  if (ended == all.end()) return -ECHILD;
  status = *(*ended)->status;
  const int child = (*ended)->id;
  if ((options & WNOWAIT) == 0) all.erase(ended);
  return child;
}

long ProcessCalls::describe_child(int kind, int id, siginfo_t* info, int options) {
  int status = 0;
  const long child = await_child(kind == P_PID ? id : -1, options, status);
  if (child < 0 || info == nullptr) return std::min(child, 0L);
  *info = child == 0 ? siginfo_t{} : info_about_end(static_cast<int>(child), status);
  return 0;
}

void ProcessCalls::before_write() {
  Process& self = threads_.process();
  for (const std::shared_ptr<Process>& leader : threads_.processes()) {
    if (leader->id != self.group || leader->killed_at_write == 0 || --leader->killed_at_write != 0)
      continue;
    threads_.end_process(*leader, SIGKILL);
    threads_.end_process(self, SIGKILL);
  }
}

void ProcessCalls::end_thread() {
  Process& self = threads_.process();
  if (self.is_first() && self.status) {
    parts_.mappings.write_back();
    parts_.simulator.exit(shell_status_of(*self.status));
  }
  if (self.is_first() || threads_.count_of(self) > 1) threads_.end();
  self.status = self.status.value_or(0);
  parts_.descriptors.close_all(false);
  release_memory(self);
  self.has_ended = true;
  threads_.note("ends {} with status {}", self.executable, shell_status_of(*self.status));
  for (const std::shared_ptr<Process>& each : threads_.processes()) {
    if (each->parent == self.id) each->parent = 0;
    if (each->id != self.parent || each->is_first()) continue;
    if (each->actions[SIGCHLD].handler == 1) self.parent = 0;
    parts_.signals.send(*each, info_about_end(self.id, *self.status));
  }
  threads_.processes().remove_if(
      [](const auto& each) { return each->has_ended && each->parent == 0; });
  threads_.end();
}

testing::ProgramContext::Exit ProcessCalls::run(const testing::ProgramContext::Command& command) {
  constexpr int kCannotRun = 127;
  const std::string& directory = threads_.process().working_directory;
  const std::string name = command.arguments.empty() ? "" : command.arguments.front();
  threads_.note("runs {}", fmt::join(command.arguments, " "));
  tl::expected<Loader::Loaded, long> loaded = tl::unexpected(-ENOENT);
  const bool is_searched = name.find('/') == std::string::npos;
  for (const char* const folder : {"/usr/local/bin", "/usr/bin", "/usr/sbin"}) {
    const std::string path = normal_path(is_searched ? folder : directory, name);
    if (!loaded && loaded.error() == -ENOENT)
      loaded = parts_.loader.load(path, command.arguments, command.environment);
  }
  if (!loaded || !threads_.has_room()) {
    const int error = loaded ? EAGAIN : static_cast<int>(-loaded.error());
    threads_.note("ends {}, which cannot be run: {}", name, ::strerrordesc_np(error));
    return {kCannotRun};
  }
  const std::shared_ptr<Process> child = add_child();
  const auto output = std::make_shared<std::string>();
  child->group = child->id;
  child->descriptors = parts_.descriptors.standard(command.keeps_output ? output : nullptr);
  child->actions = {};
  child->takes_signals = command.takes_signals;
  child->killed_at_write = command.killed_at_write;
  threads_.start(child, child->id, loaded->registers).blocked = 0;
  adopt(*child, std::move(*loaded));
  const auto has_ended = [&] { return child->has_ended; };
  threads_.wait_uninterrupted(has_ended, threads_.now() + command.limit);
  for (const std::shared_ptr<Process>& each : threads_.processes())
    if (each->group == child->id) threads_.end_process(*each, SIGKILL);
  threads_.wait_uninterrupted(has_ended);
  threads_.processes().remove(child);
  return {shell_status_of(*child->status), std::move(*output)};
}

}  // namespace holdfast::posix
