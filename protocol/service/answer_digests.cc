#include "protocol/service/answer_digests.h"

#include <algorithm>
#include <utility>

#include "protocol/text/terminal_text.h"

namespace holdfast::protocol_service {
namespace {

constexpr std::size_t kQuotedBytesMax = 200;

std::size_t memory_of(const GivenAnswer& given) {
  constexpr std::size_t kOverheadBytes = 128;
  const Payload& answer = given.result.answer;
  const EmittedEvents& events = given.result.events;
  return kOverheadBytes + given.entry->size() + (answer ? answer->size() : 0) +
         (events ? size_of_events(*events, kKeptEventOverhead) : 0);
}

}  // namespace

std::string quoted_bytes(std::string_view bytes) {
  std::string text = '"' + terminal_text(bytes.substr(0, kQuotedBytesMax)) + '"';
  if (bytes.size() <= kQuotedBytesMax) return text;
  return text + "... (" + std::to_string(bytes.size()) + " bytes, hash " +
         std::to_string(hash_bytes(bytes)) + ")";
}

std::uint64_t GivenAnswer::hash() const {
  std::uint64_t all = mix(mix(position.value, static_cast<std::uint64_t>(result.kind)),
                          result.answer ? hash_bytes(*result.answer) : 0);
  if (result.events == nullptr) return all;
  for (const std::string& event : *result.events)
    all = mix(all, hash_bytes(event));
  return all;
}

std::string GivenAnswer::line() const {
  const bool is_applied = result.answer && result.position == position;
  std::string text = std::to_string(position.value) + " " +
                     quoted_bytes(decode_service_record(*entry).bytes) + " -> " +
                     (is_applied ? quoted_bytes(*result.answer) : "not applied: a repeat");
  if (result.events == nullptr) return text + "\n";
  for (const std::string& event : *result.events)
    text += ", emits " + quoted_bytes(event);
  return text + "\n";
}

void Answers::restore(const ServiceRecord& end) {
  *this = {};
  history_ = end.history;
  answers_ = end.answers;
  agreed_ = end.mark;
}

void Answers::add_answer(GivenAnswer given, std::uint64_t hash) {
  HOLDFAST_REQUIRE(given.position > last_command_, given.position, last_command_);
  answers_ += hash;
  last_command_ = given.position;
  if (trail_bytes_.is_full()) return;
  trail_bytes_.add(memory_of(given));
  trail_.push_back(std::move(given));
}

std::optional<Interval> Answers::pass_check(const ServiceRecord& check,
                                            Position position,
                                            bool has_skipped) {
  const ServiceVote own = std::exchange(check_, {position, history_, answers_});
  if (check.mark == Position{} || check.mark != own.at) return std::nullopt;
  if (check.history == own.history ? check.answers != own.answers : has_skipped)
    return unagreed_upto(own.at);
  agree_upto(own.at);
  return std::nullopt;
}

ServiceVote Answers::pass_mark(Position position) {
  mark_ = position;
  return {position, history_, answers_};
}

void Answers::adopt(const ServiceRecord& end, const ServiceVote& own) {
  answers_ += end.answers - own.answers;
  check_.answers += end.answers - own.answers;
  if (check_.at < own.at) check_ = {};
  agree_upto(own.at);
}

void Answers::agree_upto(Position position) {
  agreed_ = std::max(agreed_, position);
  for (; !trail_.empty() && trail_.front().position < agreed_; trail_.pop_front())
    trail_bytes_.remove(memory_of(trail_.front()));
}

void Answers::check_state() const {
  std::size_t bytes = 0;
  Position floor = agreed_;
  for (const GivenAnswer& given : trail_) {
    HOLDFAST_CHECK(given.position >= floor && given.position <= last_command_, given.position);
    floor = given.position.next();
    bytes += memory_of(given);
  }
  HOLDFAST_CHECK(trail_bytes_.used() == bytes, trail_bytes_.used(), bytes);
}

std::string Answers::trail() const {
  std::string text;
  for (const GivenAnswer& given : trail_)
    text += given.line();
  return text;
}

}  // namespace holdfast::protocol_service
