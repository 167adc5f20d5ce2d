#pragma once

// The simulator's side of the real process that runs one simulated machine.  The simulator treats a
// RemoteProcess like a node of a user's protocol.  It passes each input on to the real process, and
// carries out that process's requests.

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "scenarios/subjects/protocols/callers.h"
#include "tools/testing/posix/kernel/channel.h"
#include "tools/testing/posix/remote_files.h"

namespace holdfast::posix {

inline constexpr std::string_view kNoCrash = "no_crash";
inline constexpr std::string_view kNoEscape = "no_escape";

// The name of the request that kills one child of a server.
inline constexpr std::string_view kKillChildRequest = "kill_child";

// What the processes of one run have done beside the run itself.
struct SideEffects {
  // Lines for the summary, such as a refused system call, and how often each has occurred.
  std::map<std::string, std::uint64_t> counts;
  std::set<std::string> real_files;
  // For each machine, the last notes on what its programs have printed, and how they have ended.
  std::map<NodeId, std::deque<std::string>> last_output;
};

// Sees what the machines of a run do, before it takes effect.
class MachineWatcher {
 public:
  virtual ~MachineWatcher() = default;

  // Returns how the run starts, and what it demands of its servers.
  virtual const testing::user::Servers& servers() const = 0;

  // Called before a machine's process starts.
  virtual void on_boot(testing::NodeContext& context, BootSettings& settings) = 0;

  // Returns false to halt the machine before this output, for the rest of its boot.
  virtual bool allows(testing::NodeContext& context, const Message& output) = 0;

  // Called when a request that takes time is complete, before the machine learns of it.
  virtual void on_done(NodeId id, const Message& request) = 0;
};

// Returns the name of the request that sends a signal, such as "sigterm".
std::string request_for(int signal);

class RemoteProcess final : public testing::ProtocolProcess {
 public:
  struct Options {
    // Closing this socket ends the process.
    int socket = -1;
    Message boot;
    bool prints_stack = true;
    SideEffects& effects;
    MachineWatcher& watcher;
  };

  RemoteProcess(testing::NodeContext& context, const Options& options);

  void start() override { on_alarm(); }

  void on_alarm() override;
  void on_frame(const Frame& frame) override;
  void on_disconnect(NodeId other) override;
  void on_call(const testing::Call& call) override;
  void on_request(std::string_view name, std::int64_t number) override;
  std::string progress_note() override;

 private:
  void step(Message input);
  void perform(Message output);
  void submit_job(const Message& request);

  testing::NodeContext& context_;
  Channel channel_;
  const bool prints_stack_;
  SideEffects& effects_;
  MachineWatcher& watcher_;
  RemoteFiles files_;
  bool is_halted_ = false;
};

}  // namespace holdfast::posix
