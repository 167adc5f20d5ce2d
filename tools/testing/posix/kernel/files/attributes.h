#pragma once

// The data about files that the simulator and the process of a simulated machine exchange.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <dirent.h>

#include "tools/testing/posix/kernel/channel.h"

namespace holdfast::posix {

// The simulated disk keeps these bytes for each file.  The target of a symbolic link follows them.
struct Attributes {
  std::uint64_t number = 0;
  // The type and the permissions.
  std::uint64_t mode = 0;
  std::int64_t modified_ns = 0;
};

// Appends an entry in the format of getdents64().
inline void add_entry(std::string& entries, std::string_view name, const Attributes& attributes) {
  const std::size_t size = (offsetof(dirent64, d_name) + name.size() + 8) / 8 * 8;
  dirent64 entry{attributes.number,
                 static_cast<off_t>(entries.size() + size),
                 static_cast<unsigned short>(size),
                 static_cast<unsigned char>(IFTODT(attributes.mode))};
  name.copy(entry.d_name, NAME_MAX);
  entries.append(bytes_of(entry), 0, size);
}

}  // namespace holdfast::posix
