// Finds out which settings of SQLite keep a commit when the power fails (docs/test/libraries.md).

#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include <holdfast/testing/program.h>
#include <sqlite3.h>

namespace {

using namespace holdfast::testing;

class Sqlite final : public DurableStore {
 public:
  Sqlite(const std::string& journal, const std::string& synchronous) {
    if (sqlite3_open("store.db", &db_) != SQLITE_OK) throw std::runtime_error(sqlite3_errmsg(db_));
    if (journal == "wal") query("PRAGMA locking_mode=EXCLUSIVE");
    query("PRAGMA synchronous=" + synchronous);
    query("PRAGMA journal_mode=" + journal);
    query("PRAGMA wal_autocheckpoint=20");
    query("CREATE TABLE IF NOT EXISTS pairs (key TEXT PRIMARY KEY, value TEXT)");
  }

  void put(const std::string& key, const std::string& value) override {
    query("REPLACE INTO pairs VALUES (?, ?)", {key, value});
  }

  std::string get(const std::string& key) override {
    return query("SELECT value FROM pairs WHERE key = ?", {key});
  }

 private:
  // Returns the first column of the last row.
  std::string query(const std::string& sql, const std::vector<std::string>& values = {}) {
    sqlite3_stmt* statement = nullptr;
    if (sqlite3_prepare_v2(db_, sql.c_str(), -1, &statement, nullptr) != SQLITE_OK)
      throw std::runtime_error(sqlite3_errmsg(db_));
    for (int index = 0; const std::string& value : values)
      sqlite3_bind_text(statement, ++index, value.c_str(), -1, SQLITE_STATIC);
    std::string result;
    while (sqlite3_step(statement) == SQLITE_ROW) {
      const unsigned char* const text = sqlite3_column_text(statement, 0);
      result.assign(text, text + sqlite3_column_bytes(statement, 0));
    }
    if (sqlite3_finalize(statement) != SQLITE_OK) throw std::runtime_error(sqlite3_errmsg(db_));
    return result;
  }

  sqlite3* db_ = nullptr;
};

}  // namespace

int main(int argc, char** argv) {
  std::vector<Program> programs;
  for (const std::string journal : {"wal", "delete"}) {
    for (const std::string synchronous : {"extra", "full", "normal", "off"}) {
      const auto open = [=](ProgramContext&) {
        return std::make_unique<Sqlite>(journal, synchronous);
      };
      programs.push_back(durability_test(journal + "_" + synchronous, open));
      // A failed sync leaves a gap in the write-ahead log, which later costs the commits after it.
      if (journal == "wal") programs.back().without = {holdfast::sim::FaultKind::kSyncError};
    }
  }
  return program_main(argc, argv, programs);
}
