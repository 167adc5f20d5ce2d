#include "protocol/service/wanted_retention.h"

#include <algorithm>
#include <string_view>

namespace holdfast::protocol_service {
namespace {

using Purpose = RetentionRequest::Purpose;

// Below these a log would lose entries, and their keys, before a client could repeat an append.
constexpr std::uint64_t kAgeMinMs = 1000;
constexpr std::uint64_t kBytesMin = 1 << 20;

// It goes into messages, log lines and labels of metrics.
bool is_name(const std::string& name) {
  return !name.empty() && name.size() <= Retention::kNameBytesMax &&
         std::ranges::all_of(name, [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                  std::string_view("._-").find(c) != std::string_view::npos;
         });
}

std::string apply_limits(const RetentionRequest& request, Retention& retention) {
  const std::uint64_t age_ms = request.age_ms.value_or(retention.age_ms);
  const std::uint64_t bytes = request.bytes.value_or(retention.bytes);
  if (age_ms != 0 && (age_ms < kAgeMinMs || age_ms > kRetentionAgeMaxMs)) {
    return "the age must be between 1s and 36500d";
  }
  if (bytes != 0 && bytes < kBytesMin) return "the size must be at least 1MiB";
  retention.age_ms = age_ms;
  retention.bytes = bytes;
  if (request.age_ms || request.bytes) std::erase(retention.holds, restored_hold());
  return "";
}

}  // namespace

Retention::Hold restored_hold() {
  return {.name = "restored", .from = Position{0}};
}

std::string apply(const RetentionRequest& request, Retention& retention) {
  if (request.purpose == Purpose::kCarryOut) return "";
  if (request.purpose == Purpose::kShow || request.purpose == Purpose::kSet) {
    return apply_limits(request, retention);
  }
  const Retention::Hold& wanted = request.hold;
  if (!is_name(wanted.name)) return "the name of a hold has 1 to 64 letters, digits and . _ -";
  std::vector<Retention::Hold>& holds = retention.holds;
  const auto at = std::ranges::lower_bound(holds, wanted.name, {}, &Retention::Hold::name);
  const bool is_there = at != holds.end() && at->name == wanted.name;
  if (request.purpose == Purpose::kRelease) {
    if (is_there) holds.erase(at);
  } else if (is_there) {
    at->from = wanted.from;
  } else if (holds.size() < Retention::kHoldsMax) {
    holds.insert(at, wanted);
  } else {
    return "the log has " + std::to_string(holds.size()) +
           " holds, which is the limit; release one";
  }
  return "";
}

}  // namespace holdfast::protocol_service
