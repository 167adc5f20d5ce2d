#include "real/cli/setup/additions.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "real/cli/setup/config_text.h"
#include "real/cli/setup/names.h"
#include "real/cli/setup/steps.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;
using Addresses = real::Config::Member;

std::vector<unsigned> ports_of(const Addresses& machine) {
  std::vector<unsigned> ports{machine.address.port, machine.client_address.port};
  for (const auto& address : {machine.http_address, machine.grpc_address})
    if (address) ports.push_back(address->port);
  return ports;
}

std::vector<unsigned> ports_used_on(const std::string& host, const ClusterFolder& folder) {
  std::vector<Addresses> machines = folder.members();
  for (const Holder& holder : folder.holders)
    if (holder.is_machine()) machines.push_back(holder.config.self->reached);
  std::vector<unsigned> used;
  for (const Addresses& machine : machines) {
    if (!is_same_host(machine.address.host, host)) continue;
    for (const unsigned port : ports_of(machine))
      used.push_back(port);
  }
  return used;
}

// Returns the addresses of a new machine.  Its ports are those of the existing machine whose
// settings it copies, folder.model(), all raised by one number until they are free on its host.
SetupResult<Addresses> addresses_for(const NewMachineArguments& given,
                                     const ClusterFolder& folder) {
  const Addresses& model = folder.model().config.self->reached;
  const std::vector<unsigned> used = ports_used_on(given.host, folder);
  const bool has_public_page = model.http_address && !is_this_machine(model.http_address->host);
  const std::string page_host =
      has_public_page || is_loopback_address(given.host) ? given.host : "127.0.0.1";
  for (unsigned step = 0; step <= 4 * used.size(); ++step) {
    const unsigned first = given.port != 0 ? given.port : model.address.port + step;
    bool is_free = true;
    const auto at = [&](const std::string& host,
                        unsigned port,
                        const std::optional<real::Address>& like) -> std::optional<real::Address> {
      if (port == 0 && !like) return std::nullopt;
      if (port == 0) port = first + like->port - model.address.port;
      is_free &= port <= 65'535 && std::ranges::count(used, port) == 0;
      return real::Address{host, static_cast<std::uint16_t>(port)};
    };
    const Addresses own{{},
                        *at(given.host, first, model.address),
                        *at(given.host, given.client_port, model.client_address),
                        at(page_host, given.http_port, model.http_address),
                        at(given.host, given.grpc_port, model.grpc_address)};
    if (is_free) return own;
  }
  return bad_usage(fmt::format(
      "one of these ports is above 65535, or belongs to another machine of {} on {}; choose other "
      "ports, or delete the folder of a machine that has left",
      folder.path.string(),
      given.host));
}

unsigned next_number(const ClusterFolder& folder, const std::string& kind) {
  unsigned last = kind == "member" ? folder.members().back().id.value : 0;
  for (const Holder& holder : folder.holders)
    last = std::max(last, holder.number_as(kind));
  return last + 1;
}

struct Subject {
  // The names of the new machine's or client's files begin with this text.
  std::string stem;
  std::string common_name;
  // The host is empty for a client.
  std::string host;
};

// Completes the configuration `text`, and returns all files for a new machine or client.  It trusts
// the same certificate authorities as the existing machine folder.model(), which trusts several
// while an authority is being replaced.
SetupResult<std::vector<File>> files_of(const Subject& subject,
                                        ConfigText& text,
                                        const ClusterFolder& folder) {
  const real::Config& model = folder.model().config;
  std::vector<File> files;
  if (model.tls) {
    const auto authority = folder.signer(subject.host.empty() ? "clients" : "members");
    if (!authority) return tl::unexpected(authority.error());
    if (authority->days_left() <= 0) {
      return bad_usage(
          "the authority expires today, or has expired; run `holdfast renew-certificates " +
          for_shell(folder.path) + " --authorities` first");
    }
    const auto made = subject.host.empty()
                          ? authority->sign(subject.common_name)
                          : authority->sign(subject.common_name, folder.names_for(subject.host));
    if (!made) return bad_usage(made.error());
    const auto members = read_setup_file(model.tls->pems.authority.path());
    const auto clients = read_setup_file(model.tls->pems.client_authority.path());
    if (!members || !clients) return tl::unexpected((members ? clients : members).error());
    const auto add = [&](const char* key, File file) {
      text.set("tls", key, toml_text(file.path));
      files.push_back(std::move(file));
    };
    add("certificate", {subject.stem + ".pem", made->certificate});
    add("key", {subject.stem + ".key", made->key, true});
    add("authority", {model.cluster_name + "-members.pem", *members});
    if (subject.host.empty()) {
      text.set("tls", "client_authority", "");
    } else {
      add("client_authority", {model.cluster_name + "-clients.pem", *clients});
    }
  }
  text.replace_tables("listen", "");
  text.set_members(folder.members());
  const auto config = text.as_file(subject.stem + ".toml");
  if (!config) return tl::unexpected(config.error());
  files.push_back(*config);
  return files;
}

std::string source_of_members(const ClusterFolder& folder) {
  if (folder.present) return "";
  return fmt::format("No member answers, so [[members]] is that of {}.\n",
                     folder.model().config.file);
}

std::string problem_of_program(const NewMachineArguments& arguments, const ClusterFolder& folder) {
  const std::string& program = arguments.program;
  if (program.empty()) {
    return folder.runs_service ? "this cluster runs a service, so the new machine needs its "
                                 "program; add --program with its path on that machine"
                               : "";
  }
  // The path goes into a unit of systemd, which has its own rules for special characters.
  if (is_this_machine(arguments.host) ||
      (program.starts_with('/') && for_shell(program) == program &&
       program.find('%') == std::string::npos))
    return "";
  return "--program: for another machine, give an absolute path without spaces or special "
         "characters";
}

std::string problem_of_new_client(const std::string& client, const ClusterFolder& folder) {
  const real::Config& model = folder.model().config;
  if (std::string problem = problem_of_client_name(client); !problem.empty()) return problem;
  const bool has_roles = client != name_in(client);
  if (model.tls && !has_roles) {
    return fmt::format(
        "a client without a role may do nothing; write {}:ROLE,ROLE with some of the roles {}",
        client,
        fmt::join(real::kRoleNames, ", "));
  }
  if (model.tls) return problem_of_client_roles(client);
  if (!has_roles) return "";
  return model.file +
         " has no [tls], so the members cannot check roles; give the name alone, or see "
         "docs/operate/access.md";
}

// Returns the commands that give the client its roles in the log, or "" without TLS.
std::string role_steps(const std::string& client, const ClusterFolder& folder) {
  const real::Config& model = folder.model().config;
  if (!model.tls) return "";
  const auto step = [&](const std::string& role, const std::string& name) {
    return fmt::format(
        "  holdfast roles add --config {} {} {}\n", for_shell(model.file), role, for_shell(name));
  };
  std::string steps = "\nGive it its roles, while the cluster runs:\n\n";
  // A log without roles needs an administrator first.
  const auto administrator = folder.find("client");
  const auto certificate = administrator ? (*administrator)->certificate() : std::nullopt;
  if (folder.access && !folder.has_log_roles() && certificate)
    steps += step("administer", certificate->name);
  for (const std::string& role : roles_in(client))
    steps += step(role, name_in(client));
  return steps;
}

// A command that is typed twice makes a second machine on the same host.
std::string note_of_twin(const ClusterFolder& folder, const NewMachineArguments& arguments) {
  for (const Holder& holder : folder.holders) {
    if (is_this_machine(arguments.host) || !holder.is_machine() ||
        !holder.name.starts_with(arguments.kind) || holder.listed_as != NodeId{} ||
        !is_same_host(holder.config.self->reached.address.host, arguments.host))
      continue;
    return fmt::format(
        "Warning: {} is for that host too. If you meant it, delete the new folder;\n`holdfast "
        "doctor {}` prints its steps again.\n",
        (folder.path / holder.name).string(),
        for_shell(folder.path));
  }
  return "";
}

}  // namespace

SetupResult<std::string> write_new_machine(const ClusterFolder& folder,
                                           const NewMachineArguments& arguments) {
  if (const auto current = folder.check_is_current(); !current)
    return tl::unexpected(current.error());
  const std::string& kind = arguments.kind;
  const std::string& host = arguments.host;
  if (const std::string problem = problem_of_host(host); !problem.empty())
    return bad_usage(problem);
  const real::Config& model = folder.model().config;
  if (is_this_machine(host) != is_this_machine(model.self->reached.address.host)) {
    return bad_usage(
        fmt::format("{} and {} cannot call each other: only one of them is on loopback",
                    host,
                    model.self->reached.address.host));
  }
  if (const std::string problem = problem_of_program(arguments, folder); !problem.empty())
    return bad_usage(problem);
  const auto addresses = addresses_for(arguments, folder);
  if (!addresses) return tl::unexpected(addresses.error());
  const std::string number = std::to_string(next_number(folder, kind));
  const bool shares = is_this_machine(host) || !ports_used_on(host, folder).empty();
  const std::string stem =
      model.cluster_name + (shares ? "-" + (kind == "member" ? "" : kind) + number : "");
  const real::Config::Self self{
      {}, fs::path(model.self->data_directory).replace_filename(stem), *addresses};
  ConfigText text(model);
  text.replace_tables("member",
                      fmt::format("[member]\ndata_directory = {}\n{}\n",
                                  toml_text(self.data_directory),
                                  address_lines(*addresses)));
  if (folder.has_log_roles()) text.replace_tables("roles", "");
  const auto files = files_of(
      {stem, fmt::format("{} {} {}", model.cluster_name, kind, number), host}, text, folder);
  if (!files) return tl::unexpected(files.error());
  const fs::path own = folder.path / (kind + number);
  if (const auto made = create_folder(own, *files); !made) return tl::unexpected(made.error());

  const MachineSteps steps(
      own / (stem + ".toml"), model.cluster, self, model.tls ? stem + ".key" : "");
  const std::string said = fmt::format(
      "The files of the new {} are in {}.\n{}\nStart it{}:\n\n{}{}\n",
      kind,
      own.string(),
      note_of_twin(folder, arguments) + source_of_members(folder),
      is_this_machine(host) ? "" : ", with the package installed on " + host,
      steps.copy_folder(),
      arguments.program.empty() ? steps.start() : steps.start_service(arguments.program));
  if (kind != "member")
    return said + "It then learns the log, and serves clients at " +
           addresses->client_address.text() + ".\n";
  // The printed `member add` command names the new machine's configuration file, which lists the
  // present members.  The administrator's configuration file may be out of date.
  const std::string address = addresses->address.text();
  return said + fmt::format(
                    "Then add it. To replace a member, write `replace ID` for `add`:\n\n"
                    "  holdfast member add {} --config {}{}\n",
                    address.starts_with('[') ? for_shell(address) : address,
                    for_shell(own),
                    folder.members().size() == 1 ? " --two" : "");
}

SetupResult<std::string> write_new_client(const ClusterFolder& folder, const std::string& client) {
  if (const auto current = folder.check_is_current(); !current)
    return tl::unexpected(current.error());
  const real::Config& model = folder.model().config;
  if (const std::string problem = problem_of_new_client(client, folder); !problem.empty())
    return bad_usage(problem);
  const std::string name = name_in(client);
  ConfigText text(model);
  for (const char* const table : {"member", "roles", "store", "log", "tunables"})
    text.replace_tables(table, "");
  if (!model.tls) text.replace_tables("tls", "");
  const auto files = files_of({model.cluster_name + "-client", name, ""}, text, folder);
  if (!files) return tl::unexpected(files.error());
  const fs::path own = folder.path / ("client-" + name);
  if (auto made = create_folder(own, *files); !made) {
    // The command may be typed again because its steps were lost.
    if (made.error().code == real::ExitCode::kForeign)
      made.error().steps = role_steps(client, folder);
    return tl::unexpected(made.error());
  }
  return fmt::format("The client {} needs {}.\n{}", name, own.string(), source_of_members(folder)) +
         role_steps(client, folder);
}

}  // namespace holdfast::tools
