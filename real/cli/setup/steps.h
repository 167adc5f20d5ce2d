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
#include <optional>
#include <string>

#include "real/cli/setup/files.h"
#include "real/config/config.h"

namespace holdfast::tools {

// Comes before the steps for a machine of a service, whose program the commands do not know.
inline constexpr const char* kRunTheService =
    "This log belongs to a service: start its program wherever the steps start holdfastd\n"
    "(docs/operate/services.md).\n";

inline constexpr const char* kToPrepare = ".to-prepare";
inline constexpr const char* kPrepared = ".prepared";

// Returns the mark for the folder of a machine of a new cluster.
File mark_to_prepare(const std::filesystem::path& folder);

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
  // on the machine stay there under numbered names.  The certificates include the key, if it is
  // given.
  std::string copy_folder() const;
  std::string copy_configuration() const;
  std::string copy_certificates() const;

  std::string start() const;
  // Starts a service's `program` in the place of holdfastd, also after each reboot.
  std::string start_service(const std::string& program) const;
  std::string reload() const;

  // Copies the folder, and runs `init`.  That prepares the machine.
  std::string initialise() const;

  // Fails unless the machine is prepared.
  std::string start_prepared() const;

  // Runs `holdfast WORDS --write` on the configuration that the machine has.
  std::string edit_configuration(const std::string& words) const;

  std::string restart() const;

  // The path of the configuration on the machine, as a word of a shell.
  const std::string& file_on_machine() const { return file_on_machine_; }

  // The rest are commands that `holdfast restore` runs, and not lines for people.

  // Prints the configuration that the machine has, if any.  Empty on loopback.
  std::string show_configuration() const;

  // The next two fail at a directory of another cluster than this one and `replaced`, unless that
  // is unset.  `holdfast` is the path of that program on this machine.

  // Writes the backup beside the data of the machine, which keeps running with its old files.
  // `backup` is empty for a listener.
  std::string stage_directory(const std::string& backup,
                              std::optional<std::uint64_t> replaced,
                              const std::string& holdfast) const;

  // Stops the machine, and gives it the staged data and then the files of its folder.
  std::string replace_directory(std::optional<std::uint64_t> replaced,
                                const std::string& holdfast) const;

  // `program` is for a machine on loopback.
  std::string start_quietly(const std::string& program) const;

 private:
  std::string by_ssh(const std::string& command) const;
  std::string copy(const std::string& files, const std::string& then) const;
  std::string copy_within_cluster(const std::string& files, const std::string& then) const;
  std::string give_key() const;
  std::string start_command() const;
  std::string refuse_other_cluster(std::uint64_t also = 0) const;
  std::string is_of_this_cluster() const;
  std::string mark(const char* name) const;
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
  const std::string key_name_;
};

}  // namespace holdfast::tools
