#include "scenarios/releases/situations.h"

#include <algorithm>

#include "protocol/model/events.h"
#include "protocol/model/member_list.h"
#include "protocol/model/points.h"

#include "scenarios/cluster/cluster.h"
#include "scenarios/cluster/rollout.h"

namespace holdfast::scenarios {
namespace {

constexpr const char* kMemberDown = "takeover with a member down";
constexpr const char* kUnchosenVote = "takeover with an unchosen vote";
constexpr const char* kHalfFinish = "takeover with a finish half done";
constexpr const char* kBackBefore = "way back before the list is migrated";
constexpr const char* kBackAfter = "way back in format 4";
constexpr const char* kFinished = "finish after a takeover";
constexpr const char* kDelivered = "frames between the releases";
constexpr const char* kRefusedOlder = "frames refused before format 4";
constexpr const char* kRefusedNewer = "frames refused after the finish";

std::string in_format(std::uint32_t format) {
  return format == 0 ? "without a list" : "in format " + std::to_string(format);
}

std::string earlier_votes(std::uint32_t format) {
  return "earlier votes " + in_format(format);
}

std::string takeover(std::uint32_t format) {
  return "takeover " + in_format(format);
}

}  // namespace

Situations::Situations(sim::Observer* next) : next_(next) {
  for (const std::uint32_t format : {0U, 2U, 3U, 4U})
    times_[earlier_votes(format)] = times_[takeover(format)] = 0;
  for (const char* name :
       {kMemberDown, kUnchosenVote, kHalfFinish, kBackBefore, kBackAfter, kFinished})
    times_[name] = 0;
}

void Situations::end() {
  const Rollout::Frames& frames = cluster_->rollout()->frames();
  times_[kDelivered] = frames.delivered;
  times_[kRefusedOlder] = frames.refused_for_older_list;
  times_[kRefusedNewer] = frames.refused_for_newer_list;
  cluster_ = nullptr;
}

std::vector<ObservationCount> Situations::counts() const {
  std::vector<ObservationCount> all;
  for (const auto& [name, times] : times_)
    all.push_back({.name = name, .times = times, .runs = times == 0 ? 0U : 1U});
  return all;
}

void Situations::on_event(const sim::TraceEvent& event) {
  if (next_ != nullptr) next_->on_event(event);
  if (cluster_ == nullptr) return;
  if (cluster_->rollout()->member(event.node) != nullptr) on_earlier_event(event);
  if (cluster_->node(event.node) != nullptr) on_current_event(event);
}

void Situations::on_earlier_event(const sim::TraceEvent& event) {
  const EarlierMember::NodeStatus member = cluster_->rollout()->member(event.node)->standing();
  if (!member.ready) return;
  Directory& directory = directories_[event.node];
  directory.list_format = member.list_format;
  // The current code also raises the stored format, when it migrates a directory.  So that format
  // shows a confirmation only if the current code has never opened the directory.
  if (event.kind == EventKind::kSettled && !directory.was_opened_by_current)
    directory.confirmed_format = member.stored_format;
  if (event.kind != EventKind::kAccepted) return;
  ++times_[earlier_votes(member.list_format)];
  if (directory.was_opened_by_current && !directory.is_inherited)
    ++times_[member.list_format < kFormat4 ? kBackBefore : kBackAfter];
  directory.is_inherited = has_earlier_votes_ = true;
  earlier_format_ = std::max(earlier_format_, member.list_format);
}

void Situations::on_current_event(const sim::TraceEvent& event) {
  Directory& directory = directories_[event.node];
  const bool is_old = directory.is_inherited && directory.list_format < kFormat4;
  if (event.kind == EventKind::kRestored) {
    directory.was_opened_by_current = true;
    found_half_finish_ |=
        is_old && directory.confirmed_format > std::max(directory.list_format, kUnstatedFormat);
  } else if (event.kind == EventKind::kRestoredAction) {
    const Position position{event.words.begin()[0]};
    const bool has_value = event.words.begin()[3] != 0;
    found_unchosen_vote_ |=
        is_old && has_value && !cluster_->judge_set().facts().chosen().decided(position);
  } else if (event.kind == EventKind::kAccepted) {
    directory.is_inherited = false;
  } else if (event.kind == EventKind::kElected) {
    if (earlier_format_ == kFormat4 && directory.list_format == kFormat4)
      ++times_[takeover(kFormat4)];
  } else if (event.kind == EventKind::kMembersChanged) {
    const MemberListPtr& list = cluster_->node(event.node)->members().list();
    if (has_earlier_votes_ && list && list->format > kFormat4) ++times_[kFinished];
  }
}

void Situations::on_point(NodeId node, Point point) {
  if (next_ != nullptr) next_->on_point(node, point);
  if (cluster_ != nullptr && point == Point::kListMigrated) on_list_migrated(node);
}

void Situations::on_list_migrated(NodeId coordinator) {
  if (!has_earlier_votes_ || earlier_format_ == kFormat4) return;
  ++times_[takeover(earlier_format_)];
  const auto is_down = [&](NodeId id) { return !cluster_->world().up(id); };
  if (std::ranges::any_of(cluster_->node(coordinator)->members().now().members, is_down))
    ++times_[kMemberDown];
  if (found_unchosen_vote_) ++times_[kUnchosenVote];
  if (found_half_finish_) ++times_[kHalfFinish];
}

void Situations::on_life(const sim::LifeNote& note) {
  if (next_ != nullptr) next_->on_life(note);
  if (note.moment == sim::LifeMoment::kWiped) directories_.erase(note.node);
}

void Situations::on_fault(const sim::FaultNote& note) {
  if (next_ != nullptr) next_->on_fault(note);
}

void Situations::on_heal(Instant at, sim::NodeSet core) {
  if (next_ != nullptr) next_->on_heal(at, core);
}

}  // namespace holdfast::scenarios
