#include "protocol/service/sessions.h"

#include <memory>
#include <string>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

namespace holdfast::protocol_service {

std::optional<CommandResult> Sessions::find(const ServiceRecord& command, Position position) const {
  using Kind = CommandResult::Kind;
  if (command.key == IdempotencyKey{}) return std::nullopt;
  if (const auto found = sessions_.find(command.key.client); found != sessions_.end()) {
    const Session& last = found->second;
    if (command.key.sequence < last.sequence)
      return CommandResult{Kind::kSuperseded, last.position};
    if (command.key.sequence == last.sequence) {
      return hash_bytes(command.bytes) == last.command_hash
                 ? CommandResult{Kind::kAnswered, last.position, last.answer}
                 : CommandResult{Kind::kKeyInUse, last.position};
    }
  }
  if (!command.after) return std::nullopt;
  if (*command.after >= position) return CommandResult{Kind::kBadAfter, position};
  if (*command.after < expired_upto_) return CommandResult{Kind::kTooOld, position};
  return std::nullopt;
}

void Sessions::add(const ServiceRecord& command, Position position, Payload answer) {
  if (command.key == IdempotencyKey{}) return;
  HOLDFAST_REQUIRE(answer != nullptr && position > expired_upto_, position, expired_upto_);
  put(command.key.client,
      {command.key.sequence, position, hash_bytes(command.bytes), std::move(answer)});
  while (size() > sessions_max_ || (size() > 1 && answer_bytes_.used() > answer_bytes_.limit())) {
    const auto oldest = clients_by_age_.extract(clients_by_age_.begin());
    expired_upto_ = oldest.key();
    answer_bytes_.remove(sessions_.extract(oldest.mapped()).mapped().answer->size());
  }
}

void Sessions::put(std::uint64_t client, Session session) {
  Session& last = sessions_[client];
  if (last.answer) {
    answer_bytes_.remove(last.answer->size());
    clients_by_age_.erase(last.position);
  }
  answer_bytes_.add(session.answer->size());
  clients_by_age_.emplace_hint(clients_by_age_.end(), session.position, client);
  last = std::move(session);
}

void Sessions::save(Sink& out) const {
  out.write(expired_upto_.value, sessions_.size());
  for (const auto& [client, last] : sessions_)
    out.write(client, last.sequence, last.position.value, last.command_hash, *last.answer);
}

void Sessions::check_state() const {
  HOLDFAST_CHECK(clients_by_age_.size() == size(), clients_by_age_.size(), size());
  std::uint64_t bytes = 0;
  for (const auto& [client, last] : sessions_) {
    const auto aged = clients_by_age_.find(last.position);
    HOLDFAST_CHECK(aged != clients_by_age_.end() && aged->second == client, last.position);
    HOLDFAST_CHECK(last.position > expired_upto_, last.position, expired_upto_);
    bytes += last.answer->size();
  }
  HOLDFAST_CHECK(answer_bytes_.used() == bytes, answer_bytes_.used(), bytes);
  HOLDFAST_CHECK(size() <= sessions_max_ && (size() <= 1 || bytes <= answer_bytes_.limit()), bytes);
}

void Sessions::restore(Source& in) {
  HOLDFAST_REQUIRE(sessions_.empty());
  std::uint64_t count = 0;
  for (in.read(expired_upto_.value, count); count > 0; --count) {
    std::uint64_t client = 0;
    Session last;
    std::string answer;
    in.read(client, last.sequence, last.position.value, last.command_hash, answer);
    last.answer = std::make_shared<const std::string>(std::move(answer));
    put(client, std::move(last));
  }
}

}  // namespace holdfast::protocol_service
