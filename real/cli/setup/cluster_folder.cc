#include "real/cli/setup/cluster_folder.h"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <tuple>
#include <utility>

#include "protocol/client/causes.h"

#include "real/cli/setup/config_text.h"
#include "real/cli/setup/names.h"
#include "real/wire/certificates.h"

namespace holdfast::tools {
namespace {

namespace fs = std::filesystem;

constexpr const char* kRevokedFile = "authorities/revoked";

SetupResult<std::vector<Holder>> read_holders(const fs::path& folder) {
  std::vector<Holder> holders;
  std::error_code error;
  for (fs::recursive_directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    const std::string name = (at.depth() == 0 ? at->path() : at->path().parent_path()).filename();
    const bool is_holder =
        name.starts_with("member") || name.starts_with("listener") || name.starts_with("client");
    if (at.depth() == 1 || !is_holder) at.disable_recursion_pending();
    if (at.depth() != 1 || at->path().extension() != ".toml") continue;
    // A copy from a Mac leaves a file ._NAME beside each file.
    if (at->path().filename().string().starts_with("._")) continue;
    auto config = real::load_config(at->path());
    if (!config) return bad_usage(config.error().front().to_text());
    if (std::ranges::count(holders, name, &Holder::name) != 0)
      return bad_usage((folder / name).string() + " has several configurations; keep only one");
    if (!holders.empty() && holders.front().config.cluster != config->cluster)
      return bad_usage(config->file + " and " + holders.front().config.file +
                       " differ in cluster.id");
    holders.push_back({name, std::move(*config)});
  }
  if (error) return bad_usage(folder.string() + ": cannot be read: " + error.message());
  std::ranges::sort(holders, {}, [](const Holder& one) {
    return std::tuple(!one.is_machine(), one.is_listener(), one.name.size(), one.name);
  });
  if (holders.empty() || !holders.front().is_machine()) {
    return bad_usage(folder.string() +
                     " has no member's folder; name the folder that `holdfast new-cluster` wrote");
  }
  return holders;
}

struct MachineAnswers {
  // This is the newest list of members among the answers.  A machine that was removed from the
  // cluster may answer with an older one.
  std::optional<real::ListOfMembers> newest;
  // `own` has the client addresses at which this cluster answers, and `other` one at which another
  // cluster does.
  std::vector<real::Address> own;
  std::optional<real::Address> other;
};

MachineAnswers ask_machines(std::vector<Holder>& holders, Duration patience) {
  MachineAnswers heard;
  std::vector<real::Address> asked;
  const auto answers = [&](const Holder& as, const real::Address& at) {
    auto options = as.config.client_options();
    if (!options) return false;
    asked.push_back(at);
    options->members = {{NodeId{}, at}};
    const auto list = real::Client(*options).members(NodeId{}, patience);
    if (!list) {
      if (!heard.other && real::is_other_cluster(list.error())) heard.other = at;
      return false;
    }
    heard.own.push_back(at);
    if (!list->members.empty() && (!heard.newest || list->version > heard.newest->version))
      heard.newest = *list;
    return true;
  };
  for (Holder& holder : holders) {
    if (holder.is_machine())
      holder.is_gone = !answers(holder, holder.config.self->reached.client_address);
  }
  for (const Holder& holder : holders) {
    for (const real::Config::Member& member : holder.config.members)
      if (std::ranges::count(asked, member.client_address) == 0)
        answers(holder, member.client_address);
  }
  return heard;
}

// Asks the members whether they run a service and which roles and revocations the log stores, and
// records both in `folder`.  Requires: folder.present, the current list of members, is set.
void ask_about_log(ClusterFolder& folder, Duration patience) {
  auto options = folder.model().config.client_options();
  if (!options) return;
  options->members.clear();
  for (const real::Config::Member& member : folder.members())
    options->members.push_back({member.id, member.client_address});
  real::Client client(*options);
  for (const real::Config::Member& member : folder.members()) {
    const auto status = client.status(member.id, patience);
    if (!status) continue;
    folder.runs_service |= status->service.has_value();
    folder.clock_ms = std::max(folder.clock_ms, status->clock_ms);
    if (status->role != real::MemberRole::kCoordinator) continue;
    if (const auto report = client.show_retention(member.client_address, patience))
      folder.access = report->access;
  }
}

// Finds the machine's id by its address or, if it has moved, by the id in its file.
NodeId id_in(const std::vector<real::Config::Member>& members,
             const Holder& machine,
             const std::vector<Holder>& all) {
  const auto is_at = [](const Holder& one, const real::Config::Member& member) {
    return one.is_machine() && one.config.self->reached.address == member.address;
  };
  NodeId id;
  for (const real::Config::Member& member : members) {
    if (is_at(machine, member)) return member.id;
    if (member.id == machine.config.self->id &&
        std::ranges::none_of(all, [&](const Holder& one) { return is_at(one, member); }))
      id = member.id;
  }
  return id;
}

}  // namespace

SetupResult<void> remember_revoked(const std::string& file, const KeyNames& keys) {
  std::error_code ignored;
  const fs::path record =
      fs::weakly_canonical(fs::absolute(file, ignored), ignored).parent_path().parent_path() /
      kRevokedFile;
  if (!fs::is_directory(record.parent_path(), ignored)) return {};
  std::string lines;
  for (const auto& [key, name] : keys)
    lines += key + "\n";
  return replace_files({{record, lines}});
}

unsigned Holder::number_as(const std::string& kind) const {
  unsigned number = 0;
  if (name.starts_with(kind))
    std::from_chars(name.data() + kind.size(), name.data() + name.size(), number);
  return number;
}

bool Holder::has_mark(const char* mark) const {
  std::error_code ignored;
  return fs::exists(fs::path(config.file).replace_filename(mark), ignored);
}

fs::path Holder::file_of_replaced_keys() const {
  return fs::path(config.file).replace_filename(".replaced-keys");
}

MachineSteps Holder::steps() const {
  return {config.file, config.cluster, *config.self};
}

MachineSteps Holder::steps_with_key() const {
  return {config.file, config.cluster, *config.self, config.tls ? config.tls->pems.key.path() : ""};
}

std::optional<real::Peer> Holder::certificate() const {
  if (!config.tls) return std::nullopt;
  return real::peer_in(config.tls->pems.certificate.read().value_or(""));
}

SetupResult<ClusterFolder> ClusterFolder::read(const std::string& path) {
  auto holders = read_holders(path);
  if (!holders) return tl::unexpected(holders.error());
  ClusterFolder folder{path, std::move(*holders), std::nullopt};
  const real::Config& first = folder.holders.front().config;
  if (!consists_of(first.cluster_name, "_-"))
    return bad_usage(first.file + ": cluster.name names files, so use letters, digits, _ and -");
  return folder;
}

SetupResult<ClusterFolder> ClusterFolder::open(const std::string& path, Duration patience) {
  auto opened = read(path);
  if (!opened) return opened;
  ClusterFolder& folder = *opened;
  folder.patience = patience;
  const MachineAnswers heard = ask_machines(folder.holders, patience);
  if (heard.newest) {
    const auto present = members_in(*heard.newest, folder.holders.front().config.members);
    if (!present) return tl::unexpected(present.error());
    folder.present = *present;
  }
  // The folder's cluster counts as running only if a majority of its members answer.  After a
  // backup was restored into a new cluster, a leftover machine may still answer for the old one.
  const auto answering = std::ranges::count_if(folder.members(), [&](const auto& member) {
    return std::ranges::count(heard.own, member.client_address) != 0;
  });
  if (2 * answering <= std::ssize(folder.members())) folder.other_cluster_at = heard.other;
  std::size_t found = 0;
  for (Holder& holder : folder.holders) {
    if (!folder.present || !holder.is_machine()) continue;
    holder.listed_as = id_in(*folder.present, holder, folder.holders);
    if (holder.listed_as != NodeId{}) ++found;
  }
  const bool all_have_folders = found == folder.members().size();
  // A machine that does not answer counts as gone only if every present member was matched to a
  // configuration folder.  Otherwise it may be an unmatched member whose address has changed.
  for (Holder& holder : folder.holders)
    holder.is_gone &= all_have_folders && holder.listed_as == NodeId{} && !holder.is_listener();
  if (folder.present) ask_about_log(folder, patience);
  return opened;
}

SetupResult<void> ClusterFolder::check_is_current() const {
  if (!other_cluster_at || awaits_restore()) return {};
  return tl::unexpected(SetupError{
      path.string() + ": another cluster answers at " + other_cluster_at->text() +
          ", so nothing was changed; name the folder of that cluster, which after a restore is the "
          "one that `holdfast prepare-restore` wrote",
      real::ExitCode::kRefused});
}

bool ClusterFolder::awaits_restore() const {
  std::error_code ignored;
  return fs::exists(path / kRestorePlanFile, ignored) &&
         std::ranges::none_of(holders, [](const Holder& one) { return one.has_mark(kPrepared); });
}

const Holder& ClusterFolder::model() const {
  const auto listed =
      std::ranges::find_if(holders, [](const Holder& one) { return one.listed_as != NodeId{}; });
  return listed == holders.end() ? holders.front() : *listed;
}

const std::vector<real::Config::Member>& ClusterFolder::members() const {
  return present ? *present : model().config.members;
}

SetupResult<const Holder*> ClusterFolder::find(const std::string& name) const {
  std::string names;
  for (const Holder& holder : holders) {
    if (holder.name == name) return &holder;
    names += " " + holder.name;
  }
  return bad_usage(path.string() + " has no folder '" + name + "'; it has" + names);
}

std::vector<std::string> ClusterFolder::keys_to_revoke(const Holder& holder) const {
  std::istringstream lines(read_setup_file(holder.file_of_replaced_keys()).value_or(""));
  const auto own = holder.certificate();
  std::vector<std::string> keys;
  for (std::string key; lines >> key;) {
    const bool is_done = access && access->revoked.contains(key);
    if (real::is_key_fingerprint(key) && !is_done && !(own && own->key == key)) keys.push_back(key);
  }
  return keys;
}

KeyNames ClusterFolder::revoked_keys() const {
  if (access) return access->revoked;
  KeyNames keys;
  std::istringstream lines(read_setup_file(path / kRevokedFile).value_or(""));
  for (std::string key; lines >> key;)
    if (real::is_key_fingerprint(key)) keys.try_emplace(key);
  for (const Holder& holder : holders) {
    for (const std::string& key : keys_to_revoke(holder))
      keys.try_emplace(key);
  }
  return keys;
}

bool ClusterFolder::is_revoked(const Holder& holder) const {
  const auto certificate = access ? holder.certificate() : std::nullopt;
  return certificate && access->revoked.contains(certificate->key);
}

real::ClientResult<real::MachineFiles> ClusterFolder::files_at(const Holder& machine) const {
  real::Address at = machine.config.self->reached.client_address;
  for (const real::Config::Member& member : members())
    if (member.id == machine.listed_as) at = member.client_address;
  // The machine's own certificate may be the one that the machine does not accept.
  real::ClientResult<real::Branch> branch = tl::unexpected(real::Failed{
      .kind = real::ErrorKind::kUnreachable, .text = "its certificates cannot be read"});
  for (const Holder* const as : {&model(), &machine}) {
    auto options = as->config.client_options();
    if (!options) continue;
    options->members = {{NodeId{}, at}};
    options->configured.clear();
    branch = real::Client(*options).inspect(at, real::ListenersRequest::Detail::kFiles, patience);
    if (branch || branch.error().kind != real::ErrorKind::kRefused) break;
  }
  return branch.map(
      [](const real::Branch& told) { return told.files.value_or(real::MachineFiles()); });
}

std::vector<std::string> ClusterFolder::names_for(const std::string& host) const {
  std::istringstream lines(read_setup_file(path / kFurtherNamesFile).value_or(""));
  std::vector<std::string> names{host};
  for (std::string name; lines >> name;)
    names.push_back(name);
  return names;
}

bool ClusterFolder::is_changing_authority(const std::string& kind) const {
  std::error_code ignored;
  return fs::exists(authority_file(kind + kNew), ignored);
}

SetupResult<Authority> ClusterFolder::signer(const std::string& kind) const {
  if (!is_changing_authority(kind)) return authority(kind);
  auto next = authority(kind + kNew);
  const auto is_signed = [&](const Holder& holder) {
    return holder.config.tls &&
           next->has_signed(holder.config.tls->pems.certificate.read().value_or(""));
  };
  return !next || std::ranges::any_of(holders, is_signed) ? next : authority(kind);
}

fs::path ClusterFolder::authority_file(const std::string& kind) const {
  return path / "authorities" / (kind + ".pem");
}

SetupResult<Authority> ClusterFolder::authority(const std::string& kind) const {
  const auto certificate = read_setup_file(authority_file(kind));
  const auto key = read_setup_file(authority_file(kind).replace_extension(".key"));
  if (!certificate || !key) {
    return bad_usage((certificate ? key : certificate).error().text +
                     "; put the folder `authorities` back, which signs certificates");
  }
  auto loaded = Authority::load({*certificate, *key});
  if (!loaded) return bad_usage(authority_file(kind).string() + ": " + loaded.error());
  return std::move(*loaded);
}

}  // namespace holdfast::tools
