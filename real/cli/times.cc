#include "real/cli/times.h"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <optional>
#include <string_view>
#include <utility>

#include <fmt/compile.h>
#include <fmt/format.h>

#include "protocol/text/units.h"

namespace holdfast::tools {
namespace {

class Cursor {
 public:
  explicit Cursor(std::string_view text) : rest_(text) {}

  bool is_at_end() const { return rest_.empty(); }

  bool has_failed() const { return has_failed_; }

  // Consumes the next character and returns true if it is one of `any`.
  bool takes(std::string_view any) {
    if (rest_.empty() || any.find(rest_.front()) == std::string_view::npos) return false;
    rest_.remove_prefix(1);
    return true;
  }

  bool takes_word(std::string_view word) {
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }

  void expect(std::string_view any) { has_failed_ |= !takes(any); }

  // Reads a number that has `least` to `most` digits, and is at most `max`.
  template <typename Number>
  Number number(std::size_t least, std::size_t most, Number max) {
    Number value = 0;
    std::size_t count = 0;
    for (; count < most && is_digit(); ++count)
      value = 10 * value + take_digit();
    has_failed_ |= count < least || value > max;
    return value;
  }

  // Reads the digits after a decimal point, and returns them as thousandths.
  int thousandths() {
    has_failed_ |= !is_digit();
    int value = 0;
    for (int unit = 100; is_digit(); unit /= 10)
      value += unit * take_digit();
    return value;
  }

 private:
  bool is_digit() const { return !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9'; }

  int take_digit() {
    const int digit = rest_.front() - '0';
    rest_.remove_prefix(1);
    return digit;
  }

  std::string_view rest_;
  bool has_failed_ = false;
};

struct Written {
  std::tm fields{};
  int milliseconds = 0;
  bool has_date = false;
  // This is 0 for "today", and 1 for "yesterday".
  std::optional<int> days_ago{};
  // The offset is in seconds east of UTC.  Without one, the time is local.
  std::optional<int> offset{};
};

void read_clock(Cursor& in, Written& out) {
  out.fields.tm_hour = in.number(1, 2, 23);
  in.expect(":");
  out.fields.tm_min = in.number(2, 2, 59);
  if (in.takes(":")) {
    out.fields.tm_sec = in.number(2, 2, 60);
    if (in.takes(".,")) out.milliseconds = in.thousandths();
  }
}

// Reads a time zone, and returns its seconds east of UTC, or nullopt if no zone follows.
std::optional<int> read_zone(Cursor& in) {
  const bool has_space = in.takes(" ");
  if (in.takes("Zz") || in.takes_word("UTC") || in.takes_word("GMT")) return 0;
  const bool is_east = in.takes("+");
  if (!is_east && !has_space && !in.takes("-")) return std::nullopt;
  if (!is_east && has_space) in.expect("-");
  const int hours = in.number(2, 2, 23);
  const int minutes = in.takes(":") || !in.is_at_end() ? in.number(2, 2, 59) : 0;
  return (is_east ? 60 : -60) * (60 * hours + minutes);
}

std::optional<Written> read(std::string_view text) {
  Cursor in(text);
  Written out{.has_date = text.find('-') < text.find(':')};
  if (in.takes_word("today")) {
    out.days_ago = 0;
  } else if (in.takes_word("yesterday")) {
    out.days_ago = 1;
  } else if (out.has_date) {
    const int year = in.number(4, 4, 9999);
    in.expect("-");
    const int month = in.number(2, 2, 12);
    in.expect("-");
    const int day = in.number(2, 2, 31);
    if (!(std::chrono::year(year) / month / day).ok()) return std::nullopt;
    out.fields.tm_year = year - 1900;
    out.fields.tm_mon = month - 1;
    out.fields.tm_mday = day;
  }
  if (!(out.has_date || out.days_ago) || in.takes("Tt ")) {
    read_clock(in, out);
    out.offset = read_zone(in);
  }
  return in.has_failed() || !in.is_at_end() ? std::nullopt : std::optional(out);
}

// When summer time ends, one hour occurs twice.  This function returns the first occurrence.
std::time_t local_seconds(const std::tm& fields) {
  const auto with_summer_time = [&fields](int is_summer) {
    std::tm copy = fields;
    copy.tm_isdst = is_summer;
    const std::time_t seconds = std::mktime(&copy);
    return std::pair(seconds, copy.tm_isdst == is_summer);
  };
  const auto [summer, is_in_summer] = with_summer_time(1);
  const auto [winter, is_in_winter] = with_summer_time(0);
  return is_in_summer && is_in_winter ? std::min(summer, winter) : with_summer_time(-1).first;
}

std::int64_t ms_of(Written time) {
  const std::int64_t seconds =
      time.offset ? ::timegm(&time.fields) - *time.offset : local_seconds(time.fields);
  return 1000 * seconds + time.milliseconds;
}

// Adds the date.  A time without a day gets today's date or, if that is in the future, yesterday's.
Written with_date(Written time, std::int64_t now_ms) {
  const std::time_t now = now_ms / 1000 + time.offset.value_or(0);
  std::tm today{};
  time.offset ? ::gmtime_r(&now, &today) : ::localtime_r(&now, &today);
  time.fields.tm_year = today.tm_year;
  time.fields.tm_mon = today.tm_mon;
  time.fields.tm_mday = today.tm_mday - time.days_ago.value_or(0);
  if (!time.days_ago && ms_of(time) > now_ms) --time.fields.tm_mday;
  return time;
}

// Parses a time like "@1798311514.250".  The limit of the year 9999 rejects milliseconds that are
// mistaken for seconds.
std::optional<std::int64_t> read_unix_time(std::string_view text) {
  constexpr std::int64_t kSecondsMax = 253'402'300'799;
  Cursor in(text);
  in.expect("@");
  std::int64_t ms = 1000 * in.number(1, 12, kSecondsMax);
  if (in.takes(".")) ms += in.thousandths();
  return in.has_failed() || !in.is_at_end() ? std::nullopt : std::optional(ms);
}

std::optional<Duration> read_time_ago(std::string_view text) {
  if (text == "now") return Duration();
  if (text.ends_with(" ago")) text.remove_suffix(4);
  const auto ago = real::parse_duration(text);
  return ago ? std::optional(*ago) : std::nullopt;
}

}  // namespace

std::string time_text(std::uint64_t ms) {
  const auto seconds = static_cast<std::time_t>(ms / 1000);
  std::tm time{};
  ::gmtime_r(&seconds, &time);
  return fmt::format(FMT_COMPILE("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z"),
                     time.tm_year + 1900,
                     time.tm_mon + 1,
                     time.tm_mday,
                     time.tm_hour,
                     time.tm_min,
                     time.tm_sec,
                     ms % 1000);
}

tl::expected<std::uint64_t, std::string> parse_time(const std::string& text, std::uint64_t now_ms) {
  const auto now = static_cast<std::int64_t>(now_ms);
  std::int64_t ms = 0;
  if (const auto ago = read_time_ago(text)) {
    ms = now - ago->ns() / 1'000'000;
  } else if (const auto unix_ms = read_unix_time(text)) {
    ms = *unix_ms;
  } else if (const auto time = read(text)) {
    ms = ms_of(time->has_date ? *time : with_date(*time, now));
  } else {
    return tl::unexpected("\"" + text +
                          "\" is not a time; write how long ago (90m, 2d), a local time (02:10, "
                          "yesterday, \"2026-03-01 02:10\"), 2026-03-01T02:10:00Z, or Unix "
                          "seconds (@1798311514)");
  }
  return static_cast<std::uint64_t>(std::max<std::int64_t>(ms, 0));
}

std::uint64_t wall_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
}

}  // namespace holdfast::tools
