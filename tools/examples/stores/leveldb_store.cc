// Tests LevelDB, with its own Env and background thread, under losses of power
// (docs/test/libraries.md).

#include <memory>
#include <stdexcept>
#include <string>

#include <holdfast/testing/program.h>
#include <leveldb/db.h>

namespace {

using namespace holdfast::testing;

class LevelDb final : public DurableStore {
 public:
  explicit LevelDb(const ProgramContext& context) {
    leveldb::Options options;
    options.create_if_missing = true;
    // A small write buffer fills quickly, so that LevelDB's background thread has to flush it.
    options.write_buffer_size = 64 << 10;
    check(leveldb::DB::Open(options, ".", &db_));
    writes_.sync = !context.has("no_sync");
  }

  void put(const std::string& key, const std::string& value) override {
    check(db_->Put(writes_, key, value));
  }

  std::string get(const std::string& key) override {
    std::string value;
    if (const leveldb::Status status = db_->Get({}, key, &value); !status.IsNotFound())
      check(status);
    return value;
  }

 private:
  static void check(const leveldb::Status& status) {
    if (!status.ok()) throw std::runtime_error(status.ToString());
  }

  leveldb::DB* db_ = nullptr;
  leveldb::WriteOptions writes_;
};

}  // namespace

int main(int argc, char** argv) {
  Program program = durability_test(
      "leveldb", [](ProgramContext& context) { return std::make_unique<LevelDb>(context); });
  program.switches = {"no_sync"};
  // LevelDB drops a log that it cannot list, open or read, with the acknowledged writes in it.
  using enum holdfast::sim::FaultKind;
  program.without = {kDirectoryError, kOpenError, kReadError};
  program.calls_max = 400;
  return program_main(argc, argv, {program});
}
