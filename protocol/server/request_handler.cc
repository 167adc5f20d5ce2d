#include "protocol/server/request_handler.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "protocol/client/append_many.h"
#include "protocol/client/change_progress.h"
#include "protocol/client/roles.h"
#include "protocol/link/address.h"
#include "protocol/server/appends.h"
#include "protocol/server/wanted_members.h"
#include "protocol/server/wanted_retention.h"
#include "protocol/service/replicator.h"
#include "protocol/text/units.h"

namespace holdfast::protocol_server {
namespace {

// A running backup keeps the positions that it has yet to copy from being truncated (a pin).  It
// loses that protection if it stalls for this many election timeouts.
constexpr std::int64_t kPinTimeouts = 60;
// A change of settings is always allowed to make the stored member list this large, because such a
// list fits into one message however the size limits are configured.
constexpr std::size_t kListBytesAlways = 60 << 10;

ErrorKind kind_of(ReadError::Kind kind) {
  switch (kind) {
    case ReadError::Kind::kBadRange:
      return ErrorKind::kBadRange;
    case ReadError::Kind::kTruncated:
      return ErrorKind::kTruncated;
    case ReadError::Kind::kPastEnd:
      return ErrorKind::kPastEnd;
    case ReadError::Kind::kPending:
      return ErrorKind::kPending;
    case ReadError::Kind::kMissing:
      return ErrorKind::kMissing;
    case ReadError::Kind::kNotVoting:
      return ErrorKind::kNotVoting;
    case ReadError::Kind::kNoQuorum:
      return ErrorKind::kNoQuorum;
    case ReadError::Kind::kNotCaughtUp:
      return ErrorKind::kNotCaughtUp;
  }
  HOLDFAST_UNREACHABLE("read error");
}

Failed failed_read(const ReadError& error, Position begin) {
  Failed failed{.kind = kind_of(error.kind), .text = error.text(), .position = error.position};
  if (failed.kind != ErrorKind::kTruncated) return failed;
  failed.gap = error.gap;
  if (!failed.gap) failed.text += "; the first position left is " + std::to_string(begin.value);
  return failed;
}

// Refuses a read, a hold or a truncation from a position that a restore has lost.
std::optional<Failed> refusal_of_lost(const RestoreGaps& gaps, Position from) {
  const auto gap = gaps.around_start(from);
  if (!gap) return std::nullopt;
  return failed_read({ReadError::Kind::kTruncated, from, gap}, {});
}

Failed too_many_reads() {
  return {.kind = ErrorKind::kOverloaded,
          .text = "too many reads in progress on this member; retry"};
}

// Returns the error of a change that has certainly changed nothing.  Returns nothing if the change
// has succeeded, or may have written a member list.
std::optional<Failed> refusal_in(const ChangeResult& result) {
  if (result.why.empty()) {
    const bool is_early =
        result.failure == Failure::kNotElected || result.failure == Failure::kBusy;
    return is_early ? std::optional(failed_write(result.failure)) : std::nullopt;
  }
  if (result.failure == Failure::kNewMembers) return std::nullopt;
  const bool waits = result.failure == Failure::kDeadline;
  return Failed{.kind = waits ? ErrorKind::kNewcomerWaits : ErrorKind::kChangeRefused,
                .text = result.why,
                .cause = result.is_machine_silent ? ErrorCause::kMachineSilent
                         : result.is_other_change ? ErrorCause::kChangeBeginning
                                                  : ErrorCause::kNone};
}

ChangeResult raise_format(Node& node, std::uint32_t format, Instant deadline) {
  if (format <= node.members().describe().format) return {};
  const auto raise = [format](MemberList& list) {
    list.format = std::max(list.format, format);
    return std::string();
  };
  return node.change_settings(raise, deadline);
}

// Makes sure that this member's member list is current, by a read barrier, which waits until the
// member has every entry chosen before.  A request that writes nothing needs this, because without
// a write no quorum tells a deposed coordinator that its list is old.
std::optional<Failed> confirm_list(Log::Reader& reader, Duration timeout) {
  const auto upto = reader.barrier(timeout);
  if (upto) return std::nullopt;
  return Failed{
      .kind = ErrorKind::kDeadline,
      .text = "no quorum has confirmed the present settings, and nothing was changed; repeat it: " +
              upto.error().text(),
      .cause = ErrorCause::kSettingsUnconfirmed};
}

// Returns "" unless the member passes over lost positions.
std::string passed_positions_text(const Node& node) {
  std::vector<Interval> passed = node.image().lost().list();
  std::erase_if(passed, [&](const Interval& lost) { return !node.image().is_passed(lost.first); });
  if (passed.empty()) return "";
  const auto text = [&](Position slot) {
    return std::to_string(node.members().gaps().position_of(slot).value);
  };
  return "no machine that answers has the entries that damage has destroyed between the "
         "positions " +
         text(passed.front().first) + " and " + text(passed.back().last) +
         "; start a member or listener that has them, or give them up with `holdfast truncate "
         "--to " +
         text(passed.back().last.next()) + "`";
}

std::string what_it_waits_for(const Node& node) {
  const Listener& listener = node.listener();
  if (node.image().metadata().status == Status::kVoting) return passed_positions_text(node);
  if (!listener.listens()) return node.recovery().text();
  std::string text = node.was_removed()
                         ? "this machine was removed from the members, and is a listener"
                         : "this machine is a listener";
  if (listener.upstream()) return text;
  text += " without an upstream";
  return listener.refused_for().empty()
             ? text
             : text + "; the last attempt failed: " + listener.refused_for();
}

// Returns true if a client wants this member to become coordinator, and the present coordinator has
// not answered the request to hand over.  Forwarder leaves `forward` set in that case.
bool asks_to_take_over(const Node& node, const Request& request) {
  const auto* const hand_over = std::get_if<HandOverRequest>(&request.body);
  return hand_over != nullptr && request.forward && hand_over->to == node.options().self &&
         node.coordinator() && !node.coordinating();
}

// Runs an election although a coordinator is alive (docs/internals/proofs.md, 11).
std::optional<Failed> take_over(Node& node) {
  // The election is tried several times: the coordinator's heartbeat ends an attempt whose ballot
  // number is not yet reserved on disk, and the first ballot may be too low.  The next attempt has
  // neither problem.
  constexpr int kAttempts = 3;
  if (node.feeds().age() > node.options().election_timeout) {
    return Failed{.kind = ErrorKind::kNotVoting,
                  .text = "member " + std::to_string(int{node.options().self.value}) +
                          " cannot take over: it is behind the coordinator; name another member"};
  }
  Failure failure = Failure::kNone;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    failure = node.log().writer().start().failure;
    if (failure != Failure::kForgone && failure != Failure::kRejected) break;
  }
  if (failure == Failure::kNone) return std::nullopt;
  if (failure == Failure::kBusy || failure == Failure::kNotVoting) return failed_write(failure);
  return Failed{.kind = ErrorKind::kUnknown,
                .text = "outcome unknown: the member began an election, and did not win it: " +
                        std::string(failure_text(failure))};
}

// Calls `search`, and repeats it a limited number of times if the log was truncated under it.
template <typename Search>
auto despite_truncation(const Search& search) {
  constexpr int kAttempts = 8;
  for (int attempt = 1;; ++attempt) {
    auto found = search();
    if (found || found.error().kind != ReadError::Kind::kTruncated || attempt == kAttempts)
      return found;
  }
}

// Adds one to a counter during its lifetime, which also ends when a fiber is cancelled.
class Counted {
 public:
  explicit Counted(std::size_t& count) : count_(count) { ++count_; }

  ~Counted() { --count_; }

  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;

 private:
  std::size_t& count_;
};

}  // namespace

RequestHandler::RequestHandler(Node& node, const Limits& limits, Host host)
    : node_(node),
      limits_(limits),
      host_(std::move(host)),
      started_(node.scheduler().now()),
      leadership_(node),
      reader_(node.log().reader().past_lost()),
      pins_(node.options().election_timeout * kPinTimeouts) {
  node.lost_entries().allow_passing();
}

void RequestHandler::begin(std::vector<StartingRequest> starting) {
  const auto all = std::make_shared<std::vector<StartingRequest>>(std::move(starting));
  for (std::size_t i = 0; i < all->size(); ++i) {
    node_.scheduler().spawn([this, all, i] {
      const StartingRequest one = std::move((*all)[i]);
      const auto answer_body = [&](const auto& body) { return answer(body, one); };
      auto refusal = has_program_ ? refusal_by_program(one.request) : std::nullopt;
      if (asks_to_take_over(node_, one.request)) refusal = take_over(node_);
      Answer answered = refusal ? std::move(*refusal) : std::visit(answer_body, one.request.body);
      // An error carries the member list, because a client that asks the wrong member, or a removed
      // one, may have an old list.
      auto* const failed = std::get_if<Failed>(&answered);
      if (failed != nullptr && node_.members().list()) failed->members = members().members;
      one.reply({one.request.id, std::move(answered)});
    });
  }
}

// --- writes

RequestHandler::Answer RequestHandler::write(
    const StartingRequest& starting, const std::function<WriteResult(Log::Writer&)>& write) {
  while (true) {
    if (auto failed = leadership_.lead(starting.deadline)) return std::move(*failed);
    // The client's role is checked again, because an election may have brought a newer list than
    // the one that admitted the request.
    if (auto failed = refusal_by_list(node_.members().list(), starting.request))
      return std::move(*failed);
    Log::Writer writer = leadership_.writer();
    const WriteResult result = write(writer);
    if (result.ok()) return Written{result.position};
    // kNotElected means that this member was deposed after lead(), so the loop waits for the next
    // coordinator.  Any other failure goes to the client.
    if (result.failure != Failure::kNotElected) return failure_in(result);
  }
}

std::optional<Failed> RequestHandler::refusal_of_entry(const StartingRequest& starting) {
  // `wanted` is set if the disk is nearly full.  It is read before the fiber waits, because the
  // recording from which a run can be replayed has this value only for the start of the request.
  const auto wanted = host_.wanted_bytes();
  // Only the coordinator's disk matters, so any other member redirects the client first.
  if (auto failed = leadership_.lead(starting.deadline)) return failed;
  if (refuses_appends(wanted)) {
    const Retention kept = retention();
    const Retention::Hold* const hold = kept.lowest_hold();
    return Failed{
        .kind = ErrorKind::kDiskLow,
        .text = "nothing written: member " + std::to_string(int{node_.options().self.value}) +
                " coordinates, but less than " + size_text(*wanted) +
                " is free on its disk, and no other member can take over; free space "
                "there, or truncate the log" +
                (hold == nullptr ? ""
                                 : ", which the hold " + hold->name + " keeps from position " +
                                       std::to_string(hold->from.value) + " on"),
        .cause = ErrorCause::kNoDiskSpace};
  }
  if (starting.wall_ms == StartingRequest::kTimeUnknown) {
    return Failed{.kind = ErrorKind::kNotReady,
                  .text = "nothing written: this member has only just been elected; retry",
                  .cause = ErrorCause::kJustElected};
  }
  return std::nullopt;
}

RequestHandler::Answer RequestHandler::answer(const AppendRequest& request,
                                              const StartingRequest& starting) {
  // An entry that is too large is refused at once, without waiting for a coordinator.
  const std::size_t bytes_max = node_.options().entry_bytes_max;
  if (request.more.empty() && request.entry->size() > bytes_max)
    return too_large(request.entry->size(), bytes_max);
  if (auto failed = refusal_of_entry(starting)) return std::move(*failed);
  std::vector<AppendOutcome> outcomes;
  Answer refusal = write(starting, [&](Log::Writer& writer) {
    outcomes = append_all(node_, writer, request, starting.entry_time());
    return outcomes.empty() ? WriteResult{Outcome::kFailed, Failure::kNotElected, {}}
                            : WriteResult{Outcome::kOk, Failure::kNone, {}};
  });
  return outcomes.empty() ? std::move(refusal) : reply_of(std::move(outcomes));
}

// A coordinator whose disk is nearly full refuses appends, unless another member is about to take
// over.  The space that is kept in reserve lasts until then.
bool RequestHandler::refuses_appends(std::optional<std::uint64_t> wanted_bytes) const {
  return wanted_bytes && !node_.has_successor();
}

RequestHandler::Answer RequestHandler::answer(const TruncateRequest& request,
                                              const StartingRequest& starting) {
  const Instant deadline = starting.deadline;
  if (node_.coordinating() && refusal_of_truncation(request.to)) {
    if (auto failed = confirm_list(reader_, deadline - node_.scheduler().now())) return *failed;
  }
  std::optional<Failed> refusal;
  // Holds (readers' claims that keep positions from being truncated) are checked inside the
  // callback, so that the fiber does not wait between that check and the write.
  Answer written = write(starting, [&](Log::Writer& writer) {
    refusal = refusal_of_truncation(request.to);
    return refusal ? WriteResult{.failure = Failure::kBadTruncate, .position = {}}
                   : writer.truncate(request.to);
  });
  if (refusal) return *refusal;
  auto* const failed = std::get_if<Failed>(&written);
  if (failed != nullptr && failed->kind == ErrorKind::kBadTruncate) {
    failed->text += "; it is " + std::to_string(request.to.value) + ", and the log has positions " +
                    std::to_string(reader_.beginning().value) + " to " +
                    std::to_string(reader_.learned().value_or(Position{}).value);
  }
  return written;
}

std::optional<Failed> RequestHandler::refusal_of_truncation(Position to) const {
  const auto refuse = [](const std::string& why) {
    return Failed{.kind = ErrorKind::kBadTruncate, .text = "nothing written: " + why};
  };
  if (auto lost = refusal_of_lost(reader_.gaps(), to)) return lost;
  if (has_program_ && service_ == nullptr)
    return refuse("the state machine inside this member truncates the log itself");
  if (service_ != nullptr && to > service_->needs_from()) {
    return refuse("the service needs the positions from " +
                  std::to_string(service_->needs_from().value) +
                  " on, and truncates the log itself after each snapshot");
  }
  const Retention kept = retention();
  if (const Retention::Hold* const hold = kept.lowest_hold();
      hold != nullptr && reader_.gaps().skip(hold->from) < to) {
    return refuse("the reader " + hold->name + " holds the positions from " +
                  std::to_string(hold->from.value) +
                  " on; truncate less, or run `holdfast retention release " + hold->name + "`");
  }
  return std::nullopt;
}

RequestHandler::Answer RequestHandler::answer(const HandOverRequest& request, Instant deadline) {
  const NodeId self = node_.options().self;
  if (!node_.members().contains(request.to)) {
    return Failed{
        .kind = ErrorKind::kBadRequest,
        .text = "member " + std::to_string(int{request.to.value}) + " is not in this cluster",
        .cause = ErrorCause::kNoSuchSuccessor};
  }
  if (auto failed = leadership_.lead(deadline)) return std::move(*failed);
  if (request.to == self) {
    if (auto failed = confirm_list(reader_, deadline - node_.scheduler().now())) return *failed;
    if (auto failed = leadership_.lead(deadline)) return std::move(*failed);
    return HandedOver{self};
  }
  if (!node_.hand_over(request.to)) {
    return Failed{.kind = ErrorKind::kLostElection,
                  .text = "this member stopped coordinating before it could hand over"};
  }
  if (!leadership_.await_coordinator(deadline)) {
    return Failed{.kind = ErrorKind::kUnknown,
                  .text = "this member stepped down, but has not heard of a new coordinator yet"};
  }
  return HandedOver{*node_.coordinator()};
}

// --- members

// Returns the present member list.  A list written by `holdfast restore` has no addresses, so those
// of the log's initial members are filled in.  The next change of the members stores them.
MemberList RequestHandler::present_list() const {
  MemberList list = node_.members().describe();
  for (ListedMember& member : list.members) {
    const auto founder = std::ranges::find(host_.founders, member.id, &ListedMember::id);
    const bool is_founder = founder != host_.founders.end() && member.directory == DirectoryId{};
    if (is_founder && member.address.empty()) member = *founder;
  }
  return list;
}

std::vector<ListedMember> RequestHandler::present_members() const {
  const MemberList now = present_list();
  return now.version == 0 ? host_.founders : now.members;
}

ListOfMembers RequestHandler::members() const {
  const MemberList now = present_list();
  return {.version = now.members_version(),
          .members = listed_clients(present_members()),
          .goal = listed_clients(now.goal),
          .waits_for = node_.change_waits_for(),
          .founders = node_.options().membership.founders().members,
          .format = now.format};
}

RequestHandler::Answer RequestHandler::answer(const MembersRequest&, Instant) {
  return members();
}

RequestHandler::Answer RequestHandler::answer(const ChangeMembersRequest& request,
                                              const StartingRequest& starting) {
  const Instant deadline = starting.deadline;
  if (request.purpose == ChangeMembersRequest::Purpose::kMarkMoved) {
    const ListedClient& moved = *request.moved;
    if (auto refusal = refusal_in(node_.mark_moved(moved.id, moved.address, deadline)))
      return std::move(*refusal);
    return members();
  }
  if (auto failed = leadership_.lead(deadline)) return std::move(*failed);
  if (!node_.await_current_list(deadline).ok())
    return Failed{.kind = ErrorKind::kNotReady, .text = "the log is being migrated; retry"};
  if (progress_of(request, members()) != ChangeProgress::kAbsent ||
      !wanted_members(present_list(), request)) {
    if (auto failed = confirm_list(reader_, deadline - node_.scheduler().now())) return *failed;
    if (auto failed = leadership_.lead(deadline)) return std::move(*failed);
  }
  if (auto failed = refusal_by_list(node_.members().list(), starting.request))
    return std::move(*failed);
  const MemberList now = present_list();
  // The removal of an id that never was a member would look like part of any change under way,
  // because every goal lacks that id.  This test keeps a mistyped id from passing for a repeat.
  const auto was_member = [&](NodeId id) {
    return now.find(id) || now.known.of(id) != Incarnation{};
  };
  // A repeated request names an earlier version of the list, but never a later one.
  const bool may_be_repeat = request.version.value_or(0) <= now.members_version();
  if (progress_of(request, members()) == ChangeProgress::kUnderWay && may_be_repeat &&
      std::ranges::all_of(request.remove, was_member))
    return members();
  const bool finishes = request.purpose == ChangeMembersRequest::Purpose::kFinishUpgrade;
  // A repeated request to finish an upgrade has nothing to write, so it succeeds even while a
  // change of the members is under way.
  if (finishes && !now.goal.empty() && progress_of(request, members()) == ChangeProgress::kDone)
    return members();
  auto goal = wanted_members(now, request, node_.change_waits_for());
  if (!goal) return std::move(goal.error());
  const bool replaces =
      request.instead || request.purpose == ChangeMembersRequest::Purpose::kCancel;
  ChangeResult result = node_.change_members(std::move(*goal),
                                             now.version,
                                             deadline - node_.scheduler().now(),
                                             replaces ? OpenGoal::kReplaced : OpenGoal::kStays);
  if (result.ok() && finishes) result = raise_format(node_, request.format, deadline);
  if (auto refusal = refusal_in(result)) return std::move(*refusal);
  ListOfMembers after = members();
  const ChangeProgress progress = progress_of(request, after);
  // A coordinator that has stepped down cannot tell whether a quorum has the final member list.
  const bool coordinates = result.ok() || node_.coordinating();
  if (progress == ChangeProgress::kUnderWay || (progress == ChangeProgress::kDone && coordinates)) {
    return after;
  }
  if (coordinates && !finishes && after.version != now.members_version()) return overruled(after);
  return Failed{.kind = ErrorKind::kUnknown,
                .text =
                    "outcome unknown: the members may have changed, or may still change; see "
                    "`holdfast member list`: " +
                    std::string(failure_text(result.failure)),
                .cause = ErrorCause::kChangeOpen};
}

// --- machines without a vote

Branch RequestHandler::branch() const {
  const Listener& listener = node_.listener();
  const NodeOptions& options = node_.options();
  Branch branch{.member = options.self,
                .votes = node_.image().metadata().status == Status::kVoting,
                .age = node_.feeds().age(),
                .learned = reader_.learned(),
                .upstreams = listener.upstreams(),
                .places = static_cast<std::uint32_t>(options.feeds_max),
                .format_max = kNewestFormat};
  if (listener.listens()) {
    branch.is_listener = true;
    branch.upstream = listener.upstream();
    if (branch.upstream) branch.depth = static_cast<std::uint32_t>(listener.path().size() + 1);
    if (!branch.upstream) branch.waits_for = listener.refused_for();
  }
  for (const Feeds::Fed& fed : node_.feeds().fed())
    branch.listeners.push_back({fed.address, fed.client_address, fed.http_address});
  return branch;
}

RequestHandler::Answer RequestHandler::answer(const ListenersRequest&, Instant) {
  return branch();
}

RequestHandler::Answer RequestHandler::answer(const KickListenerRequest& request, Instant) {
  if (node_.kick_listener(request.address)) return branch();
  return Failed{.kind = ErrorKind::kBadRequest,
                .text = request.address + " does not learn from this machine",
                .cause = ErrorCause::kNotItsListener};
}

RequestHandler::Answer RequestHandler::answer(const ResetUpstreamsRequest& request, Instant) {
  if (!node_.listener().listens()) {
    return Failed{.kind = ErrorKind::kBadRequest,
                  .text = "this machine is a member; only those without a vote learn from others",
                  .cause = ErrorCause::kNotAListener};
  }
  for (const std::string& upstream : request.upstreams) {
    if (upstream == node_.options().address) {
      return Failed{.kind = ErrorKind::kBadRequest,
                    .text = upstream + " is this machine itself: name another one"};
    }
    const auto address = Address::parse(upstream);
    if (address) continue;
    return Failed{.kind = ErrorKind::kBadRequest, .text = upstream + ": " + address.error()};
  }
  node_.reset_upstreams(request.upstreams);
  return branch();
}

// --- reads

RequestHandler::Answer RequestHandler::answer(const ReadRequest& request, Instant) {
  if (reads_ >= limits_.reads_max) return too_many_reads();
  const Counted counted(reads_);
  const Position from = request.from.value_or(reader_.beginning());
  const auto end = reader_.learned();
  // A read without an end gets an empty page, and no error, if nothing is learned from `from` on.
  if (!request.to && (!end || from > *end)) {
    if (auto lost = refusal_of_lost(reader_.gaps(), from)) return std::move(*lost);
    // A machine that has just skipped to a truncation has learned nothing yet.  An empty page would
    // hide that entries from `from` on were removed.
    if (from < reader_.beginning()) return read(from, from);
    return Entries{};
  }
  return read(from, request.to ? *request.to : *end);
}

RequestHandler::Answer RequestHandler::read(Position from, Position to) {
  // A range that ends before it begins is passed on unchanged, so that the reader refuses it.
  const RestoreGaps& gaps = reader_.gaps();
  const auto more = std::min<std::uint64_t>(gaps.count(from, to), limits_.page_positions - 1);
  const Position last = std::min(to, gaps.advance(from, more));
  auto found = reader_.read_page(from, last, limits_.page_bytes);
  if (!found) {
    Failed failed = failed_read(found.error(), reader_.beginning());
    if (failed.kind == ErrorKind::kMissing && node_.image().is_passed(gaps.slot_of(from)))
      failed.text = passed_positions_text(node_);
    return failed;
  }
  Entries page;
  page.entries.reserve(found->entries.size());
  for (Entry& entry : found->entries)
    page.entries.push_back({entry.position,
                            std::move(entry.bytes),
                            entry.key,
                            entry.stamp.time_ms,
                            entry.stamp.is_unsure()});
  if (found->last < to) page.next = found->last.next();
  return page;
}

RequestHandler::Answer RequestHandler::answer(const CatchupRequest&, Instant deadline) {
  const auto upto = reader_.barrier(deadline - node_.scheduler().now());
  if (!upto) return failed_read(upto.error(), reader_.beginning());
  return CaughtUp{*upto};
}

RequestHandler::Answer RequestHandler::answer(const StatusRequest& request, Instant deadline) {
  if (auto failed = request.before_write ? leadership_.lead(deadline) : std::nullopt)
    return std::move(*failed);
  return status();
}

MemberStatus RequestHandler::status() const {
  const LogImage& image = node_.image();
  MemberStatus status{
      .member = node_.options().self,
      .status = image.metadata().status,
      .role = node_.coordinating() ? MemberRole::kCoordinator : MemberRole::kFollower,
      .begin = reader_.beginning(),
      .end = reader_.ending(),
      .learned = reader_.learned(),
      .coordinator = node_.coordinator(),
      .incarnation = image.metadata().incarnation,
      .connected = host_.connected(),
      .uptime = node_.scheduler().now() - started_,
      .waits_for = what_it_waits_for(node_),
      .disk = host_.disk ? host_.disk() : std::nullopt,
      .refuses_appends = node_.coordinating() && refuses_appends(host_.wanted_bytes()),
      .age = node_.feeds().age(),
      .out_of_touch = node_.feeds().is_out_of_touch(),
      .scrub_age = node_.scrub_age(),
      .founding = node_.members().founding(),
      .lost = image.lost().positions(),
      .gaps = reader_.gaps()};
  for (const NodeId id : node_.members().now().members) {
    const bool is_silent = node_.silence_of(id) > node_.options().election_timeout;
    if (node_.coordinating() && id != status.member && is_silent) status.unheard.push_back(id);
  }
  for (const Interval& run : image.learned_intervals())
    if (run.first > image.begin().position)
      status.learned_above += run.last.value - run.first.value + 1;
  if (service_ != nullptr) status.service = service_->status();
  if (service_ != nullptr && status.waits_for.empty()) status.waits_for = service_->trouble();
  if (host_.describe) host_.describe(status);
  return status;
}

// --- times and retention

Retention RequestHandler::retention() const {
  const MemberListPtr& list = node_.members().list();
  return list ? list->retention : Retention();
}

LearnedLog RequestHandler::learned_log() {
  return {.begin = reader_.beginning(),
          .end = reader_.first_missing(),
          .last = node_.image().last_stamp(),
          .read =
              [this](Position from, Position to) {
                return reader_.read_page(from, to, 1).map(&Log::Reader::Page::entries);
              },
          .filled = node_.image().filled().list(),
          .lost_bytes = &lost_bytes_,
          .gaps = reader_.gaps()};
}

RequestHandler::Answer RequestHandler::answer(const FindRequest& request, Instant) {
  if (reads_ >= limits_.reads_max) return too_many_reads();
  const Counted counted(reads_);
  const auto found =
      despite_truncation([&] { return find_since(learned_log(), request.since_ms); });
  if (!found) return failed_read(found.error(), reader_.beginning());
  return Found{*found};
}

RequestHandler::Answer RequestHandler::answer(const RetentionRequest& request,
                                              const StartingRequest& starting) {
  using Purpose = RetentionRequest::Purpose;
  // Running backups do not prevent truncation while the disk is nearly full, because appends matter
  // more.  The disk is checked now, because a recording for replay has its state only for the start
  // of the request.
  const auto pinned = [this, is_low = host_.wanted_bytes().has_value()] {
    return is_low ? std::nullopt : pins_.lowest(node_.scheduler().now());
  };
  if (auto failed = leadership_.lead(starting.deadline)) return std::move(*failed);
  if (request.purpose == Purpose::kPin) return pin(request.hold, starting.deadline);
  const bool carries_out = request.purpose == Purpose::kCarryOut;
  if (request.purpose == Purpose::kShow) {
    // A client's query first confirms with a quorum that the settings are current.
    // RetentionKeeper, which alone sets `now_ms`, skips that, because the truncation that may
    // follow needs a quorum.
    const Duration timeout = starting.deadline - node_.scheduler().now();
    if (auto failed = request.now_ms == 0 ? confirm_list(reader_, timeout) : std::nullopt)
      return std::move(*failed);
  } else if (!carries_out) {
    if (auto failed = change_retention(request, starting)) return std::move(*failed);
  }
  Retention kept = retention();
  Access access = node_.members().describe().access;
  if (request.purpose == Purpose::kShow) {
    if (auto refusal = apply(request, kept)) return std::move(*refusal);
  }
  if (carries_out && pinned()) kept.holds.push_back({"backup", *pinned()});
  const std::uint64_t now_ms = carries_out ? request.now_ms : starting.wall_ms;
  auto report = despite_truncation([&] { return plan_retention(learned_log(), kept, now_ms); });
  if (!report) {
    Failed failed = failed_read(report.error(), reader_.beginning());
    if (request.purpose == Purpose::kShow || carries_out) return failed;
    return Failed{.kind = ErrorKind::kUnknown,
                  .text = "the change is made, but its report failed; repeat it: " + failed.text};
  }
  report->access = std::move(access);
  if (!carries_out || !report->is_due) return std::move(*report);
  // The truncation is refused if the log's limit on age or size has changed while it was being
  // planned, because a raised limit may keep entries that the plan would delete.
  if (const Retention now = retention(); now.age_ms != kept.age_ms || now.bytes != kept.bytes) {
    return Failed{.kind = ErrorKind::kChangeRefused, .text = "the limits have just changed"};
  }
  // The truncation is refused while new settings are being written.  It would wait for them, and
  // then take effect although it was planned with the old ones.
  if (node_.is_changing_settings())
    return Failed{.kind = ErrorKind::kChangeRefused, .text = "the settings are just changing"};
  if (pinned() && *pinned() < report->keep_from)
    return Failed{.kind = ErrorKind::kChangeRefused, .text = "a backup has just begun"};
  // Readers' claims on positions (holds) are checked here first.  Otherwise the truncation would
  // wait for a read barrier, during which the limits on age and size could change again.
  if (auto refusal = refusal_of_truncation(report->keep_from)) return std::move(*refusal);
  Answer written = answer(TruncateRequest{report->keep_from}, starting);
  return std::holds_alternative<Failed>(written) ? written : std::move(*report);
}

std::optional<Position> RequestHandler::pinned() const {
  return host_.wanted_bytes() ? std::nullopt : pins_.lowest(node_.scheduler().now());
}

RequestHandler::Answer RequestHandler::pin(const Retention::Hold& wanted, Instant deadline) {
  if (!pins_.set(wanted, node_.scheduler().now())) {
    return Failed{.kind = ErrorKind::kBadRequest,
                  .text = "too many backups are running, or the name of this one is too long",
                  .cause = ErrorCause::kTooManyBackups};
  }
  // confirm_list() waits for any truncation that began before this backup protected its positions,
  // so that the reported beginning of the log is final.
  if (auto failed = confirm_list(reader_, deadline - node_.scheduler().now())) return *failed;
  return RetentionReport{.begin = reader_.beginning()};
}

std::optional<Failed> RequestHandler::change_retention(const RetentionRequest& request,
                                                       const StartingRequest& starting) {
  const Instant deadline = starting.deadline;
  const auto refuse = [](ErrorKind kind, std::string why, ErrorCause cause = ErrorCause::kNone) {
    return Failed{.kind = kind, .text = std::move(why), .cause = cause};
  };
  std::optional<Failed> refusal;
  const auto edit = [&](MemberList& list) {
    const std::size_t bytes_max =
        std::max({list.size(), node_.options().entry_bytes_max, kListBytesAlways});
    refusal = apply_settings(starting.request, starting.wall_ms, list);
    if (!refusal && list.size() > bytes_max)
      refusal = refuse(ErrorKind::kBadRequest,
                       "the settings would exceed entry_bytes_max; remove holds or names");
    return refusal ? refusal->text : "";
  };
  if (MemberList wanted = node_.members().describe();
      !edit(wanted).empty() || wanted == node_.members().describe()) {
    if (auto failed = confirm_list(reader_, deadline - node_.scheduler().now())) return failed;
  }
  const bool holds = request.purpose == RetentionRequest::Purpose::kHold;
  const auto too_late = [&](const char* rest) {
    Failed failed =
        failed_read({ReadError::Kind::kTruncated, request.hold.from}, reader_.beginning());
    failed.text += rest;
    return failed;
  };
  const auto is_left = [&] {
    return reader_.gaps().skip(request.hold.from) >= reader_.beginning() ||
           (service_ != nullptr && service_->keeps_events_from(request.hold.from));
  };
  if (auto lost = holds ? refusal_of_lost(reader_.gaps(), request.hold.from) : std::nullopt)
    return lost;
  if (holds && !is_left()) return too_late("; nothing was changed");
  const ChangeResult changed = node_.change_settings(edit, deadline);
  if (changed.failure == Failure::kBadMembers) return refusal;
  if (!changed.ok()) {
    const std::string why =
        changed.why.empty() ? std::string(failure_text(changed.failure)) : changed.why;
    // These failures occur before the new list is proposed, so nothing was changed.
    if (changed.failure == Failure::kNotElected || changed.failure == Failure::kBusy ||
        !changed.why.empty()) {
      return refuse(ErrorKind::kDeadline,
                    "nothing was changed; repeat it: " + why,
                    ErrorCause::kSettingsUnchanged);
    }
    return refuse(ErrorKind::kUnknown,
                  "the change is not confirmed; repeat it: " + why,
                  ErrorCause::kSettingsOpen);
  }
  if (!holds) return std::nullopt;
  // The new hold keeps positions from being truncated, but a truncation that began earlier may have
  // removed them.  The read barrier waits for any such truncation.
  if (const auto upto = reader_.barrier(deadline - node_.scheduler().now()); !upto) {
    return refuse(ErrorKind::kUnknown,
                  "the hold is not confirmed; repeat it: " + upto.error().text());
  }
  if (is_left()) return std::nullopt;
  return refuse(ErrorKind::kUnknown,
                too_late("; the hold is set, and keeps the rest").text,
                ErrorCause::kHoldTooLate);
}

}  // namespace holdfast::protocol_server
