// This file parses the messages to and from machines that have no vote.

#include "protocol/codec/parse.h"

namespace holdfast::codec {
namespace {

// A machine's age, the time since it was last up to date with the log, is limited to a year (in
// nanoseconds), so that the sum of two ages cannot overflow.
constexpr std::uint64_t kAgeMax = std::uint64_t{366} * 24 * 3600 * 1'000'000'000;

}  // namespace

bool Parser::feed_request(const wire::FeedRequest& in, FeedRequest& out) {
  constexpr std::string_view kWhere = "FeedRequest";
  out.bytes_max = in.bytes_max();
  if (out.bytes_max > FetchRequest::kBytesMax)
    return number_fail(kWhere, "bytes_max", out.bytes_max);
  out.directory = {in.directory()};
  out.last_resort = in.last_resort();
  out.without_entries = in.without_entries();
  out.known_hash = in.known_hash();
  out.address = in.address();
  out.client_address = in.client_address();
  out.http_address = in.http_address();
  return understood(in, kWhere) && present(in.has_directory(), kWhere, "directory") &&
         present(in.has_from(), kWhere, "from") && position(in.from(), kWhere, "from", out.from);
}

bool Parser::feed_reply(wire::FeedReply& in, FeedReply& out) {
  constexpr std::string_view kWhere = "FeedReply";
  if (!understood(in, kWhere)) return false;
  if (in.has_learned() == in.has_refusal()) return fail(kWhere, "", "neither feeds nor refuses");
  if (in.age_ns() > kAgeMax) return number_fail(kWhere, "age_ns", in.age_ns());
  out.age = Duration::nanoseconds(static_cast<std::int64_t>(in.age_ns()));
  for (const std::uint64_t listener : in.path())
    out.path.push_back({listener});
  out.others = {in.others().begin(), in.others().end()};
  if (in.has_learned()) return fetch_reply(*in.mutable_learned(), out.learned);
  // Unknown reasons for a refusal are accepted, because a later release may add some.
  if (in.refusal() < 1 || in.refusal() > 255) return number_fail(kWhere, "refusal", in.refusal());
  out.refusal = static_cast<FeedRefusal>(in.refusal());
  return true;
}

bool Parser::standing_request(const wire::StandingRequest& in, StandingRequest& out) {
  constexpr std::string_view kWhere = "StandingRequest";
  return understood(in, kWhere) && (!in.has_id() || member(in.id(), kWhere, "id", out.id));
}

bool Parser::standing_reply(const wire::StandingReply& in, StandingReply& out) {
  constexpr std::string_view kWhere = "StandingReply";
  out.status = static_cast<Status>(in.status());
  out.directory = {in.directory()};
  out.client_address = in.client_address();
  out.http_address = in.http_address();
  out.grpc_address = in.grpc_address();
  return understood(in, kWhere) && present(in.has_status(), kWhere, "status") &&
         (!in.has_id() || member(in.id(), kWhere, "id", out.id)) &&
         (!in.has_lineage() || lineage(in.lineage(), kWhere, out.lineage.emplace())) &&
         position(in.missing(), kWhere, "missing", out.missing);
}

bool Parser::barrier_reply(const wire::BarrierReply& in, BarrierReply& out) {
  constexpr std::string_view kWhere = "BarrierReply";
  out.is_known = in.known();
  if (!understood(in, kWhere)) return false;
  return !in.has_upto() || position(in.upto(), kWhere, "upto", out.upto.emplace());
}

bool Parser::line_body(wire::LineMessage& in, LineMessage& out) {
  const int bodies = in.has_feed_request() + in.has_feed_reply() + in.has_standing_request() +
                     in.has_standing_reply() + in.has_barrier_request() + in.has_barrier_reply();
  if (bodies != 1) return fail("LineMessage", "body", bodies == 0 ? "is missing" : "is ambiguous");
  if (in.has_feed_request()) {
    return feed_request(in.feed_request(), out.body.emplace<FeedRequest>());
  }
  if (in.has_feed_reply()) {
    return feed_reply(*in.mutable_feed_reply(), out.body.emplace<FeedReply>());
  }
  if (in.has_standing_request()) {
    return standing_request(in.standing_request(), out.body.emplace<StandingRequest>());
  }
  if (in.has_standing_reply()) {
    return standing_reply(in.standing_reply(), out.body.emplace<StandingReply>());
  }
  if (in.has_barrier_reply()) {
    return barrier_reply(in.barrier_reply(), out.body.emplace<BarrierReply>());
  }
  out.body.emplace<BarrierRequest>();
  return understood(in.barrier_request(), "BarrierRequest");
}

bool Parser::line(wire::LineMessage& in, LineMessage& out) {
  constexpr std::string_view kWhere = "LineMessage";
  if (!understood(in, kWhere) || !present(in.has_cluster(), kWhere, "cluster") ||
      !present(in.has_log(), kWhere, "log")) {
    return false;
  }
  out.cluster = in.cluster();
  out.log = in.log();
  out.founders = in.founders();
  if (!founding(in.founding(), kWhere, out.founding)) return false;
  out.chosen.ballot = {in.chosen_ballot()};
  out.version = in.version();
  return position(in.chosen_upto(), kWhere, "chosen_upto", out.chosen.upto) &&
         (!in.has_list() || list(in.list(), kWhere, out.list)) && line_body(in, out);
}

}  // namespace holdfast::codec
