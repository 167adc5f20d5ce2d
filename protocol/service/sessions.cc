#include "protocol/service/sessions.h"

#include <memory>
#include <string>
#include <utility>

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
  erase(command.key.client);
  insert(command.key.client,
         {command.key.sequence, position, hash_bytes(command.bytes), std::move(answer)});
  while (size() > limits_.sessions || (size() > 1 && answer_bytes_ > limits_.answer_bytes)) {
    expired_upto_ = clients_by_age_.begin()->first;
    erase(clients_by_age_.begin()->second);
  }
}

void Sessions::insert(std::uint64_t client, Session session) {
  answer_bytes_ += session.answer->size();
  clients_by_age_.emplace_hint(clients_by_age_.end(), session.position, client);
  sessions_.emplace(client, std::move(session));
}

void Sessions::erase(std::uint64_t client) {
  const auto found = sessions_.find(client);
  if (found == sessions_.end()) return;
  answer_bytes_ -= found->second.answer->size();
  clients_by_age_.erase(found->second.position);
  sessions_.erase(found);
}

void Sessions::save(Sink& out) const {
  out.write(expired_upto_.value, sessions_.size());
  for (const auto& [client, last] : sessions_)
    out.write(client, last.sequence, last.position.value, last.command_hash, *last.answer);
}

void Sessions::restore(Source& in) {
  std::uint64_t count = 0;
  for (in.read(expired_upto_.value, count); count > 0; --count) {
    std::uint64_t client = 0;
    Session last;
    std::string answer;
    in.read(client, last.sequence, last.position.value, last.command_hash, answer);
    last.answer = std::make_shared<const std::string>(std::move(answer));
    insert(client, std::move(last));
  }
}

}  // namespace holdfast::protocol_service
