#pragma once

// The simulated workloads that the benchmarks time.  They are identical in every run and on every
// machine.  If a workload is changed, its results can no longer be compared with those of earlier
// builds.

#include <cstdint>

#include "protocol/fiber/stack_pool.h"

#include "scenarios/cluster/cluster.h"

namespace holdfast::bench {

// The amount of work that the simulator did during a timed run.
struct Work {
  std::uint64_t delivered = 0;
  std::uint64_t events = 0;
  std::uint64_t appends = 0;
  double simulated_seconds = 0;

  Work& operator+=(const Work& other);
};

// Whether the simulator keeps its records of the run: the hash of all events, the hashes of the
// changes to each disk, and the ring buffer of recent events.
enum class Account : std::uint8_t { kKept, kNone };

// A cluster of 5 members with all judges enabled.  Member 1 is elected and appends 100 bytes 50
// times per second of virtual time.  Links take 0.5 to 1.5 ms, there are no faults, and the log is
// never truncated.
class SteadyAppends {
 public:
  static constexpr std::size_t kEntryBytes = 100;

  SteadyAppends(scenarios::StoreKind store, StackPool& stacks, Account account = Account::kKept);

  // Runs for `seconds` of virtual time.  Aborts if a judge reports a violation.
  Work run(std::int64_t seconds);

 private:
  void append();

  scenarios::Cluster cluster_;
  std::uint64_t sent_ = 0;
};

// One member with `records` committed entries of 100 bytes in LevelDB, on a simulated disk.
class Restarts {
 public:
  Restarts(std::int64_t records, StackPool& stacks);

  // Kills the process, boots it again, and runs until it has restored its log.
  void restart();

 private:
  void fill(std::int64_t records);
  void run_until_ready();

  scenarios::Cluster cluster_;
};

// Runs one simulation of the scenario named `swarm`, which derives its options, faults and
// operations at random from `seed`.  Aborts if a judge reports a violation.
Work run_swarm_seed(std::uint64_t seed, StackPool& stacks);

}  // namespace holdfast::bench
