#pragma once

// Notices that a link was cut or has come back.  The starts and ends of faults do not show every
// such change, because one fault may cut several links in turn.

#include <utility>
#include <vector>

#include "sim/world.h"

namespace holdfast::scenarios {

class OpenLinks {
 public:
  // Returns true if the links differ from those at the last call.
  bool have_changed(const sim::World& world) {
    const sim::NodeSet all = sim::NodeSet::first(static_cast<int>(world.options().nodes));
    std::vector<bool> open;
    for_each_node(all, [&](NodeId a) {
      for_each_node(all, [&](NodeId b) {
        if (a < b) open.push_back(world.linked(a, b));
      });
    });
    return std::exchange(open_, open) != open;
  }

 private:
  std::vector<bool> open_;
};

}  // namespace holdfast::scenarios
