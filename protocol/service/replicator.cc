#include "protocol/service/replicator.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <initializer_list>
#include <utility>

#include "protocol/env/at_scope_end.h"

#include "protocol/service/command_intake.h"
#include "protocol/service/log_applier.h"
#include "protocol/service/state_dumps.h"

namespace holdfast::protocol_service {
namespace {

std::string trouble_with_skips(const ServiceSetup& setup,
                               const AnswerComparison& comparison,
                               const LogSnapshot& latest) {
  if (comparison.standing() == ServiceReport::Standing::kSkipped) {
    return "its service has skipped the command at position " +
           std::to_string(comparison.skipped()->value) +
           ", and is suspended until the next snapshot";
  }
  const auto is_gone = [&](const CommandSkip& skip) {
    return skip.position < latest.vote.at && setup.reader().beginning() >= latest.mark;
  };
  if (setup.settings.skips.empty() || !std::ranges::all_of(setup.settings.skips, is_gone))
    return "";
  return "it no longer needs the flag --skip, which only refuses further copies of that command";
}

std::string trouble_with_plain_entries(const ServiceSetup& setup,
                                       const LogCursor& cursor,
                                       const LogSnapshot& latest) {
  const auto plain = cursor.plain_entries();
  if (!plain || plain->first >= latest.mark || !setup.coordinates()) return "";
  return "its service does not truncate the log, which has plain entries at positions " +
         std::to_string(plain->first.value) + " to " + std::to_string(plain->last.value) +
         ": if nobody needs them, run `holdfast truncate --to " +
         std::to_string(std::min(plain->last.next(), latest.mark).value) + "`";
}

}  // namespace

std::string CommandSkip::text() const {
  std::array<char, 16> digits{};
  char* const end = std::to_chars(digits.begin(), digits.end(), hash, 16).ptr;
  return std::to_string(position.value) + ":" + std::string(digits.begin(), end);
}

std::optional<CommandSkip> CommandSkip::parse(std::string_view text) {
  CommandSkip skip;
  const auto first = std::from_chars(text.begin(), text.end(), skip.position.value);
  if (first.ec != std::errc() || first.ptr == text.end() || *first.ptr != ':') return std::nullopt;
  const auto second = std::from_chars(first.ptr + 1, text.end(), skip.hash, 16);
  return second.ec == std::errc() && second.ptr == text.end() ? std::optional(skip) : std::nullopt;
}

// Each part uses only parts above it.  No part owns a fiber: the Host unwinds all fibers before it
// destroys the Replicator.
struct Replicator::Parts {
  Parts(Host& host, ServiceType type, const ReplicatorSettings& settings, OwnFiles* queue)
      : setup{.host = host,
              .settings = settings,
              .info = type.info,
              .has_info = type.has_info,
              .has_tick = type.has_tick,
              .has_report = type.has_report,
              .has_dump = type.has_dump},
        worker(setup, cursor, identity, std::move(type), queue) {}

  ServiceSetup setup;
  LogCursor cursor{setup};
  ServiceIdentity identity{setup};
  WatchedWorker worker;
  MetricsReporter reporter{setup, worker};
  CommandResults results;
  AnswerComparison comparison{setup, identity, results};
  SnapshotPause pause{setup};
  LogSnapshots snapshots{setup, identity, comparison, pause};
  ChangeFeed feed{setup};
  SnapshotSearch search{setup, {cursor, identity, worker, comparison, snapshots, feed}};
  ServiceReports reports;
  ServiceLead lead{setup, cursor, search};
  IdentityWriter identity_writer{setup,
                                 {cursor, identity, comparison, snapshots, search, reports, lead}};
  OutageWatch outages{setup, {cursor, identity, worker, comparison, reports, lead}};
  ReportExchange exchange{setup, {cursor, identity, comparison, snapshots, reports, lead, outages}};
  SnapshotWriter writer{
      setup,
      {cursor, identity, worker, comparison, pause, snapshots, reports, lead, exchange, feed}};
  LogApplier applier{
      setup,
      {cursor, identity, worker, results, comparison, snapshots, search, exchange, writer, feed}};
  CommandIntake intake{
      setup,
      {cursor, identity, worker, results, comparison, snapshots, lead, identity_writer, outages}};
  QueryRunner queries{setup, {cursor, worker, comparison, snapshots}};
  StateDumps dumps{setup, queries};
};

Replicator::Replicator(Host& host,
                       ServiceType type,
                       const ReplicatorSettings& settings,
                       OwnFiles* queue)
    : parts_(std::make_unique<Parts>(host, std::move(type), settings, queue)) {}

Replicator::~Replicator() = default;

void Replicator::surround(Surroundings surroundings) {
  parts_->setup.surroundings = std::move(surroundings);
}

void Replicator::run() {
  const ServiceSetup& setup = parts_->setup;
  parts_->worker.run(ServiceCall::kConstructor,
                     [](ServiceWorkspace& workspace) { return workspace.state.reset(); });
  if (setup.settings.is_automatic) {
    setup.host.scheduler().spawn([this] { parts_->exchange.run(); });
    if (setup.has_report) setup.host.scheduler().spawn([this] { parts_->reporter.run(); });
  }
  parts_->applier.run();
}

void Replicator::lead() {
  Parts& parts = *parts_;
  parts.lead.take_over();
  if (!parts.setup.settings.is_automatic) return;
  Scheduler& scheduler = parts.setup.host.scheduler();
  // The periodic calls of the service's tick() have their own fiber, so that they go on while a
  // large snapshot is appended.
  Fiber ticking = scheduler.spawn([&parts, &scheduler] {
    while (parts.setup.has_tick) {
      scheduler.sleep_for(
          std::max(parts.setup.settings.options.tick_interval, Duration::milliseconds(1)));
      parts.intake.tick();
    }
  });
  Fiber checking = scheduler.spawn([&parts, &scheduler] {
    for (;; scheduler.sleep_for(parts.setup.settings.check_interval)) {
      if (parts.comparison.is_suspended()) continue;
      parts.identity_writer.append_first();
      parts.outages.note_working();
      parts.cursor.advanced().notify_all();
      parts.outages.append_resume();
      parts.exchange.append_check();
    }
  });
  const AtScopeEnd stop_both([&] {
    ticking.cancel();
    checking.cancel();
    parts.lead.step_down();
  });
  parts.writer.run();
}

Replicator::Submitted Replicator::submit(Log::Writer& writer,
                                         const ServiceRecord& command,
                                         EntryTime time,
                                         Instant deadline) {
  return parts_->intake.submit(writer, command, time, deadline);
}

tl::expected<Answered, Failed> Replicator::query(const QueryRequest& request, Instant deadline) {
  const auto answer = [question = request.question](const ServiceState& state) {
    return state.query(question);
  };
  return parts_->queries.query({ServiceCall::kQuery, answer}, request.consistency, deadline);
}

tl::expected<EventPage, Failed> Replicator::dump(const DumpRequest& request, Instant deadline) {
  if (auto refusal = parts_->comparison.refusal()) return tl::unexpected(std::move(*refusal));
  return parts_->dumps.page(request, deadline);
}

tl::expected<EventPage, Failed> Replicator::changes(Position from) const {
  HOLDFAST_REQUIRE(!parts_->comparison.is_suspended() && !parts_->cursor.is_searching());
  return parts_->feed.read(from);
}

bool Replicator::keeps_events_from(Position from) const {
  return parts_->feed.keeps(from);
}

std::uint64_t Replicator::feed_bytes() const {
  return parts_->feed.bytes();
}

QueryRound Replicator::ask_round(std::vector<RoundQuestion> questions) {
  return parts_->queries.ask_round(std::move(questions));
}

std::optional<Failed> Replicator::refusal_of_waiting() const {
  if (parts_->comparison.is_suspended() || status().is_ready) return parts_->comparison.refusal();
  return Failed{.kind = ErrorKind::kNotReady,
                .text = "the service on this machine is not ready; go on at another machine"};
}

std::optional<Failed> Replicator::administer(const ServiceRequest& request, Instant deadline) {
  if (request.purpose == ServiceRequest::Purpose::kRaiseVersion)
    return parts_->identity_writer.raise_version(request.version, deadline);
  return parts_->writer.administer(request, deadline, [this] { return trouble(); });
}

void Replicator::take_report(NodeId member, std::string_view bytes) {
  parts_->exchange.take(member, bytes);
}

bool Replicator::wants_caller() const {
  return parts_->setup.info.wants_caller;
}

const ServiceMetrics& Replicator::metrics() const {
  return parts_->reporter.metrics();
}

bool Replicator::compact() {
  return !parts_->comparison.is_suspended() && !parts_->snapshots.awaits_identity() &&
         parts_->writer.write() && parts_->writer.truncate();
}

bool Replicator::tick() {
  return parts_->intake.tick();
}

Position Replicator::needs_from() const {
  return parts_->snapshots.needs_from();
}

bool Replicator::is_overloaded() const {
  const Log::Reader reader = parts_->setup.reader();
  return reader.gaps().count(parts_->cursor.applied(), reader.first_missing()) >
         parts_->setup.settings.backlog_max;
}

ServiceStatus Replicator::status() const {
  const Parts& parts = *parts_;
  const LogCursor& cursor = parts.cursor;
  const AnswerComparison& comparison = parts.comparison;
  const bool is_stuck =
      parts.worker.has_slow_call() || cursor.age_of_batch() > parts.setup.settings.stuck_after;
  return {.next = cursor.applied(),
          .is_ready = !cursor.is_searching() && !is_stuck &&
                      cursor.applied() > cursor.ready_after() && !comparison.is_suspended() &&
                      !parts.snapshots.awaits_identity(),
          .snapshot = parts.snapshots.latest().mark,
          .snapshot_bytes = parts.snapshots.latest().sum.size,
          .sessions = parts.worker.sessions(),
          .name = std::string(parts.setup.info.name),
          .oldest = parts.setup.info.oldest,
          .newest = parts.setup.info.newest,
          .version = parts.identity.context().version,
          .compares = true,
          .differs = comparison.differs() || comparison.is_split() ||
                     (parts.pause.lacks_votes() && !comparison.skipped()),
          .is_suspended = comparison.is_suspended()};
}

void Replicator::watch() {
  parts_->cursor.watch();
  parts_->dumps.watch();
  const ServiceCallPtr slow = parts_->worker.watch();
  if (slow == nullptr) return;
  if (slow->name() == ServiceCall::kReport) parts_->reporter.turn_off("report() took too long");
  parts_->worker.say_slow(slow);
}

bool Replicator::is_unfit() const {
  const Parts& parts = *parts_;
  if (parts.comparison.is_suspended() && !parts.writer.is_accepted()) return true;
  const bool coordinates = parts.setup.coordinates();
  // A slow command delays all members at about the same time.  Members that do not coordinate
  // report themselves as stuck after half of `stuck_after`, so that a stuck coordinator does not
  // hand its role to one of them.
  const Duration stuck_after = parts.setup.settings.stuck_after;
  const Duration limit = coordinates ? stuck_after : stuck_after / 2;
  if (parts.cursor.age_of_start() > limit) return true;
  if (parts.worker.age_of_call() <= limit) return false;
  // A coordinator keeps its role during a slow save() or tick(), because the next coordinator would
  // make the same call.
  const std::string_view name = parts.worker.name_of_call();
  return !coordinates || (name != ServiceCall::kSave && name != ServiceCall::kTick);
}

void Replicator::on_crash(const std::string& signal) {
  const ServiceCallPtr crashed = parts_->worker.oldest_call();
  parts_->queries.note_crash(crashed);
  if (crashed != nullptr && crashed->name() == ServiceCall::kReport)
    parts_->reporter.turn_off("report() crashed with " + signal);
  parts_->worker.say_crashed(crashed, signal);
}

std::string Replicator::trouble() const {
  const Parts& parts = *parts_;
  const LogSnapshot& latest = parts.snapshots.latest();
  std::string all;
  for (const std::string& one : {parts.comparison.trouble(),
                                 trouble_with_skips(parts.setup, parts.comparison, latest),
                                 parts.identity_writer.trouble(),
                                 parts.worker.trouble(),
                                 parts.pause.trouble(),
                                 trouble_with_plain_entries(parts.setup, parts.cursor, latest),
                                 parts.reporter.trouble()})
    all += (all.empty() || one.empty() ? "" : "; ") + one;
  return all;
}

std::string Replicator::digest() const {
  const Parts& parts = *parts_;
  std::string out;
  const auto add = [&](std::initializer_list<std::uint64_t> numbers) {
    for (const std::uint64_t number : numbers)
      put_varint(number, out);
  };
  add({parts.cursor.applied().value,
       parts.cursor.ready_after().value,
       parts.cursor.unread().value,
       parts.comparison.answers().history(),
       parts.snapshots.command_bytes()});
  add({parts.cursor.is_searching(),
       parts.search.searched().value,
       parts.lead.has_taken_over(),
       parts.writer.is_writing(),
       parts.writer.has_spooled()});
  for (const auto& one : {std::optional(parts.snapshots.latest()),
                          parts.snapshots.unfinished(),
                          parts.writer.saved_snapshot()}) {
    add({one.has_value()});
    if (one) add({one->mark.value, one->sum.checksum, one->vote.history, one->command_bytes});
  }
  if (const auto plain = parts.cursor.plain_entries()) add({plain->first.value, plain->last.value});
  return out + parts.results.digest();
}

void Replicator::check_state(Activity activity) const {
  const Parts& parts = *parts_;
  parts.cursor.check_state();
  parts.worker.check_state();
  parts.reporter.check_state();
  parts.comparison.check_state();
  parts.snapshots.check_state();
  parts.feed.check_state();
  parts.search.check_state();
  parts.writer.check_state();
  parts.intake.check_state(activity);
  parts.dumps.check_state(activity);
}

const ServiceWorker& Replicator::worker() const {
  return parts_->worker.inner();
}

}  // namespace holdfast::protocol_service
