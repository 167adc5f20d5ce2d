#pragma once

// A real ext4 file system in a temporary file, on which the power can fail.  It needs root.
//
// The image is mounted in a mount namespace of this process, and its loop device detaches itself
// with its last use.  So neither outlives the process, however that ends.
//
// All functions throw std::runtime_error if the machine refuses something.

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "real/wire/descriptor.h"

#include "tools/tests/disk/steps.h"

namespace holdfast::ext4 {

class Ext4Image {
 public:
  // Requires: `folder` is empty, and the process has one thread.
  explicit Ext4Image(const std::filesystem::path& folder);
  ~Ext4Image();

  Ext4Image(const Ext4Image&) = delete;
  Ext4Image& operator=(const Ext4Image&) = delete;

  // Performs the steps in an empty directory, stops the file system without a flush of its journal
  // or its cache, mounts it again, and returns what the directory holds.
  DiskState crash_after(const std::vector<Step>& steps);

 private:
  void mount();
  void perform(const Step& step, std::vector<real::Descriptor>& files) const;
  void shut_down() const;

  const std::string mount_point_;
  // The directory of the steps, below the mount point.
  const std::string top_;
  const real::Descriptor image_;
  const std::pair<std::string, real::Descriptor> device_;
};

}  // namespace holdfast::ext4
