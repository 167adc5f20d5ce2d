// This file hashes the state of each part of a member, so that the model checker can compare
// states.  The hashes cover everything that affects the member's future behaviour.  They leave out
// reports and derived values, and use differences of counters whose absolute values do not matter.

#include <algorithm>
#include <utility>

#include "protocol/codec/codec.h"
#include "protocol/node.h"
#include "protocol/replica/state_names.h"

namespace holdfast {

// --- the state outside the fibers

void LogImage::add_state(StateHash& hash) const {
  add_to(hash, metadata_);
  add_to(hash, begin_);
  hash.add(end_);
  if (last_stamp()) hash.add(mix(last_stamp().time_ms, last_stamp().total_bytes));
  hash.add(learned_.intervals());
  for (const Interval& run : learned_.list()) {
    hash.add(run.first);
    hash.add(run.last);
  }
  add_to(hash, entries_);
  for (const Interval& run : cached_.list()) {
    hash.add(run.first);
    hash.add(run.last);
  }
}

void CommitQueue::add_state(StateHash& hash) const {
  hash.add(std::uint64_t{metadata_.has_value()});
  if (metadata_) add_to(hash, *metadata_);
  add_to(hash, records_);
  hash.add(lazy_positions_.used());
  hash.add(lazy_bytes_.used());
  add_to(hash, apart_);
  hash.add(std::uint64_t{wanted_} << 2 | std::uint64_t{in_flight_} << 1 | std::uint64_t{dead_});
  hash.add(next_ - durable_);
  if (count_ != 0) hash.add(count_ << 1 | std::uint64_t{is_counted_});
  hash.add(held_.size());
  for (const Held& held : held_) {
    hash.add(held.sequence - durable_);
    hash.add(held.name);
  }
  if (!job_) return;
  for (const RecordRun& record : job_->apart.actions)
    add_to(hash, record);
  if (job_->batch.metadata) add_to(hash, *job_->batch.metadata);
  for (const RecordRun& record : job_->batch.actions)
    add_to(hash, record);
}

void Replica::add_state(StateHash& hash) const {
  image_.add_state(hash);
  commits_.add_state(hash);
  hash.add(begin_pending_);
  hash.add(reads_in_flight());
  for (const auto& [asker, request] : waiting_fetches_) {
    hash.add(asker.node);
    hash.add(asker.request);
    hash.add(request.from);
    hash.add(request.to);
  }
  hash.add(rounds_staged_in_ - std::min(rounds_staged_in_, commits_.durable()));
  eraser_.add_state(hash);
  hash.add(count_);
}

void RecordEraser::add_state(StateHash& hash) const {
  hash.add(bound_);
  hash.add(std::uint64_t{is_pending_});
  if (growth_ != 0) hash.add(growth_);
  if (due_) hash.add(*due_);
}

void Peers::add_state(StateHash& hash) const {
  hash.add(boot_);
  hash.add(incarnation_);
  add_to(hash, known_);
  add_to(hash, seen_);
  add_to(hash, heard_from_);
  for (const NodeId id : of_another_log_)
    hash.add(id);
  add_to(hash, chosen_);
}

void Requests::add_state(StateHash& hash) const {
  hash.add(last_);
  for (const auto& [id, open] : open_)
    hash.add(id);
}

void Ballots::add_state(StateHash& hash) const {
  hash.add(round_);
}

void CatchUp::add_state(StateHash& hash) const {
  for (const NodeId id : silent_)
    hash.add(id);
  hash.add(answer_time_);
  hash.add(answer_bytes_);
  if (has_waited_in_vain_) hash.add(std::string_view("without success"));
  window_.add_state(hash);
  hash.add(turns_);
}

void Coordinator::add_state(StateHash& hash) const {
  hash.add(state_);
  hash.add(term_);
  hash.add(ballot_);
  hash.add(std::uint64_t{superseded_} << 2 | std::uint64_t{asked_} << 1 | std::uint64_t{promised_});
  if (electing()) hash.add(deadline_);
  hash.add(abandoned_);
  hash.add(stepped_down_for_);
  hash.add(std::uint64_t{changing_} << 1 | std::uint64_t{retiring_});
  if (state_ != State::kElected) return;
  hash.add(request_);
  hash.add(acknowledged_);
  hash.add(last_broadcast_);
  hash.add(waited_);
  if (stamp_) hash.add(mix(stamp_.time_ms, stamp_.total_bytes));
  const auto add_votes = [&](const std::bitset<256>& votes) {
    for (const NodeId id : w_.members.now().members)
      hash.add(std::uint64_t{votes[id.value]});
  };
  for (const Slot& slot : window_) {
    hash.add(slot.position);
    add_votes(slot.votes);
    add_votes(slot.ignored);
    hash.add(std::uint64_t{slot.chosen});
    hash.add(slot.deadline);
    hash.add(slot.resend_at);
    hash.add(slot.resend);
    add_to(hash, slot.pending->run);
  }
  hash.add(queue_.size());
  for (const auto& pending : queue_) {
    add_to(hash, pending->run);
    hash.add(pending->time.ms << 1 | std::uint64_t{pending->time.is_unsure});
    for (const auto& [bytes, key] : pending->joined)
      add_to(hash, Value::append(bytes, key));
  }
}

// Returns true if `reply` can have no effect, because all writes that it answers are already
// acknowledged and will never be in flight again.
bool Coordinator::deaf_to(RequestId request, const WriteReply& reply) const {
  return elected() && request == request_ && reply.last() <= acknowledged_;
}

void Elector::add_state(StateHash& hash) const {
  if (!on()) return;
  hash.add(known_coordinator_.node);
  hash.add(known_coordinator_.ballot);
  hash.add(silent_);
  hash.add(favourite_);
  hash.add(favoured_for_);
  hash.add(supported_.first);
  hash.add(supported_.second);
  hash.add(told_by_);
  hash.add(over_);
  hash.add(std::uint64_t{disk_lags_} << 2 | std::uint64_t{handing_over_} << 1 |
           std::uint64_t{disconnected_});
  hash.add(std::uint64_t{short_of_space_});
  hash.add(disk_silent_);
  hash.add(staged_ - std::min(staged_, durable_));
  hash.add(beats_);
  hash.add(heartbeat_ballot_);
  hash.add(std::uint64_t{handed_over_});
  hash.add(staged_ - std::min(staged_, w_.replica.durable()));
  for (const NodeId id : configuration().members) {
    hash.add(heartbeat_states_[id.value].missed);
    hash.add(heartbeat_states_[id.value].ready);
    hash.add(std::uint64_t{heartbeat_states_[id.value].answered});
    hash.add(std::uint64_t{absent_[id.value]});
  }
}

void Recovery::add_state(StateHash& hash) const {
  hash.add(std::uint64_t{announced_});
  hash.add(next_);
  hash.add(std::uint64_t{outnumbered_times_});
  hash.add(w_.members.version() - version_);
}

void Witness::add_state(StateHash& hash) const {
  if (!is_on() && !w_.options.keeps_marks) return;
  add_to(hash, marks_);
  hash.add(marked_by_.size());
  for (const NodeId id : marked_by_)
    hash.add(id);
  for (const auto& [id, last] : continuations_) {
    hash.add(id);
    hash.add(last.from);
    hash.add(last.until);
  }
  for (const auto& [id, until] : boot_asked_until_) {
    if (until <= w_.scheduler.now()) continue;
    hash.add(id);
    hash.add(until);
  }
  for (const auto& [key, value] : returned_)
    add_to(hash, WriteRequest{key.second, key.first, value});
  for (const auto& [id, frames] : held_) {
    for (const Held& held : frames)
      hash.add(*held.frame);
  }
  add_to(hash, remembered_);
  hash.add(awaited_.size());
  for (const NodeId id : awaited_)
    hash.add(id);
  hash.add(objection_ ? objection_->first : NodeId{});
  if (objection_) add_to(hash, objection_->second);
  add_to(hash, announced_);
  add_to(hash, w_.replica.watermark().value_or(Watermark{}));
}

// --- the member

void Node::add_surroundings(StateHash& hash) const {
  hash.add(state_);
  hash.add(ports_.clock.now());
  if (outside_) outside_(hash);
  if (!is_open()) return;
  hash.add(std::uint64_t{failure_.has_value()});
  hash.add(reported_term_);
  hash.add(own_answers_.size());
  for (const auto& [request, reply] : own_answers_) {
    hash.add(request);
    add_to(hash, reply);
  }
  replica_.add_state(hash);
  peers_.add_state(hash);
  requests_.add_state(hash);
  ballots_.add_state(hash);
  catchup_.add_state(hash);
  coordinator_.add_state(hash);
  elector_.add_state(hash);
  non_voter_channel_.add_state(hash);
  feeds_.add_state(hash);
  list_search_.add_state(hash);
  listener_.add_state(hash);
  member_barrier_.add_state(hash);
  log_.quorum_rounds_.add_state(hash);
  log_.listener_rounds_.add_state(hash);
  standing_query_.add_state(hash);
  lost_entries_.add_state(hash);
  hash.add(barriers_.used());
  changer_.add_state(hash);
  recovery_.add_state(hash);
  witness_.add_state(hash);
}

void Node::watch_states(std::function<void(StateHash&)> outside) {
  HOLDFAST_REQUIRE(state_ == State::kOpening);
  outside_ = std::move(outside);
  scheduler_.watch(*this);
}

void Node::begin_watched_step(const StateName& input) {
  scheduler_.begin_step(input);
}

StateName Node::state_name() const {
  HOLDFAST_REQUIRE(scheduler_.watched());
  StateHash hash;
  add_surroundings(hash);
  if (is_open()) scheduler_.add_state(hash);
  return hash.name();
}

// --- frames that can have no effect

// Returns true if `frame` can never affect this node again.  The model checker asks this about
// frames in flight.  A reply is addressed to one process and one request, and neither ever returns.
// Learned positions stay learned, and what is known about chosen positions and replaced disks only
// grows.  If `losses` allows a restart, only durable state counts.
bool Node::deaf_to(const Frame& frame, Losses losses) const {
  const auto decoded = Codec().decode(*frame);
  if (!decoded) return true;
  const Envelope& envelope = *decoded;
  if (envelope.echo != BootNonce{} && envelope.echo != peers_.boot()) return true;
  if (!is_ready() || options_.elections == Elections::kByElector) return false;
  if (replica_.staged() != replica_.durable()) return false;
  const Metadata& metadata = replica_.image().metadata();
  if (metadata.status != Status::kVoting) return false;
  if (envelope.version != members_.version() || envelope.list || envelope.count) return false;
  const bool may_forget = losses != Losses::kNone;

  const Incarnations& numbers = may_forget ? metadata.known : peers_.seen();
  for (const Incarnations::Entry& entry : envelope.known.list()) {
    if (numbers.of(entry.member) < entry.registered || numbers.voted(entry.member) < entry.voted) {
      return false;
    }
  }
  const ChosenUpto& pair = envelope.chosen;
  const ChosenUpto& known = may_forget ? metadata.settled : peers_.chosen();
  if (pair.ballot != Ballot{}) {
    // `pair` says that the coordinator of `ballot` has chosen all positions up to `upto`.  Even for
    // an older ballot, that could turn votes that are still in transit to this replica into learned
    // values, unless the replica already knows all of those positions.
    const bool same = pair.ballot == known.ballot && pair.upto <= known.upto;
    const bool past = pair < known && replica_.knows_all_to(pair.upto, losses) &&
                      pair.ballot <= metadata.promised;
    if (!same && !past) return false;
  }

  if (envelope.echo != BootNonce{}) {
    // If disks can be lost, even a late reply can have an effect: this member may answer it by
    // telling the sender that the sender's disk has since been replaced.
    if (losses == Losses::kDisks) return false;
    const auto* votes = std::get_if<WriteReply>(&envelope.body);
    return !requests_.is_open(envelope.request) ||
           (votes != nullptr && coordinator_.deaf_to(envelope.request, *votes));
  }
  if (const auto* learned = std::get_if<Learned>(&envelope.body)) {
    return replica_.knows(learned->action.position, losses);
  }
  // Likewise, it answers a notice that names a voter whose disk has since been replaced.
  const auto has_voted = [](const auto& entry) { return entry.voted != Incarnation{}; };
  return std::holds_alternative<ChosenNotice>(envelope.body) &&
         (losses != Losses::kDisks || std::ranges::none_of(envelope.known.list(), has_voted));
}

bool Replica::knows(Position p, Losses losses) const {
  if (p < image_.begin().position) return true;
  return image_.learned(p) && (losses == Losses::kNone || image_.is_durable(p));
}

bool Replica::knows_all_to(Position p, Losses losses) const {
  for (Position each = image_.begin().position; each <= p; each = each.next())
    if (!knows(each, losses)) return false;
  return true;
}

}  // namespace holdfast
