#include "tools/holdfast-sim/explore/report.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "real/program/build.h"

#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/explore/bounds.h"

namespace holdfast::tools {
namespace {

using Json = nlohmann::ordered_json;
using explore::Ending;
using explore::Engine;
using explore::Kind;
using explore::PlayedEvent;

std::string_view ending_text(const ExploreReport& report) {
  if (report.exit_code == kExitPoints) return "inconclusive";
  const Ending ending = report.explored.result.ending;
  if (ending == Ending::kExhausted) return report.explored.walked ? "walked" : "exhausted";
  const bool is_wrong = ending == Ending::kViolation && report.exit_code != kExitUnfinished;
  return is_wrong ? "violation" : "unfinished";
}

std::string_view order_text(explore::Order order) {
  return order == explore::Order::kBreadthFirst ? "breadth" : "depth";
}

std::string_view engine_text(Engine engine) {
  return engine == Engine::kMemo ? "memo" : "replay";
}

std::string_view disks_text(explore::Disks disks) {
  return disks == explore::Disks::kEager ? "eager" : "slow";
}

std::string_view links_text(explore::Links links) {
  return links == explore::Links::kUnordered ? "any" : "connections";
}

std::string_view identity_text(explore::Identity identity) {
  return identity == explore::Identity::kState ? "state" : "history";
}

std::string sum_text(const explore::Fingerprint& sum) {
  return hex16(sum.high) + hex16(sum.low);
}

std::vector<std::string> reductions_of(const ExploreModel& model) {
  std::vector<std::string> all;
  if (model.reductions.idle_deliveries && model.bounds.links == explore::Links::kUnordered) {
    all.emplace_back("deliveries that do nothing");
  }
  if (model.reductions.dead_frames) all.push_back("dead frames");
  return all;
}

std::string walks_text(const ExploreReport& report) {
  const explore::Walked& walked = *report.explored.walked;
  std::string text = fmt::format("{} random walks of seed {}: {}, {}\n",
                                 grouped(walked.walks),
                                 report.options.walks.seed,
                                 report.model.name,
                                 bounds_text(report.model));
  if (!report.stopped_by.empty()) {
    text += fmt::format(
        "  {}: {} were asked for\n", report.stopped_by, grouped(report.options.walks.walks));
  }
  if (report.options.walks.choice == explore::Choice::kPriorities) {
    text += fmt::format("  steps are chosen by priorities, which change {} times per walk\n",
                        report.options.walks.bug_depth - 1);
  }
  text += fmt::format("  {} steps, the longest walk has {}; {} local states\n",
                      grouped(walked.steps),
                      grouped(walked.longest),
                      grouped(report.explored.locals.count));
  text += "  this is no certificate: the walks visit only a sample of the states\n";
  return text;
}

// Describes the work that a stopped search left undone.
std::string frontier_text(const explore::Progress& progress) {
  const explore::Unfinished& unfinished = progress.unfinished;
  if (unfinished.ways == 0) {
    return fmt::format("{} states were reached but not expanded",
                       grouped(progress.states - progress.expanded));
  }
  return fmt::format(
      "{} transitions from {} states on the current path were not explored, the first of them at "
      "depth {}",
      grouped(unfinished.ways),
      grouped(unfinished.states),
      unfinished.depth);
}

Json frontier_json(const explore::Progress& progress) {
  const explore::Unfinished& unfinished = progress.unfinished;
  return {{"states", progress.states - progress.expanded},
          {"ways", unfinished.ways},
          {"ways_out_of", unfinished.states},
          {"from_depth", unfinished.depth}};
}

}  // namespace

std::string certificate_text(const ExploreReport& report) {
  if (report.explored.walked) return walks_text(report);
  const explore::Result& result = report.explored.result;
  const explore::Progress& progress = result.progress;
  const bool memo = report.options.engine == Engine::kMemo;
  std::string text = fmt::format(
      "{}: {}, {}\n", ending_text(report), report.model.name, bounds_text(report.model));
  if (!report.stopped_by.empty()) {
    text += fmt::format("  {}: {}\n", report.stopped_by, frontier_text(progress));
  } else if (result.ending == Ending::kStatesLimit) {
    text += fmt::format("  the limit of --states is reached: {}\n", frontier_text(progress));
  }
  text += fmt::format("  {} states, {} transitions, depth {}, {} terminal states\n",
                      grouped(progress.states),
                      grouped(progress.transitions),
                      progress.depth,
                      grouped(result.terminals));
  if (memo) {
    text += fmt::format(
        "  {} local states, {} frames; {} distinct member steps, computed in {} executed steps\n",
        grouped(report.explored.locals.count),
        grouped(report.explored.messages),
        grouped(report.explored.first_runs),
        grouped(report.explored.steps_run));
  }
  if (report.options.liveness) {
    text += fmt::format("  fair runs were tried from {} states, in {} steps\n",
                        grouped(report.explored.fair_runs),
                        grouped(report.explored.fair_steps));
  }
  if (report.model.terms.audit) {
    text += fmt::format("  {} events were repeated on other histories of the same state\n",
                        grouped(report.explored.audits));
  }
  text += fmt::format("  checksums: {} of states, {} of terminal states\n",
                      sum_text(result.states_sum),
                      sum_text(result.terminals_sum));
  text += fmt::format("  the probability that a hash collision merged two states is below 2^{}\n",
                      explore::collision_exponent(progress.states));
  const auto left_out = reductions_of(report.model);
  text += fmt::format(
      "  engine {}, {} first, {} disks, links: {}, members compared by {}; left out: {}\n",
      engine_text(report.options.engine),
      order_text(report.options.order),
      disks_text(report.model.terms.disks),
      links_text(report.model.bounds.links),
      identity_text(report.model.terms.identity),
      left_out.empty() ? "nothing" : fmt::format("{}", fmt::join(left_out, ", ")));
  const double seconds = static_cast<double>(report.real_ns) / 1e9;
  text +=
      fmt::format("  {:.2f} s, {} transitions/s, {:.1f} bytes per visited state, {} MB in all\n",
                  seconds,
                  grouped(static_cast<std::uint64_t>(
                      ratio_of(static_cast<double>(progress.transitions), report.real_ns) * 1e9)),
                  static_cast<double>(progress.visited_bytes) /
                      static_cast<double>(std::max<std::uint64_t>(progress.states, 1)),
                  grouped(progress.bytes / 1'000'000));
  return text;
}

std::string counterexample_text(const ExploreReport& report, bool trace) {
  const ExploreModel& model = report.model;
  const explore::Explored& explored = report.explored;
  std::string text = explored.result.violation.text + "\n";
  if (explored.not_deterministic) {
    text += model.hidden_state;
  } else if (model.is_users_code && !explored.agreed()) {
    text += "new members do not repeat what the search found\n" + model.hidden_state;
  } else if (explored.is_stuck && explored.agreed()) {
    text += fmt::format(
        "{} events lead to this state, after {} of the script; a fair run from it does not reach "
        "the goal\n",
        explored.counterexample.size() - explored.script_events,
        explored.script_events);
  } else if (explored.agreed()) {
    const std::size_t events = explored.counterexample.size() - explored.script_events;
    if (explored.found_events > 0) {
      text += fmt::format("found after {} events; none of the remaining events can be removed\n",
                          explored.found_events);
    }
    text += fmt::format(
        "{} events, after {} of the script; a replay with freshly booted members confirms the "
        "violation\n",
        events,
        explored.script_events);
  } else {
    text += "THE REFERENCE ENGINE DISAGREES, which is a bug in the checker: " +
            (explored.confirmed.empty() ? "nothing is wrong" : explored.confirmed) + "\n";
  }
  return text + model.timeline(explored, trace);
}

std::string event_text(const ExploreModel& model, const PlayedEvent& happened) {
  const explore::SystemEvent& event = happened.event;
  const explore::Origin& frame = event.frame;
  const std::string name = fmt::format("{}.{}.{}", frame.sender + 1, frame.step, frame.output);
  const auto operation = [&] { return model.operations[event.argument]; };
  const auto frame_of = [&] { return printable_line(model.describe_frame(happened.frame)); };
  switch (event.kind) {
    case Kind::kDeliver:
      return fmt::format("deliver {} to {}: {}", name, happened.to + 1, frame_of());
    case Kind::kDuplicate:
      return fmt::format("deliver {} to {}, and keep it: {}", name, happened.to + 1, frame_of());
    case Kind::kRing:
      return fmt::format("alarm at {}", event.node + 1);
    case Kind::kFinishJob:
      return fmt::format(
          "{} job of {} ends", event.argument == 0 ? "commit" : "bulk", event.node + 1);
    case Kind::kPerform:
      return fmt::format("{} at {}", operation(), event.node + 1);
    case Kind::kBoot:
      return fmt::format("boot {}", event.node + 1);
    case Kind::kCrash:
      return fmt::format("crash {} (disk {})", event.node + 1, event.argument);
    case Kind::kWipe:
      return fmt::format("wipe the disk of {}", event.node + 1);
    case Kind::kDiskError:
      return fmt::format("the next change of {}'s disk fails, {}",
                         event.node + 1,
                         event.argument == 0 ? "and is not made" : "though it is made");
    case Kind::kCrashAtDelivery:
      return fmt::format("crash {} (variant {}) in the step of {}: {}",
                         happened.to + 1,
                         event.variant,
                         name,
                         frame_of());
    case Kind::kCut:
      return fmt::format(
          "cut the connection of {} to {}", event.node + 1, (event.argument & 0xff) + 1);
    case Kind::kCrashAtOperation:
      return fmt::format(
          "crash {} (variant {}) in the step of {}", event.node + 1, event.variant, operation());
  }
  return "?";
}

std::string title_of(const ExploreModel& model) {
  return fmt::format("{}, {}", model.name, bounds_text(model));
}

std::string source_hash_text(const ExploreModel& model) {
  return hex16(source_hash(model.is_users_code ? program_digest() : 0));
}

std::string junit_of(const std::vector<SearchCase>& cases) {
  const std::string suite = xml_escaped(simulator_name()) + " explore";
  std::string xml;
  int failures = 0;
  double seconds = 0;
  for (const SearchCase& each : cases) {
    const double took = static_cast<double>(each.real_ns) / 1e9;
    const bool failed = each.exit_code != kExitPassed;
    failures += failed ? 1 : 0;
    seconds += took;
    const std::string text = xml_escaped(each.text);
    const std::string first_line = xml_escaped(each.text.substr(0, each.text.find('\n')));
    xml += fmt::format(
        "  <testcase classname=\"{}\" name=\"{}\" time=\"{:.3f}\">\n    {}\n  </testcase>\n",
        suite,
        xml_escaped(each.name),
        took,
        failed ? fmt::format("<failure message=\"{}\">{}</failure>", first_line, text)
               : fmt::format("<system-out>{}</system-out>", text));
  }
  return fmt::format(
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuite name=\"{}\" tests=\"{}\" "
      "failures=\"{}\" skipped=\"0\" time=\"{:.3f}\">\n{}</testsuite>\n",
      suite,
      cases.size(),
      failures,
      seconds,
      xml);
}

namespace {

// Replaces the JSON fields that only an exhaustive search can fill by the figures of random walks.
void put_walks(const ExploreReport& report, Json& json) {
  for (const char* key : {"states",
                          "expanded",
                          "frontier",
                          "terminals",
                          "states_sum",
                          "terminals_sum",
                          "collision_exponent",
                          "bytes",
                          "visited_bytes",
                          "order"})
    json.erase(key);
  const bool uniform = report.options.walks.choice == explore::Choice::kUniform;
  json["walks"] = {{"seed", report.options.walks.seed},
                   {"bug_depth", uniform ? 0 : report.options.walks.bug_depth},
                   {"walks", report.explored.walked->walks},
                   {"steps", report.explored.walked->steps},
                   {"longest", report.explored.walked->longest}};
}

}  // namespace

std::string subject_json(const ExploreModel& model, const ModelSettings& settings) {
  const Json json = {{"core", source_hash_text(model)},
                     {"version", version()},
                     {"configuration", model.name},
                     {"budget", budget_text(model)},
                     {"where", where_text(model)},
                     {"links", links_text(model.bounds.links)},
                     {"identity", identity_text(model.terms.identity)},
                     {"reductions", reductions_of(model)},
                     {"from-boot", settings.has("from-boot")},
                     {"settings", model.schedule_settings}};
  return json.dump(-1, ' ', true, Json::error_handler_t::replace);
}

Json certificate_json(const ExploreReport& report) {
  const explore::Result& result = report.explored.result;
  Json json = {{"schema", "holdfast-sim/certificate/1"},
               {"version", version()},
               {"core", source_hash_text(report.model)},
               {"command", report.command},
               {"configuration", report.model.name},
               {"budget", budget_text(report.model)},
               {"where", where_text(report.model)},
               {"ending", ending_text(report)},
               {"stopped_by", report.stopped_by},
               {"states", result.progress.states},
               {"expanded", result.progress.expanded},
               {"frontier", frontier_json(result.progress)},
               {"transitions", result.progress.transitions},
               {"depth", result.progress.depth},
               {"levels", result.progress.levels},
               {"terminals", result.terminals},
               {"states_sum", sum_text(result.states_sum)},
               {"terminals_sum", sum_text(result.terminals_sum)},
               {"collision_exponent", explore::collision_exponent(result.progress.states)},
               {"local_states", report.explored.locals.count},
               {"frames", report.explored.messages},
               {"reactions", report.explored.first_runs},
               {"audits", report.explored.audits},
               {"fair_runs", report.explored.fair_runs},
               {"fair_steps", report.explored.fair_steps},
               {"engine", engine_text(report.options.engine)},
               {"order", order_text(report.options.order)},
               {"disks", disks_text(report.model.terms.disks)},
               {"links", links_text(report.model.bounds.links)},
               {"identity", identity_text(report.model.terms.identity)},
               {"reductions", reductions_of(report.model)},
               {"assumptions", report.model.assumptions},
               {"bytes", result.progress.bytes},
               {"visited_bytes", result.progress.visited_bytes},
               {"sessions", report.sessions},
               {"seconds", static_cast<double>(report.real_ns) / 1e9}};
  if (report.model.is_users_code) json["left_out"] = report.model.left_out;
  if (report.explored.walked) put_walks(report, json);
  if (result.ending == Ending::kViolation) {
    Json events = Json::array();
    for (const PlayedEvent& happened : report.explored.counterexample)
      events.push_back(event_text(report.model, happened));
    if (report.fatal) events.push_back(event_text(report.model, *report.fatal));
    json["violation"] = {{"text", result.violation.text},
                         {"confirmed", report.explored.agreed()},
                         {"script_events", report.explored.script_events},
                         {"found_events", report.explored.found_events},
                         {"events", std::move(events)}};
  }
  return json;
}

}  // namespace holdfast::tools
