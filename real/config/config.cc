#include "real/config/config.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/client/codec.h"
#include "protocol/model/replica_store.h"
#include "protocol/text/terminal_text.h"
#include "protocol/text/units.h"

#include "real/client/config_reader.h"
#include "real/client/toml.h"
#include "real/config/host_name.h"
#include "real/config/tunables.h"

namespace holdfast::real {
namespace {

using Setting = NodeOptions::Setting;

std::string text_of(const std::optional<Address>& address) {
  return address ? address->text() : "";
}

bool is_web_origin(std::string_view text) {
  const std::size_t scheme = text.find("://");
  if (scheme == 0 || scheme == std::string_view::npos) return false;
  const std::string_view host = text.substr(scheme + 3);
  return !host.empty() && host.find_first_of("/*? ") == std::string_view::npos;
}

// Returns the decimal number that begins at this place of `text`, without the underscores that TOML
// allows between digits.  Printing the parsed number would turn 19.99 into 19.989999999999998.
std::string decimal_at(std::string_view text, toml::source_position place) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  for (toml::source_index line = 1; line < place.line; ++line)
    text.remove_prefix(text.find('\n') + 1);
  // Columns count UTF-8 characters, not bytes, so continuation bytes (which begin with the bits 10)
  // are not counted.
  for (toml::source_index column = 1; column < place.column;) {
    text.remove_prefix(1);
    if ((static_cast<unsigned char>(text.front()) & 0xC0U) != 0x80U) ++column;
  }
  std::string number(text.substr(0, text.find_first_not_of("0123456789_+-.eEinfa")));
  std::erase(number, '_');
  return number;
}

// Reads a member's configuration: the tables that ConfigReader reads for clients, and the rest.
class Loader : public ConfigReader {
 public:
  // `root` is the result of parsing `text`.
  Loader(const toml::table& root, std::string_view text, const std::string& file)
      : ConfigReader(root, file) {
    config_.node = Setting::defaults(Setting::Place::kConfiguration);
    config_.file = file;
    config_.text = text;
  }

  tl::expected<Config, ConfigErrors> load() {
    known(root(), kTables);
    read_cluster();
    if (const auto* cluster = root().get_as<toml::table>("cluster")) load_choices(*cluster);
    read_members();
    if (const auto* member = table("member", Need::kOptional)) load_self(*member);
    if (const auto* store = table("store", Need::kOptional)) load_store(*store);
    read_tls();
    if (const auto* listen = table("listen", Need::kOptional)) load_listen(*listen);
    if (const auto* roles = table("roles", Need::kOptional)) load_roles(*roles);
    if (const auto* log = table("log", Need::kOptional)) load_log(*log);
    if (const auto* tunables = table("tunables", Need::kOptional)) load_tunables(*tunables);
    if (const auto* service = table("service", Need::kOptional)) load_service(*service);
    if (const auto* settings = table("settings", Need::kOptional)) load_settings(*settings);
    if (errors().empty()) finish();
    if (errors().empty()) return std::move(config_);
    return tl::unexpected(take_errors());
  }

 private:
  void warn(const toml::node& where, const std::string& key, const std::string& text) {
    config_.warnings.push_back({config_.file, where.source().begin.line, key, text});
  }

  // Reads the keys of [cluster] that only members use.
  void load_choices(const toml::table& cluster) {
    if (const auto* const name = cluster.get_as<std::string>("name");
        name != nullptr && terminal_text(name->get()) != name->get()) {
      warn(
          *name, "cluster.name", "has control characters, which are shown as escapes; remove them");
    }
    const std::string type = "\"manual\" or \"auto\"";
    const auto initialise = text(cluster, "initialise", type, Need::kOptional);
    if (initialise == "auto") {
      config_.node.auto_initialise = AutoInitialise::kOn;
    } else if (initialise && *initialise != "manual") {
      fail(*cluster.get("initialise"), "cluster.initialise", "must be " + type);
    }
    load_preference(cluster);
    load_heritage(cluster);
  }

  void load_heritage(const toml::table& in) {
    Heritage& heritage = config_.heritage;
    const std::string type = "a list of at most " + std::to_string(Heritage::kEarlierIdsMax) +
                             " ids of the clusters that this one has replaced";
    if (const auto* const ids = array(in, "earlier_ids", type, Need::kOptional)) {
      bool is_valid = ids->size() <= Heritage::kEarlierIdsMax;
      for (const toml::node& entry : *ids) {
        const std::int64_t id = entry.value_exact<std::int64_t>().value_or(0);
        heritage.earlier_ids.push_back(static_cast<std::uint64_t>(id));
        is_valid = is_valid && id > 0 && heritage.earlier_ids.back() != cluster().cluster;
      }
      if (!is_valid) fail(*ids, "cluster.earlier_ids", "must be " + type);
    }
    const toml::node* const on_trial = in.get("on_trial");
    if (on_trial == nullptr) return;
    if (!on_trial->is_boolean()) fail(*on_trial, "cluster.on_trial", "must be true or false");
    heritage.is_on_trial = on_trial->value_exact<bool>() == true;
    if (heritage.is_on_trial && !heritage.earlier_ids.empty())
      fail(*on_trial, "cluster.on_trial", "contradicts cluster.earlier_ids; remove one of them");
  }

  // NodeOptions::invalid() checks later that the preferred members exist and that none is named
  // twice.
  void load_preference(const toml::table& cluster) {
    const std::string type = "a list of member ids, the most preferred first";
    const auto* listed = array(cluster, "preference", type, Need::kOptional);
    if (listed == nullptr) return;
    for (const toml::node& entry : *listed) {
      // value_exact() accepts only integers, whereas value() would convert other types to arbitrary
      // ids.
      const std::int64_t id = entry.value_exact<std::int64_t>().value_or(0);
      if (id < 1 || id > static_cast<std::int64_t>(kMembersMax)) {
        fail(entry, "cluster.preference", "must be " + type);
        continue;
      }
      config_.node.preference.push_back(NodeId{static_cast<std::uint8_t>(id)});
    }
  }

  void load_upstreams(const toml::table& member) {
    const std::string type =
        "a list of at most 255 strings HOST:PORT: addresses of other members or listeners";
    const auto* const listed = array(member, "upstreams", type, Need::kOptional);
    if (listed == nullptr) return;
    if (listed->size() > kMembersMax) return fail(*listed, full("upstreams"), "must be " + type);
    for (const toml::node& entry : *listed) {
      const auto address = Address::parse(entry.value_exact<std::string>().value_or(""));
      if (!address || address->text() == member["address"].value_or(std::string())) {
        fail(entry, full("upstreams"), "must be " + type);
      } else if (std::ranges::count(cluster().members, *address, &Config::Member::client_address) !=
                 0) {
        fail(entry,
             full("upstreams"),
             address->text() + " is a client_address; name that member's address");
      } else {
        config_.node.upstreams.push_back(address->text());
      }
    }
  }

  void load_serving(const toml::table& member) {
    if (const auto bytes =
            parsed(member, "read_memory", "a size like \"128MiB\"", Need::kOptional, parse_size)) {
      if (*bytes < (1 << 20))
        fail(*member.get("read_memory"), full("read_memory"), "must be at least 1MiB");
      config_.read_memory_bytes = *bytes;
    }
    const std::string type = "\"pass\" or \"refuse\"";
    const auto writes = text(member, "listener_writes", type, Need::kOptional);
    config_.listener_refuses_writes = writes == "refuse";
    if (writes && *writes != "pass" && *writes != "refuse")
      fail(*member.get("listener_writes"), full("listener_writes"), "must be " + type);
  }

  void load_http_origins(const toml::table& member) {
    const std::string type =
        "a list of origins without a path, like [\"https://ops.example.net:8443\"], or [\"*\"]";
    const auto* const listed = array(member, "http_origins", type, Need::kOptional);
    if (listed == nullptr) return;
    for (const toml::node& entry : *listed) {
      std::string origin = entry.value_exact<std::string>().value_or("");
      if (origin.ends_with('/')) origin.pop_back();
      if (origin != "*" && !is_web_origin(origin))
        fail(entry, full("http_origins"), "must be " + type);
      config_.http_origins.push_back(std::move(origin));
    }
  }

  void load_self(const toml::table& member) {
    enter("member");
    known(member,
          {"id",
           "data_directory",
           "format",
           "address",
           "client_address",
           "http_address",
           "grpc_address",
           "upstreams",
           "read_memory",
           "listener_writes",
           "http_origins"});
    load_upstreams(member);
    load_serving(member);
    load_http_origins(member);
    if (const toml::node* const format = member.get("format");
        format != nullptr && format->value_exact<std::int64_t>() != kFormat4) {
      fail(*format, "member.format", "a new log always has the newest format; remove this key");
    }
    const bool has_id = member.contains("id");
    if (!has_id && !member.contains("address")) {
      fail(member,
           "member.id",
           "is missing; it must be a whole number from 1 to 255.  A machine that is to join a "
           "running cluster has member.address and member.client_address instead");
    }
    const auto id = number(member, "id", kMembersMax, Need::kOptional);
    const auto directory =
        text(member, "data_directory", "a string: the path of a directory", Need::kRequired);
    if (directory && directory->empty()) {
      fail(*member.get("data_directory"),
           "member.data_directory",
           "must be the path of a directory");
      return;
    }
    if (!directory) return;
    if (!has_id) return load_by_address(member, *directory);
    for (const char* const key : {"address", "client_address", "http_address", "grpc_address"}) {
      if (!member.contains(key)) continue;
      fail(*member.get(key),
           full(key),
           "belongs to machines without member.id; this member's addresses stand in [[members]]");
    }
    if (!id) return;
    const NodeId self{static_cast<std::uint8_t>(*id)};
    const auto& members = cluster().members;
    // `members` lacks any [[members]] table that has a mistake.  In that case only the mistake is
    // reported, and not also that no table has this member's id.
    const auto* const tables = root().get_as<toml::array>("members");
    const bool all_are_read = tables != nullptr && tables->size() == members.size();
    if (all_are_read && std::none_of(members.begin(), members.end(), [self](const auto& other) {
          return other.id == self;
        })) {
      fail(*member.get("id"),
           "member.id",
           "no [[members]] table has the id " + std::to_string(*id) +
               "; add the member, or use the id of a listed one");
    }
    config_.self = Config::Self{self, absolute(*directory)};
    for (const Config::Member& listed : members)
      if (listed.id == self) config_.self->reached = listed;
  }

  // Reads a [member] table that has addresses instead of an id.  Once the machine has joined,
  // [[members]] may list it too.
  void load_by_address(const toml::table& member, const std::string& directory) {
    const auto written = [&](const char* key) -> std::optional<Address> {
      const auto address = Address::parse(member[key].value_or(std::string()));
      return address ? std::optional(*address) : std::nullopt;
    };
    const auto& members = cluster().members;
    auto own = std::ranges::find(members, written("address"), &Config::Member::address);
    const bool is_listed = own != members.end();
    // If no [[members]] table has this machine's `address`, which may be spelled differently there,
    // the machine's table is looked up by its client_address.
    if (!is_listed)
      own = std::ranges::find(members, written("client_address"), &Config::Member::client_address);
    // A member whose other addresses have changed may have kept its HTTP or gRPC address, which
    // then identifies its [[members]] table.
    for (const auto& [key, field] : {std::pair("http_address", &Config::Member::http_address),
                                     std::pair("grpc_address", &Config::Member::grpc_address)})
      if (own == members.end() && written(key))
        own = std::ranges::find(members, written(key), field);
    const auto read = [&](const char* key, auto field, Need need) -> std::optional<Address> {
      const bool is_repeated =
          own != members.end() && written(key) && written(key) == (*own).*field;
      if (is_repeated || (is_listed && !member.contains(key))) return (*own).*field;
      return read_address(member, key, need);
    };
    using Member = Config::Member;
    const auto address = read("address", &Member::address, Need::kRequired);
    const auto client_address = read("client_address", &Member::client_address, Need::kRequired);
    const auto http_address = read("http_address", &Member::http_address, Need::kOptional);
    const auto grpc_address = read("grpc_address", &Member::grpc_address, Need::kOptional);
    if (!address || !client_address) return;
    const NodeId id = is_listed ? own->id : NodeId{};
    config_.self =
        Config::Self{.id = id,
                     .data_directory = absolute(directory),
                     .reached = {id, *address, *client_address, http_address, grpc_address},
                     .has_id_by_address = is_listed};
  }

  void load_listen(const toml::table& listen) {
    enter("listen");
    known(listen, {"address", "client_address", "http_address", "grpc_address"});
    std::vector<Address> taken;
    const auto read = [&](const char* key) -> std::optional<Address> {
      auto address = parsed(listen, key, "a string HOST:PORT", Need::kOptional, Address::parse);
      if (!address) return std::nullopt;
      if (address->port == 0) fail(*listen.get(key), full(key), "must have a port from 1 to 65535");
      if (std::ranges::count(taken, *address) != 0) {
        fail(*listen.get(key),
             full(key),
             address->text() + " is used twice; every port needs an address of its own");
      }
      return taken.emplace_back(std::move(*address));
    };
    const Config::Self::Listen read_all{
        read("address"), read("client_address"), read("http_address"), read("grpc_address")};
    if (config_.self) config_.self->listen = read_all;
  }

  void load_roles(const toml::table& roles) {
    enter("roles");
    known(roles, {kRoleNames.begin(), kRoleNames.end()});
    const std::string type = "a list of the common names of certificates, or [\"*\"] for all";
    config_.roles.emplace();
    for (std::size_t role = 0; role < kRoleNames.size(); ++role) {
      const std::string key(kRoleNames[role]);
      const auto* const names = array(roles, key, type, Need::kOptional);
      if (names == nullptr) continue;
      for (const toml::node& entry : *names) {
        std::string name = entry.value_exact<std::string>().value_or("");
        if (name.empty()) fail(entry, full(key), "must be " + type);
        if (const std::string why = warning_of_name(name); !why.empty())
          fail(entry, full(key), why + "; for that very name, use `holdfast roles add --literal`");
        config_.roles->grant(static_cast<Role>(role), std::move(name));
      }
    }
    // The checks below apply only to members, because a client may use a copy of a member's file
    // with its own [tls].
    if (!root().contains("member")) return;
    const auto& tls = cluster().tls;
    if (!tls) {
      fail(roles, "roles", "needs [tls], since clients are known by their certificates");
    } else if (tls->mode != TlsMode::kRequire) {
      fail(roles, "roles", "needs tls.mode = \"require\": finish the change to TLS first");
    }
  }

  void load_store(const toml::table& store) {
    enter("store");
    known(store, {"write_buffer", "reserve", "on_damage", "in_memory"});
    if (const toml::node* const in_memory = store.get("in_memory")) {
      if (!in_memory->is_boolean()) fail(*in_memory, "store.in_memory", "must be true or false");
      config_.may_be_in_memory = in_memory->value_exact<bool>() == true;
    }
    const std::string choices = "\"stop\" or \"repair\"";
    const auto on_damage = text(store, "on_damage", choices, Need::kOptional);
    config_.repairs_damage = on_damage != "stop";
    if (on_damage && *on_damage != "stop" && *on_damage != "repair")
      fail(*store.get("on_damage"), "store.on_damage", "must be " + choices);
    const auto reserve =
        parsed(store, "reserve", "a size like \"64MiB\"", Need::kOptional, parse_size);
    if (reserve) config_.disk_reserve_bytes = *reserve;
    const auto bytes =
        parsed(store, "write_buffer", "a size like \"4MiB\"", Need::kOptional, parse_size);
    if (!bytes) return;
    if (*bytes < (64 << 10) || *bytes > (1 << 30)) {
      fail(*store.get("write_buffer"), "store.write_buffer", "must be between 64KiB and 1GiB");
    }
    config_.write_buffer_bytes = *bytes;
  }

  void load_log(const toml::table& log) {
    enter("log");
    known(log, {"format", "level"});
    const std::string formats = "\"text\" or \"json\"";
    const auto format = text(log, "format", formats, Need::kOptional);
    config_.logging.json = format == "json";
    if (format && *format != "json" && *format != "text") {
      fail(*log.get("format"), "log.format", "must be " + formats);
    }
    const std::string levels = "\"info\", \"warning\" or \"error\"";
    const auto level = text(log, "level", levels, Need::kOptional);
    if (level == "warning") {
      config_.logging.lowest = Level::kWarning;
    } else if (level == "error") {
      config_.logging.lowest = Level::kError;
    } else if (level && *level != "info") {
      fail(*log.get("level"), "log.level", "must be " + levels);
    }
  }

  void load_service(const toml::table& service) {
    enter("service");
    known(service, {"compare"});
    const toml::node* const compare = service.get("compare");
    if (compare == nullptr || compare->value_exact<bool>() == true) return;
    fail(*compare,
         "service.compare",
         "the members of a service always compare their answers; remove this key");
  }

  void load_settings(const toml::table& settings) {
    for (const auto& [key, value] : settings) {
      const std::string name(key.str());
      if (!value.is_value()) {
        fail(value, "settings." + name, "must be a string, a number, true or false");
        continue;
      }
      std::ostringstream printed;
      if (value.is_floating_point()) {
        printed << decimal_at(config_.text, value.source().begin);
      } else {
        printed << toml::toml_formatter(value, toml::format_flags::none);
      }
      config_.service_settings[name] = value.value_exact<std::string>().value_or(printed.str());
    }
  }

  void load_tunables(const toml::table& tunables) {
    enter("tunables");
    std::vector<std::string_view> names;
    for (const Setting& setting : NodeOptions::settings()) {
      if (!setting.is_in(Setting::Place::kConfiguration)) continue;
      names.push_back(setting.name);
      if (const auto value = read(tunables, setting)) setting.set(config_.node, *value);
    }
    known(tunables, names);
    if (tunables.contains("window")) config_.node.window_max = 0;
    if (tunables.contains("resend_min")) config_.node.resend_round_trips = 0;
  }

  // Returns nullopt if the setting is missing or cannot be parsed.
  std::optional<std::int64_t> read(const toml::table& in, const Setting& setting) {
    const std::string key(setting.name);
    const std::int64_t max = setting.numbers.max;
    std::optional<std::int64_t> value;
    switch (setting.unit) {
      case Setting::Unit::kCount:
        return number(in, key, static_cast<std::uint64_t>(max), Need::kOptional);
      case Setting::Unit::kBytes:
        value = parsed(in, key, "a size like \"256KiB\"", Need::kOptional, parse_size);
        break;
      case Setting::Unit::kTime:
        if (const auto time =
                parsed(in, key, "a time like \"250ms\"", Need::kOptional, parse_duration)) {
          value = time->ns();
        }
        break;
    }
    if (value > max) fail(*in.get(key), full(key), "must be at most " + value_text(setting, max));
    return value;
  }

  // Assembles the configuration, and makes the checks that involve several tables.
  void finish() {
    config_.cluster_name = cluster().name;
    config_.cluster = cluster().cluster;
    config_.log = cluster().log;
    config_.members = cluster().members;
    config_.tls = cluster().tls;
    config_.accepts_clear_text = root()["tls"]["mode"] == "off";
    config_.seeds = cluster().seeds;
    NodeOptions& node = config_.node;
    std::vector<NodeId> ids;
    for (const Config::Member& member : config_.members)
      ids.push_back(member.id);
    node.elections = Elections::kByElector;
    node.comparisons = Comparisons::kOn;
    node.cluster = config_.cluster;
    node.log = config_.log;
    node.self = ids.front();
    node.membership = Membership(std::move(ids));
    for (const Config::Member& member : config_.members)
      node.contacts.push_back(member.address.text());
    if (config_.self) {
      node.address = config_.self->reached.address.text();
      node.client_address = config_.self->reached.client_address.text();
      node.http_address = text_of(config_.self->reached.http_address);
      node.grpc_address = text_of(config_.self->reached.grpc_address);
      config_.give_id(config_.self->id);
      // A machine that is not a founder (one of the log's initial members) is a newcomer, which
      // must join.  It stays a newcomer even if it is later given the id of a founder that has
      // left.
      node.newcomer = !node.membership.founders().contains(config_.self->id);
    }
    // The contacts are the addresses at which this machine looks for the members.  Its own address
    // is left out, because a machine that is among its contacts assumes that the configuration
    // fixes its id, and never asks for another.
    for (const ClusterConfig::Seed& seed : config_.seeds)
      if (seed.address.text() != node.address) node.contacts.push_back(seed.address.text());
    for (const NodeId id : node.preference) {
      if (std::ranges::find(config_.members, id, &Config::Member::id) != config_.members.end()) {
        continue;
      }
      fail(*root()["cluster"]["preference"].node(),
           "cluster.preference",
           "member " + std::to_string(id.value) + " is not in the member list");
    }
    const std::string wrong = node.invalid();
    if (wrong.empty()) return;
    // The error has the form "KEY: what is wrong" or "KEY, KEY: what is wrong".  It is reported at
    // the first key's line, or at the top of the file if the file does not set that key.
    const std::string key = wrong.substr(0, wrong.find_first_of(":,"));
    const std::string text = wrong.substr(wrong.find(':') + 2);
    const std::string table = key == "preference" ? "cluster" : "tunables";
    const auto at = root()[table][key];
    fail(at ? *at.node() : static_cast<const toml::node&>(root()), table + "." + key, text);
  }

  Config config_;
};

}  // namespace

const Config::Member& Config::member(NodeId id) const {
  const auto found = std::find_if(
      members.begin(), members.end(), [id](const Member& member) { return member.id == id; });
  HOLDFAST_REQUIRE(found != members.end(), id);
  return *found;
}

Config::Member Config::Self::listens() const {
  return {.id = id,
          .address = listen.address.value_or(reached.address),
          .client_address = listen.client_address.value_or(reached.client_address),
          .http_address = listen.http_address ? listen.http_address : reached.http_address,
          .grpc_address = listen.grpc_address ? listen.grpc_address : reached.grpc_address};
}

std::vector<ListedMember> Config::founders() const {
  std::vector<ListedMember> all;
  for (const Member& member : members) {
    if (!node.membership.founders().contains(member.id)) continue;
    all.push_back({.id = member.id,
                   .first_life = {},
                   .directory = {},
                   .address = member.address.text(),
                   .client_address = member.client_address.text(),
                   .http_address = text_of(member.http_address),
                   .grpc_address = text_of(member.grpc_address)});
  }
  return all;
}

Membership Config::listed_ids() const {
  std::vector<NodeId> ids;
  for (const Member& member : members)
    ids.push_back(member.id);
  return Membership(std::move(ids));
}

void Config::give_id(NodeId id) {
  HOLDFAST_REQUIRE(self.has_value());
  self->id = id;
  self->reached.id = id;
  node.self = id;
}

NodeOptions Config::member_options() const {
  // By default, `window` and `resend_min` adapt to the measured links between the members.  If a
  // program has changed one of them after loading the file, its value stays fixed instead, just as
  // if the file had set it.
  const NodeOptions unset = Setting::defaults(Setting::Place::kConfiguration);
  NodeOptions options = node.as_deployed();
  if (node.window != unset.window) options.window_max = 0;
  if (node.resend_min != unset.resend_min) options.resend_round_trips = 0;
  return options;
}

std::size_t Config::member_queue_bytes_max() const {
  constexpr std::size_t kLeast = 64 << 20;
  constexpr std::size_t kMost = 256 << 20;
  return std::clamp(node.window * node.entry_bytes_max, kLeast, kMost);
}

std::size_t Config::client_frame_bytes_max() const {
  return node.entry_bytes_max + kClientOverheadBytes;
}

tl::expected<ClientOptions, std::string> Config::client_options() const {
  const ClusterConfig as_client{.name = cluster_name,
                                .cluster = cluster,
                                .log = log,
                                .members = members,
                                .tls = tls,
                                .seeds = seeds};
  auto options = as_client.client_options();
  if (!options || !self || self->reached.client_address.port == 0) return options;
  const Address& own = self->reached.client_address;
  if (std::ranges::count(members, own, &Member::client_address) != 0) return options;
  // This machine is not in [[members]], so it is added to the machines that a client asks.  If it
  // has joined under a new id, it knows a newer member list than the file, and comes first.
  // Otherwise it may be a non-voting machine whose copy of the log lags behind, and comes last.
  const NodeId id = std::ranges::count(members, self->id, &Member::id) == 0 ? self->id : NodeId{};
  auto& known = options->members;
  known.insert(id == NodeId{} ? known.end() : known.begin(), {id, own});
  return options;
}

tl::expected<Config, ConfigErrors> load_config(const std::string& file) {
  const auto text = read_config_file(file);
  if (!text) return tl::unexpected(text.error());
  return parse_config(*text, file);
}

tl::expected<Config, ConfigErrors> parse_config(std::string_view text, const std::string& file) {
  auto root = parse_toml(text, file);
  if (!root) return tl::unexpected(root.error());
  // ${HOSTNAME} is replaced by the machine's name only in these addresses of [member].  A file path
  // may contain that text literally, and [[members]] must be the same on all machines.
  for (const char* const key : {"address", "client_address", "http_address", "grpc_address"}) {
    if (auto* const address = (*root)["member"][key].as_string())
      address->get() = with_host_name(address->get());
  }
  return Loader(*root, text, file).load();
}

}  // namespace holdfast::real
