#include "tools/testing/posix/process_calls.h"

#include <algorithm>
#include <csignal>
#include <cstring>

#include <fmt/ranges.h>
#include <sched.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "sim/plan/keyed_random.h"

#include "tools/testing/posix/kernel/shared_heap.h"

namespace holdfast::posix {
namespace {

// Each process can be a real one, so a program that forks without end must be stopped early.
constexpr std::size_t kProcessesMax = 256;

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
      return self.group;
    case SYS_getpgid:
      return find(a[0]) != nullptr ? find(a[0])->group : -ESRCH;
    case SYS_getsid:
      return find(a[0]) != nullptr ? find(a[0])->session : -ESRCH;
    case SYS_setsid:
      return start_session();
    case SYS_setpgid:
      return set_group(a[0], a[1]);
    case SYS_clone:
      return start_child(call, a);
    case SYS_fork:
      return start_child(call, {{{SIGCHLD}}});
    case SYS_vfork:
      return start_child(call, {{{CLONE_VM | CLONE_VFORK | SIGCHLD}}});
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

Process* ProcessCalls::find(int id) const {
  if (id == 0) return &threads_.process();
  const auto found = std::ranges::find(threads_.processes(), id, &Process::id);
  return found == threads_.processes().end() ? nullptr : found->get();
}

long ProcessCalls::set_group(int id, int group) {
  const Process& self = threads_.process();
  Process* const moved = find(id);
  if (group < 0) return -EINVAL;
  if (moved == nullptr || (moved != &self && moved->parent != self.id)) return -ESRCH;
  if (moved->session != self.session) return -EPERM;
  if (moved != &self && !moved->is_copy) return -EACCES;
  if (group == 0) group = moved->id;
  const auto is_member = [&](const auto& each) {
    return each->group == group && each->session == self.session;
  };
  if (moved->session == moved->id) return -EPERM;
  if (group != moved->id && std::ranges::none_of(threads_.processes(), is_member)) return -EPERM;
  moved->group = group;
  return 0;
}

long ProcessCalls::start_session() {
  Process& self = threads_.process();
  if (std::ranges::count(threads_.processes(), self.id, &Process::group) != 0) return -EPERM;
  return self.session = self.group = self.id;
}

bool ProcessCalls::has_room() const {
  return threads_.has_room() && threads_.processes().size() < kProcessesMax;
}

std::shared_ptr<Process> ProcessCalls::add_child() {
  const Process& self = threads_.process();
  return threads_.processes().emplace_back(
      std::make_shared<Process>(Process{.executable = self.executable,
                                        .command = self.command,
                                        .group = self.group,
                                        .session = self.session,
                                        .memory = self.memory,
                                        .descriptors = self.descriptors,
                                        .working_directory = self.working_directory,
                                        .umask = self.umask,
                                        .limits = self.limits,
                                        .actions = self.actions,
                                        .id = threads_.new_id(),
                                        .parent = self.id}));
}

long ProcessCalls::start_child(const SystemCall& call, const std::array<Argument, 6>& how) {
  const auto& [flags, stack, parents_id, childs_id, storage, unused] = how;
  const auto has = [all = flags.value](long wanted) { return (all & wanted) != 0; };
  constexpr long kKnown = CSIGNAL | CLONE_VM | CLONE_VFORK | CLONE_SETTLS | CLONE_PARENT_SETTID |
                          CLONE_CHILD_SETTID | CLONE_CHILD_CLEARTID;
  const Process& self = threads_.process();
  if (has(~kKnown) || (has(CLONE_VM) && !has(CLONE_VFORK)) || self.is_first()) return kNotModelled;
  if (!has_room()) return threads_.decline(call, EAGAIN);
  const std::shared_ptr<Process> child = add_child();
  child->is_copy = true;
  child->holds_parent = has(CLONE_VFORK);
  if (!has(CLONE_VM)) {
    child->memory = parts_.memory.copy_of(*self.memory);
    parts_.mappings.copy(*self.memory, *child->memory);
    threads_.note("forks process {}", child->id);
  }
  Threads::Thread& thread = threads_.start(child, child->id, call.context->uc_mcontext);
  thread.storage = has(CLONE_SETTLS) ? std::uintptr_t{storage} : *call.storage;
  thread.handler_stack = threads_.current().handler_stack;
  if (stack.value != 0) thread.registers.gregs[REG_RSP] = stack;
  if (has(CLONE_CHILD_CLEARTID)) thread.id_to_clear = childs_id;
  if (has(CLONE_PARENT_SETTID)) store(parents_id, child->id);
  if (has(CLONE_CHILD_SETTID)) {
    const Visit visit(child->memory->host);
    store(childs_id, child->id);
  }
  threads_.wait_uninterrupted([&] { return !child->holds_parent; });
  return child->id;
}

// The caller must not touch the process's memory afterwards, and may be in another host.
void ProcessCalls::release_memory(Process& process) {
  if (process.memory.use_count() == 1) parts_.mappings.forget_all(*process.memory);
  process.holds_parent = false;
  process.memory = nullptr;
}

void ProcessCalls::adopt(Process& process, Loader::Loaded loaded) {
  release_memory(process);
  process.memory = std::move(loaded.memory);
  process.executable = std::move(loaded.path);
  process.is_copy = false;
  // As on Linux, execve() resets all signal handlers, but an ignored signal (SIG_IGN, 1) stays so.
  for (Process::Action& action : process.actions)
    action = {.handler = action.handler == 1 ? action.handler : 0};
}

long ProcessCalls::execute(const char* name,
                           const char* const* arguments,
                           const char* const* environment) {
  const std::shared_ptr<Process> self = threads_.current().process;
  const std::string path = normal_path(self->working_directory, name);
  auto loaded = parts_.loader.load(path == "/proc/self/exe" ? self->executable : path,
                                   words_of(arguments),
                                   words_of(environment));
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
  const Process& self = threads_.process();
  const auto is_meant = [&](const auto& each) {
    return each->parent == self.id && (id == -1 || each->is_named_by(id, self)) && !self.is_first();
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
  const long child = await_child(kind == P_PID ? id : kind == P_PGID ? -id : -1, options, status);
  if (child < 0 || info == nullptr) return std::min(child, 0L);
  *info = child == 0 ? siginfo_t{} : info_about_end(static_cast<int>(child), status);
  return 0;
}

void ProcessCalls::before_write() {
  Process& self = threads_.process();
  if (threads_.now() < kills_writer_until_ && is_child_of_server(self) &&
      sim::below(threads_.draw(), 3) == 0)
    strike(self);
  for (const std::shared_ptr<Process>& leader : threads_.processes()) {
    if (leader->id != self.command || leader->killed_at_write == 0 ||
        --leader->killed_at_write != 0)
      continue;
    threads_.end_process(*leader, SIGKILL);
    threads_.end_process(self, SIGKILL);
  }
}

bool ProcessCalls::is_child_of_server(const Process& process) const {
  const Process* const leader = find(process.command);
  return leader != nullptr && leader != &process && leader->takes_signals && !process.status;
}

void ProcessCalls::kill_child(Duration patience) {
  std::vector<Process*> children;
  for (const std::shared_ptr<Process>& each : threads_.processes())
    if (is_child_of_server(*each)) children.push_back(each.get());
  if (!children.empty() && sim::below(threads_.draw(), 2) == 0)
    return strike(*children[sim::below(threads_.draw(), children.size())]);
  kills_writer_until_ = threads_.now() + patience;
}

void ProcessCalls::strike(Process& child) {
  kills_writer_until_ = {};
  parts_.simulator.send({Message::Kind::kCounted, {}, "a child is killed"});
  threads_.note("kills process {}, a child that runs {}", child.id, child.executable);
  threads_.end_process(child, SIGKILL);
}

void ProcessCalls::tell_relatives(Process& ended) {
  for (const std::shared_ptr<Process>& each : threads_.processes()) {
    if (each->parent == ended.id) {
      each->parent = 0;
      if (each->signal_at_parents_end != 0)
        parts_.signals.send(*each, signal_info(each->signal_at_parents_end, SI_USER, ended.id));
    }
    if (each->id != ended.parent || each->is_first()) continue;
    const Process::Action& action = each->actions[SIGCHLD];
    if (action.handler == 1 || (action.flags & SA_NOCLDWAIT) != 0) ended.parent = 0;
    parts_.signals.send(*each, info_about_end(ended.id, *ended.status));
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
  tell_relatives(self);
  threads_.processes().remove_if(
      [](const auto& each) { return each->has_ended && each->parent == 0; });
  threads_.end();
}

testing::ProgramContext::Exit ProcessCalls::run(testing::ProgramContext::Command command) {
  constexpr int kCannotRun = 127;
  const auto output = std::make_shared<std::string>();
  if (!is_shared(output.get()))
    parts_.simulator.refuse(
        "This test program replaces operator new, so it cannot run executables.\nLink it without "
        "that replacement.");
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
  if (!loaded || !has_room()) {
    const int error = loaded ? EAGAIN : static_cast<int>(-loaded.error());
    threads_.note("ends {}, which cannot be run: {}", name, ::strerrordesc_np(error));
    return {kCannotRun};
  }
  const std::shared_ptr<Process> child = add_child();
  child->command = child->session = child->group = child->id;
  child->descriptors = parts_.descriptors.standard(command.keeps_output ? output : nullptr);
  const std::shared_ptr<Description> given_output = parts_.descriptors.find(command.output);
  if (given_output) child->descriptors[1] = {given_output};
  if (const auto input = parts_.descriptors.find(command.input)) child->descriptors[0] = {input};
  child->actions = {};
  child->takes_signals = command.takes_signals;
  child->killed_at_write = command.killed_at_write;
  threads_.start(child, child->id, loaded->registers).blocked = 0;
  adopt(*child, std::move(*loaded));
  const auto has_ended = [&] { return child->has_ended; };
  const auto is_over = [&] {
    return has_ended() || (given_output && (given_output->events() & POLLERR) != 0);
  };
  threads_.wait_uninterrupted(is_over, threads_.now() + command.limit);
  for (const std::shared_ptr<Process>& each : threads_.processes())
    if (each->command == child->id) threads_.end_process(*each, SIGKILL);
  threads_.wait_uninterrupted(has_ended);
  threads_.processes().remove(child);
  return {shell_status_of(*child->status), std::move(*output)};
}

}  // namespace holdfast::posix
