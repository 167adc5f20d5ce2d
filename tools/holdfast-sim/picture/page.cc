// The HTML page is a template (page.html) with the picture embedded as JSON.  Rows and messages are
// stored as columns of numbers, and each text only once, so 50,000 events take a few megabytes.

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "protocol/model/text.h"

#include "real/program/build.h"

#include "picture_template.h"
#include "properties/facts/judge.h"
#include "scenarios/log_subject.h"
#include "tools/holdfast-sim/base/text.h"
#include "tools/holdfast-sim/picture/picture.h"

namespace holdfast::tools {
namespace {

using Json = nlohmann::ordered_json;

// This CSS hides the page's panels for log positions and ballots, which have no meaning when the
// code under test is not holdfast's log.
constexpr std::string_view kHideLogPanels =
    "#states, #position, #facts, #failure .sentence, label:has(#filter-position), "
    "label:has(#filter-ballot) { display: none; }\n";

template <typename Index>
Json or_none(const std::optional<Index>& index) {
  return index ? Json(*index) : Json(-1);
}

// Gives each distinct ballot an index, so that the page stores its text only once.
class Ballots {
 public:
  Json of(const std::optional<Ballot>& ballot) {
    if (!ballot) return -1;
    const auto [known, is_new] = known_.try_emplace(*ballot, list_.size());
    if (is_new) list_.push_back(ballot_text(*ballot));
    return known->second;
  }

  Json take() { return std::move(list_); }

 private:
  std::map<Ballot, std::size_t> known_;
  Json list_ = Json::array();
};

Json kinds_json(const Picture& picture) {
  Json rows = Json::array();
  for (const PictureKind& kind : picture.kinds)
    rows.push_back({kind.name, name_of(kind.group)});
  return rows;
}

// Stores the rows (the events that the page shows) as one JSON array per field.  For a row that
// concerns several log positions, `range` holds its index and its last position.
Json rows_json(const Picture& picture, Ballots& ballots) {
  Json time = Json::array(), step = Json::array(), node = Json::array(), peer = Json::array();
  Json kind = Json::array(), text = Json::array(), sequence = Json::array();
  Json position = Json::array(), ballot = Json::array(), message = Json::array();
  Json range = Json::array(), operation = Json::array(), marks = Json::array();
  // A row's time and its number of simulator steps are stored as differences to the previous row,
  // which have fewer digits.
  PictureRow last;
  for (std::size_t i = 0; i < picture.rows.size(); ++i) {
    const PictureRow& row = picture.rows[i];
    time.push_back(row.time_ns - last.time_ns);
    step.push_back(row.step - last.step);
    last.time_ns = row.time_ns;
    last.step = row.step;
    node.push_back(row.node.value);
    peer.push_back(row.peer.value);
    kind.push_back(row.kind);
    text.push_back(row.text);
    sequence.push_back(or_none(row.sequence));
    ballot.push_back(ballots.of(row.subject.ballot));
    message.push_back(or_none(row.message));
    operation.push_back(or_none(row.operation));
    if (row.mark != scenarios::LineMark::kNone)
      marks.push_back({i, std::string(1, static_cast<char>(row.mark))});
    const auto& about = row.subject.positions;
    position.push_back(about ? Json(about->first.value) : Json(-1));
    if (about && about->first != about->last) range.push_back({i, about->last.value});
  }
  return {{"time", std::move(time)},
          {"step", std::move(step)},
          {"node", std::move(node)},
          {"peer", std::move(peer)},
          {"kind", std::move(kind)},
          {"text", std::move(text)},
          {"event", std::move(sequence)},
          {"position", std::move(position)},
          {"range", std::move(range)},
          {"ballot", std::move(ballot)},
          {"message", std::move(message)},
          {"operation", std::move(operation)},
          {"marks", std::move(marks)}};
}

Json messages_json(const Picture& picture) {
  Json from = Json::array(), to = Json::array(), fate = Json::array(), marks = Json::array();
  Json sent = Json::array(), held = Json::array(), ended = Json::array();
  for (const PictureMessage& message : picture.messages) {
    from.push_back(message.from.value);
    to.push_back(message.to.value);
    fate.push_back(static_cast<int>(message.fate));
    marks.push_back((message.damaged ? 1 : 0) + (message.duplicate ? 2 : 0));
    sent.push_back(or_none(message.sent));
    held.push_back(or_none(message.held));
    ended.push_back(or_none(message.ended));
  }
  Json fates = Json::array();
  for (int i = 0; i <= static_cast<int>(PictureMessage::Fate::kReceiverDown); ++i)
    fates.push_back(name_of(static_cast<PictureMessage::Fate>(i)));
  return {{"from", std::move(from)},
          {"to", std::move(to)},
          {"fate", std::move(fate)},
          {"marks", std::move(marks)},
          {"sent", std::move(sent)},
          {"held", std::move(held)},
          {"ended", std::move(ended)},
          {"fates", std::move(fates)}};
}

Json spans_json(const Picture& picture) {
  Json rows = Json::array();
  for (const PictureSpan& span : picture.spans) {
    Json nodes = Json::array();
    for_each_node(span.nodes, [&](NodeId id) { nodes.push_back(id.value); });
    rows.push_back({{"kind", name_of(span.kind)},
                    {"nodes", std::move(nodes)},
                    {"first", span.first},
                    {"last", or_none(span.last)},
                    {"before", span.begun_before},
                    {"text", span.text},
                    {"outcome", span.outcome}});
  }
  return rows;
}

std::string_view life_text(const MemberState& state) {
  switch (state.life) {
    case MemberState::Life::kDown:
      return "down";
    case MemberState::Life::kOpening:
      return "opening";
    case MemberState::Life::kUp:
      return status_name(state.status);
  }
  return "down";
}

// Returns the members' states over time as JSON.  A member that is down, or is still opening its
// data directory, gets only its status, without the fields that describe its log.
Json states_json(const Picture& picture) {
  Json rows = Json::array();
  for (const PictureState& each : picture.states) {
    const MemberState& state = each.state;
    Json row = {{"step", each.step}, {"node", each.node.value}, {"status", life_text(state)}};
    if (state.paused) row["paused"] = true;
    if (state.life == MemberState::Life::kUp && !picture.tested->runs_log()) {
      row["status"] = "up";
    } else if (state.life == MemberState::Life::kUp) {
      Json learned = Json::array();
      for (const Interval& run : state.learned) {
        learned.push_back(run.first.value);
        learned.push_back(run.last.value);
      }
      row["incarnation"] = state.incarnation.value;
      row["promised"] = ballot_text(state.promised);
      row["begin"] = state.begin.value;
      row["end"] = state.end ? Json(state.end->value) : Json(-1);
      row["learned"] = std::move(learned);
      if (state.coordinating) row["coordinating"] = true;
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

Json records_json(const Picture& picture) {
  Json rows = Json::array();
  for (const PictureRecord& each : picture.records)
    rows.push_back({each.step, each.node.value, each.position.value, each.text});
  return rows;
}

Json found_json(const ViolationRecord& found, const scenarios::Subject& tested) {
  Json json = {{"property", found.property},
               {"kind", found.kind},
               {"event", found.event},
               {"time_ns", found.time_ns},
               {"node", found.node},
               {"text", found.text},
               {"check", found.check}};
  for (const properties::PropertyInfo* const info : tested.properties()) {
    if (info->name != found.property) continue;
    json["statement"] = info->statement;
    json["reference"] = info->reference;
    break;
  }
  return json;
}

// Lists the violations of the most serious kind first, because the page opens at the first one.
Json failures_json(const Picture& picture) {
  Json rows = Json::array();
  const std::string_view heaviest = exit_name(picture.result.exit_code());
  for (const bool first : {true, false})
    for (const ViolationRecord& found : picture.result.found)
      if ((found.kind == heaviest) == first) rows.push_back(found_json(found, *picture.tested));
  return rows;
}

std::string_view outcome_name(const SeedRecord& result) {
  if (result.exit_code() != kExitPassed) return exit_name(result.exit_code());
  return result.figures.outcome == scenarios::RunOutcome::kUndecided ? "undecided" : "passed";
}

// Returns what the page calls each machine, in the order of their ids.
Json machines_json(const Picture& picture) {
  const bool is_program = picture.tested->kind() == scenarios::Subject::Kind::kProgram;
  Json nouns = Json::array();
  for (int id = 1; id <= picture.nodes; ++id) {
    if (id > picture.nodes - picture.tested->client_machines()) {
      nouns.push_back("client");
    } else {
      nouns.push_back(id <= picture.members ? "member" : is_program ? "server" : "node");
    }
  }
  return nouns;
}

Json run_json(const Picture& picture) {
  const SeedRecord& result = picture.result;
  return {{"scenario", picture.scenario},
          {"profile", picture.profile},
          {"seed", std::to_string(picture.seed)},
          {"title", picture.title()},
          {"nodes", picture.nodes},
          {"members", picture.members},
          {"machines", machines_json(picture)},
          {"quorum", picture.quorum},
          {"program", program_line(picture.tested->code_digest())},
          {"core", hex16(source_hash(picture.tested->code_digest()))},
          {"fingerprint", hex16(result.figures.fingerprint)},
          {"replay", picture.replay},
          {"outcome", outcome_name(result)},
          {"failed", result.failed()},
          {"note", result.note},
          {"simulated_ns", result.figures.simulated_ns},
          {"world_events", result.figures.counters.events},
          {"last_event", or_none(picture.last_sequence)},
          {"from", picture.window.from},
          {"to", or_none(picture.window.to)},
          {"failures", failures_json(picture)}};
}

Json picture_json(const Picture& picture) {
  Ballots ballots;
  Json rows = rows_json(picture, ballots);
  return {{"schema", "holdfast-sim/picture/1"},
          {"run", run_json(picture)},
          {"kinds", kinds_json(picture)},
          {"texts", picture.texts},
          {"ballots", ballots.take()},
          {"rows", std::move(rows)},
          {"messages", messages_json(picture)},
          {"spans", spans_json(picture)},
          {"states", states_json(picture)},
          {"records", records_json(picture)}};
}

// Serialises JSON for use inside a <script> element, so that no text can end the element or begin a
// comment.  Escaping every '<' is safe, because JSON has that character only in strings.
std::string script_safe(const Json& json) {
  const std::string text = json.dump(-1, ' ', false, Json::error_handler_t::replace);
  std::string safe;
  safe.reserve(text.size());
  for (const char c : text) {
    if (c == '<') {
      safe += "\\u003c";
    } else {
      safe += c;
    }
  }
  return safe;
}

std::string html_safe(std::string_view text) {
  std::string safe;
  for (const char c : text) {
    switch (c) {
      case '&':
        safe += "&amp;";
        break;
      case '<':
        safe += "&lt;";
        break;
      case '>':
        safe += "&gt;";
        break;
      case '"':
        safe += "&quot;";
        break;
      default:
        safe += c;
    }
  }
  return safe;
}

std::string title_of(const Picture& picture) {
  const SeedRecord& result = picture.result;
  std::string title = picture.title() + ": ";
  title += outcome_name(result);
  if (!result.found.empty()) {
    title += fmt::format(", {} at #{}", result.found.front().property, result.found.front().event);
  }
  return title;
}

}  // namespace

std::string page_of(const Picture& picture) {
  std::string page;
  std::string_view rest = kPageHtml;
  const auto fill = [&](std::string_view mark, std::string_view content) {
    const std::size_t at = rest.find(mark);
    HOLDFAST_CHECK(at != std::string_view::npos, mark);
    page += rest.substr(0, at);
    page += content;
    rest.remove_prefix(at + mark.size());
  };
  fill("{{title}}", html_safe(title_of(picture)));
  fill("{{css}}", kPageCss);
  if (!picture.tested->runs_log()) page += kHideLogPanels;
  fill("{{data}}", script_safe(picture_json(picture)));
  fill("{{js}}", kPageJs);
  page += rest;
  return page;
}

}  // namespace holdfast::tools
