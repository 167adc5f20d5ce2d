#include "properties/rules/link_bounds.h"

#include <algorithm>

#include "protocol/env/hash.h"

#include "protocol/model/events.h"

#include "properties/liveness/links.h"

namespace holdfast::properties {
namespace {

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

bool has_succeeded(const Event& result) {
  return result.word(1) == static_cast<std::uint64_t>(Outcome::kOk);
}

std::string in_milliseconds(Duration time) {
  return std::to_string(time.ns() / 1'000'000) + " ms";
}

}  // namespace

LinkBounds::LinkBounds(JudgeSet& judges, SimulatedLinks links)
    : judges_(judges),
      links_(std::move(links)),
      disturbed_until_(Instant() + kStartTime) {}

bool LinkBounds::is_over() const {
  return has_ended_ || now() >= links_.end;
}

Duration LinkBounds::time_for(std::uint64_t bytes) const {
  return links_.time_for(bytes);
}

void LinkBounds::object(const PropertyInfo& property,
                        NodeId id,
                        std::string text,
                        CheckSite where) {
  if (is_over()) return;
  has_ended_ = true;
  judges_.object(property, id, std::move(text), where);
}

void LinkBounds::on_burst(std::uint64_t entries) {
  add_load(entries * kBurstEntryBytes);
}

void LinkBounds::on_large_append(std::uint64_t bytes) {
  add_load(bytes);
  largest_entry_ = std::max(largest_entry_, bytes);
}

void LinkBounds::on_large_call(std::uint64_t bytes) {
  on_large_append(bytes);
  client_load_ += bytes;
}

void LinkBounds::on_new_readers(std::uint64_t count) {
  readers_ += count;
  load_before_readers_ = load_;
}

void LinkBounds::on_backup() {
  ++backups_;
  // Other clients share the link on which the backup arrives, so their calls get more time too.
  busy_until_ = std::max(busy_until_, now()) + time_for(load_ * 13 / 10);
  backup_due_ = due_after(now()) + links_.trip * kBackupTrips;
}

void LinkBounds::add_load(std::uint64_t bytes) {
  load_ += bytes;
  recent_load_ += bytes;
  // All readers might read from the same machine, so its link may have to carry the entry once for
  // each of them.
  const std::int64_t hops = kHops + static_cast<std::int64_t>(readers_);
  busy_until_ = std::max(busy_until_, now()) + time_for(bytes) * hops;
  if (now() < disturbed_until_) excused_bytes_ += bytes * kCopiesAfterFault;
}

// Allows for a fault that holds appends up for `time`, and for the entries that it has hit.
void LinkBounds::disturb(Duration time) {
  excused_bytes_ += recent_load_ * kCopiesAfterFault;
  disturbed_until_ = std::max(disturbed_until_, now() + time) +
                     time_for(recent_load_ * kCopiesAfterFault) +
                     (recent_load_ == 0 ? Duration() : links_.trip * kFullWindowTrips);
}

void LinkBounds::on_event(const Event& event) {
  const Instant at = Instant() + Duration::nanoseconds(event.time_ns);
  if (event.node == links_.clients) on_client_event(event);
  if (event.kind == EventKind::kAppendCalled) {
    ++calls_;
    open_calls_[event.word(0)] = {event.node, at};
  } else if (event.kind == EventKind::kAppendReturned) {
    open_calls_.erase(event.word(0));
    if (readers_ > 0 && load_ > load_before_readers_ && has_succeeded(event))
      awaited_.push_back({at, event.word(2)});
  } else if (event.kind == EventKind::kListening && largest_entry_ != 0) {
    // The listener has picked a new upstream.  The extra bytes that this costs are excused only if
    // a link has become slow during the run.
    if (links_.slow_from != Duration() && now() >= Instant() + links_.slow_from)
      has_changed_upstream_.insert(event.node);
  } else if (event.kind == EventKind::kCanvassing && failover_) {
    canvasses_[event.node] = at;
  } else if (event.kind == EventKind::kCanvassed) {
    check_canvass(event.node);
  } else if (event.kind == EventKind::kElected) {
    check_failover();
    failover_.reset();
    coordinator_ = event.node;
  }
}

// Unless one member has a slower link, no candidate lacks chosen entries, so no election has a
// reason to miss its deadline.
void LinkBounds::on_election_timed_out(NodeId id) {
  if (!links_.is_one_machine_slow)
    object(kTimely, id, "an election is given up although its links work");
}

void LinkBounds::on_client_event(const Event& event) {
  if (event.kind == EventKind::kReadReturned) {
    for (std::uint64_t position = event.word(2); position <= event.word(3); ++position)
      ++reads_[position];
  } else if (event.kind == EventKind::kAnswered && std::exchange(backup_due_, std::nullopt) &&
             !has_succeeded(event)) {
    object(kTimely, event.node, "a backup fails with " + std::string(event.bytes));
  }
}

void LinkBounds::on_disconnected(NodeId id) {
  large_frames_.clear();
  // A survivor has noticed the failure only if its connection ends within a round trip.  One that
  // ends later, when the lost coordinator is back, does not count.
  if (failover_ && now() - failover_->since <= links_.trip) failover_->noticed.insert(id);
}

void LinkBounds::forget_frames() {
  heartbeats_.clear();
  large_frames_.clear();
}

void LinkBounds::on_wiped(NodeId id) {
  received_before_wipe_[id] = received_by(id);
}

void LinkBounds::on_killed(NodeId id) {
  std::erase_if(open_calls_, [&](const auto& call) { return call.second.at == id; });
  const bool was_coordinator = coordinator_ == id;
  // A client may have to wait for a timeout before it gives up on the lost machine and asks
  // another, so calls get more time.
  disturb(kStartTime + links_.trip * kAppendTrips);
  if (!was_coordinator) return;
  coordinator_.reset();
  const Duration more = time_for(recent_load_ * kCopiesAfterFault) + links_.trip * kFullWindowTrips;
  failover_ = {.since = now(), .more = recent_load_ == 0 ? Duration() : more + kAppendTime};
}

void LinkBounds::on_disk_stalled(Duration time) {
  // Disks that stall together count as one fault.
  if (std::exchange(stalled_at_, now()) != now()) disturb(time);
}

void LinkBounds::on_sent(NodeId from, NodeId to, const Frame& frame, FrameKind kind) {
  if (kind == FrameKind::kHeartbeat) heartbeats_.try_emplace({to, hash_bytes(*frame)}, now());
  if (frame->size() >= kLargeFrameBytes && !large_frames_.emplace(to, hash_bytes(*frame)).second) {
    object(kTraffic,
           from,
           "a frame of " + std::to_string(frame->size()) +
               " bytes is sent again while its first copy is on its way");
  }
  if (kind == FrameKind::kPromiseRequest) {
    const auto [sent, is_first] = requests_.try_emplace({to, hash_bytes(*frame)}, now());
    const Duration after = now() - std::exchange(sent->second, now());
    if (!is_first && after < links_.delay_min * 2) {
      object(
          kTraffic,
          from,
          "a request is repeated after " + in_milliseconds(after) + ", before a reply can arrive");
    }
  }
  if (kind != FrameKind::kWriteRequest || coordinator_ != from) return;
  Writes& writes = writes_[to];
  if (writes.at != now()) writes = {.at = now()};
  writes.bytes += frame->size();
  constexpr std::size_t kFewFrames = 16;
  if (++writes.frames > kFewFrames + writes.bytes / (4 << 10)) {
    object(kTraffic,
           from,
           std::to_string(writes.bytes) + " bytes of writes are sent at once in " +
               std::to_string(writes.frames) + " frames, and not as runs");
  }
}

// Returns the time allowed for an urgent frame, such as a heartbeat.  It may have to wait behind a
// window of its own link, and behind the queued bytes of another connection.
Duration LinkBounds::urgent_time() const {
  return links_.trip * 4 + Duration::milliseconds(300) + time_for(links_.queued_bytes * 2);
}

// Checks that heartbeats arrive in time.  Runs in which a link suddenly becomes slow are left out,
// because that link still has the large window from when it was fast.
void LinkBounds::on_delivered(NodeId to, const Frame& frame) {
  if (frame->size() >= kLargeFrameBytes) large_frames_.erase({to, hash_bytes(*frame)});
  if (frame->size() > 1 << 10 || links_.slow_from != Duration()) return;
  const auto sent = heartbeats_.extract({to, hash_bytes(*frame)});
  if (sent.empty()) return;
  const Duration allowed = urgent_time();
  if (const Duration taken = now() - sent.mapped(); taken > allowed) {
    object(kTimely,
           to,
           "a heartbeat has taken " + in_milliseconds(taken) + "; the link explains " +
               in_milliseconds(allowed));
  }
}

void LinkBounds::look() {
  check_appends();
  check_readers();
  check_client_bytes();
  check_failover();
  for (const NodeId id : links_.machines) {
    check_bytes(id);
    check_window(id);
  }
  if (now() > std::max(busy_until_, disturbed_until_) + links_.trip * kAppendTrips + kAppendTime)
    recent_load_ = 0;
}

// Returns the time by which a request must have ended that was made at `since`.
Instant LinkBounds::due_after(Instant since) const {
  return std::max({since, busy_until_, disturbed_until_}) + links_.trip * kAppendTrips +
         kAppendTime + time_for(links_.queued_bytes);
}

void LinkBounds::check_appends() {
  if (open_calls_.empty()) return;
  const Call& oldest = open_calls_.begin()->second;
  if (now() <= due_after(oldest.since)) return;
  object(kTimely,
         oldest.at,
         "an append has no result after " + in_milliseconds(now() - oldest.since) +
             ", although the links have had time for all entries");
}

void LinkBounds::check_readers() {
  if (backup_due_ && now() > *backup_due_)
    object(kTimely, NodeId{}, "a backup is not complete, although the links have had time for it");
  while (!awaited_.empty() && reads_[awaited_.front().position] >= readers_)
    awaited_.pop_front();
  if (awaited_.empty() || now() <= due_after(awaited_.front().since)) return;
  object(kTimely,
         NodeId{},
         "a reader lacks position " + std::to_string(awaited_.front().position) + " after " +
             in_milliseconds(now() - awaited_.front().since) +
             ", although the links have had time for all entries");
}

// Checks the traffic of the clients.  A writer should send each of its entries once, and each
// reader and each backup should get each entry once.
void LinkBounds::check_client_bytes() {
  const NodeId clients = links_.clients;
  std::uint64_t sent = 0;
  std::uint64_t received = 0;
  for (const NodeId id : links_.machines) {
    sent += links_.bytes_sent(clients, id);
    received += links_.bytes_sent(id, clients);
  }
  const auto seconds = static_cast<std::uint64_t>(now().ns() / 1'000'000'000 + 1);
  const std::uint64_t idle = seconds * kClientIdleBytes * (1 + readers_);
  const std::uint64_t wanted = load_ * (readers_ + backups_);
  // A thirtieth of the bytes in one direction covers their acknowledgements in the other.
  if (sent > client_load_ * 13 / 10 + std::min(excused_bytes_, client_load_ * kCopiesAfterFault) +
                 wanted / 30 + idle) {
    object(kTraffic,
           clients,
           "the clients have sent " + std::to_string(sent) + " bytes for " +
               std::to_string(client_load_) + " bytes of entries");
  }
  if (received > wanted * 13 / 10 + excused_bytes_ * readers_ + client_load_ / 30 + idle) {
    object(kTraffic,
           clients,
           "the clients have received " + std::to_string(received) + " bytes for " +
               std::to_string(wanted) + " bytes of entries");
  }
}

// Checks that a new coordinator is elected in time.  A survivor that has not seen its connection
// end gets more time, because it waits for the election timeout, and then for a pause of up to the
// same length.
void LinkBounds::check_failover() {
  if (!failover_) return;
  const Duration allowed = kFailoverTime + links_.trip * kFailoverHalfTrips / 2 + failover_->more +
                           time_for(4 << 10) +
                           (failover_->noticed.size() == 2 ? Duration() : links_.silence_max);
  if (now() - failover_->since <= allowed) return;
  object(kTimely,
         NodeId{},
         "no coordinator is elected " + in_milliseconds(now() - failover_->since) +
             " after a kill; round trips of " + in_milliseconds(links_.trip) + " explain " +
             in_milliseconds(allowed));
}

// Checks that a canvass during a failover ends quickly.  The other survivor answers at once, and
// the candidate must not wait for the lost coordinator's answer.
void LinkBounds::check_canvass(NodeId id) {
  const auto began = canvasses_.extract(id);
  if (began.empty()) return;
  const Duration allowed = recent_load_ == 0 ? links_.trip + kFailoverTime : urgent_time() * 2;
  if (const Duration taken = now() - began.mapped(); taken > allowed) {
    object(kTimely,
           id,
           "a canvass has taken " + in_milliseconds(taken) + "; the link explains " +
               in_milliseconds(allowed));
  }
}

std::uint64_t LinkBounds::received_by(NodeId id) const {
  std::uint64_t received = 0;
  for (const NodeId from : links_.machines)
    received += links_.bytes_sent(from, id);
  return received;
}

// Checks that a machine receives each entry only about once.  The count starts again when it loses
// its disk.
void LinkBounds::check_bytes(NodeId id) {
  const std::uint64_t received = received_by(id) - received_before_wipe_[id];
  // The handshakes and questions of a start count as kStartTime of idle traffic.
  const auto seconds = static_cast<std::uint64_t>((now() + kStartTime).ns() / 1'000'000'000);
  // If a listener's new upstream has fewer entries than the listener, it sends its own last entry
  // so that the two logs can be compared.  That allows for one more entry.
  const std::uint64_t compared = has_changed_upstream_.contains(id) ? largest_entry_ : 0;
  if (received <=
      (load_ + compared) * 13 / 10 + excused_bytes_ + calls_ * kCallBytes + seconds * kIdleBytes)
    return;
  object(kTraffic,
         id,
         "the other machines have sent this one " + std::to_string(received) + " bytes for " +
             std::to_string(load_) + " bytes of entries");
}

// The coordinator may have four windows of a link in flight, and each holds what the link carries
// in two round trips or a little more.  The factor is doubled for the errors of measurement.
void LinkBounds::check_window(NodeId id) {
  if (links_.slow_from != Duration() || links_.is_one_machine_slow) return;
  const std::size_t window = links_.window_bytes(id);
  if (window <= links_.window_bytes_min) return;
  const Duration time = time_for(window - links_.window_bytes_min);
  if (time <= (links_.trip * 2 + Duration::milliseconds(300)) * 8) return;
  object(kTraffic,
         id,
         "the coordinator has " + std::to_string(window) +
             " bytes in flight, which the link carries in " + in_milliseconds(time_for(window)));
}

}  // namespace holdfast::properties
