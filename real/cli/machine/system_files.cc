#include "real/cli/machine/system_files.h"

#include <cerrno>
#include <fstream>

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/disk/machine_files.h"
#include "real/wire/descriptor.h"
#include "real/wire/system_text.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;

SetupResult<void> result_of_write(int code, const fs::path& path) {
  if (code == 0) return {};
  return tl::unexpected(SetupError{
      path.string() + ": cannot be written: " + real::system_text(code) +
          "; correct that, and repeat the command",
      code == ENOSPC || code == EDQUOT ? real::ExitCode::kDiskFull : real::ExitCode::kStorage});
}

bool has_contents(const std::string& directory) {
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error))
    if (at->path().filename() != "lost+found") return true;
  return false;
}

// Creates a folder and those above it, durably.  Returns 0 or an errno value.
int make_folders(const fs::path& folder, mode_t mode) {
  if (folder.empty() || path_exists(folder)) return 0;
  if (const int code = make_folders(folder.parent_path(), 0755)) return code;
  if (::mkdir(folder.c_str(), mode) != 0 && errno != EEXIST) return errno;
  return real::machine_files().sync_directory(folder.parent_path());
}

int write_whole_draft(const fs::path& draft, const std::string& text, mode_t mode, gid_t group) {
  const real::Descriptor out = real::open_descriptor(draft, O_WRONLY | O_CREAT | O_EXCL);
  if (!out.is_open()) return errno;
  if (::fchown(out.get(), ::geteuid(), group) != 0 || ::fchmod(out.get(), mode) != 0) return errno;
  if (const int code = real::write_all(out.get(), text)) return code;
  return ::fsync(out.get()) == 0 ? 0 : errno;
}

}  // namespace

Account account_for(const std::string& directory) {
  const Account own{::geteuid(), ::getegid()};
  if (own.user != 0) return own;
  struct stat found = {};
  const bool is_used = has_contents(directory) && ::stat(directory.c_str(), &found) == 0;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): only `holdfast install` looks up users, on one thread
  const passwd* const entry = is_used ? ::getpwuid(found.st_uid) : ::getpwnam("holdfast");
  if (entry != nullptr) return {entry->pw_uid, entry->pw_gid};
  return is_used ? Account{found.st_uid, found.st_gid} : own;
}

SetupResult<void> provide_directory(const std::string& directory, Account account) {
  if (const int code = make_folders(directory, 0700)) return result_of_write(code, directory);
  if (account.user == ::geteuid() || has_contents(directory)) return {};
  // A link is not followed, because the member's user could have made it.
  const bool is_given = ::lchown(directory.c_str(), account.user, account.group) == 0;
  return result_of_write(is_given ? 0 : errno, directory);
}

// The saved user id stays 0, so that the destructor can return to it.
ActingAs::ActingAs(Account account)
    : has_changed_(account.user != ::geteuid()),
      group_before_(::getegid()) {
  if (!has_changed_) return;
  maybe(::setgroups(0, nullptr) == 0);
  const bool is_changed = ::setresgid(account.group, account.group, group_before_) == 0 &&
                          ::setresuid(account.user, account.user, 0) == 0;
  HOLDFAST_CHECK(is_changed);
}

ActingAs::~ActingAs() {
  if (!has_changed_) return;
  const bool is_back =
      ::setresuid(0, 0, 0) == 0 && ::setresgid(group_before_, group_before_, group_before_) == 0;
  HOLDFAST_CHECK(is_back);
}

bool path_exists(const fs::path& path) {
  std::error_code ignored;
  return fs::exists(path, ignored);
}

SetupResult<void> put_file(const fs::path& path,
                           const std::string& text,
                           mode_t mode,
                           gid_t group) {
  const fs::path folder = path.parent_path();
  const fs::path draft = folder / ("." + path.filename().string() + ".part");
  ::unlink(draft.c_str());
  int code = make_folders(folder, 0755);
  if (code == 0) code = write_whole_draft(draft, text, mode, group);
  if (code == 0 && ::rename(draft.c_str(), path.c_str()) != 0) code = errno;
  if (code == 0) code = real::machine_files().sync_directory(folder);
  if (code != 0) ::unlink(draft.c_str());
  return result_of_write(code, path);
}

SetupResult<void> put_empty_file(const fs::path& path) {
  if (!real::open_descriptor(path, O_RDONLY | O_CREAT).is_open())
    return result_of_write(errno, path);
  return result_of_write(real::machine_files().sync_directory(path.parent_path()), path);
}

SetupResult<void> drop_file(const fs::path& path) {
  if (::unlink(path.c_str()) != 0) return result_of_write(errno == ENOENT ? 0 : errno, path);
  return result_of_write(real::machine_files().sync_directory(path.parent_path()), path);
}

bool sets_program(const fs::path& folder) {
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    if (at->path().extension() != ".conf") continue;
    std::ifstream lines(at->path());
    for (std::string line; std::getline(lines >> std::ws, line);)
      if (line.starts_with("ExecStart=") || line.starts_with("ExecStart ")) return true;
  }
  return false;
}

}  // namespace holdfast::tools
