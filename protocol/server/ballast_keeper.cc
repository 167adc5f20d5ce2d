#include "protocol/server/ballast_keeper.h"

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <system_error>

namespace holdfast::protocol_server {
namespace {

// Returns the size of the ballast, a file that only reserves disk space.  Returns 0 if the file is
// missing or incomplete, as when a process ended while creating it.
std::uint64_t bytes_of(Files& files, const std::string& path, BallastSizes sizes) {
  std::uint64_t bytes = 0;
  return files.size(path, &bytes) != 0 || bytes < sizes.bytes ? 0 : bytes;
}

bool is_missing(Files& files, const std::string& path) {
  std::uint64_t bytes = 0;
  return files.size(path, &bytes) == ENOENT;
}

// Returns the directory of `path` with its last slash, or "" if the path has no slash.
std::string directory_of(std::string_view path) {
  return std::string(path.substr(0, path.rfind('/') + 1));
}

class BallastedFile final : public OpenFile {
 public:
  BallastedFile(std::unique_ptr<OpenFile> below,
                std::string path,
                const BallastedFiles::MakeRoom& make_room)
      : below_(std::move(below)),
        path_(std::move(path)),
        make_room_(make_room) {}

  int read(std::uint64_t at, std::size_t bytes, char* to, std::size_t* got) const override {
    return below_->read(at, bytes, to, got);
  }

  // A write that found the disk full has stored at most a prefix of `bytes`, so it is safe to
  // repeat.
  int write(std::uint64_t at, std::string_view bytes) override {
    const int error = below_->write(at, bytes);
    if (error != ENOSPC && error != EDQUOT) return error;
    make_room_(path_);
    return below_->write(at, bytes);
  }

  int truncate(std::uint64_t bytes) override { return below_->truncate(bytes); }

  int write_back(std::uint64_t from, std::uint64_t to, WriteBack how) override {
    return below_->write_back(from, to, how);
  }

  int sync() override { return below_->sync(); }

 private:
  const std::unique_ptr<OpenFile> below_;
  const std::string path_;
  const BallastedFiles::MakeRoom& make_room_;
};

}  // namespace

BallastKeeper::BallastKeeper(
    Files& files, Allocate allocate, std::string path, Journal& journal, BallastSizes sizes)
    : files_(files),
      allocate_(std::move(allocate)),
      path_(std::move(path)),
      journal_(journal),
      sizes_(sizes),
      bytes_(bytes_of(files_, path_, sizes_)) {}

std::uint64_t BallastKeeper::balance(std::uint64_t free) {
  if (is_there() && (free < sizes_.removed_below() || is_missing(files_, path_))) {
    const std::uint64_t bytes = std::exchange(bytes_, 0);
    const int error = files_.remove(path_);
    // The file that reserves disk space (the ballast) counts as gone even if it cannot be removed,
    // so that the error is logged only once.
    has_failed_ = error != 0 && error != ENOENT;
    given_back_ = has_failed_ ? 0 : bytes;
    journal_.say(Level::kError,
                 "ballast_removed",
                 {{"free_bytes", std::to_string(free)},
                  {"given_back", std::to_string(given_back_)},
                  {"next", "free space: when the disk is full, this member stops"}});
  } else if (bytes_ < sizes_.bytes_max() && !has_failed_ && free > sizes_.made_above()) {
    const bool is_roomy = free + bytes_ > sizes_.made_above() + sizes_.bytes;
    const std::uint64_t bytes = is_roomy ? sizes_.bytes_max() : sizes_.bytes;
    has_failed_ = !make(bytes);
    bytes_ = has_failed_ ? 0 : bytes;
    given_back_ = 0;
  }
  return free - std::min(free, given_back_);
}

void BallastKeeper::give_up(Files& files, const std::string& file, BallastSizes sizes) {
  const std::string store = directory_of(file);
  const std::string data = directory_of(std::string_view(store).substr(0, store.size() - 1));
  const std::string path = data + "ballast";
  // An error of remove() is ignored, because the repeated write then fails and reports the full
  // disk.
  if (store == data + "log/" && bytes_of(files, path, sizes) > 0) files.remove(path);
}

bool BallastKeeper::make(std::uint64_t bytes) const {
  const int error = allocate_(path_, bytes);
  if (error == 0) return true;
  files_.remove(path_);
  journal_.say(Level::kWarning,
               "no_ballast",
               {{"file", path_},
                {"why", std::generic_category().message(error)},
                {"next", "the member runs without this reserve: free more space on the disk"}});
  return false;
}

int BallastedFiles::open(const std::string& path, Opening how, std::unique_ptr<OpenFile>* file) {
  const int error = below_.open(path, how, file);
  if (error == 0 && how != Opening::kRead) {
    *file = std::make_unique<BallastedFile>(std::move(*file), path, make_room_);
  }
  return error;
}

}  // namespace holdfast::protocol_server
