#include "real/client/config_reader.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <utility>

#include "real/wire/whole_file.h"

namespace holdfast::real {
namespace {

constexpr std::size_t kNameBytesMax = 64;
constexpr std::uint64_t kConfigBytesMax = 1 << 20;
// A file may have at most this many dots outside strings and comments.  Each dot in a key nests a
// table, and toml++ walks tables recursively, so too many dots would overflow the stack.
constexpr std::size_t kKeyDotsMax = 1000;

// Returns the line on which the number of dots outside strings and comments exceeds kKeyDotsMax, or
// 0 if it never does.
std::uint32_t line_with_too_many_dots(std::string_view text) {
  std::size_t dots = 0;
  for (std::size_t at = 0; (at = text.find_first_of(".#\"'", at)) != std::string_view::npos;) {
    if (text[at] == '.' && ++dots > kKeyDotsMax)
      return 1 + static_cast<std::uint32_t>(std::ranges::count(text.substr(0, at), '\n'));
    at = text[at] == '.' ? at + 1 : end_of_quoted(text, at);
  }
  return 0;
}

// Returns true if the line with this number is part of a PEM text.
bool is_line_of_pem(std::string_view text, std::uint32_t number) {
  bool is_open = false;
  for (; number > 0 && !text.empty(); --number) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (line.find("-----BEGIN") != std::string_view::npos) is_open = true;
    if (number > 1 && line.find("-----END") != std::string_view::npos) is_open = false;
  }
  return is_open;
}

// Returns true for a value that is a part of a PEM text, or all of it in Base64.  It must not be
// taken for a path, because messages show paths.
bool is_mangled_pem(const std::string& value) {
  const auto is_base64 = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '+' || c == '/' || c == '=' || c == ' ';
  };
  const auto has = [&](const char* part) { return value.find(part) != std::string::npos; };
  // In Base64, every key and certificate begins with M, and five dashes begin with LS0tLS.
  return has("\n") || has("-----BEGIN") || has("-----END") || has("LS0tLS") ||
         (value.size() >= 64 && value.starts_with('M') && std::ranges::all_of(value, is_base64));
}

tl::expected<TlsPems, std::string> pems_in_configuration(const std::string& file) {
  // A pipe has been read to its end, and opening it again could hang.
  if (std::error_code ignored; std::filesystem::is_other(file, ignored))
    return tl::unexpected(file + ": is not a plain file, so it cannot be read again");
  const auto root = read_config_file(file).and_then(
      [&](const std::string& text) { return parse_toml(text, file); });
  if (!root) return tl::unexpected(root.error().front().to_text());
  ConfigReader reader(*root, file);
  reader.read_tls();
  if (!reader.errors().empty()) return tl::unexpected(reader.errors().front().to_text());
  if (!reader.cluster().tls) return tl::unexpected(file + ": names no certificate any more");
  return reader.cluster().tls->pems;
}

// toml++ describes an error only in words, so the advice has to be chosen by them.
std::string with_advice(const toml::parse_error& error) {
  const std::string said(error.description());
  if (said.find("utf-8") != std::string::npos) return said + "; save the file as UTF-8";
  if (said.find("redefine existing table") != std::string::npos)
    return said + "; move these keys into the first table of that name";
  return said;
}

}  // namespace

std::size_t end_of_quoted(std::string_view text, std::size_t at) {
  const char mark = text[at];
  if (mark == '#') return std::min(text.find('\n', at), text.size());
  const std::string three(3, mark);
  const bool has_lines = text.substr(at).starts_with(three);
  const std::string_view end = std::string_view(three).substr(0, has_lines ? 3 : 1);
  for (at += end.size(); at < text.size() && !text.substr(at).starts_with(end); ++at)
    if (mark == '"' && text[at] == '\\') ++at;
  // A multi-line string ends with three quotes.  Any further quotes directly before those belong to
  // the string, so all of them are skipped.
  return std::min(has_lines ? text.find_first_not_of(mark, at) : at + 1, text.size());
}

tl::expected<std::string, ConfigErrors> read_config_file(const std::string& file) {
  auto text = read_whole_file(file, kConfigBytesMax);
  if (text) return std::move(*text);
  return tl::unexpected(ConfigErrors{{file, 0, "", "cannot be read: " + text.error()}});
}

tl::expected<toml::table, ConfigErrors> parse_toml(std::string_view text, const std::string& file) {
  if (const std::uint32_t line = line_with_too_many_dots(text); line != 0) {
    const std::string why = "has more than " + std::to_string(kKeyDotsMax) +
                            " dots outside strings and comments; check that it is a configuration";
    return tl::unexpected(ConfigErrors{{file, line, "", why}});
  }
  try {
    return toml::parse(text, file);
  } catch (const toml::parse_error& error) {
    const std::uint32_t line = error.source().begin.line;
    // The parser quotes what it has met, which may be a part of the key.
    const std::string why = is_line_of_pem(text, line)
                                ? "put the PEM text between two lines with three quotes"
                                : with_advice(error);
    return tl::unexpected(ConfigErrors{{file, line, "", "is not valid TOML: " + why}});
  }
}

ConfigErrors ConfigReader::take_errors() {
  std::stable_sort(
      errors_.begin(), errors_.end(), [](const auto& a, const auto& b) { return a.line < b.line; });
  return std::move(errors_);
}

std::string ConfigReader::full(std::string_view key) const {
  return (prefix_.empty() ? "" : prefix_ + ".").append(key);
}

void ConfigReader::fail(const toml::node& where, const std::string& key, const std::string& text) {
  errors_.push_back({file_, where.source().begin.line, key, text});
}

void ConfigReader::known(const toml::table& in, const std::vector<std::string_view>& keys) {
  for (const auto& [key, value] : in) {
    if (std::find(keys.begin(), keys.end(), key.str()) != keys.end()) continue;
    std::string text = "unknown key; expected one of";
    for (std::size_t i = 0; i < keys.size(); ++i)
      text.append(i == 0 ? " " : ", ").append(keys[i]);
    if (full(key.str()) == "cluster.founders")
      text = "the data directory or the cluster names the founders; remove this key";
    if (full(key.str()) == "tunables.key_positions")
      text = "every member remembers the same number of keys; remove this key";
    errors_.push_back({file_, key.source().begin.line, full(key.str()), std::move(text)});
  }
}

template <typename T>
const toml::node* ConfigReader::find(const toml::table& in,
                                     const std::string& key,
                                     std::string_view type,
                                     Need need) {
  const toml::node* node = in.get(key);
  if (node == nullptr) {
    if (need == Need::kRequired) fail(in, full(key), "is missing; it must be " + std::string(type));
    return nullptr;
  }
  if (node->is<T>()) return node;
  fail(*node, full(key), "must be " + std::string(type));
  return nullptr;
}

const toml::table* ConfigReader::table(const std::string& key, Need need) {
  prefix_.clear();
  const auto* node = find<toml::table>(root_, key, "a table: [" + key + "]", need);
  return node == nullptr ? nullptr : node->as_table();
}

const toml::array* ConfigReader::array(const toml::table& in,
                                       const std::string& key,
                                       std::string_view type,
                                       Need need) {
  const auto* node = find<toml::array>(in, key, type, need);
  return node == nullptr ? nullptr : node->as_array();
}

std::optional<std::uint64_t> ConfigReader::number(const toml::table& in,
                                                  const std::string& key,
                                                  std::uint64_t max,
                                                  Need need) {
  const std::string type = "a whole number from 1 to " + std::to_string(max);
  const auto* node = find<std::int64_t>(in, key, type, need);
  if (node == nullptr) return std::nullopt;
  const std::int64_t value = **node->as_integer();
  if (value >= 1 && static_cast<std::uint64_t>(value) <= max) return value;
  fail(*node, full(key), "must be " + type + ", not " + std::to_string(value));
  return std::nullopt;
}

std::optional<std::string> ConfigReader::text(const toml::table& in,
                                              const std::string& key,
                                              std::string_view type,
                                              Need need) {
  const auto* node = find<std::string>(in, key, type, need);
  if (node == nullptr) return std::nullopt;
  const std::string& value = **node->as_string();
  if (value.find("PRIVATE KEY-----") == std::string::npos) return value;
  // Later messages would quote the value.
  fail(*node, full(key), "holds a private key, which belongs in tls.key");
  return std::nullopt;
}

std::string ConfigReader::absolute(const std::string& path) const {
  const auto folder = std::filesystem::absolute(file_).parent_path();
  const auto full = (folder / path).lexically_normal();
  // Shell completion leaves a slash at the end of a directory's name, which is removed here.
  return (full.has_filename() ? full : full.parent_path()).string();
}

void ConfigReader::read_cluster() {
  const auto* const cluster = table("cluster", Need::kRequired);
  if (cluster == nullptr) return;
  enter("cluster");
  known(*cluster,
        {"id", "name", "log", "initialise", "preference", "seeds", "earlier_ids", "on_trial"});
  constexpr std::uint64_t kMax = INT64_MAX;
  cluster_.cluster = number(*cluster, "id", kMax, Need::kRequired).value_or(0);
  cluster_.log = number(*cluster, "log", kMax, Need::kOptional).value_or(1);
  cluster_.name =
      text(*cluster, "name", "a string of at most 64 bytes", Need::kRequired).value_or("");
  if (cluster_.name.size() > kNameBytesMax) {
    fail(*cluster->get("name"), "cluster.name", "must be a string of at most 64 bytes");
  }
  read_seeds(*cluster);
}

void ConfigReader::read_seeds(const toml::table& cluster) {
  const std::string type = R"(a list like [{ address = "db:7001", client_address = "db:7101" }])";
  const auto* const all = array(cluster, "seeds", type, Need::kOptional);
  for (std::size_t i = 0; all != nullptr && i < all->size(); ++i) {
    const auto* const seed = all->get(i)->as_table();
    if (seed == nullptr) {
      fail(*all->get(i), "cluster.seeds", "must be " + type);
      continue;
    }
    enter("cluster.seeds[" + std::to_string(i + 1) + "]");
    known(*seed, {"address", "client_address"});
    const auto address = read_address(*seed, "address", Need::kRequired);
    const auto client_address = read_address(*seed, "client_address", Need::kRequired);
    if (address && client_address) cluster_.seeds.push_back({*address, *client_address});
  }
  // A seed (an address at which the members can be found) may equal a member's address, so seeds
  // are removed from the addresses that are checked for duplicates.
  addresses_.clear();
  enter("cluster");
}

void ConfigReader::read_members() {
  enter("");
  const auto* const all =
      array(root_, "members", "one [[members]] table per member", Need::kRequired);
  if (all == nullptr) return;
  if (all->empty() || all->size() > kMembersMax) {
    fail(*all, "members", "must list 1 to 255 members, not " + std::to_string(all->size()));
  }
  for (std::size_t i = 0; i < all->size(); ++i) {
    const std::string name = "members[" + std::to_string(i + 1) + "]";
    if (const auto* member = all->get(i)->as_table()) {
      enter(name);
      read_member(*member);
    } else {
      fail(*all->get(i), name, "must be a table: write [[members]]");
    }
  }
  auto& members = cluster_.members;
  std::sort(
      members.begin(), members.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
}

void ConfigReader::read_member(const toml::table& member) {
  known(member, {"id", "address", "client_address", "http_address", "grpc_address"});
  const auto id = number(member, "id", kMembersMax, Need::kRequired);
  const auto address = read_address(member, "address", Need::kRequired);
  const auto client_address = read_address(member, "client_address", Need::kRequired);
  const auto http_address = read_address(member, "http_address", Need::kOptional);
  const auto grpc_address = read_address(member, "grpc_address", Need::kOptional);
  if (!id || !address || !client_address) return;
  const NodeId node{static_cast<std::uint8_t>(*id)};
  auto& members = cluster_.members;
  if (std::any_of(
          members.begin(), members.end(), [node](const auto& other) { return other.id == node; })) {
    fail(*member.get("id"), full("id"), "is used by two members: " + std::to_string(*id));
  }
  members.push_back({node, *address, *client_address, http_address, grpc_address});
}

std::optional<Address> ConfigReader::read_address(const toml::table& member,
                                                  const std::string& key,
                                                  Need need) {
  auto address = parsed(member, key, "a string HOST:PORT", need, Address::parse);
  if (!address) return std::nullopt;
  if (address->port == 0) {
    fail(*member.get(key),
         full(key),
         "must have a port from 1 to 65535, so that others can connect to it");
    return std::nullopt;
  }
  // Members on different machines may have the same loopback http_address, because an operator may
  // reach the page through a tunnel.  All other addresses are called from other machines, and must
  // be unique.
  const bool is_loopback =
      address->host == "localhost" || address->host == "::1" || address->host.starts_with("127.");
  const auto machine = Address::parse(member["address"].value_or(std::string()));
  const bool is_apart =
      key == "http_address" && is_loopback && machine && machine->host != address->host;
  if (!addresses_.insert(address->text() + (is_apart ? " on " + machine->host : "")).second) {
    fail(*member.get(key),
         full(key),
         address->text() + " is used twice; every port needs an address of its own");
  }
  return address;
}

Pem ConfigReader::read_pem(const toml::table& tls, const std::string& key, Need need) {
  const std::string type = "a string: the path of a PEM file, or the PEM text itself";
  const auto* const node = find<std::string>(tls, key, type, need);
  if (node == nullptr) return {};
  const std::string& value = **node->as_string();
  if (std::string blocks = pem_blocks_in(value); !blocks.empty())
    return Pem::inside(std::filesystem::absolute(file_).string(), full(key), std::move(blocks));
  if (value.empty()) {
    fail(*node, full(key), "must be " + type);
  } else if (is_mangled_pem(value)) {
    fail(*node,
         full(key),
         "is neither a path nor a whole PEM text; copy all lines from -----BEGIN to -----END, and "
         "keep their line breaks");
  } else {
    return Pem::at(absolute(value));
  }
  return {};
}

void ConfigReader::read_tls() {
  const auto* const tls = table("tls", Need::kOptional);
  if (tls == nullptr) return;
  enter("tls");
  known(*tls, {"certificate", "key", "authority", "client_authority", "mode"});
  if ((*tls)["mode"] == "off") {
    if (tls->size() > 1)
      fail(*tls->get("mode"), "tls.mode", "is \"off\", so remove the other keys of [tls]");
    return;
  }
  ClusterConfig::Security security{
      .pems = {.certificate = read_pem(*tls, "certificate", Need::kRequired),
               .key = read_pem(*tls, "key", Need::kRequired),
               .authority = read_pem(*tls, "authority", Need::kRequired),
               .client_authority = read_pem(*tls, "client_authority", Need::kOptional)}};
  TlsPems& pems = security.pems;
  if (!pems.client_authority.is_set()) pems.client_authority = pems.authority;
  pems.read_configuration = [file = std::filesystem::absolute(file_).string()] {
    return pems_in_configuration(file);
  };
  const std::string modes = "\"off\", \"allow\", \"prefer\" or \"require\"";
  const auto mode = text(*tls, "mode", modes, Need::kOptional);
  if (mode == "allow") {
    security.mode = TlsMode::kAllow;
  } else if (mode == "prefer") {
    security.mode = TlsMode::kPrefer;
  } else if (mode && *mode != "require") {
    fail(*tls->get("mode"), "tls.mode", "must be " + modes);
  }
  cluster_.tls = std::move(security);
}

}  // namespace holdfast::real
