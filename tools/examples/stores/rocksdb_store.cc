// Tests RocksDB, with its own threads and files, under losses of power (docs/test/libraries.md).

#include <cstdarg>
#include <memory>
#include <stdexcept>
#include <string>

#include <holdfast/testing/program.h>
#include <rocksdb/db.h>

namespace {

using namespace holdfast::testing;

// Debian's RocksDB 7.8 has assertions, and one fails after a failed write to the file LOG.
struct NoLog final : rocksdb::Logger {
  using Logger::Logv;

  void Logv(const char*, va_list) override {}
};

class RocksDb final : public DurableStore {
 public:
  explicit RocksDb(const ProgramContext& context) {
    rocksdb::Options options;
    options.create_if_missing = true;
    options.info_log = std::make_shared<NoLog>();
    // A small write buffer fills quickly, so that RocksDB's background threads have to flush it.
    options.write_buffer_size = 64 << 10;
    check(rocksdb::DB::Open(options, ".", &db_));
    writes_.sync = !context.has("no_sync");
  }

  void put(const std::string& key, const std::string& value) override {
    check(db_->Put(writes_, key, value));
  }

  std::string get(const std::string& key) override {
    std::string value;
    if (const rocksdb::Status status = db_->Get({}, key, &value); !status.IsNotFound())
      check(status);
    return value;
  }

 private:
  static void check(const rocksdb::Status& status) {
    if (!status.ok()) throw std::runtime_error(status.ToString());
  }

  rocksdb::DB* db_ = nullptr;
  rocksdb::WriteOptions writes_;
};

}  // namespace

int main(int argc, char** argv) {
  Program program = durability_test(
      "rocksdb", [](ProgramContext& context) { return std::make_unique<RocksDb>(context); });
  program.switches = {"no_sync"};
  program.calls_max = 400;
  return program_main(argc, argv, {program});
}
