#pragma once

// A ready-made test for a key-value store on one machine.  It checks that every acknowledged write
// survives a loss of power at any moment.

#include <functional>
#include <memory>
#include <string>

#include "tools/testing/posix/program.h"

namespace holdfast::testing {

// Implement this interface for your store.  The test makes one call at a time.  Report an error by
// throwing a std::exception, also when opening the store.  If the simulator has injected a disk
// error, the process is then restarted; otherwise the run fails.
class DurableStore {
 public:
  virtual ~DurableStore() = default;

  // Returning acknowledges the write.  Values are printable text of up to 16 KiB.
  virtual void put(const std::string& key, const std::string& value) = 0;

  // Returns an empty string for a key without a value.
  virtual std::string get(const std::string& key) = 0;
};

using OpenStore = std::function<std::unique_ptr<DurableStore>(ProgramContext&)>;

// Returns the test.  `open` is called at each boot, and the store is never destroyed.
Program durability_test(const std::string& name, const OpenStore& open);

}  // namespace holdfast::testing
