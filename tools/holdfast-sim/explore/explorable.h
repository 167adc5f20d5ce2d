#pragma once

// The interface between the `explore` command and what it explores.  An Explorable turns settings
// into an ExploreModel, which the command searches and asks for the words of its reports.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>
#include <tl/expected.hpp>

#include "sim/explore/driver/exploration.h"

#include "tools/holdfast-sim/base/record.h"
#include "tools/holdfast-sim/explore/command.h"
#include "tools/holdfast-sim/explore/watch.h"

namespace holdfast::tools {

struct ExploreReport;

// A setting of a model.  It is the flag `--NAME` of the command, and a line of a schedule file.
struct ModelSetting {
  std::string name;
  // How --help shows the value.  Empty: the setting takes no value.  If it ends in "...", the
  // setting is a list with commas, and giving it again adds to the list.
  std::string value;
  std::string help;

  bool is_list() const { return value.ends_with("..."); }
};

struct ModelSettings {
  // One of the names that the Explorable offers.
  std::string name;
  // The settings that were given, by name.
  std::map<std::string, std::string> values = {};
  // Whether the settings come from a schedule file that is to be played.
  bool is_replay = false;

  bool has(const std::string& setting) const { return values.contains(setting); }

  std::string get(const std::string& setting, const std::string& otherwise = "") const;
  std::vector<std::string> list(const std::string& setting) const;
  void add_to_list(const std::string& setting, const std::string& item);
};

// What a subject adds to the report of a search.
struct Findings {
  std::string text;
  // Merged into the JSON certificate.
  nlohmann::ordered_json json = nlohmann::ordered_json::object();
  // Replaces the exit code that the search itself gives.
  std::optional<int> exit_code = {};
};

// A model, with all that reports and schedule files say about it.  The virtual functions have
// defaults for nodes that send the frames and record the events of the log.
struct ExploreModel : explore::Model {
  virtual ~ExploreModel() = default;

  // The bytes of a frame, for people.
  virtual std::string describe_frame(const std::string& frame) const;

  // The counterexample for people, in whole lines.  `trace` asks for every event and frame.
  virtual std::string timeline(const explore::Explored& explored, bool trace) const;

  // The counterexample as a page.  `replay` is the command that plays it again.
  virtual std::string page(const ExploreReport& report, const std::string& replay) const;

  // The exit code for a violation that the oracle has found and the reference has confirmed.
  virtual int exit_code_of(const std::string& /*violation*/) const { return kExitSafety; }

  // Called after every search, before anything is printed.
  virtual Findings findings(const ExploreReport&) const { return {}; }

  // Checks the result by other means.  It may take long or abort, so it is called only after the
  // reports have been written.
  virtual Findings cross_check(const ExploreReport&, const ExploreWatch::Limits&) const {
    return {};
  }

  std::string name;
  // The names of the operations in budgets and schedules, by kind.  Unused kinds have empty names.
  std::vector<std::string> operations;
  // The largest number that a budget may have.
  unsigned amount_max = 100;
  // What the certificate takes for granted.
  std::vector<std::string> assumptions;
  // Where to look if a node goes on in two ways from one state.
  std::string hidden_state;
  // Why there is no goal for --liveness, if there is none.
  std::string why_no_goal = "--liveness needs a goal, and only the log has one";
  // Whether the nodes run a user's code, which the source hash of holdfast does not cover.
  bool is_users_code = false;
  // The exit code if the script cannot be played.
  int exit_code_if_unreachable = kExitUsage;

  // The settings that a schedule file needs, besides the links and the dead frames.
  std::map<std::string, std::string> schedule_settings;
  // These apply where --save, --memory and --states are not given.  Empty or 0: there is none.
  std::string default_save;
  std::uint64_t default_megabytes = 0;
  std::uint64_t default_states = 0;
};

struct ExplorableInfo {
  enum class Default : std::uint8_t { kNone, kFirst, kLast };

  struct Named {
    std::string name;
    std::string text;
  };

  // What the argument of `explore` names, such as "configuration" or "release".
  std::string noun;
  // Which of a program's names is explored if the command gives none.
  Default unnamed = Default::kFirst;
  std::vector<Named> names;
  // The settings that it has besides common_settings().
  std::vector<ModelSetting> settings;
  // Whole lines for the end of --help.
  std::string help = {};
};

using MadeModel = tl::expected<std::unique_ptr<ExploreModel>, std::string>;

class Explorable {
 public:
  virtual ~Explorable() = default;

  virtual ExplorableInfo info() const = 0;

  // The searches that a command with these settings stands for.  Most commands are one search.
  virtual std::vector<ModelSettings> searches(const ModelSettings& given) const { return {given}; }

  // The error says what is wrong with the settings.  The model must not outlive this object.
  virtual MadeModel model(const ModelSettings& settings) const = 0;
};

// The settings that every model has.
std::vector<ModelSetting> common_settings();

// Applies the common settings to a model that has its code, operations and defaults.  A budget
// replaces the default one.  Returns what is wrong, or an empty text.
std::string apply_common_settings(const ModelSettings& settings, ExploreModel& model);

// Finds the subject that has `name`, and fills in the default name if it is empty.
tl::expected<const Explorable*, std::string> find_explorable(const Explorables& subjects,
                                                             std::string& name);

}  // namespace holdfast::tools
