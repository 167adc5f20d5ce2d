#include "real/wire/descriptor.h"

#include <thread>

#include <gtest/gtest.h>

#include "real/wire/whole_file.h"

namespace holdfast::real {
namespace {

bool is_open_number(int number) {
  return ::fcntl(number, F_GETFD) >= 0;
}

TEST(Descriptor, OnlyTheLastOwnerCloses) {
  Descriptor last = open_descriptor("/dev/null", O_RDONLY);
  const int replaced = last.get();
  int moved = -1;
  {
    Descriptor first = open_descriptor("/dev/null", O_RDONLY);
    moved = first.get();
    Descriptor second(std::move(first));
    last = std::move(second);
  }
  EXPECT_FALSE(is_open_number(replaced));
  EXPECT_EQ(last.get(), moved);
  EXPECT_EQ(::fcntl(moved, F_GETFD), FD_CLOEXEC);
  { const Descriptor next(last.release()); }
  EXPECT_FALSE(last.is_open());
  EXPECT_FALSE(is_open_number(moved));
}

TEST(Descriptor, AFailedOpenLeavesItsReasonInErrno) {
  EXPECT_FALSE(open_descriptor("/dev/null/below", O_RDONLY).is_open());
  EXPECT_EQ(errno, ENOTDIR);
}

TEST(Descriptor, CloseReturnsItsErrorAndKeepsErrno) {
  Descriptor file = open_descriptor("/dev/null", O_RDONLY);
  Descriptor stale(file.get());
  EXPECT_EQ(file.close(), 0);
  errno = ENOSPC;
  EXPECT_EQ(stale.close(), EBADF);
  EXPECT_EQ(errno, ENOSPC);
  EXPECT_EQ(stale.close(), 0);
}

TEST(WriteAll, WritesMoreThanAPipeHolds) {
  auto ends = make_pipe();
  ASSERT_TRUE(ends.has_value());
  const std::string bytes(1 << 20, 'x');
  std::thread writer([&] {
    EXPECT_EQ(write_all(ends->write_end.get(), bytes), 0);
    ends->write_end.close();
  });
  EXPECT_TRUE(read_to_end(ends->read_end.get(), bytes.size()) == bytes);
  writer.join();
}

TEST(WriteAll, ReturnsTheError) {
  EXPECT_EQ(write_all(open_descriptor("/dev/full", O_WRONLY).get(), "x"), ENOSPC);
}

}  // namespace
}  // namespace holdfast::real
