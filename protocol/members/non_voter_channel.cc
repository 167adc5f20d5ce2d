#include "protocol/members/non_voter_channel.h"

#include <algorithm>
#include <utility>

#include "protocol/model/points.h"

namespace holdfast {

std::vector<std::string> NonVoterChannel::members() const {
  std::vector<std::string> all;
  if (members_.list()) {
    for (const ListedMember& member : members_.list()->members)
      if (!member.address.empty()) all.push_back(member.address);
  }
  if (all.empty()) all = options_.contacts;
  std::erase(all, options_.address);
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
                      .body = std::move(body)}));
}

std::optional<LineMessage> NonVoterChannel::accept(const Frame& frame) {
  auto decoded = codec_.decode_line(*frame);
  if (!decoded) {
    ports_.tracer.reach(Point::kFrameCorrupt);
    return std::nullopt;
  }
  // A listener that has yet to hear who founded its log says 0.
  const bool is_ours = decoded->cluster == options_.cluster && decoded->log == options_.log &&
                       (decoded->founders == 0 || members_.may_be_of(decoded->founders));
  if (!is_ours) {
    ports_.tracer.reach(Point::kFrameForeign);
    return std::nullopt;
  }
  return std::move(*decoded);
}

}  // namespace holdfast
