#include "tools/holdfast/setup/steps.h"

#include <utility>

#include <fmt/format.h>

#include "tools/holdfast/setup/names.h"

namespace holdfast::tools {

namespace fs = std::filesystem;

namespace {

constexpr const char* kUnpack = "cd /etc/holdfast && tar -xom --backup=numbered";

}  // namespace

File mark_to_prepare(const fs::path& folder) {
  return {folder / kToPrepare,
          "While this file exists, the printed steps may make the machine's data directory.\n"};
}

std::string mark_if_quorum_is_prepared(const fs::path& folder,
                                       const std::vector<fs::path>& members) {
  std::string marks;
  for (const fs::path& member : members)
    marks += " " + for_shell(member / kPrepared);
  return fmt::format("  [ $(ls{} | wc -l) -le {} ] ||\n    touch {}\n",
                     marks,
                     members.size() / 2,
                     for_shell(folder / kPrepared));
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
      key_(key.empty() ? "" : for_shell("/etc/holdfast" / key.filename())) {}

std::string MachineSteps::by_ssh(const std::string& command) const {
  return fmt::format("ssh root@{} {}", host_, for_shell(command));
}

// The files are copied with tar, which, unlike scp, can keep backups of the files it overwrites.
std::string MachineSteps::copy(const std::string& files, const std::string& then) const {
  return fmt::format(
      "(cd {} && tar -ch {}) |\n    {}", for_shell(file_.parent_path()), files, by_ssh(then));
}

std::string MachineSteps::copy_within_cluster(const std::string& files,
                                              const std::string& then) const {
  if (is_local_) return "";
  const std::string command = fmt::format(
      "if grep -s ^cluster {}/identity | grep -vx \"cluster {}\"; then\n"
      "    echo \"This machine belongs to that cluster: use its folder.\"; exit 4; fi\n"
      "    {}{}",
      data_,
      cluster_,
      kUnpack,
      then);
  return "  " + copy(files, command) + "\n";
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
  return copy_within_cluster("*.pem", "");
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

std::string MachineSteps::reload() const {
  if (!is_local_) return "  " + by_ssh("systemctl reload " + unit_) + "\n";
  return fmt::format("  fuser -s -k -HUP {}/lock\n", data_);
}

std::string MachineSteps::mark(const char* name) const {
  return for_shell(file_.parent_path() / name);
}

// Returns a shell line that runs `command` only if the marker file kToPrepare exists.  The subshell
// makes `set -e` notice a failure of any part of a list such as `a && b`.
std::string MachineSteps::if_to_prepare(const std::string& command) const {
  return fmt::format("  [ ! -e {} ] || ( {} )\n", mark(kToPrepare), command);
}

std::string MachineSteps::prepare(const std::string& command) const {
  return if_to_prepare(fmt::format("{} && mv {} {}", command, mark(kToPrepare), mark(kPrepared)));
}

std::string MachineSteps::start_prepared(const fs::path& cluster) const {
  return fmt::format("  ls {}{} >/dev/null && {}\n",
                     cluster.empty() ? "" : for_shell(cluster / kPrepared) + " ",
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
  return prepare(fmt::format(
      "scp -p {}/* root@{}:/etc/holdfast/ && {}",
      for_shell(file_.parent_path()),
      host_.find(':') == std::string::npos ? host_ : "[" + host_ + "]",
      by_ssh(key_.empty() ? init : fmt::format("chown holdfast {} && {{ {}; }}", key_, init))));
}

// Returns a command that moves old data into a subdirectory old.XXXXXX.  The data directory itself
// stays, because it may be a mount point or a link.  flock also waits for a restore that has
// outlived its ssh connection.  The systemd unit is disabled, so that a reboot cannot start the
// member before its new data is in place.
std::string MachineSteps::set_aside() const {
  const std::string command = fmt::format(
      "{1} || {{\n"
      "    {2} if [ -e {0} ]; then flock {0}/lock \\\n"
      "    find {0}/ -mindepth 1 -maxdepth 1 ! -name \"old.*\" ! -name lost+found \\\n"
      "    -exec mv -t \"$(mktemp -d {0}/old.XXXXXX)\" {{}} +; fi; }}",
      data_,
      is_of_this_cluster(),
      is_local_ ? fmt::format("[ ! -e {0}/lock ] || fuser -s -k -TERM {0}/lock || true;", data_)
                : "systemctl disable --now " + unit_ + " &&");
  if (is_local_) return command;
  return copy("*", fmt::format("{}{} || exit\n    {}", kUnpack, give_key(), command));
}

std::string MachineSteps::set_aside_member() const {
  return if_to_prepare(set_aside());
}

std::string MachineSteps::set_aside_listener() const {
  return prepare(set_aside());
}

// The command accepts exit code 6 of `holdfast restore`.  It means that the other members have
// started the cluster without this one, which then recovers the log from them.
std::string MachineSteps::restore(const std::string& backup) const {
  const auto command = [this](const char* user, const std::string& input) {
    return fmt::format(
        "{} ||\n    {}holdfast restore --never-started --config {} --input {} ||\n"
        "    [ $? = 6 -a ! -e {}/log ]",
        is_of_this_cluster(),
        user,
        file_on_machine_,
        input,
        data_);
  };
  if (is_local_) return prepare(command("", for_shell(backup)));
  // The backup is saved in a temporary file, because a restore reads its input several times.
  const std::string there = fmt::format(
      "f=$(mktemp -p /var/tmp) && trap \"rm $f\" EXIT &&\n"
      "    cat > $f && mkdir -p -m 750 {0} && chown holdfast: {0}/ $f || exit\n"
      "    {1}",
      data_,
      command("runuser -u holdfast -- ", "$f"));
  return prepare(fmt::format("{} < {}", by_ssh(there), for_shell(backup)));
}

}  // namespace holdfast::tools
