#pragma once

// Records all inputs and outputs of a member's process, so that `holdfast-sim replay` can run the
// same inputs through the same code again (replay.h).  The inputs are frames, alarms, random
// numbers, client requests and the results of store calls.  So a replay does not need the store.
//
// A step is one call into the member's protocol code.  Its input is written to the file before the
// step begins, and its outputs when the step ends.  What has been written stays in the file even if
// the process then crashes.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/env/process.h"

#include "protocol/link/journal.h"
#include "protocol/model/replica_store.h"
#include "protocol/server/request_handler.h"

#include "real/config/config.h"

namespace holdfast::real {

// Identifies the program that writes a recording.
struct Build {
  std::string version;
  // The source hash: a hash of the sources of the protocol and the simulator, which determine most
  // of a member's behaviour.
  std::string core;
};

class Recording {
 public:
  // Creates the file.  If it exists already or cannot be created, the error tells the operator what
  // to do.  `config` and `journal` must outlive the recording.  If a later write to the file fails,
  // the recording ends and logs that to `journal`.
  static tl::expected<std::unique_ptr<Recording>, std::string> create(const std::string& file,
                                                                      const Build& build,
                                                                      const Config& config,
                                                                      Journal& journal);

  ~Recording();

  Recording(const Recording&) = delete;
  Recording& operator=(const Recording&) = delete;

  // Each of these returns a wrapper that records the calls to its argument.  The member must use
  // the wrappers in place of the originals.  Call each function once, in this order, before the
  // member's first step.  The originals must outlive the recording.
  Ports wrap(Ports ports);
  std::shared_ptr<ReplicaStore> wrap(std::shared_ptr<ReplicaStore> store);
  Process& wrap(Process& process);

  // requests() records a step that starts client requests, and other() records a step in which an
  // application that embeds the member calls into it.  Both call `body`, which does the work of the
  // step.  The response to a request is recorded when the member answers.
  void requests(std::vector<StartingRequest>& asked,
                std::optional<std::uint64_t> wanted_bytes,
                const std::function<void()>& body);
  void other(const std::function<void()>& body);
  // Records a step that calls Node::set_unfit().  `body` makes that call.
  void space(bool is_short, const std::function<void()>& body);

 private:
  struct Impl;

  explicit Recording(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace holdfast::real
