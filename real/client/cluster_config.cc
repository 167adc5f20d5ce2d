#include "real/client/cluster_config.h"

#include <utility>

#include "real/client/config_reader.h"

namespace holdfast::real {
namespace {

// All that a file may have; what only members read is for them to judge.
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
    auto loaded = Tls::load(tls->files);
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
  const auto text = read_config_file(file);
  if (!text) return tl::unexpected(text.error());
  const auto root = parse_toml(*text, file);
  if (!root) return tl::unexpected(root.error());
  return ClientReader(*root, file).read();
}

tl::expected<ClientOptions, std::string> load_client_options(const std::string& file) {
  const auto config = load_cluster_config(file);
  if (config) return config->client_options();
  std::string text;
  for (const ConfigError& error : config.error())
    text.append(text.empty() ? "" : "\n").append(error.to_text());
  return tl::unexpected(std::move(text));
}

}  // namespace holdfast::real
