#include "real/cli/setup/files.h"

#include <cerrno>
#include <cstdlib>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "real/wire/system_text.h"
#include "real/wire/whole_file.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;
using real::ExitCode;

constexpr std::uint64_t kSetupFileBytesMax = 16 << 20;

tl::unexpected<SetupError> cannot_write(const fs::path& path, int problem, const char* outcome) {
  return tl::unexpected(SetupError{
      path.string() + ": cannot be written: " + real::system_text(problem) + "; " + outcome,
      problem == ENOSPC || problem == EDQUOT ? ExitCode::kDiskFull : ExitCode::kStorage});
}

// write_and_sync(), write_new() and write_draft() return an errno value, or 0.
int write_and_sync(int out, const std::string& text) {
  if (const int problem = real::write_all(out, text)) return problem;
  return ::fsync(out) == 0 ? 0 : errno;
}

int write_new(const fs::path& path, const File& file) {
  std::error_code error;
  fs::create_directories(path.parent_path(), error);
  if (error) return error.value();
  const real::Descriptor out = real::open_descriptor(path, O_WRONLY | O_CREAT | O_EXCL);
  if (!out.is_open()) return errno;
  // The umask narrows only the folders.  A file keeps its mode if it is copied to its machine by
  // hand, where it belongs to root, and the member must read it.
  if (!file.is_secret) (void)::fchmod(out.get(), 0644);
  return write_and_sync(out.get(), file.text);
}

// Makes a rename or a removal of `path` durable.  Some file systems cannot sync a folder.
void sync_folder_of(const fs::path& path) {
  (void)::fsync(real::open_descriptor(path.parent_path() / ".", O_RDONLY | O_DIRECTORY).get());
}

struct Replacement {
  std::string draft;
  fs::path target;
};

int write_draft(const File& file, std::vector<Replacement>& drafts) {
  std::error_code error;
  // If the file is a symbolic link, its target is replaced, so that the link stays.
  const fs::path target = fs::weakly_canonical(file.path, error);
  if (error) return error.value();
  struct stat old = {};
  if (::stat(target.c_str(), &old) != 0) {
    if (errno != ENOENT) return errno;
    old.st_uid = ::geteuid();
    old.st_gid = ::getegid();
    old.st_mode = file.is_secret ? 0600 : 0644;
  }
  if (file.is_secret && (old.st_mode & S_IROTH) != 0) old.st_mode = 0600;
  // A command that was killed may have left drafts, also of keys.
  const std::string prefix = "." + target.filename().string() + ".part-";
  for (fs::directory_iterator at(target.parent_path(), error), end; !error && at != end;
       at.increment(error))
    if (at->path().filename().string().starts_with(prefix)) ::unlink(at->path().c_str());
  std::string draft = target.parent_path() / (prefix + "XXXXXX");
  const real::Descriptor out(::mkostemp(draft.data(), O_CLOEXEC));
  if (!out.is_open()) return errno;
  drafts.push_back({draft, target});
  if (::fchown(out.get(), old.st_uid, old.st_gid) == 0 &&
      ::fchmod(out.get(), old.st_mode & 0777) == 0)
    return write_and_sync(out.get(), file.text);
  return errno;
}

}  // namespace

tl::unexpected<SetupError> bad_usage(std::string text) {
  return tl::unexpected(SetupError{std::move(text)});
}

tl::unexpected<SetupError> refusal(std::string text) {
  return tl::unexpected(SetupError{std::move(text), ExitCode::kRefused});
}

FolderLock::FolderLock(const fs::path& folder, Manner manner)
    : file_(real::open_descriptor(folder, O_RDONLY | O_DIRECTORY)),
      is_busy_(::flock(file_.get(), LOCK_EX | (manner == kTry ? LOCK_NB : 0)) != 0 &&
               errno == EWOULDBLOCK) {}

SetupResult<std::string> read_setup_file(const fs::path& path) {
  auto text = real::read_whole_file(path, kSetupFileBytesMax);
  if (!text) return bad_usage(path.string() + ": cannot be read: " + text.error());
  return std::move(*text);
}

SetupError unreadable(const fs::path& path, int code) {
  return {path.string() + ": cannot be read: " + real::read_problem(code, kSetupFileBytesMax) +
              "; check the file's owner and the disk, and repeat the command",
          ExitCode::kStorage};
}

SetupResult<std::optional<std::string>> read_optional_file(const fs::path& path) {
  const real::Descriptor file = real::open_descriptor(path, O_RDONLY);
  if (!file.is_open() && (errno == ENOENT || errno == ENOTDIR)) return std::nullopt;
  auto text =
      file.is_open() ? real::read_to_end(file.get(), kSetupFileBytesMax) : tl::unexpected(errno);
  if (text) return std::move(*text);
  return tl::unexpected(unreadable(path, text.error()));
}

SetupResult<void> create_folder(const fs::path& folder, const std::vector<File>& files) {
  const fs::path target = folder.has_filename() ? folder : folder.parent_path();
  std::error_code error;
  const auto exists = [&] { return fs::exists(fs::symlink_status(target, error)); };
  const auto refuse = [&](const char* why) {
    return tl::unexpected(SetupError{folder.string() + why, ExitCode::kForeign});
  };
  if (exists()) return refuse(": already exists, and may hold the keys of a cluster");
  const fs::path draft = target.parent_path() / ("." + target.filename().string() + ".part");
  if (fs::create_directory(draft, error); error) {
    return tl::unexpected(SetupError{folder.string() + ": cannot be created: " + error.message(),
                                     ExitCode::kStorage});
  }
  const FolderLock lock(draft, FolderLock::kTry);
  if (lock.is_busy() || exists()) return refuse(": another command writes this folder");
  // A command that was killed may have left files there.
  for (const fs::path& left : std::vector<fs::path>(fs::directory_iterator(draft, error), {}))
    fs::remove_all(left, error);
  auto made = [&]() -> SetupResult<void> {
    for (const File& file : files) {
      if (const int problem = write_new(draft / file.path, file))
        return cannot_write(folder / file.path, problem, "nothing was kept");
    }
    if (::rename(draft.c_str(), target.c_str()) == 0) return {};
    return cannot_write(folder, errno, "nothing was kept");
  }();
  if (!made) fs::remove_all(draft, error);
  return made;
}

SetupResult<void> replace_files(const std::vector<File>& files) {
  std::vector<Replacement> drafts;
  SetupResult<void> outcome;
  for (const File& file : files) {
    if (const int problem = write_draft(file, drafts)) {
      outcome = cannot_write(file.path, problem, "nothing was changed");
      break;
    }
  }
  for (const auto& [draft, target] : drafts) {
    if (outcome && ::rename(draft.c_str(), target.c_str()) != 0)
      outcome = cannot_write(target, errno, "correct that, and repeat the command");
    if (!outcome) ::unlink(draft.c_str());
    sync_folder_of(target);
  }
  return outcome;
}

SetupResult<void> remove_files(const std::vector<fs::path>& paths) {
  for (const fs::path& path : paths) {
    if (::unlink(path.c_str()) != 0 && errno != ENOENT)
      return cannot_write(path, errno, "correct that, and repeat the command");
    sync_folder_of(path);
  }
  return {};
}

}  // namespace holdfast::tools
