#include "tools/testing/posix/kernel/files/system_files.h"

#include <set>

#include "protocol/env/hash.h"

namespace holdfast::posix {
namespace {

constexpr mode_t kLinkMode = S_IFLNK | 0777;

// These agree with what MachineCalls answers.
constexpr std::pair<const char*, const char*> kConstantFiles[]{
    {"/proc/diskstats", ""},
    {"/proc/filesystems", "\text4\n"},
    {"/proc/loadavg", "0.00 0.00 0.00 1/1 1\n"},
    {"/proc/meminfo",
     "MemTotal:        8388608 kB\nMemFree:         4194304 kB\nMemAvailable:    4194304 kB\n"
     "Buffers:               0 kB\nCached:                0 kB\nSwapTotal:             0 kB\n"
     "SwapFree:              0 kB\nHugepagesize:       2048 kB\n"},
    {"/proc/stat",
     "cpu  0 0 0 0 0 0 0 0 0 0\ncpu0 0 0 0 0 0 0 0 0 0 0\ncpu1 0 0 0 0 0 0 0 0 0 0\nintr 0\n"
     "ctxt 0\nbtime 0\nprocesses 1\nprocs_running 1\nprocs_blocked 0\n"},
    {"/proc/sys/fs/file-max", "1048576\n"},
    {"/proc/sys/fs/nr_open", "1048576\n"},
    {"/proc/sys/kernel/osrelease", "6.1.0\n"},
    {"/proc/sys/kernel/ostype", "Linux\n"},
    {"/proc/sys/kernel/pid_max", "4194304\n"},
    {"/proc/sys/kernel/threads-max", "2000\n"},
    {"/proc/sys/net/core/somaxconn", "4096\n"},
    {"/proc/sys/vm/max_map_count", "1048576\n"},
    {"/proc/sys/vm/overcommit_memory", "1\n"},
    {"/proc/sys/vm/swappiness", "0\n"},
    {"/proc/uptime", "1.00 2.00\n"},
    {"/proc/version", "Linux version 6.1.0 (holdfast)\n"},
    {"/sys/devices/system/cpu/online", "0-1\n"},
    {"/sys/devices/system/cpu/possible", "0-1\n"},
    {"/sys/devices/system/cpu/present", "0-1\n"},
    {"/sys/kernel/mm/transparent_hugepage/defrag", "always defer defer+madvise madvise [never]\n"},
    {"/sys/kernel/mm/transparent_hugepage/enabled", "always madvise [never]\n"}};

std::string link_target_of(const std::shared_ptr<Description>& open) {
  if (const auto file = std::dynamic_pointer_cast<DiskFile>(open)) return file->inode()->path;
  return open->type() == S_IFSOCK  ? "socket:[0]"
         : open->type() == S_IFIFO ? "pipe:[0]"
                                   : "/dev/null";
}

// Lists only code and the first stack.  The C library looks that stack up here.
std::string maps_of(const AddressSpace& memory) {
  std::map<const char*, std::string> lines;
  const auto add = [&](std::span<char> range,
                       const char* access,
                       std::uint64_t offset,
                       const std::string& name) {
    const auto begin = reinterpret_cast<std::uintptr_t>(range.data());
    const std::uintptr_t end = (begin + range.size() + kPageBytes - 1) / kPageBytes * kPageBytes;
    lines[range.data()] =
        fmt::format("{:x}-{:x} {} {:08x} 00:00 0 {}\n", begin, end, access, offset, name);
  };
  for (const AddressSpace::Code& code : memory.code)
    add(code.bytes, "r-xp", code.offset, code.real_path.substr(code.real_path.rfind('/') + 1));
  add(memory.stack, "rw-p", 0, "[stack]");
  std::string text;
  for (const auto& [begin, line] : lines)
    text += line;
  return text;
}

}  // namespace

const SystemFiles::Files& SystemFiles::of_machine() const {
  Files& files = of_machine_;
  if (!files.empty()) return files;
  for (const auto& [path, text] : kConstantFiles)
    files[path] = {text};
  for (const int processor : {0, 1}) {
    files["/proc/cpuinfo"].text += fmt::format(
        "processor\t: {0}\nmodel name\t: simulated\ncpu MHz\t\t: 1000.000\nphysical id\t: 0\n"
        "siblings\t: 2\ncore id\t\t: {0}\ncpu cores\t: 2\nflags\t\t: fpu tsc sse sse2\n\n",
        processor);
    const std::string folder = fmt::format("/sys/devices/system/cpu/cpu{}/topology/", processor);
    files[folder + "core_id"] =
        files[folder + "thread_siblings_list"] = {fmt::format("{}\n", processor)};
    files[folder + "physical_package_id"] = {"0\n"};
  }
  const std::uint64_t boot = simulator_.settings().boot_key;
  files["/proc/sys/kernel/random/boot_id"] = {
      fmt::format("{:08x}-0000-4000-8000-0000{:08x}\n", boot >> 32, boot & UINT32_MAX)};
  files["/proc/sys/kernel/hostname"] = {fmt::format("node{}\n", int{simulator_.self().value})};
  files["/proc/mounts"] = {"self/mounts", kLinkMode};
  return files;
}

void SystemFiles::add_process(Files& files, const Process& process) const {
  const std::string folder = fmt::format("/proc/{}/", process.id);
  const std::string name = process.executable.substr(process.executable.rfind('/') + 1, 15);
  const int parent = std::max(process.parent, Process::kFirstId);
  const std::ptrdiff_t threads = threads_.count_of(process);
  files[folder + "exe"] = {real_files_.without_links(process.executable), kLinkMode};
  files[folder + "cwd"] = {process.working_directory, kLinkMode};
  files[folder + "comm"] = {name + '\n'};
  if (process.memory) {
    files[folder + "cmdline"] = {process.memory->command_line};
    files[folder + "maps"] = {maps_of(*process.memory)};
  }
  files[folder + "cgroup"] = {"0::/\n"};
  files[folder + "mounts"] = {"/dev/sda / ext4 rw 0 0\n"};
  files[folder + "mountinfo"] = {"1 1 0:1 / / rw - ext4 /dev/sda rw\n"};
  // Each process seems to have 64 MiB, all of it resident.
  files[folder + "statm"] = {"16384 16384 0 0 0 0 0\n"};
  files[folder + "stat"] = {
      fmt::format("{0} ({1}) R {2} {4} {5} 0 -1 0 0 0 0 0 0 0 0 0 20 0 {3} 0 0 67108864 16384 "
                  "0 0 0 0 0 0 0 0 0 0 0 0 0 17 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n",
                  process.id,
                  name,
                  parent,
                  threads,
                  process.group,
                  process.session)};
  files[folder + "status"] = {fmt::format(
      "Name:\t{1}\nState:\tR (running)\nTgid:\t{0}\nPid:\t{0}\nPPid:\t{2}\nTracerPid:\t0\n"
      "Uid:\t{4}\t{4}\t{4}\t{4}\nGid:\t{4}\t{4}\t{4}\t{4}\nVmSize:\t   65536 kB\n"
      "VmRSS:\t   65536 kB\nThreads:\t{3}\nCpus_allowed_list:\t0-1\n",
      process.id,
      name,
      parent,
      threads,
      kUserId)};
  files[folder + "fd"] = {"", S_IFDIR | 0500};
  for (std::size_t i = 0; i < process.descriptors.size(); ++i)
    if (const std::shared_ptr<Description>& open = process.descriptors[i].description)
      files[fmt::format("{}fd/{}", folder, i)] = {link_target_of(open), kLinkMode};
  for (const Threads::Thread& thread : threads_.all())
    if (thread.process.get() == &process)
      files[fmt::format("{}task/{}/comm", folder, thread.id)] = {name + '\n'};
}

std::shared_ptr<Inode> SystemFiles::look_up(const std::string& path) const {
  const std::string folder = path + '/';
  if (!folder.starts_with("/proc/") && !folder.starts_with("/sys/")) return nullptr;
  Files files{{"/proc/self", {std::to_string(threads_.process().id), kLinkMode}}};
  if (const auto found = of_machine().find(path); found != of_machine().end()) files.insert(*found);
  for (const std::shared_ptr<Process>& process : threads_.processes()) {
    const std::string own = fmt::format("/proc/{}", process->id);
    if (process->is_first()) continue;
    files[own] = {"", S_IFDIR | 0555};
    if (folder.starts_with(own + '/')) add_process(files, *process);
  }
  std::set<std::string> names;
  for (const Files* const all : {&of_machine(), &std::as_const(files)}) {
    for (auto at = all->lower_bound(folder); at != all->end() && at->first.starts_with(folder);
         ++at)
      names.insert(
          at->first.substr(folder.size(), at->first.find('/', folder.size()) - folder.size()));
  }
  if (!names.empty()) files.try_emplace(path, File{"", S_IFDIR | 0555});
  if (!files.contains(path)) return nullptr;
  const auto inode = std::make_shared<Inode>(nullptr, path);
  inode->attributes = {.number = hash_bytes(path) >> 1, .mode = files[path].mode};
  (inode->is_link() ? inode->link_target : inode->text.emplace()) = files[path].text;
  inode->names.assign(names.begin(), names.end());
  return inode;
}

}  // namespace holdfast::posix
