#include "tools/testing/exec/checks.h"

#include <algorithm>

#include <fmt/format.h>

#include "tools/testing/exec/check_command.h"
#include "tools/testing/exec/json_lines.h"

namespace holdfast::exec {
namespace {

using testing::Call;
using testing::History;
using testing::Objection;
using testing::Role;

// Finds the written values of `key` in a read's `output`, and converts them to the form that the
// built-in checks expect.  For the key "a", the value "a_12_" becomes "<12>".
std::string inputs_in(const std::string& output, const std::string& key) {
  std::string inputs;
  for (std::size_t at = 0; (at = output.find(key + "_", at)) != std::string::npos;) {
    at += key.size() + 1;
    const std::size_t end = std::min(output.find_first_not_of("0123456789", at), output.size());
    if (end > at && output[end] == '_') inputs += "<" + output.substr(at, end - at) + ">";
  }
  return inputs;
}

std::string values_seen(const Call& call, const std::string& output) {
  return call.role == Role::kRead ? inputs_in(output, call.key) : "";
}

bool keeps_outputs(const ServerTest& test) {
  return std::ranges::any_of(test.checks, &ServerTest::Check::is_command);
}

History history_for(const ServerTest& test, const ServerTest::Check& check, const History& all) {
  History seen;
  for (const Call& each : all) {
    const ServerTest::CallKind& kind = *test.call_named(each.name);
    if (!check.sees(kind)) continue;
    Call& call = seen.emplace_back(each);
    if (check.is_command()) {
      if (!kind.is_own() && call.role == Role::kWrite) call.input = input_of(call);
    } else if (kind.is_own()) {
      call.input = call.role == Role::kWrite ? marked_values(call.input) : "";
      call.output = call.role == Role::kRead ? marked_values(call.output) : "";
    } else if (keeps_outputs(test)) {
      call.output = values_seen(call, call.output);
    }
  }
  return seen;
}

testing::Check check_of(const ServerTest& test, const ServerTest::Check& check) {
  testing::Check made = check.is_command()          ? check_by_command(check.command)
                        : check.model == "register" ? testing::linearizable(testing::register_model)
                        : check.model == "list"     ? testing::linearizable(testing::list_model)
                        : check.model == "set"      ? testing::nothing_lost()
                                                    : testing::no_check();
  made.site = {test.file.c_str(), check.line};
  made.find = [&test, &check, find = made.find](const History& history) {
    std::optional<Objection> objection = find(history_for(test, check, history));
    if (objection && !check.name.empty()) objection->text.insert(0, check.name + ": ");
    return objection;
  };
  return made;
}

}  // namespace

std::string input_of(const Call& call) {
  return fmt::format("{}_{}_", call.key, call.number);
}

std::string kept_output(const ServerTest& test, const Call& call, std::string output) {
  return keeps_outputs(test) ? std::move(output) : values_seen(call, output);
}

std::vector<testing::Check> checks_of(const ServerTest& test) {
  std::vector<testing::Check> all;
  for (const ServerTest::Check& check : test.checks) {
    testing::Check made = check_of(test, check);
    const auto alike = std::ranges::find(all, made.name, &testing::Check::name);
    if (alike == all.end()) {
      all.push_back(std::move(made));
      continue;
    }
    // Checks of one kind make one property, which has the name that reports know.
    alike->site.line = std::min(alike->site.line, check.line);
    alike->find = [first = alike->find, second = made.find](const History& history) {
      const std::optional<Objection> earlier = first(history);
      if (earlier && !earlier->is_undecided) return earlier;
      const std::optional<Objection> later = second(history);
      return later ? later : earlier;
    };
  }
  return all;
}

}  // namespace holdfast::exec
