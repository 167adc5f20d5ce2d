#include "scenarios/cluster/operator.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "protocol/client/member_change.h"

#include "scenarios/cluster/addresses.h"
#include "scenarios/cluster/client_events.h"

namespace holdfast::scenarios {
namespace {

using properties::SettingsJudge;
using protocol_client::ClusterClient;
using RetentionPurpose = protocol_client::RetentionRequest::Purpose;

// A name that no machine of the world has.
constexpr NodeId kNoSuchMachine{99};

std::string id_text(NodeId id) {
  return std::to_string(int{id.value});
}

SettingsJudge::Values::value_type member_at(NodeId machine, HostName name) {
  return SettingsJudge::member(
      machine, member_address_of(machine, name).text(), client_address_of(machine, name).text());
}

std::string hold_name(std::uint32_t number) {
  return number % 2 == 0 ? "billing" : "search";
}

}  // namespace

bool Operator::performs(OperationKind kind) {
  return kind >= OperationKind::kMemberAdd && kind <= OperationKind::kSteerListeners;
}

void Operator::perform(const Operation& operation) {
  using K = OperationKind;
  const NodeId node = operation.node;
  if (operation.kind == K::kSteerListeners) return steer_listeners(node);
  if (!finish_upgrade()) return;
  if (operation.kind == K::kMemberAdd) add(node, operation.arg, NodeId{});
  if (operation.kind == K::kMemberReplace)
    add(node, 1, sim::node_at((operation.arg + host_.machines - 1) % host_.machines));
  if (operation.kind == K::kMemberRemove)
    change("member remove " + id_text(node), {.remove = {node}}, {SettingsJudge::member(node)});
  if (operation.kind == K::kMemberMove) move(node);
  if (operation.kind == K::kMemberMistype) mistype(node, operation.arg);
  if (operation.kind == K::kMemberCancel)
    change("member cancel", {.purpose = Request::Purpose::kCancel}, {});
  if (operation.kind == K::kHold) {
    const std::uint64_t last = host_.notebook.last_acknowledged().value_or(Position{}).value;
    hold(hold_name(node.value), Position{last - std::min<std::uint64_t>(operation.arg, last)});
  }
  if (operation.kind == K::kRelease) {
    const std::string name = hold_name(node.value);
    retention("retention release " + name,
              {.purpose = RetentionPurpose::kRelease, .hold = {name, {}}},
              {SettingsJudge::hold(name, std::nullopt)});
  }
}

std::uint64_t Operator::below(std::uint64_t end) {
  return host_.random.below(RandomStream::kWorkload, end);
}

NodeId Operator::any_machine() {
  return sim::node_at(static_cast<unsigned>(below(host_.machines)));
}

template <typename Call>
bool Operator::command(const std::string& text, Values wanted, const Call& call) {
  const std::uint64_t op = host_.notebook.ids().next();
  host_.tracer.record(EventKind::kAsked, {op}, "holdfast " + text);
  if (host_.judge != nullptr) host_.judge->began(op, std::move(wanted));
  const auto result = call(*host_.connect(any_machine()));
  Outcome outcome = Outcome::kOk;
  std::string said = "done";
  if (!result) {
    const protocol_client::Failed& failed = result.error();
    outcome =
        failed.kind == protocol_client::ErrorKind::kUnknown ? Outcome::kUnknown : Outcome::kFailed;
    said = std::string(error_name(failed.kind)) + ": " + failed.text;
    last_failure_ = "`holdfast " + text + "` fails with " + said;
  }
  host_.tracer.record(EventKind::kAnswered, {op, word(outcome)}, said);
  if (host_.judge != nullptr) host_.judge->ended(op, outcome);
  return result.has_value();
}

bool Operator::change(const std::string& text, Request request, Values wanted) {
  const bool has_choices = request.purpose != Request::Purpose::kFinishUpgrade && !request.moved;
  const bool is_careful = is_careful_;
  request.two = has_choices && (is_careful || below(2) == 0);
  request.instead =
      has_choices && request.purpose == Request::Purpose::kChange && (is_careful || below(4) == 0);
  const bool gives_up = below(6) == 0;
  const protocol_client::ChangeControl control{
      .timeout = host_.timeout,
      .poll_interval = host_.timeout / 20,
      .request_timeout = host_.timeout / 3,
      .report = [](const std::string&) {},
      .is_interrupted = [&] { return !is_careful && (gives_up || host_.is_closed()); }};
  return command(text + (request.two ? " --two" : "") + (request.instead ? " --instead" : ""),
                 std::move(wanted),
                 [&](ClusterClient& client) {
                   auto seen = client.members(host_.timeout);
                   return seen ? change_and_wait(client, request, std::move(*seen), control) : seen;
                 });
}

bool Operator::retention(const std::string& text,
                         const protocol_client::RetentionRequest& request,
                         Values wanted) {
  return command(text, std::move(wanted), [&](ClusterClient& client) {
    return client.retention(request, host_.timeout);
  });
}

bool Operator::finish_upgrade() {
  if (is_upgrade_finished_) return true;
  const bool is_done =
      change("upgrade --finish", {.purpose = Request::Purpose::kFinishUpgrade}, {});
  is_upgrade_finished_ |= is_done;
  return is_done;
}

bool Operator::hold(const std::string& name, Position from) {
  return retention("retention hold " + name + " --from " + std::to_string(from.value),
                   {.purpose = RetentionPurpose::kHold, .hold = {name, from}},
                   {SettingsJudge::hold(name, from)});
}

void Operator::set_limits() {
  if (below(5) == 0) {
    retention("retention set --age 1s --dry-run", {.age_ms = 1000}, {});
    return;
  }
  if (below(5) == 0) {
    const std::uint64_t mebibytes = below(2);
    retention("retention set --size " + std::string(mebibytes == 0 ? "none" : "1MiB"),
              {.purpose = RetentionPurpose::kSet, .bytes = mebibytes << 20},
              {SettingsJudge::size_limit(mebibytes << 20)});
    return;
  }
  constexpr std::array<std::uint64_t, 5> kSeconds{0, 1, 1, 1, 2};
  const std::uint64_t seconds = kSeconds[below(kSeconds.size())];
  retention("retention set --age " + (seconds == 0 ? "none" : std::to_string(seconds) + "s"),
            {.purpose = RetentionPurpose::kSet, .age_ms = seconds * 1000},
            {SettingsJudge::age_limit(seconds * 1000)});
}

std::string Operator::run_last_commands(NodeId newcomer) {
  is_careful_ = true;
  const Position end = host_.notebook.last_acknowledged().value_or(Position{}).next();
  const bool is_done =
      finish_upgrade() && hold("last", end) && (newcomer == NodeId{} || add(newcomer, 1, NodeId{}));
  return is_done ? "" : last_failure_;
}

// `replaced` is 0 if no member leaves.
bool Operator::add(NodeId first, std::uint32_t count, NodeId replaced) {
  if (replaced == first) return false;
  std::string text = replaced == NodeId{} ? "member add" : "member replace " + id_text(replaced);
  Request request;
  Values wanted;
  for (unsigned i = sim::index_of(first); count > 0 && std::cmp_less(i, host_.machines); --count) {
    const NodeId machine = sim::node_at(i++);
    request.add.push_back(member_address_of(machine).text());
    text += " " + request.add.back();
    wanted.insert(member_at(machine, HostName::kConfigured));
  }
  if (replaced != NodeId{}) {
    request.remove = {replaced};
    wanted.insert(SettingsJudge::member(replaced));
  }
  return change(text, std::move(request), std::move(wanted));
}

void Operator::move(NodeId member) {
  const HostName name = below(3) == 0 ? HostName::kConfigured : HostName::kSecond;
  const protocol_client::ListedClient moved{
      member, member_address_of(member, name).text(), client_address_of(member, name).text()};
  change("member move " + id_text(member) + " " + moved.address + " " + moved.client_address,
         {.moved = moved},
         {member_at(member, name)});
}

// The command asks the judge for a value that no list can have.  So the judge objects if the
// command succeeds, and also if the list gets the address that was typed.
void Operator::mistype(NodeId machine, std::uint32_t which) {
  const Values wanted{SettingsJudge::member(machine, "a mistyped address", "another")};
  const NodeId other =
      host_.machines == 1 ? kNoSuchMachine : sim::node_at(machine.value % host_.machines);
  const auto members = [](NodeId id) { return member_address_of(id, HostName::kSecond).text(); };
  const auto clients = [](NodeId id) { return client_address_of(id, HostName::kSecond).text(); };
  // The first two are for `member add`.
  const std::array<std::pair<std::string, std::string>, 7> typed{
      {{members(kNoSuchMachine), ""},
       {clients(machine), ""},
       {members(kNoSuchMachine), clients(machine)},
       {members(machine), clients(kNoSuchMachine)},
       {clients(machine), members(machine)},
       {members(other), clients(machine)},
       {members(machine), clients(other)}}};
  const auto& [address, client_address] = typed[which % typed.size()];
  if (client_address.empty()) {
    change("member add " + address, {.add = {address}}, wanted);
    return;
  }
  change("member move " + id_text(machine) + " " + address + " " + client_address,
         {.moved = protocol_client::ListedClient{machine, address, client_address}},
         wanted);
}

// No judge looks at the replies.  The listeners must still get the log.
void Operator::steer_listeners(NodeId machine) {
  const auto client = host_.connect(machine);
  const protocol_link::Address at = client_address_of(machine);
  const auto branch = client->listeners(at, host_.timeout);
  if (!branch) return;
  if (!branch->listeners.empty()) {
    const std::string& address = branch->listeners[below(branch->listeners.size())].address;
    maybe(client->kick_listener(at, address, host_.timeout).has_value());
    return;
  }
  // All other machines, or else no restriction.
  std::vector<std::string> upstreams;
  for (int i = 0; branch->upstreams.empty() && i < host_.machines; ++i)
    if (sim::node_at(i) != machine) upstreams.push_back(member_address_of(sim::node_at(i)).text());
  maybe(client->reset_upstreams(at, std::move(upstreams), host_.timeout).has_value());
}

}  // namespace holdfast::scenarios
