#include "protocol/own_files.h"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "protocol/env/check.h"

namespace holdfast {
namespace {

std::string parent_of(const std::string& folder) {
  const std::size_t slash = folder.rfind('/');
  if (slash == std::string::npos) return ".";
  return folder.substr(0, std::max<std::size_t>(slash, 1));
}

int open_to_write(Files& files,
                  const std::string& path,
                  Opening how,
                  std::unique_ptr<OpenFile>* file) {
  const std::string folder = parent_of(path);
  if (!files.exists(folder)) {
    if (const int error = files.make_directory(folder)) return error;
  }
  return files.open(path, how, file);
}

int read_whole(Files& files, const std::string& path, std::string* bytes) {
  std::unique_ptr<OpenFile> file;
  std::uint64_t size = 0;
  if (const int error = files.open(path, Opening::kRead, &file)) return error;
  if (const int error = files.size(path, &size)) return error;
  bytes->resize(size);
  std::size_t got = 0;
  if (const int error = file->read(0, bytes->size(), bytes->data(), &got)) return error;
  bytes->resize(got);
  return 0;
}

}  // namespace

OwnFiles::OwnFiles(Scheduler& scheduler, Disk& disk, Files& files, std::string folder)
    : disk_(disk),
      files_(files),
      folder_(std::move(folder)),
      ended_(std::make_shared<Event>(scheduler)) {}

std::string OwnFiles::path_of(std::string_view name) const {
  const bool is_plain = !name.empty() && name != "." && name != ".." &&
                        name.find_first_of(std::string_view("/\0", 2)) == std::string_view::npos;
  HOLDFAST_REQUIRE(is_plain, "'" + std::string(name) + "' is not the name of a file in a folder");
  return folder_ + "/" + std::string(name);
}

FileResult<> OwnFiles::run(std::string_view action, Job job) {
  struct Progress {
    int error = 0;
    bool ended = false;
  };

  const auto progress = std::make_shared<Progress>();
  disk_.submit(
      Lane::kBulk,
      [progress, job = std::move(job), &files = files_, folder = folder_] {
        progress->error = job(files, folder);
      },
      [progress, ended = ended_] {
        progress->ended = true;
        ended->notify_all();
      });
  ended_->await([&] { return progress->ended; });
  if (progress->error == 0) return {};
  const std::string cause = std::generic_category().message(progress->error);
  return tl::unexpected(FileError{progress->error, "cannot " + std::string(action) + ": " + cause});
}

FileResult<std::optional<std::string>> OwnFiles::read(std::string_view name) {
  const std::string path = path_of(name);
  const auto bytes = std::make_shared<std::string>();
  const auto done = run("read " + path, [path, bytes](Files& files, const std::string&) {
    return read_whole(files, path, bytes.get());
  });
  if (done) return std::move(*bytes);
  if (done.error().code == ENOENT) return std::nullopt;
  return tl::unexpected(done.error());
}

FileResult<> OwnFiles::write(std::string_view name, std::string bytes) {
  const std::string path = path_of(name);
  return run("write " + path, [path, bytes = std::move(bytes)](Files& files, const std::string&) {
    std::unique_ptr<OpenFile> file;
    if (const int error = open_to_write(files, path, Opening::kEmpty, &file)) return error;
    return file->write(0, bytes);
  });
}

FileResult<> OwnFiles::append(std::string_view name, std::string bytes) {
  const std::string path = path_of(name);
  return run("write " + path, [path, bytes = std::move(bytes)](Files& files, const std::string&) {
    std::unique_ptr<OpenFile> file;
    std::uint64_t size = 0;
    if (const int error = open_to_write(files, path, Opening::kKeep, &file)) return error;
    if (const int error = files.size(path, &size)) return error;
    return file->write(size, bytes);
  });
}

FileResult<> OwnFiles::sync(std::string_view name) {
  const std::string path = path_of(name);
  return run("sync " + path, [path](Files& files, const std::string&) {
    std::unique_ptr<OpenFile> file;
    if (!files.exists(path)) return ENOENT;
    if (const int error = files.open(path, Opening::kKeep, &file)) return error;
    return file->sync();
  });
}

FileResult<> OwnFiles::rename(std::string_view from, std::string_view to) {
  const std::string old_path = path_of(from);
  const std::string new_path = path_of(to);
  return run("rename " + old_path, [old_path, new_path](Files& files, const std::string&) {
    return files.rename(old_path, new_path);
  });
}

FileResult<> OwnFiles::remove(std::string_view name) {
  const std::string path = path_of(name);
  return run("remove " + path, [path](Files& files, const std::string&) {
    const int error = files.remove(path);
    return error == ENOENT ? 0 : error;
  });
}

// The parent directory is synced too, because an earlier boot may have created the folder and
// crashed before that sync.
FileResult<> OwnFiles::sync_folder() {
  return run("sync " + folder_, [](Files& files, const std::string& folder) {
    if (!files.exists(folder)) return 0;
    if (const int error = files.sync_directory(folder)) return error;
    return files.sync_directory(parent_of(folder));
  });
}

FileResult<std::vector<std::string>> OwnFiles::list() {
  const auto names = std::make_shared<std::vector<std::string>>();
  const auto done = run("list " + folder_, [names](Files& files, const std::string& folder) {
    const int error = files.list(folder, names.get());
    return error == ENOENT ? 0 : error;
  });
  if (!done) return tl::unexpected(done.error());
  std::erase_if(*names, [](const std::string& name) { return name == "." || name == ".."; });
  std::ranges::sort(*names);
  return std::move(*names);
}

FileResult<> OwnFiles::replace(std::string_view name, std::string bytes) {
  const std::string draft = std::string(name) + ".new";
  return write(draft, std::move(bytes))
      .and_then([&] { return sync(draft); })
      .and_then([&] { return rename(draft, name); })
      .and_then([&] { return sync_folder(); });
}

}  // namespace holdfast
