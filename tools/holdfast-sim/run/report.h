#pragma once

// Every format in which people, CI systems and programs get an account.

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/run/summary.h"

namespace holdfast::tools {

enum class Detail : std::uint8_t {
  kShort,  // a screenful
  kWhole,  // with a line for every kind of fault, and for every point that was not reached
};

// "412 seeds, 206.0 seeds/s, ...": while it runs.
std::string progress_text(const Summary& account);

// The line that replays a failure: its file if it has one.  `program` is how this program was
// called, `choice` the arguments that chose the run.
std::string replay_line(const FailedSeed& failed,
                        std::string_view program,
                        std::string_view choice);

// What failed where, and the lines that replay it.
std::string failure_text(const FailedSeed& failed, std::string_view program, const Choice& choice);

std::string summary_text(const Summary& account, Detail detail);

// Names with what they are, a line each.
using Rows = std::vector<std::pair<std::string, std::string>>;

std::string to_text(const Rows& rows);

// "1,199 passed, 1 failed, 0 undecided"
std::string outcome_text(const Summary& account);

// The figures but the seeds.  `real_time` says whose that is.
Rows figures_of(const Summary& account, std::string_view real_time);

// All of it, and a line for every kind of fault and for every point that was not reached.
std::string whole_text(const Summary& account, std::string_view real_time);

// Something that failed.
struct Incident {
  // "seed 17"
  std::string who;
  // Of its test case; those of one name are one case.
  std::string name;
  // "agreement (safety)"
  std::string broke;
  // In one line, and all there is to say.
  std::string what;
  std::string text;
  // How its process died; empty: it did not.
  std::string crash;
  // The check that was false, as FILE:LINE if it has a place.
  std::string check;
  // Not empty: it does not count, and why.
  std::string quarantined;
  // The line that plays it again.
  std::string replay;
  // For the test cases of the properties.
  std::vector<ViolationRecord> found;
  // What a client could lose, and FailedSeed::story; either may be empty.
  std::string impact;
  std::string story;
};

// What else is to be said, a line each.
struct Notes {
  // Notices are no failures.
  enum class Level : std::uint8_t { kError, kWarning, kNotice };

  Level level = Level::kNotice;
  // "sweep: missing", for readers who see nothing else.
  std::string topic;
  std::string title;
  std::vector<std::string> lines;
};

// Whatever was played, for every format but text for people.
struct Report {
  // "holdfast-sim sweep wipes"
  std::string name;
  // Each property of this subject is a test case; never null.
  const scenarios::Subject* subject = &scenarios::log_subject();
  std::string scenario;
  std::string profile;
  int exit_code = 0;
  std::uint64_t real_ns = 0;
  Rows rows;
  std::vector<Incident> incidents;
  // Test cases that passed, besides those of the properties.
  std::vector<std::string> passed;
  std::vector<Notes> notes;
  // Paths that no run took, in code that the failures involve.
  std::vector<std::string> unreached;
  // The whole, with a schema of its own (docs/test/simulator.md).
  nlohmann::ordered_json json;
};

// One test case per property, incident, and note that is no notice.
std::string to_junit(const Report& report);

// A section with a heading of its own.
std::string to_markdown(const Report& report);

// Workflow commands of GitHub, which shows them beside the source: one for each incident, and for
// each kind of notes.
std::string to_annotations(const Report& report);

// The first lines of a long list.
std::string bulleted(const std::vector<std::string>& lines, std::string_view bullet);

// Where reports go besides the text.
struct ReportFiles {
  // To write, or, for Markdown, to append to; empty: none.
  std::string json;
  std::string junit;
  std::string markdown;
  // Prints annotations.
  bool annotate = false;
};

// What is wrong, or nothing.
std::string publish(const Report& report, const ReportFiles& files);

}  // namespace holdfast::tools
