#pragma once

// The lines that an operator types to bring files to a machine and to run it.

#include <filesystem>
#include <string>

#include "real/config/config.h"

namespace holdfast::tools {

// Comes before the steps for a machine of a service, whose program the commands do not know.
inline constexpr const char* kRunTheService =
    "This log belongs to a service: start its program wherever the steps start holdfastd\n"
    "(docs/operate/services.md).\n";

// A machine on loopback runs from its folder, as a process of the user.  Any other has the package,
// and is reached by ssh.  Each function returns whole lines, or none if there is nothing to do.
class MachineSteps {
 public:
  // `file`: the machine's configuration in the cluster's folder.
  MachineSteps(std::filesystem::path file, const real::Config::Self& self);

  // Copies the whole folder.  `key` is the path of the machine's key, or empty.  Files that are
  // replaced on the machine stay there under numbered names, also after copy_configuration().
  std::string copy_folder(const std::filesystem::path& key) const;
  std::string copy_configuration() const;
  std::string copy_certificates() const;

  std::string start() const;
  std::string reload() const;
  // Stops the machine if it runs, and gives its directory another name if it has one.
  std::string set_aside() const;
  std::string restore(const std::string& backup) const;

 private:
  std::string by_ssh(const std::string& command) const;
  std::string copy(const std::string& files, const std::string& then) const;

  const std::filesystem::path file_;
  const std::string host_;
  const bool is_local_;
  // These two are words of a shell.
  const std::string data_;
  const std::string unit_;
};

}  // namespace holdfast::tools
