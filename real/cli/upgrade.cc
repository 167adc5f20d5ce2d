#include "real/cli/upgrade.h"

#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "protocol/client/member_change.h"
#include "protocol/client/survey.h"
#include "protocol/text/terminal_text.h"

#include "real/cli/call.h"
#include "real/cli/members.h"
#include "real/cli/service.h"
#include "real/cli/status.h"
#include "real/config/exit_code.h"

namespace holdfast::tools {
namespace {

using real::ChangeMembersRequest;
using real::Client;
using real::ExitCode;
using real::ListOfMembers;

struct UpgradeArguments : CommonArguments {
  bool check = false;
  bool finish = false;
};

constexpr const char* kUpgradeFooter =
    "Until --finish the members write what the previous release reads, and can go back to it.\n"
    "--finish also raises a service to the highest version that all its programs support.\n"
    "Exit codes: 0 done, or nothing blocks --finish, 2 bad usage or configuration, 6 something\n"
    "blocks it, 7 no answer in time, 8 outcome unknown: repeat the command.";

// The last release that cannot read the newest format.
constexpr std::string_view kPreviousRelease = "0.4.0";

struct UpgradePlan {
  bool has_newest_format = false;
  // `ready` has a line for each member that can read the newest format, and `obstacles` one for
  // each machine that prevents the switch to it.  Both are empty if the log has that format
  // already.
  std::vector<std::string> ready = {};
  std::vector<std::string> obstacles = {};
  ServiceUpgrade service = {};

  // Prints that the upgrade is finished.  Prints nothing if the log had the newest format already
  // and the service's version has yet to rise, because "finished" would then mislead.
  void say_finished() const {
    if (has_newest_format && (service.possible > service.present || !service.obstacles.empty()))
      return;
    fmt::print("finished: the members use format {}, and there is no way back to release {}\n",
               kNewestFormat,
               kPreviousRelease);
  }
};

// Returns "" if the machine that gave this answer reads the newest format.
std::string lack_in(const real::ClientResult<real::Branch>& answer) {
  if (!answer) return answer.error().text;
  if (answer->format_max >= kNewestFormat) return "";
  return fmt::format("runs release {}: upgrade it", kPreviousRelease);
}

UpgradePlan plan_upgrade(const Call& call) {
  Client client(call.client);
  const Duration patience = std::min(call.patience, kStatusPatience);
  const auto list = client.members(call.patience);
  const real::Survey found = survey_with_all_listeners(client, patience);
  UpgradePlan plan{.has_newest_format = list && list->version > 0 && list->format >= kNewestFormat,
                   .service = plan_service_upgrade(client, found)};
  if (plan.has_newest_format) return plan;
  for (const real::Survey::Row& row : found.rows) {
    const std::string why = row.status ? lack_in(client.listeners(row.member.address, patience))
                                       : row.status.error().text;
    (why.empty() ? plan.ready : plan.obstacles)
        .push_back(fmt::format("member {}: {}", row.member.id.value, why.empty() ? "ready" : why));
  }
  // Listeners are checked too, because one that cannot read the newest format would get no more
  // entries once the upgrade is finished.
  for (const real::Survey::Listener& listener : found.listeners) {
    const std::string why = lack_in(listener.branch);
    if (why.empty()) continue;
    plan.obstacles.push_back(real::terminal_text(fmt::format(
        "listener {}: {}{}",
        listener.address,
        why,
        listener.branch ? "" : "; make it answer, or stop it until the finish is done")));
  }
  return plan;
}

int check_upgrade(const Call& call) {
  const UpgradePlan plan = plan_upgrade(call);
  const ServiceUpgrade& service = plan.service;
  for (const auto* const lines : {&plan.ready, &plan.obstacles}) {
    for (const std::string& line : *lines)
      std::puts(line.c_str());
  }
  if (plan.has_newest_format) {
    plan.say_finished();
  } else {
    fmt::print("{}; until then a downgrade to {} is possible\n",
               plan.obstacles.empty()
                   ? "every member is ready for --finish"
                   : "--finish needs every member to be up and to run this release",
               kPreviousRelease);
  }
  if (!plan.obstacles.empty()) return static_cast<int>(ExitCode::kRefused);
  if (!service.other_names.empty()) warn(service.other_names);
  for (const std::string& line : service.obstacles)
    std::puts(line.c_str());
  if (service.possible > service.present) {
    fmt::print("the service uses version {}, and --finish raises it to {}\n",
               service.present,
               service.possible);
  } else if (service.present > 1 || !service.obstacles.empty()) {
    fmt::print("the service uses version {}\n", service.present);
  }
  const bool is_blocked = !service.other_names.empty() || !service.obstacles.empty();
  return static_cast<int>(is_blocked ? ExitCode::kRefused : ExitCode::kDone);
}

int finish_upgrade(const Call& call) {
  UpgradePlan plan;
  const int code = run_visibly(call, [&](Client& client, ListOfMembers seen, const auto& control) {
    // The first request asks only for format 4.  It waits until there is a coordinator, and until a
    // log with an older format has been migrated to format 4.  A cluster that runs release 0.4.0
    // does not migrate by itself, and takes this request as the command to finish its previous
    // upgrade.
    ChangeMembersRequest request{.purpose = ChangeMembersRequest::Purpose::kFinishUpgrade,
                                 .format = kFormat4};
    auto list = real::change_and_wait(client, request, std::move(seen), control);
    if (!list) return list;
    plan = plan_upgrade(call);
    request.format = kNewestFormat;
    if (plan.obstacles.empty() && plan.service.other_names.empty() && list->format < kNewestFormat)
      list = real::change_and_wait(client, request, *list, control);
    return list;
  });
  if (code != 0) return code;
  if (!plan.service.other_names.empty()) plan.obstacles.push_back(plan.service.other_names);
  for (const std::string& line : plan.obstacles)
    warn(line);
  if (!plan.obstacles.empty())
    return complain("the upgrade is not finished; remove the obstacles above, and repeat it",
                    ExitCode::kRefused);
  plan.say_finished();
  return raise_service_version(call, plan.service);
}

int upgrade(const UpgradeArguments& arguments) {
  if (arguments.check == arguments.finish) {
    return complain("upgrade: say --check or --finish", ExitCode::kUsage);
  }
  const auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  return arguments.check ? check_upgrade(*call) : finish_upgrade(*call);
}

}  // namespace

void add_upgrade_command(CLI::App& app, const std::function<void(int exit_code)>& done) {
  const auto arguments = std::make_shared<UpgradeArguments>();
  CLI::App* const command =
      add_command(app, "upgrade", "Finish an upgrade, or check what blocks it", *arguments);
  command->add_flag("--check", arguments->check, "Only check whether --finish is possible");
  command->add_flag("--finish",
                    arguments->finish,
                    "Switch to the newest format, which the previous release cannot read");
  command->footer(kUpgradeFooter);
  command->callback([=] { done(upgrade(*arguments)); });
}

}  // namespace holdfast::tools
