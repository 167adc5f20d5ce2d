#include "real/config/tunables.h"

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "real/config/config.h"

namespace holdfast::real {
namespace {

using ::testing::ElementsAreArray;
using ::testing::HasSubstr;

constexpr const char* kRest = R"([cluster]
id = 1
name = "demo"
[[members]]
id = 1
address = "127.0.0.1:7001"
client_address = "127.0.0.1:7101"
)";

// Returns the value of each of NodeOptions::settings() that a member with this configuration uses.
std::vector<std::int64_t> values_of(const std::string& text) {
  const auto config = parse_config(text, "m.toml");
  std::vector<std::int64_t> values;
  EXPECT_TRUE(config.has_value()) << text;
  for (const auto& setting : NodeOptions::settings())
    if (config) values.push_back(setting.value_in(config->member_options()));
  return values;
}

struct WrongSetting {
  const char* name;
  std::int64_t value;
  const char* said;
};

// The exact texts are checked, because programs show these messages to users.
TEST(Tunables, EachOptionOutOfItsRangeIsNamed) {
  constexpr WrongSetting kMistakes[] = {
      {"window", 0, "window: must be 1 to 4096 positions"},
      {"window", 4097, "window: must be 1 to 4096 positions"},
      {"key_positions", 65'537, "key_positions: must be 1 to 65536"},
      {"entry_bytes_max", 0, "entry_bytes_max: must be at least 1"},
      {"resend_min", 0, "resend_min: must be positive"},
      {"resend_max", 0, "resend_max: must not be below resend_min"},
      {"fetch_pause", -1, "fetch_delay, fetch_pause: must not be negative"},
      {"reads_in_flight_max", 0, "reads_in_flight_max: must be at least 1"},
      {"heartbeat_interval", 0, "heartbeat_interval: must be positive"},
      {"election_timeout", 0, "election_timeout: must be at least 3 heartbeat_interval"},
      // The empty text means that NodeOptions::invalid() accepts the value.  These two values are
      // refused only when they come from a configuration file.
      {"unwritten_bytes_max", -1, ""},
      {"fetch_delay", 0, ""},
  };
  for (const WrongSetting& mistake : kMistakes) {
    NodeOptions options;
    options.self = NodeId{1};
    for (const auto& setting : NodeOptions::settings())
      if (setting.name == mistake.name) setting.set(options, mistake.value);
    EXPECT_EQ(options.invalid(), mistake.said) << mistake.name;
  }
}

TEST(Tunables, TheirReferenceIsATableWithTheDefaults) {
  const std::string all = tunables_text();
  // These two follow the links only while the file does not set them.
  const std::string fixed = "[tunables]\nwindow = 250\nresend_min = \"100ms\"\n";
  EXPECT_THAT(values_of(kRest + all), ElementsAreArray(values_of(kRest + fixed)));
  EXPECT_THAT(all, HasSubstr("(1 to 4096)\nwindow = 250\n"));
  EXPECT_THAT(all, HasSubstr("(at most 64MiB)\nfetch_bytes_max = \"136KiB\"\n"));
  EXPECT_THAT(all, HasSubstr("(at most 1h)\nfetch_pause = \"8ms\"\n"));
}

// Returns the cells of a table row like "| a | b | c |".
std::vector<std::string> cells_of(const std::string& line) {
  std::vector<std::string> cells;
  std::istringstream in(line.substr(1));
  for (std::string cell; std::getline(in, cell, '|');)
    cells.push_back(cell);
  return cells;
}

// Splits a cell like "`a`, `b`" into its items.
std::vector<std::string> items_of(const std::string& cell) {
  std::vector<std::string> items;
  std::istringstream in(cell);
  for (std::string item; std::getline(in, item, ',');) {
    std::erase_if(item, [](char c) { return c == ' ' || c == '`'; });
    items.push_back(item);
  }
  return items;
}

TEST(Tunables, TheManualHasTheDefaultsOfThoseThatItNames) {
  std::ifstream in(HOLDFAST_MANUAL);
  std::string line;
  while (std::getline(in, line) && !line.starts_with("`[tunables]` are optional")) {
  }
  EXPECT_THAT(line, HasSubstr("`holdfastd --settings`"));
  std::size_t named = 0;
  const std::string all = tunables_text();
  while (std::getline(in, line) && !line.starts_with("## ")) {
    if (!line.starts_with("| `")) continue;
    const auto cells = cells_of(line);
    const auto keys = items_of(cells.at(0));
    const auto defaults = items_of(cells.at(1));
    ASSERT_EQ(keys.size(), defaults.size()) << line;
    for (std::size_t i = 0; i < keys.size(); ++i)
      EXPECT_THAT(all, HasSubstr("\n" + keys[i] + " = " + defaults[i] + "\n"));
    named += keys.size();
  }
  EXPECT_GT(named, 0u);
}

}  // namespace
}  // namespace holdfast::real
