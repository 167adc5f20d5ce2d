#include "real/member/hosted_member.h"

#include <csignal>
#include <string>

#include <unistd.h>

#include "real/disk/machine_files.h"
#include "real/member/data_directory.h"
#include "real/member/stop_signals.h"

namespace holdfast::real {

HostedMemberBase::~HostedMemberBase() {
  if (member_ != nullptr) end();
}

tl::expected<void, ExitCode> HostedMemberBase::start(const Config& config,
                                                     Journal& journal,
                                                     Host::Make make,
                                                     OpenPorts open_ports) {
  if (!config.self) {
    journal.say(Level::kError,
                "not_a_member",
                {{"why", config.file + " has no [member] table"},
                 {"next", "use the configuration of a member, not that of a client"}});
    return tl::unexpected(ExitCode::kUsage);
  }
  config_ = with_given_id(config);
  journal_ = &journal;
  make_ = std::move(make);
  open_ports_ = open_ports;
  return boot();
}

tl::expected<void, ExitCode> HostedMemberBase::boot() {
  auto opened = Member::open(config_, *journal_);
  if (!opened) return tl::unexpected(opened.error());
  {
    const std::lock_guard lock(mutex_);
    member_ = std::move(*opened);
  }
  // Another process could have joined the cluster with this data directory while this one was
  // starting.  The directory then has a member id that `config_` lacks, so it is read again.
  if (member_->node().options().self != config_.self->id) config_ = with_given_id(config_);
  host_.emplace(member_->node(), machine_files(), state_folder(config_), make_);
  Member::Callbacks callbacks;
  if (open_ports_ != nullptr) {
    auto ports = open_ports_(config_, *journal_, *member_);
    if (!ports) return tl::unexpected(ports.error());
    ports_ = std::move(*ports);
    callbacks = ports_->callbacks();
  }
  callbacks.ready = [this, of_ports = callbacks.ready] {
    if (of_ports) of_ports();
    spawn_posted();
  };
  return member_->boot(with_host(callbacks, *host_));
}

// Returns true if the member is to be started again.
bool HostedMemberBase::run_once(StopSignals& signals) {
  if (ports_ != nullptr) {
    ports_->use(signals);
    ports_->run();
    return ports_->end_for_restart(config_);
  }
  member_->loop().catch_signals({SIGTERM, SIGINT}, [this](int) { is_signalled_ = true; });
  member_->run_until([this] { return is_signalled_; });
  return member_->failed() && member_->end() != ExitCode::kDone && member_->needs_repair();
}

ExitCode HostedMemberBase::run() {
  const std::shared_ptr<StopSignals> signals(ports_ == nullptr
                                                 ? new StopSignals({SIGTERM, SIGINT})
                                                 : new StopSignals({SIGTERM, SIGINT, SIGHUP}));
  while (run_once(*signals)) {
    config_.node.previous_boot = member_->node().as_previous_boot();
    ports_ = nullptr;
    host_.reset();
    {
      const std::lock_guard lock(mutex_);
      member_ = nullptr;
    }
    if (const auto booted = boot(); !booted) {
      end();
      return booted.error();
    }
    // A stop signal that arrived during the restart is raised again.  That is done in a posted
    // task, because the new event loop runs it only once it catches signals itself.
    member_->loop().post([signals] {
      if (const auto number = signals->arrived()) ::kill(::getpid(), *number);
    });
  }
  return end();
}

// Member::end() waits for the jobs on the storage threads, and then unwinds all fibers.  The state
// machine may be destroyed only after that.
ExitCode HostedMemberBase::end() {
  std::vector<Body> never_begun;
  {
    const std::lock_guard lock(mutex_);
    has_ended_ = true;
    never_begun.swap(posted_);
  }
  ports_ = nullptr;
  return member_ == nullptr ? ExitCode::kDone : member_->end();
}

void HostedMemberBase::post(Body body) {
  const std::lock_guard lock(mutex_);
  if (has_ended_) return;
  posted_.push_back(std::move(body));
  // Only the first function in the queue wakes the event loop.  All functions that are queued by
  // then start together, so their writes share one commit to the disk.
  if (posted_.size() > 1 || member_ == nullptr) return;
  member_->loop().post([this] { member_->act([this] { spawn_posted(); }); });
}

void HostedMemberBase::spawn_posted() {
  std::vector<Body> bodies;
  {
    const std::lock_guard lock(mutex_);
    bodies.swap(posted_);
  }
  for (Body& body : bodies)
    member_->node().scheduler().spawn([this, body = std::move(body)] { body(*host_->machine()); });
}

}  // namespace holdfast::real
