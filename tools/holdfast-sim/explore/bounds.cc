#include "tools/holdfast-sim/explore/bounds.h"

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/explore/spending.h"
#include "sim/plan/text.h"

namespace holdfast::tools {
namespace {

// A Named list pairs the name of each kind of event, such as a crash, with the setting that limits
// how often or where the model checker lets it happen.
template <typename Field>
using Named = std::vector<std::pair<std::string, Field*>>;

// Pairs the name of each client operation with its entry in `operations`.  Operations for which the
// model has no limit on their number are left out.
template <typename Field>
Named<Field> operations_of(const ExploreModel& model,
                           std::array<Field, explore::kOperationKinds>& operations) {
  Named<Field> all;
  for (std::size_t kind = 0; kind < model.operations.size(); ++kind) {
    const bool is_free = model.script_budget.operations[kind] == explore::kUnlimited;
    if (!is_free && !model.operations[kind].empty())
      all.emplace_back(model.operations[kind], &operations[kind]);
  }
  return all;
}

Named<std::uint8_t> amounts_of(const ExploreModel& model, explore::Budget& budget) {
  Named<std::uint8_t> all = operations_of(model, budget.operations);
  all.emplace_back("alarm", &budget.alarms);
  all.emplace_back("crash", &budget.crashes);
  all.emplace_back("wipe", &budget.wipes);
  all.emplace_back("duplicate", &budget.duplicates);
  all.emplace_back("cut", &budget.cuts);
  all.emplace_back("error", &budget.disk_errors);
  return all;
}

// Returns the fields of `where`, which say at which members each kind of event may happen.
Named<std::uint32_t> places_of(const ExploreModel& model, explore::Where& where) {
  Named<std::uint32_t> all = operations_of(model, where.operations);
  all.emplace_back("alarm", &where.alarms);
  all.emplace_back("crash", &where.crashes);
  all.emplace_back("wipe", &where.wipes);
  all.emplace_back("error", &where.disk_errors);
  all.emplace_back("boot", &where.boots);
  return all;
}

template <typename Field>
Field* find(const Named<Field>& all, std::string_view name) {
  for (const auto& [each, field] : all)
    if (each == name) return field;
  return nullptr;
}

template <typename Field>
std::string names_of(const Named<Field>& all) {
  std::string names;
  for (const auto& [each, field] : all)
    names += (names.empty() ? "" : ", ") + each;
  return names;
}

// Splits "NAME=VALUE" at the equals sign.
std::pair<std::string_view, std::string_view> halves_of(std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos) return {text, {}};
  return {text.substr(0, equals), text.substr(equals + 1)};
}

}  // namespace

std::string set_budget(const std::string& text, ExploreModel& model) {
  const auto [name, number] = halves_of(text);
  const auto amount = sim::parse_unsigned(number);
  if (!amount || *amount > model.amount_max) {
    return fmt::format(
        "'{}' is not a valid budget; use a name and a number up to {}, such as crash=1",
        text,
        model.amount_max);
  }
  const auto all = amounts_of(model, model.bounds.budget);
  std::uint8_t* const field = find(all, name);
  if (field == nullptr) {
    return fmt::format("'{}' is not a known action or fault; use one of {}", name, names_of(all));
  }
  *field = static_cast<std::uint8_t>(*amount);
  return {};
}

std::string set_where(const std::string& text, ExploreModel& model) {
  const explore::Node members = model.code.node_factory->nodes();
  const auto [name, list] = halves_of(text);
  std::uint32_t nodes = 0;
  for (std::string_view rest = list;;) {
    const std::size_t plus = rest.find('+');
    const auto member = sim::parse_unsigned(rest.substr(0, plus));
    if (!member || *member == 0 || *member > members) {
      return fmt::format(
          "'{}' names no members; use a name and members from 1 to {}, such as wipe=2+3",
          text,
          members);
    }
    nodes |= 1u << (*member - 1);
    if (plus == std::string_view::npos) break;
    rest = rest.substr(plus + 1);
  }
  const auto all = places_of(model, model.bounds.where);
  std::uint32_t* const field = find(all, name);
  if (field == nullptr) {
    return fmt::format("'{}' cannot be limited to members; use one of {}", name, names_of(all));
  }
  *field = nodes;
  return {};
}

std::string budget_text(const ExploreModel& model) {
  explore::Budget budget = model.bounds.budget;
  std::vector<std::string> parts;
  for (const auto& [name, amount] : amounts_of(model, budget))
    if (*amount > 0) parts.push_back(fmt::format("{}={}", name, *amount));
  return parts.empty() ? "nothing" : fmt::format("{}", fmt::join(parts, " "));
}

std::string budget_setting(const ExploreModel& model,
                           const explore::Budget& budget,
                           bool lists_all_faults) {
  explore::Budget amounts = budget;
  const std::size_t operations = operations_of(model, amounts.operations).size();
  const auto all = amounts_of(model, amounts);
  std::vector<std::string> parts;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (*all[i].second > 0 || (lists_all_faults && i >= operations))
      parts.push_back(fmt::format("{}={}", all[i].first, *all[i].second));
  }
  return parts.empty() ? "crash=0" : fmt::format("{}", fmt::join(parts, ","));
}

std::string budget_name_of(const std::string& call) {
  explore::Budget budget;
  return find(amounts_of(ExploreModel(), budget), call) == nullptr ? call : "call:" + call;
}

std::string where_text(const ExploreModel& model) {
  explore::Where where = model.bounds.where;
  std::vector<std::string> parts;
  for (const auto& [name, nodes] : places_of(model, where)) {
    if (*nodes == ~0u) continue;
    std::vector<unsigned> members;
    for (explore::Node node = 0; node < 32; ++node)
      if (explore::is_at(*nodes, node)) members.push_back(node + 1);
    parts.push_back(fmt::format("{}={}", name, fmt::join(members, "+")));
  }
  return fmt::format("{}", fmt::join(parts, " "));
}

std::string bounds_text(const ExploreModel& model) {
  const std::string where = where_text(model);
  return budget_text(model) + (where.empty() ? "" : "; only at members " + where);
}

}  // namespace holdfast::tools
