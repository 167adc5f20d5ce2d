#include "tools/holdfast-sim/run/date.h"

#include <ctime>

namespace holdfast::tools {
namespace {

std::string date_of(std::time_t time) {
  char text[32];
  std::strftime(text, sizeof text, "%Y-%m-%d", std::gmtime(&time));
  return text;
}

}  // namespace

std::string today() {
  return date_of(std::time(nullptr));
}

bool is_date(std::string_view text) {
  std::tm date{};
  // timegm() turns an impossible date, such as February 30, into a valid one.  So a date is valid
  // only if formatting it again gives the same text.
  return ::strptime(std::string(text).c_str(), "%Y-%m-%d", &date) != nullptr &&
         date_of(::timegm(&date)) == text;
}

}  // namespace holdfast::tools
