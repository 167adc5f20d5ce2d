#pragma once

// Runs the inputs of a recording (recording.h) through the protocol code of this build, and reports
// the first step whose outputs differ from the recorded ones.  A step is the handling of one input
// by the member's Node.

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "protocol/env/time.h"
#include "protocol/env/tracer.h"

#include "protocol/model/types.h"

namespace holdfast::real {

struct ReplayReport {
  // The version of the program that wrote the recording, the hash of its protocol and simulator
  // sources (`core`), and the configuration file and id of the recorded member.
  std::string version;
  std::string core;
  std::string config_file;
  NodeId member;

  // The number of inputs of each kind, followed by the totals of steps, trace events, sent frames
  // and store writes.
  std::uint64_t frames = 0;
  std::uint64_t alarms = 0;
  std::uint64_t disconnects = 0;
  std::uint64_t jobs = 0;
  std::uint64_t requests = 0;  // counts requests, of which several may start in one step
  std::uint64_t steps = 0;
  std::uint64_t events = 0;
  std::uint64_t sent = 0;
  std::uint64_t writes = 0;
  // The time from the creation of the node to the last step.
  Duration span;

  // True if the outputs of the last step are missing, because the process died in that step or the
  // file could not grow.  The replay ran that step with zeros as its random numbers, and did not
  // compare its outputs.
  bool died = false;

  // The first step in which the replay differed from the recording.  The replay stops there.
  struct Divergence {
    std::uint64_t step = 0;  // the first step has the number 1
    Duration after;          // the time since the creation of the node
    std::string given;       // the input, such as "a frame of 87 bytes"
    std::string text;        // the difference, such as an event of another kind
  };

  std::optional<Divergence> divergence;
};

struct ReplayOptions {
  // Called for each trace event of the replay.  `at` is the time since the creation of the node.
  std::function<void(Duration at,
                     EventKind kind,
                     std::initializer_list<std::uint64_t> words,
                     std::string_view bytes)>
      watch = {};
  // Called periodically with the report so far.  If it returns false, the replay stops.
  std::function<bool(const ReplayReport&)> go_on = {};
};

// Replays the recording in `file`.  The error names the file and says what is wrong with it.
tl::expected<ReplayReport, std::string> replay_recording(const std::string& file,
                                                         const ReplayOptions& options = {});

}  // namespace holdfast::real
