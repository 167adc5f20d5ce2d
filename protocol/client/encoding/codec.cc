#include "protocol/client/codec.h"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/client/encoding/branch_fields.h"
#include "protocol/client/encoding/fields.h"
#include "protocol/client/encoding/page_run.h"
#include "protocol/client/encoding/service_fields.h"
#include "protocol/client/request_traits.h"
#include "protocol/model/access_codec.h"

namespace holdfast::protocol_client {
namespace {

using namespace fields;
using fields::parse;

// --- requests

void print(const AppendRequest& in, client::Request& out) {
  HOLDFAST_REQUIRE(in.entry != nullptr);
  client::AppendRequest& append = *out.mutable_append();
  append.set_entry(*in.entry);
  set_key(in.key, append);
  if (in.after) append.set_after(in.after->value);
  if (in.order.follows != IdempotencyKey{}) {
    append.set_follows_client(in.order.follows.client);
    append.set_follows_sequence(in.order.follows.sequence);
  }
  if (in.order.last_sequence != 0) append.set_last_sequence(in.order.last_sequence);
  if (in.more.empty()) return;
  RunWriter run(*append.mutable_more());
  for (std::size_t i = 0; i < in.more.size(); ++i)
    run.add({{i}, *in.more[i].bytes, in.more[i].key});
}

void print(const ReadRequest& in, client::Request& out) {
  client::ReadRequest& read = *out.mutable_read();
  if (in.from) read.set_from(in.from->value);
  if (in.to) read.set_to(in.to->value);
  if (in.await) read.set_await(in.await->value);
}

void print(const TruncateRequest& in, client::Request& out) {
  out.mutable_truncate()->set_to(in.to.value);
}

void print(const StatusRequest& in, client::Request& out) {
  client::StatusRequest& status = *out.mutable_status();
  if (in.before_write) status.set_before_write(true);
  if (in.backed_up) status.set_backed_up(in.backed_up->value);
}

void print(const CatchupRequest&, client::Request& out) {
  out.mutable_catchup();
}

void print(const HandOverRequest& in, client::Request& out) {
  out.mutable_hand_over()->set_to(in.to.value);
}

void print(const MembersRequest&, client::Request& out) {
  out.mutable_members();
}

void print(const ChangeMembersRequest& in, client::Request& out) {
  client::ChangeMembersRequest& change = *out.mutable_change_members();
  if (in.version) change.set_version(*in.version);
  for (const std::string& address : in.add)
    change.add_add(address);
  for (const NodeId id : in.remove)
    change.add_remove(id.value);
  if (in.purpose != ChangeMembersRequest::Purpose::kChange) {
    change.set_purpose(static_cast<std::uint32_t>(in.purpose));
  }
  if (in.instead) change.set_instead(true);
  if (in.two) change.set_two(true);
  if (in.moved) print_members({*in.moved}, [&] { return change.mutable_moved(); });
  print_members(in.also_moved, [&] { return change.add_also_moved(); });
  if (in.finishes()) change.set_format(in.format);
}

void print(const ListenersRequest& in, client::Request& out) {
  client::ListenersRequest& listeners = *out.mutable_listeners();
  if (in.detail != ListenersRequest::Detail::kNone)
    listeners.set_detail(static_cast<std::uint32_t>(in.detail));
}

void print(const KickListenerRequest& in, client::Request& out) {
  out.mutable_kick_listener()->set_address(in.address);
}

void print(const ResetUpstreamsRequest& in, client::Request& out) {
  client::ResetUpstreamsRequest& reset = *out.mutable_reset_upstreams();
  for (const std::string& upstream : in.upstreams)
    reset.add_upstreams(upstream);
}

void print(const FindRequest& in, client::Request& out) {
  out.mutable_find()->set_since_ms(in.since_ms);
}

void print_hold(const Retention::Hold& in, client::Hold& out) {
  out.set_name(in.name);
  out.set_from(in.from.value);
}

bool parse_hold(const client::Hold& in, Retention::Hold& out) {
  out = {in.name(), Position{in.from()}};
  return whole(in) && is_position(in.from());
}

void print(const RetentionRequest& in, client::Request& out) {
  client::RetentionRequest& retention = *out.mutable_retention();
  retention.set_purpose(static_cast<std::uint32_t>(in.purpose));
  if (in.age_ms) retention.set_age_ms(*in.age_ms);
  if (in.bytes) retention.set_bytes(*in.bytes);
  if (in.hold != Retention::Hold{}) print_hold(in.hold, *retention.mutable_hold());
  if (in.now_ms != 0) retention.set_now_ms(in.now_ms);
  if (!in.roles.empty() || !in.keys.empty())
    retention.set_roles(encode_access({.roles = in.roles, .revoked = in.keys}));
}

bool parse(const client::FindRequest& in, Request& out) {
  out.body = FindRequest{in.since_ms()};
  return whole(in);
}

bool parse(const client::RetentionRequest& in, Request& out) {
  using Purpose = RetentionRequest::Purpose;
  if (!whole(in) || in.purpose() > static_cast<std::uint32_t>(Purpose::kAdmit)) return false;
  RetentionRequest request{.purpose = static_cast<Purpose>(in.purpose()), .now_ms = in.now_ms()};
  if (in.has_age_ms()) request.age_ms = in.age_ms();
  if (in.has_bytes()) request.bytes = in.bytes();
  if (in.has_hold() && !parse_hold(in.hold(), request.hold)) return false;
  auto access = decode_access(in.roles());
  if (!access) return false;
  request.roles = std::move(access->roles);
  request.keys = std::move(access->revoked);
  out.body = std::move(request);
  return true;
}

bool parse(const client::KickListenerRequest& in, Request& out) {
  out.body = KickListenerRequest{in.address()};
  return whole(in) && in.address().size() <= kAddressMax;
}

bool parse(const client::ResetUpstreamsRequest& in, Request& out) {
  out.body = ResetUpstreamsRequest{{in.upstreams().begin(), in.upstreams().end()}};
  return whole(in) && are_addresses(in.upstreams());
}

bool parse(const client::ChangeMembersRequest& in, Request& out) {
  ChangeMembersRequest change{.add = {in.add().begin(), in.add().end()},
                              .purpose = static_cast<ChangeMembersRequest::Purpose>(in.purpose()),
                              .instead = in.instead(),
                              .two = in.two()};
  if (change.finishes()) change.format = in.format();
  if (in.has_version()) change.version = in.version();
  for (const std::uint32_t id : in.remove()) {
    if (!is_member(id)) return false;
    change.remove.push_back(NodeId{static_cast<std::uint8_t>(id)});
  }
  if (in.has_moved()) {
    change.moved = listed_client(in.moved());
    if (!change.moved || !parse_members(in.also_moved(), change.also_moved)) return false;
  }
  out.body = std::move(change);
  return whole(in) && in.purpose() <= (in.has_moved() ? 5 : 2) && in.format() <= kNewestFormat &&
         in.add_size() <= kMembersMax && in.remove_size() <= kMembersMax;
}

bool parse(client::AppendRequest& in, Request& out) {
  if (!whole(in)) return false;
  out.body = AppendRequest{std::make_shared<const std::string>(std::move(*in.mutable_entry())),
                           key_of(in),
                           in.has_after() ? std::optional(Position{in.after()}) : std::nullopt};
  AppendRequest& request = std::get<AppendRequest>(out.body);
  request.order = {{in.follows_client(), in.follows_sequence()}, in.last_sequence()};
  if (in.has_more())
    request.more.reserve(
        std::min(in.more().size() / (request.entry->size() + 1), AppendRequest::kEntriesMax));
  RunReader run(in.more());
  while (const RunEntry* const entry = run.next()) {
    if (request.count() == AppendRequest::kEntriesMax) return false;
    request.more.push_back({entry->copy_bytes(), entry->key});
  }
  return run.is_complete() && is_position(in.after());
}

bool parse(const client::ReadRequest& in, Request& out) {
  ReadRequest read;
  if (in.has_from()) read.from = Position{in.from()};
  if (in.has_to()) read.to = Position{in.to()};
  if (in.has_await()) read.await = Position{in.await()};
  out.body = read;
  return whole(in) && is_position(in.from()) && is_position(in.to()) && is_position(in.await());
}

bool parse(const client::TruncateRequest& in, Request& out) {
  out.body = TruncateRequest{Position{in.to()}};
  return whole(in) && is_position(in.to());
}

bool parse(const client::HandOverRequest& in, Request& out) {
  out.body = HandOverRequest{NodeId{static_cast<std::uint8_t>(in.to())}};
  return whole(in) && is_member(in.to());
}

bool parse(const client::StatusRequest& in, Request& out) {
  StatusRequest status{in.before_write()};
  if (in.has_backed_up()) status.backed_up = Position{in.backed_up()};
  out.body = status;
  return whole(in) && is_position(in.backed_up());
}

bool parse(const client::CatchupRequest& in, Request& out) {
  out.body = CatchupRequest{};
  return whole(in);
}

bool parse(const client::MembersRequest& in, Request& out) {
  out.body = MembersRequest{};
  return whole(in);
}

bool parse(const client::ListenersRequest& in, Request& out) {
  using Detail = ListenersRequest::Detail;
  if (in.detail() > static_cast<std::uint32_t>(Detail::kFiles)) return false;
  out.body = ListenersRequest{static_cast<Detail>(in.detail())};
  return whole(in);
}

// The fields of client::Request that can carry its body.
constexpr std::tuple kBodyFields{
    std::pair(&client::Request::has_append, &client::Request::mutable_append),
    std::pair(&client::Request::has_read, &client::Request::mutable_read),
    std::pair(&client::Request::has_truncate, &client::Request::mutable_truncate),
    std::pair(&client::Request::has_status, &client::Request::mutable_status),
    std::pair(&client::Request::has_catchup, &client::Request::mutable_catchup),
    std::pair(&client::Request::has_hand_over, &client::Request::mutable_hand_over),
    std::pair(&client::Request::has_members, &client::Request::mutable_members),
    std::pair(&client::Request::has_change_members, &client::Request::mutable_change_members),
    std::pair(&client::Request::has_listeners, &client::Request::mutable_listeners),
    std::pair(&client::Request::has_kick_listener, &client::Request::mutable_kick_listener),
    std::pair(&client::Request::has_reset_upstreams, &client::Request::mutable_reset_upstreams),
    std::pair(&client::Request::has_find, &client::Request::mutable_find),
    std::pair(&client::Request::has_retention, &client::Request::mutable_retention),
    std::pair(&client::Request::has_submit, &client::Request::mutable_submit),
    std::pair(&client::Request::has_query, &client::Request::mutable_query),
    std::pair(&client::Request::has_watch, &client::Request::mutable_watch),
    std::pair(&client::Request::has_service, &client::Request::mutable_service),
    std::pair(&client::Request::has_changes, &client::Request::mutable_changes),
    std::pair(&client::Request::has_dump, &client::Request::mutable_dump)};
static_assert(std::tuple_size_v<decltype(kBodyFields)> ==
                  std::variant_size_v<decltype(Request::body)>,
              "add the field of the new kind of request to kBodyFields");

bool parse_body(client::Request& in, Request& out) {
  const auto parse_the_one_field = [&](auto... field) {
    const int carried = ((in.*field.first)() + ...);
    return carried == 1 && (((in.*field.first)() && parse(*(in.*field.second)(), out)) || ...);
  };
  return std::apply(parse_the_one_field, kBodyFields);
}

// --- responses

void print(const Failed& in, client::Failed& failed) {
  HOLDFAST_REQUIRE(in.kind <= kLastSentError, in.kind);
  failed.set_kind(static_cast<std::uint32_t>(in.kind));
  failed.set_text(in.text.substr(0, kTextMax));
  if (in.position) failed.set_position(in.position->value);
  if (in.coordinator) failed.set_coordinator(in.coordinator->value);
  if (in.is_too_old) failed.set_is_too_old(true);
  if (in.cause != ErrorCause::kNone && in.cause <= kLastSentCause)
    failed.set_cause(static_cast<std::uint32_t>(in.cause));
  if (in.gap) {
    failed.add_gap(in.gap->first.value);
    failed.add_gap(in.gap->last.value);
  }
  print_members(in.members, [&] { return failed.add_members(); });
}

void print(const Failed& in, client::Response& out) {
  print(in, *out.mutable_failed());
}

void print(const Appended& in, client::Response& out) {
  const auto differ = [](const AppendOutcome& a, const AppendOutcome& b) {
    if (a.failed && b.failed) return *a.failed != *b.failed;
    return a.failed || b.failed || a.position.next() != b.position;
  };
  for (auto first = in.outcomes.begin(); first != in.outcomes.end();) {
    const auto last =
        std::min(std::adjacent_find(first, in.outcomes.end(), differ), in.outcomes.end() - 1);
    client::Appended::Span& span = *out.mutable_appended()->add_spans();
    span.set_count(static_cast<std::uint32_t>(last - first + 1));
    first->failed ? print(*first->failed, *span.mutable_failed())
                  : span.set_position(first->position.value);
    first = last + 1;
  }
}

void print(const Written& in, client::Response& out) {
  out.mutable_written()->set_position(in.position.value);
}

void print(const Entries& in, client::Response& out) {
  client::Entries& entries = *out.mutable_entries();
  PageRunWriter run(*entries.mutable_run());
  for (const ReadEntry& entry : in.entries)
    run.add(entry);
  if (in.next) entries.set_next(in.next->value);
}

void print(const LinkStatus& in, client::LinkStatus& out) {
  out.set_to(in.to.value);
  out.set_round_trip_us(static_cast<std::uint64_t>(in.round_trip.ns() / 1000));
  if (in.backlog_bytes != 0) out.set_backlog_bytes(in.backlog_bytes);
  if (in.backlog_age != Duration())
    out.set_backlog_age_ms(static_cast<std::uint64_t>(in.backlog_age.ns() / 1'000'000));
}

void print(const MemberStatus& in, client::Response& out) {
  client::MemberStatus& status = *out.mutable_status();
  status.set_member(in.member.value);
  status.set_status(static_cast<std::uint32_t>(in.status));
  status.set_role(static_cast<std::uint32_t>(in.role));
  status.set_begin(in.begin.value);
  if (in.end) status.set_end(in.end->value);
  if (in.learned) status.set_learned(in.learned->value);
  if (in.coordinator) status.set_coordinator(in.coordinator->value);
  status.set_incarnation(in.incarnation.value);
  status.set_connected(in.connected);
  if (!in.waits_for.empty()) status.set_waits_for(in.waits_for.substr(0, kTextMax));
  status.set_uptime_ms(static_cast<std::uint64_t>(in.uptime.ns() / 1'000'000));
  if (in.refuses_appends) status.set_refuses_appends(true);
  if (!in.version.empty()) status.set_version(in.version);
  if (in.certificate_expires) status.set_certificate_expires(*in.certificate_expires);
  if (in.clock_ms != 0) status.set_clock_ms(in.clock_ms);
  if (in.age) status.set_age_ms(static_cast<std::uint64_t>(in.age->ns() / 1'000'000));
  if (in.roles_digest) status.set_roles_digest(*in.roles_digest);
  if (in.learned_above != 0) status.set_learned_above(in.learned_above);
  if (in.scrub_age)
    status.set_scrub_age_ms(static_cast<std::uint64_t>(in.scrub_age->ns() / 1'000'000));
  if (in.out_of_touch) status.set_out_of_touch(true);
  if (!in.founding.empty()) status.set_founding(in.founding.bytes());
  for (const NodeId id : in.unheard)
    status.add_unheard(id.value);
  for (const LinkStatus& link : in.links)
    print(link, *status.add_links());
  if (in.lost != 0) status.set_lost(in.lost);
  if (in.damage_found_ms != 0) status.set_damage_found_ms(in.damage_found_ms);
  if (in.is_repairing) status.set_is_repairing(true);
  if (in.log_time_ahead_ms != 0) status.set_log_time_ahead_ms(in.log_time_ahead_ms);
  for (const std::uint64_t number : in.gaps.numbers())
    status.add_gaps(number);
  if (!in.refuses_clients.empty())
    status.set_refuses_clients(in.refuses_clients.substr(0, kTextMax));
  if (in.log_disk_bytes != 0) status.set_log_disk_bytes(in.log_disk_bytes);
  if (in.last_backup) status.set_backup_end(in.last_backup->end.value);
  if (in.last_backup && in.last_backup->age)
    status.set_backup_age_ms(static_cast<std::uint64_t>(in.last_backup->age->ns() / 1'000'000));
  if (in.service) print_service(*in.service, *status.mutable_service());
  if (!in.disk) return;
  client::DiskStatus& disk = *status.mutable_disk();
  disk.set_free_bytes(in.disk->free_bytes);
  if (in.disk->wanted_bytes) disk.set_wanted_bytes(*in.disk->wanted_bytes);
  disk.set_silent_ms(static_cast<std::uint64_t>(in.disk->silent.ns() / 1'000'000));
}

void print(const CaughtUp& in, client::Response& out) {
  client::CaughtUp& caught_up = *out.mutable_caught_up();
  if (in.upto) caught_up.set_upto(in.upto->value);
}

void print(const HandedOver& in, client::Response& out) {
  out.mutable_handed_over()->set_coordinator(in.coordinator.value);
}

void print(const ListOfMembers& in, client::Response& out) {
  client::MemberList& list = *out.mutable_member_list();
  list.set_version(in.version);
  list.set_format(in.format);
  print_members(in.members, [&] { return list.add_members(); });
  print_members(in.goal, [&] { return list.add_goal(); });
  if (!in.waits_for.empty()) list.set_waits_for(in.waits_for.substr(0, kTextMax));
  for (const NodeId id : in.founders)
    list.add_founders(id.value);
}

bool parse(const client::MemberList& in, Response& out) {
  ListOfMembers list{.version = in.version(), .waits_for = in.waits_for(), .format = in.format()};
  for (const std::uint32_t id : in.founders()) {
    if (!is_member(id)) return false;
    list.founders.push_back(NodeId{static_cast<std::uint8_t>(id)});
  }
  const bool known = whole(in) && in.waits_for().size() <= kTextMax &&
                     parse_members(in.members(), list.members) &&
                     parse_members(in.goal(), list.goal);
  out.body = std::move(list);
  return known;
}

void print(const Found& in, client::Response& out) {
  out.mutable_found()->set_position(in.position.value);
}

void print(const RetentionReport& in, client::Response& out) {
  client::RetentionReport& report = *out.mutable_retention();
  report.set_age_ms(in.retention.age_ms);
  report.set_bytes_max(in.retention.bytes);
  for (const Retention::Hold& hold : in.retention.holds)
    print_hold(hold, *report.add_holds());
  report.set_has_times(true);
  report.set_begin(in.begin.value);
  report.set_bytes(in.bytes);
  report.set_oldest_ms(in.oldest_ms);
  report.set_keep_from(in.keep_from.value);
  report.set_bytes_to_go(in.bytes_to_go);
  report.set_is_due(in.is_due);
  if (!in.held_by.empty()) report.set_held_by(in.held_by);
  if (in.access != Access()) report.set_access(encode_access(in.access));
}

bool parse(const client::RetentionReport& in, Response& out) {
  RetentionReport report{.retention = {.age_ms = in.age_ms(), .bytes = in.bytes_max()},
                         .begin = Position{in.begin()},
                         .bytes = in.bytes(),
                         .oldest_ms = in.oldest_ms(),
                         .keep_from = Position{in.keep_from()},
                         .bytes_to_go = in.bytes_to_go(),
                         .is_due = in.is_due(),
                         .held_by = in.held_by()};
  for (const client::Hold& hold : in.holds())
    if (!parse_hold(hold, report.retention.holds.emplace_back())) return false;
  auto access = decode_access(in.access());
  if (!access) return false;
  report.access = std::move(*access);
  out.body = std::move(report);
  return whole(in) && is_position(in.begin()) && is_position(in.keep_from()) &&
         in.age_ms() <= kRetentionAgeMaxMs;
}

bool parse(const client::Failed& in, Response& out) {
  if (!whole(in) || in.kind() < 1 || in.kind() > static_cast<std::uint32_t>(kLastSentError) ||
      in.text().size() > kTextMax || !is_position(in.position())) {
    return false;
  }
  Failed failed{
      .kind = static_cast<ErrorKind>(in.kind()), .text = in.text(), .is_too_old = in.is_too_old()};
  if (in.has_position()) failed.position = Position{in.position()};
  if (in.cause() <= static_cast<std::uint32_t>(kLastSentCause))
    failed.cause = static_cast<ErrorCause>(in.cause());
  const auto gaps = gaps_of(in.gap());
  if (!gaps || gaps->list().size() > 1) return false;
  if (!gaps->empty()) failed.gap = gaps->list().front();
  if (in.has_coordinator()) {
    if (!is_member(in.coordinator())) return false;
    failed.coordinator = NodeId{static_cast<std::uint8_t>(in.coordinator())};
  }
  const bool known = parse_members(in.members(), failed.members);
  out.body = std::move(failed);
  return known;
}

bool parse(const client::Appended& in, Response& out) {
  Appended all;
  for (const client::Appended::Span& span : in.spans()) {
    if (!whole(span) || span.has_failed() == span.has_position() ||
        all.outcomes.size() + span.count() > AppendRequest::kEntriesMax ||
        span.position() > Position::max().value - span.count() ||
        (span.has_failed() && !parse(span.failed(), out))) {
      return false;
    }
    const auto failed =
        span.has_failed() ? std::make_shared<const Failed>(std::get<Failed>(out.body)) : nullptr;
    for (std::uint32_t i = 0; i < span.count(); ++i)
      all.outcomes.push_back({{failed ? 0 : span.position() + i}, failed});
  }
  const bool is_known = whole(in) && !all.outcomes.empty();
  out.body = std::move(all);
  return is_known;
}

bool parse(const client::Written& in, Response& out) {
  out.body = Written{Position{in.position()}};
  return whole(in) && is_position(in.position());
}

bool parse(const client::Entries& in, Response& out) {
  Entries entries;
  RunReader run(in.run());
  while (const RunEntry* const entry = run.next())
    entries.entries.push_back(read_entry_of(*entry));
  if (!run.is_complete()) return false;
  if (in.has_next()) entries.next = Position{in.next()};
  out.body = std::move(entries);
  return in.unknown_fields().empty() && is_position(in.next());
}

bool parse(const client::DiskStatus& in, MemberStatus& out) {
  if (!whole(in) || in.silent_ms() >= kMillisecondsMax) return false;
  DiskStatus disk{.free_bytes = in.free_bytes(),
                  .silent = Duration::milliseconds(static_cast<std::int64_t>(in.silent_ms()))};
  if (in.has_wanted_bytes()) disk.wanted_bytes = in.wanted_bytes();
  out.disk = disk;
  return true;
}

bool parse(const client::LinkStatus& in, MemberStatus& out) {
  if (!whole(in) || !is_member(in.to()) || in.round_trip_us() >= kMillisecondsMax ||
      in.backlog_age_ms() >= kMillisecondsMax || out.links.size() == kMembersMax) {
    return false;
  }
  out.links.push_back({NodeId{static_cast<std::uint8_t>(in.to())},
                       Duration::microseconds(static_cast<std::int64_t>(in.round_trip_us())),
                       in.backlog_bytes(),
                       Duration::milliseconds(static_cast<std::int64_t>(in.backlog_age_ms()))});
  return true;
}

bool parse_last_backup(const client::MemberStatus& in, MemberStatus& out) {
  if (!in.has_backup_end()) return !in.has_backup_age_ms();
  if (!is_position(in.backup_end()) || in.backup_age_ms() >= kMillisecondsMax) return false;
  out.last_backup = LastBackup{.end = Position{in.backup_end()}};
  if (in.has_backup_age_ms())
    out.last_backup->age = Duration::milliseconds(static_cast<std::int64_t>(in.backup_age_ms()));
  return true;
}

bool parse(const client::MemberStatus& in, Response& out) {
  // The member's id is checked only against the upper limit, because a machine that has never voted
  // may report 0 for "no id".
  const bool known =
      whole(in) && in.member() <= 255 && in.status() >= 1 && in.status() <= 4 && in.role() >= 1 &&
      in.role() <= 2 && in.incarnation() <= 0xffff && is_position(in.begin()) &&
      is_position(in.end()) && is_position(in.learned()) &&
      (!in.has_coordinator() || is_member(in.coordinator())) && in.uptime_ms() < kMillisecondsMax &&
      in.waits_for().size() <= kTextMax && in.version().size() <= kTextMax &&
      in.age_ms() < kMillisecondsMax && in.scrub_age_ms() < kMillisecondsMax &&
      in.unheard_size() <= kMembersMax && std::ranges::all_of(in.unheard(), is_member);
  if (!known) return false;
  MemberStatus status{.member = NodeId{static_cast<std::uint8_t>(in.member())},
                      .status = static_cast<Status>(in.status()),
                      .role = static_cast<MemberRole>(in.role()),
                      .begin = Position{in.begin()},
                      .incarnation = {static_cast<std::uint16_t>(in.incarnation())},
                      .connected = in.connected(),
                      .uptime = Duration::milliseconds(static_cast<std::int64_t>(in.uptime_ms())),
                      .waits_for = in.waits_for()};
  if (in.has_end()) status.end = Position{in.end()};
  if (in.has_learned()) status.learned = Position{in.learned()};
  if (in.has_coordinator()) {
    status.coordinator = NodeId{static_cast<std::uint8_t>(in.coordinator())};
  }
  status.refuses_appends = in.refuses_appends();
  status.version = in.version();
  if (in.has_certificate_expires()) status.certificate_expires = in.certificate_expires();
  status.clock_ms = in.clock_ms();
  if (in.has_age_ms()) status.age = Duration::milliseconds(static_cast<std::int64_t>(in.age_ms()));
  if (in.has_roles_digest()) status.roles_digest = in.roles_digest();
  status.learned_above = in.learned_above();
  if (in.has_scrub_age_ms())
    status.scrub_age = Duration::milliseconds(static_cast<std::int64_t>(in.scrub_age_ms()));
  status.out_of_touch = in.out_of_touch();
  status.lost = in.lost();
  status.damage_found_ms = in.damage_found_ms();
  status.log_time_ahead_ms = in.log_time_ahead_ms();
  status.is_repairing = in.is_repairing();
  const auto founding = Founding::of_bytes(in.founding());
  const auto gaps = gaps_of(in.gaps());
  if (!founding || !gaps || in.refuses_clients().size() > kTextMax) return false;
  status.refuses_clients = in.refuses_clients();
  status.founding = *founding;
  status.gaps = *gaps;
  for (const std::uint32_t id : in.unheard())
    status.unheard.push_back(NodeId{static_cast<std::uint8_t>(id)});
  for (const client::LinkStatus& link : in.links())
    if (!parse(link, status)) return false;
  status.log_disk_bytes = in.log_disk_bytes();
  if (!parse_last_backup(in, status)) return false;
  if (in.has_disk() && !parse(in.disk(), status)) return false;
  if (in.has_service() && !parse_service(in.service(), status)) return false;
  out.body = std::move(status);
  return true;
}

bool parse(const client::CaughtUp& in, Response& out) {
  CaughtUp caught_up;
  if (in.has_upto()) caught_up.upto = Position{in.upto()};
  out.body = caught_up;
  return whole(in) && is_position(in.upto());
}

bool parse(const client::HandedOver& in, Response& out) {
  out.body = HandedOver{NodeId{static_cast<std::uint8_t>(in.coordinator())}};
  return whole(in) && is_member(in.coordinator());
}

bool parse_body(const client::Response& in, Response& out) {
  static_assert(std::variant_size_v<decltype(Response::body)> == 13,
                "count and parse the new kind of response in this function");
  const int carried = in.has_failed() + in.has_written() + in.has_entries() + in.has_status() +
                      in.has_caught_up() + in.has_handed_over() + in.has_member_list() +
                      in.has_branch() + in.has_found() + in.has_retention() + in.has_appended() +
                      in.has_answered() + in.has_event_page();
  if (carried != 1) return false;
  if (in.has_failed()) return parse(in.failed(), out);
  if (in.has_written()) return parse(in.written(), out);
  if (in.has_appended()) return parse(in.appended(), out);
  if (in.has_answered()) return parse_service(in.answered(), out);
  if (in.has_event_page()) return parse_service(in.event_page(), out);
  if (in.has_entries()) return parse(in.entries(), out);
  if (in.has_status()) return parse(in.status(), out);
  if (in.has_handed_over()) return parse(in.handed_over(), out);
  if (in.has_member_list()) return parse(in.member_list(), out);
  if (in.has_branch()) return parse(in.branch(), out);
  if (in.has_retention()) return parse(in.retention(), out);
  if (in.has_found()) {
    out.body = Found{Position{in.found().position()}};
    return whole(in.found()) && is_position(in.found().position());
  }
  return parse(in.caught_up(), out);
}

// An older client refuses a response with fields that it does not know.
void leave_out_version_7(client::Response& message) {
  if (message.has_status()) {
    message.mutable_status()->clear_gaps();
    message.mutable_status()->clear_refuses_clients();
    message.mutable_status()->clear_log_disk_bytes();
    message.mutable_status()->clear_backup_end();
    message.mutable_status()->clear_backup_age_ms();
  }
  if (message.has_branch()) message.mutable_branch()->clear_is_listener();
  if (message.has_failed()) message.mutable_failed()->clear_cause();
  if (message.has_appended()) {
    for (client::Appended::Span& span : *message.mutable_appended()->mutable_spans())
      if (span.has_failed()) span.mutable_failed()->clear_cause();
  }
  // An older client would take a lost position for one that is just being truncated, and would ask
  // again for ever.
  if (message.failed().gap_size() != 0) {
    message.mutable_failed()->clear_gap();
    message.mutable_failed()->set_kind(static_cast<std::uint32_t>(ErrorKind::kBadRange));
  }
}

}  // namespace

std::optional<Failed> too_new_for(std::uint16_t version, const Request& request) {
  if (version >= traits_of(request).since) return std::nullopt;
  return Failed{
      .kind = ErrorKind::kBadRequest,
      .text = "this member runs an older release, which does not support this request: upgrade it"};
}

std::string encode(const Request& request, std::uint16_t version) {
  const std::int64_t ms = request.patience.ns() / 1'000'000;
  HOLDFAST_REQUIRE(ms > 0 && ms <= std::numeric_limits<std::uint32_t>::max(), ms);
  client::Request& message = scratch<client::Request>();
  message.set_id(request.id);
  message.set_patience_ms(static_cast<std::uint32_t>(ms));
  if (request.forward) message.set_forward(true);
  if (request.client) message.set_client(*request.client);
  const std::string& key = request.peer != nullptr ? request.peer->key : request.client_key;
  if (!key.empty()) message.set_client_key(key);
  std::visit([&](const auto& body) { print(body, message); }, request.body);
  if (version < kGapsVersion && message.has_append()) {
    message.mutable_append()->clear_follows_client();
    message.mutable_append()->clear_follows_sequence();
    message.mutable_append()->clear_last_sequence();
  }
  return frame_of(message);
}

std::string encode(const Response& response, std::uint16_t version) {
  client::Response& message = scratch<client::Response>();
  message.set_id(response.id);
  std::visit([&](const auto& body) { print(body, message); }, response.body);
  if (version < kGapsVersion) leave_out_version_7(message);
  return frame_of(message);
}

tl::expected<Request, std::string> decode_request(std::string_view frame) {
  client::Request& message = scratch<client::Request>();
  if (const auto wrong = read_frame(frame, message); !wrong.empty()) {
    return refuse("request", wrong);
  }
  if (!message.has_id() || !message.has_patience_ms() || !message.unknown_fields().empty()) {
    return refuse("request", kPartial);
  }
  if (message.patience_ms() == 0) return refuse("request", "has no deadline: patience_ms is 0");
  Request out;
  out.id = message.id();
  out.patience = Duration::milliseconds(message.patience_ms());
  out.forward = message.forward();
  if (message.has_client()) out.client = message.client();
  out.client_key = message.client_key();
  if (!parse_body(message, out)) return refuse("request", "must have exactly one valid body");
  return out;
}

tl::expected<Response, std::string> decode_response(std::string_view frame) {
  client::Response& message = scratch<client::Response>();
  if (const auto wrong = read_frame(frame, message); !wrong.empty()) {
    return refuse("answer", wrong);
  }
  if (!message.has_id() || !message.unknown_fields().empty()) return refuse("answer", kPartial);
  Response out;
  out.id = message.id();
  if (!parse_body(message, out)) return refuse("answer", "must have exactly one valid body");
  return out;
}

}  // namespace holdfast::protocol_client
