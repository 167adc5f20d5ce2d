#include "tools/holdfast-sim/recorded/real_trace.h"

#include <algorithm>
#include <charconv>
#include <cinttypes>
#include <cstdio>
#include <ctime>
#include <deque>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <sstream>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <string.h>

#include "real/program/build.h"
#include "real/trace/trace_file.h"

#include "properties/judge_set.h"
#include "tools/holdfast-sim/base/event_text.h"
#include "tools/holdfast-sim/base/input.h"
#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/text.h"

namespace holdfast::tools {
namespace {

using real::ProcessEnd;
using real::TracedEvent;
using real::TraceReader;

int refuse_traces(const std::string& text) {
  print_error("holdfast-sim: {}\n", text);
  return kExitUsage;
}

std::string time_text(std::uint64_t seconds) {
  const auto time = static_cast<std::time_t>(seconds);
  std::tm parts{};
  if (::gmtime_r(&time, &parts) == nullptr) return std::to_string(seconds);
  char text[32];
  return {text, std::strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &parts)};
}

std::string end_text(const ProcessEnd& end) {
  switch (end.kind) {
    case ProcessEnd::Kind::kNone:
      return "still running, or killed";
    case ProcessEnd::Kind::kEnded:
      return fmt::format("ended at {} with exit code {}", time_text(end.at), end.number);
    case ProcessEnd::Kind::kAborted:
      break;
  }
  const char* name = ::sigabbrev_np(static_cast<int>(end.number));
  return fmt::format("crashed at {} by signal {}{}",
                     time_text(end.at),
                     end.number,
                     name == nullptr ? "" : fmt::format(" (SIG{})", name));
}

// --- checking the traces of real members for violated properties

enum class Deed : std::uint8_t { kCrash, kWipe, kDisk };

// A Happening is an event from a member's trace, or a line from a --notes file, which records
// clients' calls and injected faults.
struct Happening {
  std::int64_t at = 0;
  NodeId node;
  // `deed` is the fault that was injected, or nullopt if this is an event.
  std::optional<Deed> deed;
  EventKind kind{};
  std::vector<std::uint64_t> words;
  std::string bytes;
};

// A Source reads the events of one input file, in order of time.
class Source {
 public:
  virtual ~Source() = default;

  // Returns false at the end of the source, and after an error.
  virtual bool next(Happening& happening) = 0;

  // Returns an empty string if there was no error.
  virtual std::string error() const = 0;
};

// Returns true for the events that follow kRestored and list what a member found in its directory.
bool lists_directory(EventKind kind) {
  return kind == EventKind::kKnown || kind == EventKind::kMembersChanged ||
         kind == EventKind::kRestoredLearned || kind == EventKind::kRestoredLost ||
         kind == EventKind::kRestoredAction;
}

// The judges take whatever a member does not list at its start for lost.  Unlike a simulated
// member, a real one can be killed in the middle of that list.  So a list with which the trace
// breaks off is left out, and the member's next start shows what the directory holds.
class TraceSource final : public Source {
 public:
  explicit TraceSource(std::unique_ptr<TraceReader> reader) : reader_(std::move(reader)) {}

  bool next(Happening& happening) override {
    if (ahead_.empty()) read_ahead();
    if (ahead_.empty()) return false;
    TracedEvent event = std::move(ahead_.front());
    ahead_.pop_front();
    happening = {.at = event.at.ns(),
                 .node = reader_->head().member,
                 .deed = std::nullopt,
                 .kind = event.kind,
                 .words = std::move(event.words),
                 .bytes = std::move(event.bytes)};
    return true;
  }

  std::string error() const override { return reader_->damage(); }

 private:
  // Reads one event, or the list of a start together with the event that follows it.
  void read_ahead() {
    for (TracedEvent event; reader_->next(event);) {
      const bool goes_on =
          ahead_.empty() ? event.kind == EventKind::kRestored : lists_directory(event.kind);
      ahead_.push_back(event);
      if (!goes_on) return;
    }
    if (reader_->end().kind != ProcessEnd::Kind::kEnded) ahead_.clear();
  }

  std::unique_ptr<TraceReader> reader_;
  std::deque<TracedEvent> ahead_;
};

std::optional<Deed> deed_named(std::string_view name) {
  if (name == "crash") return Deed::kCrash;
  if (name == "wipe") return Deed::kWipe;
  if (name == "disk") return Deed::kDisk;
  return std::nullopt;
}

// Returns null if no event has this name.
const EventInfo* event_named(std::string_view name) {
  for (const EventInfo& event : all_events())
    if (event.name == name) return &event;
  return nullptr;
}

class NoteSource final : public Source {
 public:
  explicit NoteSource(const std::string& path) : path_(path), in_(path) {
    if (!in_) error_ = path + ": cannot be read";
  }

  bool next(Happening& happening) override {
    std::string line;
    while (line.find_first_not_of(" \t\r") == std::string::npos)
      if (!read_line(line)) return false;
    const std::int64_t before = happening_at_;
    std::string wrong = parse(line, happening);
    happening_at_ = happening.at;
    if (wrong.empty() && happening.at < before) wrong = "is earlier than the line before";
    if (wrong.empty()) return true;
    error_ = fmt::format("{}:{}: {}", path_, line_, wrong);
    return false;
  }

  std::string error() const override { return error_; }

 private:
  bool read_line(std::string& line) {
    if (!error_.empty()) return false;
    ++line_;
    if (!in_.getline(buffer_.data(), static_cast<std::streamsize>(buffer_.size()))) {
      if (in_.bad()) {
        error_ = path_ + ": cannot be read to its end";
      } else if (!in_.eof()) {
        error_ = fmt::format(
            "{}:{}: is longer than the limit of {} KiB; check that it is the right file",
            path_,
            line_,
            kLineBytesMax >> 10);
      }
      return false;
    }
    // gcount() includes the newline, unless the file ends without one.
    line.assign(buffer_.data(), static_cast<std::size_t>(in_.gcount()) - (in_.eof() ? 0 : 1));
    constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
    if (line_ == 1 && line.starts_with(kByteOrderMark)) line.erase(0, kByteOrderMark.size());
    return true;
  }

  static std::string parse(const std::string& line, Happening& happening) {
    std::istringstream words(line);
    unsigned node = 0;
    std::string what;
    happening = {};
    if (!(words >> happening.at >> node >> what) || node == 0 || node > 255) {
      return "must be TIME NODE EVENT, with a node from 1 to 255";
    }
    happening.node = NodeId{static_cast<std::uint8_t>(node)};
    happening.deed = deed_named(what);
    std::uint64_t word = 0;
    while (words >> word)
      happening.words.push_back(word);
    if (!words.eof()) return "has a word that is not a number";
    const EventInfo* const event = event_named(what);
    if (!happening.deed && event == nullptr) return "there is no event '" + what + "'";
    if (event != nullptr) happening.kind = event->kind;
    const std::size_t wanted = happening.deed ? 0 : event->words.size();
    if (happening.words.size() == wanted) return "";
    return fmt::format("{} needs {} words, not {}", what, wanted, happening.words.size());
  }

  std::string path_;
  std::ifstream in_;
  std::string buffer_ = std::string(kLineBytesMax + 1, '\0');
  std::size_t line_ = 0;
  std::int64_t happening_at_ = 0;
  std::string error_;
};

// Merges several sources by time.  At equal times, the source that was added first comes first.
class Merged {
 public:
  void add(std::unique_ptr<Source> source) {
    sources_.push_back(std::move(source));
    draw(sources_.size() - 1);
  }

  bool next(Happening& happening) {
    if (heads_.empty()) return false;
    auto first = heads_.begin();
    happening = std::move(first->second);
    const std::size_t index = first->first.second;
    heads_.erase(first);
    draw(index);
    return true;
  }

  const std::string& error() const { return error_; }

 private:
  void draw(std::size_t index) {
    Happening happening;
    if (sources_[index]->next(happening)) {
      const std::pair key(happening.at, index);
      heads_.emplace(key, std::move(happening));
    } else if (error_.empty()) {
      error_ = sources_[index]->error();
    }
  }

  std::vector<std::unique_ptr<Source>> sources_;
  std::map<std::pair<std::int64_t, std::size_t>, Happening> heads_;
  std::string error_;
};

properties::Members members_of(unsigned count) {
  properties::Members members;
  for (unsigned id = 1; id <= count; ++id)
    members.ids.push_back(NodeId{static_cast<std::uint8_t>(id)});
  members.quorum = count / 2 + 1;
  return members;
}

enum class Input : std::uint8_t { kComplete, kIncomplete };

// These checks compare the log with what clients asked for and were told, so they need the clients'
// own records, which --notes names.
constexpr std::string_view kJudgesOfNotes[] = {"durability",
                                               "election_completeness",
                                               "validity",
                                               "exactly_once",
                                               "once_per_key",
                                               "real_time_order",
                                               "history",
                                               "times"};

constexpr std::string_view kClientsInput = "clients";

// Feeds the traces of real members, and the notes (records of clients' calls and injected faults),
// to the simulator's checks.  If a member boots again without a noted crash, a crash is assumed.
class TraceJudges {
 public:
  // `traced` lists the members that have a trace.
  TraceJudges(unsigned members, std::set<NodeId> traced)
      : judge_set_(members_of(members)),
        traced_(std::move(traced)) {
    for (const NodeId id : members_of(members).ids)
      if (!traced_.contains(id)) untraced_.push_back(id.value);
  }

  // Passes one recorded event or injected fault to the checks.  Returns an error message if it is
  // malformed, or else an empty string.
  std::string hear(const Happening& happening) {
    const NodeId node = happening.node;
    if (happening.deed) {
      do_deed(node, *happening.deed);
      return "";
    }
    const EventInfo* const event = find_event(happening.kind);
    if (event == nullptr || event->words.size() != happening.words.size()) {
      return fmt::format("member {} at {} ns: event {} with {} words",
                         node.value,
                         happening.at,
                         static_cast<unsigned>(happening.kind),
                         happening.words.size());
    }
    if (happening.kind == EventKind::kBooted) {
      if (alive_[node.value]) do_deed(node, Deed::kCrash);
      alive_[node.value] = true;
      judge_set_.on_boot(node);
    }
    if (happening.kind == EventKind::kStopped) judge_set_.on_storage_fault(node);
    has_clients_ = has_clients_ || !traced_.contains(node);
    ++counts_[happening.kind];
    judge_set_.on_event({.seq = ++seq_,
                         .time_ns = happening.at,
                         .node = node,
                         .kind = happening.kind,
                         .words = happening.words,
                         .bytes = happening.bytes});
    return "";
  }

  // Runs the final checks, but only if every member has a trace.  They need to know what was
  // chosen, which only the votes of all members show.
  void finish() {
    if (untraced_.empty()) judge_set_.finish();
  }

  // Returns the inputs that were not given, in the words of --without.
  std::vector<std::string> absent_inputs() const {
    std::vector<std::string> all;
    all.reserve(untraced_.size() + 1);
    for (const unsigned id : untraced_)
      all.push_back(std::to_string(id));
    if (!has_clients_) all.emplace_back(kClientsInput);
    return all;
  }

  // Returns whether a property can be checked on the traces of real members.  `no_holes` and
  // `refusals` cannot, because reads are recorded by clients, which have no copy of the log.
  // `progress` and `steady` need to know which faults are in force.
  static bool applies(std::string_view property) {
    return property != "no_holes" && property != "refusals" && property != "progress" &&
           property != "steady";
  }

  std::vector<const properties::Violation*> violations() const {
    const std::vector<std::string> judged = properties(Input::kComplete);
    std::vector<const properties::Violation*> found;
    for (const properties::Violation& violation : judge_set_.verdict().violations())
      if (std::ranges::count(judged, violation.property) != 0) found.push_back(&violation);
    return found;
  }

  std::uint64_t events() const { return seq_; }

  const std::map<EventKind, std::uint64_t>& event_counts() const { return counts_; }

  // Returns the names of the properties that can be checked on real members' traces.  `input`
  // selects among them by how much of the data that their check needs was given.
  std::vector<std::string> properties(Input input) const {
    std::vector<std::string> names;
    for (const properties::PropertyInfo* info : judge_set_.active_properties())
      if (applies(info->name) && input_of(*info) == input) names.emplace_back(info->name);
    return names;
  }

 private:
  Input input_of(const properties::PropertyInfo& info) const {
    const bool lacks_notes = !has_clients_ && std::ranges::count(kJudgesOfNotes, info.name) != 0;
    const bool lacks_traces = !untraced_.empty() && info.order != properties::Order::kPerNode;
    return lacks_notes || lacks_traces ? Input::kIncomplete : Input::kComplete;
  }

  void do_deed(NodeId node, Deed deed) {
    switch (deed) {
      case Deed::kCrash:
        if (std::exchange(alive_[node.value], false)) judge_set_.on_crash(node);
        return;
      case Deed::kWipe:
        judge_set_.on_wipe(node);
        return;
      case Deed::kDisk:
        judge_set_.on_storage_fault(node);
        return;
    }
  }

  properties::JudgeSet judge_set_;
  const std::set<NodeId> traced_;
  std::vector<unsigned> untraced_;
  bool has_clients_ = false;
  std::array<bool, 256> alive_{};
  std::uint64_t seq_ = 0;
  std::map<EventKind, std::uint64_t> counts_;
};

int exit_code_of(const std::vector<const properties::Violation*>& violations) {
  if (violations.empty()) return kExitPassed;
  auto worst = violations.front()->failure;
  for (const properties::Violation* violation : violations)
    worst = std::max(worst, violation->failure);
  return properties::exit_code(worst);
}

// Returns a message for each input that is neither given nor named by --without.
std::vector<std::string> missing_inputs(const TraceJudges& trace_judges,
                                        const JudgeCommand& command) {
  std::vector<std::string> all;
  for (const std::string& input : trace_judges.absent_inputs()) {
    if (std::ranges::count(command.without, input) != 0) continue;
    all.push_back(
        (input == kClientsInput
             ? "what clients saw; give their notes with --notes FILE"
             : fmt::format("a trace of member {}; give it, or correct --members", input)) +
        ", or judge the rest with --without " + input);
  }
  return all;
}

void print_verdict(const TraceJudges& trace_judges, const JudgeCommand& command) {
  const auto violations = trace_judges.violations();
  const std::vector<std::string> missing = missing_inputs(trace_judges, command);
  const char* verdict = missing.empty() ? "clean" : "incomplete";
  if (!violations.empty()) verdict = "violated";
  if (command.json) {
    nlohmann::ordered_json out;
    out["verdict"] = verdict;
    out["events"] = trace_judges.events();
    out["properties"] = trace_judges.properties(Input::kComplete);
    out["missing"] = missing;
    out["left_out"] = command.without;
    out["judges_off"] = trace_judges.properties(Input::kIncomplete);
    for (const auto& [kind, count] : trace_judges.event_counts())
      out["kinds"][std::string(event_name(kind))] = count;
    out["violations"] = nlohmann::ordered_json::array();
    for (const properties::Violation* violation : violations)
      out["violations"].push_back(violation->describe());
    fmt::print("{}\n", out.dump(2));
    return;
  }
  for (const properties::Violation* violation : violations)
    print_text("{}\n", violation->describe());
  print_text("{}: {} events, judged by {} properties\n",
             verdict,
             grouped(trace_judges.events()),
             trace_judges.properties(Input::kComplete).size());
  for (const std::string& input : missing)
    print_text("missing: {}\n", input);
  if (!command.without.empty())
    print_text("turned off by --without: {}\n", fmt::join(command.without, ", "));
  if (const auto off = trace_judges.properties(Input::kIncomplete); !off.empty())
    print_text("judges that are off for lack of input: {}\n", fmt::join(off, ", "));
  for (const auto& [kind, count] : trace_judges.event_counts())
    print_text("  {:<20} {:>12}\n", event_name(kind), grouped(count));
}

}  // namespace

int flight_command(const FlightCommand& command) {
  const auto reader = TraceReader::open(command.file);
  if (!reader) return refuse_traces(reader.error());
  std::deque<TracedEvent> last;
  std::uint64_t events = 0;
  for (TracedEvent event; (*reader)->next(event); ++events) {
    last.push_back(std::move(event));
    if (command.last > 0 && last.size() > command.last) last.pop_front();
  }
  const real::TraceHead& head = (*reader)->head();
  print_text("member {} of cluster {}, log {}\nstarted {}, {}\n",
             head.member.value,
             head.cluster,
             head.log,
             time_text(head.started),
             end_text((*reader)->end()));
  if (head.crashes > 0) print_text("{} earlier boots crashed as well\n", head.crashes);
  print_text("{} events, the last {}; times are relative to the last event\n",
             grouped(events),
             last.size());
  for (const TracedEvent& event : last) {
    const std::string time = "-" + seconds_text((last.back().at - event.at).ns());
    print_text("{}\n", event_line(time, event.kind, event.words, event.bytes));
  }
  if (!(*reader)->damage().empty()) return refuse_traces((*reader)->damage());
  return kExitPassed;
}

int judge_command(const JudgeCommand& command) {
  Merged merged;
  // The files of notes, which record injected faults, are added before the members' traces.  At
  // equal times they then come first, so that a crash precedes the boot that follows it.
  for (const std::string& path : command.notes)
    merged.add(std::make_unique<NoteSource>(path));
  std::set<NodeId> traced;
  for (const std::string& path : command.traces) {
    auto reader = TraceReader::open(path);
    if (!reader) return refuse_traces(reader.error());
    traced.insert((*reader)->head().member);
    merged.add(std::make_unique<TraceSource>(std::move(*reader)));
  }
  TraceJudges trace_judges(command.members, std::move(traced));
  for (Happening happening; merged.next(happening);)
    if (const std::string wrong = trace_judges.hear(happening); !wrong.empty())
      return refuse_traces(wrong);
  if (!merged.error().empty()) return refuse_traces(merged.error());
  trace_judges.finish();
  const std::vector<std::string> absent = trace_judges.absent_inputs();
  for (const std::string& input : command.without) {
    if (std::ranges::count(absent, input) != 0) continue;
    return refuse_traces(fmt::format(
        "--without: '{}' is no missing input; name `clients`, or a member without a trace", input));
  }
  print_verdict(trace_judges, command);
  const int code = exit_code_of(trace_judges.violations());
  const bool is_complete = missing_inputs(trace_judges, command).empty();
  return code == kExitPassed && !is_complete ? kExitUnfinished : code;
}

}  // namespace holdfast::tools
