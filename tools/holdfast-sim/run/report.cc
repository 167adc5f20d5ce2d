#include "tools/holdfast-sim/run/report.h"

#include <algorithm>
#include <cstdio>
#include <set>

#include <fmt/format.h>

#include "protocol/env/check.h"

#include "protocol/text/terminal_text.h"

#include "real/program/files.h"

#include "properties/catalog.h"
#include "scenarios/log_subject.h"
#include "tools/holdfast-sim/base/choice.h"
#include "tools/holdfast-sim/base/print.h"

namespace holdfast::tools {
namespace {

// Reports for people show only this many lines of a list; the JSON report has all lines.
constexpr std::size_t kLinesMax = 20;

// Escapes text for a table cell, which must have no line breaks and no Markdown or HTML markup.
std::string markdown_cell(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '\n' || c == '\r') {
      out += ' ';
    } else if (c == '&') {
      out += "&amp;";
    } else if (c == '<') {
      out += "&lt;";
    } else {
      if (std::string_view("\\`*_{}[]|#~").find(c) != std::string_view::npos) out += '\\';
      out += c;
    }
  }
  return out;
}

class JunitSuite {
 public:
  explicit JunitSuite(const Report& report) : report_(report) {}

  // Adds a test case, which passed if `failure` is empty.  `incident` gives the details.
  void add(std::string_view name, std::string_view failure, const Incident& incident) {
    ++count_;
    cases_ += fmt::format("  <testcase classname=\"holdfast-sim.{}\" name=\"{}\"",
                          xml_escaped(report_.scenario),
                          xml_escaped(name));
    // Some viewers use these attributes to show the source beside the test case.
    if (const auto place = source_line_of(incident.check)) {
      cases_ += fmt::format(" file=\"{}\" line=\"{}\"", xml_escaped(place->file), place->line);
    }
    if (failure.empty()) {
      cases_ += "/>\n";
    } else if (!incident.quarantined.empty()) {
      ++skipped_;
      cases_ += fmt::format(">\n    <skipped message=\"{}\"/>\n  </testcase>\n",
                            xml_escaped("quarantined: " + incident.quarantined));
    } else {
      ++failed_;
      cases_ += fmt::format(">\n    <failure message=\"{}\">{}</failure>\n  </testcase>\n",
                            xml_escaped(failure.substr(0, failure.find('\n'))),
                            xml_escaped(failure));
    }
  }

  // Adds a test case with the property's first violation, preferring one that is not quarantined.
  void add_property(std::string_view property) {
    Incident first;
    for (const Incident& incident : report_.incidents)
      for (const ViolationRecord& found : incident.found) {
        if (found.property != property) continue;
        if (!first.text.empty() && (first.quarantined.empty() || !incident.quarantined.empty())) {
          continue;
        }
        first = {.text = fmt::format("{}, event {}: {}", incident.who, found.event, found.text),
                 .check = found.check,
                 .quarantined = incident.quarantined};
      }
    add(property, first.text, first);
  }

  // Adds a failed test case if the exit code is an error although no test case has failed.
  // Otherwise an interrupted or unfinished run would look like a passed one in the JUnit file.
  void add_unexplained_exit() {
    if (report_.exit_code == kExitPassed || failed_ > 0) return;
    add("result",
        fmt::format("{} (exit code {})", exit_name(report_.exit_code), report_.exit_code),
        {});
  }

  std::string to_xml() const {
    return fmt::format(
               "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
               "<testsuite name=\"{}\" tests=\"{}\" failures=\"{}\" skipped=\"{}\" "
               "time=\"{:.3f}\">\n",
               xml_escaped(report_.name),
               count_,
               failed_,
               skipped_,
               static_cast<double>(report_.real_ns) / 1e9) +
           cases_ + "</testsuite>\n";
  }

 private:
  const Report& report_;
  std::string cases_;
  std::size_t count_ = 0;
  std::size_t failed_ = 0;
  std::size_t skipped_ = 0;
};

// Puts text into a code block whose fence is so long that no line of the text can close it.
std::string fenced(const std::string& text) {
  std::string fence = "```";
  while (text.find(fence) != std::string::npos)
    fence += '`';
  return fmt::format("{0}\n{1}{2}{0}\n", fence, text, text.ends_with('\n') ? "" : "\n");
}

// Lists the new failures and the known ("quarantined") ones, with the commands that replay them.
std::string incidents_section(const Report& report) {
  std::string counted;
  std::string quarantined;
  std::string lines;
  for (const Incident& incident : report.incidents) {
    const bool counts = incident.quarantined.empty();
    (counts ? counted : quarantined) += fmt::format("| {} | {} | {} | {} |\n",
                                                    markdown_cell(incident.who),
                                                    markdown_cell(incident.broke),
                                                    markdown_cell(incident.what),
                                                    markdown_cell(incident.check));
    if (!counts) {
      quarantined +=
          fmt::format("| | | quarantined: {} | |\n", markdown_cell(incident.quarantined));
    }
    lines += incident.replay + "\n";
  }
  constexpr std::string_view kHead = "| run | property | what | check |\n|---|---|---|---|\n";
  std::string text;
  if (!counted.empty()) text += fmt::format("\n**Failed**\n\n{}{}", kHead, counted);
  if (!quarantined.empty()) text += fmt::format("\n**Quarantined**\n\n{}{}", kHead, quarantined);
  if (!lines.empty()) text += "\nReplay with\n\n" + fenced(lines);
  return text;
}

std::string list_section(std::string_view title, const std::vector<std::string>& lines) {
  if (lines.empty()) return "";
  std::vector<std::string> cells;
  for (const std::string& line : lines)
    cells.push_back(markdown_cell(line));
  return fmt::format("\n**{}**\n\n", title) + bulleted(cells, "* ");
}

// Lists, for each failure that is not a known ("quarantined") one, what it would mean for users and
// the events that led to it.
std::string stories_section(const Report& report) {
  std::vector<std::string> impacts;
  std::string stories;
  for (const Incident& incident : report.incidents) {
    if (!incident.quarantined.empty()) continue;
    const std::string impact = incident.broke + ": " + incident.impact;
    if (!incident.impact.empty() && std::ranges::count(impacts, impact) == 0)
      impacts.push_back(impact);
    if (incident.story.empty()) continue;
    stories += fmt::format(
        "\n"
        "**Timeline of {}**\n\n"
        "If the run was shrunk, its members, calls and positions differ from those in the "
        "table.\n\n"
        "{}",
        markdown_cell(incident.who),
        fenced(incident.story));
  }
  return list_section("Impact", impacts) + stories +
         list_section("Not reached by any run, in code that the failure involves",
                      report.unreached);
}

// Writes each character as %XX that would end the message or a property of a workflow command
// (https://docs.github.com/en/actions/reference/workflow-commands-for-github-actions).
std::string percent_escaped(std::string_view text, std::string_view special) {
  std::string out;
  for (const char c : text) {
    if (special.find(c) == std::string_view::npos) {
      out += c;
    } else {
      out += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return out;
}

std::string_view level_name(Notes::Level level) {
  switch (level) {
    case Notes::Level::kError:
      return "error";
    case Notes::Level::kWarning:
      return "warning";
    case Notes::Level::kNotice:
      return "notice";
  }
  HOLDFAST_UNREACHABLE("level of notes");
}

// Returns an annotation, which GitHub shows beside the source line if `check` names one.
std::string annotation(Notes::Level level,
                       std::string_view check,
                       std::string_view title,
                       std::string_view text) {
  constexpr std::string_view kSpecial = "%\r\n:,";
  const auto place = source_line_of(check);
  return fmt::format(
      "::{} {}title={}::{}\n",
      level_name(level),
      place ? fmt::format("file={},line={},", percent_escaped(place->file, kSpecial), place->line)
            : "",
      percent_escaped(title, kSpecial),
      percent_escaped(text, "%\r\n"));
}

}  // namespace

std::string bulleted(const std::vector<std::string>& lines, std::string_view bullet) {
  std::string text;
  for (std::size_t i = 0; i < std::min(lines.size(), kLinesMax); ++i)
    text += std::string(bullet) + lines[i] + "\n";
  if (lines.size() > kLinesMax) {
    text += fmt::format("{}and {} more\n", bullet, lines.size() - kLinesMax);
  }
  return text;
}

std::string to_junit(const Report& report) {
  JunitSuite suite(report);
  const auto profile = report.profile == name_of(sim::Profile::kDefault)
                           ? properties::Profile::kBudget
                           : properties::Profile::kBeyond;
  for (const properties::PropertyInfo* info : report.subject->properties())
    if (is_active(*info, profile)) suite.add_property(info->name);
  for (const std::string& name : report.passed)
    suite.add(name, "", {});
  std::set<std::string> told;
  for (const Incident& incident : report.incidents)
    if (told.insert(incident.name).second) suite.add(incident.name, incident.text, incident);
  for (const Notes& notes : report.notes) {
    if (notes.level == Notes::Level::kNotice) continue;
    for (const std::string& line : notes.lines)
      suite.add(fmt::format("{}: {}", notes.title, line), line, {});
  }
  suite.add_unexplained_exit();
  return suite.to_xml();
}

std::string to_markdown(const Report& report) {
  std::string text = fmt::format(
      "### {}: {}\n\n| | |\n|---|---|\n", markdown_cell(report.name), exit_name(report.exit_code));
  for (const auto& [name, value] : report.rows)
    text += fmt::format("| {} | {} |\n", name, markdown_cell(value));
  text += incidents_section(report) + stories_section(report);
  for (const Notes& notes : report.notes)
    text += list_section(notes.title, notes.lines);
  return protocol_text::terminal_lines(text) + "\n";
}

std::string to_annotations(const Report& report) {
  std::string all;
  for (const Incident& incident : report.incidents) {
    std::string text = incident.who + ": " + incident.what;
    if (!incident.crash.empty()) text += "\n" + incident.crash;
    if (!incident.quarantined.empty()) text += "\nquarantined: " + incident.quarantined;
    all += annotation(incident.quarantined.empty() ? Notes::Level::kError : Notes::Level::kWarning,
                      incident.check,
                      "holdfast-sim: " + incident.broke,
                      text + "\nreplay: " + incident.replay);
  }
  for (const Notes& notes : report.notes) {
    if (notes.lines.empty()) continue;
    std::string text = bulleted(notes.lines, "");
    text.pop_back();
    all += annotation(notes.level, "", "holdfast-sim " + notes.topic, text);
  }
  return all;
}

std::string publish(const Report& report, const ReportFiles& files) {
  if (files.annotate) fmt::print("{}", protocol_text::terminal_lines(to_annotations(report)));
  std::fflush(stdout);
  std::string problem;
  if (!files.json.empty()) {
    // Invalid UTF-8 is replaced, because the JSON may hold any output of a crashed process.
    problem = write_file(
        files.json,
        report.json.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n");
  }
  if (problem.empty() && !files.junit.empty()) problem = write_file(files.junit, to_junit(report));
  if (problem.empty() && !files.markdown.empty()) {
    problem = append_file(files.markdown, to_markdown(report));
  }
  return problem;
}

}  // namespace holdfast::tools
