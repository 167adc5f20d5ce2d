#include "real/cli/setup/additions.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "real/cli/setup/names.h"
#include "real/config/changed_keys.h"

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
  const fs::path retired = folder.path / ClusterFolder::kRetired;
  for (std::error_code ignored; fs::exists(retired / (kind + std::to_string(last + 1)), ignored);)
    ++last;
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
                                        const ClusterFolder& folder,
                                        PemForm form) {
  const real::Config& model = folder.model().config;
  PemTexts pems = pem_texts_of(model);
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
    pems["certificate"] = made->certificate;
    pems["key"] = made->key;
    if (subject.host.empty()) pems.erase("client_authority");
    for (const auto& [key, pem] : pems)
      if (pem.empty()) return bad_usage(model.file + ": tls." + key + " cannot be read");
  }
  text.replace_tables("listen", "");
  text.set_members(folder.members());
  return files_of_holder(text, subject.stem + ".toml", pems, form);
}

std::string source_of_members(const ClusterFolder& folder) {
  if (folder.present || folder.pending.first_start) return "";
  return fmt::format("No member answers, so [[members]] is that of {}.\n",
                     folder.model().config.file);
}

std::string problem_of_new_machine(const NewMachineArguments& given, const ClusterFolder& folder) {
  const std::string& other = folder.model().config.self->reached.address.host;
  if (std::string problem = problem_of_host(given.host); !problem.empty()) return problem;
  if (is_this_machine(given.host) != is_this_machine(other)) {
    return fmt::format(
        "{} and {} cannot call each other: only one of them is on loopback", given.host, other);
  }
  if (folder.runs_service && given.program.empty() && folder.model().program.empty()) {
    return "this cluster runs a service, so the new machine needs its program; add --program with "
           "its path on that machine";
  }
  std::vector<unsigned> ids;
  for (const Addresses& member : folder.members())
    ids.push_back(member.id.value);
  if (given.replaces != 0 && folder.present && std::ranges::count(ids, given.replaces) == 0) {
    return fmt::format("--replaces: there is no member {}; the members are {}",
                       given.replaces,
                       fmt::join(ids, ", "));
  }
  return problem_of_program(given.program, given.host);
}

// Returns the machine that the same command has written before, or null.  Several machines may be
// on loopback, so there only --replaces shows that a command is repeated.
SetupResult<const Holder*> twin_of(const NewMachineArguments& given, const ClusterFolder& folder) {
  for (const Holder& holder : folder.holders) {
    if (!holder.is_machine() || !holder.name.starts_with(given.kind)) continue;
    const auto joins = folder.pending.joining.find(holder.name);
    const bool is_joining = joins != folder.pending.joining.end();
    const real::Address& at = holder.config.self->reached.address;
    const bool is_there =
        is_same_host(at.host, given.host) && (given.port == 0 || given.port == at.port);
    if (given.replaces != 0 && is_joining && joins->second == given.replaces) {
      if (is_there) return &holder;
      return bad_usage(
          fmt::format("{} is to replace member {} already; run `holdfast apply`, or "
                      "delete that folder",
                      (folder.path / holder.name).string(),
                      given.replaces));
    }
    if (is_there && !is_this_machine(given.host) && given.replaces == 0 &&
        (is_joining ? joins->second == 0 : holder.is_listener()))
      return &holder;
  }
  return nullptr;
}

std::string summary_of_machine(const ClusterFolder& folder,
                               const std::string& name,
                               const Addresses& at) {
  return fmt::format(
      "{} is for the machine at {}, with clients at {}.\n{}\nNext: holdfast apply {}\n",
      (folder.path / name).string(),
      at.address.text(),
      at.client_address.text(),
      source_of_members(folder),
      for_shell(folder.path));
}

// Roles go by the name, so a new key would get those of an earlier one, and the other way round.
std::string problem_of_used_name(const std::string& client, const ClusterFolder& folder) {
  const std::string name = name_in(client);
  std::set<std::string> has;
  for (const auto& [role, names] : folder.access.value_or(Access()).roles)
    if (names.contains(name)) has.insert(role);
  if (has.empty() || has == std::set(std::from_range, roles_in(client))) return "";
  return fmt::format(
      "the name {0} has the roles {1} already, and all keys of a name share their roles; choose "
      "another name, or revoke its old key and take the roles away with `holdfast roles set`",
      name,
      fmt::join(has, ", "));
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

}  // namespace

SetupResult<std::string> write_new_machine(ClusterFolder& folder,
                                           const NewMachineArguments& arguments) {
  if (const std::string problem = problem_of_new_machine(arguments, folder); !problem.empty())
    return bad_usage(problem);
  const auto twin = twin_of(arguments, folder);
  if (!twin) return tl::unexpected(twin.error());
  if (*twin != nullptr)
    return summary_of_machine(folder, (*twin)->name, (*twin)->config.self->reached);
  const std::string& kind = arguments.kind;
  const std::string& host = arguments.host;
  const real::Config& model = folder.model().config;
  const auto addresses = addresses_for(arguments, folder);
  if (!addresses) return tl::unexpected(addresses.error());
  const std::string number = std::to_string(next_number(folder, kind));
  const bool shares = is_this_machine(host) || !ports_used_on(host, folder).empty();
  const std::string stem =
      model.cluster_name + (shares ? "-" + (kind == "member" ? "" : kind) + number : "");
  const fs::path data = fs::path(model.self->data_directory).replace_filename(stem);
  ConfigText text(model);
  text.replace_tables(
      "member",
      fmt::format(
          "[member]\ndata_directory = {}\n{}\n", toml_text(data), address_lines(*addresses)));
  if (folder.has_log_roles()) text.replace_tables("roles", "");
  auto files =
      files_of({stem, fmt::format("{} {} {}", model.cluster_name, kind, number), host},
               text,
               folder,
               model.tls && model.tls->pems.key.is_inside() ? PemForm::kInside : PemForm::kBeside);
  if (!files) return tl::unexpected(files.error());
  const std::string program =
      arguments.program.empty() ? folder.model().program : arguments.program;
  if (!program.empty()) files->push_back(program_file("", program));
  if (kind == "member") folder.pending.joining[kind + number] = arguments.replaces;
  return folder.save()
      .and_then([&] { return create_folder(folder.path / (kind + number), *files); })
      .map([&] { return summary_of_machine(folder, kind + number, *addresses); });
}

SetupResult<std::string> write_new_client(ClusterFolder& folder,
                                          const std::string& client,
                                          PemForm form) {
  const real::Config& model = folder.model().config;
  if (const std::string problem = problem_of_new_client(client, folder); !problem.empty())
    return bad_usage(problem);
  const std::string name = name_in(client);
  const fs::path own = folder.path / ("client-" + name);
  const auto known = folder.find(own.filename());
  if (known && folder.is_revoked(**known)) {
    return refusal(
        fmt::format("{} exists, and is revoked; give it a new key with `holdfast "
                    "renew-certificates {} {} --new-key`",
                    own.string(),
                    for_shell(folder.path),
                    own.filename().string()));
  }
  if (const std::string problem = known ? "" : problem_of_used_name(client, folder);
      !problem.empty())
    return refusal(problem);
  ConfigText text(model, real::part_for_clients(model.text));
  const auto files = files_of({model.cluster_name + "-client", name, ""}, text, folder, form);
  if (!files) return tl::unexpected(files.error());
  for (const std::string& role : model.tls ? roles_in(client) : std::vector<std::string>())
    folder.pending.roles[role].insert(name);
  const bool is_one_file = !model.tls || form == PemForm::kInside;
  return folder.save()
      .and_then([&] { return known ? SetupResult<void>() : create_folder(own, *files); })
      .map([&] {
        if (known) return fmt::format("{} exists, and stays as it is.\n", own.string());
        return fmt::format("The client {} needs {}.\n{}",
                           name,
                           (is_one_file ? own / files->back().path : own).string(),
                           source_of_members(folder));
      });
}

}  // namespace holdfast::tools
