#include "tools/testing/exec/json_lines.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "scenarios/subjects/definition/history_text.h"

namespace holdfast::exec {
namespace {

using Json = nlohmann::json;
using testing::Call;
using testing::Role;

// A client that never sleeps would make millions of calls, because computing takes no time.
constexpr std::size_t kOwnCallsMax = 50'000;
// The checks judge each key alone, so without such a read they would pass a server that keeps
// nothing.
constexpr const char* kReadsWritten = "the client reads a key that it has written";

// Returns no object if the line is none.  Deep values are refused, because the library copies and
// prints them recursively.
Json parsed_line(std::string_view line) {
  constexpr int kDepthMax = 100;
  bool is_deep = false;
  const auto watch = [&](int depth, Json::parse_event_t, Json&) {
    return !(is_deep = is_deep || depth > kDepthMax);
  };
  Json json = Json::parse(line, watch, false);
  return is_deep ? Json() : json;
}

bool is_plain(const Json& value) {
  return value.is_string() || value.is_number();
}

std::string text_of(const Json& value) {
  return value.is_string() ? value.get<std::string>() : value.is_null() ? "" : value.dump();
}

bool is_blank(std::string_view line) {
  return line.find_first_not_of(" \t\r") == std::string_view::npos;
}

std::string excerpt_of(std::string_view line) {
  return testing::in_quotes(line.substr(0, 200));
}

class JsonLines final : public posix::LineReader {
 public:
  JsonLines(const ServerTest& test, posix::Findings& findings) : test_(test), findings_(findings) {}

  void read_assertion(std::string_view line) override {
    if (is_blank(line)) return;
    Json json = parsed_line(line);
    // The SDK's other messages, and the user's own events, mean nothing here.
    if (json.is_object() && !json.contains("antithesis_assert")) return;
    if (json.is_object() && json["antithesis_assert"].is_object() &&
        judge(json["antithesis_assert"]))
      return;
    findings_.fail(
        posix::kLinesReadable,
        fmt::format("a line in {} is no message of the Antithesis SDK.  An assertion needs "
                    "`message`, `hit`, `must_hit`, `condition` and a known `assert_type`.\n{}",
                    path_of(posix::LineSource::kAssertions),
                    excerpt_of(line)));
  }

  void read_call(NodeId machine, std::string_view line) override {
    if (is_blank(line)) return;
    Json json = parsed_line(line);
    const std::string problem = !json.is_object() ? "is no JSON object; log to the standard error"
                                : json["type"] == "invoke" ? begin(machine, json)
                                                           : end(machine, json);
    if (!problem.empty())
      findings_.fail(posix::kLinesReadable,
                     fmt::format("a line of the client {}\n{}", problem, excerpt_of(line)));
  }

  void forget_calls(NodeId machine) override { open_.erase(machine); }

 private:
  // Returns false if the assertion lacks a field.
  bool judge(Json& assertion) {
    const Json type = assertion["assert_type"];
    if ((type != "always" && type != "sometimes" && type != "reachability") ||
        !assertion["message"].is_string() || !assertion["hit"].is_boolean() ||
        !assertion["must_hit"].is_boolean() || !assertion["condition"].is_boolean())
      return false;
    const std::string message = text_of(assertion["message"]).substr(0, 200);
    const bool is_hit = assertion["hit"];
    const bool holds = assertion["condition"];
    const bool must_hit = assertion["must_hit"];
    if (type == "sometimes") {
      findings_.count_goal("sometimes: " + message, is_hit && holds ? 1 : 0);
      return true;
    }
    if (must_hit) findings_.count_goal("reaches: " + message, is_hit ? 1 : 0);
    if (!is_hit || (type == "always" ? holds : must_hit)) return true;
    std::string text = (type == "always" ? "not always: " : "not unreachable: ") + message;
    if (Json& at = assertion["location"]; at.is_object() && at["file"].is_string())
      text += fmt::format("\nat {}:{}", text_of(at["file"]), text_of(at["begin_line"]));
    if (const Json& details = assertion["details"]; !details.empty())
      text += fmt::format("\ndetails: {:.1000}", details.dump(-1, ' ', true));
    findings_.fail(posix::kAssertionsHold, text);
    return true;
  }

  // begin() and end() return what is wrong with the line, or an empty string.
  std::string begin(NodeId machine, Json& line) {
    const ServerTest::CallKind* const kind = test_.call_named(text_of(line["f"]));
    if (kind == nullptr || !kind->is_own())
      return "needs an \"f\" that names a table [calls.NAME] without `run`";
    if (++calls_ > kOwnCallsMax)
      return fmt::format("begins more than {} calls in one run; sleep between calls", kOwnCallsMax);
    Call call{.name = kind->name,
              .role = kind->role,
              .key = text_of(line["key"]),
              .input = line["value"].is_null() ? "" : line["value"].dump(),
              .member = machine};
    if (call.role == Role::kWrite && test_.has_built_in_check(*kind)) {
      if (!is_plain(line["value"])) return "begins a write whose \"value\" is no number or string";
      if (!written_.emplace(call.key, text_of(line["value"])).second)
        return "writes a value to its key again.  The check needs unique values, also after a "
               "restart of the client; use random ones";
      findings_.count_goal(kReadsWritten, 0);
    }
    const auto [open, is_new] = open_[machine].try_emplace(line["process"].dump(), call);
    if (!is_new)
      return "begins a call before the last one of its \"process\" has ended; give each thread a "
             "\"process\" of its own";
    findings_.begin_call(open->second);
    return "";
  }

  std::string end(NodeId machine, Json& line) {
    const Json type = line["type"];
    if (type != "ok" && type != "fail" && type != "info")
      return R"(needs the "type" "invoke", "ok", "fail" or "info")";
    auto open = open_[machine].extract(line["process"].dump());
    if (!open) return R"(ends a call, but its "process" has none; print an "invoke" line first)";
    Call& call = open.mapped();
    const bool has_value = line.contains("value");
    const Json& value = line["value"];
    if (type == "ok" && call.role == Role::kRead &&
        test_.has_built_in_check(*test_.call_named(call.name))) {
      const bool is_list = value.is_array() && std::all_of(value.begin(), value.end(), is_plain);
      if (!has_value || !(value.is_null() || is_plain(value) || is_list))
        return "ends a read without a \"value\" that is null, a written value or a list of those";
      const auto first = written_.lower_bound({call.key, ""});
      if (first != written_.end() && first->first == call.key)
        findings_.count_goal(kReadsWritten, 1);
    }
    if (type == "ok") call.returns(has_value ? value.dump() : "");
    if (type == "fail") call.returns(std::nullopt);
    findings_.end_call(call);
    return "";
  }

  const ServerTest& test_;
  posix::Findings& findings_;
  // The calls that have not ended, by their machine and their "process".
  std::map<NodeId, std::map<std::string, Call>> open_;
  // The key and value of each write.
  std::set<std::pair<std::string, std::string>> written_;
  std::size_t calls_ = 0;
};

}  // namespace

std::unique_ptr<posix::LineReader> make_line_reader(const ServerTest& test,
                                                    posix::Findings& findings) {
  return std::make_unique<JsonLines>(test, findings);
}

std::string marked_values(std::string_view json) {
  std::string marked;
  if (json.empty()) return marked;
  // The library treats a plain value as a list of one, and null as an empty list.
  for (const Json& value : Json::parse(json))
    marked += "<" + text_of(value) + ">";
  return marked;
}

}  // namespace holdfast::exec
