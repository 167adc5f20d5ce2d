#include "tools/testing/runner/numbering.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <numeric>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace holdfast::tools {
namespace {

constexpr const char* kNumbering = "numbering";
// The calls of one kind are numbered in every possible order only up to this count, because 7 calls
// already have 5040 orders.
constexpr unsigned kRenumberedMax = 6;

// Each value is one way to number the calls of a kind.  Its key is the text for --numbering, such
// as "append=2+1", in which the first call of `append` gets the number 2 and the second 1.
using CallOrders = std::map<std::string, std::vector<unsigned>>;

CallOrders call_orders(const ExploreModel& model, std::size_t kind) {
  std::vector<unsigned> order(model.bounds.budget.operations[kind]);
  if (order.size() < 2 || order.size() > kRenumberedMax) return {};
  std::iota(order.begin(), order.end(), 1);
  CallOrders all;
  do {
    all[fmt::format("{}={}", model.operations[kind], fmt::join(order, "+"))] = order;
  } while (std::ranges::next_permutation(order).found);
  return all;
}

}  // namespace

ModelSetting numbering_setting() {
  return {kNumbering,
          "CALL=N+N,...",
          "the order in which the calls of one kind begin, such as append=2+1 (default: by their "
          "numbers); all: one search for each order"};
}

std::vector<ModelSettings> searches_by_numbering(const Explorable& subject,
                                                 const ModelSettings& given,
                                                 std::size_t first_call) {
  if (given.get(kNumbering) != "all") return {given};
  std::vector<ModelSettings> searches{given};
  searches.front().values.erase(kNumbering);
  const MadeModel model = subject.model(searches.front());
  for (std::size_t kind = first_call; model && kind < (*model)->operations.size(); ++kind) {
    if ((*model)->bounds.budget.operations[kind] < 2) continue;
    const CallOrders orders = call_orders(**model, kind);
    // If there are too many ways to number the calls, `--numbering all` is left unexpanded.
    // apply_numbering() then rejects it with an error message.
    if (orders.empty() || searches.size() * orders.size() > 1000) return {given};
    for (const ModelSettings& settings : std::exchange(searches, {})) {
      for (const auto& [text, order] : orders)
        searches.emplace_back(settings).add_to_list(kNumbering, text);
    }
  }
  return searches;
}

tl::expected<Renumbering, std::string> apply_numbering(const ModelSettings& settings,
                                                       ExploreModel& model,
                                                       std::size_t first_call) {
  if (settings.get(kNumbering) == "all") {
    return tl::unexpected(
        std::string("--numbering all: these calls have over 1000 orders; lower the budget"));
  }
  std::vector<std::string> unread = settings.list(kNumbering);
  // The calls that run before the search (--after) keep their serial numbers.  `serials` gives the
  // new number of each later call.
  std::map<explore::Operation, std::uint8_t> serials;
  bool has_orders = false;
  for (std::size_t kind = first_call; kind < model.operations.size(); ++kind) {
    has_orders |= model.bounds.budget.operations[kind] > 1;
    const auto serial = [&](std::size_t place) {
      return static_cast<std::uint8_t>(model.script_budget.operations[kind] + place);
    };
    for (const auto& [text, order] : call_orders(model, kind)) {
      if (std::erase(unread, text) == 0) continue;
      for (std::size_t i = 0; i < order.size(); ++i)
        serials[{static_cast<std::uint8_t>(kind), serial(i)}] = serial(order[i] - 1);
    }
  }
  if (!unread.empty()) {
    return tl::unexpected(fmt::format(
        "--numbering: '{}' is no order of calls; give `all`, or a call that the budget has 2 to {} "
        "times and each of its places once, such as append=2+1",
        unread.front(),
        kRenumberedMax));
  }
  if (settings.has(kNumbering)) model.schedule_settings[kNumbering] = settings.get(kNumbering);
  if (has_orders) {
    model.assumptions.push_back(
        "calls of one kind begin in " +
        (settings.has(kNumbering)
             ? "the order " + settings.get(kNumbering)
             : "the order of their numbers; --numbering all tries each order"));
  }
  return [serials](explore::Operation operation) {
    if (serials.contains(operation)) operation.serial = serials.at(operation);
    return operation;
  };
}

}  // namespace holdfast::tools
