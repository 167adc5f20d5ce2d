#include "properties/facts/judge.h"

#include <utility>

#include <fmt/format.h>

#include "protocol/model/text.h"

namespace holdfast::properties {
namespace {

// Reports look up the impact of a built-in property in impacts.h.  The impact of any other property
// is added to the text of its violation.
std::string with_impact(std::string text, const PropertyInfo& info) {
  if (info.impact.empty()) return text;
  return fmt::format("{}; impact: {}", text, info.impact);
}

}  // namespace

void Judge::on_chosen(const Event&, const Decision&) {}

void Judge::on_boot(NodeId) {}

void Judge::on_crash(NodeId) {}

void Judge::on_wipe(NodeId) {}

void Judge::on_storage_fault(NodeId) {}

void Judge::on_heal(std::span<const NodeId>) {}

void Judge::forget_below(Position) {}

void Judge::finish() {}

void Judge::violated(const Event& e, std::string text, CheckSite where) {
  context_.verdict.add({.property = info_.name,
                        .failure = info_.failure,
                        .seq = e.seq,
                        .event_kind = event_name(e.kind),
                        .time_ns = e.time_ns,
                        .node = e.node,
                        .text = with_impact(std::move(text), info_),
                        .where = where});
}

void Judge::violated(NodeId node, std::string text, CheckSite where) {
  context_.verdict.add({.property = info_.name,
                        .failure = info_.failure,
                        .seq = facts().seq(),
                        .time_ns = facts().time_ns(),
                        .node = node,
                        .text = with_impact(std::move(text), info_),
                        .where = where});
}

std::string show(ValueName value) {
  if (value.type() == ValueType::kNop) return value.tombstone() ? "a tombstone" : "NOP";
  const std::string_view type = type_name(value.type(), Letters::kUpper);
  if (!type.empty()) return fmt::format("{} {:016x}", type, value.digest);
  return fmt::format("a value of type {} {:016x}", value.flags >> 8 & 0xff, value.digest);
}

std::string show(Ballot ballot) {
  return ballot_text(ballot);
}

}  // namespace holdfast::properties
