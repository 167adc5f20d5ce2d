#pragma once

// For tests: a temporary folder that is removed with its object, and helpers that read and write
// whole files.

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>

#include <stdlib.h>

#include "protocol/env/check.h"

namespace holdfast::real {

inline std::string read_bytes(const std::string& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path).rdbuf();
  return bytes.str();
}

inline void write_bytes(const std::string& path, const std::string& bytes) {
  std::ofstream(path) << bytes;
}

class TestFolder {
 public:
  explicit TestFolder(const std::string& name)
      : path_(std::filesystem::temp_directory_path() / ("holdfast-" + name + "-XXXXXX")) {
    HOLDFAST_CHECK(::mkdtemp(path_.data()) != nullptr);
  }

  ~TestFolder() { std::filesystem::remove_all(path_); }

  TestFolder(const TestFolder&) = delete;
  TestFolder& operator=(const TestFolder&) = delete;

  const std::string& path() const { return path_; }

  std::string path(const std::string& name) const { return path_ + "/" + name; }

  // Returns the number of files and folders directly in this folder.
  std::ptrdiff_t count() const {
    return std::distance(std::filesystem::directory_iterator(path_),
                         std::filesystem::directory_iterator());
  }

 private:
  std::string path_;
};

}  // namespace holdfast::real
