#pragma once

// The reasons for which a server refuses a request.  Each is a coverage point of --gate-refusals,
// and is recognised by a part of its message.

#include <span>
#include <string_view>

namespace holdfast::tools {

struct GatedRefusal {
  std::string_view words;
  // If true, a thousand seeds may miss it, and the gate does not demand it.
  bool is_rare = false;
};

std::span<const GatedRefusal> gated_refusals();

}  // namespace holdfast::tools
