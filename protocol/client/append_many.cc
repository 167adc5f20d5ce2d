#include "protocol/client/append_many.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/lowered_limits.h"

#include "protocol/model/run.h"

namespace holdfast::protocol_client {

AppendPack::AppendPack(AppendRequest first, std::size_t bytes_max)
    : request_(std::move(first)),
      room_(bytes_max - std::min(bytes_max, request_.entry->size())) {}

bool AppendPack::add(const Payload& entry, IdempotencyKey key, std::optional<Position> after) {
  HOLDFAST_REQUIRE(entry != nullptr);
  const std::size_t bytes = entry->size() + RunEntry::kOverheadMax;
  if (request_.count() == lowered(Limit::kPackEntries, kEntries) || bytes > room_ ||
      after != request_.after)
    return false;
  room_ -= bytes;
  request_.more.push_back({entry, key});
  return true;
}

decltype(Response::body) reply_of(std::vector<AppendOutcome> outcomes) {
  HOLDFAST_REQUIRE(!outcomes.empty());
  const AppendOutcome& first = outcomes.front();
  const auto fails_alike = [&](const AppendOutcome& each) {
    return each.failed && *each.failed == *first.failed;
  };
  if (std::ranges::all_of(outcomes, fails_alike)) return *first.failed;
  if (outcomes.size() == 1) return Written{first.position};
  return Appended{std::move(outcomes)};
}

std::vector<AppendOutcome> outcomes_of(const Response& response, std::size_t count) {
  if (const auto* const one = std::get_if<Written>(&response.body); one != nullptr && count == 1)
    return {{one->position}};
  const auto* const many = std::get_if<Appended>(&response.body);
  if (many != nullptr && many->outcomes.size() == count) return many->outcomes;
  const auto* const failed = std::get_if<Failed>(&response.body);
  const Failed mismatch{.kind = ErrorKind::kUnknown, .text = "reply does not match the request"};
  return {count,
          {.failed = std::make_shared<const Failed>(failed == nullptr ? mismatch : *failed)}};
}

}  // namespace holdfast::protocol_client
