#include "tools/holdfast/reused_keys.h"

#include <algorithm>

#include <fmt/format.h>

#include "protocol/env/hash.h"

#include "protocol/client/readers.h"

namespace holdfast::tools {

ReusedKeys::ReusedKeys(const Call& call, bool are_chosen) : client_(call.client) {
  if (!are_chosen) return;
  const Duration patience = optional_answer_time(call);
  auto status = real::choose_voter(client_, patience).and_then([&](NodeId id) {
    return client_.status(id, patience);
  });
  const auto is_known = [this](NodeId id) {
    return std::ranges::count(client_.options().members, id, &real::ClientOptions::Member::id) != 0;
  };
  if (status && status->coordinator && status->coordinator != status->member &&
      is_known(*status->coordinator)) {
    if (auto of_coordinator = client_.status(*status->coordinator, patience))
      status = std::move(of_coordinator);
  }
  if (!status || !is_known(status->member)) return;
  member_ = status->member;
  end_ = status->learned;
}

std::uint64_t ReusedKeys::hash_of(const std::string& entry) const {
  return end_ ? hash_bytes(entry) : 0;
}

void ReusedKeys::check(IdempotencyKey key, std::uint64_t hash, Position position) {
  if (position > end_) return;
  if (!page_.contains(position)) {
    page_.clear();
    const real::Entries page =
        client_.read(member_, {.from = position, .to = end_}, kFirstAnswerTime)
            .value_or(real::Entries());
    for (const real::ReadEntry& entry : page.entries)
      page_[entry.position] = hash_bytes(*entry.bytes);
  }
  const auto found = page_.find(position);
  if (found != page_.end() && found->second == hash) return;
  end_.reset();
  warn(fmt::format(
      "nothing was appended for the key {}:{}, because position {} has an entry with that key "
      "already; {}",
      key.client,
      key.sequence,
      position.value,
      found == page_.end() ? "that is right if this is a repeat, which this client cannot check"
                           : "its bytes differ, so use another key"));
}

}  // namespace holdfast::tools
