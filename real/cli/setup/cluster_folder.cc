#include "real/cli/setup/cluster_folder.h"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <tuple>
#include <utility>

#include "protocol/client/causes.h"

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
    const auto program = read_optional_file(folder / name / Holder::kProgramFile);
    if (!program) return tl::unexpected(program.error());
    const std::string lines = program->value_or("");
    holders.push_back({name, std::move(*config), lines.substr(0, lines.find('\n'))});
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
  // True if that one has been restored in the place of this one.
  bool is_heir = false;
};

MachineAnswers ask_machines(const std::vector<Holder>& holders, Duration patience) {
  MachineAnswers heard;
  std::vector<real::Address> asked;
  const auto ask = [&](const Holder& as, const real::Address& at) {
    auto options = as.config.client_options();
    if (!options || std::ranges::count(asked, at) != 0) return;
    asked.push_back(at);
    options->members = {{NodeId{}, at}};
    real::Client client(*options);
    const auto list = client.members(NodeId{}, patience);
    const bool is_heir = client.options().cluster != as.config.cluster;
    heard.is_heir |= is_heir;
    if (!heard.other && (is_heir || (!list && real::is_other_cluster(list.error()))))
      heard.other = at;
    if (!list || is_heir) return;
    heard.own.push_back(at);
    if (!list->members.empty() && (!heard.newest || list->version > heard.newest->version))
      heard.newest = *list;
  };
  for (const Holder& holder : holders)
    if (holder.is_machine()) ask(holder, holder.config.self->reached.client_address);
  for (const Holder& holder : holders) {
    for (const real::Config::Member& member : holder.config.members)
      ask(holder, member.client_address);
  }
  return heard;
}

// Asks the members for their status, and for the roles and revocations in the log.  Returns false
// if none answers, or if the coordinator refuses.
bool ask_about_log(ClusterFolder& folder, const Holder& as) {
  const auto options = folder.options_of(as);
  if (!options) return false;
  real::Client client(*options);
  bool is_allowed = true;
  for (const real::Config::Member& member : folder.members()) {
    const auto status = client.status(member.id, folder.patience);
    if (!status) continue;
    folder.statuses[member.id] = *status;
    folder.runs_service |= status->service.has_value();
    folder.clock_ms = std::max(folder.clock_ms, status->clock_ms);
    if (status->role != real::MemberRole::kCoordinator) continue;
    const auto report = client.show_retention(member.client_address, folder.patience);
    if (report) {
      folder.access = report->access;
      folder.retention = report->retention;
    }
    is_allowed = report || report.error().kind != real::ErrorKind::kNotAllowed;
  }
  return is_allowed && !folder.statuses.empty();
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

File program_file(const fs::path& folder, const std::string& program) {
  std::error_code ignored;
  const bool is_path = program.find('/') != std::string::npos;
  return {folder / Holder::kProgramFile,
          (is_path ? fs::absolute(program, ignored).string() : program) + "\n"};
}

unsigned Holder::number_as(const std::string& prefix) const {
  unsigned number = 0;
  if (name.starts_with(prefix))
    std::from_chars(name.data() + prefix.size(), name.data() + name.size(), number);
  return number;
}

std::optional<real::Peer> Holder::certificate() const {
  if (!config.tls) return std::nullopt;
  return real::peer_in(config.tls->pems.certificate.read().value_or(""));
}

SetupResult<ClusterFolder> ClusterFolder::read(const std::string& path) {
  auto holders = read_holders(path);
  if (!holders) return tl::unexpected(holders.error());
  auto pending = Pending::read(path);
  if (!pending) return tl::unexpected(pending.error());
  ClusterFolder folder{path, std::move(*holders), std::move(*pending)};
  for (const auto& [name, text] : {std::pair(kRevokedFile, &folder.revoked_text),
                                   std::pair(kFurtherNamesFile, &folder.further_names_text)}) {
    const auto found = read_optional_file(folder.path / name);
    if (!found) return tl::unexpected(found.error());
    *text = found->value_or("");
  }
  const real::Config& first = folder.holders.front().config;
  for (const Holder& holder : folder.holders) {
    // A restore rewrites the files one by one.
    if (holder.config.cluster != first.cluster && folder.pending.restore.empty())
      return bad_usage(holder.config.file + " and " + first.file + " differ in cluster.id");
  }
  // A command was killed before it had written such a folder, or after it had retired it.
  const auto is_missing = [&](const std::string& name) {
    const auto found = folder.find(name);
    return !found || !(*found)->is_machine();
  };
  std::erase_if(folder.pending.joining, [&](const auto& one) { return is_missing(one.first); });
  std::erase_if(folder.pending.leaving, is_missing);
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
    folder.list = *heard.newest;
  }
  // The folder's cluster counts as running only if a majority of its members answer.  After a
  // backup was restored into a new cluster, a leftover machine may still answer for the old one.
  const auto answering = std::ranges::count_if(folder.members(), [&](const auto& member) {
    return std::ranges::count(heard.own, member.client_address) != 0;
  });
  if (heard.is_heir || 2 * answering <= std::ssize(folder.members()))
    folder.other_cluster_at = heard.other;
  if (!folder.present) return opened;
  for (Holder& holder : folder.holders)
    if (holder.is_machine()) holder.listed_as = id_in(*folder.present, holder, folder.holders);
  if (!heard.is_heir && !ask_about_log(folder, folder.administrator()))
    folder.refuses_administrator = ask_about_log(folder, folder.model());
  return opened;
}

SetupResult<void> ClusterFolder::save() const {
  return pending.write(path);
}

SetupResult<void> ClusterFolder::check_is_current() const {
  if (!pending.restore.empty()) {
    return refusal(
        "a restore is under way, so nothing was changed; finish it with `holdfast restore " +
        for_shell(path) + "`");
  }
  return check_no_other_cluster();
}

SetupResult<void> ClusterFolder::check_no_other_cluster() const {
  if (!other_cluster_at) return {};
  return refusal(path.string() + ": another cluster answers at " + other_cluster_at->text() +
                 ", so nothing was changed; name the folder of that cluster; after a restore, "
                 "copies of the folder from before it are out of date");
}

const Holder& ClusterFolder::administrator() const {
  const auto client = find("client");
  return client && !refuses_administrator ? **client : model();
}

tl::expected<real::ClientOptions, std::string> ClusterFolder::options_of(const Holder& as) const {
  auto options = as.config.client_options();
  if (!options) return options;
  options->members.clear();
  for (const real::Config::Member& member : members())
    options->members.push_back({member.id, member.client_address});
  return options;
}

SetupResult<void> ClusterFolder::retire(const std::string& name) const {
  std::error_code error;
  fs::create_directory(path / kRetired, error);
  fs::path target = path / kRetired / name;
  while (fs::exists(target, error))
    target += "+";
  fs::rename(path / name, target, error);
  if (!error) return {};
  return tl::unexpected(SetupError{(path / name).string() + ": cannot be moved: " + error.message(),
                                   real::ExitCode::kStorage});
}

SetupResult<void> ClusterFolder::write_pems(const Holder& holder, const PemTexts& texts) const {
  const auto has_left = [this](const real::Config::Member& one) {
    return std::ranges::count(*present, one.id, &real::Config::Member::id) == 0;
  };
  if (holder.is_machine() || !present || std::ranges::none_of(holder.config.members, has_left) ||
      texts == pem_texts_of(holder.config))
    return write_pem_texts(holder.config, texts);
  ConfigText text(holder.config);
  text.set_members(*present);
  const auto file = text.as_file(holder.config.file);
  if (!file) return tl::unexpected(file.error());
  const auto config = real::parse_config(file->text, file->path);
  if (!config) return bad_usage(config.error().front().to_text());
  return replace_files({*file}).and_then([&] { return write_pem_texts(*config, texts); });
}

const Holder& ClusterFolder::model() const {
  // A member that is being replaced is about to lose its key.
  const auto stays = [this](const Holder& one) {
    const auto replaces = [&](const auto& joining) {
      return joining.second == one.listed_as.value;
    };
    return one.listed_as != NodeId{} && std::ranges::none_of(pending.joining, replaces);
  };
  const auto listed = std::ranges::find_if(holders, stays);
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

KeyNames ClusterFolder::revoked_keys() const {
  KeyNames keys = access ? access->revoked : KeyNames();
  std::istringstream lines(access ? "" : revoked_text);
  for (std::string key; lines >> key;)
    if (real::is_key_fingerprint(key)) keys.try_emplace(key);
  keys.insert(pending.revoke.begin(), pending.revoke.end());
  return keys;
}

bool ClusterFolder::is_revoked(const Holder& holder) const {
  const auto certificate = holder.certificate();
  return certificate && revoked_keys().contains(certificate->key);
}

real::ClientResult<real::Branch> ClusterFolder::inspect(const Holder& machine) const {
  real::Address at = machine.config.self->reached.client_address;
  for (const real::Config::Member& member : members())
    if (member.id == machine.listed_as) at = member.client_address;
  // The machine may not accept each of these certificates yet.
  real::ClientResult<real::Branch> branch = tl::unexpected(real::Failed{
      .kind = real::ErrorKind::kUnreachable, .text = "its certificates cannot be read"});
  for (const Holder* const as : {&model(), &machine}) {
    auto options = as->config.client_options();
    if (!options) continue;
    options->members = {{NodeId{}, at}};
    branch = real::Client(*options).inspect(at, real::ListenersRequest::Detail::kFiles, patience);
    if (branch || branch.error().kind != real::ErrorKind::kRefused) break;
  }
  return branch;
}

std::vector<std::string> ClusterFolder::names_for(const std::string& host) const {
  std::istringstream lines(further_names_text);
  std::vector<std::string> names{host};
  for (std::string name; lines >> name;)
    names.push_back(name);
  return names;
}

SetupResult<Authority> ClusterFolder::signer(const std::string& kind) const {
  using enum Pending::Stage;
  const bool is_new = pending.authority >= (kind == "clients" ? kSignClients : kSignMachines);
  std::error_code ignored;
  return authority(is_new && fs::exists(authority_file(kind + kNew), ignored) ? kind + kNew : kind);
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
