#include "tools/holdfast-sim/flags.h"

#include <algorithm>
#include <string_view>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "real/program/build.h"
#include "sim/plan/knobs.h"
#include "sim/plan/text.h"

namespace holdfast::tools {
namespace {

constexpr unsigned kJobsMax = 256;

void choose_scenario(Choice& choice, const std::string& flag, const std::string& text) {
  if (const scenarios::Subject* const subject = find_subject(choice.subjects, text)) {
    choice.subject = subject;
    choice.is_first_of_several = false;
    choice.scenario = find_scenario(*subject, text);
    return;
  }
  std::vector<std::string_view> all;
  std::vector<std::string_view> similar;
  for (const scenarios::Subject* const subject : choice.subjects) {
    for (const scenarios::Scenario& each : subject->scenarios()) {
      all.push_back(each.name);
      if (each.name.find(text) != std::string_view::npos) similar.push_back(each.name);
    }
  }
  const std::string names = fmt::to_string(fmt::join(similar.empty() ? all : similar, ", "));
  refuse(flag, text, "is not a scenario; use one of " + names);
}

void add_switches(CLI::App& app, Choice& choice) {
  const std::span<const std::string> known = choice.subject->switches();
  app.add_option_function<std::vector<std::string>>(
         "--with",
         [&choice](const std::vector<std::string>& names) {
           choice.switches.insert(names.begin(), names.end());
         },
         known.empty() ? std::string("turn on a switch; there is none")
                       : fmt::format("turn on a switch: {}", fmt::join(known, ", ")))
      ->type_name("SWITCH")
      ->allow_extra_args(false);
}

}  // namespace

void refuse(const std::string& flag, const std::string& value, const std::string& use) {
  throw CLI::ValidationError(flag, fmt::format("'{}' {}", value, use));
}

std::uint64_t seed_of(const std::string& flag, const std::string& text) {
  const auto seed = sim::parse_unsigned(text);
  if (!seed) refuse(flag, text, "is not a seed; use a number from 0 to 2^64-1, such as 42 or 0x2a");
  return *seed;
}

std::uint64_t count_of(const std::string& flag, const std::string& text) {
  const auto count = sim::parse_unsigned(text);
  if (!count || *count == 0) refuse(flag, text, "is not a count; use a number of at least 1");
  return *count;
}

Duration duration_of(const std::string& flag, const std::string& text) {
  std::optional<Duration> duration = sim::parse_duration(text);
  if (!duration && text.size() > 1 && text.size() < 8 &&
      (text.back() == 'm' || text.back() == 'h')) {
    const auto number = sim::parse_unsigned(std::string_view(text).substr(0, text.size() - 1));
    const std::int64_t unit = text.back() == 'm' ? 60 : 3600;
    if (number) duration = Duration::seconds(static_cast<std::int64_t>(*number) * unit);
  }
  if (!duration || duration->ns() <= 0) {
    refuse(flag, text, "is not a duration; use a number with a unit: 500ms, 60s, 10m, 2h");
  }
  return *duration;
}

sim::Profile profile_of(const std::string& flag, const std::string& text) {
  for (std::size_t i = 0; i < sim::kProfileNames.size(); ++i)
    if (text == sim::kProfileNames[i]) return static_cast<sim::Profile>(i);
  refuse(flag,
         text,
         "is not a profile; use default (faults stay within the fault budget) or beyond (they "
         "exceed it)");
}

std::pair<std::string, std::string> setting_of(const std::string& flag, const std::string& text) {
  const std::size_t equals = text.find('=');
  if (equals == 0 || equals == std::string::npos) {
    refuse(
        flag,
        text,
        "is not a setting; use NAME=VALUE, such as nodes=5 (see " + simulator_command() + " list)");
  }
  return {text.substr(0, equals), text.substr(equals + 1)};
}

void add_scenario(CLI::App& app, const std::string& name, Choice& choice, CommandLine& line) {
  choice = default_choice(line.subjects);
  const bool plays_all = app.get_name() == "run" || app.get_name() == "soak";
  if (!choice.subject->runs_log()) add_switches(app, choice);
  add(
      app,
      name,
      [&choice, &line](const std::string& flag, const std::string& text) {
        line.later.push_back([&choice, flag, text] { choose_scenario(choice, flag, text); });
      },
      fmt::format("the scenario (default {}{}; {} list shows all)",
                  choice.scenario->name,
                  choice.is_first_of_several && plays_all ? ", and then each other one" : "",
                  simulator_command()))
      ->type_name("NAME");
}

void add_profile(CLI::App& app, Choice& choice) {
  add(
      app,
      "--profile",
      [&choice](const auto& flag, const auto& text) { choice.profile = profile_of(flag, text); },
      "which faults happen: default (what the protocol promises to survive) or beyond")
      ->type_name("P");
}

void add_settings(CLI::App& app, Choice& choice) {
  add(
      app,
      "--sim-time",
      [&choice](const auto& flag, const auto& text) { choice.sim_time = duration_of(flag, text); },
      "for how long faults start and clients send requests, in simulated time (default: drawn from "
      "the seed)")
      ->type_name("T");
  app.add_option_function<std::vector<std::string>>(
         "--set",
         [&choice](const std::vector<std::string>& all) {
           for (const std::string& text : all)
             choice.settings.push_back(setting_of("--set", text));
         },
         "override a setting that the seed would draw, such as nodes=5 (repeat the flag for more)")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
}

void add_jobs(CLI::App& app, unsigned& jobs) {
  jobs = std::max(1u, std::thread::hardware_concurrency());
  add(
      app,
      "--jobs",
      [&jobs](const auto& flag, const auto& text) {
        const std::uint64_t count = count_of(flag, text);
        if (count > kJobsMax) refuse(flag, text, fmt::format("is too many; use 1 to {}", kJobsMax));
        jobs = static_cast<unsigned>(count);
      },
      fmt::format("worker processes (default {}: one per processor)", jobs))
      ->type_name("J");
}

}  // namespace holdfast::tools
