#include "real/program/files.h"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <random>
#include <system_error>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "real/wire/descriptor.h"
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

// Returns 0, or the errno value of the write or else of close().
int write_and_close_file(real::Descriptor file, std::string_view content) {
  const int error = real::write_all(file.get(), content);
  return error != 0 ? error : file.close();
}

// Writes directly to a terminal, a pipe or /dev/null.  The usual way, renaming a temporary file to
// `path`, would replace the device.
std::string write_to_device(const std::string& path, std::string_view content) {
  real::Descriptor file = real::open_descriptor(path, O_WRONLY);
  if (!file.is_open()) return problem_with(path, "write", errno);
  const int error = write_and_close_file(std::move(file), content);
  return error == 0 ? "" : problem_with(path, "write", error);
}

// Makes a rename durable.  Errors are ignored, because some file systems cannot sync a folder, and
// do not need to.
void sync_folder_of(const std::string& path) {
  const fs::path folder = fs::path(path).parent_path();
  const real::Descriptor file =
      real::open_descriptor(folder.empty() ? "." : folder.string(), O_RDONLY | O_DIRECTORY);
  if (file.is_open()) ::fsync(file.get());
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
  real::Descriptor file = real::open_descriptor(draft, O_WRONLY | O_CREAT | O_EXCL, 0666);
  if (!file.is_open()) return problem_with(path, "write", errno);
  int error = real::write_all(file.get(), content);
  if (error == 0 && ::fsync(file.get()) != 0) error = errno;
  if (error == 0) error = file.close();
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
  real::Descriptor file = real::open_descriptor(path, O_WRONLY | O_CREAT | O_APPEND, 0666);
  if (!file.is_open()) return problem_with(path, "append to", errno);
  const int error = write_and_close_file(std::move(file), content);
  return error == 0 ? "" : problem_with(path, "append to", error);
}

}  // namespace holdfast::tools
