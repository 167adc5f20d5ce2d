#include "scenarios/cluster/link_watch.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "protocol/env/hash.h"

#include "sim/network/streams.h"

#include "properties/liveness/links.h"
#include "scenarios/cluster/client_events.h"

namespace holdfast::scenarios {
namespace {

constexpr Duration kLookInterval = Duration::milliseconds(50);
// Members that start find each other and elect within this time and kAppendTrips round trips.
constexpr Duration kStartTime = Duration::seconds(5);
// The round trips allowed for an append.  It may have to open connections, follow a redirect, and
// wait for the links' windows to grow.
constexpr std::int64_t kAppendTrips = 22;
constexpr Duration kAppendTime = Duration::seconds(1);
// An entry crosses up to this many links in turn: from a client, to the coordinator, to a member,
// and to a listener.
constexpr std::int64_t kHops = 4;
// After a fault an entry in flight may cross a link this many more times: in a repeat, a promise, a
// write, a notice that it is chosen, and a fetch.
constexpr std::uint64_t kCopiesAfterFault = 5;
// The time allowed for a failover, in half round trips.  Noticing the failure takes half a round
// trip.  Six steps take a whole one each: the canvass, the promise, the fetch, the two phases of a
// fill, and the election's last phase.  One more round trip allows for a tie between candidates.
constexpr std::int64_t kFailoverHalfTrips = 15;
constexpr Duration kFailoverTime = Duration::milliseconds(200);
// The round trips allowed for deciding a full window of undecided positions after a fault, which
// takes several rounds of fills.
constexpr std::int64_t kFullWindowTrips = 40;
// These are the bytes of a small append with its replies, and those of an idle second.
constexpr std::uint64_t kCallBytes = 1 << 10;
constexpr std::uint64_t kIdleBytes = 8 << 10;
// These are the bytes that one client exchanges in a second without large entries: the prober with
// its append and its status requests, or a reader with its polls.
constexpr std::uint64_t kClientIdleBytes = 4 << 10;
// The round trips allowed for a backup besides its entries.  It connects, and asks for the members,
// the settings and the end of the log.
constexpr std::int64_t kBackupTrips = 60;
// The size on the wire of each entry of a burst.
constexpr std::uint64_t kBurstEntryBytes = 32;
constexpr std::size_t kLargeFrameBytes = 256 << 10;

std::string text_of(Duration time) {
  return std::to_string(time.ns() / 1'000'000) + " ms";
}

}  // namespace

LinkWatch::LinkWatch(Host host)
    : host_(std::move(host)),
      network_(host_.world.options().network),
      trip_(sim::round_trip_of(network_)),
      disturbed_until_(Instant() + kStartTime) {
  host_.world.at(Instant() + kLookInterval, [this] { look(); });
}

bool LinkWatch::is_over() const {
  return has_objected_ || now() >= Instant() + host_.world.options().length;
}

Duration LinkWatch::time_for(std::uint64_t bytes) const {
  return sim::time_to_carry(network_, bytes);
}

void LinkWatch::object(const properties::PropertyInfo& property,
                       NodeId id,
                       std::string text,
                       properties::CheckSite where) {
  if (is_over()) return;
  has_objected_ = true;
  host_.judges.object(property, id, std::move(text), where);
}

void LinkWatch::on_operation(const Operation& operation) {
  const std::uint64_t arg = operation.arg;
  if (operation.kind == OperationKind::kBurst) add_load(arg * kBurstEntryBytes);
  if (operation.kind == OperationKind::kAppendLarge ||
      operation.kind == OperationKind::kCallLarge) {
    add_load(arg << 10);
    largest_entry_ = std::max(largest_entry_, arg << 10);
  }
  if (operation.kind == OperationKind::kCallLarge) client_load_ += arg << 10;
  if (operation.kind == OperationKind::kTail) {
    readers_ += arg;
    load_before_readers_ = load_;
  }
  if (operation.kind == OperationKind::kBackup) {
    ++backups_;
    // Other clients share the link on which the backup arrives, so their calls get more time too.
    busy_until_ = std::max(busy_until_, now()) + time_for(load_ * 13 / 10);
    backup_due_ = due_after(now()) + trip_ * kBackupTrips;
  }
}

void LinkWatch::add_load(std::uint64_t bytes) {
  load_ += bytes;
  recent_load_ += bytes;
  // All readers might read from the same machine, so its link may have to carry the entry once for
  // each of them.
  const std::int64_t hops = kHops + static_cast<std::int64_t>(readers_);
  busy_until_ = std::max(busy_until_, now()) + time_for(bytes) * hops;
  if (now() < disturbed_until_) excused_bytes_ += bytes * kCopiesAfterFault;
}

// Allows for a fault that holds appends up for `time`, and for the entries that it has hit.
void LinkWatch::disturb(Duration time) {
  excused_bytes_ += recent_load_ * kCopiesAfterFault;
  disturbed_until_ = std::max(disturbed_until_, now() + time) +
                     time_for(recent_load_ * kCopiesAfterFault) +
                     (recent_load_ == 0 ? Duration() : trip_ * kFullWindowTrips);
}

void LinkWatch::on_event(const sim::TraceEvent& event) {
  if (event.node.value > members_in(host_.world.options(), host_.options)) on_client_event(event);
  if (event.kind == EventKind::kAppendCalled) {
    ++calls_;
    open_calls_[*event.words.begin()] = {event.node, event.at};
  } else if (event.kind == EventKind::kAppendReturned) {
    const std::span words(event.words);
    open_calls_.erase(words[0]);
    if (readers_ > 0 && load_ > load_before_readers_ && words[1] == word(Outcome::kOk))
      awaited_.push_back({event.at, words[2]});
  } else if (event.kind == EventKind::kListening && largest_entry_ != 0) {
    // The listener has picked a new upstream.  The extra bytes that this costs are excused only if
    // a link has become slow during the run.
    if (network_.bandwidth_from != Duration() && now() >= Instant() + network_.bandwidth_from)
      has_changed_upstream_ = has_changed_upstream_ | sim::NodeSet::of(event.node);
  } else if (event.kind == EventKind::kCanvassing && failover_) {
    canvasses_[event.node] = event.at;
  } else if (event.kind == EventKind::kCanvassed) {
    check_canvass(event.node);
  } else if (event.kind == EventKind::kElectionLost && network_.bandwidth_node == 0 &&
             static_cast<Failure>(event.words.begin()[1]) == Failure::kDeadline) {
    // Unless one member has a slower link, no candidate lacks chosen entries, so no election has a
    // reason to miss its deadline.
    object(properties::kTimely, event.node, "an election is given up although its links work");
  } else if (event.kind == EventKind::kElected) {
    check_failover();
    failover_.reset();
    coordinator_ = event.node;
  }
}

void LinkWatch::on_client_event(const sim::TraceEvent& event) {
  const std::span words(event.words);
  if (event.kind == EventKind::kReadReturned) {
    for (std::uint64_t position = words[2]; position <= words[3]; ++position)
      ++reads_[position];
  } else if (event.kind == EventKind::kAnswered && std::exchange(backup_due_, std::nullopt) &&
             words[1] != word(Outcome::kOk)) {
    object(properties::kTimely, event.node, "a backup fails with " + std::string(event.bytes));
  }
}

void LinkWatch::on_point(NodeId id, Point point) {
  if (point == Point::kDisconnected) large_frames_.clear();
  // A survivor has noticed the failure only if its connection ends within a round trip.  One that
  // ends later, when the lost coordinator is back, does not count.
  if (failover_ && point == Point::kDisconnected && now() - failover_->since <= trip_)
    failover_->noticed = failover_->noticed | sim::NodeSet::of(id);
}

void LinkWatch::on_life(const sim::LifeNote& note) {
  heartbeats_.clear();
  large_frames_.clear();
  if (note.moment == sim::LifeMoment::kWiped)
    received_before_wipe_[note.node] = received_by(note.node);
  if (note.moment != sim::LifeMoment::kKilled && note.moment != sim::LifeMoment::kPowerLost) return;
  std::erase_if(open_calls_, [&](const auto& call) { return call.second.at == note.node; });
  const bool was_coordinator = coordinator_ == note.node;
  // A client may have to wait for a timeout before it gives up on the lost machine and asks
  // another, so calls get more time.
  disturb(kStartTime + trip_ * kAppendTrips);
  if (!was_coordinator) return;
  coordinator_.reset();
  const Duration more = time_for(recent_load_ * kCopiesAfterFault) + trip_ * kFullWindowTrips;
  failover_ = {.since = now(), .more = recent_load_ == 0 ? Duration() : more + kAppendTime};
}

void LinkWatch::on_fault(const sim::FaultNote& note) {
  if (note.fault.kind != sim::FaultKind::kDiskStall || note.moment != sim::FaultMoment::kBegan)
    return;
  // Disks that stall together count as one fault.
  if (std::exchange(stalled_at_, now()) != now()) disturb(note.fault.duration);
}

void LinkWatch::on_sent(NodeId from, NodeId to, const Frame& frame, FrameLabel label) {
  static const std::uint8_t kHeartbeat = label_of(Heartbeat{}).kind;
  static const std::uint8_t kPromise = label_of(PromiseRequest{}).kind;
  static const std::uint8_t kWrite = label_of(WriteRequest{}).kind;
  if (label.kind == kHeartbeat) heartbeats_.try_emplace({to, hash_bytes(*frame)}, now());
  if (frame->size() >= kLargeFrameBytes && !large_frames_.emplace(to, hash_bytes(*frame)).second) {
    object(properties::kTraffic,
           from,
           "a frame of " + std::to_string(frame->size()) +
               " bytes is sent again while its first copy is on its way");
  }
  if (label.kind == kPromise) {
    const auto [sent, is_first] = requests_.try_emplace({to, hash_bytes(*frame)}, now());
    const Duration after = now() - std::exchange(sent->second, now());
    if (!is_first && after < network_.delay_base * 2) {
      object(properties::kTraffic,
             from,
             "a request is repeated after " + text_of(after) + ", before a reply can arrive");
    }
  }
  if (label.kind != kWrite || coordinator_ != from) return;
  Writes& writes = writes_[to];
  if (writes.at != now()) writes = {.at = now()};
  writes.bytes += frame->size();
  constexpr std::size_t kFewFrames = 16;
  if (++writes.frames > kFewFrames + writes.bytes / (4 << 10)) {
    object(properties::kTraffic,
           from,
           std::to_string(writes.bytes) + " bytes of writes are sent at once in " +
               std::to_string(writes.frames) + " frames, and not as runs");
  }
}

// Returns the time allowed for an urgent frame, such as a heartbeat.  It may have to wait behind a
// window of its own link, and behind the queued bytes of another connection.
Duration LinkWatch::urgent_time() const {
  return trip_ * 4 + Duration::milliseconds(300) + time_for(sim::Streams::kQueuedBytes * 2);
}

// Checks that heartbeats arrive in time.  Runs in which a link suddenly becomes slow are left out,
// because that link still has the large window from when it was fast.
void LinkWatch::on_delivered(NodeId to, const Frame& frame) {
  if (frame->size() >= kLargeFrameBytes) large_frames_.erase({to, hash_bytes(*frame)});
  if (frame->size() > 1 << 10 || network_.bandwidth_from != Duration()) return;
  const auto sent = heartbeats_.extract({to, hash_bytes(*frame)});
  if (sent.empty()) return;
  const Duration allowed = urgent_time();
  if (const Duration taken = now() - sent.mapped(); taken > allowed) {
    object(properties::kTimely,
           to,
           "a heartbeat has taken " + text_of(taken) + "; the link explains " + text_of(allowed));
  }
}

void LinkWatch::look() {
  if (is_over()) return;
  check_appends();
  check_readers();
  check_client_bytes();
  check_failover();
  for_each_node(sim::NodeSet::first(members_in(host_.world.options(), host_.options)),
                [&](NodeId id) {
                  check_bytes(id);
                  check_window(id);
                });
  if (now() > std::max(busy_until_, disturbed_until_) + trip_ * kAppendTrips + kAppendTime)
    recent_load_ = 0;
  host_.world.at(now() + kLookInterval, [this] { look(); });
}

// Returns the time by which a request must have ended that was made at `since`.
Instant LinkWatch::due_after(Instant since) const {
  return std::max({since, busy_until_, disturbed_until_}) + trip_ * kAppendTrips + kAppendTime +
         time_for(sim::Streams::kQueuedBytes);
}

void LinkWatch::check_appends() {
  if (open_calls_.empty()) return;
  const Call& oldest = open_calls_.begin()->second;
  if (now() <= due_after(oldest.since)) return;
  object(properties::kTimely,
         oldest.at,
         "an append has no result after " + text_of(now() - oldest.since) +
             ", although the links have had time for all entries");
}

void LinkWatch::check_readers() {
  if (backup_due_ && now() > *backup_due_)
    object(properties::kTimely,
           NodeId{},
           "a backup is not complete, although the links have had time for it");
  while (!awaited_.empty() && reads_[awaited_.front().position] >= readers_)
    awaited_.pop_front();
  if (awaited_.empty() || now() <= due_after(awaited_.front().since)) return;
  object(properties::kTimely,
         NodeId{},
         "a reader lacks position " + std::to_string(awaited_.front().position) + " after " +
             text_of(now() - awaited_.front().since) +
             ", although the links have had time for all entries");
}

// Checks the traffic of the clients.  A writer should send each of its entries once, and each
// reader and each backup should get each entry once.
void LinkWatch::check_client_bytes() {
  const int machines = members_in(host_.world.options(), host_.options);
  const NodeId clients = sim::node_at(static_cast<unsigned>(machines));
  std::uint64_t sent = 0;
  std::uint64_t received = 0;
  for_each_node(sim::NodeSet::first(machines), [&](NodeId id) {
    sent += host_.world.bytes_sent(clients, id);
    received += host_.world.bytes_sent(id, clients);
  });
  const auto seconds = static_cast<std::uint64_t>(now().ns() / 1'000'000'000 + 1);
  const std::uint64_t idle = seconds * kClientIdleBytes * (1 + readers_);
  const std::uint64_t wanted = load_ * (readers_ + backups_);
  // A thirtieth of the bytes in one direction covers their acknowledgements in the other.
  if (sent > client_load_ * 13 / 10 + std::min(excused_bytes_, client_load_ * kCopiesAfterFault) +
                 wanted / 30 + idle) {
    object(properties::kTraffic,
           clients,
           "the clients have sent " + std::to_string(sent) + " bytes for " +
               std::to_string(client_load_) + " bytes of entries");
  }
  if (received > wanted * 13 / 10 + excused_bytes_ * readers_ + client_load_ / 30 + idle) {
    object(properties::kTraffic,
           clients,
           "the clients have received " + std::to_string(received) + " bytes for " +
               std::to_string(wanted) + " bytes of entries");
  }
}

// Checks that a new coordinator is elected in time.  A survivor that has not seen its connection
// end gets more time, because it waits for the election timeout, and then for a pause of up to the
// same length.
void LinkWatch::check_failover() {
  if (!failover_) return;
  const ClusterOptions& options = host_.options;
  const Duration unnoticed = (options.election_timeout + options.heartbeat_interval) * 2;
  const Duration allowed = kFailoverTime + trip_ * kFailoverHalfTrips / 2 + failover_->more +
                           time_for(4 << 10) +
                           (failover_->noticed.size() == 2 ? Duration() : unnoticed);
  if (now() - failover_->since <= allowed) return;
  object(properties::kTimely,
         NodeId{},
         "no coordinator is elected " + text_of(now() - failover_->since) +
             " after a kill; round trips of " + text_of(trip_) + " explain " + text_of(allowed));
}

// Checks that a canvass during a failover ends quickly.  The other survivor answers at once, and
// the candidate must not wait for the lost coordinator's answer.
void LinkWatch::check_canvass(NodeId id) {
  const auto began = canvasses_.extract(id);
  if (began.empty()) return;
  const Duration allowed = recent_load_ == 0 ? trip_ + kFailoverTime : urgent_time() * 2;
  if (const Duration taken = now() - began.mapped(); taken > allowed) {
    object(properties::kTimely,
           id,
           "a canvass has taken " + text_of(taken) + "; the link explains " + text_of(allowed));
  }
}

std::uint64_t LinkWatch::received_by(NodeId id) const {
  std::uint64_t received = 0;
  for_each_node(sim::NodeSet::first(members_in(host_.world.options(), host_.options)),
                [&](NodeId from) { received += host_.world.bytes_sent(from, id); });
  return received;
}

// Checks that a machine receives each entry only about once.  The count starts again when it loses
// its disk.
void LinkWatch::check_bytes(NodeId id) {
  const std::uint64_t received = received_by(id) - received_before_wipe_[id];
  // The handshakes and questions of a start count as kStartTime of idle traffic.
  const auto seconds = static_cast<std::uint64_t>((now() + kStartTime).ns() / 1'000'000'000);
  // If a listener's new upstream has fewer entries than the listener, it sends its own last entry
  // so that the two logs can be compared.  That allows for one more entry.
  const std::uint64_t compared = has_changed_upstream_.contains(id) ? largest_entry_ : 0;
  if (received <=
      (load_ + compared) * 13 / 10 + excused_bytes_ + calls_ * kCallBytes + seconds * kIdleBytes)
    return;
  object(properties::kTraffic,
         id,
         "the other machines have sent this one " + std::to_string(received) + " bytes for " +
             std::to_string(load_) + " bytes of entries");
}

// The coordinator may have four windows of a link in flight, and each holds what the link carries
// in two round trips or a little more.  The factor is doubled for the errors of measurement.
void LinkWatch::check_window(NodeId id) {
  const Node* const node = host_.node(id);
  if (node == nullptr || network_.bandwidth_from != Duration() || network_.bandwidth_node != 0)
    return;
  const std::size_t fixed = Links::kWindowBytesMin + host_.options.entry_bytes_max;
  if (node->window_bytes() <= fixed) return;
  const Duration time = time_for(node->window_bytes() - fixed);
  if (time <= (trip_ * 2 + Duration::milliseconds(300)) * 8) return;
  object(properties::kTraffic,
         id,
         "the coordinator has " + std::to_string(node->window_bytes()) +
             " bytes in flight, which the link carries in " +
             text_of(time_for(node->window_bytes())));
}

}  // namespace holdfast::scenarios
