#pragma once

// The interface between the model checker's command `explore` and the systems that it can search.
// An Explorable turns settings into an ExploreModel.  The command searches that model, and asks it
// for the texts that appear in reports.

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

// A setting of a model.  It can be given as the flag `--NAME` of the command, or as a line of a
// schedule file.  A schedule file (schedule.h) stores a model's settings and a sequence of events
// to replay.
struct ModelSetting {
  std::string name;
  // The placeholder with which --help shows the setting's value, or empty if the setting takes no
  // value.  If the placeholder ends in "...", the value is a comma-separated list, and repeating
  // the setting adds to the list.
  std::string value;
  std::string help;

  bool is_list() const { return value.ends_with("..."); }
};

struct ModelSettings {
  // Selects what to explore.  It must be one of the names that the Explorable offers.
  std::string name;
  // The settings that were given, by name.
  std::map<std::string, std::string> values = {};
  // True if the settings come from a schedule file that is being replayed.
  bool is_replay = false;

  bool has(const std::string& setting) const { return values.contains(setting); }

  std::string get(const std::string& setting, const std::string& otherwise = "") const;
  std::vector<std::string> list(const std::string& setting) const;
  void add_to_list(const std::string& setting, const std::string& item);
};

// Additional results that the system under test contributes to the report of a search.
struct Findings {
  std::string text;
  // Fields that are added to the certificate, the JSON report of what the search covered.
  nlohmann::ordered_json json = nlohmann::ordered_json::object();
  // If set, the command exits with this code instead of the one that the search gives.
  std::optional<int> exit_code = {};
};

// A model for the model checker, together with everything that reports and schedule files say about
// it.  The default implementations of the virtual functions suit nodes that use the frames (network
// messages) and trace events of holdfast's replicated log.
struct ExploreModel : explore::Model {
  virtual ~ExploreModel() = default;

  // Formats the bytes of a frame as readable text.
  virtual std::string describe_frame(const std::string& frame) const;

  // Formats the counterexample (the events that lead to a violation) as lines of readable text.  If
  // `trace` is true, every event and frame is listed.
  virtual std::string timeline(const explore::Explored& explored, bool trace) const;

  // Returns an HTML page that shows the counterexample.  `replay` is the command line that replays
  // it.
  virtual std::string page(const ExploreReport& report, const std::string& replay) const;

  // Returns the exit code for a violation that the search has found and that a replay on newly
  // booted nodes has confirmed.
  virtual int exit_code_of(const std::string& /*violation*/) const { return kExitSafety; }

  // Returns this model's additions to the report.  Called after every search, before anything is
  // printed.
  virtual Findings findings(const ExploreReport&) const { return {}; }

  // Checks the result of the search with an independent method.  This may take long or abort, so it
  // is called only after the reports have been written.
  virtual Findings cross_check(const ExploreReport&, const ExploreWatch::Limits&) const {
    return {};
  }

  std::string name;
  // The name of each kind of operation, such as "append", indexed by the kind.  Unused kinds have
  // empty names.  Schedule files and the flag --budget use these names.
  std::vector<std::string> operations;
  // The largest count that a budget may give to one kind of event.  A budget, such as "append=2
  // crash=1", limits how often each kind of event may happen.
  unsigned amount_max = 100;
  // The assumptions of the search, which the certificate lists.
  std::vector<std::string> assumptions;
  // What a user's test has turned off (Subject::left_out).
  std::vector<std::string> left_out;
  // Advice that is printed if a node behaves differently in two runs from states with the same
  // hash.  The hash then omits some of the node's state, and the advice says where to look for that
  // state.
  std::string hidden_state;
  // The flag --liveness checks that a goal state, one in which the system has made the required
  // progress, can be reached.  If the model defines no goal state, this text says why.
  std::string why_no_goal = "--liveness needs a goal, and only the log has one";
  // True if the nodes run a user's code.  The hash of holdfast's sources, which reports show, then
  // does not identify the code under test.
  bool is_users_code = false;
  // A model may have a script: fixed events that lead to the initial state of the search.  This is
  // the exit code if those events cannot be executed.
  int exit_code_if_unreachable = kExitUsage;

  // The settings that a schedule file must store to recreate this model.  The settings of the
  // network are not included, because every schedule file has them anyway (see schedule.h).
  std::map<std::string, std::string> schedule_settings;
  // The defaults for the flags --save, --memory and --states.  An empty string or 0 means that
  // there is no default.  The flag --time has a default if `is_users_code`.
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

  // The word for the kind of thing that the argument of `explore` selects, such as "configuration"
  // or "release".
  std::string noun;
  // Says which name is explored if the command line gives none.  With kFirst, that is the first
  // name of each Explorable of the program, one after the other.
  Default unnamed = Default::kFirst;
  std::vector<Named> names;
  // The settings that this system accepts in addition to common_settings().
  std::vector<ModelSetting> settings;
  // Lines of text that are appended to the output of --help.
  std::string help = {};
};

using MadeModel = tl::expected<std::unique_ptr<ExploreModel>, std::string>;

class Explorable {
 public:
  virtual ~Explorable() = default;

  virtual ExplorableInfo info() const = 0;

  // Returns the settings of each search that a command with these settings runs.  Most commands run
  // only one search.
  virtual std::vector<ModelSettings> searches(const ModelSettings& given) const { return {given}; }

  // Builds the model, or returns an error that says what is wrong with the settings.  The model
  // must not outlive this object.
  virtual MadeModel model(const ModelSettings& settings) const = 0;
};

// Returns the settings that every model accepts.
std::vector<ModelSetting> common_settings();

// Applies to `model` those values in `settings` that belong to common_settings().  A budget in
// `settings` replaces the model's default budget.  Returns an error message, or an empty string on
// success.  Requires: the caller has filled in the fields that `model` inherits from
// explore::Model, its `operations` and its `default_...` fields.
std::string apply_common_settings(const ModelSettings& settings, ExploreModel& model);

// Finds the Explorable that offers `name`.  If `name` is empty, sets it to the default name.
tl::expected<const Explorable*, std::string> find_explorable(const Explorables& subjects,
                                                             std::string& name);

}  // namespace holdfast::tools
