#include "real/cli/setup/layout.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <span>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "real/cli/setup/authority.h"
#include "real/cli/setup/cluster_folder.h"
#include "real/cli/setup/config_text.h"
#include "real/cli/setup/names.h"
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
    if (std::string problem = problem_of_program(arguments.program, host); !problem.empty())
      return problem;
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

  SetupResult<std::vector<File>> files() {
    if (auto made = add_authorities(); !made) return tl::unexpected(made.error());
    SetupResult<void> done;
    const auto add_client = [&](const fs::path& folder, const std::string& client) {
      if (done) done = add(folder / (name_ + "-client.toml"), client_text(), client, {});
    };
    for (std::size_t i = 0; done && i < members(); ++i) {
      std::vector<std::string> hosts = arguments_.further_names;
      hosts.insert(hosts.begin(), arguments_.hosts[i]);
      const std::string member = fmt::format("{} member {}", name_, i + 1);
      done = add(folder_of(i) / (stem_of(i) + ".toml"), member_text(i), member, hosts);
      if (!arguments_.program.empty())
        files_.push_back(program_file(folder_of(i), arguments_.program));
    }
    add_client("client", name_ + " client");
    for (const std::string& client : arguments_.clients)
      add_client("client-" + name_in(client), name_in(client));
    Pending pending;
    pending.first_start = true;
    files_.push_back({Pending::kFile, pending.text()});
    return done.map([this] { return files_; });
  }

  std::string data_of(std::size_t i) const {
    // Members at different loopback addresses share a machine, and so need different directories.
    return fs::path(arguments_.data) /
           (is_local() && members() > 1 ? fmt::format("{}-{}", name_, i + 1) : stem_of(i));
  }

 private:
  // Members and clients have different authorities, so that no client can pass for a member.
  SetupResult<void> add_authorities() {
    if (!arguments_.tls) return {};
    for (const std::string kind : {"members", "clients"}) {
      const auto made = Authority::create(name_ + " " + kind);
      const auto own = made.and_then([](const Authority& one) { return one.own(); });
      if (!own) return bad_usage(own.error());
      authorities_.emplace(kind, *made);
      trusted_[kind] = own->certificate;
      files_.push_back({"authorities/" + kind + ".pem", own->certificate});
      files_.push_back({"authorities/" + kind + ".key", own->key, true});
    }
    if (const auto& names = arguments_.further_names; !names.empty())
      files_.push_back({kFurtherNamesFile, fmt::format("{}\n", fmt::join(names, "\n"))});
    return {};
  }

  // Adds the files of one holder.  `hosts` is empty for a client.
  SetupResult<void> add(const fs::path& path,
                        const std::string& text,
                        const std::string& common_name,
                        const std::vector<std::string>& hosts) {
    const auto config = real::parse_config(text, path);
    if (!config)
      return bad_usage("these hosts do not form a valid cluster: " + config.error().front().text);
    PemTexts pems;
    if (arguments_.tls) {
      const auto made =
          authorities_.at(hosts.empty() ? "clients" : "members").sign(common_name, hosts);
      if (!made) return bad_usage(made.error());
      pems["certificate"] = made->certificate;
      pems["key"] = made->key;
      pems["authority"] = trusted_["members"];
      if (!hosts.empty()) pems["client_authority"] = trusted_["clients"];
    }
    const PemForm form = arguments_.pem_files ? PemForm::kBeside : PemForm::kInside;
    return files_of_holder(ConfigText(*config), path, pems, form).map([this](const auto& own) {
      files_.insert(files_.end(), own.begin(), own.end());
    });
  }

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

  // add() fills in the values.
  std::string tls_text() const {
    return arguments_.tls ? "\n[tls]\ncertificate = 'a'\nkey = 'b'\nauthority = 'c'\n" : "";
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

  std::string client_text() const { return cluster_text() + tls_text() + members_text(); }

  std::string member_text(std::size_t i) const {
    return cluster_text() +
           fmt::format("\n[member]\nid = {}\ndata_directory = \"{}\"\n", i + 1, data_of(i)) +
           tls_text() + (arguments_.tls ? "client_authority = 'd'\n" : "") +
           (arguments_.clear_text
                ? "\n[tls]\nmode = \"off\"  # anyone who reaches a port may use it\n"
                : "") +
           roles_text() + members_text();
  }

  const NewClusterArguments& arguments_;
  const std::string& name_;
  const std::uint64_t id_;
  // The keys of both maps are "members" and "clients".
  std::map<std::string, Authority> authorities_;
  std::map<std::string, std::string> trusted_;
  std::vector<File> files_;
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

std::string summary_of_cluster(const NewClusterArguments& arguments,
                               const Layout& layout,
                               const fs::path& folder) {
  std::string text = fmt::format(
      "The files of {} are in {}.\n\n{}\n", arguments.name, folder.string(), address_table(layout));
  text += fmt::format("Your own client is {}.\n", (folder / "client").string());
  for (const std::string& client : arguments.clients) {
    text += fmt::format("The client {} needs {}.\n",
                        name_in(client),
                        (folder / ("client-" + name_in(client))).string());
  }
  if (arguments.tls) {
    text += fmt::format(
        "The certificates expire in {} days. Keep {} in a safe place: it has all keys.\n",
        Authority::kSignedDays,
        folder.string());
  }
  if (layout.members() % 2 == 0) {
    text += fmt::format("Note: {} members survive no more failures than {}.\n",
                        layout.members(),
                        layout.members() - 1);
  }
  if (!layout.is_local()) text += "Each host needs the package, and your login by ssh with sudo.\n";
  return text + fmt::format("\nNext: holdfast apply {}\n", for_shell(folder));
}

}  // namespace

SetupResult<std::string> write_new_cluster(NewClusterArguments arguments) {
  std::ranges::transform(arguments.hosts, arguments.hosts.begin(), short_host);
  // Scripts that give --tls expect the PEM files.
  arguments.pem_files |= arguments.tls;
  arguments.tls |=
      !arguments.clear_text &&
      (arguments.pem_files || !arguments.clients.empty() || !arguments.further_names.empty() ||
       !std::ranges::all_of(arguments.hosts, is_this_machine));
  if (const std::string problem = problem_of(arguments); !problem.empty())
    return bad_usage(problem);
  Layout layout(arguments);
  const fs::path folder = arguments.output.empty() ? arguments.name : arguments.output;
  for (std::size_t i = 0; layout.is_local() && i < layout.members(); ++i) {
    if (!lies_in(folder, layout.data_of(i))) continue;
    return bad_usage(
        fmt::format("the files would be in the data directory {}, which must be empty; choose "
                    "another --data or --output",
                    layout.data_of(i)));
  }
  return layout.files()
      .and_then([&](const std::vector<File>& files) { return create_folder(folder, files); })
      .map([&] { return summary_of_cluster(arguments, layout, folder); });
}

}  // namespace holdfast::tools
