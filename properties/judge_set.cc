#include "properties/judge_set.h"

#include <string>
#include <utility>

#include "properties/safety/no_abort.h"

namespace holdfast::properties {

JudgeSet::JudgeSet(Members members, Profile profile) : facts_(std::move(members)) {
  for (auto& judge : make_judges({.facts = facts_, .verdict = verdict_}, profile))
    add_judge(std::move(judge));
}

void JudgeSet::add_judge(std::unique_ptr<Judge> judge) {
  for (std::size_t kind = 0; kind < by_kind_.size(); ++kind)
    if (judge->kinds().contains(kind)) by_kind_[kind].push_back(judge.get());
  const auto offer = [&]<typename Kind>(Kind*& slot) {
    if (slot == nullptr) slot = dynamic_cast<Kind*>(judge.get());
  };
  std::apply([&](auto&... slots) { (offer(slots), ...); }, shown_);
  judges_.push_back(std::move(judge));
}

void JudgeSet::on_event(const Event& e) {
  const EventInfo* const info = find_event(e.kind);
  HOLDFAST_REQUIRE(info != nullptr && info->words.size() == e.words.size(), e.kind, e.words.size());
  if (const auto decision = facts_.apply(e)) {
    for (const auto& judge : judges_)
      judge->on_chosen(e, *decision);
  }
  for (Judge* judge : by_kind_[static_cast<std::size_t>(e.kind)])
    judge->on_event(e);
  if (e.kind == EventKind::kBegin && ++begins_ % kForgetEvery == 0) forget();
}

void JudgeSet::forget() {
  const Position from = facts_.needed_from();
  if (from <= facts_.chosen().forgotten()) return;
  facts_.forget_below(from);
  for (const auto& judge : judges_)
    judge->forget_below(from);
}

void JudgeSet::on_boot(NodeId node) {
  facts_.on_boot(node);
  for (const auto& judge : judges_)
    judge->on_boot(node);
}

void JudgeSet::on_crash(NodeId node) {
  for (const auto& judge : judges_)
    judge->on_crash(node);
  facts_.on_crash(node);
}

void JudgeSet::on_wipe(NodeId node) {
  for (const auto& judge : judges_)
    judge->on_wipe(node);
  facts_.on_wipe(node);
}

void JudgeSet::on_storage_fault(NodeId node) {
  for (const auto& judge : judges_)
    judge->on_storage_fault(node);
}

void JudgeSet::on_heal(std::span<const NodeId> core) {
  for (const auto& judge : judges_)
    judge->on_heal(core);
}

void JudgeSet::on_abort(NodeId node, std::string_view text) {
  verdict_.add({.property = kNoAbort.name,
                .failure = kNoAbort.failure,
                .seq = facts_.seq(),
                .time_ns = facts_.time_ns(),
                .node = node,
                .text = "the process died: " + std::string(text),
                .where = CheckSite::current()});
}

void JudgeSet::object(const PropertyInfo& property,
                      NodeId node,
                      std::string text,
                      CheckSite where) {
  for (const auto& judge : judges_)
    if (&judge->info() == &property) return judge->object(node, std::move(text), where);
}

void JudgeSet::finish() {
  for (const auto& judge : judges_)
    judge->finish();
}

std::vector<const PropertyInfo*> JudgeSet::active_properties() const {
  std::vector<const PropertyInfo*> infos;
  infos.reserve(judges_.size());
  for (const auto& judge : judges_)
    infos.push_back(&judge->info());
  return infos;
}

}  // namespace holdfast::properties
