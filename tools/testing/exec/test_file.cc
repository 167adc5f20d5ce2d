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
#include "tools/testing/posix/program_plans.h"

namespace holdfast::exec {
namespace {

namespace fs = std::filesystem;
using Names = std::vector<std::string_view>;

constexpr std::uint64_t kCopiedBytesMax = 16 << 20;
// The standard input of a call must fit into a pipe.
constexpr std::size_t kInputBytesMax = 32 << 10;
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
    test_.file = file;
    test_.executables.inputs = {file};
    test_.program.name =
        std::regex_replace(fs::path(file).stem().string(), std::regex(R"([^\w-])"), "_");
  }

  ServerTest read() {
    known(root(),
          {"calls",       "calls_max",     "calls_min", "check",   "check_timeout", "checks",
           "client",      "client_faults", "clients",   "copy",    "date",          "disk_errors",
           "environment", "failing_calls", "faults",    "files",   "keys",          "nodes",
           "programs",    "roles",         "show",      "timeout", "wipes",         "without"});
    read_world();
    read_amounts();
    read_faults();
    read_real_files();
    read_checks();
    read_texts();
    read_nodes();
    read_roles();
    read_client();
    read_calls();
    if (errors().empty()) require_call_at_node();
    if (errors().empty()) require_calls_for_client();
    if (errors().empty()) require_calls_for_checks();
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
    program.wipes = count(root(), "wipes", 100, 0);
    program.timeout = parsed(root(),
                             "timeout",
                             R"(a time such as "500ms")",
                             Need::kOptional,
                             protocol_text::parse_duration)
                          .value_or(program.timeout);
    if (!root().contains("date")) return;
    const std::optional<toml::date> date = root()["date"].value_exact<toml::date>();
    if (!date || date->year < 1970 || date->year > 2100)
      return fail(*root().get("date"),
                  "date",
                  "must be a day such as 2031-01-31, without quotes, from 1970 to 2100");
    const std::chrono::sys_days day = std::chrono::year(date->year) / date->month / date->day;
    program.date = Duration::seconds(std::chrono::sys_seconds(day).time_since_epoch().count());
  }

  int number_between(const toml::table& in, const std::string& key, int least, int otherwise) {
    constexpr int kMost = 10'000;
    if (!in.contains(key)) return otherwise;
    const std::int64_t value = in[key].value_exact<std::int64_t>().value_or(-1);
    if (value >= least && value <= kMost) return static_cast<int>(value);
    fail(*in.get(key), full(key), fmt::format("must be a number from {} to {}", least, kMost));
    return otherwise;
  }

  void read_amounts() {
    testing::Program& program = test_.program;
    const int least = test_.executables.plans.calls_min =
        number_between(root(), "calls_min", 10, 10);
    const int usual = root().contains("client") ? 300 : 30;
    program.calls_max = number_between(root(), "calls_max", least, std::max(least, usual));
    program.keys.resize(static_cast<std::size_t>(count(root(), "keys", 26, 3)));
    for (char letter = 'a'; std::string & key : program.keys)
      key = letter++;
  }

  // Returns the kinds of faults that a list names.  "aimed" is no kind, and is left to the caller.
  std::set<sim::FaultKind> faults_in(const std::string& key) {
    std::set<sim::FaultKind> kinds;
    const std::string type = R"(a list such as ["power", "pause"])";
    for_each<std::string>(root(), key, type, [&](const std::string& name) -> std::string {
      if (name == "aimed" && key == "without") {
        test_.executables.plans.has_strikes = false;
        return "";
      }
      Names groups;
      bool is_known = false;
      for (const posix::FaultGroup& group : posix::fault_groups()) {
        groups.push_back(group.name);
        for (const sim::FaultKind kind : group.kinds) {
          if (name != group.name && name != sim::info(kind).name) continue;
          kinds.insert(kind);
          is_known = true;
        }
      }
      if (is_known) return "";
      return fmt::format("'{}' is no fault here; use {}, or a name from docs/test/server-faults.md",
                         name,
                         fmt::join(groups, ", "));
    });
    return kinds;
  }

  void read_faults() {
    posix::PlanChoices& plans = test_.executables.plans;
    plans.has_strikes = true;
    plans.needs_faults = root().contains("faults") || root().contains("without");
    plans.spares_clients = !flag(root(), "client_faults").value_or(!root().contains("client"));
    const std::set<sim::FaultKind> only = faults_in("faults");
    std::set<sim::FaultKind> without = faults_in("without");
    if (!flag(root(), "disk_errors").value_or(true))
      for (const sim::FaultKind kind : testing::disk_errors())
        without.insert(kind);
    for (const posix::FaultGroup& group : posix::fault_groups())
      for (const sim::FaultKind kind : group.kinds)
        if (without.contains(kind) || (root().contains("faults") && !only.contains(kind)))
          test_.program.without.push_back(kind);
  }

  // Programs would find the real file there, and never the one on the simulated disk.
  std::string problem_if_hidden(const std::string& path) const {
    for (const std::string& real : real_paths_) {
      if (path != real && !path.starts_with(real + "/")) continue;
      return fmt::format(
          "programs would not find {}, because they see the real {} there; use another path, or "
          "list all of these files under `copy` or all under `show`",
          path,
          real);
    }
    return "";
  }

  // Copies a file, or a folder with all that is in it.  Symbolic links are followed.
  std::string copy(const fs::path& real_path, const std::string& path) {
    std::error_code error;
    const fs::file_status status = fs::status(real_path, error);
    if (error) return real_path.string() + " cannot be read: " + error.message();
    if (!fs::is_regular_file(status) && !fs::is_directory(status)) return "";
    if (std::string problem = problem_if_hidden(path); !problem.empty()) return problem;
    ServerTest::File& file = test_.files[path];
    file = {.mode = static_cast<unsigned>(status.permissions()),
            .is_folder = fs::is_directory(status)};
    if (!file.is_folder) {
      const auto bytes = tools::read_file(real_path, kCopiedBytesMax);
      if (!bytes) return bytes.error();
      file.bytes = *bytes;
      test_.executables.inputs.insert(real_path);
    }
    if ((copied_bytes_ += file.bytes.size() + path.size()) > kCopiedBytesMax)
      return "has more than 16 MiB; use `show` for files that are only read";
    if (!file.is_folder) return "";
    file.mode |= static_cast<unsigned>(fs::perms::owner_all);
    std::string problem;
    for (fs::directory_iterator each(real_path, error), end;
         !error && each != end && problem.empty();
         each.increment(error))
      problem = copy(each->path(), posix::normal_path(path, each->path().filename().string()));
    return error ? real_path.string() + " cannot be read: " + error.message() : problem;
  }

  void read_real_files() {
    for_each<std::string>(
        root(), "programs", R"(a list such as ["psql", "./helper"])", [&](std::string name) {
          return show_program(name);
        });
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
            if (key == "copy") return copy(real_path, path);
            if (path == "/etc")
              return "would hide the machines' /etc/hosts; name files in it, or list it under "
                     "`copy`";
            real_paths_.push_back(path);
            test_.program.shown[path] = real_path;
            return "";
          });
    }
  }

  void read_checks() {
    ServerTest::CheckCommand usual{.folder = folder_.empty() ? "." : folder_};
    usual.limit = parsed(root(),
                         "check_timeout",
                         R"(a time such as "1m")",
                         Need::kOptional,
                         protocol_text::parse_duration)
                      .value_or(usual.limit);
    if (usual.limit <= Duration() || usual.limit > kCheckTimeoutMax)
      fail(*root().get("check_timeout"), "check_timeout", "must be above 0, and at most 100s");
    const toml::table* const checks = table("checks", Need::kOptional);
    if (checks == nullptr || checks->empty())
      return read_check(root(), "check", {.command = usual});
    refuse(root(), {"check"}, "does not go with [checks]; move it there, and give it a name");
    enter("checks");
    for (const auto& [key, node] : *checks)
      read_check(
          *checks, std::string(key.str()), {.name = std::string(key.str()), .command = usual});
  }

  void read_check(const toml::table& in, const std::string& key, ServerTest::Check check) {
    const std::string type =
        R"("register", "list", "set", a command such as ["./check.py"], or "none" to accept all answers)";
    if (in.contains(key)) check.line = in.get(key)->source().begin.line;
    if (in[key].is_array()) {
      read_check_command(in, key, type, check.command);
    } else {
      check.model = text(in, key, type, Need::kRequired).value_or("");
      if (in[key].is_string() &&
          std::ranges::count(Names{"register", "list", "set", "none"}, check.model) == 0)
        fail(*in.get(key), full(key), "must be " + type);
    }
    test_.checks.push_back(std::move(check));
  }

  void read_check_command(const toml::table& in,
                          const std::string& key,
                          const std::string& type,
                          ServerTest::CheckCommand& command) {
    Words& words = command.words;
    for_each<std::string>(in, key, type, [&](const std::string& word) {
      const bool is_searched = word.find('/') == std::string::npos;
      words.push_back(!words.empty() ? word
                      : is_searched  ? search_path(word)
                                     : fs::absolute(folder_ / word).string());
      const std::string path = words.size() == 1 ? words[0] : (folder_ / word).string();
      if (std::error_code ignored; fs::is_regular_file(path, ignored))
        test_.executables.inputs.insert(path);
      if (words.size() > 1) return std::string();
      return ::access(path.c_str(), X_OK) == 0
                 ? problem_of_script(path)
                 : "'" + word + "' is missing or not executable; correct its path";
    });
    if (in[key].as_array()->empty()) fail(*in.get(key), full(key), "must be " + type);
    if (errors().empty() && is_idle(command))
      fail(
          *in.get(key),
          full(key),
          R"(exits with 0 without reading its standard input, so it checks nothing; let it read the history, or write "none")");
  }

  void read_texts() {
    for_each_text("environment", [&](const std::string& name, const std::string& value) {
      test_.environment.push_back(name + "=" + value);
      return unknown_placeholder(value, kMachinePlaceholders);
    });
    for_each_text("files", [&](const std::string& path, const std::string& bytes) {
      test_.files[posix::normal_path("/", path)] = {.bytes = bytes, .has_placeholders = true};
      return problem_if_hidden(posix::normal_path("/", path));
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
    known(*nodes,
          {"after_faults", "count", "first", "kill_children", "ready", "run", "signals", "wrong"});
    test_.program.nodes = count(*nodes, "count", 6, 1);
    test_.first = commands(*nodes, "first", kMachinePlaceholders, Need::kOptional);
    if (const toml::array* const run = array(*nodes, "run", kCommandType, Need::kRequired))
      test_.server = command_of(*run, "run", kMachinePlaceholders);
    test_.wrong_for_server = statuses(*nodes, "wrong");
    test_.wrong_for_server.insert(128 + SIGPIPE);
    read_after_faults(*nodes);
    read_ready(*nodes);
    test_.nodes_line = nodes->source().begin.line;
    const bool kills = std::ranges::count(test_.program.without, sim::FaultKind::kRestart) == 0;
    test_.program.kills_children = flag(*nodes, "kill_children").value_or(kills);
    if (!nodes->contains("signals") && kills) test_.program.signals = {SIGTERM};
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

  // The text is compared with one line of output, as it is.
  static std::string problem_of_text(const std::string& text) {
    if (text.empty() || text.find('\n') != std::string::npos)
      return "must be a part of one line that the server prints";
    return placeholders_in(text).empty() ? "" : "cannot have placeholders; leave that part out";
  }

  void read_ready(const toml::table& nodes) {
    const toml::node* const ready = nodes.get("ready");
    if (ready == nullptr) return;
    test_.executables.awaits_ready = true;
    if (ready->is_array()) {
      test_.ready = command_of(*ready, "ready", kMachinePlaceholders);
      return;
    }
    const std::string text = ready->value_or(std::string());
    test_.executables.ready_text = filled(text, {});
    if (const std::string problem = problem_of_text(text); !problem.empty())
      fail(*ready, full("ready"), problem + ", or use a command");
  }

  void read_roles() {
    // The table has lost the order of the file, but faults aim most often at the first role.
    std::map<toml::source_position, std::pair<std::string, std::string>> in_order;
    for_each_text("roles", [&](const std::string& name, const std::string& text) {
      in_order[root()["roles"][name].node()->source().begin] = {name, filled(text, {})};
      return problem_of_text(text);
    });
    for (const auto& [position, role] : in_order) {
      test_.program.roles.push_back(role.first);
      test_.executables.role_texts.push_back(role.second);
    }
  }

  void read_client() {
    const toml::table* const client = table("client", Need::kOptional);
    if (client == nullptr) return;
    enter("client");
    known(*client, {"chooses_calls", "processes", "run"});
    if (const toml::array* const run = array(*client, "run", kCommandType, Need::kRequired))
      test_.client.command = command_of(*run, "run", kMachinePlaceholders);
    test_.client.processes = count(*client, "processes", 64, test_.client.processes);
    test_.client.chooses_calls = flag(*client, "chooses_calls").value_or(false);
    if (test_.client.chooses_calls)
      refuse(*client, {"processes"}, "does not go with `chooses_calls`; raise `clients` instead");
  }

  void refuse(const toml::table& in, const Names& keys, const std::string& why) {
    for (const std::string_view key : keys)
      if (const toml::node* const node = in.get(key)) fail(*node, full(key), why);
  }

  void read_after_faults(const toml::table& nodes) {
    using enum posix::AfterFaults;
    const std::map<std::string, posix::AfterFaults> all{
        {"serve", kServe}, {"run", kRun}, {"nothing", kNothing}};
    const std::string type = R"("serve", "run" or "nothing")";
    const std::string name = text(nodes, "after_faults", type, Need::kOptional).value_or("serve");
    if (!all.contains(name))
      return fail(*nodes.get("after_faults"), full("after_faults"), "must be " + type);
    test_.executables.after_faults = all.at(name);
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
      read_call(*call, kind);
    }
  }

  void read_call(const toml::table& call, ServerTest::CallKind& kind) {
    known(call,
          {"checks",
           "killed",
           "not_done",
           "role",
           "run",
           "send",
           "serial",
           "stdin",
           "weight",
           "wrong"});
    const std::string type = R"("write" or "read")";
    const auto role = text(call, "role", type, Need::kOptional);
    if (role && role != "write" && role != "read")
      fail(*call.get("role"), full("role"), "must be " + type);
    if (role) kind.role = role == "write" ? testing::Role::kWrite : testing::Role::kRead;
    for_each<std::string>(
        call, "checks", "a list of names from [checks]", [&](const std::string& name) {
          kind.checks.insert(name);
          return root()["checks"][name] ? "" : "'" + name + "' is not in the table [checks]";
        });
    kind.is_serial = flag(call, "serial").value_or(false);
    kind.weight = static_cast<std::uint32_t>(number_between(call, "weight", 0, 1));
    const Names for_commands{"killed", "not_done", "stdin", "wrong"};
    if (call.contains("send")) {
      refuse(call, for_commands, "goes only with `run`");
      refuse(call, {"run"}, "does not go with `send`; remove one of them");
      read_line(call, kind);
    } else if (test_.client.chooses_calls && !call.contains("run")) {
      refuse(call, for_commands, "goes only with `run`");
      return refuse(
          call, {"serial", "weight"}, "has no effect, because the client chooses this call");
    } else {
      kind.commands = commands(call, "run", kCallPlaceholders, Need::kRequired);
      kind.input = input_text(call, "stdin");
      kind.not_done = statuses(call, "not_done");
      kind.wrong = statuses(call, "wrong");
      kind.is_killed = flag(call, "killed").value_or(false);
    }
    std::string all_words = kind.line + " " + kind.input.value_or("");
    for (const Words& words : kind.commands)
      all_words += fmt::format(" {}", fmt::join(words, " "));
    const std::vector<std::string> used = placeholders_in(all_words);
    kind.names_node = std::ranges::count(used, "node") != 0;
    const std::string key = kind.line.empty() ? "run" : "send";
    if (role == "write" && std::ranges::count(used, "input") == 0 && !kind.is_own())
      fail(*call.get(key),
           full(key),
           "lacks {input}, the value that a write stores; add it, without a $ before it");
  }

  // Reads a text that a call writes to the standard input of a program.
  std::optional<std::string> input_text(const toml::table& call, const std::string& key) {
    std::optional<std::string> input = text(call, key, "a string", Need::kOptional);
    if (!input) return input;
    const std::string problem = input->size() > kInputBytesMax
                                    ? "has more than 32 KiB; put the text into [files]"
                                    : unknown_placeholder(*input, kCallPlaceholders);
    if (!problem.empty()) fail(*call.get(key), full(key), problem);
    return input;
  }

  void read_line(const toml::table& call, ServerTest::CallKind& kind) {
    kind.line = input_text(call, "send").value_or("?");
    if (kind.line.empty() || kind.line.find('\n') != std::string::npos)
      refuse(call, {"send"}, "must be one line, without a line break");
    if (!root().contains("client") || test_.client.chooses_calls)
      refuse(call, {"send"}, "needs a table [client] without `chooses_calls`, which gets the line");
  }

  void require_call_at_node() {
    if (test_.program.nodes == 1 || test_.executables.after_faults != posix::AfterFaults::kServe ||
        std::ranges::any_of(test_.calls, &ServerTest::CallKind::names_node))
      return;
    fail(*root().get("calls"),
         "calls",
         "no call has {node}, so the test cannot see whether each node serves after the faults; "
         R"(add such a call, or write after_faults = "run" in [nodes])");
  }

  void require_calls_for_client() {
    const auto uses_client = [](const ServerTest::CallKind& kind) { return kind.commands.empty(); };
    if (!root().contains("client") || std::ranges::any_of(test_.calls, uses_client)) return;
    fail(*root().get("client"),
         "client",
         test_.client.chooses_calls ? "makes no call; add a table [calls.NAME] without `run`"
                                    : "gets no call; give a call `send` in place of `run`");
  }

  void require_calls_for_checks() {
    for (const ServerTest::Check& check : test_.checks) {
      if (check.name.empty()) continue;
      std::set<testing::Role> roles;
      for (const ServerTest::CallKind& kind : test_.calls)
        if (check.sees(kind)) roles.insert(kind.role);
      const bool has_both =
          roles.contains(testing::Role::kWrite) && roles.contains(testing::Role::kRead);
      if (check.is_command() || check.model == "none" ? !roles.empty() : has_both) continue;
      fail(*root()["checks"][check.name].node(),
           "checks." + check.name,
           fmt::format("sees {}, so it checks nothing; name it in the `checks` of such calls",
                       roles.empty() ? "no call" : "no write, or no read"));
    }
  }

  const fs::path folder_;
  ServerTest test_;
  std::uint64_t copied_bytes_ = 0;
  // The paths at which programs see real files, apart from the programs themselves.
  std::vector<std::string> real_paths_{posix::kSystemFolders.begin(), posix::kSystemFolders.end()};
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
