// Tests a store that is a shared library.  Only the scenario `errors` has errors of the disk.

#include <holdfast/testing/program.h>

#include "tools/tests/libraries/shared_store_library.h"

namespace {

using namespace holdfast::testing;

class Store final : public DurableStore {
 public:
  void put(const std::string& key, const std::string& value) override {
    shared_store::put(key, value);
  }

  std::string get(const std::string& key) override { return shared_store::get(key); }
};

}  // namespace

int main(int argc, char** argv) {
  const auto open = [](ProgramContext&) { return std::make_unique<Store>(); };
  Program crashes = durability_test("crashes", open);
  crashes.without = disk_errors();
  return program_main(argc, argv, {crashes, durability_test("errors", open)});
}
