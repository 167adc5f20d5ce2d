#pragma once

// The ballast is a file that only reserves disk space.  When the disk fills up, the member deletes
// the file, and so regains the space that it needs to vote, to truncate the log and to restart.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "protocol/env/files.h"

#include "protocol/link/journal.h"

namespace holdfast::protocol_server {

struct BallastSizes {
  std::uint64_t bytes = 32 << 20;

  // The size of the ballast if the disk has enough room; otherwise its size is `bytes`.  The larger
  // size helps because one compaction of the store, LevelDB, needs space for copies of up to five
  // memtables (LevelDB's write buffers).
  constexpr std::uint64_t bytes_max() const { return 2 * bytes; }

  // The ballast is deleted when fewer bytes than this are free.
  constexpr std::uint64_t removed_below() const { return bytes / 2; }

  // The ballast is created when more bytes than this are free.
  constexpr std::uint64_t made_above() const { return 4 * bytes; }
};

class BallastKeeper {
 public:
  // Makes the file at `path` occupy `bytes` of disk space, and creates the file if necessary.
  // Returns 0 or an errno.
  using Allocate = std::function<int(const std::string& path, std::uint64_t bytes)>;

  // `files` and `journal` (the log of messages for operators) must outlive the keeper.  If an
  // earlier process left a file at `path`, the keeper takes that file as its ballast.
  BallastKeeper(
      Files& files, Allocate allocate, std::string path, Journal& journal, BallastSizes sizes = {});

  // Creates or deletes the ballast, given that `free` bytes of the disk are free, not counting the
  // ballast.  Returns how many of these bytes appends may use.  Space that came from deleting the
  // ballast is kept for votes and truncations.
  std::uint64_t balance(std::uint64_t free);

  // Deletes the ballast of a data directory, if it has one.  `file` is the path of any file of the
  // LevelDB store in that directory.
  static void give_up(Files& files, const std::string& file, BallastSizes sizes = {});

  bool is_there() const { return bytes_ > 0; }

 private:
  bool make(std::uint64_t bytes) const;

  Files& files_;
  const Allocate allocate_;
  const std::string path_;
  Journal& journal_;
  const BallastSizes sizes_;
  // The size of the ballast file; 0 if there is no such file.
  std::uint64_t bytes_;
  // The bytes that this process freed by deleting the ballast.  The count returns to 0 when the
  // ballast is created again.
  std::uint64_t given_back_ = 0;
  // True if creating or deleting the file has failed.
  bool has_failed_ = false;
};

// A file system wrapper: when a write finds the disk full, it calls a function that frees space,
// and then tries the write once more.  This is needed because a compaction can fill the disk
// between two calls of BallastKeeper::balance().
class BallastedFiles final : public Files {
 public:
  // Frees disk space.  It is called on the thread that is writing to `file`.
  using MakeRoom = std::function<void(const std::string& file)>;

  // `below` must outlive this object, and this object must outlive the files that it opens.
  BallastedFiles(Files& below, MakeRoom make_room)
      : below_(below),
        make_room_(std::move(make_room)) {}

  int open(const std::string& path, Opening how, std::unique_ptr<OpenFile>* file) override;

  int lock(const std::string& path, std::unique_ptr<HeldLock>* held) override {
    return below_.lock(path, held);
  }

  bool exists(const std::string& path) override { return below_.exists(path); }

  int size(const std::string& path, std::uint64_t* bytes) override {
    return below_.size(path, bytes);
  }

  int remove(const std::string& path) override { return below_.remove(path); }

  int rename(const std::string& from, const std::string& to) override {
    return below_.rename(from, to);
  }

  int make_directory(const std::string& path) override { return below_.make_directory(path); }

  int remove_directory(const std::string& path) override { return below_.remove_directory(path); }

  int list(const std::string& path, std::vector<std::string>* names) override {
    return below_.list(path, names);
  }

  int sync_directory(const std::string& path) override { return below_.sync_directory(path); }

  void schedule(void (*work)(void*), void* argument) override { below_.schedule(work, argument); }

  void pause(Duration time) override { below_.pause(time); }

 private:
  Files& below_;
  const MakeRoom make_room_;
};

}  // namespace holdfast::protocol_server
