#include "tools/holdfast/setup/steps.h"

#include <utility>

#include <fmt/format.h>

#include "tools/holdfast/setup/names.h"

namespace holdfast::tools {

namespace fs = std::filesystem;

MachineSteps::MachineSteps(fs::path file, const real::Config::Self& self)
    : file_(std::move(file)),
      host_(self.reached.address.host),
      is_local_(is_this_machine(host_)),
      data_(for_shell(self.data_directory)),
      unit_("holdfastd@" + for_shell(file_.stem())) {}

std::string MachineSteps::by_ssh(const std::string& command) const {
  return fmt::format("ssh root@{} {}", host_, for_shell(command));
}

// Unlike scp, tar can keep what it replaces.
std::string MachineSteps::copy(const std::string& files, const std::string& then) const {
  if (is_local_) return "";
  return fmt::format("  (cd {} && tar -ch {}) |\n    {}\n",
                     for_shell(file_.parent_path()),
                     files,
                     by_ssh("cd /etc/holdfast && tar -xom --backup=numbered" + then));
}

std::string MachineSteps::copy_folder(const fs::path& key) const {
  return copy("*", key.empty() ? "" : " && chown holdfast " + for_shell(key.filename()));
}

std::string MachineSteps::copy_configuration() const {
  return copy(for_shell(file_.filename()), "");
}

std::string MachineSteps::copy_certificates() const {
  return copy("*.pem", "");
}

std::string MachineSteps::start() const {
  if (!is_local_) return "  " + by_ssh("systemctl enable --now " + unit_) + "\n";
  return fmt::format("  holdfastd --config {} 2>> {} &\n",
                     for_shell(file_),
                     for_shell(fs::path(file_).replace_extension(".log")));
}

std::string MachineSteps::reload() const {
  if (!is_local_) return "  " + by_ssh("systemctl reload " + unit_) + "\n";
  return fmt::format("  fuser -s -k -HUP {}/lock\n", data_);
}

std::string MachineSteps::set_aside() const {
  // The directory itself stays, because it may be a mount point or a link to another disk.
  const std::string move = fmt::format(
      "find {0}/ -mindepth 1 -maxdepth 1 ! -name \"old.*\" ! -name lost+found \\\n"
      "    -exec mv -t \"$(mktemp -d {0}/old.XXXXXX)\" {{}} +",
      data_);
  if (is_local_) {
    return fmt::format(
        "  if [ -e {0} ]; then fuser -s -k -TERM {0}/lock;\n    flock {0}/lock {1}; fi\n",
        data_,
        move);
  }
  const std::string command =
      fmt::format("systemctl stop {} && if [ -e {} ]; then\n    {}; fi", unit_, data_, move);
  return "  " + by_ssh(command) + "\n";
}

std::string MachineSteps::restore(const std::string& backup) const {
  const auto command = [](const fs::path& config, const std::string& input) {
    return fmt::format(
        "holdfast restore --never-started --config {} --input {}", for_shell(config), input);
  };
  if (is_local_) return "  " + command(file_, for_shell(backup)) + "\n";
  // A restore reads its input several times, so a pipe will not do.
  const std::string there = fmt::format(
      "f=$(mktemp -p /var/tmp) && trap \"rm $f\" EXIT && cat > $f &&\n"
      "    mkdir -p -m 750 {0} && chown holdfast: {0}/ $f &&\n"
      "    runuser -u holdfast -- {1}",
      data_,
      command("/etc/holdfast" / file_.filename(), "$f"));
  return fmt::format("  {} < {}\n", by_ssh(there), for_shell(backup));
}

}  // namespace holdfast::tools
