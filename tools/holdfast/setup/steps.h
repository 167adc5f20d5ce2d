#pragma once

// The lines that an operator types to bring files to a machine and to run it.
//
// The steps can be typed twice, or broken off anywhere and begun again.  A shell may also go on
// after a step that has failed, and may be a new one for each step.
//
// `init` and `restore` make a member that has promised nothing, so they must never run for a member
// that has been started.  Its directory cannot prove that, because the disk may be lost.  So the
// machine's folder has a mark.  The steps that make or move a directory run only while the mark is
// kToPrepare, the last of them renames it to kPrepared, and only then does the machine start.
// Without any mark, as after the folder was moved, none of these steps does anything.

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "real/config/config.h"

#include "tools/holdfast/setup/files.h"

namespace holdfast::tools {

// Comes before the steps for a machine of a service, whose program the commands do not know.
inline constexpr const char* kRunTheService =
    "This log belongs to a service: start its program wherever the steps start holdfastd\n"
    "(docs/operate/services.md).\n";

inline constexpr const char* kToPrepare = ".to-prepare";
inline constexpr const char* kPrepared = ".prepared";

// Returns the mark for the folder of a machine of a new cluster.
File mark_to_prepare(const std::filesystem::path& folder);

// Marks the cluster's `folder` as prepared if most of the folders `members` are.  A restored member
// must not start earlier: `restore` would refuse the others, and they could not recover either.
std::string mark_if_quorum_is_prepared(const std::filesystem::path& folder,
                                       const std::vector<std::filesystem::path>& members);

// A machine on loopback runs from its folder, as a process of the user.  Any other has the package,
// and is reached by ssh.  Each function returns whole lines, or none if there is nothing to do.
class MachineSteps {
 public:
  // `file`: the machine's configuration in the cluster's folder, which says `cluster` and `self`.
  // `key`: the path of the machine's key, or empty.
  MachineSteps(std::filesystem::path file,
               std::uint64_t cluster,
               const real::Config::Self& self,
               const std::filesystem::path& key = {});

  // These three fail at a machine whose directory is of another cluster.  Files that are replaced
  // on the machine stay there under numbered names.
  std::string copy_folder() const;
  std::string copy_configuration() const;
  std::string copy_certificates() const;

  std::string start() const;
  std::string reload() const;

  // Copies the folder, and runs `init`.  That prepares the machine.
  std::string initialise() const;

  // Copies the folder.  Unless the machine belongs to this cluster already, the step then stops it,
  // and moves the contents of its directory.  That prepares a listener; a member needs restore().
  std::string set_aside_member() const;
  std::string set_aside_listener() const;
  std::string restore(const std::string& backup) const;

  // Fails unless the machine is prepared, and so is the folder `cluster`, if that is given.
  std::string start_prepared(const std::filesystem::path& cluster = {}) const;

 private:
  std::string by_ssh(const std::string& command) const;
  std::string copy(const std::string& files, const std::string& then) const;
  std::string copy_within_cluster(const std::string& files, const std::string& then) const;
  std::string give_key() const;
  std::string start_command() const;
  std::string set_aside() const;
  std::string is_of_this_cluster() const;
  std::string mark(const char* name) const;
  std::string if_to_prepare(const std::string& command) const;
  std::string prepare(const std::string& command) const;

  const std::filesystem::path file_;
  const std::uint64_t cluster_;
  const std::string host_;
  const bool is_local_;
  // These are words of a shell.  The key may be empty.
  const std::string file_on_machine_;
  const std::string data_;
  const std::string unit_;
  const std::string key_;
};

}  // namespace holdfast::tools
