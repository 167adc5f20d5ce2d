#include "tools/holdfast/upgrade.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "protocol/client/member_change.h"
#include "protocol/client/survey.h"
#include "protocol/text/terminal_text.h"

#include "real/config/exit_code.h"

#include "tools/holdfast/call.h"
#include "tools/holdfast/members.h"
#include "tools/holdfast/service.h"
#include "tools/holdfast/status.h"

namespace holdfast::tools {
namespace {

using real::ChangeMembersRequest;
using real::Client;
using real::ExitCode;
using real::ListOfMembers;

struct UpgradeArguments : CommonArguments {
  bool check = false;
  bool finish = false;
  // 0: the newest format that all machines read.
  std::uint32_t format = 0;
};

constexpr const char* kUpgradeFooter =
    "Until --finish the members write what the older release reads, and can go back to it.\n"
    "Changes of the members need --finish.  It also raises a service to the highest version that\n"
    "all its programs support.  Exit codes: 0 done, or nothing blocks --finish, 2 bad usage or\n"
    "configuration, 6 something blocks it, 7 no answer in time, 8 outcome unknown: repeat the\n"
    "command.";

// Returns the last release that cannot read `format`.
std::string release_before(std::uint32_t format) {
  return fmt::format("0.{}.0", format - 1);
}

void say_finished(std::uint32_t format) {
  fmt::print("finished: the members use format {}, and there is no way back to release {}{}\n",
             format,
             release_before(format),
             format == kFormat2 ? "" : " or earlier");
}

real::Survey survey_for_upgrade(const Call& call, Client& client) {
  return survey_with_all_listeners(client, std::min(call.patience, kStatusPatience));
}

// Returns a warning for each listener (a non-voting copy of the log) that cannot read `format`.
// Once the upgrade is finished, the machine that it copies from will refuse to send it entries.
std::vector<std::string> older_listeners(const real::Survey& found, std::uint32_t format) {
  std::vector<std::string> lines;
  for (const auto& listener : found.listeners) {
    if (!listener.branch || listener.branch->format_max >= format) continue;
    lines.push_back(fmt::format(
        "listener {}: runs release {}, and gets no entries after the finish: upgrade it",
        real::terminal_text(listener.address),
        release_before(listener.branch->format_max + 1)));
  }
  return lines;
}

// Returns "" if the member reads `format`.
std::string lack_of_member(const Call& call,
                           Client& client,
                           const real::Address& at,
                           std::uint32_t format) {
  const auto answer = client.listeners(at, std::min(call.patience, kStatusPatience));
  if (!answer) return answer.error().text;
  if (answer->format_max >= format) return "";
  return "runs release " + release_before(answer->format_max + 1) + ": upgrade it";
}

int check_format(const Call& call, std::uint32_t format) {
  Client client(call.client);
  const auto list = client.members(call.patience);
  const bool has_list = list && list->version > 0;
  if (has_list && list->format >= format) {
    say_finished(list->format);
    return static_cast<int>(ExitCode::kDone);
  }
  bool stands_in_the_way = false;
  for (const real::ClientOptions::Member& member : std::vector(client.options().members)) {
    const std::string why = lack_of_member(call, client, member.address, format);
    stands_in_the_way |= !why.empty();
    std::printf("member %d: %s\n", int{member.id.value}, why.empty() ? "ready" : why.c_str());
  }
  for (const std::string& line : older_listeners(survey_for_upgrade(call, client), format)) {
    stands_in_the_way = true;
    std::puts(line.c_str());
  }
  std::printf(
      stands_in_the_way
          ? "--finish needs every member to be up and to run this release; a downgrade to %s is "
            "still possible\n"
          : "every member is ready for --finish; until then a downgrade to %s is possible\n",
      release_before(has_list ? list->format + 1 : kFormat2).c_str());
  return static_cast<int>(stands_in_the_way ? ExitCode::kRefused : ExitCode::kDone);
}

// What a finish without --format does beyond format 3.
struct UpgradePlan {
  // What keeps the log from the newest format.
  std::vector<std::string> obstacles;
  ServiceUpgrade service;
  bool has_newest_format = false;

  // True if the format is final but the service's version is not, so "finished" would mislead.
  bool is_only_for_service() const {
    return has_newest_format && (service.possible > service.present || !service.obstacles.empty());
  }
};

UpgradePlan plan_upgrade(const Call& call) {
  Client client(call.client);
  const auto list = client.members(call.patience);
  const real::Survey found = survey_for_upgrade(call, client);
  UpgradePlan plan{{}, plan_service_upgrade(client, found), list && list->format >= kNewestFormat};
  if (plan.has_newest_format) return plan;
  plan.obstacles = older_listeners(found, kNewestFormat);
  for (const real::Survey::Listener& listener : found.listeners) {
    if (listener.branch) continue;
    plan.obstacles.push_back(real::terminal_text(
        fmt::format("listener {}: {}; make it answer, or stop it until the finish is done",
                    listener.address,
                    listener.branch.error().text)));
  }
  for (const real::Survey::Row& row : found.rows) {
    const std::string why = row.status
                                ? lack_of_member(call, client, row.member.address, kNewestFormat)
                                : row.status.error().text;
    if (!why.empty())
      plan.obstacles.push_back(fmt::format("member {}: {}", row.member.id.value, why));
  }
  return plan;
}

// Prints what keeps the log in an older format.  Returns true if different services block the
// finish.
bool tell_obstacles(const UpgradePlan& plan) {
  for (const std::string& line : plan.obstacles)
    warn(fmt::format("format {} has to wait for {}", kNewestFormat, line));
  if (!plan.service.other_names.empty()) warn(plan.service.other_names);
  return !plan.service.other_names.empty();
}

int check_upgrade(const Call& call) {
  const UpgradePlan plan = plan_upgrade(call);
  if (!plan.is_only_for_service()) {
    const int code = check_format(call, kNewestFormat);
    if (code != 0) return code;
  }
  const ServiceUpgrade& service = plan.service;
  const bool is_blocked =
      tell_obstacles(plan) || !plan.obstacles.empty() || !service.obstacles.empty();
  for (const std::string& line : service.obstacles)
    std::puts(line.c_str());
  if (service.possible > service.present) {
    fmt::print("the service uses version {}, and --finish raises it to {}\n",
               service.present,
               service.possible);
  } else if (service.present > 1 || !service.obstacles.empty()) {
    fmt::print("the service uses version {}\n", service.present);
  }
  return static_cast<int>(is_blocked ? ExitCode::kRefused : ExitCode::kDone);
}

int upgrade(const UpgradeArguments& arguments) {
  if (arguments.check == arguments.finish) {
    return complain("upgrade: say --check or --finish", ExitCode::kUsage);
  }
  const auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  if (arguments.check)
    return arguments.format == 0 ? check_upgrade(*call) : check_format(*call, arguments.format);
  std::optional<std::uint32_t> reached;
  UpgradePlan plan;
  const int code = run_visibly(*call, [&](Client& client, ListOfMembers seen, const auto& control) {
    ChangeMembersRequest request{.purpose = ChangeMembersRequest::Purpose::kFinishUpgrade,
                                 .format = arguments.format == 0 ? kFormat3 : arguments.format};
    if (seen.format < request.format) {
      for (const std::string& line :
           older_listeners(survey_for_upgrade(*call, client), request.format))
        warn(line);
    }
    auto list = real::change_and_wait(client, request, std::move(seen), control);
    if (list && arguments.format == 0) {
      plan = plan_upgrade(*call);
      request.format = kNewestFormat;
      if (!tell_obstacles(plan) && plan.obstacles.empty() && list->format < kNewestFormat)
        list = real::change_and_wait(client, request, *list, control);
    }
    if (list) reached = list->format;
    return list;
  });
  if (code == 0 && !plan.obstacles.empty())
    return complain("the upgrade is not finished; remove the obstacles above, and repeat it",
                    ExitCode::kRefused);
  if (reached && !plan.is_only_for_service()) say_finished(*reached);
  if (code != 0) return code;
  if (!plan.service.other_names.empty()) return static_cast<int>(ExitCode::kRefused);
  if (reached < kFormat4 && plan.service.possible > plan.service.present)
    return complain("the service's next version needs format 4", ExitCode::kRefused);
  return raise_service_version(*call, plan.service);
}

}  // namespace

void add_upgrade_command(CLI::App& app, const std::function<void(int exit_code)>& done) {
  const auto arguments = std::make_shared<UpgradeArguments>();
  CLI::App* const command =
      add_command(app, "upgrade", "Finish an upgrade, or check what blocks it", *arguments);
  command->add_flag("--check", arguments->check, "Only check whether --finish is possible");
  command->add_flag("--finish",
                    arguments->finish,
                    "Switch to the current formats, which older releases cannot read");
  command
      ->add_option("--format",
                   arguments->format,
                   "Stop at an older format: 2, 3 or 4, which the releases 0.2.0, 0.3.0 and 0.4.0 "
                   "read (default: the newest format)")
      ->check(CLI::Range(kFormat2, kFormat4));
  command->footer(kUpgradeFooter);
  command->callback([=] { done(upgrade(*arguments)); });
}

}  // namespace holdfast::tools
