#pragma once

// An OpenFile that keeps its contents in a string, for tests.

#include <algorithm>
#include <cstring>
#include <string>

#include "protocol/env/files.h"

namespace holdfast::storage {

class MemoryFile final : public OpenFile {
 public:
  int read(std::uint64_t at, std::size_t count, char* to, std::size_t* got) const override {
    const std::uint64_t from = std::min<std::uint64_t>(at, bytes.size());
    *got = std::min(count, bytes.size() - from);
    std::memcpy(to, bytes.data() + from, *got);
    return 0;
  }

  int write(std::uint64_t at, std::string_view written) override {
    bytes.resize(std::max<std::size_t>(bytes.size(), at + written.size()));
    bytes.replace(at, written.size(), written);
    return 0;
  }

  int truncate(std::uint64_t size) override {
    bytes.resize(size);
    return 0;
  }

  int write_back(std::uint64_t, std::uint64_t, WriteBack) override { return 0; }

  int sync() override { return 0; }

  std::string bytes;
};

}  // namespace holdfast::storage
