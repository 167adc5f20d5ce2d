#pragma once

// Reads the tables of a TOML configuration file and collects all errors in them.  ConfigReader
// itself reads the tables that a client needs; a derived class reads the additional tables of a
// member.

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

// Returns the text of `file`, which may have at most 1 MiB.  The error says why it cannot be read.
tl::expected<std::string, ConfigErrors> read_config_file(const std::string& file);

tl::expected<toml::table, ConfigErrors> parse_toml(std::string_view text, const std::string& file);

// Returns the offset just past the comment or string that begins at `at` in a TOML text.
std::size_t end_of_quoted(std::string_view text, std::size_t at);

class ConfigReader {
 public:
  static constexpr std::size_t kMembersMax = 255;
  // The top-level keys that a file may have.
  static inline const std::vector<std::string_view> kTables{"cluster",
                                                            "listen",
                                                            "log",
                                                            "member",
                                                            "members",
                                                            "roles",
                                                            "service",
                                                            "settings",
                                                            "store",
                                                            "tls",
                                                            "tunables"};

  // `root` and `file` must outlive the reader.
  ConfigReader(const toml::table& root, const std::string& file) : root_(root), file_(file) {}

  // These three read the tables [cluster], [[members]] and [tls] into cluster().
  void read_cluster();
  void read_members();
  void read_tls();

  const ClusterConfig& cluster() const { return cluster_; }

  const ConfigErrors& errors() const { return errors_; }

  // Returns the collected errors, sorted by line.
  ConfigErrors take_errors();

 protected:
  enum class Need : std::uint8_t { kRequired, kOptional };

  const toml::table& root() const { return root_; }

  // Sets the current table, whose name prefixes the keys in later errors.  An empty name means the
  // top level of the file.
  void enter(std::string table) { prefix_ = std::move(table); }

  // Returns `key` prefixed with the name of the current table.
  std::string full(std::string_view key) const;

  void fail(const toml::node& where, const std::string& key, const std::string& text);

  // Records an error for each key of the table `in` that is not among `keys`.
  void known(const toml::table& in, const std::vector<std::string_view>& keys);

  // The following getters return null or nullopt if the value is missing or has the wrong type.
  // They then record an error, unless the value is missing and optional.  `type` describes the
  // expected value in that error.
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

  // Reads a string value and converts it with `parse`.  Records the error if `parse` fails.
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

  // Reads an address.  Records an error if it is required but missing, invalid, or used twice.
  // Returns nullopt if it is missing or invalid.
  std::optional<Address> read_address(const toml::table& member, const std::string& key, Need need);

  // Resolves `path` relative to the folder of the configuration file.
  std::string absolute(const std::string& path) const;

 private:
  template <typename T>
  const toml::node* find(const toml::table& in,
                         const std::string& key,
                         std::string_view type,
                         Need need);
  void read_seeds(const toml::table& cluster);
  void read_member(const toml::table& member);
  Pem read_pem(const toml::table& tls, const std::string& key, Need need);

  const toml::table& root_;
  const std::string& file_;
  std::string prefix_;
  std::set<std::string> addresses_;
  ClusterConfig cluster_;
  ConfigErrors errors_;
};

}  // namespace holdfast::real
