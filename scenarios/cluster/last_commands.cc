#include "scenarios/cluster/last_commands.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/client/health.h"
#include "protocol/client/notices.h"
#include "protocol/client/successor.h"
#include "protocol/client/survey.h"

#include "properties/liveness/bounded.h"
#include "properties/liveness/first_attempt.h"
#include "scenarios/cluster/bad_requests.h"

namespace holdfast::scenarios {
namespace {

using protocol_client::Survey;

constexpr std::uint64_t kMebibyte = 1 << 20;
// The test of retention by size fills 1 MiB of log.  It is skipped if entries cannot have this
// size, because it would take too many simulated events.
constexpr std::size_t kLargeEntryBytes = 700;
constexpr std::size_t kStreamEntriesMax = 32;
// `holdfast status` must report a clock that is wrong by at least this much.
constexpr Duration kNoticedClockError = Duration::seconds(3);

LastFailure wrong_report(std::string text) {
  return {std::move(text), &properties::kReports};
}

std::string node_text(NodeId id) {
  return "node " + std::to_string(int{id.value});
}

std::string wrong_in_row(const Survey::Row& row,
                         const properties::Facts& facts,
                         std::size_t others) {
  if (!row.status) return error_text(row.status.error());
  const protocol_client::MemberStatus& status = *row.status;
  const properties::ReplicaView& view = facts.replica(row.member.id);
  const bool coordinates = status.role == protocol_client::MemberRole::kCoordinator;
  if (status.member != row.member.id || status.incarnation != view.incarnation) return "its name";
  if (status.status != Status::kVoting || !status.waits_for.empty()) return "that it votes";
  if (coordinates != view.elected.has_value() || !status.coordinator ||
      !facts.replica(*status.coordinator).elected) {
    return "the coordinator";
  }
  if (status.gaps.slot_of(status.begin) != facts.chosen().truncated() || row.lag != 0 ||
      status.end != status.learned || status.learned != facts.chosen().frontier().previous()) {
    return "the range of its log";
  }
  if (status.out_of_touch || !status.unheard.empty()) return "who is in touch";
  if (status.connected != others) return "the number of connected members";
  return !status.disk || !trouble_of(*status.disk).empty() ? "its disk" : "";
}

// Returns true if exactly one notice names all members that have found damage, or if there is
// neither such a member nor such a notice.
bool tells_of_repairs(const Survey& found, const std::vector<protocol_client::Notice>& notices) {
  std::string repaired;
  for (const Survey::Row& row : found.rows) {
    if (row.status->damage_found_ms != 0)
      repaired += (repaired.empty() ? " " : ", ") + std::to_string(int{row.member.id.value});
  }
  const auto names_all = [&](const protocol_client::Notice& notice) {
    // lint: allow(error-text) this judges what the operator is told
    return notice.text.find(repaired + " found damage") != std::string::npos;
  };
  const auto count = std::ranges::count(notices, "damage", &protocol_client::Notice::topic);
  return repaired.empty() ? count == 0 : count == 1 && std::ranges::any_of(notices, names_all);
}

// Counts the handshakes that a client begins.
class CountingDialer final : public protocol_client::Dialer {
 public:
  CountingDialer(ClientMachine& machine, std::int64_t& count)
      : dialer_(machine, Certificate::kOperator),
        count_(count) {}

  Instant now() const override { return dialer_.now(); }

  void sleep_until(Instant then) override { dialer_.sleep_until(then); }

  Random& random() override { return dialer_.random(); }

  protocol_client::ClientResult<std::unique_ptr<protocol_client::Channel>> open(
      const protocol_link::Address& to,
      const protocol_link::Hello& hello,
      Instant deadline) override {
    ++count_;
    return dialer_.open(to, hello, deadline);
  }

 private:
  StreamDialer dialer_;
  std::int64_t& count_;
};

}  // namespace

LastFailure LastCommands::run(NodeId newcomer) {
  struct Step {
    LastFailure (LastCommands::*run)();
    bool may_repeat = false;
  };

  // Most steps must succeed at their first attempt.  A step gets further attempts only if it waits
  // for machines to start, compares with a log that other clients still change, moves more bytes
  // than one call may have time for, or depends on a choice of the operator.  The slow backup gets
  // them too: when a preferred member takes over, the backup loses its protection from truncation.
  constexpr bool kRepeats = true;
  constexpr Step kSteps[] = {{&LastCommands::change_settings, kRepeats},
                             {&LastCommands::write_natively},
                             {&LastCommands::write_by_seed},
                             {&LastCommands::repeat_old_append},
                             {&LastCommands::use_rpc},
                             {&LastCommands::read_by_rpc, kRepeats},
                             {&LastCommands::send_bad_request},
                             {&LastCommands::hand_over},
                             {&LastCommands::ask_without_retries},
                             {&LastCommands::compare_status, kRepeats},
                             {&LastCommands::ask_status_without_member, kRepeats},
                             {&LastCommands::compare_retention, kRepeats},
                             {&LastCommands::back_up_without_member, kRepeats},
                             {&LastCommands::contest_hold, kRepeats},
                             {&LastCommands::revoke_visitor, kRepeats},
                             {&LastCommands::find_reader, kRepeats},
                             {&LastCommands::fill_holds},
                             {&LastCommands::release_holds},
                             {&LastCommands::limit_size, kRepeats},
                             {&LastCommands::back_up_slowly, kRepeats},
                             {&LastCommands::limit_age, kRepeats},
                             {&LastCommands::renumber_all, kRepeats},
                             {&LastCommands::exchange_addresses, kRepeats},
                             {&LastCommands::call_late_members}};
  newcomer_ = newcomer;
  if (!choice_) choice_ = calls_.below(8);
  operator_.be_careful();
  for (; step_ < std::size(kSteps); ++step_) {
    // Under UBSan, GCC 12 leaves the index uninitialized if the call contains the subscript.
    const Step step = kSteps[step_];
    LastFailure failure = (this->*step.run)();
    if (failure.text.empty()) continue;
    failure.is_final = !step.may_repeat;
    if (failure.is_final && failure.property == &properties::kProgress)
      failure.property = &properties::kFirstAttempt;
    return failure;
  }
  return {};
}

NodeId LastCommands::any_of(sim::NodeSet machines) {
  std::vector<NodeId> ids;
  for_each_node(machines, [&](NodeId id) { ids.push_back(id); });
  return ids[calls_.below(ids.size())];
}

NodeId LastCommands::coordinator() const {
  NodeId found;
  for_each_node(calls_.host().listed(), [&](NodeId id) {
    if (calls_.host().judges.facts().replica(id).elected) found = id;
  });
  return found;
}

// Returns the coordinator, or 0.  No member coordinates during a hand-over to the preferred member,
// which can begin at any moment, so this function waits for such a hand-over to end.
NodeId LastCommands::await_coordinator() {
  const ClusterOptions& options = calls_.host().options;
  if (options.preferred == 0 || coordinator() != NodeId{}) return coordinator();
  calls_.machine().scheduler.sleep_for(options.election_timeout);
  return options.preferred == coordinator().value ? coordinator() : NodeId{};
}

sim::NodeSet LastCommands::current_machines() const {
  const properties::Facts& facts = calls_.host().judges.facts();
  sim::NodeSet current = calls_.host().listed();
  for_each_node(sim::NodeSet::first(calls_.host().machines), [&](NodeId id) {
    if (facts.replica(id).version == facts.chosen().lists().rbegin()->first)
      current = current | sim::NodeSet::of(id);
  });
  return current;
}

LastFailure LastCommands::change_settings() {
  const bool is_done = operator_.finish_upgrade() &&
                       operator_.hold("last", calls_.acknowledged().next()) &&
                       (newcomer_ == NodeId{} || operator_.add(newcomer_, 1, NodeId{}));
  if (is_done) return {};
  LastFailure failure = failed_command();
  // lint: allow(error-text) this operator cancels the change only if the message advises it
  if (failure.text.find("cancel the change, and add it again") != std::string::npos)
    operator_.cancel();
  return failure;
}

// Appends through a client that knows only one machine.  That machine must name the coordinator for
// the first append, and forward the second append to it.
LastFailure LastCommands::write_natively() {
  for (const bool forward : {false, true}) {
    const NodeId at = any_of(forward ? current_machines() : calls_.host().listed());
    protocol_client::ClientOptions options = calls_.options_for(at, forward);
    options.members.resize(1);
    SimClient client(calls_.machine(), std::move(options), Certificate::kWriter);
    const auto result = calls_.append(client, calls_.new_entry());
    if (!result)
      return {"an append at " + node_text(at) + " fails with " + error_text(result.error())};
  }
  return {};
}

// The members in the client's configuration do not exist, so the client must find the cluster
// through `seeds`, its addresses for discovery.
LastFailure LastCommands::write_by_seed() {
  if (choice_ != 2) return {};
  protocol_client::ClientOptions options = calls_.options_for(any_of(current_machines()));
  options.seeds = {options.members.front().address};
  options.members = {{NodeId{1}, client_address_of(kNoSuchMachine)}};
  SimClient client(calls_.machine(), std::move(options), Certificate::kWriter);
  const ClientCalls::Append append = calls_.called(calls_.new_entry());
  const auto result = client.append(*append.bytes, calls_.timeout() * 3, append.key);
  calls_.returned(append, result);
  return {result ? "" : "an append by a seed fails with " + error_text(result.error())};
}

// Appends more entries than a member remembers idempotency keys for, and then repeats the first
// append.  The repeat names a position from before the first attempt, so the entry must not be
// appended twice.  Nor may the repeat be refused: consecutive keys of one client at consecutive
// positions (a *span*) take only one place in the member's table of keys.
LastFailure LastCommands::repeat_old_append() {
  const ClusterOptions& options = calls_.host().options;
  if (options.clients.forgets_keys == 0 || options.key_positions > kStreamEntriesMax) return {};
  std::vector<Notebook::Attempt> entries(options.key_positions + 1);
  std::ranges::generate(entries, [&] { return calls_.new_entry(); });
  entries.push_back(entries.front());
  SimClient client = calls_.connect(any_of(calls_.host().listed()), Certificate::kWriter);
  const Position after = calls_.acknowledged();
  for (std::uint64_t own = 0; own < entries.size(); ++own) {
    const auto result = calls_.append(client, entries[own], after);
    if (result) continue;
    // Earlier calls can still be appending.  Each of their entries can form a span of its own, and
    // split this stream's span in two.  If that can have filled the table, the test starts again.
    const std::uint64_t others_to_fill = (options.key_positions + 1) / 2;
    const Position end = calls_.host().judges.facts().chosen().frontier();
    if (result.error().is_too_old && end > after + (own + others_to_fill))
      return repeat_old_append();
    return {"an append of a stream fails with " + error_text(result.error()),
            &properties::kOncePerKey};
  }
  return {};
}

LastFailure LastCommands::use_rpc() {
  using protocol_client::ListOfMembers;
  using protocol_client::MemberStatus;
  // A change of the members that began during the faults may end during this step.  So the call
  // Members can rightly return the list from before the step, or the one after it.
  const sim::NodeSet before = calls_.host().listed();
  const NodeId at = any_of(current_machines());
  const auto fails = [&](const char* method) {
    return LastFailure{"gRPC " + std::string(method) + " fails at " + node_text(at)};
  };
  if (!rpc_.append(at)) return fails("Append");
  if (!rpc_.stream(at, 8)) return fails("AppendStream");
  if (!rpc_.ask<MemberStatus>("Status", at, Certificate::kWriter, protocol_client::StatusRequest{}))
    return fails("Status");
  const auto list = rpc_.ask<ListOfMembers>(
      "Members", at, Certificate::kWriter, protocol_client::MembersRequest{});
  if (!list) return fails("Members");
  sim::NodeSet members;
  for (const protocol_client::ListedClient& member : list->members)
    members = members | sim::NodeSet::of(member.id);
  if (members != before && members != calls_.host().listed())
    return wrong_report("gRPC Members returns " + sim::to_string(members) + " at " + node_text(at));
  return {};
}

LastFailure LastCommands::read_by_rpc() {
  const NodeId at = any_of(current_machines());
  if (!rpc_.read_everything(at)) return {"gRPC Read fails at " + node_text(at)};
  // A tail must deliver an entry that is appended while it waits.
  Scheduler& scheduler = calls_.machine().scheduler;
  scheduler.spawn([this, &scheduler, at] {
    scheduler.sleep_for(calls_.timeout() / 4);
    rpc_.append(at);
  });
  return {rpc_.tail(at, 1) ? "" : "gRPC Tail fails at " + node_text(at)};
}

// Sends a forbidden or invalid request after the faults have ended, and expects its proper error.
// During faults a temporary error is accepted too, so a member could pass by always giving one.
LastFailure LastCommands::send_bad_request() {
  const auto which = static_cast<std::uint32_t>(calls_.below(1 << 16));
  const NodeId at = await_coordinator();
  if (at == NodeId{}) return {"no member coordinates"};
  std::string wrong = scenarios::send_bad_request(calls_, rpc_, at, which);
  // If a preferred member has taken over meanwhile, the wrong answer proves nothing, so the step
  // starts again.
  if (!wrong.empty() && calls_.host().options.preferred != 0 && coordinator() != at) {
    calls_.machine().scheduler.sleep_for(calls_.timeout());
    return send_bad_request();
  }
  return {std::move(wrong), &properties::kAccess};
}

LastFailure LastCommands::hand_over() {
  if (calls_.host().listed().size() == 1) return {};
  SimClient client = calls_.connect(any_of(calls_.host().listed()), Certificate::kOperator);
  maybe(client.members(calls_.timeout()).has_value());
  const NodeId before = coordinator();
  const std::optional<NodeId> to = choose_successor(client, {});
  if (!to) return {"`holdfast hand-over` finds no successor"};
  if (*to == before && *to == coordinator())
    return wrong_report("`holdfast hand-over` chooses the coordinator as its successor");
  const std::optional<NodeId> coordinator = operator_.hand_over(*to);
  if (!coordinator) return failed_command();
  // If the configuration prefers one member as the coordinator, that member may already have taken
  // the role back, so any coordinator is accepted.
  if (coordinator == to || calls_.host().options.preferred != 0) return {};
  return {"a hand-over to " + node_text(*to) + " elects " + node_text(*coordinator)};
}

// The library's retries hide a member whose first answer is always wrong.  So each request here
// is sent only once.
LastFailure LastCommands::ask_without_retries() {
  using protocol_client::ChangeMembersRequest;
  const sim::NodeSet members = calls_.host().listed();
  const NodeId old = await_coordinator();
  if (old == NodeId{}) return {"no member coordinates"};
  if (const sim::NodeSet listeners = current_machines() - members; !listeners.empty()) {
    const auto failed = calls_.ask_once(
        any_of(listeners),
        Certificate::kOperator,
        {.body = ChangeMembersRequest{.purpose = ChangeMembersRequest::Purpose::kCancel},
         .forward = true});
    if (!failed || failed->coordinator != old)
      return wrong_report("a listener does not name the coordinator for a change of members");
  }
  if (members.size() == 1) return {};
  if (!rpc_.append(old)) return {"gRPC Append fails at the coordinator"};
  const protocol_client::HandOverRequest request{any_of(members - sim::NodeSet::of(old))};
  if (const auto failed = calls_.ask_once(old, Certificate::kOperator, {.body = request}))
    return {"a request to hand over fails with " + error_text(*failed)};
  if (!rpc_.append(old)) return {"the first gRPC Append after a hand-over fails"};
  return {};
}

LastFailure LastCommands::compare_status() {
  SimClient client = calls_.connect(any_of(calls_.host().listed()), Certificate::kReader);
  const Survey found = survey(client, calls_.timeout());
  const properties::Facts& facts = calls_.host().judges.facts();
  const sim::NodeSet members = calls_.host().listed();
  const auto wrong = [](const std::string& what) {
    return wrong_report("`holdfast status` is wrong about " + what);
  };
  if (std::cmp_not_equal(found.rows.size(), members.size())) return wrong("the members");
  for (const Survey::Row& row : found.rows) {
    const std::string what = wrong_in_row(row, facts, found.rows.size() - 1);
    if (!what.empty()) return wrong(node_text(row.member.id) + ": " + what);
  }
  if (found.gaps.slot_of(found.begin) != facts.chosen().truncated() ||
      found.next != facts.chosen().frontier())
    return wrong("the range of the log");
  if (found.health_summary.level != protocol_client::HealthSummary::Level::kWell)
    return wrong("the cluster: " + found.health_summary.answer);
  if (std::cmp_less(found.listeners.size(), (current_machines() - members).size()))
    return wrong("the number of listeners");
  for (const Survey::Listener& listener : found.listeners) {
    if (listener.lag != 0 || !trouble_of(found, listener).empty() ||
        listener.depth != listener.branch->depth) {
      return wrong("the listener " + listener.address);
    }
  }
  const ClientSettings& settings = calls_.host().options.clients;
  const sim::NodeSet off = members & sim::NodeSet::first(static_cast<int>(settings.wrong_clocks));
  const bool clocks_differ = !off.empty() && off != members;
  bool is_told = false;
  const std::vector<protocol_client::Notice> notices = notices_of(found);
  if (!tells_of_repairs(found, notices)) return wrong("the members that have repaired damage");
  for (const protocol_client::Notice& notice : notices) {
    if (notice.topic == "damage") continue;
    is_told = is_told || notice.topic == "clock";
    // Only a wrong clock can put the log's time ahead of a member's.
    const bool is_right = notice.topic == "clock"  ? clocks_differ
                          : notice.topic == "time" ? settings.wrong_clocks != 0
                                                   : notice.text == found.change;
    if (!is_right) return wrong("this: " + notice.text);
  }
  const bool must_tell = clocks_differ && settings.clock_error >= kNoticedClockError;
  return must_tell && !is_told ? wrong("the clocks, of which one is far off") : LastFailure{};
}

// A member that only this client cannot reach still votes, and `holdfast status` must count it.
LastFailure LastCommands::ask_status_without_member() {
  if (choice_ != 1) return {};
  const NodeId first = any_of(calls_.host().listed());
  SimClient client = calls_.connect(first, Certificate::kReader);
  const Survey before = survey(client, calls_.timeout());
  const auto hidden = std::ranges::find_if(before.rows, [&](const Survey::Row& row) {
    return row.member.id != first && row.status &&
           row.status->role != protocol_client::MemberRole::kCoordinator;
  });
  if (hidden == before.rows.end()) return {};
  AddressBook& addresses = calls_.machine().addresses;
  addresses.cut_off(addresses.client_address(hidden->member.id));
  client.keep_only({});
  const std::string answer = survey(client, calls_.timeout()).health_summary.answer;
  addresses.cut_off(std::nullopt);
  if (answer.find("this client cannot talk to") != std::string::npos) return {};
  return wrong_report("`holdfast status` is wrong about a member that only it cannot reach: " +
                      answer);
}

// Checks the log's beginning, size and oldest timestamp in `holdfast retention show` against a
// backup, whose entries are verified separately.
LastFailure LastCommands::compare_retention() {
  const std::optional<Backup> backup = operator_.back_up();
  if (!backup) return failed_command();
  if (!backup->range.retention) return {"a backup lacks the limits and holds"};
  const auto report = operator_.show_retention(calls_.any_machine());
  if (!report) return failed_command();
  std::uint64_t bytes = 0;
  std::uint64_t oldest_ms = 0;
  for (const protocol_client::ReadEntry& entry : backup->entries) {
    if (entry.time_ms != 0) bytes += entry.bytes->size();
    if (oldest_ms == 0) oldest_ms = entry.time_ms;
  }
  if (report->begin == backup->range.begin && report->bytes == bytes &&
      report->oldest_ms == oldest_ms) {
    return {};
  }
  return wrong_report("`holdfast retention show` reports " + std::to_string(report->bytes) +
                      " bytes since the time " + std::to_string(report->oldest_ms) +
                      ", but the log has " + std::to_string(bytes) + " since " +
                      std::to_string(oldest_ms));
}

// A hold is a reader's claim that keeps positions from being truncated.  Once the clients'
// permissions are stored in the log, only the hold's owner and administrators may change it.
LastFailure LastCommands::contest_hold() {
  if (choice_ != 3) return {};
  using enum Certificate;
  const Position end = calls_.host().judges.facts().chosen().frontier();
  if (!operator_.revoke_in_log() || !operator_.hold("audit", end, kOperator) ||
      !operator_.hold("own", end, kReader) ||
      !operator_.hold("own", std::nullopt, calls_.below(2) == 0 ? kReader : kOperator))
    return failed_command();
  const auto moved = calls_.below(2) == 0 ? std::optional(end.next()) : std::nullopt;
  if (operator_.hold("audit", moved, kReader))
    calls_.object(properties::kAccess, "a reader changes the hold of another client");
  return {};
}

// Revokes a client's certificate, and then admits it again.  A machine that has caught up since the
// revocation must refuse that client, even for a request that needs no role, and even on a
// connection that was open before.
LastFailure LastCommands::revoke_visitor() {
  if (choice_ != 6) return {};
  const NodeId at = any_of(current_machines());
  const auto address = calls_.machine().addresses.client_address(at);
  SimClient visitor = calls_.connect(at, Certificate::kVisitor);
  SimClient reader = calls_.connect(at, Certificate::kReader);
  maybe(visitor.status(address, calls_.timeout()).has_value());
  for (const bool is_revoked : {true, false}) {
    if (!operator_.set_revoked(Certificate::kVisitor, is_revoked)) return failed_command();
    if (!reader.catchup(address, calls_.timeout())) return {"a catch-up fails at " + node_text(at)};
    const auto status = visitor.status(address, calls_.timeout());
    if (is_revoked && status)
      calls_.object(properties::kAccess, node_text(at) + " answers a revoked certificate");
    if (!is_revoked && !status)
      return {"a certificate that is admitted again gets " + error_text(status.error())};
  }
  return {};
}

LastFailure LastCommands::find_reader() {
  const sim::NodeSet listeners = current_machines() - calls_.host().listed();
  if (choice_ != 7 && (choice_ != 5 || listeners.empty())) return {};
  const NodeId at = any_of(listeners.empty() ? current_machines() : listeners);
  const auto address = calls_.machine().addresses.client_address(at);
  const Position from = calls_.host().judges.facts().chosen().frontier();
  SimClient reader = calls_.connect(at, Certificate::kReader);
  SimClient other = calls_.connect(at, Certificate::kOperator);
  if (!reader.catchup(address, calls_.timeout()) ||
      !reader.read(address, {.from = from}, calls_.timeout()))
    return {"a read fails at " + node_text(at)};
  using Detail = protocol_client::ListenersRequest::Detail;
  const auto branch = other.inspect(address, Detail::kReaders, calls_.timeout());
  if (!branch) return {"`holdfast status --readers` fails with " + error_text(branch.error())};
  if (std::ranges::count(branch->readers, from, &protocol_client::ConnectedReader::from) != 0)
    return {};
  return wrong_report("`holdfast status --readers` lacks a reader of " + node_text(at));
}

// Checks that the log refuses a hold only when it has as many holds as its limit allows, and that
// it then refuses at once.
LastFailure LastCommands::fill_holds() {
  const std::uint64_t limit = LoweredLimits::of(Limit::kHolds);
  if (choice_ != 5 || limit == 0) return {};
  const Position end = calls_.host().judges.facts().chosen().frontier();
  std::uint64_t added = 0;
  while (added <= limit && operator_.hold("filler" + std::to_string(added), end))
    ++added;
  const auto report = operator_.show_retention(calls_.any_machine());
  if (!report) return failed_command();
  if (report->retention.holds.size() == limit) return {};
  return {"the log takes " + std::to_string(report->retention.holds.size()) +
              " holds, but its limit is " + std::to_string(limit),
          &properties::kSettings};
}

LastFailure LastCommands::release_holds() {
  calls_.allow_retention(calls_.host().judges.facts().chosen().frontier());
  if (!operator_.set_age(0)) return failed_command();
  const auto report = operator_.show_retention(calls_.any_machine());
  if (!report) return failed_command();
  for (const Retention::Hold& hold : report->retention.holds)
    if (!operator_.hold(hold.name, std::nullopt, Certificate::kOperator)) return failed_command();
  return {};
}

LastFailure LastCommands::limit_size() {
  const ClusterOptions& options = calls_.host().options;
  if (options.entry_bytes_max < kLargeEntryBytes) return {};
  // This call lets the check of entries' times accept any truncation.  Otherwise it would take the
  // truncation by size, which follows, for a wrong truncation by an earlier age limit.
  if (auto* const times = calls_.host().judges.times()) times->asked_to_truncate(Position::max());
  // Each stream has half as many entries as the member's limit on requests in progress.  With the
  // limits of production that would be gigabytes.
  const auto count = static_cast<std::uint32_t>(
      std::min(static_cast<std::uint64_t>(options.clients.requests_max / 2),
               kMebibyte / 2 / options.entry_bytes_max + 1));
  while (appended_bytes_ < kMebibyte + kMebibyte / 16) {
    calls_.allow_retention(calls_.acknowledged());
    if (!rpc_.stream(any_of(calls_.host().listed()), count, options.entry_bytes_max))
      return {"gRPC AppendStream fails"};
    appended_bytes_ += count * options.entry_bytes_max;
  }
  if (!operator_.set_size(1)) return failed_command();
  return await_truncation(kMebibyte - options.entry_bytes_max, kMebibyte + kMebibyte / 64);
}

// Pauses a backup, and meanwhile sets an age limit that expires all entries of the log.  The backup
// must still succeed.
LastFailure LastCommands::back_up_slowly() {
  if (choice_ != 0 || calls_.host().options.clients.wrong_clocks != 0) return {};
  if (!operator_.set_age(0)) return failed_command();
  if (LastFailure failure = write_natively(); !failure.text.empty()) return failure;
  calls_.allow_retention(calls_.host().judges.facts().chosen().frontier());
  bool has_limit = false;
  const auto stall = [&] {
    has_limit = operator_.set_age(1);
    let_retention_work(calls_.timeout() * 3);
  };
  if (operator_.back_up({.stall = stall, .loses_member = false}) && has_limit) return {};
  return {operator_.last_failure(), &properties::kBackups};
}

LastFailure LastCommands::back_up_without_member() {
  if (choice_ != 5 || calls_.host().listed().size() == 1) return {};
  if (operator_.back_up({.stall = {}, .loses_member = true})) return {};
  return {operator_.last_failure(), &properties::kBackups};
}

// Runs with wrong clocks are skipped: an entry with a time in the future stays until that time, and
// retention waits while clocks differ.
LastFailure LastCommands::limit_age() {
  if (calls_.host().options.clients.wrong_clocks != 0) return {};
  calls_.allow_retention(calls_.host().judges.facts().chosen().frontier());
  return operator_.set_age(1) ? await_truncation(0, 0) : failed_command();
}

LastFailure LastCommands::renumber_all() {
  if (choice_ != 1) return {};
  // Retention's age limit is switched off, because it would truncate a late append while the
  // members move to new addresses.
  if (!has_renumbered_ && !operator_.set_age(0)) return failed_command();
  if (!has_renumbered_ && !operator_.renumber_all()) return {};
  has_renumbered_ = true;
  if (!operator_.move_all(calls_.host().listed())) return failed_command();
  return write_natively();
}

LastFailure LastCommands::exchange_addresses() {
  AddressBook& addresses = calls_.machine().addresses;
  const sim::NodeSet members = calls_.host().listed();
  if (choice_ != 4 || addresses.has_renumbered() || members.size() == 1) return {};
  if (exchanged_.empty()) {
    if (!operator_.set_age(0)) return failed_command();
    const NodeId one = any_of(members);
    const NodeId other = any_of(members - sim::NodeSet::of(one));
    exchanged_ = sim::NodeSet::of(one) | sim::NodeSet::of(other);
    addresses.exchange(one, other);
    calls_.host().restart_all();
    calls_.machine().scheduler.sleep_for(calls_.timeout());
  }
  return operator_.move_all(exchanged_) ? write_natively() : failed_command();
}

// This client waits less than a round trip, so every member answers late, as if it were short of
// processor time.  Each handshake still costs the member work, so the client must back off.
LastFailure LastCommands::call_late_members() {
  if (choice_ != 2) return {};
  constexpr Duration kPause = Duration::microseconds(10);
  constexpr std::int64_t kPauses = 320;
  // The upper limit of the client's pauses doubles five times, to 32 times kPause.  A pause lasts
  // at least half of its limit, so from then on at least 16 times kPause.  The first failure causes
  // no pause.
  constexpr std::int64_t kHandshakesMax = 2 + 5 + kPauses / 16;
  protocol_client::ClientOptions options = calls_.options_for(any_of(calls_.host().listed()));
  options.pause = options.connect_deadline = options.silence = kPause;
  std::int64_t handshakes = 0;
  protocol_client::ClusterClient client(
      std::move(options), std::make_unique<CountingDialer>(calls_.machine(), handshakes));
  if (client.show_retention(kPause * kPauses) || handshakes <= kHandshakesMax) return {};
  return {"a client whose members answer late begins " + std::to_string(handshakes) +
              " handshakes in the time of " + std::to_string(kPauses) + " of its shortest pauses",
          &properties::kBounded};
}

// Sleeps for `time`, so that retention can truncate the log.  After each part of that time, the
// invariant checks are told that all chosen entries may go, because earlier appends may still
// arrive.
void LastCommands::let_retention_work(Duration time) {
  constexpr int kParts = 4;
  for (int part = 0; part < kParts; ++part) {
    calls_.machine().scheduler.sleep_for(time / kParts);
    calls_.allow_retention(calls_.host().judges.facts().chosen().frontier());
  }
}

LastFailure LastCommands::await_truncation(std::uint64_t bytes_min, std::uint64_t bytes_max) {
  let_retention_work(calls_.timeout());
  const auto report = operator_.show_retention(calls_.any_machine());
  if (!report) return failed_command();
  if (report->bytes >= bytes_min && report->bytes <= bytes_max) return {};
  return wrong_report("retention leaves " + std::to_string(report->bytes) +
                      " bytes, but its limits ask for " + std::to_string(bytes_min) + " to " +
                      std::to_string(bytes_max));
}

}  // namespace holdfast::scenarios
