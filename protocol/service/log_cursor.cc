#include "protocol/service/log_cursor.h"

#include <algorithm>

#include "protocol/env/check.h"

namespace holdfast::protocol_service {

LogCursor::LogCursor(const ServiceSetup& setup)
    : setup_(setup),
      follower_(setup.host.node()),
      advanced_(setup.host.scheduler()),
      ready_after_(setup.reader().learned().value_or(Position{})) {}

Follower::Batch LogCursor::next() {
  HOLDFAST_REQUIRE(!is_applying());
  return follower_.next();
}

ServiceRecord LogCursor::read(const Entry& entry) {
  const ServiceRecord record = decode_service_record(*entry.bytes);
  if (record.kind == ServiceRecord::Kind::kUnreadable) {
    setup_.fail("the entry at position " + std::to_string(entry.position.value) +
                    " has a format that this release does not know",
                "build the service with the release of holdfast that the other members have");
  }
  if (record.kind == ServiceRecord::Kind::kForeign) note_plain_entry(entry.position);
  return record;
}

void LogCursor::begin_batch() {
  HOLDFAST_REQUIRE(std::holds_alternative<Waiting>(activity_), activity_.index());
  activity_ = Applying{setup_.now()};
}

void LogCursor::advance(Position next) {
  HOLDFAST_REQUIRE(is_applying(), activity_.index(), next);
  HOLDFAST_REQUIRE(applied_ <= next && next <= unread(), applied_, next);
  applied_ = next;
}

void LogCursor::end_batch() {
  HOLDFAST_REQUIRE(is_applying() || is_searching());
  if (is_applying()) activity_ = Waiting{};
}

void LogCursor::begin_search(Position from) {
  activity_ = Searching{};
  applied_ = std::min(applied_, from);
  follower_.seek(from);
}

void LogCursor::end_search(Position next) {
  HOLDFAST_REQUIRE(is_searching(), next);
  activity_ = Waiting{};
  applied_ = next;
  follower_.seek(next);
}

void LogCursor::postpone_readiness() {
  HOLDFAST_REQUIRE(is_searching());
  ready_after_ = std::max(ready_after_, follower_.position().previous());
}

bool LogCursor::await_applied(Position position, Instant deadline) {
  return advanced_.await_until(deadline, [&] { return applied_ > position; });
}

Duration LogCursor::age_of_batch() const {
  const Applying* const applying = std::get_if<Applying>(&activity_);
  return applying != nullptr ? setup_.now() - applying->since : Duration();
}

void LogCursor::watch() {
  const Instant now = setup_.now();
  starting_since_ = is_starting() ? std::optional(starting_since_.value_or(now)) : std::nullopt;
}

Duration LogCursor::age_of_start() const {
  return starting_since_ ? setup_.now() - *starting_since_ : Duration();
}

void LogCursor::note_plain_entry(Position position) {
  if (!plain_) {
    setup_.say(
        Level::kWarning,
        "service_skips_entry",
        {{"position", std::to_string(position.value)},
         {"why", "a client appended it before the log had this service"},
         {"next",
          "the service keeps the log from here on, until `holdfast truncate` deletes the plain "
          "entries"}});
  }
  const Interval known = plain_entries().value_or(Interval{position, position});
  plain_ = Interval{std::min(known.first, position), std::max(known.last, position)};
}

std::optional<Interval> LogCursor::plain_entries() const {
  const Position begin = setup_.reader().beginning();
  if (!plain_ || plain_->last < begin) return std::nullopt;
  return Interval{std::max(plain_->first, begin), plain_->last};
}

void LogCursor::check_state() const {
  HOLDFAST_CHECK(applied_ <= unread(), applied_, unread());
  HOLDFAST_CHECK(!plain_ || plain_->first <= plain_->last);
}

void ServiceIdentity::take(const ServiceRecord& record, Position position) {
  if (record.bytes != setup_.info.name) refuse_name(record.bytes, "the log belongs to");
  if (record.version > setup_.info.newest) {
    setup_.fail(
        "the log has version " + std::to_string(record.version) + " of the service at position " +
            std::to_string(position.value) + ", and this program supports versions up to " +
            std::to_string(setup_.info.newest),
        "start a program that supports that version; an older one needs a backup from before "
        "`holdfast upgrade --finish`");
  }
  name_ = record.bytes;
  context_.version = std::max(context_.version, record.version);
}

void ServiceIdentity::restore(const ServiceRecord& end) {
  context_ = {std::max(end.version, setup_.settings.first_version), end.resumed_ms};
  name_ = end.bytes;
  HOLDFAST_REQUIRE(!is_too_old(), context_.version);
}

void ServiceIdentity::refuse_name(std::string_view name, std::string_view whose) const {
  const std::string why = std::string(whose) + " the service " + quoted_bytes(name) +
                          ", but this program is " + quoted_bytes(setup_.info.name);
  const std::string next =
      "start the right program; if the class was only renamed, give it `static constexpr "
      "holdfast::ServiceInfo info{.name = " +
      quoted_bytes(name) + "};`";
  setup_.fail(why, next);
}

}  // namespace holdfast::protocol_service
