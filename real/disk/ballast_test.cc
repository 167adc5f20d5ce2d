#include "real/disk/ballast.h"

#include <cerrno>
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>
#include <sys/stat.h>

#include "real/disk/machine_files.h"
#include "real/ports/test_machine.h"
#include "real/wire/test_folder.h"

namespace holdfast::real {
namespace {

class BallastTest : public ::testing::Test {
 protected:
  // Returns the disk space that the file takes, or -1 if it does not exist.
  std::int64_t taken() const {
    struct stat status {};

    return ::stat(path_.c_str(), &status) == 0 ? status.st_blocks * 512 : -1;
  }

  TestFolder folder_{"ballast"};
  std::string path_ = folder_.path("ballast");
  CapturingJournal journal_;
};

TEST_F(BallastTest, IsThereWhileThereIsSpaceAndGivesItBackWhenThereIsNone) {
  Ballast ballast(path_, journal_);
  ballast.balance(Ballast::kMadeAbove);
  EXPECT_EQ(taken(), -1);
  ballast.balance(Ballast::kMadeAbove + 1);
  EXPECT_GE(taken(), static_cast<std::int64_t>(Ballast::kBytes));
  ballast.balance(Ballast::kRemovedBelow);
  EXPECT_TRUE(ballast.is_there());
  EXPECT_EQ(journal_.count("ballast_removed"), 0u);
  ballast.balance(Ballast::kRemovedBelow - 1);
  EXPECT_EQ(taken(), -1);
  EXPECT_EQ(journal_.count("ballast_removed"), 1u);
  // The ballast is a file that reserves kBytes of disk space, and is deleted when the disk is
  // nearly full.  The space that its deletion has freed must not alone cause it to be created
  // again.
  EXPECT_EQ(ballast.balance(Ballast::kRemovedBelow + Ballast::kBytes), Ballast::kRemovedBelow)
      << "nor is it for appends";
  EXPECT_EQ(taken(), -1);
  EXPECT_EQ(ballast.balance(Ballast::kMadeAbove + 1), Ballast::kMadeAbove + 1);
  EXPECT_TRUE(ballast.is_there());
}

TEST_F(BallastTest, IsGivenUpByAWriteOfTheStoreThatFindsTheDiskFull) {
  Ballast ballast(path_, journal_);
  ballast.balance(Ballast::kMadeAbove + 1);
  std::filesystem::create_directory(folder_.path("log"));
  const std::string table = folder_.path("log/000005.ldb");
  std::filesystem::create_symlink("/dev/full", table);
  std::unique_ptr<OpenFile> file;
  ASSERT_EQ(machine_files().open(table, Opening::kKeep, &file), 0);
  EXPECT_EQ(file->write(0, "x"), ENOSPC);
  EXPECT_EQ(taken(), -1);
  ballast.balance(Ballast::kBytes);
  EXPECT_FALSE(ballast.is_there());
  EXPECT_EQ(journal_.count("ballast_removed"), 1u);
}

TEST_F(BallastTest, GrowsWhereThereIsRoom) {
  Ballast(path_, journal_).balance(Ballast::kMadeAbove + 1);
  EXPECT_EQ(std::filesystem::file_size(path_), Ballast::kBytes);
  Ballast(path_, journal_).balance(Ballast::kMadeAbove + 1);
  EXPECT_EQ(std::filesystem::file_size(path_), Ballast::kBytesMax);
}

TEST_F(BallastTest, TheNextLifeGivesBackWhatTheLastOneTook) {
  Ballast(path_, journal_).balance(Ballast::kMadeAbove + 1);
  ASSERT_TRUE(std::filesystem::exists(path_));
  Ballast(path_, journal_).balance(0);
  EXPECT_FALSE(std::filesystem::exists(path_));
}

TEST_F(BallastTest, WhatWasBegunIsMadeWhole) {
  std::ofstream(path_) << "";
  Ballast ballast(path_, journal_);
  EXPECT_FALSE(ballast.is_there());
  ballast.balance(Ballast::kMadeAbove + 1);
  EXPECT_GE(taken(), static_cast<std::int64_t>(Ballast::kBytes));
}

TEST_F(BallastTest, WhereItCannotBeRemovedThatIsSaidOnce) {
  Ballast ballast(path_, journal_);
  ballast.balance(Ballast::kMadeAbove + 1);
  std::filesystem::remove(path_);
  ballast.balance(0);
  ballast.balance(0);
  EXPECT_EQ(journal_.count("ballast_removed"), 1u);
}

TEST_F(BallastTest, WhereItCannotBeMadeThatIsSaidOnce) {
  Ballast ballast(folder_.path("none/ballast"), journal_);
  ballast.balance(Ballast::kMadeAbove + 1);
  ballast.balance(Ballast::kMadeAbove + 1);
  EXPECT_FALSE(ballast.is_there());
  EXPECT_EQ(journal_.count("no_ballast"), 1u);
}

}  // namespace
}  // namespace holdfast::real
