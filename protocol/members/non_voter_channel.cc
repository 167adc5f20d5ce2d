#include "protocol/members/non_voter_channel.h"

#include <algorithm>
#include <utility>

#include "protocol/model/points.h"

namespace holdfast {

std::vector<std::string> NonVoterChannel::listed() const {
  std::vector<std::string> all;
  if (!members_.list()) return all;
  for (const ListedMember& member : members_.list()->members)
    if (!member.address.empty() && member.address != options_.address)
      all.push_back(member.address);
  return all;
}

std::vector<std::string> NonVoterChannel::members() const {
  const MemberListPtr& list = members_.list();
  const bool has_all =
      list && std::ranges::count(list->members, std::string(), &ListedMember::address) == 0;
  return has_all ? listed() : members_and_contacts();
}

std::vector<std::string> NonVoterChannel::members_and_contacts() const {
  std::vector<std::string> all = listed();
  for (const std::string& contact : options_.contacts)
    if (std::ranges::count(all, contact) == 0 && contact != options_.address)
      all.push_back(contact);
  return all;
}

ConnectionId NonVoterChannel::call(const std::string& address) {
  const ConnectionId line{2 * calls_++ + 1};
  if (ports_.lines != nullptr) ports_.lines->call(line, address);
  return line;
}

void NonVoterChannel::hang_up(ConnectionId line) {
  if (ports_.lines != nullptr && line != ConnectionId{}) ports_.lines->hang_up(line);
}

void NonVoterChannel::say(ConnectionId line, LineBody body, Attachment telling) {
  if (ports_.lines == nullptr) return;
  ports_.lines->send(
      line,
      codec_.encode(
          LineMessage{.cluster = options_.cluster,
                      .log = options_.log,
                      .founders = members_.founders(),
                      .chosen = peers_.chosen(),
                      .version = members_.version(),
                      .list = telling == Attachment::kMembers ? members_.list() : MemberListPtr(),
                      .body = std::move(body),
                      .founding = members_.founding()}));
}

void NonVoterChannel::refuse(ConnectionId line, const LineBody& request) {
  LineMessage reply{.cluster = options_.cluster,
                    .log = options_.log,
                    .body = BarrierReply{},
                    .founding = members_.founding()};
  if (std::holds_alternative<FeedRequest>(request)) {
    reply.body = FeedReply{.refusal = FeedRefusal::kNotVoting, .learned = {}};
  } else if (!std::holds_alternative<BarrierRequest>(request)) {
    return;
  }
  if (ports_.lines != nullptr) ports_.lines->send(line, codec_.encode(reply));
}

std::optional<LineMessage> NonVoterChannel::accept(const Frame& frame) {
  auto decoded = codec_.decode_line(*frame);
  if (!decoded) {
    ports_.tracer.reach(Point::kFrameCorrupt);
    return std::nullopt;
  }
  // A listener sends 0 for `founders` until it has heard which members founded its log.
  const bool is_ours = decoded->cluster == options_.cluster && decoded->log == options_.log &&
                       (decoded->founders == 0 || members_.may_be_of(decoded->founders));
  if (!is_ours) {
    ports_.tracer.reach(Point::kFrameForeign);
    return std::nullopt;
  }
  return std::move(*decoded);
}

}  // namespace holdfast
