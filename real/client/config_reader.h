#pragma once

// Walks the tables of a configuration file and gathers what is wrong.  Those that a client needs it
// knows itself; a reader of more tables derives from it.

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "real/client/cluster_config.h"
#include "real/client/toml.h"

namespace holdfast::real {

// At most 1 MiB.  The error says why it cannot be read.
tl::expected<std::string, ConfigErrors> read_config_file(const std::string& file);

tl::expected<toml::table, ConfigErrors> parse_toml(std::string_view text, const std::string& file);

class ConfigReader {
 public:
  static constexpr std::size_t kMembersMax = 255;
  // The keys that a file may have.
  static inline const std::vector<std::string_view> kTables{
      "cluster", "listen", "log", "member", "members", "roles", "store", "tls", "tunables"};

  // Both outlive it.
  ConfigReader(const toml::table& root, const std::string& file) : root_(root), file_(file) {}

  // [cluster], [[members]] and [tls].
  void read_cluster();
  void read_members();
  void read_tls();

  const ClusterConfig& cluster() const { return cluster_; }

  const ConfigErrors& errors() const { return errors_; }

  // By line.
  ConfigErrors take_errors();

 protected:
  enum class Need : std::uint8_t { kRequired, kOptional };

  const toml::table& root() const { return root_; }

  // Errors name the keys of this table from now on; empty: those of the file.
  void enter(std::string table) { prefix_ = std::move(table); }

  // The name of a key of the table that was entered.
  std::string full(std::string_view key) const;

  void fail(const toml::node& where, const std::string& key, const std::string& text);

  // Complains about all other keys of the table that was entered.
  void known(const toml::table& in, const std::vector<std::string_view>& keys);

  // None when it is missing or of the wrong type; both have been said then.
  const toml::table* table(const std::string& key, Need need);
  const toml::array* array(const toml::table& in,
                           const std::string& key,
                           std::string_view type,
                           Need need);
  std::optional<std::uint64_t> number(const toml::table& in,
                                      const std::string& key,
                                      std::uint64_t max,
                                      Need need);
  std::optional<std::string> text(const toml::table& in,
                                  const std::string& key,
                                  std::string_view type,
                                  Need need);

  // A text that `parse` understands.
  template <typename Parse>
  auto parsed(
      const toml::table& in, const std::string& key, std::string_view type, Need need, Parse parse)
      -> std::optional<typename decltype(parse(std::string_view()))::value_type> {
    const auto written = text(in, key, type, need);
    if (!written) return std::nullopt;
    auto value = parse(*written);
    if (value) return *value;
    fail(*in.get(key), full(key), value.error());
    return std::nullopt;
  }

  // None: the address is missing, wrong, or used twice; the error was added.
  std::optional<Address> read_address(const toml::table& member, const std::string& key, Need need);

  // From the file's folder.
  std::string absolute(const std::string& path) const;

 private:
  template <typename T>
  const toml::node* find(const toml::table& in,
                         const std::string& key,
                         std::string_view type,
                         Need need);
  void read_member(const toml::table& member);

  const toml::table& root_;
  const std::string& file_;
  std::string prefix_;
  std::set<std::string> addresses_;
  ClusterConfig cluster_;
  ConfigErrors errors_;
};

}  // namespace holdfast::real
