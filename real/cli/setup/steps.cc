#include "real/cli/setup/steps.h"

#include <utility>

#include <fmt/format.h>

#include "real/cli/setup/names.h"

namespace holdfast::tools {

namespace fs = std::filesystem;

namespace {

constexpr const char* kUnpack = "cd /etc/holdfast && tar -xom --backup=numbered";
constexpr const char* kRestore = "restore --replace --never-started --config";

}  // namespace

File mark_to_prepare(const fs::path& folder) {
  return {folder / kToPrepare,
          "While this file exists, the printed steps may make the machine's data directory.\n"};
}

MachineSteps::MachineSteps(fs::path file,
                           std::uint64_t cluster,
                           const real::Config::Self& self,
                           const fs::path& key)
    : file_(std::move(file)),
      cluster_(cluster),
      host_(self.reached.address.host),
      is_local_(is_this_machine(host_)),
      file_on_machine_(for_shell(is_local_ ? file_ : "/etc/holdfast" / file_.filename())),
      data_(for_shell(self.data_directory)),
      unit_("holdfastd@" + for_shell(file_.stem())),
      key_(key.empty() ? "" : for_shell("/etc/holdfast" / key.filename())),
      key_name_(for_shell(key.filename())) {}

std::string MachineSteps::by_ssh(const std::string& command) const {
  return fmt::format("ssh root@{} {}", host_, for_shell(command));
}

// The files are copied with tar, which, unlike scp, needs no SFTP server, and keeps backups of the
// files it overwrites.
std::string MachineSteps::copy(const std::string& files, const std::string& then) const {
  return fmt::format(
      "(cd {} && tar -ch {}) |\n    {}", for_shell(file_.parent_path()), files, by_ssh(then));
}

// Returns a command that ends its shell at a machine of another cluster than this one and `also`.
std::string MachineSteps::refuse_other_cluster(std::uint64_t also) const {
  return fmt::format(
      "if grep -s ^cluster {}/identity | grep -vx{} \"cluster {}\"; then\n"
      "    echo \"This machine belongs to that cluster: use its folder.\"; exit 4; fi;\n    ",
      data_,
      also == 0 ? "" : fmt::format(" -e \"cluster {}\" -e", also),
      cluster_);
}

std::string MachineSteps::copy_within_cluster(const std::string& files,
                                              const std::string& then) const {
  return is_local_ ? "" : "  " + copy(files, refuse_other_cluster() + kUnpack + then) + "\n";
}

std::string MachineSteps::give_key() const {
  return key_.empty() ? "" : " && chown holdfast " + key_;
}

std::string MachineSteps::copy_folder() const {
  return copy_within_cluster("*", give_key());
}

std::string MachineSteps::copy_configuration() const {
  return copy_within_cluster(for_shell(file_.filename()), "");
}

std::string MachineSteps::copy_certificates() const {
  return key_.empty() ? copy_within_cluster("*.pem", "")
                      : copy_within_cluster("*.pem " + key_name_, give_key());
}

// The command is safe to repeat, because a second process finds the directory locked, and exits.
std::string MachineSteps::start_command() const {
  if (!is_local_) return by_ssh("systemctl enable --now " + unit_);
  return fmt::format("holdfastd --config {} 2>> {} &",
                     for_shell(file_),
                     for_shell(fs::path(file_).replace_extension(".log")));
}

std::string MachineSteps::start() const {
  return "  " + start_command() + "\n";
}

std::string MachineSteps::start_service(const std::string& program) const {
  if (is_local_) return "  " + start_quietly(program) + "\n";
  const std::string command = fmt::format(
      "d=/etc/systemd/system/{0}.service.d && mkdir -p $d &&\n"
      "    printf \"[Service]\\nExecStart=\\nExecStart={1} --config /etc/holdfast/%%i.toml\\n\" "
      ">$d/program.conf &&\n"
      "    systemctl daemon-reload && systemctl enable --now {0}",
      unit_,
      program);
  return "  " + by_ssh(command) + "\n";
}

std::string MachineSteps::reload() const {
  if (!is_local_) return "  " + by_ssh("systemctl reload " + unit_) + "\n";
  return fmt::format("  fuser -s -k -HUP {}/lock\n", data_);
}

std::string MachineSteps::mark(const char* name) const {
  return for_shell(file_.parent_path() / name);
}

// Returns a shell line that runs `command` only if the marker file kToPrepare exists, and then
// renames that file.  The subshell makes `set -e` notice a failure of any part of `a && b`.
std::string MachineSteps::prepare(const std::string& command) const {
  return fmt::format(
      "  [ ! -e {0} ] || ( {1} && mv {0} {2} )\n", mark(kToPrepare), command, mark(kPrepared));
}

std::string MachineSteps::start_prepared() const {
  return fmt::format("  ls {} >/dev/null && {}\n",
                     mark(kPrepared),
                     is_local_ ? "{ " + start_command() + " }" : start_command());
}

// Returns a shell test for whether the data directory belongs to this cluster.  A restore writes
// the file `identity` early, so the file `filling`, which marks an unfinished one, must be absent.
std::string MachineSteps::is_of_this_cluster() const {
  return fmt::format(
      "{{ grep -qsx \"cluster {1}\" {0}/identity && [ ! -e {0}/filling ]; }}", data_, cluster_);
}

// The returned shell line accepts exit code 6 of `holdfast init`.  That code means that the other
// members have started the cluster without this one, which then recovers the log from them.  It is
// a single line, because some scripts run the printed commands line by line.
std::string MachineSteps::initialise() const {
  const std::string init = fmt::format(
      "holdfast init --config {} || [ $? = 6 ] || {}", file_on_machine_, is_of_this_cluster());
  if (is_local_) return prepare(init);
  std::string line = copy(
      "*", fmt::format("{}{}{} && {{ {}; }}", refuse_other_cluster(), kUnpack, give_key(), init));
  for (std::size_t at = line.find('\n'); at != std::string::npos; at = line.find('\n'))
    line.replace(at, std::string_view("\n    ").size(), " ");
  return prepare(line);
}

std::string MachineSteps::edit_configuration(const std::string& words) const {
  if (is_local_) return "";
  return "  " +
         by_ssh(fmt::format(
             "{}holdfast {} --write {}", refuse_other_cluster(), words, file_on_machine_)) +
         "\n";
}

std::string MachineSteps::restart() const {
  return is_local_ ? "" : "  " + by_ssh("systemctl restart " + unit_) + "\n";
}

std::string MachineSteps::show_configuration() const {
  return is_local_ ? "" : by_ssh(fmt::format("[ ! -e {0} ] || cat {0}", file_on_machine_));
}

// The new configuration has a name of its own until the data fits it.  The backup is saved in a
// temporary file, because a restore reads its input several times.
std::string MachineSteps::stage_directory(const std::string& backup,
                                          std::optional<std::uint64_t> replaced,
                                          const std::string& holdfast) const {
  const std::string guard = replaced ? refuse_other_cluster(*replaced) : "";
  if (is_local_) {
    if (backup.empty()) return guard;
    return fmt::format("{}{} {} {} --stage --input {}",
                       guard,
                       for_shell(holdfast),
                       kRestore,
                       file_on_machine_,
                       for_shell(backup));
  }
  const std::string there = fmt::format(
      "f=$(mktemp -p /var/tmp) && trap \"rm $f\" EXIT && cat > $f &&\n"
      "    mkdir -p -m 750 {0} && chown holdfast: {0}/ $f &&\n"
      "    runuser -u holdfast -- holdfast {1} {2}.new --stage --input $f",
      data_,
      kRestore,
      file_on_machine_);
  return fmt::format(
      "{} < {} && {} < {}",
      by_ssh(fmt::format("{0}cat > {1}.new && chmod 644 {1}.new", guard, file_on_machine_)),
      for_shell(file_),
      by_ssh(there),
      backup.empty() ? "/dev/null" : for_shell(backup));
}

// The systemd unit is disabled, so that a reboot cannot start the machine before its new data is in
// place.
std::string MachineSteps::replace_directory(std::optional<std::uint64_t> replaced,
                                            const std::string& holdfast) const {
  const std::string guard = replaced ? refuse_other_cluster(*replaced) : "";
  if (is_local_) {
    return fmt::format(
        "{0}{1} || [ ! -e {2}/lock ] || fuser -s -k -TERM {2}/lock 2>/dev/null\n{3} {4} {5}",
        guard,
        is_of_this_cluster(),
        data_,
        for_shell(holdfast),
        kRestore,
        file_on_machine_);
  }
  const std::string there = fmt::format(
      "{0}{1} || systemctl disable --now {2} || exit\n"
      "    runuser -u holdfast -- holdfast {3} {4}.new && mv --backup=numbered {4}.new {4}",
      guard,
      is_of_this_cluster(),
      unit_,
      kRestore,
      file_on_machine_);
  return by_ssh(there) + " && " + copy_folder();
}

std::string MachineSteps::start_quietly(const std::string& program) const {
  if (!is_local_) return start_command();
  return fmt::format("{} --config {} >/dev/null 2>> {} &",
                     for_shell(program),
                     for_shell(file_),
                     for_shell(fs::path(file_).replace_extension(".log")));
}

}  // namespace holdfast::tools
