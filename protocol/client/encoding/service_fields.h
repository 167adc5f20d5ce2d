#pragma once

// The encoding of the messages for a replicated service.

#include <memory>
#include <string>
#include <utility>

#include "protocol/client/encoding/fields.h"

namespace holdfast::protocol_client::fields {

inline void print(const SubmitRequest& in, client::Request& out) {
  HOLDFAST_REQUIRE(in.command != nullptr);
  client::SubmitRequest& submit = *out.mutable_submit();
  submit.set_command(*in.command);
  set_key(in.key, submit);
  if (in.after) submit.set_after(in.after->value);
}

inline bool parse(client::SubmitRequest& in, Request& out) {
  out.body = SubmitRequest{std::make_shared<const std::string>(std::move(*in.mutable_command())),
                           key_of(in),
                           in.has_after() ? std::optional(Position{in.after()}) : std::nullopt};
  return whole(in) && is_position(in.after());
}

inline void print(const QueryRequest& in, client::Request& out) {
  out.mutable_query()->set_question(in.question);
  if (in.consistency == Consistency::kStale) out.mutable_query()->set_stale(true);
}

inline bool parse(const client::QueryRequest& in, Request& out) {
  out.body =
      QueryRequest{in.question(), in.stale() ? Consistency::kStale : Consistency::kLinearizable};
  return whole(in);
}

inline void print(const WatchRequest& in, client::Request& out) {
  client::WatchRequest& watch = *out.mutable_watch();
  watch.set_question(in.question);
  watch.set_position(in.position.value);
  watch.set_hash(in.hash);
}

inline bool parse(const client::WatchRequest& in, Request& out) {
  out.body = WatchRequest{in.question(), Position{in.position()}, in.hash()};
  return whole(in) && is_position(in.position());
}

inline void print(const ServiceRequest& in, client::Request& out) {
  client::ServiceRequest& service = *out.mutable_service();
  service.set_purpose(static_cast<std::uint32_t>(in.purpose));
  service.set_after(in.after.value);
  service.set_version(in.version);
  if (in.discards_from) service.set_discards_from(in.discards_from->value);
}

inline bool parse(const client::ServiceRequest& in, Request& out) {
  using Purpose = ServiceRequest::Purpose;
  ServiceRequest request{static_cast<Purpose>(in.purpose()), Position{in.after()}, in.version()};
  if (in.has_discards_from()) request.discards_from = Position{in.discards_from()};
  out.body = request;
  return whole(in) && is_position(in.after()) && is_position(in.discards_from()) &&
         in.purpose() <= static_cast<std::uint32_t>(Purpose::kRaiseVersion);
}

inline void print(const ChangesRequest& in, client::Request& out) {
  out.mutable_changes()->set_from(in.from.value);
}

inline bool parse(const client::ChangesRequest& in, Request& out) {
  out.body = ChangesRequest{Position{in.from()}};
  return whole(in) && is_position(in.from());
}

inline void print_service(const DumpRequest& in, client::DumpRequest& out) {
  out.set_hash(in.hash);
  out.set_offset(in.offset);
}

inline void print(const DumpRequest& in, client::Request& out) {
  print_service(in, *out.mutable_dump());
}

inline bool parse(const client::DumpRequest& in, Request& out) {
  out.body = DumpRequest{in.hash(), in.offset()};
  return whole(in);
}

inline void print(const EventPage& in, client::Response& out) {
  client::EventPage& page = *out.mutable_event_page();
  for (const ServiceEvent& event : in.events) {
    page.add_positions(event.position.value);
    page.add_events(event.bytes);
  }
  page.set_next(in.next.value);
  if (in.rest) print_service(*in.rest, *page.mutable_rest());
}

inline bool parse_service(const client::EventPage& in, Response& out) {
  if (!whole(in) || in.positions_size() != in.events_size() || !is_position(in.next()))
    return false;
  EventPage page{.next = Position{in.next()}};
  for (int i = 0; i < in.events_size(); ++i) {
    if (in.positions(i) >= in.next()) return false;
    page.events.push_back({Position{in.positions(i)}, in.events(i)});
  }
  if (in.has_rest()) page.rest = DumpRequest{in.rest().hash(), in.rest().offset()};
  out.body = std::move(page);
  return !in.has_rest() || whole(in.rest());
}

inline void print(const Answered& in, client::Response& out) {
  out.mutable_answered()->set_position(in.position.value);
  out.mutable_answered()->set_answer(in.answer);
}

inline bool parse_service(const client::Answered& in, Response& out) {
  out.body = Answered{Position{in.position()}, in.answer()};
  return whole(in) && is_position(in.position());
}

inline void print_service(const ServiceStatus& in, client::ServiceStatus& out) {
  out.set_next(in.next.value);
  out.set_ready(in.is_ready);
  out.set_snapshot(in.snapshot.value);
  out.set_snapshot_bytes(in.snapshot_bytes);
  out.set_sessions(in.sessions);
  if (in.name.empty()) return;
  client::ServiceStatus::Program& program = *out.mutable_program();
  program.set_name(in.name);
  program.set_oldest(in.oldest);
  program.set_newest(in.newest);
  program.set_version(in.version);
  program.set_compares(in.compares);
  program.set_differs(in.differs);
  program.set_suspended(in.is_suspended);
}

inline bool parse_service(const client::ServiceStatus& in, MemberStatus& out) {
  out.service = ServiceStatus{
      Position{in.next()}, in.ready(), Position{in.snapshot()}, in.snapshot_bytes(), in.sessions()};
  if (in.has_program()) {
    const client::ServiceStatus::Program& program = in.program();
    if (!whole(program) || program.name().empty() || program.name().size() > kTextMax) return false;
    ServiceStatus& service = *out.service;
    service.name = program.name();
    service.oldest = program.oldest();
    service.newest = program.newest();
    service.version = program.version();
    service.compares = program.compares();
    service.differs = program.differs();
    service.is_suspended = program.suspended();
  }
  return whole(in) && is_position(in.next()) && is_position(in.snapshot());
}

}  // namespace holdfast::protocol_client::fields
