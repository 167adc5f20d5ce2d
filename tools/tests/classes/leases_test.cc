// Bugs of a service with a lease that only its tick() shows.

#include <array>
#include <cstdlib>
#include <optional>

#include <gtest/gtest.h>

#include "tools/testing/gtest.h"

namespace holdfast::testing {
namespace {

enum class LeaseBug : std::uint8_t { kNone, kIndexNotRebuilt, kExpiresUnchecked };

class Lease {
 public:
  explicit Lease(LeaseBug bug) : bug_(bug) {}

  std::string apply(const Command& command) {
    const bool is_over = end_ms_ <= command.time_ms;
    if (command.is_from_tick) {
      if (!is_over && bug_ != LeaseBug::kExpiresUnchecked) return "renewed";
      end_ms_ = 0;
      index_.reset();
      return is_over ? "expired" : "early";
    }
    if (command.bytes == "renew" && is_over) return "too late";
    index_ = end_ms_ = command.time_ms + 200;
    return "ok";
  }

  std::string query(std::string_view) const { return std::to_string(end_ms_); }

  void tick(Leader& leader) const {
    if (index_ && *index_ <= leader.time_ms()) leader.submit("expire");
  }

  void save(Sink& out) const { out.write(end_ms_); }

  void restore(Source& in) {
    in.read(end_ms_);
    if (end_ms_ != 0 && bug_ != LeaseBug::kIndexNotRebuilt) index_ = end_ms_;
  }

 private:
  LeaseBug bug_;
  std::uint64_t end_ms_ = 0;
  // Only tick() reads this index, so only tick() shows whether restore() has rebuilt it.
  std::optional<std::uint64_t> index_;
};

Simulation<Lease> lease_with(LeaseBug bug) {
  Simulation<Lease> lease("lease", bug);
  lease.client("keep", [](Session& s) {
    s.submit("take");
    s.sleep_for(Duration::milliseconds(static_cast<std::int64_t>(s.draw(400))));
    s.submit("renew");
  });
  return lease.check("never_early",
                     [](const AppliedCommands& all) { return all.back().answer != "early"; });
}

// Runs the model checker on the service with `bug`, and exits the process with its exit code.
void explore_lease(LeaseBug bug) {
  const Simulation<Lease> lease = lease_with(bug);
  std::array words{"lease_test", "explore", "--audit", "--budget", "keep=1,tick=1"};
  std::exit(main_of(words.size(), const_cast<char**>(words.data()), {lease}));
}

TEST(Leases, TheCorrectClassPasses) {
  EXPECT_TRUE(holds(lease_with(LeaseBug::kNone), 5));
  EXPECT_EXIT(explore_lease(LeaseBug::kNone), ::testing::ExitedWithCode(0), "");
}

TEST(Leases, WhatTickSubmitsIsComparedWithARestoredCopy) {
  const Result result = play_seeds(lease_with(LeaseBug::kIndexNotRebuilt), 20);
  ASSERT_FALSE(result.passed);
  EXPECT_THAT(result.text, ::testing::HasSubstr("restore_undoes_save"));
  EXPECT_THAT(result.text, ::testing::ContainsRegex("in tick.*\"expire\" and \"\".*an index"));
  EXPECT_EXIT(explore_lease(LeaseBug::kIndexNotRebuilt), ::testing::ExitedWithCode(12), "");
}

TEST(Leases, TheModelCheckerLetsARenewalOvertakeTheExpiry) {
  EXPECT_EXIT(explore_lease(LeaseBug::kExpiresUnchecked), ::testing::ExitedWithCode(12), "");
}

}  // namespace
}  // namespace holdfast::testing
