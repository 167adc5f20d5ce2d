#pragma once

// The real files that executables may read: the system's programs and libraries, and those of
// Program::shown.  Nothing here can change a real file.

#include <array>
#include <map>
#include <optional>
#include <string>

#include "tools/testing/posix/kernel/files/attributes.h"
#include "tools/testing/posix/kernel/memory.h"
#include "tools/testing/posix/kernel/simulator.h"

namespace holdfast::posix {

// Executables always see these real folders.
inline constexpr std::array kSystemFolders{"/usr", "/lib", "/lib64", "/bin", "/sbin"};

class RealFiles {
 public:
  struct Found {
    Attributes attributes;
    off_t size = 0;
    std::string real_path;
  };

  RealFiles(Simulator& simulator, std::map<std::string, std::string> shown);

  // Returns true if `path` is one of the real files that executables may read, or lies below such a
  // folder.  `path` must be absolute, without "." and "..".
  bool covers(const std::string& path) const { return real_path_of(path).has_value(); }

  // Returns true if `path` is a folder above one of the readable real paths.
  bool leads_to_shown(const std::string& path) const;

  // Follows symbolic links.  Only regular files and directories are found.
  std::optional<Found> find(const std::string& path) const;

  // Returns `path` with its symbolic links resolved, if executables can see the result.
  std::string without_links(const std::string& path) const;

  // Returns the entries of a directory in the format of getdents64(), sorted by name.
  std::string list(const std::string& path, std::string entries) const;

  // Tells the simulator that the run depends on the file's contents.
  void note_use(const std::string& real_path);

 private:
  std::optional<std::string> real_path_of(const std::string& path) const;

  Simulator& simulator_;
  std::map<std::string, std::string> shown_;
};

// Returns the absolute path without "." and "..", as if there were no symbolic links.
std::string normal_path(const std::string& directory, std::string_view name);

// Returns the libraries in the folders that a program names itself (its RUNPATH), as entries for
// Program::shown.  `path` is where executables see the program.
std::map<std::string, std::string> own_libraries_of(const std::string& path,
                                                    const std::string& real_path);

// Adds code that has just been mapped to `owner`.  In the C++ library, std::random_device is
// changed to ask the model, because the instructions that it would use cannot be caught.
void add_code(AddressSpace& owner, AddressSpace::Code code);

// Returns a line for each of the innermost frames that lie in this code.  Requires: the process is
// about to end, because the unwinder keeps pointers into the code.
std::string stack_within(const AddressSpace& owner);

}  // namespace holdfast::posix
