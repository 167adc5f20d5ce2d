#include "protocol/server/dispatcher.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/client/health.h"
#include "protocol/link/hello.h"
#include "protocol/model/points.h"
#include "protocol/service/replicator.h"

namespace holdfast::protocol_server {
namespace {

std::string repair_progress_text(unsigned percent) {
  return "this machine repairs its directory, " + std::to_string(percent) + " %";
}

}  // namespace

std::uint64_t log_time_ahead_of(const Node& node, std::uint64_t wall_ms) {
  constexpr std::uint64_t kAheadMinMs = 10'000;
  const std::uint64_t log_ms = node.image().last_stamp().time_ms;
  return wall_ms != 0 && log_ms >= wall_ms + kAheadMinMs ? log_ms - wall_ms : 0;
}

Dispatcher::Dispatcher(Node& node, Loop& loop, Host host, Limits limits)
    : node_(node),
      loop_(loop),
      host_(std::move(host)),
      limits_(std::move(limits)),
      handler_(node, limits_.answers, handler_host()),
      reader_(node.log().reader().past_lost()),
      batcher_(loop, [this] { end_turn(); }),
      waiting_reads_(loop,
                     limits_.awaiting_max,
                     {.is_learned = [this](Position p) { return is_learned(p); },
                      .resume = [this](PendingRequest read) { enqueue(std::move(read)); },
                      .staleness = [this] { return staleness(); },
                      .check_interval = node.options().election_timeout}) {}

RequestHandler::Host Dispatcher::handler_host() {
  // Only members are counted.  A removed machine stays connected, so that it can be told of its
  // removal.
  const auto connected_members = [this] {
    const auto is_member = [this](const auto& link) {
      return node_.members().contains(link.first);
    };
    return static_cast<std::uint32_t>(std::ranges::count_if(host_.connected(), is_member));
  };
  return {.connected = connected_members,
          .wanted_bytes = [this] { return wanted_bytes(); },
          .disk =
              [this] {
                return limits_.disk == nullptr ? std::nullopt
                                               : std::optional(limits_.disk->status());
              },
          .founders = limits_.founders,
          .describe =
              [this](MemberStatus& status) {
                status.clock_ms = wall_ms();
                status.log_time_ahead_ms = log_time_ahead_of(node_, status.clock_ms);
                if (limits_.describe) limits_.describe(status);
                describe_repair(status);
              }};
}

std::optional<unsigned> Dispatcher::repair_percent() const {
  return limits_.repair_percent ? limits_.repair_percent() : std::nullopt;
}

// During a repair, and after one that could not save the vote, the node has the status EMPTY.  Its
// own explanation would then speak of a lost directory.
void Dispatcher::describe_repair(MemberStatus& status) const {
  status.repair_percent = repair_percent();
  if (status.repair_percent) {
    status.waits_for = repair_progress_text(*status.repair_percent);
    return;
  }
  if (!node_.image().metadata().is_rebuilt_empty() || node_.listener().listens()) return;
  const RecoveryReport& recovery = node_.recovery();
  using Wait = RecoveryReport::Wait;
  if (recovery.wait != Wait::kVoters && recovery.wait != Wait::kInitialise) return;
  status.waits_for = "damage has destroyed the record of its votes, and recovery needs " +
                     std::to_string(recovery.voters_needed) + " other voting members, but finds " +
                     std::to_string(recovery.voting) + "; it has kept its intact entries";
}

// Returns why the upgrade cannot be finished yet, such as a member that is down or runs the
// previous release, or "" if it can.
std::string Dispatcher::obstacle_to_finish() const {
  const auto connected = host_.connected();
  for (const NodeId id : node_.members().now().members) {
    if (id == node_.options().self) continue;
    const std::string name = "member " + std::to_string(int{id.value});
    if (!connected.contains(id)) {
      return name + " is not connected, and every member takes part in the finish: start it";
    }
    if (connected.at(id) < kWireVersion)
      return name + " runs release 0.4.0, which cannot read format 5: upgrade it first";
  }
  return "";
}

std::optional<std::uint64_t> Dispatcher::wanted_bytes() const {
  return limits_.disk == nullptr ? std::nullopt : limits_.disk->wanted_bytes();
}

std::optional<Failed> Dispatcher::staleness() const {
  if (!node_.feeds().is_out_of_touch()) return std::nullopt;
  return Failed{.kind = ErrorKind::kNotReady,
                .text = "this machine is " +
                        protocol_client::out_of_touch_text(node_.feeds().age()) +
                        "; go on at the same position at another machine",
                .cause = ErrorCause::kOutOfTouch};
}

// These refusals depend on the connections to other members.  RequestHandler must not decide them,
// because it can be replayed from a recording of its inputs, which lacks the connections.
std::optional<Failed> Dispatcher::refusal_of(const Request& request) const {
  if (!node_.is_ready()) {
    if (const auto percent = repair_percent()) {
      return Failed{.kind = ErrorKind::kNotReady,
                    .text = repair_progress_text(*percent) + "; retry",
                    .cause = ErrorCause::kRepairsDirectory};
    }
    return Failed{
        .kind = ErrorKind::kNotReady,
        .text = node_.is_open() ? "this member is starting, and waits for the others; retry"
                                : "this member is still opening its directory; retry",
        .cause = node_.is_open() ? ErrorCause::kWaitsForOthers : ErrorCause::kOpensDirectory};
  }
  if (request.polls) return staleness();
  // The client has an answer from a state that a restore has lost.  Its watch would wait for the
  // next command, and then go on as if nothing had happened.
  if (const auto* const watch = std::get_if<WatchRequest>(&request.body)) {
    if (const auto gap = node_.members().gaps().around(watch->position)) {
      return Failed{.kind = ErrorKind::kTruncated,
                    .text = lost_position_text(watch->position, *gap) + "; query again",
                    .position = watch->position,
                    .gap = gap};
    }
  }
  if (!node_.coordinating()) return std::nullopt;
  const auto* const change = std::get_if<ChangeMembersRequest>(&request.body);
  if (change != nullptr && change->format > std::max(kFormat4, node_.members().describe().format)) {
    std::string why = obstacle_to_finish();
    if (!why.empty()) return Failed{.kind = ErrorKind::kChangeRefused, .text = std::move(why)};
  }
  const auto* const hand_over = std::get_if<HandOverRequest>(&request.body);
  const NodeOptions& options = node_.options();
  if (hand_over == nullptr || hand_over->to == options.self ||
      options.elections != Elections::kByElector || !node_.members().contains(hand_over->to)) {
    return std::nullopt;
  }
  if (host_.connected().contains(hand_over->to) && node_.hears(hand_over->to)) return std::nullopt;
  // The error is a temporary one, so that clients retry: the successor may be about to start.
  return Failed{
      .kind = ErrorKind::kNotVoting,
      .text = "member " + std::to_string(int{hand_over->to.value}) +
              " cannot take over: it is down, cut off or does not vote; name another member",
      .coordinator = options.self,
      .cause = ErrorCause::kSuccessorAbsent};
}

void Dispatcher::handle(Request request, Reply reply) {
  if (auto refusal = refusal_of(request)) return reply({request.id, std::move(*refusal)});
  if (waiting_reads_.must_wait(request))
    return waiting_reads_.add({std::move(request), std::move(reply)});
  if (waiting_queries_ && std::holds_alternative<WatchRequest>(request.body))
    return waiting_queries_->add({std::move(request), std::move(reply)});
  if (waiting_changes_ && std::holds_alternative<ChangesRequest>(request.body))
    return waiting_changes_->add({std::move(request), std::move(reply)});
  enqueue({std::move(request), std::move(reply)});
}

void Dispatcher::enqueue(PendingRequest pending) {
  if (requests_.is_full()) {
    node_.ports().tracer.reach(Point::kRequestsFull);
    return pending.reply({pending.request.id,
                          Failed{.kind = ErrorKind::kOverloaded,
                                 .text = "too many requests in progress on this member; retry",
                                 .cause = ErrorCause::kTooManyRequests}});
  }
  requests_.add(1);
  if (entries_in(pending.request) > 0) {
    batcher_.add(std::move(pending));
  } else {
    queued_.push_back(std::move(pending));
  }
  set_turn();
}

void Dispatcher::on_term() {
  handler_.on_term();
  on_time();
}

void Dispatcher::on_time() {
  if (!batcher_.empty()) set_turn();
}

std::optional<EntryTime> Dispatcher::entry_time() const {
  return time_source_ ? time_source_() : EntryTime{wall_ms()};
}

void Dispatcher::serve(Replicator& service,
                       Journal& journal,
                       std::function<void(NodeId, const std::string&)> send_report) {
  HOLDFAST_REQUIRE(!waiting_queries_);
  handler_.leave_log_to(&service);
  const auto time = [this]() -> std::optional<EntryTime> {
    if (handler_.refuses_appends(wanted_bytes())) return std::nullopt;
    return entry_time();
  };
  const auto room = [disk = limits_.disk] {
    constexpr std::int64_t kAny = std::numeric_limits<std::int64_t>::max();
    // A gauge that cannot measure the disk shows 0 free bytes without being low.  Snapshots are not
    // limited then.
    if (disk == nullptr || (disk->free_bytes() == 0 && !disk->is_low())) return kAny;
    return static_cast<std::int64_t>(std::min<std::uint64_t>(disk->free_bytes(), kAny)) -
           static_cast<std::int64_t>(disk->wanted_bytes().value_or(disk->reserve()));
  };
  const auto ask = [this, &service](std::vector<RoundQuestion> questions, const auto& done) {
    const auto round = [&service, questions = std::move(questions), done]() mutable {
      done(service.ask_round(std::move(questions)));
    };
    host_.step([&] { node_.act([&] { node_.scheduler().spawn(round); }); });
  };
  const auto refusal = [this, &service] {
    return staleness() ? staleness() : service.refusal_of_waiting();
  };
  waiting_queries_.emplace(loop_, WaitingQueries::Host{ask, refusal});
  const auto read = [&service](Position from) { return service.changes(from); };
  waiting_changes_.emplace(loop_, WaitingChanges::Host{read, refusal});
  const auto changed = [this] {
    waiting_queries_->on_changed();
    waiting_changes_->on_changed();
  };
  service.surround({.time = time,
                    .pinned = [this] { return handler_.pinned(); },
                    .journal = &journal,
                    .room = room,
                    .send_report = std::move(send_report),
                    .changed = changed});
}

void Dispatcher::set_turn() {
  if (std::exchange(turn_set_, true)) return;
  loop_.defer([this, self = std::weak_ptr<Dispatcher*>(self_), token = turns_.token()] {
    if (!self.expired()) end_turn();
  });
}

void Dispatcher::end_turn() {
  turn_set_ = false;
  std::vector<PendingRequest> all = std::exchange(queued_, {});
  const std::optional<EntryTime> time = entry_time();
  waits_for_time_ = !time && node_.coordinating();
  if (!waits_for_time_) {
    std::vector<PendingRequest> appends = batcher_.take_batch();
    std::ranges::move(appends, std::back_inserter(all));
  }
  if (!all.empty()) begin_all(std::move(all), time);
}

bool Dispatcher::is_learned(Position p) const {
  // A position that a restore has lost is never learned, so a read must not wait for it.
  return reader_.gaps().skip(p) < reader_.first_missing() || reader_.gaps().around_start(p);
}

void Dispatcher::begin_all(std::vector<PendingRequest> all, std::optional<EntryTime> time) {
  HOLDFAST_CHECK(!node_.scheduler().in_fiber());
  HOLDFAST_CHECK(all.size() <= requests(), all.size(), requests());
  std::vector<StartingRequest> starting;
  const std::uint64_t now_ms = time && !time->is_unsure ? time->ms : wall_ms();
  const EntryTime of_entry = time.value_or(EntryTime{StartingRequest::kTimeUnknown});
  for (PendingRequest& one : all) {
    const std::size_t entries = entries_in(one.request);
    const bool append = entries > 0;
    starting.push_back({.request = std::move(one.request),
                        .deadline = {},
                        // This callback never runs if the request's fiber is cancelled.  That does
                        // no harm, because it happens only when the member stops.
                        .reply =
                            [this, entries, reply = std::move(one.reply), token = started_.token()](
                                Response response) {
                              requests_.remove(1);
                              batcher_.on_answered(entries);
                              reply(std::move(response));
                            },
                        .wall_ms = append ? of_entry.ms : now_ms,
                        .is_time_unsure = append && of_entry.is_unsure});
  }
  // The three calls nest: Host::step reads the machine's clock for this event, Host::record saves
  // the requests for a later replay, and Node::act() runs their fibers.
  const auto begin = [&] { node_.act([&] { handler_.begin(std::move(starting)); }); };
  host_.step([&] {
    for (StartingRequest& one : starting) {
      const Duration patience = one.request.patience;
      one.deadline = node_.scheduler().now() + (patience - patience / kTimeoutParts);
    }
    if (!host_.record) return begin();
    host_.record(starting, wanted_bytes(), begin);
  });
}

void Dispatcher::check_state() const {
  const std::size_t waiting = queued_.size() + batcher_.size();
  HOLDFAST_CHECK(waiting <= requests() && requests() <= waiting + started_.count(),
                 requests(),
                 waiting,
                 started_.count());
  HOLDFAST_CHECK(requests() > waiting || batcher_.in_progress() == 0, batcher_.in_progress());
  HOLDFAST_CHECK(!turn_set_ || turns_.count() > 0);
  HOLDFAST_CHECK(queued_.empty() || turn_set_, queued_.size());
  HOLDFAST_CHECK(batcher_.empty() || turn_set_ || waits_for_time_ || batcher_.is_timer_set());
  HOLDFAST_CHECK(handler_.reads() <= started_.count(), handler_.reads());
  batcher_.check_state();
  waiting_reads_.check_state();
  if (waiting_queries_) waiting_queries_->check_state();
  if (waiting_changes_) waiting_changes_->check_state();
}

}  // namespace holdfast::protocol_server
