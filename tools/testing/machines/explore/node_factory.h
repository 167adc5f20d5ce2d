#pragma once

// A user's state machine for the checker: on each member the real Node, with a Host.
//
// Why two states with one name have the same future.  A member's future is a function of
//
//   * the node, named as in any search of the log (ADR 0009);
//   * its disk: the log's records, the folder with all that it may lose, and the jobs that wait;
//   * the machine's object and all that it points to, which the user's digest names;
//   * the stacks of the machine's fibers, which their trails name (trails.h).
//
// A trail has the digest in every turn, the clock, the bounds of the log, the member's status and
// term, who coordinates, all that jobs of the disk were told, and the outcome, positions and
// entries that calls of the log returned.  So two things are assumed: the digest leaves nothing
// out, and no local variable keeps anything else of the node across a later wait, such as the
// reason of a failure or a record of Node::image().  Setup::audit looks for breaches of both.
// The rest of a state is the frames in flight, the budget and the oracle's memory (oracle.h).

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "protocol/fiber/stack_pool.h"

#include "sim/explore/life.h"
#include "sim/explore/node_factory.h"

#include "tools/testing/machines/explore/setup.h"

namespace holdfast::scenarios::guest {

// Jobs end within their step unless the member holds them back.
explore::Terms terms_of(const Setup& setup);

// So many different folders may be left by one loss of power.
constexpr std::size_t kSurvivorsMax = 48;

class NodeFactory final : public explore::NodeFactory {
 public:
  // `setup` outlives it.  With `narrates`, a boot also tells which job the crash has cut short.
  explicit NodeFactory(const Setup& setup, bool narrates = false)
      : setup_(setup),
        narrates_(narrates) {}

  explore::Node nodes() const override { return setup_.members; }

  explore::Image first_image(explore::Node node) const override;
  std::unique_ptr<explore::Actor> boot(explore::Node node,
                                       std::uint32_t life,
                                       const Ports& ports,
                                       const explore::Image& image) const override;

  std::string name_of(std::uint8_t kind) const override { return setup_.name_of(kind); }

  // For invariants, which need all members alive at once: an instance with the member, the role and
  // the digest of the one that Report::kInstance has named so.  Not within a step.
  const testing::Instance& instance(const StateName& name) const;

 private:
  class Member;

  // How an instance came about, and a life that has gone the same way.
  struct Specimen {
    std::uint32_t life = 0;
    explore::Image image;
    std::vector<std::function<void(explore::Life&)>> steps;
    testing::Instance instance;
    std::unique_ptr<explore::Life> alive = {};
  };

  const Setup& setup_;
  const bool narrates_;
  mutable StackPool stacks_;
  mutable std::map<StateName, Specimen> specimens_;
  mutable const Member* last_booted_ = nullptr;
  // By the image that it left.
  mutable std::map<explore::Image, std::string> cut_short_;
};

}  // namespace holdfast::scenarios::guest
