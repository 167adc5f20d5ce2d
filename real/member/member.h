#pragma once

// One member inside this process: its data directory, its connections and its Node, which runs the
// protocol.  The daemon holdfastd adds TCP ports for clients; an application that embeds a member
// uses its log directly:
//
//   auto member = Member::open(*config, journal);
//   (*member)->boot({.elected = [&] { ... node().scheduler().spawn(...) ... }});
//   (*member)->run_until([&] { return finished; });
//
// A step is one call into the node, which runs until all of its fibers wait.  Steps never nest.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/link/journal.h"
#include "protocol/node.h"

#include "real/config/config.h"
#include "real/config/exit_code.h"
#include "real/member/data_directory.h"
#include "real/ports/machine.h"
#include "real/record/flight_record.h"
#include "real/record/recording.h"
#include "real/wire/certificates.h"

namespace holdfast::real {

// The TLS contexts for connections with members and with clients.  Both are null for plain text.
struct Security {
  TlsPtr members;
  TlsPtr clients;
};

// Returns the certificate files that the member or client in `config` uses.  Requires: config.tls
// is set.
Certificates::Source certificate_source(const Config& config);

// Reads the files of the [tls] section; the error names the file that failed.  Without that
// section, it fails if the machine would listen beyond loopback, unless Config::accepts_clear_text.
tl::expected<Security, std::string> load_security(const Config& config);

// These two log warnings for the operator to `journal`.  The first logs settings that are probably
// mistakes.  The second logs certificates that have expired or expire soon.
void say_warnings(const Config& config, Journal& journal);
void say_warnings(const Certificates& certificates, Journal& journal);

// Options for the daemon, debugging and tests.
struct MemberExtras {
  // If `recording_file` is not empty, the run is recorded in that new file
  // (real/record/recording.h), and `build` identifies the program in the recording.  What the
  // application's callbacks do to the member is not recorded.
  std::string recording_file = {};
  Build build = {};
  ClockRate clock_rate = {};
  // If true, Host::stop() ends the member with ExitCode::kService, and its caller logs the cause.
  // The member also keeps fewer entries in memory.
  bool runs_service = false;
};

class FileLook;
class FoundersInquiry;
class RepairLog;

// A Member belongs to one thread, which runs its event loop.
class Member {
 public:
  // These callbacks run inside steps of the node.  They may spawn fibers on its scheduler, and must
  // not call act().
  struct Callbacks {
    // Called when the data directory has been opened.  node().log() may be used from then on.
    std::function<void()> ready = {};
    // `elected` is called when this member becomes the coordinator (the leader), so that
    // log().current_writer() can append.  `lost` is called when it stops being the coordinator.
    std::function<void()> elected = {};
    std::function<void()> lost = {};
    // Called when a new member list takes effect.
    std::function<void()> members = {};
    // `watch` is called for every trace event, and `watch_jobs` for every completed disk job.
    std::function<void(const TracedEvent&)> watch = {};
    StorageThreads::Watch watch_jobs = {};
  };

  // Reads the certificates and locks the data directory.  The member logs messages for operators to
  // `journal`; the error is the exit code that holdfastd would return.  Requires: config.self is
  // set; `config` and `journal` outlive the member.
  static tl::expected<std::unique_ptr<Member>, ExitCode> open(const Config& config,
                                                              Journal& journal,
                                                              const MemberExtras& extras = {});

  ~Member();

  Member(const Member&) = delete;
  Member& operator=(const Member&) = delete;

  // Makes the member also write every trace event to the new file `file`.  The command
  // `holdfast-sim judge` checks such files for violations of the log's properties.  Call it before
  // boot().  The error says what to do.
  tl::expected<void, std::string> trace_to(const std::string& file);

  // Listens for other members; the log is opened when the event loop first runs.  Call it once.
  tl::expected<void, ExitCode> boot(Callbacks callbacks);

  // Runs the event loop until `done` returns true or the storage fails.
  void run_until(const std::function<bool()>& done);
  // Like run_until(), but returns after `time` at the latest.
  void run_for(Duration time, const std::function<bool()>& done);

  bool failed() const { return failure_.has_value(); }

  // Returns the member id under which this machine has been invited to join the cluster, if any.
  // An invitation makes run_until() return.  End this object then, and open a new Member with the
  // same configuration file; the data directory remembers the id.  A member with an empty directory
  // is invited under its own id if the log has other founders than its file suggests.
  std::optional<NodeId> invited() const { return invited_; }

  // Returns the current members, each with the address at which other members connect to it.  The
  // result is empty before the first membership change, and omits members whose address is not in
  // the member list.
  std::vector<MemberAddress> listed() const;

  // Stops the member and unwinds its fibers: objects that fibers use must live until then.  Logs
  // the reason if the storage failed, and returns the exit code that holdfastd would return.
  // Idempotent.  Must not be called inside a step.
  ExitCode end();

  // After end(): returns true if the member has stopped because its files are damaged, and opening
  // a new Member with the same configuration will repair them (store.on_damage).
  bool needs_repair() const { return needs_repair_; }

  struct Damage {
    // When damage was last found, in Unix milliseconds, or 0 if it never was.
    std::uint64_t found_ms = 0;
    bool is_repairing = false;
    // Set while the store opens and repairs itself.
    std::optional<unsigned> percent{};
  };

  Damage damage() const;

  // Runs `body` as one step of the node; it may spawn fibers.  Must not be called inside a step.
  void act(const std::function<void()>& body);

  // Calls Node::set_unfit() as one step.
  void set_unfit(bool is_unfit);

  Node& node() { return node_; }

  EventLoop& loop() { return loop_; }

  Machine& machine() { return machine_; }

  const Security& security() const { return security_; }

  FlightRecord& flight() { return flight_; }

  // Returns null if the run is not being recorded.
  Recording* recording() { return recording_.get(); }

 private:
  // The things that open() has loaded or created for the member.
  struct Resources {
    Security security;
    DataDirectory directory;
    std::unique_ptr<Recording> recording;
  };

  Member(const Config& config, Journal& journal, Resources resources, const MemberExtras& extras);

  TraceHead trace_head() const;
  MachineOptions machine_options(ClockRate clock_rate);
  Ports ports();
  std::shared_ptr<ReplicaStore> store();
  Node::Callbacks node_callbacks();
  void on_event(const TracedEvent& event);
  void close_store();
  ExitCode outcome() const;
  void on_opened();
  void follow_members();
  void on_ready();
  void on_members();
  void look_at_addresses();
  void on_invited(NodeId id);
  void on_other_founders(const Membership& founders);
  StoreResult<void> take_other_founders();
  void say_failure();
  void say_last_events();

  const Config config_;
  Journal& journal_;
  const bool runs_service_;
  const Security security_;
  DataDirectory directory_;
  FlightRecord flight_;
  std::unique_ptr<TraceFile> trace_;
  Callbacks callbacks_;
  std::optional<StoreError> failure_;
  std::optional<NodeId> invited_;
  std::optional<Membership> other_founders_;
  // The version of the last member list that was logged and reported to Callbacks::members.
  std::uint64_t members_version_ = 0;
  bool has_opened_ = false;
  bool ended_ = false;
  bool needs_repair_ = false;
  EventLoop loop_;
  const std::unique_ptr<Recording> recording_;
  Machine machine_;
  const std::shared_ptr<ReplicaStore> store_;
  Node node_;
  std::unique_ptr<FoundersInquiry> inquiry_;
  const std::unique_ptr<RepairLog> repair_log_;
  std::unique_ptr<FileLook> file_look_;
};

}  // namespace holdfast::real
