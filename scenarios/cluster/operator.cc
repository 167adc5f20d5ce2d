#include "scenarios/cluster/operator.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>
#include <vector>

#include "protocol/client/member_move.h"

#include "properties/rules/backups.h"
#include "scenarios/cluster/addresses.h"

namespace holdfast::scenarios {
namespace {

using properties::SettingsJudge;
using protocol_client::ClientResult;
using protocol_client::ClusterClient;
using protocol_client::ErrorKind;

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
  return (kind >= OperationKind::kMemberAdd && kind <= OperationKind::kSteerListeners) ||
         (kind >= OperationKind::kBackup && kind <= OperationKind::kRenumber);
}

void Operator::perform(const Operation& operation) {
  using K = OperationKind;
  const NodeId node = operation.node;
  if (operation.kind == K::kSteerListeners) return steer_listeners(node);
  if (operation.kind == K::kBackup) return maybe(back_up().has_value());
  if (operation.kind == K::kShowRetention) return maybe(show_retention(node).has_value());
  consider_finish();
  if (operation.kind == K::kMemberAdd) add(node, operation.arg, NodeId{});
  if (operation.kind == K::kMemberReplace)
    add(node,
        1,
        sim::node_at((operation.arg + calls_.host().machines - 1) % calls_.host().machines));
  if (operation.kind == K::kMemberRemove)
    change("member remove " + id_text(node), {.remove = {node}}, {SettingsJudge::member(node)});
  if (operation.kind == K::kMemberMove)
    move(node, calls_.below(3) == 0 ? HostName::kConfigured : HostName::kSecond);
  if (operation.kind == K::kRenumber) renumber(operation.arg == 2 ? AddressBook::kAll : node);
  if (operation.kind == K::kMemberMistype) mistype(node, operation.arg);
  if (operation.kind == K::kMemberCancel) cancel();
  if (operation.kind == K::kHold) {
    const std::uint64_t last = calls_.acknowledged().value;
    hold(hold_name(node.value), Position{last - std::min<std::uint64_t>(operation.arg, last)});
  }
  if (operation.kind == K::kRelease) hold(hold_name(node.value), std::nullopt);
}

template <typename Call>
bool Operator::command(
    const std::string& text, NodeId first, Values wanted, const Call& call, Certificate who) {
  const std::uint64_t op = calls_.asked("holdfast " + text);
  if (judge() != nullptr) judge()->began(op, std::move(wanted));
  SimClient client = calls_.connect(first, who);
  const auto result = call(client, op);
  const std::string said = result ? "done" : error_text(result.error());
  if (!result) last_failure_ = "`holdfast " + text + "` fails with " + said;
  calls_.answered(op, outcome_of(result), said);
  if (judge() != nullptr) judge()->ended(op, outcome_of(result));
  return result.has_value();
}

protocol_client::ChangeControl Operator::change_control() {
  protocol_client::ChangeControl control{
      .timeout = calls_.timeout(),
      .report = [](const std::string&) {},
      .is_interrupted =
          [this, is_careful = is_careful_, gives_up = calls_.below(6) == 0] {
            return !is_careful && (gives_up || is_closed_());
          }};
  if (calls_.host().options.clients.is_production != 0) {
    control.request_timeout_max = protocol_client::kDistantRequestTimeout;
  } else {
    control.poll_interval = calls_.timeout() / 20;
    control.request_timeout = calls_.timeout() / 3;
    control.request_timeout_max = calls_.timeout();
  }
  return control;
}

bool Operator::change(const std::string& text, Request request, Values wanted) {
  const bool has_choices = request.purpose != Request::Purpose::kFinishUpgrade && !request.moved;
  const bool is_careful = is_careful_;
  request.two = has_choices && (is_careful || calls_.below(2) == 0);
  request.instead = has_choices && request.purpose == Request::Purpose::kChange &&
                    (is_careful || calls_.below(4) == 0);
  if (request.instead) wanted.insert(SettingsJudge::no_change());
  const protocol_client::ChangeControl control = change_control();
  return command(text + (request.two ? " --two" : "") + (request.instead ? " --instead" : ""),
                 calls_.any_machine(),
                 std::move(wanted),
                 [&](ClusterClient& client, std::uint64_t) {
                   auto seen = client.members(calls_.timeout());
                   return seen ? change_and_wait(client, request, std::move(*seen), control) : seen;
                 });
}

void Operator::cancel() {
  const Request request{.purpose = Request::Purpose::kCancel};
  const Values wanted{SettingsJudge::no_change()};
  if (calls_.below(2) != 0) return maybe(change("member cancel", request, wanted));
  const NodeId at = calls_.any_machine();
  command("member cancel", at, wanted, [&](ClusterClient&, std::uint64_t) {
    using protocol_client::ListOfMembers;
    return rpc_.ask<ListOfMembers>("ChangeMembers", at, Certificate::kOperator, request);
  });
}

bool Operator::hold(const std::string& name,
                    std::optional<Position> from,
                    std::optional<Certificate> who) {
  const bool by_rpc = !who && calls_.below(4) == 0;
  const NodeId first = calls_.any_machine();
  const auto ask = [&](ClusterClient& client) {
    if (!by_rpc && from) return client.set_hold({name, *from}, calls_.timeout());
    if (!by_rpc) return client.release_hold(name, calls_.timeout());
    using Purpose = protocol_client::RetentionRequest::Purpose;
    const protocol_client::RetentionRequest request{
        .purpose = from ? Purpose::kHold : Purpose::kRelease,
        .hold = {name, from.value_or(Position{})}};
    return rpc_.ask<protocol_client::RetentionReport>("Hold", first, Certificate::kReader, request);
  };
  // A service accepts a hold below the log's beginning if it still has the events from there on.
  // Such a hold promises no entries, so the judge of the settings must not count it as confirmed.
  const auto call = [&](ClusterClient& client, std::uint64_t) {
    auto report = ask(client);
    if (!report || !from || *from >= report->begin) return report;
    const auto status =
        client.status(calls_.machine().addresses.client_address(first), calls_.timeout());
    if (calls_.host().options.clients.has_class != 0 || !status || status->service) {
      report = tl::unexpected(protocol_client::Failed{.kind = protocol_client::ErrorKind::kUnknown,
                                                      .text = "the hold keeps only events"});
    }
    return report;
  };
  std::string text = from ? "retention hold " + name + " --from " + std::to_string(from->value)
                          : "retention release " + name;
  if (who) text += " as " + peer_of(*who).name;
  return command(
      text, first, {SettingsJudge::hold(name, from)}, call, who.value_or(Certificate::kOperator));
}

bool Operator::change_limits(const std::string& text,
                             protocol_client::RetentionLimits limits,
                             Values wanted) {
  const auto call = [&](ClusterClient& client, std::uint64_t) {
    return client.set_limits(limits, calls_.timeout());
  };
  return command(text, calls_.any_machine(), std::move(wanted), call);
}

bool Operator::finish_upgrade() {
  if (has_finished_ || calls_.host().options.first_format == kNewestFormat) return true;
  const Request request{.purpose = Request::Purpose::kFinishUpgrade, .format = kNewestFormat};
  if (!change("upgrade --finish", request, {SettingsJudge::format(kNewestFormat)})) return false;
  return has_finished_ = true;
}

void Operator::consider_finish() {
  if (calls_.below(3) == 0) maybe(finish_upgrade());
}

bool Operator::revoke_in_log() {
  const RoleTable roles = roles_of_certificates(true).table();
  const auto call = [&](ClusterClient& client, std::uint64_t) {
    return client.set_roles(roles, calls_.timeout());
  };
  return command("roles set", calls_.any_machine(), {SettingsJudge::roles(roles)}, call);
}

bool Operator::set_revoked(Certificate who, bool is_revoked) {
  using Purpose = protocol_client::RetentionRequest::Purpose;
  const protocol_link::Peer peer = peer_of(who);
  const auto call = [&](ClusterClient& client, std::uint64_t) {
    return client.retention({.purpose = is_revoked ? Purpose::kRevoke : Purpose::kAdmit,
                             .keys = {{peer.key, peer.name}}},
                            calls_.timeout());
  };
  return command((is_revoked ? "revoke " : "revoke --undo ") + peer.name,
                 calls_.any_machine(),
                 {SettingsJudge::revocation(peer.key, is_revoked)},
                 call);
}

void Operator::set_limits() {
  constexpr std::array<std::uint64_t, 5> kSeconds{0, 1, 1, 1, 2};
  if (calls_.below(5) == 0) {
    const auto call = [&](ClusterClient& client, std::uint64_t) {
      return client.preview_limits({.age_ms = 1000}, calls_.timeout());
    };
    command("retention set --age 1s --dry-run", calls_.any_machine(), {}, call);
  } else if (calls_.below(5) == 0) {
    set_size(calls_.below(2));
  } else {
    set_age(kSeconds[calls_.below(kSeconds.size())]);
  }
}

// A restore from a backup sets the hold "restored", which blocks truncation.  Setting a limit on
// age releases that hold, so the command is expected to change both.
bool Operator::set_age(std::uint64_t seconds) {
  return change_limits(
      "retention set --age " + (seconds == 0 ? "none" : std::to_string(seconds) + "s"),
      {.age_ms = seconds * 1000},
      {SettingsJudge::age_limit(seconds * 1000), SettingsJudge::hold("restored", std::nullopt)});
}

bool Operator::set_size(std::uint64_t mebibytes) {
  return change_limits(
      "retention set --size " + (mebibytes == 0 ? "none" : std::to_string(mebibytes) + "MiB"),
      {.bytes = mebibytes << 20},
      {SettingsJudge::size_limit(mebibytes << 20), SettingsJudge::hold("restored", std::nullopt)});
}

std::optional<protocol_client::RetentionReport> Operator::show_retention(NodeId first) {
  std::optional<protocol_client::RetentionReport> shown;
  command("retention show", first, {}, [&](ClusterClient& client, std::uint64_t op) {
    auto report = client.show_retention(calls_.timeout());
    if (report) shown = *report;
    if (report && judge() != nullptr) judge()->read(op, report->retention, report->access);
    return report;
  });
  return shown;
}

std::optional<NodeId> Operator::hand_over(NodeId to) {
  std::optional<NodeId> coordinator;
  command("hand-over --to " + id_text(to), to, {}, [&](ClusterClient& client, std::uint64_t) {
    auto elected = client.hand_over(to, calls_.timeout());
    if (elected) coordinator = *elected;
    return elected;
  });
  return coordinator;
}

std::optional<Backup> Operator::back_up(const BackupTrouble& trouble) {
  using protocol_client::BackupEnd;
  const Position acknowledged = calls_.acknowledged();
  Backup backup;
  std::optional<protocol_link::Address> source;
  AddressBook& addresses = calls_.machine().addresses;
  if (calls_.below(3) == 0 && !trouble.loses_member)
    source = addresses.client_address(calls_.any_machine());
  protocol_link::Address chosen;
  // With the settings of production, the command has its default of --deadline.
  const bool is_production = calls_.host().options.clients.is_production != 0;
  const auto take = [&](ClusterClient& client, std::uint64_t op) -> ClientResult<void> {
    const auto end = take_backup(
        client,
        {.timeout = is_production ? Duration::seconds(10) : calls_.timeout(),
         .can_begin_again = !trouble.stall,
         .catch_up = [&](const auto& at) { return client.catchup(chosen = at, calls_.timeout()); },
         .begin =
             [&](const auto& range) {
               backup = {range, {}};
               if (trouble.stall) trouble.stall();
               if (!trouble.loses_member) return true;
               addresses.cut_off(chosen);
               client.keep_only({});
               return true;
             },
         .add =
             [&](const auto& page) {
               std::ranges::copy(page.entries, std::back_inserter(backup.entries));
               return true;
             },
         .at = source,
         .page_time_max = is_production ? ClusterClient::kWhileMoving : Duration()});
    if (trouble.loses_member) addresses.cut_off(std::nullopt);
    if (!end) return tl::unexpected(end.error());
    if (*end == BackupEnd::kEmpty && acknowledged != Position{})
      calls_.object(properties::kBackups, "a backup finds the log empty, but it has entries");
    if (*end != BackupEnd::kComplete)
      return tl::unexpected(protocol_client::Failed{ErrorKind::kTruncated, "nothing is left"});
    if (backup.range.retention && judge() != nullptr)
      judge()->read(op, *backup.range.retention, backup.range.access);
    return {};
  };
  if (!command("backup", calls_.any_machine(), {}, take)) return std::nullopt;
  check(backup, acknowledged);
  return backup;
}

void Operator::check(const Backup& backup, Position acknowledged) {
  const Position begin = backup.range.begin;
  const Position end = backup.range.end;
  properties::check_backup_range(
      calls_.host().judges, calls_.host().self, {begin, end}, acknowledged);
  std::optional<Position> from = begin;
  calls_.record_page("holdfast backup", from, {backup.entries, end.next()});
  const std::uint64_t op = calls_.asked("holdfast restore on a spare machine");
  const std::string wrong =
      check_restore(backup, member_options(calls_.host().options, 1, NodeId{1}));
  calls_.answered(op, Outcome::kOk, "done");
  if (!wrong.empty()) calls_.object(properties::kBackups, wrong);
}

bool Operator::add(NodeId first, std::uint32_t count, NodeId replaced) {
  if (replaced == first) return false;
  std::string text = replaced == NodeId{} ? "member add" : "member replace " + id_text(replaced);
  Request request;
  Values wanted;
  for (unsigned i = sim::index_of(first); count > 0 && std::cmp_less(i, calls_.host().machines);
       --count) {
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

bool Operator::move(NodeId member, HostName name) {
  const protocol_client::ListedClient moved{
      member, member_address_of(member, name).text(), client_address_of(member, name).text()};
  return change("member move " + id_text(member) + " " + moved.address + " " + moved.client_address,
                {.moved = moved},
                {member_at(member, name)});
}

// If the command fails, the operator gives the machine its old address back.
void Operator::renumber(NodeId member) {
  AddressBook& addresses = calls_.machine().addresses;
  const bool is_all = member == AddressBook::kAll;
  if (is_closed_() || !(is_all ? renumber_all() : addresses.begin_renumbering(member))) return;
  const bool is_moved = is_all ? move_all(calls_.host().listed()) : move(member, HostName::kSecond);
  is_moved ? addresses.finish_renumbering() : addresses.undo_renumbering();
}

bool Operator::renumber_all() {
  if (!calls_.machine().addresses.begin_renumbering(AddressBook::kAll)) return false;
  calls_.host().restart_all();
  calls_.machine().scheduler.sleep_for(calls_.timeout());
  return true;
}

bool Operator::move_all(sim::NodeSet moved) {
  using protocol_client::OldMachines;
  std::vector<protocol_client::ListedClient> file;
  Values wanted;
  const AddressBook& addresses = calls_.machine().addresses;
  for_each_node(moved, [&](NodeId id) {
    file.push_back({id, addresses.member_address(id).text(), addresses.client_address(id).text()});
    wanted.insert(SettingsJudge::member(id, file.back().address, file.back().client_address));
  });
  const OldMachines old = calls_.below(2) == 0 ? OldMachines::kAreOff : OldMachines::kMayRun;
  if (old == OldMachines::kAreOff) calls_.machine().addresses.switch_old_machines_off();
  return command(
      old == OldMachines::kAreOff ? "member move --all --old-machine-is-off" : "member move --all",
      calls_.any_machine(),
      wanted,
      [&](ClusterClient& client, std::uint64_t op) {
        auto list = protocol_client::move_all(client, file, old, change_control());
        // If the member list has no addresses, those in the configuration files apply, so the
        // command need not change the list.  The judge is then told to expect no change.
        if (list && list->version == 1 && judge() != nullptr) judge()->began(op, {});
        // The command leaves out members that do not answer, so an incomplete list counts as a
        // failure.
        const auto is_listed = [&](const auto& one) {
          return std::ranges::count(list->members, one) != 0;
        };
        const bool has_others = list && addresses.has_renumbered() && list->members != file;
        if (has_others || (list && !std::ranges::all_of(file, is_listed)))
          list = tl::unexpected(protocol_client::Failed{ErrorKind::kUnknown, "not all have moved"});
        return list;
      });
}

// Runs `member add` or `member move` with a wrong address, which must be refused.  The check of
// settings is made to expect a value that no member list can have.  So it fails if the command
// succeeds, and also if the list gets the address that was typed.
void Operator::mistype(NodeId machine, std::uint32_t which) {
  const Values wanted{SettingsJudge::member(machine, "a mistyped address", "another")};
  const NodeId other = calls_.host().machines == 1
                           ? kNoSuchMachine
                           : sim::node_at(machine.value % calls_.host().machines);
  const auto members = [](NodeId id) { return member_address_of(id, HostName::kSecond).text(); };
  const auto clients = [](NodeId id) { return client_address_of(id, HostName::kSecond).text(); };
  // Each pair is an address for members and one for clients.  The first two pairs have no address
  // for clients and go to `member add`; the others go to `member move`.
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

// Disconnects one listener (a replica without a vote) from `machine`.  If it has none, changes the
// list of machines from which `machine` may fetch the log.  The replies are not checked.
void Operator::steer_listeners(NodeId machine) {
  SimClient client = calls_.connect(machine, Certificate::kOperator);
  const protocol_link::Address at = calls_.machine().addresses.client_address(machine);
  const auto branch = client.listeners(at, calls_.timeout());
  if (!branch) return;
  if (!branch->listeners.empty()) {
    const std::string& address = branch->listeners[calls_.below(branch->listeners.size())].address;
    maybe(client.kick_listener(at, address, calls_.timeout()).has_value());
    return;
  }
  // If `machine` has no configured sources of the log ("upstreams"), all other machines become its
  // sources.  Otherwise its list of sources is cleared.
  std::vector<std::string> upstreams;
  for (int i = 0; branch->upstreams.empty() && i < calls_.host().machines; ++i)
    if (sim::node_at(i) != machine) upstreams.push_back(member_address_of(sim::node_at(i)).text());
  maybe(client.reset_upstreams(at, std::move(upstreams), calls_.timeout()).has_value());
}

}  // namespace holdfast::scenarios
