#include "real/cli/machine/system_files.h"

#include <cerrno>
#include <iterator>
#include <optional>
#include <set>
#include <sstream>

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

std::optional<struct stat> status_at(const fs::path& path) {
  struct stat found = {};
  return ::stat(path.c_str(), &found) == 0 ? std::optional(found) : std::nullopt;
}

// With a slash at its end, a path makes every call follow a link in its last place.
fs::path without_last_slash(const fs::path& path) {
  return path.has_filename() ? path : path.parent_path();
}

// Returns true if only root can change where this absolute path leads.
bool is_fixed_by_root(const fs::path& path, int links_left = 8) {
  if (!path.has_relative_path()) return true;
  const fs::path above = path.parent_path();
  if (!is_fixed_by_root(above, links_left)) return false;
  const auto folder = status_at(above);
  if (folder && (folder->st_uid != 0 || (folder->st_mode & (S_IWGRP | S_IWOTH)) != 0)) return false;
  std::error_code no_link;
  const fs::path target = without_last_slash(above / fs::read_symlink(path, no_link));
  return no_link || (links_left > 0 && is_fixed_by_root(target, links_left - 1));
}

std::optional<Account> packaged_account() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): users are looked up on one thread only
  const passwd* const entry = ::getpwnam("holdfast");
  return entry != nullptr ? std::optional(Account{entry->pw_uid, entry->pw_gid}) : std::nullopt;
}

// Gives away an empty directory.  Returns 0 or an errno value.
int give_if_empty(const fs::path& path, Account account) {
  const int no_link = is_fixed_by_root(path) ? 0 : O_NOFOLLOW;
  const real::Descriptor folder = real::open_descriptor(path, O_RDONLY | O_DIRECTORY | no_link);
  // The name may lead elsewhere by now, so the open directory is looked at too.
  if (!folder.is_open() || has_contents(path) ||
      has_contents("/proc/self/fd/" + std::to_string(folder.get())))
    return 0;
  return ::fchown(folder.get(), account.user, account.group) == 0 ? 0 : errno;
}

}  // namespace

Account account_for(const std::string& directory) {
  const Account own{::geteuid(), ::getegid()};
  if (own.user != 0) return own;
  const fs::path path = without_last_slash(directory);
  const auto packaged = packaged_account();
  const auto found = status_at(path);
  if (!found || found->st_uid == 0 || !has_contents(path)) return packaged.value_or(own);
  const auto above = status_at(path.parent_path());
  const bool is_in_own_folder =
      is_fixed_by_root(path.parent_path()) && above && above->st_uid == found->st_uid;
  if (packaged && !is_in_own_folder && !is_fixed_by_root(path)) return *packaged;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): users are looked up on one thread only
  const passwd* const entry = ::getpwuid(found->st_uid);
  return {found->st_uid, entry != nullptr ? entry->pw_gid : found->st_gid};
}

SetupResult<void> check_account(const std::string& directory, Account account) {
  if (::geteuid() != 0) return {};
  if (account.user != 0) {
    const auto found = status_at(directory);
    if (!found || found->st_uid == account.user || !has_contents(directory)) return {};
    return tl::unexpected(SetupError{
        directory + ": is not empty, and does not belong to the member's user; see that no link "
                    "leads elsewhere, and give it to the user holdfast",
        real::ExitCode::kStorage});
  }
  const auto packaged = packaged_account();
  for (fs::path at = directory; packaged && at.has_relative_path(); at = at.parent_path()) {
    if (const auto found = status_at(at); found && found->st_uid == packaged->user) {
      return bad_usage(at.string() +
                       ": belongs to the user holdfast, so root keeps no data of its "
                       "own there; run the command as that user, or choose another data directory");
    }
  }
  return {};
}

bool is_readable_by(const fs::path& file, Account account) {
  const ActingAs member(account);
  return ::access(file.c_str(), R_OK) == 0;
}

bool is_private_to(const fs::path& file, Account account) {
  const auto found = status_at(file);
  return found && (found->st_mode & S_IRWXO) == 0 &&
         ((found->st_mode & S_IRWXG) == 0 || found->st_gid == account.group);
}

// Root works only where no other user can plant a link on the way.  The member does the rest.
SetupResult<void> provide_directory(const std::string& directory, Account account) {
  const fs::path path = without_last_slash(directory);
  int code = 0;
  if (account.user != ::geteuid() && is_fixed_by_root(path.parent_path())) {
    code = make_folders(path, 0700);
    if (code == 0) code = give_if_empty(path, account);
  }
  const ActingAs member(account);
  if (code == 0) code = make_folders(path, 0700);
  if (code == 0 && ::access(path.c_str(), W_OK) != 0) code = errno;
  return result_of_write(code, path);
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

SetupResult<std::vector<std::string>> command_in(const fs::path& folder) {
  std::set<fs::path> files;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error))
    if (at->path().extension() == ".conf") files.insert(at->path());
  if (error && error != std::errc::no_such_file_or_directory)
    return tl::unexpected(unreadable(folder, error.value()));
  std::vector<std::string> words;
  for (const fs::path& file : files) {
    const auto text = read_optional_file(file);
    if (!text) return tl::unexpected(text.error());
    std::istringstream lines(text->value_or(""));
    for (std::string line; std::getline(lines >> std::ws, line);) {
      if (!line.starts_with("ExecStart=") && !line.starts_with("ExecStart ")) continue;
      std::istringstream command(line.substr(line.find('=') + 1));
      words.assign(std::istream_iterator<std::string>(command), {});
    }
  }
  return words;
}

}  // namespace holdfast::tools
