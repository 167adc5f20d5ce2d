#include "storage/files/log_sectors.h"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <numeric>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "storage/memory_file_fixture.h"

namespace holdfast::storage {
namespace {

// Returns `bytes` bytes of text in which every part names its writer and its offset.
std::string text_of(char writer, std::size_t bytes) {
  std::string text;
  while (text.size() < bytes)
    text.append(1, writer).append(std::to_string(text.size())).append(" ");
  return text.substr(0, bytes);
}

class LogSectorsTest : public ::testing::Test {
 protected:
  // Writes a log in pieces of the given sizes, with one write for each, and returns its text.
  std::string write(Generation generation, char writer, const std::vector<std::size_t>& pieces) {
    SectorWriter sectors(generation);
    std::string text =
        text_of(writer, std::accumulate(pieces.begin(), pieces.end(), std::size_t{}));
    std::size_t at = 0;
    for (const std::size_t piece : pieces) {
      sectors.append(std::string_view(text).substr(at, piece));
      at += piece;
      EXPECT_EQ(sectors.write(file_), 0);
    }
    return text;
  }

  std::string begin_and_write(Generation generation,
                              char writer,
                              const std::vector<std::size_t>& pieces) {
    EXPECT_EQ(begin_log(file_, generation), 0);
    return write(generation, writer, pieces);
  }

  // Returns the file's generation, the number that rises each time the file is reused for a new
  // log, or an errno value as a negative number.
  int generation() const {
    Generation found = 0;
    const int error = generation_of(file_, &found);
    return error == 0 ? static_cast<int>(found) : -error;
  }

  std::string read(Generation generation, std::uint64_t at, std::size_t bytes) const {
    std::string found(bytes, '?');
    std::size_t got = 0;
    EXPECT_EQ(read_log(file_, generation, at, found, &got), 0);
    return found.substr(0, got);
  }

  // Returns the log in the file, or an empty string if the file is damaged or lacks the sector
  // layout.
  std::string log() const {
    if (generation() <= 0) return "";
    return read(static_cast<Generation>(generation()), 0, log_bytes(file_.bytes.size()));
  }

  MemoryFile file_;
};

std::string without_zeros(std::string log) {
  return log.substr(0, log.find_last_not_of('\0') + 1);
}

TEST_F(LogSectorsTest, AnEmptyLogIsZeros) {
  EXPECT_EQ(generation(), 0);
  EXPECT_EQ(begin_log(file_, 1), 0);
  EXPECT_EQ(generation(), 1);
  EXPECT_EQ(log(), std::string(log_bytes(kLogPageBytes), '\0'));
}

TEST_F(LogSectorsTest, OneThatWasNotBegunToItsEndIsEmpty) {
  EXPECT_EQ(begin_log(file_, 1), 0);
  for (std::size_t bytes = kLogSectorBytes; bytes-- > 1;) {
    file_.bytes.resize(bytes);
    EXPECT_EQ(generation(), 1) << bytes;
    EXPECT_EQ(log(), "");
  }
}

TEST_F(LogSectorsTest, AnOlderLogIsNotSeen) {
  begin_and_write(1, 'a', {50'000});
  const std::uint64_t size = file_.bytes.size();
  EXPECT_EQ(begin_log(file_, 2), 0);
  EXPECT_EQ(without_zeros(log()), "");
  const std::string text = write(2, 'b', {100, 20'000});
  EXPECT_EQ(without_zeros(log()), text);
  EXPECT_EQ(log().size(), log_bytes(size));
}

TEST_F(LogSectorsTest, ItIsReadFromAnywhere) {
  const std::string text = begin_and_write(1, 'a', {100'000});
  const std::string all = log();
  for (const std::size_t from : {std::size_t{0},
                                 kSectorData - 1,
                                 kSectorData,
                                 kSectorData + 1,
                                 std::size_t{70'000},
                                 all.size() - 1,
                                 all.size()}) {
    for (const std::size_t bytes : {std::size_t{1}, kSectorData, std::size_t{40'000}}) {
      EXPECT_EQ(read(1, from, bytes), all.substr(from, bytes)) << from;
    }
  }
}

TEST_F(LogSectorsTest, FilesOfOthersAreKnown) {
  for (const std::string& plain :
       {std::string(), std::string("abc"), std::string(100'000, 'x'), std::string(70'000, '\0')}) {
    file_.bytes = plain;
    EXPECT_EQ(generation(), 0);
  }
}

// If such a file were taken for one in LevelDB's own layout, the log would seem to end at its
// start, and all its records would be dropped.
TEST_F(LogSectorsTest, AFileThatLostItsBeginningIsDamaged) {
  begin_and_write(1, 'a', {100'000});
  const std::string whole = file_.bytes;
  for (const std::size_t lost :
       {kLogSectorBytes, kLogPageBytes, 3 * kLogPageBytes, std::size_t{70'000}}) {
    for (const char with : {'\0', '\1', '\xff'}) {
      file_.bytes = whole;
      file_.bytes.replace(0, lost, lost, with);
      EXPECT_EQ(generation(), -EBADMSG) << lost;
    }
  }
}

// The pieces have random sizes, some of which end exactly at the end of a sector or a page.
RC_GTEST_FIXTURE_PROP(LogSectorsTest, WhatIsWrittenIsReadAgain, ()) {
  const auto piece = rc::gen::weightedOneOf<std::size_t>({
      {5, rc::gen::inRange<std::size_t>(1, 3000)},
      {2,
       rc::gen::map(rc::gen::inRange<std::size_t>(1, 20), [](auto n) { return n * kSectorData; })},
      {1, rc::gen::inRange<std::size_t>(3000, 100'000)},
  });
  const auto pieces = rc::gen::container<std::vector<std::size_t>>(piece);
  for (Generation generation = 1; generation <= 3; ++generation) {
    const char writer = static_cast<char>('a' + generation);
    const std::string text = begin_and_write(generation, writer, *pieces);
    RC_ASSERT(without_zeros(log()) == text);
  }
}

// A flipped bit must either be reported, or change bytes that LevelDB's checksums cover.  No bytes
// may vanish silently, and none of an older log may come back.
RC_GTEST_FIXTURE_PROP(LogSectorsTest, AFlippedBitIsSeen, ()) {
  begin_and_write(1, 'a', {30'000});
  begin_and_write(2, 'b', {12'345});
  const std::string before = log();
  // The rest of the first sector, behind the magic number and the stamp, is unused and is not
  // flipped.
  const auto place =
      *rc::gen::oneOf(rc::gen::inRange<std::size_t>(0, 16),
                      rc::gen::inRange<std::size_t>(kLogSectorBytes, file_.bytes.size()));
  file_.bytes[place] = static_cast<char>(file_.bytes[place] ^ 1 << *rc::gen::inRange(0, 8));
  RC_ASSERT((generation() > 0) == (place >= kLogSectorBytes));
  if (place < kLogSectorBytes) return;
  const std::string found = log();
  RC_ASSERT(found.size() == before.size());
  const std::size_t from = (place / kLogSectorBytes - 1) * kSectorData;
  RC_ASSERT(found.substr(0, from) == before.substr(0, from));
  RC_ASSERT(found.substr(from + kSectorData) == before.substr(from + kSectorData));
  const std::string sector = found.substr(from, kSectorData);
  if (place % kLogSectorBytes < 8) {
    RC_ASSERT(sector == std::string(kSectorData, '\xff'));
  } else if (from < 12'345) {
    RC_ASSERT(sector != before.substr(from, kSectorData));
    RC_ASSERT(std::ranges::count(sector, 'a') == 0);
  } else {
    // The flipped bit lies beyond the end of the new log.  Its sector either belongs to the older
    // log, whose bytes are never read, or to the zeros that fill the new log's last page.
    RC_ASSERT(sector == std::string(kSectorData, '\0') ||
              sector == std::string(kSectorData, '\xff'));
  }
}

}  // namespace
}  // namespace holdfast::storage
