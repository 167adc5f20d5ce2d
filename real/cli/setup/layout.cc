#include "real/cli/setup/layout.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <span>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "real/cli/setup/authority.h"
#include "real/cli/setup/cluster_folder.h"
#include "real/cli/setup/names.h"
#include "real/cli/setup/steps.h"
#include "real/cli/setup/table.h"
#include "real/config/config.h"
#include "real/wire/os_random.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMembersMax = 15;

std::string problem_of_clients(const std::vector<std::string>& clients) {
  for (const std::string& client : clients) {
    const std::string name = name_in(client);
    if (const std::string problem = problem_of_client_name(client); !problem.empty())
      return "--client: " + problem;
    if (std::ranges::count(clients, name, name_in) > 1)
      return "--client: " + name + " is named twice; list its roles with commas";
    if (const std::string problem = problem_of_client_roles(client); !problem.empty())
      return "--client: " + problem;
  }
  return "";
}

// Returns how many of `hosts` are the same host as `host`.
unsigned times_named(std::span<const std::string> hosts, const std::string& host) {
  return static_cast<unsigned>(std::ranges::count_if(
      hosts, [&](const std::string& other) { return is_same_host(other, host); }));
}

// Returns an error message if the port options are unusable.  Members on one host use consecutive
// ports, so each option stands for a range with one port for each member of the fullest host.
std::string problem_of_ports(const NewClusterArguments& arguments) {
  unsigned count = 1;
  for (const std::string& host : arguments.hosts)
    count = std::max(count, times_named(arguments.hosts, host));
  std::vector<std::pair<std::string, unsigned>> kinds{
      {"--port", arguments.port},
      {"--client-port", arguments.first_client_port()},
      {"--http-port", arguments.first_http_port()}};
  if (arguments.grpc_port != 0) kinds.emplace_back("--grpc-port", arguments.grpc_port);
  const auto described = [&](std::size_t i) {
    const unsigned first = kinds[i].second;
    return count == 1 ? fmt::format("{} ({})", kinds[i].first, first)
                      : fmt::format("{} ({} to {})", kinds[i].first, first, first + count - 1);
  };
  for (std::size_t i = 0; i < kinds.size(); ++i) {
    if (kinds[i].second + count - 1 > 65'535)
      return described(i) + " goes past the last port, 65535; choose a lower port";
    for (std::size_t j = 0; j < i; ++j) {
      if (kinds[i].second < kinds[j].second + count && kinds[j].second < kinds[i].second + count)
        return described(i) + " overlaps " + described(j) + "; choose another port for one of them";
    }
  }
  return "";
}

// The checks are strict, because the arguments go unquoted into files and printed commands.
std::string problem_of(const NewClusterArguments& arguments) {
  if (!consists_of(arguments.name, "_-") || arguments.name.size() > 40)
    return "--name: use at most 40 letters, digits, _ and -";
  if (arguments.name == "example") return "--name: example.toml is the package's; use another name";
  if (!consists_of(arguments.data, "_-./") || arguments.data.front() != '/')
    return "--data: use an absolute path of letters, digits and _ - . /";
  if (arguments.hosts.size() > kMembersMax)
    return fmt::format("{} hosts are too many; 3 or 5 are usual", arguments.hosts.size());
  for (const std::string& host : arguments.hosts) {
    if (std::string problem = problem_of_host(host); !problem.empty()) return problem;
  }
  for (const std::string& name : arguments.further_names) {
    if (const std::string problem = problem_of_further_name(name); !problem.empty())
      return "--also-name: " + problem;
  }
  if (std::string problem = problem_of_ports(arguments); !problem.empty()) return problem;
  return problem_of_clients(arguments.clients);
}

bool lies_in(const fs::path& path, const fs::path& folder) {
  std::error_code error;
  const fs::path way = fs::relative(fs::absolute(path, error), folder, error);
  return !way.empty() && *way.begin() != "..";
}

struct MemberAddresses {
  std::string address;
  std::string client;
  std::string http;
  // This is empty if gRPC is off.
  std::string grpc;
};

class Layout {
 public:
  explicit Layout(const NewClusterArguments& arguments)
      : arguments_(arguments),
        name_(arguments.name),
        // The id is at least 2, because 0 is invalid, and the example configuration uses 1.
        id_((real::OsRandom().draw(RandomStream::kWorkload) >> 2) + 2) {}

  std::size_t members() const { return arguments_.hosts.size(); }

  bool is_local() const { return std::ranges::all_of(arguments_.hosts, is_this_machine); }

  // Returns the name of the member's files and of its systemd unit, which must differ for members
  // on one host.
  std::string stem_of(std::size_t i) const {
    const bool shares = times_named(arguments_.hosts, arguments_.hosts[i]) > 1;
    return shares ? fmt::format("{}-{}", name_, i + 1) : name_;
  }

  static fs::path folder_of(std::size_t i) { return fmt::format("member{}", i + 1); }

  MemberAddresses addresses_of(std::size_t i) const {
    const auto& hosts = arguments_.hosts;
    const std::string& host = hosts[i];
    const unsigned earlier = times_named({hosts.data(), i}, host);
    const auto at = [&](const std::string& where, unsigned first) {
      return real::Address{where, static_cast<std::uint16_t>(first + earlier)}.text();
    };
    return {.address = at(host, arguments_.port),
            .client = at(host, arguments_.first_client_port()),
            // A loopback host keeps its own address, because such members would otherwise all serve
            // their pages at the same port of 127.0.0.1.
            .http = at(arguments_.public_http || is_loopback_address(host) ? host : "127.0.0.1",
                       arguments_.first_http_port()),
            .grpc = arguments_.grpc_port != 0 ? at(host, arguments_.grpc_port) : ""};
  }

  // The administrator's client comes first.
  std::vector<std::pair<fs::path, std::string>> folders_and_names_of_clients() const {
    std::vector<std::pair<fs::path, std::string>> all{{"client", name_ + " client"}};
    for (const std::string& client : arguments_.clients)
      all.emplace_back("client-" + name_in(client), name_in(client));
    return all;
  }

  std::vector<File> configurations() const {
    std::vector<File> files;
    for (const auto& [folder, client] : folders_and_names_of_clients())
      files.push_back({folder / (name_ + "-client.toml"), client_text()});
    for (std::size_t i = 0; i < members(); ++i) {
      files.push_back({folder_of(i) / (stem_of(i) + ".toml"), member_text(i)});
    }
    return files;
  }

  // Members and clients have different authorities, so that no client can pass for a member.
  tl::expected<std::vector<File>, std::string> certificates() const {
    const auto of_members = Authority::create(name_ + " members");
    const auto of_clients = Authority::create(name_ + " clients");
    if (!of_members || !of_clients)
      return tl::unexpected(of_members ? of_clients.error() : of_members.error());
    std::vector<File> files;
    std::string problem;
    const auto add = [&](const fs::path& stem, const auto& made, bool with_key) {
      if (!made) return void(problem = made.error());
      files.push_back({stem.string() + ".pem", made->certificate});
      if (with_key) files.push_back({stem.string() + ".key", made->key, true});
    };
    add("authorities/members", of_members->own(), true);
    add("authorities/clients", of_clients->own(), true);
    for (const auto& [folder, client] : folders_and_names_of_clients()) {
      add(folder / (name_ + "-members"), of_members->own(), false);
      add(folder / (name_ + "-client"), of_clients->sign(client), true);
    }
    for (std::size_t i = 0; i < members(); ++i) {
      const fs::path folder = folder_of(i);
      const std::string member = fmt::format("{} member {}", name_, i + 1);
      add(folder / (name_ + "-members"), of_members->own(), false);
      add(folder / (name_ + "-clients"), of_clients->own(), false);
      std::vector<std::string> hosts = arguments_.further_names;
      hosts.insert(hosts.begin(), arguments_.hosts[i]);
      add(folder / stem_of(i), of_members->sign(member, hosts), true);
    }
    if (const auto& names = arguments_.further_names; !names.empty())
      files.push_back({kFurtherNamesFile, fmt::format("{}\n", fmt::join(names, "\n"))});
    if (!problem.empty()) return tl::unexpected(problem);
    return files;
  }

 private:
  std::string cluster_text() const {
    return fmt::format("[cluster]\nid = {}  # never changes\nname = \"{}\"\n", id_, name_);
  }

  std::string members_text() const {
    std::string text;
    for (std::size_t i = 0; i < members(); ++i) {
      const MemberAddresses addresses = addresses_of(i);
      text += fmt::format(
          "\n[[members]]\nid = {}\naddress = \"{}\"\nclient_address = \"{}\"\nhttp_address = "
          "\"{}\"\n",
          i + 1,
          addresses.address,
          addresses.client,
          addresses.http);
      if (!addresses.grpc.empty()) text += fmt::format("grpc_address = \"{}\"\n", addresses.grpc);
    }
    return text;
  }

  std::string tls_text(const std::string& stem) const {
    if (!arguments_.tls) return "";
    return fmt::format(
        "\n[tls]\ncertificate = \"{0}.pem\"\nkey = \"{0}.key\"\nauthority = \"{1}-members.pem\"\n",
        stem,
        name_);
  }

  std::string roles_text() const {
    if (!arguments_.tls) return "";
    std::string text =
        "\n[roles]  # those with which the log begins; later, use `holdfast roles`\n";
    for (const std::string_view role : real::kRoleNames) {
      std::vector<std::string> names;
      if (role == "administer") names.push_back('"' + name_ + " client\"");
      for (const std::string& client : arguments_.clients)
        if (std::ranges::count(roles_in(client), role) != 0)
          names.push_back('"' + name_in(client) + '"');
      text += fmt::format("{} = [{}]\n", role, fmt::join(names, ", "));
    }
    return text;
  }

  std::string client_text() const {
    return cluster_text() + tls_text(name_ + "-client") + members_text();
  }

  std::string member_text(std::size_t i) const {
    // Members at different loopback addresses share a machine, and so need different directories.
    const std::string directory =
        is_local() && members() > 1 ? fmt::format("{}-{}", name_, i + 1) : stem_of(i);
    const std::string data = (fs::path(arguments_.data) / directory).string();
    return cluster_text() +
           fmt::format("\n[member]\nid = {}\ndata_directory = \"{}\"\n", i + 1, data) +
           tls_text(stem_of(i)) +
           (arguments_.tls ? "client_authority = \"" + name_ + "-clients.pem\"\n" : "") +
           (arguments_.clear_text
                ? "\n[tls]\nmode = \"off\"  # anyone who reaches a port may use it\n"
                : "") +
           roles_text() + members_text();
  }

  const NewClusterArguments& arguments_;
  const std::string& name_;
  const std::uint64_t id_;
};

std::string address_table(const Layout& layout) {
  std::vector<std::array<std::string, 5>> rows;
  rows.push_back({"member", "address", "client address", "status page", "gRPC"});
  for (std::size_t i = 0; i < layout.members(); ++i) {
    const MemberAddresses at = layout.addresses_of(i);
    rows.push_back(
        {std::to_string(i + 1), at.address, at.client, at.http, at.grpc.empty() ? "off" : at.grpc});
  }
  return aligned_rows(rows);
}

std::string founding_steps(const NewClusterArguments& arguments,
                           const Layout& layout,
                           const fs::path& folder,
                           const std::vector<MachineSteps>& members) {
  std::string inits;
  std::string starts;
  for (const MachineSteps& member : members) {
    inits += member.initialise();
    starts += member.start_prepared();
  }
  if (!layout.is_local()) {
    return fmt::format(
        "With the package installed on each host:\n\n{}\nThen start them:\n\n{}", inits, starts);
  }
  return fmt::format(
      "On this machine, as a user who may write to {}:\n\n"
      "  mkdir -p {}\n{}{}  export HOLDFAST_CONFIG={}\n",
      arguments.data,
      for_shell(arguments.data),
      inits,
      starts,
      for_shell(folder / "client"));
}

std::string steps_of(const NewClusterArguments& arguments,
                     const Layout& layout,
                     const fs::path& folder,
                     const std::vector<MachineSteps>& members) {
  std::string text = fmt::format(
      "The files of {} are in {}.\n\n{}\n", arguments.name, folder.string(), address_table(layout));
  text += founding_steps(arguments, layout, folder, members);
  text += fmt::format("\nIf a step fails, run all steps again. Then run `holdfast status`{}.\n",
                      layout.is_local() ? "" : " on any of them");
  text += fmt::format("{} need {}.\n",
                      arguments.clients.empty() ? "Other clients" : "Administrators elsewhere",
                      (folder / "client").string());
  for (const std::string& client : arguments.clients) {
    text += fmt::format("The client {} needs {}.\n",
                        name_in(client),
                        (folder / ("client-" + name_in(client))).string());
  }
  if (arguments.tls) {
    text += fmt::format(
        "The certificates expire in {} days. Keep {} in a safe place: it signs new ones.\n",
        Authority::kSignedDays,
        (folder / "authorities").string());
  }
  if (layout.members() % 2 == 0) {
    text += fmt::format("Note: {} members survive no more failures than {}.\n",
                        layout.members(),
                        layout.members() - 1);
  }
  return text;
}

}  // namespace

SetupResult<std::string> write_new_cluster(NewClusterArguments arguments) {
  std::ranges::transform(arguments.hosts, arguments.hosts.begin(), short_host);
  arguments.tls |=
      !arguments.clear_text && (!arguments.clients.empty() || !arguments.further_names.empty() ||
                                !std::ranges::all_of(arguments.hosts, is_this_machine));
  if (const std::string problem = problem_of(arguments); !problem.empty())
    return bad_usage(problem);
  const Layout layout(arguments);
  std::vector<File> files = layout.configurations();
  const fs::path folder = arguments.output.empty() ? arguments.name : arguments.output;
  std::vector<MachineSteps> members;
  for (const File& file : files) {
    const auto config = real::parse_config(file.text, file.path.string());
    if (!config)
      return bad_usage("these hosts do not form a valid cluster: " + config.error().front().text);
    if (layout.is_local() && config->self && lies_in(folder, config->self->data_directory)) {
      return bad_usage(
          fmt::format("the files would be in the data directory {}, which must be empty; choose "
                      "another --data or --output",
                      config->self->data_directory));
    }
    if (!config->self) continue;
    members.emplace_back(folder / file.path,
                         config->cluster,
                         *config->self,
                         config->tls ? config->tls->pems.key.path() : "");
  }
  for (std::size_t i = 0; i < layout.members(); ++i)
    files.push_back(mark_to_prepare(Layout::folder_of(i)));
  if (arguments.tls) {
    const auto certificates = layout.certificates();
    if (!certificates) return bad_usage(certificates.error());
    files.insert(files.end(), certificates->begin(), certificates->end());
  }
  // The steps are kept, because this command cannot be repeated to print them again.
  const std::string steps = steps_of(arguments, layout, folder, members);
  files.push_back({".steps", steps});
  auto made = create_folder(folder, files);
  if (std::error_code ignored; !made && fs::exists(folder / ".steps", ignored))
    made.error().text += " (its steps are in " + (folder / ".steps").string() + ")";
  return made.map([&] { return steps; });
}

}  // namespace holdfast::tools
