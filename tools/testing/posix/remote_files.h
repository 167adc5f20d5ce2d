#pragma once

// The simulator's side of the files of a machine's process.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "sim/disk/sim_files.h"

#include "scenarios/subjects/protocols/protocol.h"
#include "tools/testing/posix/kernel/channel.h"

namespace holdfast::posix {

class RemoteFiles {
 public:
  explicit RemoteFiles(testing::NodeContext& context);

  // Returns false if no fault of the disk is active.  Faults begin and end only between steps.
  bool may_fail() const { return files_.may_fail(); }

  // Performs a request, and returns its answer if it has one.
  std::optional<Message> perform(const Message& request);

  // Returns the work for a request that takes time.  That function returns an errno, or 0.
  std::function<int()> job_of(const Message& request);

 private:
  struct Known {
    sim::Entry entry;
    std::shared_ptr<OpenFile> file = {};
  };

  // These return an errno, or 0.
  int answer(const Message& request, Message& result);
  int write(const Message& request, Message& result);
  int list(const Message& request, Message& result);
  // Fills in the result for a path that exists.
  Known& describe(const std::string& path, Message& result);
  std::string& attributes_of(const sim::Entry& entry);

  testing::NodeContext& context_;
  sim::SimFiles& files_;
  // The files that the machine's process knows of, by their Attributes::number.
  std::map<std::int64_t, Known> known_;
};

}  // namespace holdfast::posix
