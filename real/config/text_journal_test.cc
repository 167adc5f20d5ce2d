#include "real/config/text_journal.h"

#include <cstdlib>
#include <memory>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

namespace holdfast::real {
namespace {

TEST(TextJournal, PlainValuesStandAsTheyAre) {
  EXPECT_EQ(TextJournal::line(Level::kInfo, "ready", {{"at", "[::1]:70"}, {"file", "/a/b-c_d.1"}}),
            "level=info event=ready at=[::1]:70 file=/a/b-c_d.1");
}

TEST(TextJournal, NobodyForgesALine) {
  EXPECT_EQ(TextJournal::line(Level::kError, "e", {{"v", "a\nlevel=info \"x\" \\ \x7f"}}),
            "level=error event=e v=\"a\\x0alevel=info \\\"x\\\" \\\\ \\x7f\"");
  EXPECT_EQ(TextJournal::line(Level::kWarning, "e", {{"v", ""}}), "level=warning event=e v=\"\"");
  EXPECT_EQ(TextJournal::line(Level::kWarning, "e", {{"v", "a=b"}}),
            "level=warning event=e v=\"a=b\"");
}

TEST(TextJournal, LinesOfJsonAreObjects) {
  EXPECT_EQ(
      TextJournal::json_line("t", Level::kWarning, "e", {{"v", "a\"\n"}, {"n", "5"}}),
      "{\"time\":\"t\",\"level\":\"warning\",\"event\":\"e\",\"v\":\"a\\\"\\n\",\"n\":\"5\"}");
  // Invalid UTF-8 becomes the replacement character.
  EXPECT_EQ(TextJournal::json_line("", Level::kInfo, "e", {{"v", "\xff"}}),
            "{\"level\":\"info\",\"event\":\"e\",\"v\":\"\xEF\xBF\xBD\"}");
}

TEST(TextJournal, LowerLevelsAreNotSaid) {
  char* text = nullptr;
  std::size_t size = 0;
  std::FILE* const out = open_memstream(&text, &size);
  TextJournal journal(out, {.json = true, .lowest = Level::kWarning});
  journal.say(Level::kInfo, "unsaid", {});
  journal.say(Level::kError, "said", {});
  journal.set_level(Level::kInfo);
  journal.say(Level::kInfo, "said_now", {});
  std::fclose(out);
  const std::unique_ptr<char, void (*)(void*)> owned(text, std::free);
  EXPECT_THAT(std::string(text, size),
              ::testing::MatchesRegex(
                  "[{]\"time\":\"[^\"]*\",\"level\":\"error\",\"event\":\"said\"[}]\n"
                  "[{]\"time\":\"[^\"]*\",\"level\":\"info\",\"event\":\"said_now\"[}]\n"));
}

TEST(TextJournal, NobodyWaitsForAReader) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> out(::fdopen(ends[1], "w"), std::fclose);
  TextJournal journal(out.get());
  const std::string long_value(1000, 'x');
  for (int i = 0; i < 1000; ++i)
    journal.say(Level::kInfo, "much", {{"value", long_value}});
  std::string read(1 << 20, '\0');
  read.resize(static_cast<std::size_t>(::read(ends[0], read.data(), read.size())));
  EXPECT_GT(read.size(), 4096u);
  journal.say(Level::kInfo, "after", {});
  read.resize(1 << 20);
  read.resize(static_cast<std::size_t>(::read(ends[0], read.data(), read.size())));
  EXPECT_THAT(read, ::testing::HasSubstr("event=lines_lost lines="));
  EXPECT_THAT(read, ::testing::HasSubstr("event=after"));
  ::close(ends[0]);
}

TEST(TextJournal, ALineThatWasCutEndsBeforeTheNext) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> out(::fdopen(ends[1], "w"), std::fclose);
  TextJournal journal(out.get());
  journal.say(Level::kInfo, "long", {{"value", std::string(1 << 20, 'x')}});
  std::string read(1 << 20, '\0');
  read.resize(static_cast<std::size_t>(::read(ends[0], read.data(), read.size())));
  EXPECT_EQ(read.back(), 'x');
  journal.say(Level::kInfo, "after", {});
  read.resize(1 << 20);
  read.resize(static_cast<std::size_t>(::read(ends[0], read.data(), read.size())));
  EXPECT_THAT(read,
              ::testing::MatchesRegex("\ntime=[^\n]* event=lines_lost lines=1\n"
                                      "time=[^\n]* event=after\n"));
  ::close(ends[0]);
}

TEST(TextJournal, EveryLineHasItsTime) {
  char* text = nullptr;
  std::size_t size = 0;
  std::FILE* const out = open_memstream(&text, &size);
  TextJournal(out).say(Level::kInfo, "ready", {});
  std::fclose(out);
  const std::unique_ptr<char, void (*)(void*)> owned(text, std::free);
  EXPECT_THAT(std::string(text, size),
              ::testing::MatchesRegex("time=....-..-..T..:..:..[.]...Z level=info event=ready\n"));
}

}  // namespace
}  // namespace holdfast::real
