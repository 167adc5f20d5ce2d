#pragma once

// The simulator's side of a machine's process.  To the simulator it is a process of a protocol; it
// passes each input to the real process, and performs what that asks for.

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "tools/testing/posix/kernel/channel.h"
#include "tools/testing/protocols/protocol.h"

namespace holdfast::posix {

inline constexpr std::string_view kNoCrash = "no_crash";
inline constexpr std::string_view kNoEscape = "no_escape";

class RemoteProcess final : public testing::ProtocolProcess {
 public:
  struct Options {
    // Closing this socket ends the process.
    int socket = -1;
    Message boot;
    bool prints_stack = true;
  };

  RemoteProcess(testing::NodeContext& context, const Options& options);

  void start() override { on_alarm(); }

  void on_alarm() override;
  void on_frame(const Frame& frame) override;
  void on_disconnect(NodeId other) override;
  void on_call(const testing::Call& call) override;
  std::string progress_note() override;

 private:
  void step(Message input);
  void perform(Message output);
  void submit_job(const Message& request);
  // These return an errno, or 0.
  int write(const Message& request, Message& result);
  int use_files(const Message& request, Message& result);

  testing::NodeContext& context_;
  Channel channel_;
  const bool prints_stack_;
  std::int64_t opened_ = 0;
  std::map<std::int64_t, std::shared_ptr<OpenFile>> files_;
};

}  // namespace holdfast::posix
