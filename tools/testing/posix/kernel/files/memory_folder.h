#pragma once

// The folder /dev/shm.  Its files are in memory, so no fault of the disk hits them, and a boot
// loses them.  This class keeps their names, and answers the requests that would otherwise go to
// the simulated disk.  The contents of such a file are in its Inode.

#include <map>
#include <string>

#include "tools/testing/posix/kernel/files/attributes.h"

namespace holdfast::posix {

class MemoryFolder {
 public:
  static constexpr std::string_view kPath = "/dev/shm";

  MemoryFolder();

  // Returns true if the file with this Attributes::number is in the folder.
  static bool has_file(std::int64_t number) { return number >= kFirstNumber; }

  // Returns true if the request is about the folder, or about something in it.
  static bool covers(const Message& request);

  // Returns the kResult.  Requires: covers(request).
  Message answer(const Message& request);

 private:
  // The simulated disk counts its files from 1.
  static constexpr std::int64_t kFirstNumber = std::int64_t{1} << 40;

  int change_name(const Message& request);
  // Returns everything below the folder at `path`, by its path relative to that folder.
  std::map<std::string, Attributes> below(const std::string& path) const;

  std::map<std::string, Attributes> names_;
  std::uint64_t next_number_ = kFirstNumber;
};

}  // namespace holdfast::posix
