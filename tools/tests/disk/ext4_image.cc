#include "tools/tests/disk/ext4_image.h"

#include <cerrno>
#include <fstream>
#include <iterator>
#include <stdexcept>
#include <system_error>

#include <fcntl.h>
#include <linux/loop.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "real/program/child.h"

namespace holdfast::ext4 {
namespace {

namespace fs = std::filesystem;
using real::Descriptor;

constexpr off_t kImageBytes = 32 << 20;
// These are EXT4_IOC_SHUTDOWN and EXT4_GOING_FLAGS_NOLOGFLUSH, which older headers lack.
constexpr unsigned long kShutDown = _IOR('X', 125, std::uint32_t);
constexpr std::uint32_t kWithoutFlush = 2;

template <typename Result>
Result must(Result result, const std::string& what) {
  if (result < 0) throw std::system_error(errno, std::generic_category(), what);
  return result;
}

Descriptor must_open(const std::string& path, int flags) {
  const std::string what = "open " + path;
  Descriptor file = real::open_descriptor(path, flags);
  must(file.get(), what);
  return file;
}

struct stat status_of(const Descriptor& file) {
  struct stat result = {};
  must(::fstat(file.get(), &result), "fstat");
  return result;
}

Descriptor make_image(const std::string& path) {
  Descriptor image = must_open(path, O_RDWR | O_CREAT | O_EXCL);
  must(::ftruncate(image.get(), kImageBytes), path);
  // By default, an image of this size would get smaller blocks and inodes than a disk.
  const auto made = tools::run_child({.words = {"mkfs.ext4", "-qb4096", "-Tdefault", path}});
  if (!made || made->exit_code != 0)
    throw std::runtime_error("mkfs.ext4 is missing or has failed; it is in the package e2fsprogs");
  return image;
}

// Returns the path of a loop device that was free, and a descriptor that keeps it attached.
std::pair<std::string, Descriptor> attach(const Descriptor& image) {
  const Descriptor control = must_open("/dev/loop-control", O_RDWR);
  const int number = must(::ioctl(control.get(), LOOP_CTL_GET_FREE), "find a free loop device");
  const std::string path = "/dev/loop" + std::to_string(number);
  Descriptor device = must_open(path, O_RDWR);
  loop_config config{};
  config.fd = static_cast<std::uint32_t>(image.get());
  config.info.lo_flags = LO_FLAGS_AUTOCLEAR;
  // This fails if another process has taken the device in the meantime.
  must(::ioctl(device.get(), LOOP_CONFIGURE, &config), "attach the image to " + path);
  return {path, std::move(device)};
}

}  // namespace

Ext4Image::Ext4Image(const fs::path& folder)
    : mount_point_(folder / "mounted"),
      top_(mount_point_ + "/steps"),
      image_(make_image(folder / "image")),
      device_(attach(image_)) {
  must(::unshare(CLONE_NEWNS), "make a mount namespace");
  must(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), "make the mounts private");
  fs::create_directory(mount_point_);
  mount();
}

Ext4Image::~Ext4Image() {
  ::umount(mount_point_.c_str());
}

void Ext4Image::mount() {
  must(::mount(device_.first.c_str(), mount_point_.c_str(), "ext4", 0, nullptr), "mount the image");
}

// A shutdown of any other file system would take it away from the whole machine.  So the call uses
// the very descriptor that has been checked.
void Ext4Image::shut_down() const {
  const Descriptor root = must_open(mount_point_, O_RDONLY | O_DIRECTORY);
  loop_info64 backing{};
  must(::ioctl(device_.second.get(), LOOP_GET_STATUS64, &backing), "ask " + device_.first);
  if (status_of(root).st_dev != status_of(device_.second).st_rdev ||
      backing.lo_device != status_of(image_).st_dev || backing.lo_inode != status_of(image_).st_ino)
    throw std::runtime_error(mount_point_ + " is not the mounted image, so it is not shut down");
  must(::ioctl(root.get(), kShutDown, &kWithoutFlush), "shut the image down");
}

void Ext4Image::perform(const Step& step, std::vector<Descriptor>& files) const {
  const std::string path = top_ + step.path;
  const int file = step.file == kNoFile ? -1 : files.at(static_cast<std::size_t>(step.file)).get();
  const auto at = static_cast<off_t>(step.at);
  const auto call = [&]() -> long {
    using enum Step::Kind;
    switch (step.kind) {
      case kCreate:
        return files.emplace_back(must_open(path, O_RDWR | O_CREAT | O_EXCL)).get();
      case kMakeDirectory:
        return ::mkdir(path.c_str(), 0700);
      case kRename:
        return ::rename(path.c_str(), (top_ + step.to).c_str());
      case kLink:
        return ::link(path.c_str(), (top_ + step.to).c_str());
      case kRemove:
        return ::unlink(path.c_str());
      case kRemoveDirectory:
        return ::rmdir(path.c_str());
      case kWrite:
        return ::pwrite(file, step.bytes.data(), step.bytes.size(), at) - std::ssize(step.bytes);
      case kTruncate:
        return ::ftruncate(file, at);
      case kFsync:
        return ::fsync(file);
      case kFdatasync:
        return ::fdatasync(file);
      case kFsyncDirectory:
        return ::fsync(must_open(path, O_RDONLY).get());
      case kFdatasyncDirectory:
        return ::fdatasync(must_open(path, O_RDONLY).get());
      case kSyncEverything:
        return ::syncfs(must_open(top_, O_RDONLY).get());
      case kWriteBack:
        return ::sync_file_range(
            file, at, kPageBytes, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
      case kCommit: {
        const Descriptor other = must_open(mount_point_ + "/other", O_RDWR | O_CREAT);
        must(::fchmod(other.get(), 0600), "fchmod");
        return ::fsync(other.get());
      }
    }
    return 0;
  };
  must(call(), text_of(step));
}

DiskState Ext4Image::crash_after(const std::vector<Step>& steps) {
  fs::remove_all(top_);
  fs::create_directory(top_);
  std::vector<Descriptor> files;
  perform({Step::Kind::kSyncEverything}, files);
  for (const Step& step : steps)
    perform(step, files);
  std::map<ino_t, FileNumber> numbers;
  for (const Descriptor& file : files)
    numbers.emplace(status_of(file).st_ino, static_cast<FileNumber>(numbers.size()));
  shut_down();
  files.clear();
  must(::umount(mount_point_.c_str()), "unmount the image");
  mount();

  DiskState state;
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(top_)) {
    const std::string path = entry.path();
    FileNumber& number = state.names[path.substr(top_.size())] = kNoFile;
    if (entry.is_directory()) continue;
    number = numbers.at(status_of(must_open(path, O_RDONLY)).st_ino);
    std::ifstream stream(path, std::ios::binary);
    state.contents[number].assign(std::istreambuf_iterator<char>(stream), {});
  }
  return state;
}

}  // namespace holdfast::ext4
