#include "real/cli/roles.h"

#include <algorithm>
#include <memory>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "protocol/client/readers.h"
#include "protocol/client/roles.h"
#include "protocol/text/terminal_text.h"

#include "real/cli/config.h"
#include "real/cli/setup/files.h"
#include "real/cli/setup/names.h"
#include "real/cli/times.h"
#include "real/client/client.h"
#include "real/wire/certificates.h"

namespace holdfast::tools {
namespace {

constexpr const char* kRolesFooter =
    "The roles are kept in the log.  A client without a role may do nothing, and a member's\n"
    "certificate may do everything.  Each command can be repeated.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 6 refused, 7 no answer in time (in both\n"
    "cases nothing was changed), 8 outcome unknown: repeat it.";

struct RolesArguments : CommonArguments {
  std::string role;
  std::vector<std::string> clients;
  bool nobody = false;
  bool literal = false;
};

void print_roles(const Access& access, bool as_json) {
  nlohmann::ordered_json roles;
  std::string text = access.roles.empty() ? "The log has no roles.\n" : "";
  for (RoleTable table = access.roles; const std::string_view role : real::kRoleNames) {
    if (access.roles.empty()) break;
    const auto& names = table[std::string(role)];
    roles[std::string(role)] = names;
    const std::string all = names.empty() ? "(nobody)" : fmt::format("{}", fmt::join(names, ", "));
    text += fmt::format("{:<12}{}\n", role, real::terminal_text(all));
  }
  if (access.authors.contains("roles")) {
    const Access::Author& author = access.authors.at("roles");
    text += fmt::format(
        "Last changed at {} by {}.\n", time_text(author.time_ms), real::terminal_text(author.name));
  }
  const nlohmann::ordered_json json{
      {"schema", "holdfast/roles/1"}, {"roles", roles}, {"changed", author_json(access, "roles")}};
  fmt::print(
      "{}",
      as_json ? json.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n" : text);
}

int show_roles(const RolesArguments& arguments, const Call& call) {
  const auto report = real::Client(call.client).show_retention(call.patience);
  if (!report) return complain(report.error());
  print_roles(report->access, arguments.json);
  return 0;
}

// Returns true if `table` lets the client do what needs `role`.  An empty table allows everything,
// because a machine without TLS lets every client do everything while the log has no roles.
bool allows(const RoleTable& table, std::size_t role, const std::string& name) {
  return table.empty() || real::has_role(table, static_cast<real::Role>(role), name);
}

void warn_of_losses(const RoleTable& before, const RoleTable& after, const Call& call) {
  // The name "*" stands here for every client that no role names.
  std::set<std::string> names{"*"};
  for (const auto& [role, holders] : before)
    names.insert(holders.begin(), holders.end());
  for (const std::string& name : names) {
    std::vector<std::string_view> lost;
    for (std::size_t role = 0; role < real::kRoleNames.size(); ++role)
      if (allows(before, role, name) && !allows(after, role, name))
        lost.push_back(real::kRoleNames[role]);
    if (lost.empty()) continue;
    warn(fmt::format(
        "{} no longer {}",
        name == "*" ? "the clients that these roles do not name may" : "\"" + name + "\" may",
        fmt::join(lost, ", ")));
  }
  if (call.config.self || !call.config.tls) return;
  const auto own = real::peer_in(call.config.tls->pems.certificate.read().value_or(""));
  if (own && !allows(after, static_cast<std::size_t>(real::Role::kAdminister), own->name)) {
    warn("this client, \"" + own->name +
         "\", can no longer change the roles; with a member's file, `holdfast roles add "
         "administer " +
         for_shell(own->name) + " --config FILE` takes that back");
  }
}

real::ClientResult<RoleTable> roles_before(const Call& call) {
  auto report = real::Client(call.client).show_retention(call.patience);
  if (report) return report->access.roles;
  if (report.error().kind == real::ErrorKind::kNotAllowed)
    report.error().text += "; to change roles, a client needs the role administer";
  return tl::unexpected(report.error());
}

int store_roles(const RolesArguments& arguments,
                const Call& call,
                const RoleTable& before,
                RoleTable roles) {
  const auto report = real::Client(call.client).set_roles(std::move(roles), call.patience);
  if (!report) return complain(report.error());
  print_roles(report->access, arguments.json);
  warn_of_losses(before, report->access.roles, call);
  return 0;
}

// Prints an error for an unknown role, and for a name that is probably a mistake.
bool is_role_or_complain(const char* command, const RolesArguments& arguments) {
  if (std::ranges::count(real::kRoleNames, arguments.role) == 0) {
    complain(fmt::format("roles {}: there is no role \"{}\"; the roles are {}",
                         command,
                         arguments.role,
                         fmt::join(real::kRoleNames, ", ")),
             real::ExitCode::kUsage);
    return false;
  }
  for (const std::string& name : arguments.clients) {
    const std::string why = arguments.literal ? "" : real::warning_of_name(name);
    if (why.empty()) continue;
    complain(why + "; if a certificate has that very name, add --literal", real::ExitCode::kUsage);
    return false;
  }
  return true;
}

int add_to_role(const RolesArguments& arguments, const Call& call) {
  if (!is_role_or_complain("add", arguments)) return static_cast<int>(real::ExitCode::kUsage);
  const auto before = roles_before(call);
  if (!before) return complain(before.error());
  if (before->empty() && arguments.role != "administer") {
    return complain("the log has no roles to add to; begin with the role administer",
                    real::ExitCode::kRefused);
  }
  auto names = RoleTable(*before)[arguments.role];
  if (!names.contains("*")) names.insert(arguments.clients.begin(), arguments.clients.end());
  return store_roles(arguments, call, *before, {{arguments.role, names}});
}

int set_role(const RolesArguments& arguments, const Call& call) {
  if (!is_role_or_complain("set", arguments)) return static_cast<int>(real::ExitCode::kUsage);
  if (arguments.clients.empty() != arguments.nobody)
    return complain("roles set: name the clients, or say --nobody", real::ExitCode::kUsage);
  const auto before = roles_before(call);
  if (!before) return complain(before.error());
  // Once the log stores any role, a role without stored clients is granted to no client.  So the
  // first role must be "administer", or the caller could never change the roles again.
  if (before->empty() && arguments.role != "administer") {
    return complain("the log has no roles yet; begin with the role administer",
                    real::ExitCode::kRefused);
  }
  return store_roles(
      arguments,
      call,
      *before,
      {{arguments.role, std::set(arguments.clients.begin(), arguments.clients.end())}});
}

}  // namespace

nlohmann::ordered_json author_json(const Access& access, const std::string& setting) {
  if (!access.authors.contains(setting)) return nullptr;
  const Access::Author& author = access.authors.at(setting);
  return {{"by", author.name}, {"at", time_text(author.time_ms)}};
}

void add_roles_commands(CLI::App& app, const std::function<void(int)>& done) {
  CLI::App* const group =
      app.add_subcommand("roles", "Show or set what clients may do, on all machines at once");
  group->require_subcommand(1);
  const auto arguments = std::make_shared<RolesArguments>();
  const auto add = [&](const char* name,
                       const char* what,
                       int (*run)(const RolesArguments&, const Call&)) {
    CLI::App* const command = add_command(*group, name, what, *arguments);
    command->add_flag("--json", arguments->json, "Print one JSON object (docs/operate/access.md)");
    command->footer(kRolesFooter);
    command->callback([=] {
      const auto call = prepare(*arguments);
      done(call ? run(*arguments, *call) : static_cast<int>(real::ExitCode::kUsage));
    });
    return command;
  };
  add("show", "Show the roles in the log, and who changed them last", show_roles);
  CLI::App* const setting = add("set", "Give a role to exactly these clients", set_role);
  setting->add_option("ROLE", arguments->role, "read, append, truncate or administer")->required();
  setting->add_option(
      "CLIENT", arguments->clients, "The common names of their certificates, or '*'");
  setting->add_flag("--nobody", arguments->nobody, "Take the role from all clients");
  CLI::App* const adding =
      add("add", "Give a role to these clients, and leave it to those that have it", add_to_role);
  adding->add_option("ROLE", arguments->role, "read, append, truncate or administer")->required();
  adding->add_option("CLIENT", arguments->clients, "The common names of their certificates")
      ->required();
  for (CLI::App* const command : {setting, adding}) {
    command->add_flag(
        "--literal",
        arguments->literal,
        "Accept names with commas, =, * or spaces at their ends, which are usually mistakes");
  }
  add("off",
      "Remove the roles from the log of a cluster that does not require TLS",
      [](const RolesArguments& given, const Call& call) {
        return store_roles(given, call, {}, {});
      });
}

}  // namespace holdfast::tools
