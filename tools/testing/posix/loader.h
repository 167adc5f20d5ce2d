#pragma once

// Does for execve() what Linux does: it maps an executable and its interpreter, and builds the
// first stack.  The executable brings its own dynamic loader and C library, or none.

#include <memory>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "tools/testing/posix/kernel/elf_file.h"
#include "tools/testing/posix/kernel/files/real_files.h"
#include "tools/testing/posix/kernel/machine_calls.h"

namespace holdfast::posix {

class Loader {
 public:
  using Words = std::vector<std::string>;

  struct Loaded {
    std::string path;
    std::shared_ptr<AddressSpace> memory;
    // Only the instruction pointer and the stack pointer are not zero.
    mcontext_t registers{};
  };

  Loader(Memory& memory, RealFiles& real_files, MachineCalls& machine)
      : memory_(memory),
        real_files_(real_files),
        machine_(machine) {}

  // `path` is absolute.  The error is a negated errno.  The executable is loaded in another host,
  // so the arguments must be in the model's memory.
  tl::expected<Loaded, long> load(const std::string& path,
                                  Words arguments,
                                  const Words& environment);

 private:
  struct Image {
    long base = 0;
    long entry = 0;
    long parts = 0;
    long part_count = 0;
    std::string interpreter = {};
  };

  tl::expected<std::string, long> real_path_of(const std::string& path);
  tl::expected<Image, long> map(const std::string& path, AddressSpace& owner);
  long reserve(const ElfFile& file, AddressSpace& owner);

  Memory& memory_;
  RealFiles& real_files_;
  MachineCalls& machine_;
};

}  // namespace holdfast::posix
