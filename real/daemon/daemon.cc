#include "real/daemon/daemon.h"

#include <algorithm>
#include <initializer_list>
#include <memory>
#include <optional>
#include <utility>

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "protocol/link/refusal_log.h"
#include "protocol/server/follow_members.h"
#include "protocol/server/server.h"
#include "protocol/service/replicator.h"

#include "real/client/retry.h"
#include "real/config/changed_keys.h"
#include "real/config/descriptors.h"
#include "real/config/no_thread.h"
#include "real/daemon/certificate_keeper.h"
#include "real/daemon/directory_facts.h"
#include "real/daemon/http_pages.h"
#include "real/daemon/metrics.h"
#include "real/daemon/preflight.h"
#include "real/daemon/service_runner.h"
#include "real/daemon/status_poller.h"
#include "real/daemon/systemd.h"
#include "real/daemon/watchdog.h"
#include "real/disk/ballast.h"
#include "real/disk/disk_watch.h"
#include "real/endpoints/client_port.h"
#include "real/endpoints/service.h"
#include "real/member/first_start.h"
#include "real/member/member.h"
#include "real/member/stop_signals.h"
#include "real/record/flight_record.h"
#include "real/wire/descriptor.h"
#include "real/wire/monotonic.h"

namespace holdfast::real {
namespace {

// Blocks and unblocks the signals that an operator sends.  Threads that are created while the
// signals are blocked never receive them, so only the member's thread does.  They are blocked again
// at the end, because a second signal would otherwise kill the process, and the shutdown would look
// unclean.
class Signals {
 public:
  Signals() {
    ::sigemptyset(&set_);
    for (const int number : kNumbers)
      ::sigaddset(&set_, number);
  }

  // Waits for `time`, and returns false if SIGTERM or SIGINT arrives.  Requires: signals are
  // blocked.
  bool pause(Duration time) const {
    sigset_t ends;
    ::sigemptyset(&ends);
    ::sigaddset(&ends, SIGTERM);
    ::sigaddset(&ends, SIGINT);

    const struct timespec most {
      .tv_sec = time.ns() / 1'000'000'000, .tv_nsec = time.ns() % 1'000'000'000
    };

    return ::sigtimedwait(&ends, nullptr, &most) < 0;
  }

  void hold_back() const { ::pthread_sigmask(SIG_BLOCK, &set_, nullptr); }

  void take() const { ::pthread_sigmask(SIG_UNBLOCK, &set_, nullptr); }

  static constexpr std::initializer_list<int> kNumbers{SIGTERM, SIGINT, SIGHUP};

 private:
  sigset_t set_;
};

// Pauses after repeated crashes, so that a crash loop does not overload the machine.  Returns false
// if the operator stops the process meanwhile.
bool pause_in_crash_loop(const FlightRecord& flight, const Signals& signals, Journal& journal) {
  const Duration pause = pause_after(flight.crashes());
  if (pause == Duration()) return true;
  journal.say(Level::kError,
              "crash_loop",
              {{"crashes_in_a_row", std::to_string(flight.crashes())},
               {"pause", std::to_string(pause.ns() / 1'000'000'000) + "s"},
               {"next",
                "report this bug with the output of `holdfast-sim flight` for "
                "flight.crashed/first; the member starts after the pause"}});
  notify_systemd("STATUS=paused after repeated crashes\nEXTEND_TIMEOUT_USEC=90000000");
  return signals.pause(pause);
}

bool is_of_roles(const std::string& key) {
  return key.starts_with("roles.");
}

Callers callers_of(const Config& config) {
  if (!config.tls || config.tls->mode == TlsMode::kAllow) return Callers::kAnonymous;
  return config.tls->mode == TlsMode::kPrefer ? Callers::kMixed : Callers::kIdentified;
}

// Returns the changed keys that SIGHUP does not apply.  "tls" stands for turning TLS on or off.
std::vector<std::string> changes_for_restart(std::string_view before, std::string_view after) {
  std::vector<std::string> keys = changed_keys(before, after);
  std::erase_if(keys, is_reloaded);
  if (values_by_key(before).contains("tls.key") != values_by_key(after).contains("tls.key"))
    keys.emplace_back("tls");
  return keys;
}

// The same, with commas between them.
std::string keys_for_restart(const Config& running, const Config& changed) {
  std::string all;
  for (const std::string& key : changes_for_restart(running.text, changed.text))
    all += (all.empty() ? "" : ", ") + key;
  return all;
}

// A Daemon holds the ports, metrics and monitors of a member, from one start of it until it stops.
class Daemon final : public MemberPorts {
 public:
  // The arguments passed by reference must outlive the daemon.
  Daemon(const Config& config, DaemonOptions options, Journal& journal, Member& member)
      : config_(config),
        options_(std::move(options)),
        journal_(journal),
        member_(member),
        metrics_(config.cluster_name, config.self->id, options_.extras.build),
        certificates_(
            member.loop(), journal, member.security(), [this] { server_.update_fitness(); }),
        ballast_(config.self->data_directory + "/ballast", journal_),
        facts_(member.loop(), config),
        server_(member.node(), server_host(), server_settings()),
        client_port_(member.loop(),
                     journal_,
                     client_port_options(),
                     std::bind_front(&Server::handle, &server_)),
        surveyor_(config, member.security().members),
        pages_(config,
               {.status = [this] { return server_.dispatcher().status(); },
                .members = [this] { return server_.dispatcher().members(); },
                .branch = [this] { return server_.dispatcher().branch(); },
                .metrics = [this] { return metrics_.text(moment()); },
                .survey = [this] { return surveyor_.look(); }}),
        watchdog_(member.loop()) {
    client_port_.set_heritage(heritage_);
  }

  ~Daemon() override {
    client_port_.close();
    if (endpoint_ != nullptr) endpoint_->close();
    member_.end();
    if (options_.service != nullptr) options_.service->detach();
  }

  tl::expected<void, ExitCode> open() {
    auto opened = client_port_.open().and_then([this] { return open_http_port(); });
    try {
      if (opened) opened = open_endpoint();
    } catch (const std::system_error& error) {
      return tl::unexpected(say_no_thread(error, journal_));
    }
    if (!opened) {
      journal_.say(Level::kError, "cannot_listen", {{"why", opened.error()}});
      return tl::unexpected(ExitCode::kAddress);
    }
    // If the disk is nearly full, this call deletes the ballast, a file that reserves space.  It
    // comes before the store opens, because opening may need that space.
    server_.watch_disk();
    return {};
  }

  Server& server() { return server_; }

  // Runs a member that has this process to itself, from its start to its end.  The signals that an
  // operator sends, such as SIGTERM, are blocked before and after this call.
  ExitCode run_alone(const Signals& signals) {
    member_.node().scheduler().use_small_stacks();
    catch_signals();
    if (const auto opened = open(); !opened) return opened.error();
    Member::Callbacks all = callbacks();
    if (options_.service != nullptr)
      all = with_host(all, options_.service->attach(member_, server_, state_folder(config_)));
    if (const auto booted = member_.boot(all); !booted) return booted.error();
    member_.flight().catch_crashes();
    if (options_.service != nullptr) options_.service->catch_crashes();
    signals.take();
    run_until_stopped();
    signals.hold_back();
    return member_.end();
  }

  void use(StopSignals& signals) override { of_process_ = &signals; }

  void run() override {
    catch_signals();
    run_until_stopped();
  }

  bool end_for_restart(Config& config) override {
    config.repairs_at_start = false;
    config.heritage = heritage_;
    // This restart within the process does not load the file again.  So the text that SIGHUP has
    // read replaces the old one only if none of its changes needs a restart of the process.
    // Otherwise the old text is kept, so that those changes are still reported as pending.
    if (changes_for_restart(config.text, reloaded_text_).empty()) config.text = reloaded_text_;
    if (member_.end() != ExitCode::kDone) return member_.needs_repair() && !signal_;
    if (const auto id = member_.invited()) {
      config.give_id(*id);
      return !signal_;
    }
    if (!first_start_.needs_restart() || signal_) return false;
    journal_.say(Level::kInfo,
                 "first_start_allowed",
                 {{"next", "the log begins once every member is allowed to begin it"}});
    config.node.auto_initialise = AutoInitialise::kOn;
    return true;
  }

  Member::Callbacks callbacks() override {
    return {.ready = [this] { on_ready(); },
            .elected = [this] { server_.on_term(); },
            .lost = [this] { server_.on_term(); },
            .watch =
                [this](const TracedEvent& event) {
                  metrics_.on_event(event);
                  if (event.kind == EventKind::kLearned) server_.on_learned();
                },
            .watch_jobs = [this](Lane lane,
                                 Duration waited,
                                 Duration ran) { metrics_.job_ended(lane, waited, ran); }};
  }

 private:
  void catch_signals() {
    // The event loop of the previous start could have ended before it handled a SIGHUP, so such a
    // signal is raised again below.  take_hangup() is called before the new loop catches signals,
    // because otherwise that call would also pass the old signal to the new loop.
    const bool was_missed = take_hangup();
    member_.loop().catch_signals(Signals::kNumbers, [this](int number) {
      if (number != SIGHUP) {
        signal_ = number;
        return;
      }
      maybe(take_hangup());
      reload();
    });
    if (was_missed) ::kill(::getpid(), SIGHUP);
  }

  bool take_hangup() { return of_process_ != nullptr && of_process_->take_hangup(); }

  void run_until_stopped() {
    member_.run_until([this] { return signal_ || first_start_.needs_restart(); });
    if (!member_.failed() && signal_) wind_down();
  }

  Server::Host server_host() {
    const auto dial_member = [this](
                                 const Address& to, const auto& limits, Connection::Events events) {
      return dial(member_.loop(), to, limits, std::move(events), member_.security().members);
    };
    const auto wind_down_endpoints = [this] {
      client_port_.wind_down();
      if (endpoint_ != nullptr) endpoint_->wind_down();
    };
    const auto tell_readiness = [this] {
      if (endpoint_ != nullptr) endpoint_->set_ready(server_.is_ready());
    };
    return {.loop = member_.loop(),
            .journal = journal_,
            .ballast = ballast_,
            .machine = dispatcher_host(member_.machine(), member_.recording()),
            .dial = dial_member,
            .mesh = [this]() -> Mesh& { return member_.machine().network(); },
            .free_bytes = DiskWatch::free_bytes_of(config_.self->data_directory),
            .commit_waits = [this] { return member_.machine().commit_waits(); },
            .set_unfit = [this](bool is_unfit) { member_.set_unfit(is_unfit); },
            .observe = std::bind_front(&Daemon::measured, this),
            .wind_down = wind_down_endpoints,
            .requests_waiting = [this] { return requests_waiting(); },
            .certificates_are_ending = [this] { return certificates_.are_ending(); },
            .disk_checked = tell_readiness,
            .files = [this] { return files(); },
            .backed_up = [this](Position end) { facts_.note_backup(end); }};
  }

  MachineFiles files() const {
    const auto now = load_config(config_.file);
    const std::string& text = now ? now->text : reloaded_text_;
    MachineFiles files{.values = hashes_by_key(text),
                       .pending = changes_for_restart(config_.text, text)};
    for (const std::string& key : changed_keys(reloaded_text_, text))
      if (is_reloaded(key)) files.pending.push_back(key);
    if (member_.security().members == nullptr) return files;
    const CertificatesPtr certificates = member_.security().members->certificates();
    files.key = key_fingerprint_of(certificates->own().front().get());
    files.certificate = certificates->hash_of_own();
    files.authorities = certificates->hash_of_authorities();
    return files;
  }

  Server::Settings server_settings() const {
    const auto describe = [this](MemberStatus& status) {
      status.version = options_.extras.build.version;
      const Member::Damage damage = member_.damage();
      status.damage_found_ms = damage.found_ms;
      status.is_repairing = damage.is_repairing;
      facts_.describe(status);
      if (const auto expiry = certificates_.expiry()) status.certificate_expires = expiry->at;
    };
    const auto configured_address_of = [this](NodeId id) {
      const auto at = std::ranges::find(config_.members, id, &Config::Member::id);
      return at == config_.members.end() ? "" : at->client_address.text();
    };
    return {.limits = {.founders = config_.founders(),
                       .describe = describe,
                       .repair_percent = [this] { return member_.damage().percent; }},
            .roles = config_.roles,
            .callers = callers_of(config_),
            .hello = client_port_options().hello,
            .connection_limits = ClientConnectionsOptions().limits,
            .disk_reserve_bytes = config_.disk_reserve_bytes,
            .configured_address_of = configured_address_of,
            .listener_refuses_writes = config_.listener_refuses_writes};
  }

  ClientPortOptions client_port_options() const {
    ClientPortOptions options;
    options.address = config_.self->listens().client_address;
    options.hello = {.party = Party::kClient,
                     .version_min = kClientVersionMin,
                     .version_max = kClientVersion,
                     .cluster = config_.cluster,
                     .log = config_.log,
                     .sender = config_.self->id};
    options.limits.frame_bytes_max = config_.client_frame_bytes_max();
    const ConnectionLimits connection_limits = connection_limits_for(descriptor_limit());
    options.connections_max = connection_limits.clients;
    options.strangers_max = connection_limits.strangers;
    options.read_memory_bytes = config_.read_memory_bytes.value_or(options.read_memory_bytes);
    options.are_entries_moving = [this] { return server_.are_entries_moving(); };
    options.tls = member_.security().clients;
    return options;
  }

  tl::expected<void, std::string> open_http_port() {
    const auto address = config_.self->listens().http_address;
    if (!address) return {};
    auto port = HttpPort::open(member_.loop(),
                               *address,
                               {.connections_max = connection_limits_for(descriptor_limit()).http,
                                .origins = config_.http_origins},
                               [this](std::string_view path) { return pages_.answer(path); });
    if (!port) return tl::unexpected(port.error());
    http_port_ = std::move(*port);
    http_port_->tell_failures(
        [this](const std::string& why) { http_refusals_.note_accept_failure(why); });
    http_port_->tell_refusals([this](const Address& from, const std::string& why) {
      http_refusals_.note(from, why, why);
    });
    return {};
  }

  tl::expected<void, std::string> open_endpoint() {
    if (!options_.open_door) return {};
    auto endpoint = options_.open_door(
        member_.loop(), journal_, config_, std::bind_front(&Server::handle, &server_));
    if (!endpoint) return tl::unexpected(endpoint.error());
    endpoint_ = std::move(*endpoint);
    if (endpoint_ == nullptr) return {};
    endpoint_->share(client_port_.page_budget());
    certificates_.supply(*endpoint_);
    return {};
  }

  // Returns a `reply` that also counts the response and its latency in the metrics.
  Server::Reply measured(const Request& request, Server::Reply reply) {
    const Instant came = member_.loop().now();
    const std::size_t kind = request.body.index();
    return [this, came, kind, appends = appends_in(request), reply = std::move(reply)](
               Response response) {
      metrics_.answered(kind, response, member_.loop().now() - came, appends);
      reply(std::move(response));
    };
  }

  MetricsSnapshot moment() const {
    const MemberListPtr& list = member_.node().members().list();
    const auto expiry = certificates_.expiry();
    return {.status = server_.dispatcher().status(),
            .members = member_.node().members().count(),
            .members_version = list ? list->members_version() : 0,
            .members_change = has_open_change(),
            .branch = server_.dispatcher().branch(),
            .network = member_.machine().network().counters(),
            .links = links_to_members(member_.node(), member_.machine().network()),
            .refused_frames = refused_frames_of(member_.machine().tracer()),
            .clients_refused = client_port_.refused(),
            .http_refused = http_port_ == nullptr ? 0 : http_port_->refused(),
            .grpc_refused = endpoint_ == nullptr ? 0 : endpoint_->refused(),
            .certificate_expires = expiry ? std::optional(expiry->at) : std::nullopt,
            .certificate_file = expiry ? expiry->file : "",
            .requests_waiting = requests_waiting(),
            .jobs_pending = member_.machine().jobs_pending(),
            .disk_free_bytes = server_.disk().free_bytes(),
            .disk_is_low = server_.disk().is_low(),
            .forwarded = server_.forwarder().forwarded(),
            .retention = list ? list->retention : Retention(),
            .kept = server_.retention().report(),
            .removed_bytes = server_.retention().removed_bytes(),
            .manifest_bytes = manifest_bytes(config_),
            .events_left_out = member_.machine().tracer().left_out(),
            .read_memory_bytes = client_port_.page_budget()->bytes(),
            .reads_waiting_for_memory = client_port_.page_budget()->waiting(),
            .watches = server_.dispatcher().watches(),
            .of_service =
                server_.service() == nullptr ? ServiceMetrics() : server_.service()->metrics(),
            .consumers = server_.dispatcher().consumers(),
            .feed_bytes = server_.service() == nullptr ? 0 : server_.service()->feed_bytes(),
            .fetched_bytes = member_.node().fetched_bytes(),
            .restarted_after_failure = member_.flight().restarted_after_failure()};
  }

  bool has_open_change() const {
    const MemberListPtr& list = member_.node().members().list();
    return list && !list->goal.empty();
  }

  std::size_t requests_waiting() const {
    return client_port_.waiting() + (endpoint_ == nullptr ? 0 : endpoint_->waiting());
  }

  void refuse(const std::string& why) {
    journal_.say(
        Level::kError,
        "configuration_refused",
        {{"why", why}, {"next", "nothing has changed; correct that, and send SIGHUP again"}});
    certificates_.keep("the configuration was refused");
  }

  // Reads the configuration and the certificates again.  Only a restart turns TLS on or off.
  void reload() {
    const auto config = load_config(config_.file);
    if (!config) {
      for (const ConfigError& error : config.error())
        journal_.say(Level::kError, "configuration_refused", {{"why", error.to_text()}});
      return certificates_.keep("the configuration was refused");
    }
    const std::string pending = keys_for_restart(config_, *config);
    const std::string no_start = config_.file + ": the member could not start with this file: ";
    if (const auto why = pending.empty() ? "" : why_foreign(config_, *config); !why.empty())
      return refuse(no_start + why);
    if (config->roles &&
        std::ranges::any_of(changed_keys(reloaded_text_, config->text), is_of_roles)) {
      journal_.say(
          Level::kError,
          "configuration_refused",
          {{"why", config_.file + ": [roles] only has the roles with which a log begins"},
           {"next", "no role has changed; use `holdfast roles add` or `holdfast roles set`"}});
    }
    if (options_.reread) options_.reread(*config);
    heritage_ = config->heritage;
    client_port_.set_heritage(heritage_);
    if (endpoint_ != nullptr) endpoint_->set_heritage(heritage_);
    say_warnings(*config, journal_);
    if (!pending.empty()) {
      journal_.say(Level::kWarning,
                   "configuration_warning",
                   {{"why", config_.file + ": only a restart applies the changes of " + pending}});
      // A problem is only logged, and the rest of the file is still applied, because a missing
      // directory or address could be available by the time of the restart.
      if (const auto why = why_restart_fails(config_, *config, options_.extras); !why.empty())
        journal_.say(Level::kError, "restart_would_fail", {{"why", no_start + why}});
    }
    if (certificates_.reload()) reloaded_text_ = config->text;
  }

  void on_ready() {
    const Config::Member member = config_.self->listens();
    journal_.say(Level::kInfo,
                 "ready",
                 {{"member", std::to_string(int{member.id.value})},
                  {"address", member.address.text()},
                  {"client_address", member.client_address.text()},
                  {"http_address", member.http_address ? member.http_address->text() : "none"},
                  {"grpc_address", member.grpc_address ? member.grpc_address->text() : "none"}});
    notify_systemd("READY=1");
  }

  void wind_down() {
    journal_.say(Level::kInfo, "stopping", {{"signal", ::sigabbrev_np(*signal_)}});
    notify_systemd("STOPPING=1");
    server_.begin_shutdown();
    member_.run_until([this] { return server_.has_shut_down(); });
  }

  const Config& config_;
  const DaemonOptions options_;
  Journal& journal_;
  Member& member_;
  StopSignals* of_process_ = nullptr;
  std::optional<int> signal_;
  // The configuration file as of the start, or of the last SIGHUP that accepted it.
  std::string reloaded_text_ = config_.text;
  Heritage heritage_ = config_.heritage;
  Metrics metrics_;
  CertificateKeeper certificates_;
  Ballast ballast_;
  DirectoryFacts facts_;
  Server server_;
  ClientPort client_port_;
  Surveyor surveyor_;
  HttpPages pages_;
  StatusPoller status_poller_{member_, server_.dispatcher(), journal_, surveyor_, pages_};
  RefusalLog http_refusals_{member_.loop(), journal_, "http"};
  FirstStartWatch first_start_{config_, member_.node(), member_.loop()};
  std::unique_ptr<HttpPort> http_port_;
  std::unique_ptr<ClientEndpoint> endpoint_;
  Watchdog watchdog_;
};

void raise_limits(Journal& journal) {
  raise_descriptor_limit();
  if (descriptor_limit() >= kDescriptorsWanted) return;
  const ConnectionLimits connection_limits = connection_limits_for(descriptor_limit());
  journal.say(Level::kWarning,
              "few_descriptors",
              {{"limit", std::to_string(descriptor_limit())},
               {"clients_max", std::to_string(connection_limits.clients)},
               {"next", "raise the hard limit of open files (LimitNOFILE=, ulimit -Hn)"}});
}

// What lasts while the member is started again within this process.
struct AcrossBoots {
  const Signals& signals;
  StopSignals& stop;
  Descriptor presence = {};
};

// Between two boots the data directory is unlocked for a moment.  This second kind of lock on the
// same file tells `holdfast install` that the process still runs.  It keeps nobody out.
Descriptor show_presence(const std::string& directory) {
  Descriptor file = open_descriptor(directory + "/lock", O_RDONLY);
  struct flock lock = {};
  lock.l_type = F_RDLCK;
  maybe(::fcntl(file.get(), F_OFD_SETLK, &lock) == 0);
  return file;
}

// Runs the member that `config` describes, and returns its exit code.  Returns nullopt if the
// member must be started again in this process, with `config` as this call has updated it.
std::optional<ExitCode> run_member(Config& config,
                                   Journal& journal,
                                   AcrossBoots& process,
                                   const DaemonOptions& options) {
  auto& [signals, stop, presence] = process;
  auto member = Member::open(config, journal, options.extras);
  // A command that examines the directory may have taken its lock between two boots.
  const Instant patience = monotonic_now() + Duration::seconds(10);
  while (!member && member.error() == ExitCode::kInUse && presence.is_open() &&
         monotonic_now() < patience) {
    sleep_until(monotonic_now() + Duration::milliseconds(200));
    member = Member::open(config, journal, options.extras);
  }
  if (!member) return member.error();
  if (!presence.is_open()) presence = show_presence(config.self->data_directory);
  // Another process could have joined the cluster with this data directory while this one was
  // starting.  The directory then has a member id that `config` lacks, so it is read again.
  if ((*member)->node().options().self != config.self->id) config = with_given_id(config);
  if (options.trace_file.empty()) {
    (*member)->machine().tracer().shorten_runs();
  } else {
    if (const auto traced = (*member)->trace_to(options.trace_file); !traced) {
      journal.say(Level::kError, "cannot_trace", {{"why", traced.error()}});
      return ExitCode::kUsage;
    }
  }
  if (!pause_in_crash_loop((*member)->flight(), signals, journal)) return (*member)->end();
  const auto daemon = std::make_unique<Daemon>(config, options, journal, **member);
  daemon->use(stop);
  const ExitCode code = daemon->run_alone(signals);
  const bool may_go_on = code == ExitCode::kDone || (*member)->needs_repair();
  if (may_go_on && !stop.arrived() && daemon->end_for_restart(config)) {
    config.node.previous_boot = (*member)->node().as_previous_boot();
    return std::nullopt;
  }
  journal.say(Level::kInfo, "ended", {{"exit_code", std::to_string(static_cast<int>(code))}});
  return code;
}

}  // namespace

OpenedPorts open_operator_ports(const Config& config,
                                Journal& journal,
                                Member& member,
                                const DaemonOptions& options) {
  auto daemon = std::make_unique<Daemon>(config, options, journal, member);
  daemon->server().leave_log_to_state_machine();
  if (const auto opened = daemon->open(); !opened) return tl::unexpected(opened.error());
  return daemon;
}

ExitCode run_daemon(const Config& config, Journal& journal, const DaemonOptions& options) {
  // The signals are blocked before the first log line, so that from then on they cause a clean
  // stop.
  const Signals signals;
  signals.hold_back();
  StopSignals stop(Signals::kNumbers);
  AcrossBoots process{signals, stop};
  Config own = with_given_id(config);
  DaemonOptions of_boot = options;
  for (int boots = 2;; ++boots) {
    journal.say(
        Level::kInfo,
        "starting",
        {{"cluster", own.cluster_name},
         {"member", own.self->id == NodeId{} ? "none" : std::to_string(int{own.self->id.value})},
         {"data_directory", own.self->data_directory}});
    raise_limits(journal);
    if (const auto code = run_member(own, journal, process, of_boot)) return *code;
    // Each boot gets its own trace file and recording, so that none is overwritten.
    const std::string suffix = "." + std::to_string(boots);
    if (!options.trace_file.empty()) of_boot.trace_file = options.trace_file + suffix;
    if (!options.extras.recording_file.empty()) {
      of_boot.extras.recording_file = options.extras.recording_file + suffix;
    }
  }
}

}  // namespace holdfast::real
