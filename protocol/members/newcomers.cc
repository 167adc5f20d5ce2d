#include "protocol/members/newcomers.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/fiber/stack_note.h"

namespace holdfast {
namespace {

bool never_voted(const StandingReply& reply) {
  return reply.status == Status::kEmpty && reply.directory != DirectoryId{};
}

// Returns true if the machine that replied can never be this newcomer, because it has voted before
// or has another directory.
bool is_another(const ListedMember& newcomer, const StandingReply& reply) {
  const bool is_named =
      newcomer.directory == DirectoryId{} || newcomer.directory == reply.directory;
  return !never_voted(reply) || !is_named;
}

// Fills in the entry of a joining machine from its first reply.  From then on the membership change
// is bound to this machine's data directory.
void meet(const MemberList& list, ListedMember& newcomer, const StandingReply& reply) {
  newcomer.directory = reply.directory;
  newcomer.client_address = reply.client_address;
  newcomer.http_address = reply.http_address;
  newcomer.grpc_address = reply.grpc_address;
  // A joining machine keeps the id that it reports, unless that id is taken, because its
  // configuration may require that id.  Former members' ids need no check here: a machine that is
  // free to take another id does not report one of them.
  const bool is_taken =
      list.find(reply.id) != nullptr ||
      std::ranges::find(list.goal, reply.id, &ListedMember::id) != list.goal.end();
  if (reply.id != NodeId{} && !is_taken) newcomer.id = reply.id;
}

}  // namespace

std::vector<MachineStatus> Newcomers::look(MemberList& list, Duration patience) {
  std::vector<ListedMember*> wanted;
  for (ListedMember& member : list.goal) {
    const bool is_member = std::ranges::any_of(
        list.members, [&](const ListedMember& other) { return is_same(member, other); });
    if (!is_member) wanted.push_back(&member);
  }
  std::erase_if(visits_, [&](const auto& entry) {
    const bool stays = std::ranges::any_of(
        wanted, [&](const ListedMember* member) { return member->address == entry.first; });
    if (!stays) non_voter_channel_.hang_up(entry.second.line);
    return !stays;
  });
  const Position needed = w_.replica.image().first_missing(Position{});
  const Instant deadline = w_.scheduler.now() + patience;
  const StackNote note(w_.scheduler, "newcomers", [&](StateHash& hash) {
    hash.add(list.digest());
    hash.add(needed);
    hash.add(deadline);
  });
  const auto is_open = [&](const ListedMember* member) {
    const std::optional<StandingReply>& reply = visits_[member->address].reply;
    if (!reply) return true;
    if (member->directory == DirectoryId{}) return false;
    return !is_another(*member, *reply) && (reply->id != member->id || reply->missing < needed);
  };
  while (std::ranges::any_of(wanted, is_open) && w_.scheduler.now() < deadline) {
    for (const ListedMember* member : wanted) {
      NewcomerState& visit = visits_[member->address];
      visit.id = member->directory == DirectoryId{} ? NodeId{} : member->id;
      if (is_open(member)) ask(member->address, visit);
    }
    const NotedWait wait(w_.scheduler, "for answers");
    maybe(heard_.await_until(std::min(deadline, w_.scheduler.now() + w_.options.resend_min),
                             [&] { return std::ranges::none_of(wanted, is_open); }));
  }
  std::vector<MachineStatus> all;
  for (ListedMember* member : wanted) {
    const NewcomerState& visit = visits_[member->address];
    if (visit.reply && member->directory == DirectoryId{} && never_voted(*visit.reply)) {
      meet(list, *member, *visit.reply);
    }
    all.push_back(status_of_machine(*member, visit, needed));
  }
  return all;
}

void Newcomers::ask(const std::string& address, NewcomerState& visit) {
  // A connection may end without notice, so it is replaced after this many unanswered requests.
  constexpr int kUnansweredMax = 8;
  if (visit.unanswered++ >= kUnansweredMax) {
    non_voter_channel_.hang_up(visit.line);
    visit.line = {};
  }
  if (visit.line == ConnectionId{}) {
    visit.line = non_voter_channel_.call(address);
    visit.unanswered = 1;
  }
  HOLDFAST_CHECK(visit.unanswered <= kUnansweredMax, visit.unanswered);
  non_voter_channel_.say(
      visit.line, StandingRequest{visit.id}, NonVoterChannel::Attachment::kMembers);
}

MachineStatus Newcomers::status_of_machine(const ListedMember& newcomer,
                                           const NewcomerState& visit,
                                           Position needed) const {
  // A reply counts only while there is a connection, because the machine may be gone otherwise.
  HOLDFAST_REQUIRE(!visit.reply || visit.line != ConnectionId{}, newcomer.id);
  MachineStatus standing{.id = newcomer.id, .directory = newcomer.directory};
  if (!visit.reply) {
    standing.silent = true;
    standing.may_be_slow = visit.ended.empty();
    standing.why = visit.ended.empty() ? "does not answer" : "cannot be reached: " + visit.ended;
  } else if (!never_voted(*visit.reply)) {
    standing.why =
        "has the directory of a member, or of a former one: start it with an empty directory";
    standing.hopeless = true;
  } else if (newcomer.directory != visit.reply->directory) {
    standing.why =
        "has another directory than when the change began: cancel the change, and add it again";
  } else if (visit.reply->missing > w_.replica.image().first_missing(Position{})) {
    standing.why =
        "has entries that the coordinator lacks: if this lasts, it has another log, so start it "
        "with an empty directory";
  } else if (visit.reply->id != newcomer.id) {
    standing.why = "is preparing to join as member " + std::to_string(newcomer.id.value);
  } else if (visit.reply->missing < needed) {
    standing.why = "is learning the log: it has everything below position " +
                   std::to_string(visit.reply->missing.value) + " of " +
                   std::to_string(needed.value);
  } else {
    standing.ready = true;
  }
  return standing;
}

void Newcomers::tell() {
  for (auto& [address, visit] : visits_) {
    visit.reply.reset();
    if (visit.line != ConnectionId{}) ask(address, visit);
  }
}

void Newcomers::dismiss() {
  for (const auto& [address, visit] : visits_)
    non_voter_channel_.hang_up(visit.line);
  visits_.clear();
}

Newcomers::NewcomerState* Newcomers::visit_on(ConnectionId line) {
  const auto found = std::ranges::find_if(
      visits_, [line](const auto& entry) { return entry.second.line == line; });
  return found == visits_.end() ? nullptr : &found->second;
}

// A reply under another version of the member list is ignored, because it says nothing about the
// newcomer's state under the present list.
void Newcomers::on_reply(ConnectionId line, std::uint64_t version, const StandingReply& reply) {
  NewcomerState* const visit = visit_on(line);
  if (visit == nullptr || version != w_.members.version()) return;
  visit->reply = reply;
  visit->unanswered = 0;
  heard_.notify_all();
}

void Newcomers::on_line_end(ConnectionId line, std::string_view why) {
  NewcomerState* const visit = visit_on(line);
  if (visit == nullptr) return;
  visit->line = {};
  visit->ended = why;
  visit->reply.reset();
}

void Newcomers::add_state(StateHash& hash) const {
  hash.add(visits_.size());
  for (const auto& [address, visit] : visits_) {
    hash.add(address);
    hash.add(visit.id);
    hash.add(visit.line);
    hash.add(static_cast<std::uint64_t>(visit.unanswered));
    hash.add(std::uint64_t{visit.reply.has_value()});
    if (!visit.reply) continue;
    hash.add(visit.reply->id);
    hash.add(visit.reply->status);
    hash.add(visit.reply->directory);
    hash.add(visit.reply->missing);
  }
}

}  // namespace holdfast
