#pragma once

// Implements the file interfaces of the earlier release on the files of a simulated machine, for
// the plug-in that runs that release in the current simulator.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <protocol/env/files.h>

#include "scenarios/releases/plug.h"

namespace holdfast::plugged {

class WorldFile final : public OpenFile {
 public:
  explicit WorldFile(std::unique_ptr<plug::File> file) : file_(std::move(file)) {}

  int read(std::uint64_t at, std::size_t bytes, char* to, std::size_t* got) const override {
    return file_->read(at, bytes, to, got);
  }

  int write(std::uint64_t at, std::string_view bytes) override { return file_->write(at, bytes); }

  int truncate(std::uint64_t bytes) override { return file_->truncate(bytes); }

  int write_back(std::uint64_t from, std::uint64_t to, WriteBack how) override {
    return file_->write_back(from, to, static_cast<plug::WriteBack>(how));
  }

  int sync() override { return file_->sync(); }

 private:
  const std::unique_ptr<plug::File> file_;
};

class WorldFiles final : public Files {
 public:
  explicit WorldFiles(std::shared_ptr<plug::Files> files) : files_(std::move(files)) {}

  int open(const std::string& path, Opening how, std::unique_ptr<OpenFile>* file) override {
    std::unique_ptr<plug::File> opened;
    const int error = files_->open(path, static_cast<plug::Opening>(how), &opened);
    if (error == 0) *file = std::make_unique<WorldFile>(std::move(opened));
    return error;
  }

  int lock(const std::string& path, std::unique_ptr<HeldLock>* held) override {
    auto own = std::make_unique<Lock>();
    const int error = files_->lock(path, &own->held);
    if (error == 0) *held = std::move(own);
    return error;
  }

  bool exists(const std::string& path) override { return files_->exists(path); }

  int size(const std::string& path, std::uint64_t* bytes) override {
    return files_->size(path, bytes);
  }

  int remove(const std::string& path) override { return files_->remove(path); }

  int rename(const std::string& from, const std::string& to) override {
    return files_->rename(from, to);
  }

  int make_directory(const std::string& path) override { return files_->make_directory(path); }

  int remove_directory(const std::string& path) override { return files_->remove_directory(path); }

  int list(const std::string& path, std::vector<std::string>* names) override {
    return files_->list(path, names);
  }

  int sync_directory(const std::string& path) override { return files_->sync_directory(path); }

  void schedule(void (*work)(void*), void* argument) override { files_->schedule(work, argument); }

  void pause(Duration time) override { files_->pause(time.ns()); }

 private:
  struct Lock final : HeldLock {
    std::shared_ptr<void> held;
  };

  const std::shared_ptr<plug::Files> files_;
};

}  // namespace holdfast::plugged
