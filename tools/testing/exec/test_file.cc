#include "tools/testing/exec/test_file.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <regex>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include "protocol/text/units.h"

#include "real/client/config_reader.h"
#include "real/program/files.h"

#include "tools/testing/exec/check_command.h"
#include "tools/testing/exec/placeholders.h"
#include "tools/testing/posix/kernel/elf_file.h"
#include "tools/testing/posix/kernel/files/real_files.h"

namespace holdfast::exec {
namespace {

namespace fs = std::filesystem;
using Names = std::vector<std::string_view>;

constexpr std::uint64_t kCopiedBytesMax = 16 << 20;
// The limit for `check_timeout` stays below two minutes, because shrinking takes a run that lasts
// so long for a crash.
constexpr Duration kCheckTimeoutMax = Duration::seconds(100);
constexpr const char* kCommandType = R"(a command such as ["redis-server", "--port", "7000"])";
const Names kMachinePlaceholders{"id", "address"};
const Names kCallPlaceholders{"id", "address", "node", "key", "input", "number"};

// Returns the real path of a program that a shell would find, or an empty string.
std::string search_path(const std::string& name) {
  const char* const variable = std::getenv("PATH");
  std::istringstream folders(std::string(variable != nullptr ? variable : "") +
                             ":/usr/bin:/usr/sbin");
  for (std::string folder; std::getline(folders, folder, ':');) {
    const fs::path path = fs::absolute(fs::path(folder) / name).lexically_normal();
    if (::access(path.c_str(), X_OK) == 0 && !fs::is_directory(path)) return path;
  }
  return "";
}

// A version manager, such as pyenv, puts wrapper scripts in a folder `shims`.  Those scripts need
// files that the simulated machines cannot see, so the program in /usr/bin is used instead.
std::string search_program(const std::string& name) {
  const std::string found = search_path(name);
  const bool is_shim =
      fs::path(found).parent_path().filename() == "shims" && fs::exists("/usr/bin/" + name);
  return is_shim ? "/usr/bin/" + name : found;
}

std::string problem_of_script(const std::string& path) {
  const posix::ElfFile file(path);
  const std::string_view line = file.bytes().substr(0, file.bytes().find('\n'));
  if (!line.starts_with("#!") || !line.ends_with('\r')) return "";
  return path + " has the line ends of Windows, so Linux cannot start it; save it with LF";
}

// Returns the number whose name is `name`, or 0.
int number_named(std::string_view name, const char* (*name_of)(int) noexcept) {
  for (int number = 1; number < 256; ++number)
    if (name_of(number) != nullptr && name == name_of(number)) return number;
  return 0;
}

class TestReader final : public real::ConfigReader {
 public:
  TestReader(const toml::table& root, const std::string& file)
      : ConfigReader(root, file),
        folder_(fs::path(file).parent_path()) {
    test_.inputs = {file};
    test_.program.name =
        std::regex_replace(fs::path(file).stem().string(), std::regex(R"([^\w-])"), "_");
  }

  ServerTest read() {
    known(root(),
          {"calls",
           "calls_max",
           "check",
           "check_timeout",
           "clients",
           "copy",
           "date",
           "disk_errors",
           "environment",
           "failing_calls",
           "files",
           "nodes",
           "show",
           "timeout",
           "wipes"});
    read_world();
    read_real_files();
    read_check();
    read_texts();
    read_nodes();
    read_calls();
    require_call_at_node();
    return std::move(test_);
  }

 private:
  // Calls `take` for each item of an optional array.  It returns a problem, or an empty string.
  template <typename Item, typename Take>
  void for_each(const toml::table& in, const std::string& key, const std::string& type, Take take) {
    const toml::array* const items = array(in, key, type, Need::kOptional);
    for (std::size_t i = 0; items != nullptr && i < items->size(); ++i) {
      const std::optional<Item> item = (*items)[i].value_exact<Item>();
      const std::string problem = item ? take(*item) : "must be " + type;
      if (!problem.empty()) fail((*items)[i], full(key), problem);
    }
  }

  // Like for_each(), but calls `take` for each key and string value of an optional table.
  void for_each_text(
      const std::string& name,
      const std::function<std::string(const std::string&, const std::string&)>& take) {
    const toml::table* const in = table(name, Need::kOptional);
    if (in == nullptr) return;
    enter(name);
    for (const auto& [key, node] : *in) {
      const std::string word(key.str());
      const auto value = text(*in, word, "a string", Need::kRequired);
      if (const std::string problem = value ? take(word, *value) : ""; !problem.empty())
        fail(node, full(word), problem);
    }
  }

  // Returns nullopt if the key is missing.
  std::optional<bool> flag(const toml::table& in, const std::string& key) {
    if (in.contains(key) && !in[key].is_boolean())
      fail(*in.get(key), full(key), "must be true or false");
    return in[key].value<bool>();
  }

  int count(const toml::table& in, const std::string& key, std::uint64_t most, int otherwise) {
    return static_cast<int>(number(in, key, most, Need::kOptional).value_or(otherwise));
  }

  std::set<int> statuses(const toml::table& in, const std::string& key) {
    std::set<int> all;
    for_each<std::int64_t>(
        in, key, "a list of exit statuses, such as [1, 2]", [&](std::int64_t status) {
          all.insert(static_cast<int>(status));
          return status < 1 || status > 255 ? "must have exit statuses from 1 to 255" : "";
        });
    return all;
  }

  // Finds the program `word` on the real machine, makes it visible to the simulated machines, and
  // replaces `word` by its path there.  Returns an error message, or an empty string.
  std::string show_program(std::string& word) {
    const bool is_searched = word.find('/') == std::string::npos;
    const std::string real_path = is_searched ? search_program(word) : (folder_ / word).string();
    if (::access(real_path.c_str(), X_OK) != 0)
      return is_searched
                 ? fmt::format("'{}' is not on the PATH; install it, or write its path", word)
                 : fmt::format("{} is missing or not executable; build it, or correct the path",
                               real_path);
    const posix::ElfFile file(real_path);
    if (file.parts().empty() && !file.bytes().starts_with("#!"))
      return fmt::format("{} is neither a program for x86-64 nor a script that begins with #!",
                         real_path);
    if (std::string problem = problem_of_script(real_path); !problem.empty()) return problem;
    word = posix::normal_path("/", is_searched ? real_path : word);
    test_.program.shown[word] = real_path;
    test_.program.shown.merge(posix::own_libraries_of(word, real_path));
    const std::string folder = fs::path(word).parent_path();
    if ((":" + test_.path + ":").find(":" + folder + ":") == std::string::npos)
      test_.path.insert(0, folder + ":");
    return "";
  }

  static std::string unknown_placeholder(const std::string& word, const Names& allowed) {
    for (const std::string& name : placeholders_in(word)) {
      if (std::ranges::count(allowed, name) == 0)
        return fmt::format(
            R"({{{0}}} is no placeholder here; use {{{1}}}, or write "\\{{{0}}}" for the text itself)",
            name,
            fmt::join(allowed, "}, {"));
    }
    return "";
  }

  Words command_of(const toml::node& node, const std::string& key, const Names& placeholders) {
    const toml::array* const items = node.as_array();
    if (items == nullptr || items->empty() || !items->is_homogeneous(toml::node_type::string)) {
      fail(node, full(key), std::string("must be ") + kCommandType + ", with each word in quotes");
      return {};
    }
    Words words;
    for (const toml::node& item : *items) {
      words.push_back(**item.as_string());
      const std::string problem = words.size() == 1
                                      ? show_program(words[0])
                                      : unknown_placeholder(words.back(), placeholders);
      if (!problem.empty()) fail(item, full(key), problem);
    }
    return words;
  }

  // Reads one command, or a list of commands.
  std::vector<Words> commands(const toml::table& in,
                              const std::string& key,
                              const Names& placeholders,
                              Need need) {
    const toml::array* const items = array(in, key, kCommandType, need);
    if (items == nullptr) return {};
    if (!items->is_homogeneous(toml::node_type::array))
      return {command_of(*items, key, placeholders)};
    std::vector<Words> all;
    for (const toml::node& item : *items)
      all.push_back(command_of(item, key, placeholders));
    return all;
  }

  void read_world() {
    testing::Program& program = test_.program;
    program.has_journal = true;
    program.clients = count(root(), "clients", 6, 1);
    program.calls_max = root()["calls_max"].value_or(30);
    if (root().contains("calls_max") &&
        (!root()["calls_max"].is_integer() || program.calls_max < 10 || program.calls_max > 10'000))
      fail(*root().get("calls_max"), "calls_max", "must be a number from 10 to 10000");
    program.wipes = count(root(), "wipes", 100, 0);
    program.timeout = parsed(root(),
                             "timeout",
                             R"(a time such as "500ms")",
                             Need::kOptional,
                             protocol_text::parse_duration)
                          .value_or(program.timeout);
    if (!flag(root(), "disk_errors").value_or(true)) program.without = testing::disk_errors();
    if (!root().contains("date")) return;
    const std::optional<toml::date> date = root()["date"].value_exact<toml::date>();
    if (!date || date->year < 1970 || date->year > 2100)
      return fail(*root().get("date"),
                  "date",
                  "must be a day such as 2031-01-31, without quotes, from 1970 to 2100");
    const std::chrono::sys_days day = std::chrono::year(date->year) / date->month / date->day;
    program.date = Duration::seconds(std::chrono::sys_seconds(day).time_since_epoch().count());
  }

  std::string copy_file(const fs::path& real_path, const std::string& path) {
    const auto bytes = tools::read_file(real_path, kCopiedBytesMax);
    if (!bytes) return bytes.error();
    if ((copied_bytes_ += bytes->size() + path.size()) > kCopiedBytesMax)
      return "has more than 16 MiB; use `show` for files that are only read";
    test_.files[path] = {*bytes, static_cast<unsigned>(fs::status(real_path).permissions())};
    test_.inputs.insert(real_path);
    return "";
  }

  void read_real_files() {
    for (const std::string key : {"show", "copy"}) {
      for_each<std::string>(
          root(),
          key,
          R"(a list of paths, such as ["certificates"])",
          [&](const std::string& name) -> std::string {
            const fs::path real_path = folder_ / name;
            const std::string path = posix::normal_path("/", name);
            std::error_code error;
            if (!fs::exists(real_path, error))
              return real_path.string() + " does not exist; paths are relative to this file";
            if (path == "/")
              return "names the root of a simulated disk; name files or folders within it";
            if (key == "show") return test_.program.shown[path] = real_path, "";
            if (!fs::is_directory(real_path)) return copy_file(real_path, path);
            std::string problem;
            for (fs::recursive_directory_iterator each(real_path, error), end;
                 !error && each != end && problem.empty();
                 each.increment(error))
              if (each->is_regular_file())
                problem = copy_file(
                    each->path(),
                    posix::normal_path(path, each->path().lexically_relative(real_path).string()));
            return error ? real_path.string() + " cannot be read: " + error.message() : problem;
          });
    }
  }

  void read_check() {
    const std::string type =
        R"("register", "list", "set", a command such as ["./check.py"], or "none" to accept all answers)";
    ServerTest::CheckCommand& command = test_.check_command;
    command.limit = parsed(root(),
                           "check_timeout",
                           R"(a time such as "1m")",
                           Need::kOptional,
                           protocol_text::parse_duration)
                        .value_or(command.limit);
    if (command.limit <= Duration() || command.limit > kCheckTimeoutMax)
      fail(*root().get("check_timeout"), "check_timeout", "must be above 0, and at most 100s");
    if (!root()["check"].is_array()) {
      test_.check_name = text(root(), "check", type, Need::kRequired).value_or("");
      if (root()["check"].is_string() &&
          std::ranges::count(Names{"register", "list", "set", "none"}, test_.check_name) == 0)
        fail(*root().get("check"), "check", "must be " + type);
      return;
    }
    Words& words = command.words;
    for_each<std::string>(root(), "check", type, [&](const std::string& word) {
      const bool is_searched = word.find('/') == std::string::npos;
      words.push_back(!words.empty() ? word
                      : is_searched  ? search_path(word)
                                     : fs::absolute(folder_ / word).string());
      const std::string path = words.size() == 1 ? words[0] : (folder_ / word).string();
      if (std::error_code ignored; fs::is_regular_file(path, ignored)) test_.inputs.insert(path);
      if (words.size() > 1) return std::string();
      return ::access(path.c_str(), X_OK) == 0
                 ? problem_of_script(path)
                 : "'" + word + "' is missing or not executable; correct its path";
    });
    if (root()["check"].as_array()->empty()) fail(*root().get("check"), "check", "must be " + type);
    command.folder = folder_.empty() ? "." : folder_;
    if (errors().empty() && is_idle(command))
      fail(
          *root().get("check"),
          "check",
          R"(exits with 0 without reading its standard input, so it checks nothing; let it read the history, or write "none")");
  }

  void read_texts() {
    for_each_text("environment", [&](const std::string& name, const std::string& value) {
      test_.environment.push_back(name + "=" + value);
      return unknown_placeholder(value, kMachinePlaceholders);
    });
    for_each_text("files", [&](const std::string& path, const std::string& bytes) {
      test_.files[posix::normal_path("/", path)] = {.bytes = bytes, .has_placeholders = true};
      return "";
    });
    for_each_text("failing_calls", [&](const std::string& call, const std::string& error) {
      const int number = test_.program.failing_calls[call] = number_named(error, ::strerrorname_np);
      return number == 0 ? R"(must be the name of an errno, such as "EPERM")" : "";
    });
  }

  void read_nodes() {
    const toml::table* const nodes = table("nodes", Need::kRequired);
    if (nodes == nullptr) return;
    enter("nodes");
    known(*nodes, {"after_faults", "count", "first", "kill_children", "run", "signals", "wrong"});
    test_.program.nodes = count(*nodes, "count", 6, 1);
    test_.first = commands(*nodes, "first", kMachinePlaceholders, Need::kOptional);
    if (const toml::array* const run = array(*nodes, "run", kCommandType, Need::kRequired))
      test_.server = command_of(*run, "run", kMachinePlaceholders);
    test_.wrong_for_server = statuses(*nodes, "wrong");
    test_.wrong_for_server.insert(128 + SIGPIPE);
    read_after_faults(*nodes);
    test_.program.kills_children = flag(*nodes, "kill_children").value_or(true);
    if (!nodes->contains("signals")) test_.program.signals = {SIGTERM};
    for_each<std::string>(
        *nodes, "signals", R"(a list such as ["TERM", "HUP"])", [&](const std::string& name) {
          const int signal =
              number_named(name.substr(name.starts_with("SIG") ? 3 : 0), ::sigabbrev_np);
          test_.program.signals.push_back(signal);
          return std::ranges::count(std::array{SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2},
                                    signal) != 0
                     ? ""
                     : "must have only TERM, INT, HUP, USR1 and USR2";
        });
  }

  void read_after_faults(const toml::table& nodes) {
    using enum posix::AfterFaults;
    const std::map<std::string, posix::AfterFaults> all{
        {"serve", kServe}, {"run", kRun}, {"nothing", kNothing}};
    const std::string type = R"("serve", "run" or "nothing")";
    const std::string name = text(nodes, "after_faults", type, Need::kOptional).value_or("serve");
    if (!all.contains(name))
      return fail(*nodes.get("after_faults"), full("after_faults"), "must be " + type);
    test_.after_faults = all.at(name);
  }

  void read_calls() {
    const toml::table* const calls = table("calls", Need::kRequired);
    if (calls == nullptr) return;
    for (const auto& [key, node] : *calls) {
      ServerTest::CallKind& kind =
          test_.calls.emplace_back(ServerTest::CallKind{std::string(key.str())});
      enter("calls." + kind.name);
      const toml::table* const call = node.as_table();
      if (call == nullptr) {
        fail(node,
             "calls." + kind.name,
             "must be a table for one kind of call, such as [calls.put]");
        continue;
      }
      known(*call, {"killed", "not_done", "role", "run", "serial", "wrong"});
      const std::string type = R"("write" or "read")";
      const auto role = text(*call, "role", type, Need::kOptional);
      if (role && role != "write" && role != "read")
        fail(*call->get("role"), full("role"), "must be " + type);
      if (role) kind.role = role == "write" ? testing::Role::kWrite : testing::Role::kRead;
      kind.commands = commands(*call, "run", kCallPlaceholders, Need::kRequired);
      kind.not_done = statuses(*call, "not_done");
      kind.wrong = statuses(*call, "wrong");
      kind.is_killed = flag(*call, "killed").value_or(false);
      kind.is_serial = flag(*call, "serial").value_or(false);
      std::string all_words;
      for (const Words& words : kind.commands)
        all_words += fmt::format("{} ", fmt::join(words, " "));
      const std::vector<std::string> used = placeholders_in(all_words);
      kind.names_node = std::ranges::count(used, "node") != 0;
      if (role == "write" && std::ranges::count(used, "input") == 0 && !kind.commands.empty())
        fail(*call->get("run"),
             full("run"),
             "lacks {input}, the value that a write stores; add it, without a $ before it");
    }
  }

  void require_call_at_node() {
    if (!errors().empty() || test_.program.nodes == 1 ||
        test_.after_faults != posix::AfterFaults::kServe ||
        std::ranges::any_of(test_.calls, &ServerTest::CallKind::names_node))
      return;
    fail(*root().get("calls"),
         "calls",
         "no call has {node}, so the test cannot see whether each node serves after the faults; "
         R"(add such a call, or write after_faults = "run" in [nodes])");
  }

  const fs::path folder_;
  ServerTest test_;
  std::uint64_t copied_bytes_ = 0;
};

}  // namespace

tl::expected<ServerTest, real::ConfigErrors> read_test_file(const std::string& file) {
  const auto root = real::read_config_file(file).and_then(
      [&](const std::string& text) { return real::parse_toml(text, file); });
  if (!root) return tl::unexpected(root.error());
  TestReader reader(*root, file);
  ServerTest test = reader.read();
  if (!reader.errors().empty()) return tl::unexpected(reader.take_errors());
  return test;
}

}  // namespace holdfast::exec
