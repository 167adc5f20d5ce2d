#pragma once

// The log for the checker: the members that production runs, each with a small application.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "protocol/fiber/stack_pool.h"
#include "protocol/replica/options.h"

#include "sim/explore/fair_run.h"
#include "sim/explore/node_factory.h"

#include "scenarios/explore/file_store.h"
#include "scenarios/explore/store_trace.h"

namespace holdfast::scenarios {

// Operations of the application, as kinds of the checker's budget.
enum class LogOperation : std::uint8_t {
  kElect,
  kAppend,
  kTruncate,   // everything up to the last acknowledged position
  kCatchUp,    // and read what there is
  kRead,       // all that was acknowledged to anybody, by a barrier
  kRetry,      // the first append of the run once more, under its key
  kOverreach,  // a truncation of more than was acknowledged to anybody, which must be refused
  kTrim,       // everything below the last acknowledged position
  kChange,     // makes LogNodeFactoryOptions::wanted the members of the log
};

constexpr std::uint8_t kLogOperations = 9;

struct LogNodeFactoryOptions {
  // All machines.
  std::uint8_t members = 3;
  // So many of the last ones are no members at first, and listen.
  std::uint8_t newcomers = 0;
  // Bit n: node n is to be a member.  0: the members stay as they are, and nobody asks for a
  // change.
  std::uint32_t wanted = 0;
  // An application goes on with a writer whose write failed, until it is told that it is not
  // elected.
  bool careless = false;
  // A write is given up after a few alarms.
  bool impatient = false;
  // What is read of a disk for a read is one entry at a time.
  bool in_pieces = false;
  MesosCompat compat{};
  // Nobody initialised the log; the members do it themselves.
  bool blank = false;
  // A disk that is lost comes back as it was when the log was initialised, and members that start
  // ask the others what they remember.
  bool older_copies = false;
  // What the stores are asked for is entered there; outlives the node factory.
  StoreTrace* stores = nullptr;
  // Members keep their records in LevelDB, on simulated files that are kept there while they are
  // down; outlives the node factory.  Nothing: records are kept as they are.
  KeptFiles* files = nullptr;
};

// All members vote, then an election is won, then an append is acknowledged.
explore::Goal goal_of_the_log();

class LogNodeFactory final : public explore::NodeFactory {
 public:
  explicit LogNodeFactory(LogNodeFactoryOptions options) : options_(std::move(options)) {}

  explore::Node nodes() const override { return options_.members; }

  explore::Image first_image(explore::Node node) const override;
  explore::Image image_after_wipe(explore::Node node) const override;
  std::unique_ptr<explore::Actor> boot(explore::Node node,
                                       std::uint32_t life,
                                       const Ports& ports,
                                       const explore::Image& image) const override;
  std::string name_of(std::uint8_t kind) const override;

 private:
  bool is_newcomer(explore::Node node) const {
    return node + options_.newcomers >= options_.members;
  }

  NodeOptions options_of(explore::Node node, std::uint32_t life) const;

  LogNodeFactoryOptions options_;
  mutable StackPool stacks_;
};

}  // namespace holdfast::scenarios
