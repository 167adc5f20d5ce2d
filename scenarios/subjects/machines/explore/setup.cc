#include "scenarios/subjects/machines/explore/setup.h"

#include "protocol/env/check.h"

#include "sim/explore/spending.h"

namespace holdfast::testing::checker {

std::vector<std::uint8_t> Setup::resumes() const {
  std::vector<std::uint8_t> kinds;
  for (std::size_t place = calls.size(); slow_clients && place < kCallKindsMax; ++place)
    kinds.push_back(static_cast<std::uint8_t>(kFirstCall + place));
  return kinds;
}

explore::Bounds Setup::whole_bounds() const {
  explore::Bounds whole = bounds;
  whole.budget.operations[kJob] = explore::kUnlimited;
  for (const std::uint8_t kind : resumes())
    whole.budget.operations[kind] = explore::kUnlimited;
  ++whole.budget.operations[kElect];
  for (const std::uint8_t kind : script)
    ++whole.budget.operations[kind];
  return whole;
}

std::uint64_t Setup::number_of(explore::Operation operation) const {
  if (operation.kind == kRetry) {
    const std::vector<std::uint64_t> all = writes();
    HOLDFAST_REQUIRE(!all.empty());
    return all[operation.serial % all.size()];
  }
  const explore::Budget budget = whole_bounds().budget;
  std::uint64_t number = 1 + renumbered(operation).serial;
  for (std::uint8_t kind = kFirstCall; kind < operation.kind; ++kind)
    number += budget.operations[kind];
  return number;
}

std::size_t Setup::place_of(std::uint64_t number) const {
  const explore::Budget budget = whole_bounds().budget;
  std::uint64_t last = 0;
  for (std::size_t place = 0; place < calls.size(); ++place) {
    last += budget.operations[kFirstCall + place];
    if (number <= last) return place;
  }
  HOLDFAST_UNREACHABLE("number of a call");
}

testing::Call Setup::call_of(std::uint64_t number) const {
  const std::size_t place = place_of(number);
  const testing::CallKind& kind = kind_of(place);
  testing::Call call{.number = number, .name = kind.name, .role = kind.role};
  call.key = calls[place].key;
  if (kind.role == testing::Role::kWrite) call.input = "<" + std::to_string(number) + ">";
  call.seed = mix(seed.value_or(0), number);
  return call;
}

std::vector<std::uint64_t> Setup::writes() const {
  const explore::Budget budget = whole_bounds().budget;
  std::vector<std::uint64_t> all;
  std::uint64_t number = 1;
  for (std::size_t place = 0; place < calls.size(); ++place) {
    for (unsigned i = 0; i < budget.operations[kFirstCall + place]; ++i, ++number)
      if (kind_of(place).role == testing::Role::kWrite) all.push_back(number);
  }
  return all;
}

std::string Setup::name_of(std::uint8_t kind) const {
  switch (kind) {
    case kElect:
      return "elect";
    case kRetry:
      return "retry";
    case kJob:
      return "job";
    default:
      break;
  }
  const std::size_t place = kind - kFirstCall;
  if (place < calls.size()) return calls[place].name;
  return "resume:" + std::to_string(place - calls.size() + 1);
}

}  // namespace holdfast::testing::checker
