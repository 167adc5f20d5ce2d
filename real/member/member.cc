#include "real/member/member.h"

#include <algorithm>
#include <string>
#include <utility>

#include <arpa/inet.h>
#include <time.h>

#include "protocol/model/events.h"
#include "protocol/server/follow_members.h"

#include "real/config/descriptors.h"
#include "real/config/no_thread.h"
#include "real/disk/machine_files.h"
#include "real/member/event_text.h"
#include "real/member/file_look.h"
#include "real/member/founders_inquiry.h"
#include "real/member/frame_kind.h"
#include "real/member/noted_damage.h"
#include "real/member/overflow_line.h"
#include "real/member/repair_log.h"
#include "real/member/service_mark.h"
#include "real/ports/connection.h"
#include "real/wire/monotonic.h"
#include "real/wire/tls_care.h"
#include "storage/repair/repairing_store.h"

namespace holdfast::real {
namespace {

// When its storage fails, the member writes this many of its latest trace events to its text log.
// The file `flight` in the data directory keeps more of them.
constexpr std::size_t kLastEvents = 20;

// A member that runs a replicated service limits the bytes that wait for its disk, and for each
// other member, to these sizes.  A large snapshot of the service would fill both queues, and a
// write needs several times the memory of its entries.  The limits keep the total memory below 300
// MB.
constexpr std::size_t kServiceUnwrittenBytes = 16 << 20;
constexpr std::size_t kServiceQueueBytes = 64 << 20;

NodeOptions node_options(const Config& config, const MemberExtras& extras) {
  NodeOptions options = config.member_options();
  if (extras.runs_service) options.unwritten_bytes_max = kServiceUnwrittenBytes;
  return options;
}

// Returns true for a loopback address and for "localhost".  Other names are not looked up, because
// a name that resolves to loopback now could resolve to another address later.
bool is_loopback_host(const std::string& host) {
  in_addr v4{};
  in6_addr v6{};
  if (::inet_pton(AF_INET, host.c_str(), &v4) == 1) return ntohl(v4.s_addr) >> 24 == IN_LOOPBACKNET;
  if (::inet_pton(AF_INET6, host.c_str(), &v6) == 1) return IN6_IS_ADDR_LOOPBACK(&v6);
  return host == "localhost";
}

// Returns an error text if the member would listen beyond loopback without TLS, and the
// configuration does not accept that.  Otherwise returns "".  Requires: the configuration has no
// certificates.
std::string why_open_to_strangers(const Config& config) {
  if (!config.self || config.accepts_clear_text) return "";
  const Config::Member at = config.self->listens();
  for (const std::optional<Address>& address : {std::optional(at.address),
                                                std::optional(at.client_address),
                                                at.http_address,
                                                at.grpc_address}) {
    if (!address || is_loopback_host(address->host)) continue;
    return config.file + ": has no [tls], and " + address->text() +
           " is not a loopback address, so anyone could use this machine; turn TLS on "
           "(docs/operate/access.md), or accept clear text with `mode = \"off\"` under [tls]";
  }
  return "";
}

}  // namespace

Certificates::Source certificate_source(const Config& config) {
  HOLDFAST_REQUIRE(config.tls.has_value());
  // A member that starts again within its process must not go back to the texts of its first start.
  TlsPems pems = config.tls->pems.current().value_or(config.tls->pems);
  if (config.self) return {std::move(pems), Certificates::WithRoles::kYes};
  pems.client_authority = {};
  return {std::move(pems)};
}

tl::expected<Security, std::string> load_security(const Config& config) {
  if (!config.tls) {
    if (std::string why = why_open_to_strangers(config); !why.empty())
      return tl::unexpected(std::move(why));
    return Security{};
  }
  const auto certificates = Certificates::read(certificate_source(config));
  if (!certificates) return tl::unexpected(certificates.error());
  auto members = Tls::make(*certificates, Tls::Others::kMembers, config.tls->mode);
  if (!members) return tl::unexpected(members.error());
  auto clients = Tls::make(*certificates, Tls::Others::kMembersAndClients, config.tls->mode);
  if (!clients) return tl::unexpected(clients.error());
  return Security{std::move(*members), std::move(*clients)};
}

void say_warnings(const Config& config, Journal& journal) {
  for (const ConfigError& warning : config.warnings)
    journal.say(Level::kWarning, "configuration_warning", {{"why", warning.to_text()}});
}

void say_warnings(const Certificates& certificates, Journal& journal) {
  const std::int64_t now = ::time(nullptr);
  for (std::string& warning : certificates.warnings(now)) {
    journal.say(certificates.end().at < now ? Level::kError : Level::kWarning,
                "certificate_expires",
                {{"why", std::move(warning)}});
  }
}

tl::expected<std::unique_ptr<Member>, ExitCode> Member::open(const Config& config,
                                                             Journal& journal,
                                                             const MemberExtras& extras) {
  auto security = load_security(config);
  if (!security) {
    journal.say(Level::kError,
                "cannot_use_certificates",
                {{"why", security.error()},
                 {"next", "fix that file, or the [tls] section of the configuration"}});
    return tl::unexpected(ExitCode::kUsage);
  }
  say_warnings(config, journal);
  if (security->members != nullptr) {
    const CertificatesPtr certificates = security->members->certificates();
    const Certificates::Expiry expiry = certificates->expiry(::time(nullptr));
    journal.say(Level::kInfo,
                "certificates_in_use",
                {{"valid_until", date_text(expiry.at)}, {"file", expiry.file}});
    say_warnings(*certificates, journal);
  }
  const Config own = with_given_id(config);
  const auto is_allowed =
      extras.runs_service ? StoreResult<void>() : check_no_service(own.self->data_directory);
  auto directory = is_allowed.and_then([&] { return DataDirectory::take(own); });
  if (!directory) {
    journal.say(
        Level::kError,
        "cannot_use_directory",
        {{"why", directory.error().text}, {"next", std::string(advice_for(directory.error()))}});
    return tl::unexpected(exit_code_of(directory.error().kind));
  }
  std::unique_ptr<Recording> recording;
  if (!extras.recording_file.empty()) {
    auto made = Recording::create(extras.recording_file, extras.build, own, journal);
    if (!made) {
      journal.say(Level::kError, "cannot_record", {{"why", made.error()}});
      return tl::unexpected(ExitCode::kUsage);
    }
    recording = std::move(*made);
  }
  Resources resources{.security = std::move(*security),
                      .directory = std::move(*directory),
                      .recording = std::move(recording)};
  try {
    start_background_thread();
    return std::unique_ptr<Member>(new Member(own, journal, std::move(resources), extras));
  } catch (const std::system_error& error) {
    return tl::unexpected(say_no_thread(error, journal));
  }
}

Member::Member(const Config& config,
               Journal& journal,
               Resources resources,
               const MemberExtras& extras)
    : config_(config),
      journal_(journal),
      runs_service_(extras.runs_service),
      security_(std::move(resources.security)),
      directory_(std::move(resources.directory)),
      flight_(directory_.path()),
      recording_(std::move(resources.recording)),
      machine_(loop_, journal_, machine_options(extras.clock_rate)),
      store_(make_store(directory_, config_)),
      node_(node_options(config, extras), ports(), store(), node_callbacks()),
      repair_log_(std::make_unique<RepairLog>(loop_, journal_, log_store_of(*store_))) {
  node_.log().take_time_from(wall_clock_ms);
}

Member::~Member() {
  end();
}

Ports Member::ports() {
  return recording_ == nullptr ? machine_.ports() : recording_->wrap(machine_.ports());
}

std::shared_ptr<ReplicaStore> Member::store() {
  return recording_ == nullptr ? store_ : recording_->wrap(store_);
}

Node::Callbacks Member::node_callbacks() {
  return {.ready = [this] { on_ready(); },
          .stopped = [this](const StoreError& error) { failure_ = error; },
          .elected =
              [this](std::uint64_t) {
                if (callbacks_.elected) callbacks_.elected();
              },
          .lost =
              [this](std::uint64_t, Failure) {
                if (callbacks_.lost) callbacks_.lost();
              },
          .members = [this] { on_members(); },
          .invited = [this](NodeId id) { on_invited(id); },
          .opened = [this] { on_opened(); }};
}

TraceHead Member::trace_head() const {
  return {.cluster = config_.cluster,
          .log = config_.log,
          .member = config_.self->id,
          .started = static_cast<std::uint64_t>(::time(nullptr))};
}

tl::expected<void, std::string> Member::trace_to(const std::string& file) {
  auto made = TraceFile::create(file, trace_head());
  if (!made) return tl::unexpected(made.error());
  trace_ = std::move(*made);
  return {};
}

MachineOptions Member::machine_options(ClockRate clock_rate) {
  MachineOptions options;
  options.clock_rate = clock_rate;
  options.network.hello = {
      // At first, only peers with the newest wire version are accepted.  follow_members() lowers
      // this minimum once the store is open and shows that older peers are safe.
      .version_min = kWireVersion,
      .cluster = config_.cluster,
      .log = config_.log,
      .config = config_.node.membership.digest(),
      .sender = config_.self->id,
      .program = runs_service_ ? protocol_link::Program::kService : protocol_link::Program::kPlain};
  for (const Config::Member& member : config_.members)
    options.network.members.push_back({member.id, member.address});
  if (config_.node.newcomer) {
    options.network.is_newcomer = true;
    std::erase_if(options.network.members,
                  [&](const MemberAddress& member) { return member.id == config_.self->id; });
    options.network.members.push_back({config_.self->id, config_.self->reached.address});
  }
  options.network.limits.queue_bytes_max =
      runs_service_ ? kServiceQueueBytes : config_.member_queue_bytes_max();
  options.network.listen = config_.self->listen.address;
  options.network.tls = security_.members;
  options.network.kind_of = frame_kind;
  options.network.strangers_max = connection_limits_for(descriptor_limit()).strangers;
  options.trace_events = kLastEvents;
  options.watch_jobs = [this](Lane lane, Duration waited, Duration ran) {
    if (callbacks_.watch_jobs) callbacks_.watch_jobs(lane, waited, ran);
  };
  options.watch = [this](const TracedEvent& event) { on_event(event); };
  return options;
}

void Member::on_event(const TracedEvent& event) {
  flight_.record(event);
  if (trace_ != nullptr && !trace_->record(event)) {
    // Tracing ends for good, because the invariant checks that read the trace would draw wrong
    // conclusions if events were missing in the middle.
    trace_ = nullptr;
    journal_.say(
        Level::kError, "trace_ended", {{"why", "no space left on the disk for more events"}});
  }
  if (callbacks_.watch) callbacks_.watch(event);
  if (event.kind == EventKind::kOlderCopy) {
    Journal::Fields fields = event_fields(event);
    fields.push_back(
        {"next",
         "that member has seen a newer state of this member than its directory holds, as after a "
         "snapshot was restored; this member recovers as after a lost disk"});
    journal_.say(Level::kError, "older_copy", fields);
  } else if (is_for_operators(event.kind)) {
    journal_.say(Level::kInfo, event_name(event.kind), event_fields(event));
  }
}

tl::expected<void, ExitCode> Member::boot(Callbacks callbacks) {
  log_stack_overflows(config_.logging);
  callbacks_ = std::move(callbacks);
  if (config_.repairs_damage || config_.repairs_at_start)
    repair_log_->on_opening(damage_noted_in(directory_.path()));
  Process& process = recording_ == nullptr ? node_ : recording_->wrap(node_);
  if (const auto booted = machine_.boot(process); !booted) {
    journal_.say(Level::kError, "cannot_listen", {{"why", booted.error()}});
    return tl::unexpected(ExitCode::kAddress);
  }
  machine_.network().tell_time(wall_clock_ms);
  for (const ClusterConfig::Seed& seed : config_.seeds)
    machine_.network().add_seed(seed.address);
  try {
    flight_.begin(trace_head(), journal_);
  } catch (const std::system_error& error) {
    return tl::unexpected(say_no_thread(error, journal_));
  }
  return {};
}

void Member::run_until(const std::function<bool()>& done) {
  // run_until() may be called on another thread than boot(), and each thread needs a signal stack.
  log_stack_overflows(config_.logging);
  loop_.run_until([&] { return failed() || invited_ || done(); });
}

void Member::run_for(Duration time, const std::function<bool()>& done) {
  bool over = false;
  Timer timer(loop_, [&over] { over = true; });
  timer.set(loop_.now() + time);
  run_until([&] { return over || done(); });
}

ExitCode Member::end() {
  if (!std::exchange(ended_, true)) {
    inquiry_ = nullptr;
    machine_.halt();
    node_.scheduler().shut_down();
    if (const auto taken = take_other_founders(); !taken) failure_ = taken.error();
    close_store();
    if (failure_ && outcome() != ExitCode::kService && !needs_repair_) say_failure();
    flight_.end(static_cast<int>(outcome()));
  }
  return outcome();
}

void Member::close_store() {
  const bool is_ours = outcome() != ExitCode::kService;
  const auto identity = has_opened_ ? look_at_identity(*store_) : StoreResult<void>();
  std::optional<StoreError> cause = is_ours ? failure_ : std::nullopt;
  if (!cause && !identity) cause = identity.error();
  const bool is_damaged = log_store_of(*store_).close(cause);
  if (!failure_ || !is_ours) {
    if (is_damaged) {
      repair_log_->on_damage(damage_noted_in(directory_.path()).value_or(""),
                             "the member has saved what it had in memory; start it again");
    }
    return;
  }
  if (!has_opened_) repair_log_->on_failed_opening();
  if (!is_damaged) return;
  needs_repair_ = config_.repairs_damage;
  repair_log_->on_damage(failure_->text,
                         needs_repair_
                             ? "check the disk; the member starts again, and repairs its directory"
                             : "the member stops");
}

Member::Damage Member::damage() const {
  const std::optional<unsigned> percent = repair_log_->percent();
  return {.found_ms = repair_log_->found_ms(),
          .is_repairing = percent.has_value() || log_store_of(*store_).is_repairing(),
          .percent = percent};
}

ExitCode Member::outcome() const {
  if (!failure_) return ExitCode::kDone;
  return runs_service_ ? exit_code_with_service(*failure_) : exit_code_of(failure_->kind);
}

void Member::act(const std::function<void()>& body) {
  machine_.step([&] {
    if (recording_ == nullptr) return node_.act(body);
    recording_->other([&] { node_.act(body); });
  });
}

void Member::set_unfit(bool is_unfit) {
  machine_.step([&] {
    const auto tell = [&] { node_.set_unfit(is_unfit); };
    if (recording_ == nullptr) return tell();
    recording_->space(is_unfit, tell);
  });
}

void Member::on_opened() {
  has_opened_ = true;
  repair_log_->on_opened();
  if (const auto marked = directory_.mark(); !marked) failure_ = marked.error();
  file_look_ = std::make_unique<FileLook>(
      loop_, machine_.ports().disk, store_, [this](const StoreError& error) {
        if (!failure_) failure_ = error;
      });
  if (runs_service_) mark_as_service(directory_.path());
  for (std::string& why : dropped_writes(*store_)) {
    journal_.say(Level::kWarning,
                 "write_dropped",
                 {{"why", std::move(why)},
                  {"next", "nothing; that is normal after a crash or a full disk"}});
  }
  follow_members();
}

void Member::follow_members() {
  const MemberListPtr& list = node_.members().list();
  real::follow_members(node_, machine_.network());
  if (!list || security_.members == nullptr) return;
  std::set<std::string> revoked;
  for (const auto& [key, name] : list->access.revoked)
    revoked.insert(key);
  security_.members->set_revoked(revoked);
  security_.clients->set_revoked(std::move(revoked));
}

void Member::on_ready() {
  if (node_.members().list()) {
    on_members();
    look_at_addresses();
  }
  if (has_empty_directory(node_)) {
    const auto call = [this](const Address& to, const auto& limits, Connection::Events events) {
      return dial_any(loop_, to, limits, std::move(events), security_.members);
    };
    inquiry_ = std::make_unique<FoundersInquiry>(
        FoundersInquiry::Host{config_, node_, machine_.network(), loop_, journal_, call},
        std::bind_front(&Member::on_other_founders, this));
  }
  if (!failure_ && callbacks_.ready) callbacks_.ready();
}

// Warns if the configured address differs from the one in the member list, which is the address
// that the other members call.
void Member::look_at_addresses() {
  const ListedMember* const own = node_.members().list()->find(config_.self->id);
  const std::string address = config_.self->reached.address.text();
  if (own == nullptr || own->address.empty() || own->address == address) return;
  journal_.say(Level::kWarning,
               "address_differs",
               {{"configured", address},
                {"listed", own->address},
                {"next",
                 "if the others do not reach this member, run `holdfast member move --all` with "
                 "this file"}});
}

std::vector<MemberAddress> Member::listed() const {
  return listed_members(node_);
}

void Member::on_members() {
  const Members& members = node_.members();
  follow_members();
  if (!members.list()) return;
  // The member list also carries settings.  A new list with the same members is neither logged nor
  // passed to the callback.
  if (std::exchange(members_version_, members.list()->members_version()) ==
      members.list()->members_version())
    return;
  std::string ids;
  for (const NodeId id : members.now().members)
    ids += (ids.empty() ? "" : ",") + std::to_string(int{id.value});
  const bool is_open = !members.list()->goal.empty();
  journal_.say(Level::kInfo,
               "members",
               {{"version", std::to_string(members_version_)},
                {"members", ids},
                {"change", is_open ? "under way" : "none"}});
  if (callbacks_.members) callbacks_.members();
}

// Called when the cluster invites this machine to join as member `id`.  Until then, the machine has
// no id, or an id that now belongs to another member.
void Member::on_invited(NodeId id) {
  journal_.say(Level::kInfo, "joining", {{"member", std::to_string(int{id.value})}});
  if (const auto given = directory_.give_id(id); !given) failure_ = given.error();
  invited_ = id;
}

void Member::on_other_founders(const Membership& founders) {
  if (invited_) return;
  other_founders_ = founders;
  on_invited(config_.self->id);
}

// Replaces this machine's wrong guess of the founders (the log's initial members).  The store's
// metadata is cleared before the file `identity` gets the new founders, so that after a crash in
// between the machine asks the other members for them again.
StoreResult<void> Member::take_other_founders() {
  if (!other_founders_ || failure_ || !has_empty_directory(node_)) return {};
  WriteBatch forgetting;
  forgetting.metadata.emplace().confirmed_format = kFormat4;
  if (auto forgotten = store_->write(forgetting); !forgotten) return forgotten;
  return directory_.set_founders(*other_founders_);
}

void Member::say_failure() {
  using Kind = StoreError::Kind;
  const Kind kind = failure_->kind;
  const bool is_ours = kind != Kind::kForeign && kind != Kind::kLocked && kind != Kind::kConflict;
  if (is_ours) say_last_events();
  journal_.say(Level::kError,
               is_ours                   ? "storage_failed"
               : kind == Kind::kConflict ? "logs_differ"
                                         : "cannot_use_directory",
               {{"why", failure_->text}, {"next", std::string(advice_for(*failure_))}});
}

// Logs the events that led to the failure.
void Member::say_last_events() {
  const std::vector<TracedEvent> events = machine_.tracer().events();
  for (const TracedEvent& event : events) {
    Journal::Fields fields = event_fields(event);
    fields.insert(fields.begin(), {"what", std::string(event_name(event.kind))});
    // These lines have the level of the error that they explain, so that no log level hides them.
    journal_.say(Level::kError, "last_event", fields);
  }
}

}  // namespace holdfast::real
