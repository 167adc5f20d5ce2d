#include "real/cli/listeners.h"

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "protocol/client/causes.h"
#include "protocol/text/terminal_text.h"

#include "real/cli/call.h"
#include "real/client/client.h"
#include "real/client/retry.h"
#include "real/config/exit_code.h"
#include "real/wire/monotonic.h"

namespace holdfast::tools {
namespace {

using nlohmann::ordered_json;
using real::Address;
using real::Branch;
using real::Client;
using real::ClientResult;
using real::ExitCode;

struct ListenerArguments : CommonArguments {
  std::string at;
  std::string listener;
  std::vector<std::string> upstreams;
};

constexpr const char* kListenersFooter =
    "The list shows for each listener how many positions it lacks, and its age: the time since it\n"
    "last had every entry that a coordinator then called chosen.\n"
    "Exit codes: 0 done, 2 bad usage or configuration, 6 refused, 7 no answer in time, or\n"
    "`reset` has set the upstreams but the listener is not connected to one yet.";

constexpr Duration kBranchLook = Duration::milliseconds(200);

// A machine, and the listeners that learn from it.
struct Machine {
  // `address` is where other machines reach this one.  For a machine at the root of the tree of
  // listeners, it may be the address for clients instead.
  std::string address;
  std::optional<Address> clients{};
  ClientResult<Branch> branch;
  std::vector<Machine> listeners{};
  bool coordinates = false;
};

class Forest {
 public:
  explicit Forest(Client& client) : client_(client) {}

  Machine grow(std::string address, const std::string& client_address) {
    Machine machine{
        .address = std::move(address),
        .branch = tl::unexpected(real::Failed{.kind = real::ErrorKind::kUnreachable,
                                              .text = "it does not report a client address"})};
    const auto at = Address::parse(client_address);
    // A machine may be met twice, because the tree can change while it is being walked.
    if (!at || !seen_.insert(client_address).second) return machine;
    machine.clients = *at;
    machine.branch = client_.listeners(*at, kFirstAnswerTime);
    if (!machine.branch) return machine;
    if (machine.branch->votes) {
      const auto status = client_.status(*at, kFirstAnswerTime);
      machine.coordinates = status && status->role == real::MemberRole::kCoordinator;
      if (status) gaps_ = status->gaps;
    }
    if (machine.branch->learned) {
      learned_ = std::max(learned_, machine.branch->learned->next().value);
    }
    for (const Branch::Fed& fed : machine.branch->listeners)
      machine.listeners.push_back(grow(fed.address, fed.client_address));
    return machine;
  }

  std::uint64_t lag_of(const Branch& branch) const {
    return gaps_.count(branch.learned ? branch.learned->next() : Position{}, {learned_});
  }

 private:
  Client& client_;
  std::set<std::string> seen_;
  // This is the first position that none of the answering machines has learned.
  std::uint64_t learned_ = 0;
  RestoreGaps gaps_;
};

std::string machine_text(const Machine& machine, const Forest& forest) {
  if (!machine.branch) return machine.branch.error().text;
  const Branch& branch = *machine.branch;
  std::string text;
  if (branch.votes) {
    text =
        fmt::format("member {}{}", branch.member.value, machine.coordinates ? ", coordinates" : "");
  } else if (!branch.upstream) {
    text = "learns from nobody: " +
           (branch.waits_for.empty() ? "it is looking for an upstream" : branch.waits_for);
  } else {
    text = fmt::format("depth {}, {:.1f} s old, {} behind",
                       branch.depth,
                       static_cast<double>(branch.age.ns()) / 1e9,
                       forest.lag_of(branch));
  }
  if (!branch.listeners.empty()) {
    text += fmt::format(", feeds {} of {}", branch.listeners.size(), branch.places);
  }
  if (!branch.upstreams.empty()) {
    text += fmt::format(", may learn from {} only", fmt::join(branch.upstreams, " "));
  }
  if (machine.clients && machine.clients->text() != machine.address)
    text += ", clients at " + machine.clients->text();
  return text;
}

void print_machine(const Machine& machine, const Forest& forest, std::size_t level) {
  const std::string name = machine.address.empty() ? "(no address)" : machine.address;
  const std::string line =
      fmt::format("{:{}}{}  {}", "", 2 * level, name, machine_text(machine, forest));
  std::puts(real::terminal_text(line).c_str());
  for (const Machine& listener : machine.listeners)
    print_machine(listener, forest, level + 1);
}

ordered_json machine_json(const Machine& machine, const Forest& forest) {
  ordered_json out{{"address", machine.address}};
  if (!machine.branch) {
    out["error"] = machine.branch.error().text;
    return out;
  }
  const Branch& branch = *machine.branch;
  out["member"] = branch.member.value;
  out["client_address"] = machine.clients->text();
  out["coordinates"] = machine.coordinates;
  out["votes"] = branch.votes;
  out["upstream"] = branch.upstream ? ordered_json(*branch.upstream) : ordered_json(nullptr);
  out["depth"] = branch.depth;
  out["age_ms"] = branch.age.ns() / 1'000'000;
  out["lag"] = forest.lag_of(branch);
  out["waits_for"] = branch.waits_for;
  out["upstreams"] = branch.upstreams;
  out["places"] = branch.places;
  out["listeners"] = ordered_json::array();
  for (const Machine& listener : machine.listeners)
    out["listeners"].push_back(machine_json(listener, forest));
  return out;
}

std::vector<Machine> look(Client& client, Forest& forest, Duration patience) {
  std::vector<Machine> roots;
  const auto list = client.members(patience);
  const std::vector<real::ClientOptions::Member> members = client.options().members;
  for (const real::ClientOptions::Member& member : members) {
    std::string address = member.address.text();
    if (list) {
      const auto listed = std::ranges::find(list->members, member.id, &real::ListedClient::id);
      if (listed != list->members.end() && !listed->address.empty()) address = listed->address;
    }
    roots.push_back(forest.grow(std::move(address), member.address.text()));
  }
  return roots;
}

int show(Client& client, const ListenerArguments& arguments, Duration patience) {
  Forest forest(client);
  std::vector<Machine> roots;
  if (arguments.at.empty()) {
    roots = look(client, forest, patience);
  } else {
    roots.push_back(forest.grow(arguments.at, arguments.at));
  }
  if (arguments.json) {
    ordered_json out{{"schema", "holdfast/listeners/1"}, {"machines", ordered_json::array()}};
    for (const Machine& root : roots)
      out["machines"].push_back(machine_json(root, forest));
    std::puts(out.dump(2, ' ', false, ordered_json::error_handler_t::replace).c_str());
  } else {
    for (const Machine& root : roots)
      print_machine(root, forest, 0);
  }
  const bool answered =
      std::ranges::any_of(roots, [](const Machine& root) { return root.branch.has_value(); });
  return static_cast<int>(answered ? ExitCode::kDone : ExitCode::kNoAnswer);
}

// Returns the listener with this address or client address, and sets `upstream` to the machine that
// it learns from.  Returns null if no tree has that listener.
const Machine* find(const std::vector<Machine>& machines,
                    const std::string& address,
                    const Machine*& upstream) {
  for (const Machine& machine : machines) {
    for (const Machine& listener : machine.listeners) {
      if (listener.address != address && (!listener.clients || listener.clients->text() != address))
        continue;
      upstream = &machine;
      return &listener;
    }
    if (const Machine* const below = find(machine.listeners, address, upstream)) return below;
  }
  return nullptr;
}

// Makes these machines and their listeners forget that the listener at `address` has left them.
// Returns false if none of them knew it.
bool forget(Client& client,
            const std::vector<Machine>& machines,
            const std::string& address,
            Duration patience) {
  bool was_known = false;
  for (const Machine& machine : machines) {
    if (machine.branch &&
        std::ranges::count(machine.branch->gone, address, &Branch::Gone::address) != 0)
      was_known |= client.kick_listener(*machine.clients, address, patience).has_value();
    was_known |= forget(client, machine.listeners, address, patience);
  }
  return was_known;
}

int kick(Client& client, const ListenerArguments& arguments, Duration patience) {
  Forest forest(client);
  const std::vector<Machine> roots = look(client, forest, patience);
  const Machine* upstream = nullptr;
  const Machine* const listener = find(roots, arguments.listener, upstream);
  if (listener == nullptr && forget(client, roots, arguments.listener, patience)) {
    std::puts(real::terminal_text(arguments.listener + " is no longer reported as gone").c_str());
    return static_cast<int>(ExitCode::kDone);
  }
  if (listener == nullptr) {
    return complain(arguments.listener +
                        " learns from no machine that answers; `holdfast listeners` shows those "
                        "that do",
                    ExitCode::kRefused);
  }
  const auto done = client.kick_listener(*upstream->clients, listener->address, patience);
  if (!done) return complain(done.error());
  std::puts(real::terminal_text(arguments.listener + " no longer learns from " + upstream->address)
                .c_str());
  return static_cast<int>(ExitCode::kDone);
}

int reset(Client& client, const ListenerArguments& arguments, Duration patience) {
  Forest forest(client);
  const std::vector<Machine> roots = look(client, forest, patience);
  const Machine* upstream = nullptr;
  const Machine* const listener = find(roots, arguments.listener, upstream);
  // A listener that copies the log from no machine was not found in the trees above.  The command's
  // argument is then taken as the address at which that listener serves clients.
  const auto at = listener != nullptr && listener->clients ? *listener->clients
                                                           : Address::parse(arguments.listener);
  if (!at) return complain(arguments.listener + ": " + at.error(), ExitCode::kUsage);
  // The request is addressed to no particular member id, because a member that has lost its disk
  // does not answer under the id that the member list has for it.
  real::ClientOptions any_id = client.options();
  any_id.members = {{NodeId{}, *at}};
  any_id.configured.clear();
  Client direct(any_id);
  auto branch = direct.reset_upstreams(*at, arguments.upstreams, patience);
  if (!branch) return complain(branch.error());
  for (const Machine& root : roots) {
    if (root.coordinates && std::ranges::count(arguments.upstreams, root.address) != 0)
      warn(root.address +
           " coordinates, so the listener uses it only if no other upstream accepts");
  }
  const Instant deadline = real::monotonic_now() + patience;
  const NodeId id = branch->member;
  // This loop waits until the listener has a machine to copy the log from, or has become a member
  // under a new id.  Errors are retried, because the listener may be a member that has lost its
  // disk, and such a member restarts when it gets its id back.
  while ((!branch || (!branch->upstream && branch->member == id)) &&
         real::monotonic_now() < deadline) {
    real::sleep_until(real::monotonic_now() + kBranchLook);
    branch = direct.listeners(*at, kFirstAnswerTime);
  }
  const std::string set = "the upstreams are set, but ";
  if (!branch) return complain(protocol_client::prefixed(set, branch.error()));
  if (branch->member != id) {
    fmt::print("{} has become member {}\n", at->text(), branch->member.value);
    return static_cast<int>(ExitCode::kDone);
  }
  if (!branch->upstream) {
    return complain(set + arguments.listener +
                        " has found no upstream yet, and keeps looking: " + branch->waits_for,
                    ExitCode::kNoAnswer);
  }
  std::puts(real::terminal_text(arguments.listener + " learns from " + *branch->upstream).c_str());
  return static_cast<int>(ExitCode::kDone);
}

}  // namespace

void add_listener_commands(CLI::App& app, const std::function<void(int exit_code)>& done) {
  const auto arguments = std::make_shared<ListenerArguments>();
  CLI::App* const command =
      add_command(app,
                  "listeners",
                  "Show the listeners, and the upstream from which each learns the log",
                  *arguments);
  command->add_option("--at", arguments->at, "Begin with the machine at this client_address");
  command->add_flag("--json", arguments->json, "Print one JSON object");
  command->footer(kListenersFooter);
  // The flags of `listeners` may also follow these subcommands.
  CLI::App* const kicking = command->add_subcommand(
      "kick", "Make a listener switch to another upstream, or forget one that has gone");
  kicking->add_option("ADDRESS", arguments->listener, "The listener's address or client address")
      ->required();
  CLI::App* const resetting = command->add_subcommand(
      "reset", "Set the upstreams that a listener may use; without any, its file decides");
  resetting
      ->add_option("ADDRESS",
                   arguments->listener,
                   "The listener's client address; if it has an upstream, also its address")
      ->required();
  resetting->add_option("UPSTREAM", arguments->upstreams, "Addresses of members or listeners");
  for (CLI::App* const each : {kicking, resetting})
    each->fallthrough();
  command->callback([=] {
    const auto call = prepare(*arguments);
    if (!call) return done(static_cast<int>(ExitCode::kUsage));
    Client client(call->client);
    if (kicking->parsed()) return done(kick(client, *arguments, call->patience));
    if (resetting->parsed()) return done(reset(client, *arguments, call->patience));
    done(show(client, *arguments, call->patience));
  });
}

}  // namespace holdfast::tools
