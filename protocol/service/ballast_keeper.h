#pragma once

// The ballast is a file of a member's own that is there to be removed: what it takes is free again
// when somebody has filled the disk.  Votes, truncations and a start need some.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "protocol/env/files.h"

#include "protocol/link/journal.h"

namespace holdfast::protocol_service {

struct BallastSizes {
  std::uint64_t bytes = 32 << 20;

  // Where there is room for it.  One compaction of LevelDB copies up to five memtables.
  constexpr std::uint64_t bytes_max() const { return 2 * bytes; }

  // It is removed when less than this is free.
  constexpr std::uint64_t removed_below() const { return bytes / 2; }

  // It is made when more than this is free.
  constexpr std::uint64_t made_above() const { return 4 * bytes; }
};

class BallastKeeper {
 public:
  // Has a file, which is created if need be, take so many bytes of the disk.  Returns an errno.
  using Allocate = std::function<int(const std::string& path, std::uint64_t bytes)>;

  // `files` and `journal` outlive it.  A file that is there already, from another life, is this
  // one.
  BallastKeeper(
      Files& files, Allocate allocate, std::string path, Journal& journal, BallastSizes sizes = {});

  // So many bytes are free now, not counting its own.  Returns how many of them appends may take:
  // what it gave back is for votes and truncations.
  std::uint64_t balance(std::uint64_t free);

  // Removes the ballast of the data directory in whose store `file` is, if there is one.
  static void give_up(Files& files, const std::string& file, BallastSizes sizes = {});

  bool is_there() const { return bytes_ > 0; }

 private:
  bool make(std::uint64_t bytes) const;

  Files& files_;
  const Allocate allocate_;
  const std::string path_;
  Journal& journal_;
  const BallastSizes sizes_;
  // 0: it is not there.
  std::uint64_t bytes_;
  // By this life, since it was last there.
  std::uint64_t given_back_ = 0;
  // The file cannot be made, or not be removed.
  bool cannot_ = false;
};

// Files whose writes, when they find the disk full, have room made and try once more.  A compaction
// fills a disk between two calls of BallastKeeper::balance().
class BallastedFiles final : public Files {
 public:
  // Is called on the thread that writes to `file`.
  using MakeRoom = std::function<void(const std::string& file)>;

  // `below` outlives it, and it outlives the files that it opens.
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

}  // namespace holdfast::protocol_service
