#pragma once

// Creates the nodes on which the model checker explores the replicated log.  Each node is a member
// with the production code, and a small application that performs operations on it.

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "protocol/fiber/stack_pool.h"
#include "protocol/model/member_list.h"
#include "protocol/model/points.h"
#include "protocol/replica/options.h"

#include "sim/explore/fair_run.h"
#include "sim/explore/node_factory.h"

#include "scenarios/explore/file_store.h"
#include "scenarios/explore/store_trace.h"

namespace holdfast::scenarios {

// The operations of the application.  Each search has a limit on how often each kind may occur
// (explore::Budget).
enum class LogOperation : std::uint8_t {
  kElect,
  kAppend,
  kTruncate,   // Truncates up to and including the last acknowledged position.
  kCatchUp,    // Fetches missing entries from other members, then reads the log.
  kRead,       // A linearizable read of everything that was acknowledged to any client.
  kRetry,      // Repeats the first append of the run with the same idempotency key.
  kOverreach,  // Truncates beyond what was acknowledged to any client, which must be refused.
  kTrim,       // Truncates everything below the last acknowledged position.
  kChange,     // Changes the member list to LogNodeFactoryOptions::wanted.
  // The member sees its connection to member 1 end.  Needs LogNodeFactoryOptions::election_timeout.
  kDisconnect,
  // With LogNodeFactoryOptions::damages, instead of kDisconnect: damage destroys every learned
  // record above position 0.  The member stops, and boots again with the store that it has rebuilt.
  kDamage = kDisconnect,
};

constexpr std::uint8_t kLogOperations = 10;

struct LogNodeFactoryOptions {
  // The total number of nodes, including those counted in `newcomers`.
  std::uint8_t members = 3;
  // The number of nodes, counted from the last one, that are not members at the start.  They copy
  // the log but do not vote.
  std::uint8_t newcomers = 0;
  // The member list that LogOperation::kChange asks for: bit n is set if node n is to be a member.
  // If 0, no change is ever requested.
  std::uint32_t wanted = 0;
  // If true, an application keeps using its Log::Writer after a failed write, until the writer
  // reports that the node is not the elected leader.
  bool careless = false;
  // If true, the write deadline is so short that a write times out after the node's timer has fired
  // a few times.
  bool impatient = false;
  // If true, a read fetches only one entry at a time from the disk.
  bool in_pieces = false;
  // If not 0, the members elect a coordinator by themselves, and their election timeout is this
  // number of heartbeat intervals.
  std::uint8_t election_timeout = 0;
  MesosCompat compat{};
  // If true, the disks start uninitialised, and the members initialise the log themselves.
  bool blank = false;
  // If true, a lost disk is replaced by a copy from the time when the log was initialised.  To
  // detect such a copy, each member that starts asks the others for the latest state of its disk
  // that they know of.
  bool older_copies = false;
  // The format of the directories with which the members begin (make_older()).
  std::uint32_t format = kNewestFormat;
  // If true, members store the latest state of each other's disks that they have heard of
  // (NodeOptions::keeps_marks).  That multiplies the search's states with every restart.
  bool keeps_marks = true;
  // The number of entries of each append at member 1.
  std::uint8_t run = 1;
  // If not null, the changes that the stores make are recorded here.  Must outlive the node
  // factory.
  StoreTrace* stores = nullptr;
  // If not null, members store their records in LevelDB on simulated files, and this object holds
  // the files while a member is down.  Must outlive the node factory.  If null, members use the
  // in-memory disk model (CheckedStore).
  KeptFiles* files = nullptr;
  // See LogOperation::kDamage.
  bool damages = false;
  // If not null, the coverage points that members reach are added here.  Must outlive the node
  // factory.
  std::set<Point>* reached = nullptr;
};

// Returns the goal of the liveness check: all members are able to vote, then an election is won,
// then an append is acknowledged.
explore::Goal goal_of_the_log();

// Returns the goal for members that elect by themselves: within `rounds` rounds of a fair run, one
// of them is elected and acknowledges an append.  Member 1 stays down if it is down.
explore::Goal goal_of_the_elector(std::uint32_t rounds);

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
