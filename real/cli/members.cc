#include "real/cli/members.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "protocol/client/health.h"
#include "protocol/client/member_change.h"
#include "protocol/client/member_move.h"
#include "protocol/client/survey.h"
#include "protocol/text/terminal_text.h"

#include "real/cli/call.h"
#include "real/cli/config.h"
#include "real/cli/revoke.h"
#include "real/cli/setup/config_text.h"
#include "real/cli/status.h"
#include "real/config/exit_code.h"

namespace holdfast::tools {
namespace {

using nlohmann::ordered_json;
using real::ChangeMembersRequest;
using real::Client;
using real::ErrorKind;
using real::ExitCode;
using real::ListedClient;
using real::ListOfMembers;
using real::names_of;

struct MemberArguments : CommonArguments {
  std::vector<std::string> add;
  std::vector<unsigned> remove;
  // These three are the arguments of `member replace` and `member move`.
  unsigned id = 0;
  std::string address;
  std::string client_address;
  bool instead = false;
  bool two = false;
  bool keeps_key = false;
  bool yes = false;
  bool all = false;
  bool old_machine_is_off = false;
};

constexpr const char* kChangeFooter =
    "The command waits until the change is done, and says what it waits for; --deadline limits\n"
    "the time without progress.  A change begins when every machine answers at its new addresses,\n"
    "and then continues by itself; after Ctrl-C the command says whether it has begun.  Appends\n"
    "keep working.  Exit codes: 0 done, 2 bad usage or configuration, 6 refused, 7 no answer in\n"
    "time (nothing was changed after these three), 8 not done, but the members may have changed:\n"
    "see `holdfast member list`.";

constexpr const char* kCancelFooter =
    "Exit codes: 0 no change is under way any more, 2 bad usage or configuration, 6 refused,\n"
    "7 no answer in time, 8 outcome unknown: see `holdfast member list`.";

constexpr const char* kRiskOfOneMember =
    "appends stop when it stops, and the log is lost with its disk";

// --- changes

// Blocks SIGINT and SIGTERM while it exists.  A request that has been sent may still begin a
// change, so the command waits for the answer and reports it.  The signal then ends the process.
class Interruption {
 public:
  Interruption() {
    ::sigemptyset(&held_);
    for (const int number : kNumbers) {
      struct sigaction action {};

      if (::sigaction(number, nullptr, &action) == 0 && action.sa_handler == SIG_DFL) {
        ::sigaddset(&held_, number);
      }
    }
    ::pthread_sigmask(SIG_BLOCK, &held_, &before_);
  }

  ~Interruption() {
    std::fflush(nullptr);
    ::pthread_sigmask(SIG_SETMASK, &before_, nullptr);
  }

  Interruption(const Interruption&) = delete;
  Interruption& operator=(const Interruption&) = delete;

  bool has_come() const {
    sigset_t pending;
    ::sigpending(&pending);
    return std::ranges::any_of(kNumbers, [&](int number) {
      return ::sigismember(&held_, number) == 1 && ::sigismember(&pending, number) == 1;
    });
  }

 private:
  static constexpr std::array kNumbers{SIGINT, SIGTERM};

  sigset_t held_{};
  sigset_t before_{};
};

int run_change(const Call& call, const ChangeMembersRequest& request) {
  return run_visibly(call, [&](Client& client, ListOfMembers seen, const auto& control) {
    return real::change_and_wait(client, request, std::move(seen), control);
  });
}

std::optional<std::vector<NodeId>> ids_of(const std::vector<unsigned>& numbers) {
  std::vector<NodeId> ids;
  for (const unsigned number : numbers) {
    if (number < 1 || number > 255) {
      complain("member ids are 1 to 255, not " + std::to_string(number), ExitCode::kUsage);
      return std::nullopt;
    }
    ids.push_back(NodeId{static_cast<std::uint8_t>(number)});
  }
  return ids;
}

int change(const MemberArguments& arguments, ChangeMembersRequest::Purpose purpose) {
  // A request with more than 255 members is refused here, because the member that received it would
  // close the connection, and the user would only learn that the outcome is unknown.
  if (std::max(arguments.add.size(), arguments.remove.size()) > 255)
    return complain("a cluster has at most 255 members; name fewer", ExitCode::kUsage);
  const auto call = prepare(arguments);
  auto remove = ids_of(arguments.remove);
  if (!call || !remove) return static_cast<int>(ExitCode::kUsage);
  const auto run = [&] {
    return run_change(*call,
                      {.add = arguments.add,
                       .remove = *remove,
                       .purpose = purpose,
                       .instead = arguments.instead,
                       .two = arguments.two});
  };
  const bool revokes = call->config.tls && !remove->empty() && !arguments.keeps_key;
  return revokes ? remove_and_revoke(*call, *remove, run) : run();
}

// Removes members.  If only one would be left, the user must confirm that.
int remove_members(const MemberArguments& arguments) {
  if (!arguments.yes) {
    const auto call = prepare(arguments);
    if (!call) return static_cast<int>(ExitCode::kUsage);
    Client client(call->client);
    auto list = await_list(client, call->patience);
    if (!list) return complain(list.error());
    std::vector<ListedClient>& staying = list->members;
    const std::size_t leaving = std::erase_if(staying, [&](const ListedClient& member) {
      return std::ranges::count(arguments.remove, unsigned{member.id.value}) != 0;
    });
    if (leaving != 0 && staying.size() == 1 &&
        !is_confirmed("only member " + names_of(staying) + " would be left: " + kRiskOfOneMember)) {
      return static_cast<int>(ExitCode::kUsage);
    }
  }
  return change(arguments, ChangeMembersRequest::Purpose::kChange);
}

int replace(MemberArguments arguments) {
  arguments.add = {arguments.address};
  arguments.remove = {arguments.id};
  return change(arguments, ChangeMembersRequest::Purpose::kChange);
}

int move_all(const MemberArguments& arguments) {
  const auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  std::vector<ListedClient> file;
  for (const real::Config::Member& member : call->config.members) {
    file.push_back({member.id,
                    member.address.text(),
                    member.client_address.text(),
                    member.http_address ? member.http_address->text() : "",
                    member.grpc_address ? member.grpc_address->text() : ""});
  }
  using enum real::OldMachines;
  std::string summary;
  const int code =
      run_visibly(*call, [&](Client& client, const ListOfMembers& before, const auto& control) {
        auto list =
            real::move_all(client, file, arguments.old_machine_is_off ? kAreOff : kMayRun, control);
        for (const ListedClient& member : list.value_or(ListOfMembers()).members) {
          const bool stays = std::ranges::count(before.members, member) != 0;
          summary += real::terminal_text(fmt::format("member {} {} at {}",
                                                     member.id.value,
                                                     stays ? "stays" : "is now",
                                                     member.address)) +
                     "\n";
        }
        return list;
      });
  std::fputs(summary.c_str(), stdout);
  return code;
}

int move(const MemberArguments& arguments) {
  if (arguments.all) return move_all(arguments);
  if (arguments.client_address.empty())
    return complain("member move: give the member's id and both addresses, or --all",
                    ExitCode::kUsage);
  const auto call = prepare(arguments);
  const auto id = ids_of({arguments.id});
  if (!call || !id) return static_cast<int>(ExitCode::kUsage);
  const ListedClient moved{id->front(), arguments.address, arguments.client_address};
  return run_change(*call, {.moved = moved});
}

// --- list and config

// Escapes the addresses, because a stored list may have any bytes in them.
real::ClientResult<ListOfMembers> printable_list(Client& client, Duration patience) {
  auto list = await_list(client, patience);
  if (!list) return list;
  for (auto* const members : {&list->members, &list->goal}) {
    for (ListedClient& member : *members) {
      for (std::string* const address :
           {&member.address, &member.client_address, &member.http_address, &member.grpc_address}) {
        *address = real::terminal_text(*address);
      }
    }
  }
  list->waits_for = real::terminal_text(list->waits_for);
  return list;
}

ordered_json members_json(const std::vector<ListedClient>& members) {
  ordered_json all = ordered_json::array();
  for (const ListedClient& member : members) {
    all.push_back({{"member", member.id.value},
                   {"address", member.address},
                   {"client_address", member.client_address}});
  }
  return all;
}

int show_list(const MemberArguments& arguments) {
  const auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  Client client(call->client);
  const auto list = printable_list(client, call->patience);
  if (!list) return complain(list.error());
  if (arguments.json) {
    std::puts(ordered_json({{"schema", "holdfast/members/1"},
                            {"version", list->version},
                            {"members", members_json(list->members)},
                            {"goal", members_json(list->goal)},
                            {"waits_for", list->waits_for}})
                  .dump(2)
                  .c_str());
    return static_cast<int>(ExitCode::kDone);
  }
  std::size_t width = std::string_view("client address").size();
  for (const ListedClient& member : list->members)
    width = std::max({width, member.address.size(), member.client_address.size()});
  const auto line = [width](std::string_view member,
                            std::string_view address,
                            std::string_view clients,
                            std::string_view status,
                            std::string_view learned) {
    return fmt::format(
        "{:<8}{:<{}}  {:<{}}  {:<12}{}\n", member, address, width, clients, width, status, learned);
  };
  std::string text = line("member", "address", "client address", "status", "learned");
  for (const ListedClient& member : list->members) {
    // A member is asked for its status only if the client knows a valid address for it, from the
    // cluster's member list or from the configuration file.  Otherwise it is shown as "no answer".
    const auto& known = client.options().members;
    const auto status = known[real::place_of(client.options(), member.id)].id == member.id
                            ? client.status(member.id, std::min(call->patience, kStatusPatience))
                            : tl::unexpected(real::Failed{});
    text += line(names_of({member}),
                 member.address,
                 member.client_address,
                 status ? protocol_client::shown_status(*status) : "no answer",
                 status && status->learned ? std::to_string(status->learned->value) : "-");
  }
  if (!list->goal.empty()) {
    text += fmt::format("changing to {}{}{}\n",
                        names_of(list->goal),
                        list->waits_for.empty() ? "" : ": ",
                        list->waits_for);
  }
  std::fputs(text.c_str(), stdout);
  return static_cast<int>(ExitCode::kDone);
}

int show_config(const MemberArguments& arguments) {
  const auto call = prepare(arguments);
  if (!call) return static_cast<int>(ExitCode::kUsage);
  Client client(call->client);
  const auto list = printable_list(client, call->patience);
  if (!list) return complain(list.error());
  for (const NodeId id : call->config.node.preference) {
    if (std::ranges::count(list->members, id, &ListedClient::id) != 0) continue;
    warn(fmt::format("also remove member {} from cluster.preference", id.value));
  }
  std::string text;
  for (const ListedClient& member : list->members) {
    for (const std::string& address : {member.address, member.client_address}) {
      if (address.empty() || real::Address::parse(address)) continue;
      std::fprintf(stderr,
                   "holdfast: warning: member %d is listed at %s, which no file accepts; correct "
                   "that with `holdfast member move`\n",
                   int{member.id.value},
                   address.c_str());
    }
    text += fmt::format("{}[[members]]\nid = {}\naddress = {}\nclient_address = {}\n",
                        text.empty() ? "" : "\n",
                        member.id.value,
                        toml_text(member.address),
                        toml_text(member.client_address));
    std::string http = member.http_address;
    std::string grpc = member.grpc_address;
    for (const auto& known : call->config.members) {
      if (known.id != member.id) continue;
      const bool stays = known.address.text() == member.address;
      if ((stays || http.empty()) && known.http_address) http = known.http_address->text();
      if ((stays || grpc.empty()) && known.grpc_address) grpc = known.grpc_address->text();
    }
    if (!http.empty()) text += fmt::format("http_address = {}\n", toml_text(http));
    if (!grpc.empty()) text += fmt::format("grpc_address = {}\n", toml_text(grpc));
  }
  std::fputs(text.c_str(), stdout);
  return static_cast<int>(ExitCode::kDone);
}

// --- the command line

void add_keep_key(CLI::App& command, MemberArguments& arguments) {
  command.add_flag(
      "--keep-key",
      arguments.keeps_key,
      "Do not revoke the key of the machine that leaves, so that it can stay as a listener");
}

// Requires: `command` has the arguments ID and ADDRESS.
void add_move_options(CLI::App& command, MemberArguments& arguments) {
  command.add_option(
      "CLIENT_ADDRESS", arguments.client_address, "The address at which clients reach the member");
  CLI::Option* const all =
      command.add_flag("--all",
                       arguments.all,
                       "Move every member that answers only at its addresses in the configuration "
                       "file; needs no quorum.  First switch off any machine at the old addresses");
  all->excludes(command.get_option("ID")->required(false));
  command.get_option("ADDRESS")->required(false);
  command
      .add_flag(
          "--old-machine-is-off",
          arguments.old_machine_is_off,
          "Confirm that nothing runs at the old addresses; needed if some members do not answer")
      ->needs(all);
}

}  // namespace

real::ClientResult<ListOfMembers> await_list(Client& client, Duration patience) {
  const Duration pause = client.options().pause;
  const Instant end = client.dialer().now() + patience;
  auto list = client.members(patience);
  while (
      !list && client.dialer().now() + pause * 2 < end &&
      (list.error().kind == ErrorKind::kUnreachable || list.error().kind == ErrorKind::kNotReady)) {
    client.dialer().sleep_until(client.dialer().now() + pause);
    list = client.members(std::max(end - client.dialer().now(), pause));
  }
  return list;
}

int run_visibly(const Call& call, const VisibleChange& change) {
  Client client(call.client);
  auto seen = await_list(client, call.patience);
  if (!seen) return complain(seen.error());
  const std::size_t before = seen->members.size();
  const Interruption interruption;
  const bool is_terminal = ::isatty(STDERR_FILENO) != 0;
  const auto report = [&](const std::string& text) {
    if (text.empty()) return;
    std::fprintf(stderr, is_terminal ? "\r\033[K%s" : "%s\n", real::terminal_text(text).c_str());
  };
  const auto list =
      change(client,
             std::move(*seen),
             real::ChangeControl{.timeout = call.patience,
                                 .report = report,
                                 .is_interrupted = [&] { return interruption.has_come(); },
                                 .request_timeout_max = protocol_client::kDistantRequestTimeout});
  if (is_terminal) std::fputs("\r\033[K", stderr);
  if (!list && list.error().kind == ErrorKind::kUnknown)
    return complain(list.error().text, ExitCode::kUnknown);
  if (!list) return complain(list.error());
  std::printf("members: %s\n", names_of(list->members).c_str());
  if (list->members.size() == 1 && before > 1) {
    warn("only member " + names_of(list->members) + " is left: " + kRiskOfOneMember +
         "; `holdfast member add` adds others");
  }
  return static_cast<int>(ExitCode::kDone);
}

void add_member_commands(CLI::App& app, const std::function<void(int exit_code)>& done) {
  using Purpose = ChangeMembersRequest::Purpose;
  CLI::App* const member =
      app.add_subcommand("member", "Show and change the members of a running cluster");
  member->require_subcommand(1);
  const auto add = [&](const char* name, const char* what, auto&& run) {
    const auto arguments = std::make_shared<MemberArguments>();
    CLI::App* const command = add_command(*member, name, what, *arguments);
    command->callback([=] { done(run(*arguments)); });
    return std::pair(command, arguments);
  };
  const auto add_choices = [](const auto& made) {
    made.first->add_flag("--two", made.second->two, "Allow a change that leaves only two members");
    made.first->add_flag("--instead", made.second->instead, "Replace a change that is under way");
  };
  const auto changes = [&](const char* name, const char* what, auto&& run) {
    const auto made = add(name, what, run);
    add_choices(made);
    made.first->footer(kChangeFooter);
    return made;
  };
  const auto list = add("list", "Show the members, and the change that is under way", show_list);
  list.first->add_flag("--json", list.second->json, "Print one JSON object");

  const auto adding =
      changes("add",
              "Add machines that run without a member id as members",
              [](const MemberArguments& arguments) { return change(arguments, Purpose::kChange); });
  adding.first->add_option("ADDRESS", adding.second->add, "The member.address of each machine")
      ->required();

  const auto place = [&](const char* name, const char* what, auto&& run, const char* which) {
    const auto made = add(name, what, run);
    made.first->add_option("ID", made.second->id, "The member's id")->required();
    made.first->add_option("ADDRESS", made.second->address, which)->required();
    made.first->footer(kChangeFooter);
    return made;
  };
  const auto replacing = place("replace",
                               "Replace a member, which may be up or down, with another machine",
                               replace,
                               "The machine's member.address");
  add_choices(replacing);
  const auto moving = place("move",
                            "Record the new addresses of a member that has moved",
                            move,
                            "The address at which other members reach the member");
  add_move_options(*moving.first, *moving.second);

  const auto removing = changes("remove", "Remove members", remove_members);
  removing.first->add_option("ID", removing.second->remove, "The members' ids")->required();
  add_keep_key(*replacing.first, *replacing.second);
  add_keep_key(*removing.first, *removing.second);
  removing.first->add_flag(
      "--yes", removing.second->yes, "Go on although only one member would be left");

  const auto cancelling =
      add("cancel", "Stop a change after its present step", [](const MemberArguments& arguments) {
        return change(arguments, Purpose::kCancel);
      });
  cancelling.first->footer(kCancelFooter);
  cancelling.first->add_flag(
      "--two", cancelling.second->two, "Cancel even if only two members remain");
  add("config", "Print the current [[members]] for configuration files", show_config);
}

}  // namespace holdfast::tools
