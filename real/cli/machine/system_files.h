#pragma once

// The files that `holdfast install` writes as root, and the user for whom it writes them.

#include <filesystem>
#include <string>
#include <vector>

#include <sys/types.h>

#include "real/cli/setup/files.h"

namespace holdfast::tools {

struct Account {
  uid_t user = 0;
  gid_t group = 0;
};

// Returns the account that runs the member of this data directory: the user `holdfast`, or another
// owner of a directory that is not empty, unless that is root or a planted link could lead there.
// If this process is not root's, or there is neither, it is the account of this process.
Account account_for(const std::string& directory);

// Fails if root must not work in the data directory with the rights of `account`.
SetupResult<void> check_account(const std::string& directory, Account account);

// Returns true if `account` can read the file.
bool is_readable_by(const std::filesystem::path& file, Account account);

// Returns true if only the file's owner and the group of `account` have access to it.
bool is_private_to(const std::filesystem::path& file, Account account);

// Creates the data directory if it is missing, and gives it to `account` if it is empty.
SetupResult<void> provide_directory(const std::string& directory, Account account);

// While this object exists, the process has only the rights of `account`.  Root must not work in a
// directory in which another user can plant links, nor leave files there that the member cannot
// open.
class ActingAs {
 public:
  explicit ActingAs(Account account);
  ~ActingAs();

  ActingAs(const ActingAs&) = delete;
  ActingAs& operator=(const ActingAs&) = delete;

 private:
  const bool has_changed_;
  const gid_t group_before_;
};

bool path_exists(const std::filesystem::path& path);

// Atomically and durably replaces the file, which gets this mode and group.  Creates its folder.
SetupResult<void> put_file(const std::filesystem::path& path,
                           const std::string& text,
                           mode_t mode,
                           gid_t group);

// Durably creates an empty file.  Unlike put_file() it needs no draft, which a kill would leave.
SetupResult<void> put_empty_file(const std::filesystem::path& path);

// Durably removes the file, if it exists.
SetupResult<void> drop_file(const std::filesystem::path& path);

// Returns the words of the command that the drop-ins in `folder` give their systemd unit, if any.
SetupResult<std::vector<std::string>> command_in(const std::filesystem::path& folder);

}  // namespace holdfast::tools
