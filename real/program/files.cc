#include "real/program/files.h"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <random>
#include <system_error>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "real/wire/whole_file.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;

// Returns advice to append to the error's text, or "" if there is none.
const char* advice_for(int error) {
  switch (error) {
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
      return "; free space there, or write elsewhere";
    case EACCES:
    case EPERM:
    case EROFS:
      return "; make it writable, or write elsewhere";
    default:
      return "";
  }
}

std::string problem_with(const std::string& path, const char* doing, int error) {
  return fmt::format("cannot {} '{}': {}{}", doing, path, std::strerror(error), advice_for(error));
}

// Creates the folder that contains `path`.  Returns an error message, or "" on success.
std::string make_folder_of(const std::string& path) {
  std::error_code problem;
  const fs::path folder = fs::path(path).parent_path();
  if (!folder.empty()) fs::create_directories(folder, problem);
  if (!problem) return "";
  return problem_with(folder.string(), "make the folder", problem.value());
}

// Writes all of `bytes`.  Returns 0 on success, or else an errno value.
int write_all(int file, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(file, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno;
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return 0;
}

// Closes the file, and returns the earlier `error`, or else the errno value of close().  A network
// file system may report a full disk only when the file is closed.
int close_after(int file, int error) {
  if (::close(file) != 0 && error == 0) error = errno;
  return error;
}

// Writes directly to a terminal, a pipe or /dev/null.  The usual way, renaming a temporary file to
// `path`, would replace the device.
std::string write_to_device(const std::string& path, std::string_view content) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CLOEXEC);
  if (file < 0) return problem_with(path, "write", errno);
  const int error = close_after(file, write_all(file, content));
  return error == 0 ? "" : problem_with(path, "write", error);
}

// Makes a rename durable.  Errors are ignored, because some file systems cannot sync a folder, and
// do not need to.
void sync_folder_of(const std::string& path) {
  const fs::path folder = fs::path(path).parent_path();
  const int file =
      ::open(folder.empty() ? "." : folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (file < 0) return;
  ::fsync(file);
  ::close(file);
}

// Returns the name of the temporary file that is written and then renamed to `path`.  The name is
// random, because other processes, even on other machines, may write the same file.
std::string draft_name(const std::string& path) {
  std::random_device device;
  return fmt::format("{}.part{:08x}{:08x}", path, device(), device());
}

}  // namespace

void open_standard_files() {
  for (int file = STDIN_FILENO; file <= STDERR_FILENO; ++file)
    if (::fcntl(file, F_GETFD) < 0 && ::open("/dev/null", O_RDONLY) != file) return;
}

tl::expected<std::string, std::string> read_file(const std::string& path, std::uint64_t bytes_max) {
  std::error_code ignored;
  if (fs::is_directory(path, ignored))
    return tl::unexpected("cannot read '" + path + "': it is a directory");
  auto content = real::read_whole_file(path, bytes_max);
  if (!content) return tl::unexpected("cannot read '" + path + "': " + content.error());
  return content;
}

std::string write_file(const std::string& name, std::string_view content) {
  if (std::string problem = make_folder_of(name); !problem.empty()) return problem;
  std::error_code missing;
  if (fs::is_other(name, missing)) return write_to_device(name, content);
  const fs::path target = fs::canonical(name, missing);
  const std::string path = missing ? name : target.string();
  const std::string draft = draft_name(path);
  const int file = ::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
  if (file < 0) return problem_with(path, "write", errno);
  int error = write_all(file, content);
  if (error == 0 && ::fsync(file) != 0) error = errno;
  error = close_after(file, error);
  if (error == 0 && ::rename(draft.c_str(), path.c_str()) != 0) error = errno;
  if (error != 0) {
    ::unlink(draft.c_str());
    return problem_with(path, "write", error);
  }
  sync_folder_of(path);
  return "";
}

std::string append_file(const std::string& path, std::string_view content) {
  if (std::string problem = make_folder_of(path); !problem.empty()) return problem;
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
  if (file < 0) return problem_with(path, "append to", errno);
  const int error = close_after(file, write_all(file, content));
  return error == 0 ? "" : problem_with(path, "append to", error);
}

}  // namespace holdfast::tools
