#include "tools/testing/program/explore_report.h"

#include <string_view>

#include <fmt/format.h>

#include "tools/common/build.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/testing/machines/explore/reports.h"
#include "tools/testing/machines/explore/story.h"
#include "tools/testing/program/explore_flags.h"

namespace holdfast::tools {
namespace {

namespace guest = scenarios::guest;

using explore::Ending;
using Texts = std::vector<std::string>;

std::string_view ending_of(const OwnReport& report) {
  const explore::Result& result = report.searched.result;
  if (result.ending == Ending::kExhausted) {
    return report.calls_in_vain().empty() ? "exhausted" : "inconclusive";
  }
  const bool is_wrong =
      result.ending == Ending::kViolation && !result.violation.text.starts_with(guest::kUnmodelled);
  return is_wrong ? "violation" : "unfinished";
}

Texts judges_of(const testing::Definition& definition) {
  Texts names;
  for (const testing::Check& check : definition.checks)
    names.push_back(check.name);
  for (const testing::Invariant& invariant : definition.invariants)
    names.push_back(invariant.name);
  if (definition.applied) names.emplace_back("standbys_agree");
  names.insert(names.end(), {"no_stop", "no_exception", "the log's referee"});
  return names;
}

Texts coverage_of(const guest::Setup& setup) {
  const explore::Budget& budget = setup.bounds.budget;
  std::string start = fmt::format("the log has {} member{}, up and at rest; member 1 coordinates",
                                  setup.members,
                                  setup.members == 1 ? "" : "s");
  for (std::size_t i = 0; i < setup.script.size(); ++i)
    start += (i == 0 ? " and has served " : ", ") + setup.name_of(setup.script[i]);
  Texts all{start};
  all.emplace_back("calls for the coordinator go to any member that has been it since its boot");
  all.emplace_back(setup.bounds.links == explore::Links::kConnections
                       ? "frames keep their order on each connection, which may stall forever"
                       : "any frame may overtake any other, or be lost");
  all.emplace_back(setup.slow_files
                       ? "anything may happen while a job on files waits; commits take no time"
                       : "jobs on files and commits of the log take no time");
  if (budget.crashes > 0) {
    all.emplace_back("a crash falls between steps, at a moment, or before or within a job");
    all.push_back(fmt::format(
        "it leaves any unsynced changes of names, and unsynced writes whole, undone or cut {}",
        setup.tears == 1 ? "in the middle" : fmt::format("at one of {} places", setup.tears)));
  }
  if (budget.operations[guest::kElect] == 0) {
    all.emplace_back("there is no further election, so nobody takes over");
  }
  if (budget.alarms == 0) all.emplace_back("no time passes, so no timer is ever due");
  if (setup.seed) all.push_back(fmt::format("calls draw the numbers of seed {}", *setup.seed));
  return all;
}

Texts assumptions_of(const guest::Setup& setup) {
  return {"the digest names all that the machine's object holds and points to",
          setup.trusts_digest
              ? "local variables across a wait for the log follow from the digest and the call"
              : "of the node, local variables keep only results of calls, bounds, roles and time",
          "checks do not depend on the order of two beginnings, or of two answers, in a row",
          "members are elected by events of the budget, not by their elector"};
}

std::string sum_text(const explore::Fingerprint& sum) {
  return hex16(sum.high) + hex16(sum.low);
}

std::string list_text(std::string_view title, const Texts& items) {
  std::string text = fmt::format("  {}:\n", title);
  for (const std::string& item : items)
    text += "    " + item + "\n";
  return text;
}

// Bytes outside ASCII are escaped one by one, since they need not be UTF-8.
std::string json_of(std::string_view text) {
  std::string json = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') json += '\\';
    const bool is_plain = c >= ' ' && c <= '~';
    json += is_plain ? std::string(1, c) : fmt::format("\\u{:04x}", static_cast<unsigned char>(c));
  }
  return json + '"';
}

std::string json_list(Texts texts) {
  for (std::string& text : texts)
    text = json_of(text);
  return fmt::format("[{}]", fmt::join(texts, ", "));
}

}  // namespace

Texts OwnReport::calls_in_vain() const {
  Texts names;
  for (std::size_t place = 0; place < setup.calls.size(); ++place)
    if (!searched.reached.calls.contains(place)) names.push_back(setup.calls[place].name);
  return names;
}

std::string certificate_text(const OwnReport& report) {
  const guest::Setup& setup = report.setup;
  const guest::Searched& searched = report.searched;
  const explore::Progress& progress = searched.result.progress;
  const std::string where = where_text(setup);
  std::string text = fmt::format("{}: {}, {}{}\n",
                                 ending_of(report),
                                 setup.definition->name,
                                 budget_text(setup),
                                 where.empty() ? "" : "; only at members " + where);
  if (!report.stopped_by.empty()) {
    text += fmt::format("  {}: {} states were met and not gone on from; this is no certificate\n",
                        report.stopped_by,
                        grouped(progress.states - progress.expanded));
  }
  text += fmt::format("  {} states, {} transitions, depth {}; {:.2f} s, {:.2f} s of CPU, {} MB\n",
                      grouped(progress.states),
                      grouped(progress.transitions),
                      progress.depth,
                      static_cast<double>(report.real_ns) / 1e9,
                      static_cast<double>(report.cpu_ns) / 1e9,
                      grouped(progress.bytes / 1'000'000));
  if (searched.result.ending != Ending::kExhausted) return text;
  text += fmt::format("  {} states of members, {} reactions of the code, {} histories of calls\n",
                      grouped(searched.locals),
                      grouped(searched.reactions),
                      grouped(searched.reached.histories));
  text += setup.audit ? fmt::format("  audit: {} events were tried at other histories of a state\n",
                                    grouped(searched.audits))
                      : "  the digest was not audited (--audit)\n";
  text += fmt::format("  sum {}; two states were taken for one with odds below 2^{}\n",
                      sum_text(searched.result.states_sum),
                      explore::collision_exponent(progress.states));
  text += fmt::format("  judged by: {}\n", fmt::join(judges_of(*setup.definition), ", "));
  if (!searched.reached.moments.empty()) {
    text += fmt::format("  moments reached: {}\n", fmt::join(searched.reached.moments, ", "));
  }
  text += list_text("covered", coverage_of(setup)) + list_text("assumed", assumptions_of(setup));
  for (const std::string& name : report.calls_in_vain()) {
    text += fmt::format(
        "'{}' never succeeded, so little is known of it; if it waits for a timer, add alarm=N to "
        "the budget\n",
        name);
  }
  return text;
}

std::string certificate_json(const OwnReport& report) {
  const guest::Setup& setup = report.setup;
  const guest::Searched& searched = report.searched;
  const explore::Progress& progress = searched.result.progress;
  Texts fields;
  const auto add = [&](std::string_view name, const auto& value) {
    fields.push_back(fmt::format("  \"{}\": {}", name, value));
  };
  add("schema", json_of("holdfast-sim/own-certificate/1"));
  add("version", json_of(version()));
  add("core", json_of(hex16(source_hash())));
  add("simulation", json_of(setup.definition->name));
  add("arguments", json_list(arguments_of(setup)));
  add("ending", json_of(ending_of(report)));
  add("stopped_by", json_of(report.stopped_by));
  add("states", progress.states);
  add("transitions", progress.transitions);
  add("depth", progress.depth);
  add("locals", searched.locals);
  add("reactions", searched.reactions);
  add("histories", searched.reached.histories);
  add("audits", searched.audits);
  add("states_sum", json_of(sum_text(searched.result.states_sum)));
  add("collision_exponent", explore::collision_exponent(progress.states));
  add("judged_by", json_list(judges_of(*setup.definition)));
  add("moments", json_list({searched.reached.moments.begin(), searched.reached.moments.end()}));
  add("never_succeeded", json_list(report.calls_in_vain()));
  add("covered", json_list(coverage_of(setup)));
  add("assumptions", json_list(assumptions_of(setup)));
  add("violation", json_of(searched.result.violation.text));
  add("story", json_list(guest::story_of(setup, searched.confirmed.events)));
  add("seconds", static_cast<double>(report.real_ns) / 1e9);
  add("cpu_seconds", static_cast<double>(report.cpu_ns) / 1e9);
  return fmt::format("{{\n{}\n}}\n", fmt::join(fields, ",\n"));
}

std::string story_text(const guest::Setup& setup, const guest::Played& played) {
  std::string text = "all members are up, and member 1 coordinates; then\n";
  int number = 0;
  for (const std::string& line : guest::story_of(setup, played.events))
    text += fmt::format("  {:>3}  {}\n", ++number, line);
  return played.violation.empty() ? text : text + played.violation + "\n";
}

}  // namespace holdfast::tools
