#include "real/cli/load.h"

#include <chrono>
#include <cstdio>
#include <memory>
#include <string>

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "protocol/client/readers.h"
#include "protocol/text/units.h"

#include "real/cli/call.h"
#include "real/cli/input/line_reader.h"
#include "real/cli/load_run.h"
#include "real/config/descriptors.h"
#include "real/program/files.h"
#include "real/program/interrupt.h"
#include "real/wire/monotonic.h"

namespace holdfast::tools {
namespace {

using real::ExitCode;

constexpr const char* kLoadFooter =
    "Closed loop by default: --outstanding appends are in flight, and each one that completes\n"
    "is followed by the next.  With --rate appends are scheduled at even intervals, and their\n"
    "latency counts from the scheduled time.  The entries stay in the log, so a log that has\n"
    "entries already needs --yes.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 6 the first append was refused, 7 some\n"
    "appends failed, or the cluster did not keep up.";

constexpr std::size_t kConnectionsMax = 8192;
// The process has at most this many files open besides its connections.
constexpr std::size_t kOtherFiles = 16;
constexpr std::size_t kOutstandingMax = 100'000;
constexpr std::uint64_t kRateMax = 1'000'000;

struct Arguments : CommonArguments {
  std::size_t outstanding = 64;
  std::size_t connections = 1;
  std::string size = "100B";
  std::string time = "10s";
  std::string warm_up = "1s";
  std::uint64_t rate = 0;
  std::string timeline;
  std::optional<std::string> command;
  bool yes = false;
};

double milliseconds(Duration time) {
  return static_cast<double>(time.ns()) / 1e6;
}

double seconds(Duration time) {
  return static_cast<double>(time.ns()) / 1e9;
}

constexpr std::pair<const char*, std::uint64_t> kPercentiles[] = {
    {"p50", 500}, {"p90", 900}, {"p99", 990}, {"p999", 999}};

std::string load_text(const LoadOptions& options, const LoadResult& result) {
  std::string text = fmt::format("{} {} of {} bytes in {:.1f} s: {:.0f}/s, {:.1f} MB/s\n",
                                 result.latencies.count(),
                                 options.command ? "commands" : "appends",
                                 options.bytes,
                                 seconds(result.time),
                                 result.throughput(),
                                 result.throughput() * static_cast<double>(options.bytes) / 1e6);
  for (const auto& [name, thousandths] : kPercentiles)
    text +=
        fmt::format("  {} {:.3f} ms", name, milliseconds(result.latencies.percentile(thousandths)));
  text += fmt::format("  max {:.3f} ms\n", milliseconds(result.latencies.max()));
  for (const auto& [name, count] : result.errors)
    text += fmt::format("  {}: {}\n", name, count);
  if (result.overloaded) text += "  the cluster does not keep up with this rate\n";
  return text;
}

std::string load_json(const LoadOptions& options, const LoadResult& result) {
  nlohmann::ordered_json json{{"schema", "holdfast/bench/1"},
                              {"loop", options.rate > 0 ? "open" : "closed"},
                              {"connections", options.connections},
                              {"bytes", options.bytes}};
  if (options.rate > 0) {
    json["rate"] = options.rate;
  } else {
    json["outstanding"] = options.outstanding;
  }
  json["seconds"] = seconds(result.time);
  json["appends"] = result.latencies.count();
  json["throughput"] = result.throughput();
  for (const auto& [name, thousandths] : kPercentiles)
    json[std::string(name) + "_ms"] = milliseconds(result.latencies.percentile(thousandths));
  json["max_ms"] = milliseconds(result.latencies.max());
  json["p99_ms_by_second"] = nlohmann::json::array();
  for (const LoadSecond& second : result.seconds)
    json["p99_ms_by_second"].push_back(milliseconds(second.p99));
  json["client_cpu_seconds"] = seconds(result.processor);
  json["errors"] = result.errors;
  json["overloaded"] = result.overloaded;
  return json.dump();
}

// The timeline uses the wall clock, so that it can be compared with the machine's other logs.
std::string timeline_of(const LoadResult& result) {
  const auto clock = std::chrono::system_clock::now().time_since_epoch();
  const Instant now = real::monotonic_now();
  const auto unix_seconds = [&](Instant then) {
    return std::chrono::duration<double>(clock).count() - seconds(now - then);
  };
  std::string text;
  for (const LoadSecond& second : result.seconds) {
    nlohmann::ordered_json json{{"from", unix_seconds(second.from)},
                                {"until", unix_seconds(second.until)},
                                {"latencies_ms", nlohmann::json::array()}};
    for (const auto& [up_to, count] : second.latencies)
      json["latencies_ms"].push_back({milliseconds(up_to), count});
    text += json.dump() + "\n";
  }
  return text;
}

// Converts `arguments` into `options`.  Returns an error message, or "" on success.
std::string fill_load_options(const Arguments& arguments, LoadOptions& options) {
  auto size = real::parse_size(arguments.size);
  if (arguments.command) size = arguments.command->size();
  if (!size) return "--size: " + size.error();
  const auto time = real::parse_duration(arguments.time);
  if (!time) return "--time: " + time.error();
  const auto warm_up = real::parse_duration(arguments.warm_up);
  if (!warm_up) return "--warm-up: " + warm_up.error();
  if (*time < Duration::milliseconds(100)) return "--time: must be at least 100ms";
  if (arguments.connections < 1 || arguments.connections > kConnectionsMax) {
    return fmt::format("--connections: must be 1 to {}", kConnectionsMax);
  }
  if (arguments.outstanding < arguments.connections || arguments.outstanding > kOutstandingMax) {
    return fmt::format("--outstanding: must be at least --connections, and at most {}",
                       kOutstandingMax);
  }
  if (arguments.rate > kRateMax) return fmt::format("--rate: must be at most {}", kRateMax);
  if (*size > kEntryBytesMax)
    return "--size: must be at most " + real::size_text(kEntryBytesMax) +
           ", the limit for an entry";
  const std::size_t at_once = arguments.rate > 0 ? arguments.connections : arguments.outstanding;
  if (*size * at_once > LoadOptions::kBytesUnderWayMax) {
    return fmt::format(
        "--size: {} entries of {} at once are more than {}; use fewer or smaller ones",
        at_once,
        real::size_text(*size),
        real::size_text(LoadOptions::kBytesUnderWayMax));
  }
  options.bytes = static_cast<std::size_t>(*size);
  options.command = arguments.command;
  options.time = *time;
  options.warm_up = *warm_up;
  options.connections = arguments.connections;
  options.outstanding = arguments.outstanding;
  options.rate = arguments.rate;
  return {};
}

// Returns an exit code, unless the log is empty or the user confirms that the load may go into it.
std::optional<int> refuse_used_log(const Call& call) {
  real::Client client(call.client);
  const auto member = real::choose_voter(client, call.patience);
  const auto page = member.and_then([&](NodeId id) {
    return client.catchup(id, call.patience).and_then([&](std::optional<Position> upto) {
      return upto ? client.read(id, {}, call.patience) : real::Entries();
    });
  });
  if (!page && page.error().kind != real::ErrorKind::kNotAllowed) return complain(page.error());
  if (page && page->entries.empty() && !page->next) return std::nullopt;
  if (is_confirmed(fmt::format("the log {} entries; those of the load stay among them, reach its "
                               "readers, and push older ones out under a size limit",
                               page ? "has" : "may have")))
    return std::nullopt;
  return static_cast<int>(ExitCode::kUsage);
}

int bench(Arguments arguments) {
  const auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  LoadOptions options;
  options.client = call->client;
  options.patience = call->patience;
  // With --rate, appends are sent at a fixed rate and --outstanding is ignored.  It is raised here
  // only to pass the later check that it is at least --connections.
  if (arguments.rate > 0)
    arguments.outstanding = std::max(arguments.outstanding, arguments.connections);
  if (const auto wrong = fill_load_options(arguments, options); !wrong.empty()) {
    return complain(wrong, ExitCode::kUsage);
  }
  real::raise_descriptor_limit();
  if (real::descriptor_limit() < arguments.connections + kOtherFiles) {
    return complain(fmt::format("--connections: this process may open {} files; name fewer, or "
                                "raise the limit (ulimit -Hn)",
                                real::descriptor_limit()),
                    ExitCode::kUsage);
  }
  if (!arguments.timeline.empty()) {
    // The file is created now, so that a bad path fails before the load and not after it.
    if (const auto wrong = write_file(arguments.timeline, ""); !wrong.empty()) {
      return complain("--timeline: " + wrong, ExitCode::kUsage);
    }
  }
  if (const auto code = arguments.yes ? std::nullopt : refuse_used_log(*call)) return *code;
  note_interrupts();
  const bool terminal = ::isatty(STDERR_FILENO) != 0;
  const LoadResult result = LoadRun(options).run([&](const LoadResult& so_far) {
    if (terminal && so_far.time > Duration()) {
      std::fprintf(stderr,
                   "\r%.0f s, %.0f/s, p99 %.3f ms ",
                   seconds(so_far.time),
                   so_far.throughput(),
                   milliseconds(so_far.latencies.percentile(990)));
    }
    return interrupt_signal() == 0;
  });
  if (terminal) std::fputs("\r\033[K", stderr);
  std::fputs(
      (arguments.json ? load_json(options, result) + "\n" : load_text(options, result)).c_str(),
      stdout);
  if (!arguments.timeline.empty()) {
    if (const auto wrong = write_file(arguments.timeline, timeline_of(result)); !wrong.empty()) {
      return complain("--timeline: " + wrong, ExitCode::kStorage);
    }
  }
  constexpr int kRefused = static_cast<int>(ExitCode::kRefused);
  if (result.not_begun && complain(*result.not_begun) == kRefused) return kRefused;
  const bool failed = !result.errors.empty() || result.overloaded || result.latencies.count() == 0;
  return static_cast<int>(failed ? ExitCode::kNoAnswer : ExitCode::kDone);
}

}  // namespace

void add_bench_command(CLI::App& app, const std::function<void(int exit_code)>& done) {
  const auto arguments = std::make_shared<Arguments>();
  CLI::App* command =
      add_command(app, "bench", "Measure throughput and latency of appends", *arguments);
  command
      ->add_option(
          "--outstanding", arguments->outstanding, "Appends in flight, over all connections")
      ->capture_default_str();
  command->add_option("--connections", arguments->connections, "Connections to the coordinator")
      ->capture_default_str();
  command
      ->add_option(
          "--size",
          arguments->size,
          "Size of each entry, such as 100B or 1KiB; at most 64MiB, and 4GiB for all in flight")
      ->capture_default_str();
  command
      ->add_option_function<std::string>(
          "--submit",
          [=](const std::string& text) { arguments->command = text; },
          "Instead of appending, submit this command to the cluster's service, which applies it "
          "each time")
      ->excludes("--size");
  command->add_option("--time", arguments->time, "How long to measure")->capture_default_str();
  command
      ->add_option("--warm-up",
                   arguments->warm_up,
                   "How long to append before measuring, once all are connected")
      ->capture_default_str();
  command->add_option("--rate", arguments->rate, "Open loop: appends per second");
  command
      ->add_option("--timeline",
                   arguments->timeline,
                   "Write the latencies of each second to FILE, one line per second")
      ->option_text("FILE");
  command->add_flag("--json", arguments->json, "Print one JSON object");
  command->add_flag("--yes", arguments->yes, "Put the load into a log that has entries");
  command->footer(kLoadFooter);
  command->callback([=] { done(bench(*arguments)); });
}

}  // namespace holdfast::tools
