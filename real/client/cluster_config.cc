#include "real/client/cluster_config.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include "real/client/config_reader.h"

namespace holdfast::real {
namespace {

namespace fs = std::filesystem;

// Reads the tables that a client needs.  The tables that only members read are accepted unchecked.
class ClientReader : public ConfigReader {
 public:
  using ConfigReader::ConfigReader;

  tl::expected<ClusterConfig, ConfigErrors> read() {
    known(root(), kTables);
    read_cluster();
    read_members();
    read_tls();
    if (errors().empty()) return cluster();
    return tl::unexpected(take_errors());
  }
};

tl::expected<toml::table, ConfigErrors> load_toml(const std::string& file) {
  return read_config_file(file).and_then(
      [&](const std::string& text) { return parse_toml(text, file); });
}

// Picks the file that a client should use.  Returns nullopt unless all files are for one cluster.
// An unreadable file may be for another cluster, so it also prevents a choice.
std::optional<std::string> choose_for_client(const std::vector<std::string>& files) {
  std::optional<std::string> of_client;
  std::set<std::uint64_t> clusters;
  for (const std::string& file : files) {
    const auto root = load_toml(file);
    if (!root) return std::nullopt;
    const auto config = ClientReader(*root, file).read();
    if (!config) return std::nullopt;
    clusters.insert(config->cluster);
    if (!of_client && !root->contains("member")) of_client = file;
  }
  if (clusters.size() != 1) return std::nullopt;
  return of_client.value_or(files.front());
}

// Leaves out the clients' authority, which a client does not need, and may be unable to read.
TlsPems for_client(TlsPems pems) {
  pems.client_authority = {};
  if (pems.read_configuration)
    pems.read_configuration = [read = pems.read_configuration] { return read().map(for_client); };
  return pems;
}

}  // namespace

std::string ConfigError::to_text() const {
  std::string out = file;
  if (line != 0) out.append(":").append(std::to_string(line));
  out.append(": ");
  if (!key.empty()) out.append(key).append(": ");
  return out.append(text);
}

tl::expected<ClientOptions, std::string> ClusterConfig::client_options() const {
  ClientOptions options{.cluster = cluster, .log = log};
  if (tls && tls->mode != TlsMode::kAllow) {
    auto loaded = Tls::load_pems(for_client(tls->pems));
    if (!loaded) return tl::unexpected(std::move(loaded.error()));
    options.tls = std::move(*loaded);
  }
  for (const Member& member : members)
    options.members.push_back({member.id, member.client_address});
  for (const Seed& seed : seeds)
    options.seeds.push_back(seed.client_address);
  return options;
}

tl::expected<ClusterConfig, ConfigErrors> load_cluster_config(const std::string& file) {
  const auto root = load_toml(file);
  if (!root) return tl::unexpected(root.error());
  return ClientReader(*root, file).read();
}

std::vector<std::string> configurations_in(const std::string& folder) {
  std::vector<std::string> files;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    const fs::path& path = at->path();
    // Copying a folder from a Mac leaves a metadata file ._NAME beside each file, so those are
    // skipped.
    const bool is_from_mac = path.filename().string().starts_with("._");
    // The folder that `holdfast new-cluster` writes lists its unfinished work in this file.
    std::error_code ignored;
    const bool lists_work = path.filename() == "pending.toml" &&
                            fs::is_directory(path.parent_path() / "client", ignored);
    if (path.extension() == ".toml" && path.filename() != "example.toml" && !is_from_mac &&
        !lists_work)
      files.push_back(path);
  }
  std::ranges::sort(files);
  return files;
}

tl::expected<std::string, std::string> client_configuration_at(const std::string& place) {
  std::error_code ignored;
  if (!fs::is_directory(place, ignored)) return place;
  const std::vector<std::string> files = configurations_in(place);
  if (files.size() == 1) return files.front();
  if (auto chosen = choose_for_client(files)) return std::move(*chosen);
  std::string found = files.empty() ? " has no configuration" : " has several:";
  for (const std::string& file : files)
    found += " " + fs::path(file).filename().string();
  return tl::unexpected(place + found);
}

tl::expected<ClientOptions, std::string> load_client_options(const std::string& file) {
  const auto chosen = client_configuration_at(file);
  if (!chosen) return tl::unexpected("which cluster? Name its file; " + chosen.error());
  const auto config = load_cluster_config(*chosen);
  if (config) return config->client_options();
  std::string text;
  for (const ConfigError& error : config.error())
    text.append(text.empty() ? "" : "\n").append(error.to_text());
  return tl::unexpected(std::move(text));
}

}  // namespace holdfast::real
