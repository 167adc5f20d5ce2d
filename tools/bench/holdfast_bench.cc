// Runs the micro-benchmarks (the files named *_bench.cc), and then measures the key figures of the
// simulator, all in one process on one core.
//
// Each figure is a Google Benchmark of a fixed world.  The table at the end compares the figures
// with their targets.  Rates are per second of CPU time, which a shared machine disturbs less than
// wall time.
//
// With `--once` as the first argument, each benchmark runs one iteration.  That shows that it still
// works, but the figures mean nothing.

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <benchmark/benchmark.h>
#include <sched.h>

#include "real/program/build.h"

#include "tools/bench/heap.h"
#include "tools/bench/workload.h"

namespace holdfast::bench {
namespace {

constexpr std::int64_t kSlice = 10;  // seconds of virtual time per iteration
constexpr std::int64_t kFewRecords = 500;
constexpr std::int64_t kMoreRecords = 10'000;

struct Effort {
  int repetitions;
  int slices;
  int pairs;
  int swarms;
  std::uint64_t seeds;
};

// In 20 slices, the log grows to 10,000 entries.
constexpr Effort kFull{.repetitions = 3, .slices = 20, .pairs = 61, .swarms = 2, .seeds = 200};
constexpr Effort kOnce{.repetitions = 1, .slices = 1, .pairs = 1, .swarms = 1, .seeds = 1};

void count(benchmark::State& state, const Work& work) {
  using benchmark::Counter;
  const auto rate = [&](double amount) { return Counter(amount, Counter::kIsRate); };
  state.counters["delivered/s"] = rate(static_cast<double>(work.delivered));
  state.counters["events/s"] = rate(static_cast<double>(work.events));
  state.counters["simulated/real"] = rate(work.simulated_seconds);
  state.counters["delivered"] = static_cast<double>(work.delivered);
  // The unit is seconds, which Google Benchmark prints with a prefix, as in "2.5u".
  state.counters["CPU/delivered"] =
      Counter(static_cast<double>(work.delivered), Counter::kIsRate | Counter::kInvert);
}

void steady(benchmark::State& state, scenarios::StoreKind store) {
  StackPool stacks;
  SteadyAppends world(store, stacks);
  Work work;
  for (auto _ : state)
    work += world.run(kSlice);
  count(state, work);
}

double cpu_seconds() {
  timespec now{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) * 1e-9;
}

// Measures what the simulator's records of a run cost (its hashes and its ring of recent events),
// as a share of the time without them.  Two equal simulations run in turn, and only one keeps them.
void account(benchmark::State& state, scenarios::StoreKind store) {
  StackPool stacks;
  SteadyAppends with(store, stacks, Account::kKept);
  SteadyAppends without(store, stacks, Account::kNone);
  const auto time_of = [](SteadyAppends& world) {
    const double began = cpu_seconds();
    world.run(kSlice);
    return cpu_seconds() - began;
  };
  std::vector<double> shares;
  bool with_first = true;
  for (auto _ : state) {
    const double first = time_of(with_first ? with : without);
    const double second = time_of(with_first ? without : with);
    shares.push_back(with_first ? first / second - 1 : second / first - 1);
    with_first = !with_first;
  }
  // The median of many pairs is used, because other processes sometimes slow down one run of a
  // pair.
  std::nth_element(shares.begin(), shares.begin() + shares.size() / 2, shares.end());
  state.counters["account %"] = 100 * shares[shares.size() / 2];
}

void swarm(benchmark::State& state, std::uint64_t last_seed) {
  StackPool stacks;
  Work work;
  std::uint64_t seeds = 0;
  for (auto _ : state) {
    for (std::uint64_t seed = 1; seed <= last_seed; ++seed, ++seeds)
      work += run_swarm_seed(seed, stacks);
  }
  count(state, work);
  state.counters["seeds/s"] =
      benchmark::Counter(static_cast<double>(seeds), benchmark::Counter::kIsRate);
}

void restart(benchmark::State& state) {
  StackPool stacks;
  Restarts replica(state.range(0), stacks);
  // The first restart is not timed, because it also turns LevelDB's log into a table.
  replica.restart();
  for (auto _ : state)
    replica.restart();
}

// Google Benchmark 1.8 has renamed the field that reports a failure.
bool failed(const auto& run) {
  if constexpr (requires { run.skipped; }) {
    return run.skipped != 0;
  } else {
    return run.error_occurred;
  }
}

// Prints the usual output of Google Benchmark, and keeps the fastest repetition of each benchmark
// for the table, because other processes only ever add time.
class BestRunReporter final : public benchmark::ConsoleReporter {
 public:
  void ReportRuns(const std::vector<Run>& runs) override {
    ConsoleReporter::ReportRuns(runs);
    for (const Run& run : runs) {
      has_failure_ = has_failure_ || failed(run);
      if (failed(run) || run.run_type != Run::RT_Iteration) continue;
      const double iterations = static_cast<double>(run.iterations);
      const double cpu = run.cpu_accumulated_time / iterations;
      std::map<std::string, double>& row = rows_[run.run_name.function_name + run.run_name.args];
      if (!row.empty() && row["cpu"] <= cpu) continue;
      for (const auto& [name, counter] : run.counters)
        row[name] = counter.value;
      row["cpu"] = cpu;
      row["wall"] = run.real_accumulated_time / iterations;
    }
  }

  bool has_failure() const { return has_failure_; }

  bool has(const std::string& run) const { return rows_.contains(run); }

  double of(const std::string& run, const std::string& figure) const {
    return rows_.at(run).at(figure);
  }

 private:
  std::map<std::string, std::map<std::string, double>> rows_;
  bool has_failure_ = false;
};

void print_row(const char* figure, const char* mark, double value, const char* unit) {
  std::printf("%-46s %-24s %12.4g %s\n", figure, mark, value, unit);
}

void print_world(const BestRunReporter& kept, const std::string& run, const std::string& store) {
  if (!kept.has(run)) return;
  const bool memory = store == "memory";
  const auto say =
      [&](const char* what, const char* mark, const char* figure, double factor, const char* unit) {
        print_row((store + ": " + what).c_str(), mark, kept.of(run, figure) * factor, unit);
      };
  say("delivered messages",
      memory ? "1 M/s, goal 2 M/s" : "0.3 M/s, goal 0.5 M/s",
      "delivered/s",
      1e-6,
      "M/s");
  say("simulated/real", "1000", "simulated/real", 1, "x");
  say("events", "", "events/s", 1e-6, "M/s");
  say("CPU time per delivered message", "", "CPU/delivered", 1e6, "us");
  say("wall/CPU", "", "wall", 1 / kept.of(run, "cpu"), "");
}

void print_restart(const BestRunReporter& kept) {
  const std::string few = "restart" + std::to_string(kFewRecords);
  const std::string more = "restart" + std::to_string(kFewRecords + kMoreRecords);
  if (!kept.has(few)) return;
  print_row("restart of a replica with 500 records", "50 us", kept.of(few, "cpu") * 1e6, "us");
  if (!kept.has(more)) return;
  print_row(
      "each further 10,000 records", "", (kept.of(more, "cpu") - kept.of(few, "cpu")) * 1e6, "us");
}

void print_table(const BestRunReporter& kept) {
  std::printf(
      "\n%-46s %-24s %12s\n", "figure (per second of CPU time, one core)", "mark", "measured");
  print_world(kept, "steady_leveldb", "LevelDB");
  print_world(kept, "steady_memory", "memory");
  for (const char* run : {"account_leveldb", "account_memory"}) {
    if (!kept.has(run)) continue;
    print_row((std::string(run) + ": fingerprint and trace ring").c_str(),
              "at most 5 %",
              kept.of(run, "account %"),
              "%");
  }
  if (kept.has("swarm")) {
    print_row("swarm", "", kept.of("swarm", "seeds/s"), "seeds/s");
    print_row("swarm: simulated/real", "", kept.of("swarm", "simulated/real"), "x");
    print_row("swarm: delivered messages", "", kept.of("swarm", "delivered/s") * 1e-6, "M/s");
  }
  print_restart(kept);
}

void stay_on_one_core() {
  const int here = sched_getcpu();
  if (here < 0) return;
  cpu_set_t set;
  CPU_ZERO(&set);
  CPU_SET(static_cast<unsigned>(here), &set);
  // A failure is ignored, because it only makes the figures less steady.
  (void)sched_setaffinity(0, sizeof set, &set);
}

void register_all(const Effort& effort) {
  using benchmark::RegisterBenchmark;
  using scenarios::StoreKind;
  RegisterBenchmark("steady_leveldb", [](benchmark::State& s) { steady(s, StoreKind::kLevelDb); })
      ->Iterations(effort.slices)
      ->Repetitions(effort.repetitions)
      ->Unit(benchmark::kMillisecond);
  RegisterBenchmark("steady_memory", [](benchmark::State& s) { steady(s, StoreKind::kMemory); })
      ->Iterations(effort.slices)
      ->Repetitions(effort.repetitions)
      ->Unit(benchmark::kMillisecond);
  RegisterBenchmark("account_leveldb", [](benchmark::State& s) { account(s, StoreKind::kLevelDb); })
      ->Iterations(effort.pairs)
      ->Unit(benchmark::kMillisecond);
  RegisterBenchmark("account_memory", [](benchmark::State& s) { account(s, StoreKind::kMemory); })
      ->Iterations(effort.pairs)
      ->Unit(benchmark::kMillisecond);
  RegisterBenchmark("swarm", swarm, effort.seeds)
      ->Iterations(1)
      ->Repetitions(effort.swarms)
      ->Unit(benchmark::kMillisecond);
  RegisterBenchmark("restart", restart)
      ->Arg(kFewRecords)
      ->Arg(kFewRecords + kMoreRecords)
      ->Repetitions(effort.repetitions)
      ->Unit(benchmark::kMicrosecond);
}

}  // namespace
}  // namespace holdfast::bench

int main(int argc, char** argv) {
  if (argc == 2 && std::string_view(argv[1]) == "--version") {
    std::printf("%s\n", holdfast::tools::version_line("holdfast-bench").c_str());
    return 0;
  }
  const bool is_once = argc > 1 && std::string_view(argv[1]) == "--once";
  std::string no_minimum = "--benchmark_min_time=0";
  if (is_once) argv[1] = no_minimum.data();
  benchmark::Initialize(&argc, argv);
  if (benchmark::ReportUnrecognizedArguments(argc, argv)) return 2;
  holdfast::bench::register_all(is_once ? holdfast::bench::kOnce : holdfast::bench::kFull);
  holdfast::bench::stay_on_one_core();
  holdfast::keep_heap();
  holdfast::bench::BestRunReporter reporter;
  benchmark::RunSpecifiedBenchmarks(&reporter);
  holdfast::bench::print_table(reporter);
  return reporter.has_failure() ? 1 : 0;
}
