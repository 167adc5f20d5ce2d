#include "real/program/files.h"

#include <array>
#include <csignal>
#include <filesystem>

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "real/wire/descriptor.h"
#include "real/wire/test_folder.h"

namespace holdfast::tools {
namespace {

using real::TestFolder;

using testing::HasSubstr;

// Limits the size of this process's files, which imitates a disk that is full after `bytes` bytes.
class SmallDisk {
 public:
  explicit SmallDisk(rlim_t bytes) : handler_(std::signal(SIGXFSZ, SIG_IGN)) {
    ::getrlimit(RLIMIT_FSIZE, &before_);
    rlimit small = before_;
    small.rlim_cur = bytes;
    ::setrlimit(RLIMIT_FSIZE, &small);
  }

  ~SmallDisk() {
    ::setrlimit(RLIMIT_FSIZE, &before_);
    std::signal(SIGXFSZ, handler_);
  }

 private:
  void (*handler_)(int);
  rlimit before_{};
};

TEST(Files, AreReplacedWhole) {
  const TestFolder folder("files");
  EXPECT_EQ(write_file(folder.path("a/b/c"), "one"), "");
  EXPECT_EQ(write_file(folder.path("a/b/c"), "two"), "");
  EXPECT_EQ(read_file(folder.path("a/b/c")), "two");
  EXPECT_EQ(folder.count(), 1);
}

TEST(Files, AFullDiskLeavesWhatWasThere) {
  const TestFolder folder("files");
  ASSERT_EQ(write_file(folder.path("x"), "before"), "");
  std::string problem;
  {
    const SmallDisk disk(1000);
    problem = write_file(folder.path("x"), std::string(5000, 'x'));
  }
  EXPECT_THAT(
      problem,
      AllOf(HasSubstr("cannot write"), HasSubstr(folder.path("x")), HasSubstr("free space")));
  EXPECT_EQ(read_file(folder.path("x")), "before");
  EXPECT_EQ(folder.count(), 1) << "a draft is left";
}

TEST(Files, ThatAreLinksOrPipesStayThem) {
  const TestFolder folder("files");
  ASSERT_EQ(write_file(folder.path("x"), "one"), "");
  ASSERT_EQ(::symlink("x", folder.path("link").c_str()), 0);
  EXPECT_EQ(write_file(folder.path("link"), "two"), "");
  EXPECT_EQ(read_file(folder.path("x")), "two");
  EXPECT_TRUE(std::filesystem::is_symlink(folder.path("link")));

  ASSERT_EQ(::mkfifo(folder.path("pipe").c_str(), 0600), 0);
  const real::Descriptor reader = real::open_descriptor(folder.path("pipe"), O_RDONLY | O_NONBLOCK);
  ASSERT_TRUE(reader.is_open());
  EXPECT_EQ(write_file(folder.path("pipe"), "three"), "");
  std::array<char, 10> read{};
  EXPECT_EQ(::read(reader.get(), read.data(), read.size()), 5);
  EXPECT_TRUE(std::filesystem::is_fifo(folder.path("pipe")));
  EXPECT_EQ(folder.count(), 3);
}

TEST(Files, AreReadUpToALimit) {
  const TestFolder folder("files");
  ASSERT_EQ(write_file(folder.path("x"), "12345"), "");
  EXPECT_EQ(read_file(folder.path("x"), 5), "12345");
  EXPECT_THAT(read_file(folder.path("x"), 4).error(),
              AllOf(HasSubstr(folder.path("x")), HasSubstr("limit of 4 B")));
  EXPECT_THAT(read_file("/dev/zero", 1 << 20).error(), HasSubstr("limit of 1 MiB"));
  EXPECT_THAT(read_file(folder.path("")).error(), HasSubstr("it is a directory"));
}

TEST(Files, GrowAtTheEnd) {
  const TestFolder folder("files");
  EXPECT_EQ(append_file(folder.path("log"), "one\n"), "");
  EXPECT_EQ(append_file(folder.path("log"), "two\n"), "");
  EXPECT_EQ(read_file(folder.path("log")), "one\ntwo\n");
  EXPECT_THAT(append_file("/dev/full", "x"), HasSubstr("No space left"));
}

}  // namespace
}  // namespace holdfast::tools
