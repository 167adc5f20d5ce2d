#include "real/cli/revoke.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "protocol/text/terminal_text.h"

#include "real/cli/call.h"
#include "real/cli/config.h"
#include "real/cli/members.h"
#include "real/cli/roles.h"
#include "real/cli/setup/authority.h"
#include "real/cli/setup/cluster_folder.h"
#include "real/cli/setup/files.h"
#include "real/client/client.h"
#include "real/wire/certificates.h"

namespace holdfast::tools {
namespace {

using real::ExitCode;

constexpr const char* kRevokeFooter =
    "A revocation is kept in the log, and holds for every certificate with the same key.  Each\n"
    "machine then refuses that key at all its ports, also on open connections.  Without\n"
    "CERTIFICATE, the command prints the revoked keys.  It can be repeated.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 6 refused, as for the key of a running\n"
    "member, 7 no answer in time (in both cases nothing was changed), 8 outcome unknown: repeat "
    "it.";

constexpr Duration kInspectionTime = Duration::seconds(2);

struct RevokeArguments : CommonArguments {
  std::vector<std::string> certificates;
  bool undo = false;
};

// For each command-line argument that names a machine's configuration, maps that machine's client
// address to the argument.
using Machines = std::map<std::string, std::string>;

// Prints an error, and returns nullopt, if `given` names no certificate of `cluster`.  Adds the
// configuration that it names to `files`.
std::optional<real::Peer> certificate_or_complain(const std::string& given,
                                                  const real::Config& cluster,
                                                  Machines& machines,
                                                  std::vector<std::string>& files) {
  std::string key = given;
  std::ranges::transform(
      key, key.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  if (real::is_key_fingerprint(key)) return real::Peer{.key = key};
  real::Pem pem = real::Pem::at(given);
  if (std::error_code ignored;
      std::filesystem::is_directory(given, ignored) || given.ends_with(".toml")) {
    const auto config = load_or_complain(given);
    if (!config) return std::nullopt;
    if (config->cluster != cluster.cluster) {
      complain(fmt::format("{} is of another cluster than {}; give --config of its own cluster, "
                           "or name its PEM file to revoke the key in this one",
                           given,
                           cluster.file),
               ExitCode::kUsage);
      return std::nullopt;
    }
    files.push_back(config->file);
    if (config->self) machines[config->self->reached.client_address.text()] = given;
    if (config->tls) pem = config->tls->pems.certificate;
  }
  const auto text = pem.read();
  auto peer = real::peer_in(text.value_or(""));
  if (!peer) {
    complain(pem.name() + (text ? ": holds no certificate" : ": cannot be read: " + text.error()) +
                 "; name a PEM file, the folder of a machine or client, or the 64 digits of a key",
             ExitCode::kUsage);
  } else if (is_authority(*text)) {
    complain(pem.name() +
                 ": is an authority, which cannot be revoked; see docs/operate/change-authority.md",
             ExitCode::kUsage);
    return std::nullopt;
  }
  return peer;
}

// Returns a member that runs with one of these keys.  Every member is asked here, because the
// coordinator compares the keys to revoke only with its own.  Warns if one of `machines` has the
// address of a member that does not answer.
std::optional<NodeId> member_with(const KeyNames& keys, const Machines& machines, Call call) {
  learn_members(call);
  real::Client client(call.client);
  for (const real::ClientOptions::Member& member : call.client.members) {
    const auto branch = client.inspect(member.address,
                                       real::ListenersRequest::Detail::kFiles,
                                       std::min(call.patience, kInspectionTime));
    if (member.id != NodeId{} && branch && branch->files && keys.contains(branch->files->key))
      return member.id;
    if (const auto named = machines.find(member.address.text());
        member.id != NodeId{} && !branch && named != machines.end()) {
      warn(
          fmt::format("{0} is at the address of member {1}, which does not answer, and cannot "
                      "return with that key; if you meant another machine, run `holdfast revoke "
                      "--undo {0}`",
                      named->second,
                      member.id.value));
    }
  }
  return std::nullopt;
}

void print_revoked(const Access& access, bool as_json) {
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  std::string text = access.revoked.empty() ? "No key is revoked.\n" : "Revoked:\n";
  for (const auto& [key, name] : access.revoked) {
    all.push_back({{"key", key}, {"name", name}});
    text += real::terminal_text(key + (name.empty() ? "" : "  " + name)) + "\n";
  }
  const nlohmann::ordered_json json{{"schema", "holdfast/revoke/1"},
                                    {"revoked", all},
                                    {"changed", author_json(access, "revocations")}};
  fmt::print(
      "{}",
      as_json ? json.dump(2, ' ', true, nlohmann::json::error_handler_t::replace) + "\n" : text);
}

// Records the revoked keys in the cluster folders of these configuration files.  Returns the exit
// code.
int remember_in_folders(const std::vector<std::string>& files, const KeyNames& keys) {
  for (const std::string& file : files) {
    if (const auto done = remember_revoked(file, keys); !done) {
      return complain(
          "the log has the change, but the cluster's folder lacks it: " + done.error().text,
          done.error().code);
    }
  }
  return 0;
}

int revoke(const RevokeArguments& arguments) {
  using Purpose = real::RetentionRequest::Purpose;
  const auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  real::RetentionRequest request;
  Machines machines;
  std::vector<std::string> files{call->config.file};
  for (const std::string& given : arguments.certificates) {
    const auto certificate = certificate_or_complain(given, call->config, machines, files);
    if (!certificate) return static_cast<int>(ExitCode::kUsage);
    request.purpose = arguments.undo ? Purpose::kAdmit : Purpose::kRevoke;
    request.keys[certificate->key] = certificate->name;
  }
  if (const auto member = request.purpose == Purpose::kRevoke
                              ? member_with(request.keys, machines, *call)
                              : std::nullopt) {
    return complain(
        fmt::format("nothing was revoked: member {} runs with that key; first remove or replace "
                    "the member, or give it a new key with `holdfast renew-certificates --new-key`",
                    member->value),
        ExitCode::kRefused);
  }
  const auto report = real::Client(call->client).retention(request, call->patience);
  if (!report) return complain(report.error());
  print_revoked(report->access, arguments.json);
  if (arguments.certificates.empty()) return 0;
  return remember_in_folders(files, report->access.revoked);
}

// --- members that leave

// Returns the key with which `member` runs.
real::ClientResult<std::string> running_key_of(const Call& call,
                                               real::Client& client,
                                               const real::ListedClient& member) {
  const auto address = real::Address::parse(member.client_address);
  if (!address) return "";
  return client
      .inspect(*address,
               real::ListenersRequest::Detail::kFiles,
               std::min(call.patience, kFirstAnswerTime))
      .map([&](const real::Branch& branch) {
        return branch.files && branch.member == member.id ? branch.files->key : "";
      });
}

// Returns the certificate of `member` from the cluster's folder, if the caller's file lies in one.
std::optional<real::Peer> certificate_in_folder(const Call& call,
                                                const real::ListedClient& member) {
  std::error_code ignored;
  const auto file = std::filesystem::weakly_canonical(call.config.file, ignored);
  const auto folder = ClusterFolder::read(file.parent_path().parent_path());
  if (!folder) return std::nullopt;
  std::optional<real::Peer> found;
  for (const Holder& holder : folder->holders) {
    if (!holder.is_machine() || holder.config.cluster != call.config.cluster ||
        holder.config.self->reached.address.text() != member.address)
      continue;
    // Two machines have had this address, so the folder does not say which one is meant.
    if (found) return std::nullopt;
    found = holder.certificate();
  }
  return found;
}

std::multiset<std::string> keys_of_others(const Call& call,
                                          real::Client& client,
                                          const real::ListOfMembers& list,
                                          const std::vector<NodeId>& leaving) {
  std::multiset<std::string> keys;
  for (const real::ListedClient& member : list.members) {
    if (std::ranges::count(leaving, member.id) != 0) continue;
    keys.insert(running_key_of(call, client, member).value_or(""));
  }
  keys.erase("");
  return keys;
}

// Returns the keys to revoke: those of the `leaving` members that no remaining member uses.  The
// error says why the change of members must be refused.
tl::expected<KeyNames, std::string> keys_of_leaving(const Call& call,
                                                    real::Client& client,
                                                    const real::ListOfMembers& list,
                                                    const std::vector<NodeId>& leaving) {
  const std::multiset<std::string> staying = keys_of_others(call, client, list, leaving);
  const bool share_one_key = staying.size() > 1 && *staying.begin() == *staying.rbegin();
  const auto own = real::peer_in(call.config.tls->pems.certificate.read().value_or(""));
  KeyNames keys;
  for (const real::ListedClient& member : list.members) {
    if (std::ranges::count(leaving, member.id) == 0) continue;
    const auto told = running_key_of(call, client, member);
    if (!told && told.error().kind == real::ErrorKind::kNotAllowed)
      return tl::unexpected(told.error().text);
    std::string key = told.value_or("");
    const auto stored = certificate_in_folder(call, member);
    if (key.empty() && stored) key = stored->key;
    if (key.empty() ? share_one_key : staying.contains(key)) continue;
    if (key.empty()) {
      return tl::unexpected(fmt::format(
          "nothing was changed: member {} does not tell its key, which has to be revoked; give "
          "--config a file in the "
          "cluster's folder, or add --keep-key and run `holdfast revoke` for its certificate",
          member.id.value));
    }
    if (own && own->key == key) {
      return tl::unexpected(
          fmt::format("nothing was changed: this command runs with the key of member {}, which has "
                      "to be revoked; give --config "
                      "another file, or add --keep-key if the machine stays as a listener",
                      member.id.value));
    }
    keys[key] =
        stored && stored->key == key ? stored->name : fmt::format("member {}", member.id.value);
  }
  return keys;
}

void name_revocation(const KeyNames& keys) {
  for (const auto& [key, name] : keys)
    warn(fmt::format(
        "the key of {} still works; once it has left, run `holdfast revoke {}`", name, key));
}

}  // namespace

int remove_and_revoke(const Call& call,
                      const std::vector<NodeId>& leaving,
                      const std::function<int()>& change) {
  real::Client client(call.client);
  const auto before = await_list(client, call.patience);
  if (!before) return complain(before.error());
  auto keys = keys_of_leaving(call, client, *before, leaving);
  if (!keys) return complain(keys.error(), real::ExitCode::kRefused);
  const int code = change();
  if (code == static_cast<int>(real::ExitCode::kUnknown)) name_revocation(*keys);
  if (code != 0 || keys->empty()) return code;
  // A new member could have been given the certificate of the one that it replaces.  So the members
  // are asked again, and a key that is still in use is not revoked.
  const auto revoked = await_list(client, call.patience).and_then([&](const auto& after) {
    for (const std::string& key : keys_of_others(call, client, after, {}))
      keys->erase(key);
    if (keys->empty()) return real::ClientResult<real::RetentionReport>();
    return client.retention({.purpose = real::RetentionRequest::Purpose::kRevoke, .keys = *keys},
                            call.patience);
  });
  if (!revoked) {
    name_revocation(*keys);
    return complain("the members have changed, but the revocation failed: " + revoked.error().text,
                    real::ExitCode::kUnknown);
  }
  for (const auto& [key, name] : *keys)
    fmt::print("revoked: the key of {}\n", real::terminal_text(name));
  return keys->empty() ? 0 : remember_in_folders({call.config.file}, revoked->access.revoked);
}

void add_revoke_command(CLI::App& app, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<RevokeArguments>();
  CLI::App* const command =
      add_command(app, "revoke", "Shut a certificate out of all machines", *arguments);
  CLI::Option* const certificates =
      command->add_option("CERTIFICATE",
                          arguments->certificates,
                          "The folder of a machine or client, such as orders/member3; a PEM file; "
                          "or a key as this command prints it");
  command->add_flag("--undo", arguments->undo, "Take the revocation back")->needs(certificates);
  command->add_flag("--json", arguments->json, "Print one JSON object (docs/operate/access.md)");
  command->footer(kRevokeFooter);
  command->callback([=] { done(revoke(*arguments)); });
}

}  // namespace holdfast::tools
