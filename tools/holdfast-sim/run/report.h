#pragma once

// Formats the results of many simulated runs (a Summary) as text, JSON, JUnit XML, Markdown and
// GitHub annotations.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/run/summary.h"

namespace holdfast::tools {

enum class Detail : std::uint8_t {
  kShort,  // About one screen of text.
  // Adds a line for each kind of fault, and for each coverage point (a marker on a rare path of the
  // code) that was not reached.
  kWhole,
};

// Returns the progress line that is shown while seeds run, such as "412 seeds, 206.0 seeds/s, ...".
std::string progress_text(const Summary& totals);

// Returns the command line that replays a failure, from its plan file (the saved settings, faults
// and operations of the run) if it has one, and otherwise from its seed.  `program` is the name
// under which this program was started, and `choice` holds the arguments that selected the scenario
// (the simulated setup) and its settings.
std::string replay_line(const FailedSeed& failed,
                        std::string_view program,
                        std::string_view choice);

// Describes a failure, and gives the command lines that replay it.  Detail::kShort leaves out later
// violations, and shortens the timeline.
std::string failure_text(const FailedSeed& failed,
                         std::string_view program,
                         const Choice& choice,
                         Detail detail = Detail::kWhole);

// Returns the result of a successful command in one line, such as "1,000 clusters passed: 3.6
// simulated hours in 91 seconds".
std::string success_text(const Summary& totals, const scenarios::Subject& subject);

// Formats the totals of all runs.  With Detail::kShort, the statistics are left out if a seed has
// failed, unless all failures are quarantined (known and tolerated).
std::string summary_text(const Summary& totals, Detail detail);

// A table with a label and a value in each row.  to_text() prints one line per row.
using Rows = std::vector<std::pair<std::string, std::string>>;

std::string to_text(const Rows& rows);

// Returns the counts of outcomes, such as "1,199 passed, 1 failed, 0 undecided".  An undecided run
// neither passed nor failed, for example because it reached its limit of events.
std::string outcome_text(const Summary& totals);

// Returns a row for each kind of call to a user's state machine, with the counts of its outcomes.
Rows call_rows(const Summary& totals);

// Returns the statistics of the summary, except for the counts of seeds.  `real_time` is the label
// for the row with the elapsed real time.
Rows figures_of(const Summary& totals, std::string_view real_time);

// Returns all statistics, with a line for each kind of fault and for each coverage point that was
// not reached.
std::string whole_text(const Summary& totals, std::string_view real_time);

// One failure in a report.
struct Incident {
  // The run that failed, such as "seed 17".
  std::string who;
  // The name of the JUnit test case.  Incidents with the same name share one test case.
  std::string name;
  // The violated property and its kind, such as "agreement (safety)".
  std::string broke;
  // `what` describes the failure in one line, and `text` describes it in full.
  std::string what;
  std::string text;
  // Says how the run's process died.  Empty if the process did not die.
  std::string crash;
  // The check that failed, as FILE:LINE if it has a source location.
  std::string check;
  // If not empty, the failure is quarantined (known and tolerated), and this text gives the reason.
  std::string quarantined;
  // The command line that replays the run.
  std::string replay;
  // The run's violations, which make the JUnit test cases of their properties fail.
  std::vector<ViolationRecord> found;
  // `impact` says what a client could lose through the violation, and `story` is a readable
  // timeline of the run.  Either may be empty.
  std::string impact;
  std::string story;
};

// A titled list of messages that a report has in addition to the failures.
struct Notes {
  // Errors and warnings appear as failed JUnit test cases, and notices do not.
  enum class Level : std::uint8_t { kError, kWarning, kNotice };

  Level level = Level::kNotice;
  // A short name that is clear without the rest of the report, such as "sweep: missing" for the
  // parts of a range of seeds that have no result.
  std::string topic;
  std::string title;
  std::vector<std::string> lines;
};

// The result of a command, from which every format except plain text is generated.
struct Report {
  // The title of the report, which names the program and the scenario.
  std::string name;
  // The system under test; never null.  Each of its properties becomes a JUnit test case.
  const scenarios::Subject* subject = &scenarios::log_subject();
  std::string scenario;
  std::string profile;
  int exit_code = 0;
  std::uint64_t real_ns = 0;
  Rows rows;
  std::vector<Incident> incidents;
  // The names of the test cases that passed, apart from the test cases for properties.
  std::vector<std::string> passed;
  std::vector<Notes> notes;
  // The coverage points that no run reached and that lie in the code which is meant to ensure a
  // violated property (points.h).
  std::vector<std::string> unreached;
  // The complete report as JSON.  Each command has its own schema (docs/test/simulator.md).
  nlohmann::ordered_json json;
};

// Returns JUnit XML with one test case for each property, each incident, and each error or warning
// in `notes`.
std::string to_junit(const Report& report);

// Returns the report as a Markdown section, including its heading.
std::string to_markdown(const Report& report);

// Returns GitHub workflow commands, which GitHub shows beside the source code.  There is one for
// each incident and one for each element of `notes`.
std::string to_annotations(const Report& report);

// Formats `lines` as a list, with `bullet` before each line.  Of a long list, only the first lines
// and the number of omitted lines are shown.
std::string bulleted(const std::vector<std::string>& lines, std::string_view bullet);

// Selects the report formats that are produced in addition to the plain text.
struct ReportFiles {
  // The paths of the report files; an empty path turns that format off.  The Markdown file is
  // appended to, and the others are overwritten.
  std::string json;
  std::string junit;
  std::string markdown;
  // If true, GitHub annotations are printed.
  bool annotate = false;
};

// Writes the report in the formats that `files` selects.  Returns an error message, or an empty
// string on success.
std::string publish(const Report& report, const ReportFiles& files);

}  // namespace holdfast::tools
