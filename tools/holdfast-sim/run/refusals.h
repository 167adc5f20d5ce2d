#pragma once

// The reasons for which a server refuses a request.  --gate-refusals demands that the simulated
// runs provoke them.  Each reason is recognised by a part of its error message.

#include <span>
#include <string_view>

namespace holdfast::tools {

struct GatedRefusal {
  std::string_view words;
  // If true, even a thousand seeds might not provoke this refusal, so --gate-refusals does not
  // demand it.
  bool is_rare = false;
};

std::span<const GatedRefusal> gated_refusals();

}  // namespace holdfast::tools
