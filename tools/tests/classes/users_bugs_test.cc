// Bugs that the author of a service can still make.  Each must be found, with a short timeline.

#include <array>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <regex>
#include <sstream>
#include <stdexcept>

#include <gtest/gtest.h>
#include <sys/socket.h>

#include "protocol/fiber/sanitizer.h"

#include "tools/testing/gtest.h"

namespace holdfast::testing {
namespace {

enum class Bug : std::uint8_t {
  kNone,
  kReadsClock,
  kStaticCounter,
  kFieldNotSaved,
  kCheckedFieldNotSaved,
  kFieldsSwapped,
  kFieldNotRestored,
  kQueryChanges,
  kStaleCache,
  kTickChanges,
  kThrows,
  kOverdraws,
  kChecksOutsideTheLog,
  kEventMissing,
  kEventFromUnsavedField,
  kCountNotRestored,
  kOpensSocket,
  kOverflows,
};

class Stock {
 public:
  explicit Stock(Bug bug) : bug_(bug) {}

  std::string apply(const Command& command) {
    static std::uint64_t all_orders = 0;
    if (bug_ == Bug::kReadsClock)
      updated_ = std::chrono::system_clock::now().time_since_epoch().count();
    if (bug_ == Bug::kOpensSocket) ::socket(AF_UNIX, SOCK_STREAM, 0);
    if (bug_ == Bug::kOverflows) updated_ = items_ + INT64_MAX;
    if (command.is_from_tick) {
      if (bug_ != Bug::kEventMissing) command.emit("20");
      return std::to_string(items_ += 20);
    }
    std::int64_t wanted = 0;
    if (bug_ == Bug::kThrows) wanted = std::stoi(std::string(command.bytes));
    if (!(std::istringstream(std::string(command.bytes)) >> wanted) || wanted < 0) return "error";
    if (wanted > items_ && bug_ != Bug::kOverdraws) return "short";
    items_ -= wanted;
    command.emit(std::to_string(-wanted));
    if (bug_ == Bug::kEventFromUnsavedField && ++unsaved_ == 1) command.emit("0");
    ++orders_again_;
    has_sold_ = true;
    return "order " + std::to_string(bug_ == Bug::kStaticCounter ? ++all_orders : ++orders_);
  }

  std::string query(std::string_view) const {
    if (bug_ == Bug::kQueryChanges) ++updated_;
    if (bug_ != Bug::kStaleCache || cache_.empty()) cache_ = std::to_string(items_);
    return cache_;
  }

  void tick(Leader& leader) {
    if (items_ >= 5) return;
    bug_ == Bug::kTickChanges ? void(items_ += 20) : leader.submit("refill");
  }

  void dump(Dump& out) const { out.emit(std::to_string(items_)); }

  void check_state() const {
    if (bug_ == Bug::kCountNotRestored && orders_again_ != orders_)
      throw std::logic_error("the counts of orders differ");
  }

  void save(Sink& out) const {
    out.write(items_, updated_);
    if (bug_ != Bug::kFieldNotSaved) out.write(orders_);
  }

  void restore(Source& in) {
    bug_ == Bug::kFieldsSwapped ? in.read(updated_, items_) : in.read(items_, updated_);
    if (bug_ != Bug::kFieldNotSaved && bug_ != Bug::kFieldNotRestored) in.read(orders_);
    has_sold_ = orders_ > 0 && bug_ != Bug::kCheckedFieldNotSaved;
  }

  std::int64_t items() const { return items_; }

  bool has_sold() const { return has_sold_; }

 private:
  Bug bug_;
  std::int64_t items_ = 10;
  mutable std::int64_t updated_ = 0;
  std::uint64_t orders_ = 0;
  std::uint64_t orders_again_ = 0;
  std::uint64_t unsaved_ = 0;
  bool has_sold_ = false;
  mutable std::string cache_;
};

Simulation<Stock> stock_with(Bug bug) {
  Simulation<Stock> stock("stock", bug);
  stock.client("order", [bug](Session& s) {
    const std::int64_t wanted = 6 + static_cast<std::int64_t>(s.draw(3));
    const bool is_enough = std::stoi(s.query("")) >= wanted;
    const std::string answer = s.submit(std::to_string(wanted));
    if (bug == Bug::kChecksOutsideTheLog)
      s.expect(!is_enough || answer != "short", "it was enough");
  });
  stock.client([](Session& s) { s.submit("some"); });
  // A damaged command would make the class throw before that client does.
  if (bug == Bug::kThrows) stock.without(Faults::kBadRequests);
  stock.always("never_negative", [](const Stock& state) { return state.items() >= 0; });
  stock.always("remembers", [](const Stock& state, const AppliedCommands& all) {
    return state.has_sold() || !all.back().answer.starts_with("order");
  });
  stock.consumer<std::int64_t>("events_add_up", [](std::int64_t& sum, const std::string& event) {
    sum += std::stoll(event);
  });
  return stock;
}

TEST(UsersBugs, TheCorrectClassPasses) {
  EXPECT_TRUE(holds(stock_with(Bug::kNone), 40));
}

// Runs the model checker on the service with `bug`, and exits the process with its exit code.
void explore_stock(Bug bug, const char* after, const char* budget) {
  const Simulation<Stock> stock = stock_with(bug);
  std::array words{"stock_test", "explore", "--audit", "--after", after, "--budget", budget};
  std::exit(main_of(words.size(), const_cast<char**>(words.data()), {stock}));
}

TEST(UsersBugs, TheModelCheckerFindsThemToo) {
  using ::testing::ExitedWithCode;
  EXPECT_EXIT(
      explore_stock(Bug::kNone, "order,snapshot", "crash=1,barrier=1"), ExitedWithCode(0), "");
  EXPECT_EXIT(explore_stock(Bug::kFieldNotSaved, "order", "order=1"), ExitedWithCode(12), "");
  EXPECT_EXIT(
      explore_stock(Bug::kChecksOutsideTheLog, "barrier", "order=2"), ExitedWithCode(12), "");
}

TEST(UsersBugs, UndefinedBehaviourIsReportedInTheWordsOfTheSanitizer) {
  if (!internal::has_address_sanitizer()) GTEST_SKIP() << "only the preset dev has the sanitizers";
  const Result result = play_seeds(stock_with(Bug::kOverflows), 1);
  ASSERT_FALSE(result.passed);
  EXPECT_THAT(result.text, ::testing::HasSubstr("signed integer overflow"));
  EXPECT_THAT(result.text, ::testing::Not(::testing::HasSubstr("The service")));
}

class UsersBug : public ::testing::TestWithParam<std::pair<Bug, const char*>> {};

TEST_P(UsersBug, IsFoundWithAShortTimeline) {
  const Result result = play_seeds(stock_with(GetParam().first), 100);
  ASSERT_FALSE(result.passed);
  EXPECT_THAT(result.text, ::testing::HasSubstr(GetParam().second));
  const std::regex line(R"(\d\.\d{6}s [ *] )");
  const std::sregex_iterator first(result.text.begin(), result.text.end(), line);
  EXPECT_LE(std::distance(first, {}), 10) << result.text;
  // The report of a crash has a stack and the service's last call instead of a timeline.
  EXPECT_TRUE(first != std::sregex_iterator() ||
              result.text.find("last call of the service was apply()") != std::string::npos)
      << result.text;
}

INSTANTIATE_TEST_SUITE_P(
    All,
    UsersBug,
    ::testing::Values(std::pair(Bug::kReadsClock, "Use Command::time_ms"),
                      std::pair(Bug::kStaticCounter, "deterministic"),
                      std::pair(Bug::kFieldNotSaved, "restore_undoes_save"),
                      std::pair(Bug::kCheckedFieldNotSaved,
                                "remembers holds for an object, but not"),
                      std::pair(Bug::kFieldsSwapped, "restore_undoes_save"),
                      std::pair(Bug::kFieldNotRestored, "reads only 2 of the 3 values"),
                      std::pair(Bug::kQueryChanges, "reads_only"),
                      std::pair(Bug::kStaleCache, "a `mutable` cache"),
                      std::pair(Bug::kTickChanges, "tick(), the calls of save()"),
                      std::pair(Bug::kThrows, "apply() failed: stoi"),
                      std::pair(Bug::kEventMissing, "events_add_up"),
                      std::pair(Bug::kEventFromUnsavedField, ", emit \""),
                      std::pair(Bug::kCountNotRestored, "the counts of orders differ"),
                      std::pair(Bug::kOpensSocket, "The system call socket was refused"),
                      std::pair(Bug::kOverdraws, "never_negative"),
                      std::pair(Bug::kChecksOutsideTheLog, "it was enough")));

}  // namespace
}  // namespace holdfast::testing
