#include "tools/holdfast/revoke.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <map>
#include <memory>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "protocol/text/terminal_text.h"

#include "real/client/client.h"
#include "real/wire/certificates.h"

#include "tools/holdfast/call.h"
#include "tools/holdfast/config.h"
#include "tools/holdfast/roles.h"
#include "tools/holdfast/setup/authority.h"
#include "tools/holdfast/setup/files.h"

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

// The folders of machines among the arguments, by their addresses for clients.
using Machines = std::map<std::string, std::string>;

// Prints an error, and returns nullopt, if `given` names no certificate of `cluster`.
std::optional<real::Peer> certificate_or_complain(const std::string& given,
                                                  const real::Config& cluster,
                                                  Machines& machines) {
  std::string key = given;
  std::ranges::transform(
      key, key.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  if (real::is_key_fingerprint(key)) return real::Peer{.key = key};
  std::string file = given;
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
    if (config->self) machines[config->self->reached.client_address.text()] = given;
    if (config->tls) file = config->tls->files.certificate;
  }
  const auto text = read_setup_file(file);
  auto peer = real::peer_in(text.value_or(""));
  if (!peer) {
    complain((text ? file + ": holds no certificate" : text.error().text) +
                 "; name a PEM file, the folder of a machine or client, or the 64 digits of a key",
             ExitCode::kUsage);
  } else if (is_authority(*text)) {
    complain(
        file + ": is an authority, which cannot be revoked; see docs/operate/change-authority.md",
        ExitCode::kUsage);
    return std::nullopt;
  }
  return peer;
}

// Returns a member that runs with one of these keys.  The coordinator checks only its own.
// Warns if one of `machines` has the address of a member that does not tell its key.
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

int revoke(const RevokeArguments& arguments) {
  using Purpose = real::RetentionRequest::Purpose;
  const auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  real::RetentionRequest request;
  Machines machines;
  for (const std::string& given : arguments.certificates) {
    const auto certificate = certificate_or_complain(given, call->config, machines);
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
  return 0;
}

}  // namespace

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
