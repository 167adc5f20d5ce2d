#include "real/cli/new_cluster_check.h"

#include <string>

#include "real/cli/call.h"

namespace holdfast::tools {
namespace {

using real::ExitCode;

std::string id_text(NodeId id) {
  return std::to_string(int{id.value});
}

}  // namespace

std::vector<OtherMember> ask_others(const real::Config& config,
                                    const real::ClientOptions& options) {
  real::Client client(options);
  std::vector<OtherMember> others;
  for (const real::Config::Member& member : config.members) {
    if (member.id == config.self->id) continue;
    others.push_back({member.id, client.status(member.id, kFirstAnswerTime)});
  }
  return others;
}

std::optional<int> refuse_if_cluster_in_use(const real::Config& config, bool never_started) {
  const auto client = config.client_options();
  if (!client) return complain("tls: " + client.error(), ExitCode::kUsage);
  std::string silent;
  for (const auto& [id, status] : ask_others(config, *client)) {
    if (!status) {
      silent += (silent.empty() ? "member " : ", member ") + id_text(id) + " does not answer (" +
                status.error().text + ")";
    } else if (status->status != Status::kEmpty) {
      return complain("member " + id_text(id) + " is " + std::string(status_name(status->status)) +
                          " already" + kInUse,
                      ExitCode::kRefused);
    }
  }
  if (silent.empty() || never_started) return std::nullopt;
  return complain(silent +
                      ": this cluster may have been in use.  If this member was ever started in "
                      "it, start it with an empty directory, and it recovers by itself; if it is "
                      "new, repeat the command with --never-started",
                  ExitCode::kRefused);
}

}  // namespace holdfast::tools
