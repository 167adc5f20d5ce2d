#include "storage/repair/crashed_state.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "storage/checkpoint.h"
#include "storage/damage_note.h"
#include "storage/files/file_checks.h"
#include "storage/files/overlay_env.h"
#include "storage/files/synced_file.h"
#include "storage/record_cursor.h"
#include "storage/repair/held_database.h"

namespace holdfast::storage {
namespace {

tl::unexpected<StoreError> state_is_hidden() {
  return tl::unexpected(StoreError{StoreError::Kind::kCorrupt, ""});
}

// Adds the open records that lie in tables.  LevelDB reads the block of every table that may have
// the position, and reports a damaged one.  So it never returns an older record by mistake.
StoreResult<void> read_open_records(leveldb::DB& db, const std::string& path, Replayed& replayed) {
  Codec codec;
  std::optional<RecordCursor> cursor;
  for (const Interval& open : replayed.outline.open.list()) {
    for (Position p = open.first; p <= open.last; p = p.next()) {
      if (replayed.records.contains(p)) continue;
      if (!cursor) cursor.emplace(db, path, codec);
      cursor->seek(p);
      const auto record = cursor->next_actions({{p, open.last}});
      if (!record) return tl::unexpected(record.error());
      if (*record == nullptr || (*record)->positions.first > p) return state_is_hidden();
      for (Action& action : (*record)->actions)
        replayed.records.try_emplace(action.position, action);
    }
  }
  return {};
}

StoreResult<void> complete_replay(leveldb::Env& env, const std::string& path, Replayed& replayed) {
  OverlayEnv overlay(&env);
  for (const auto& [number, size] : replayed.files.tables)
    if (const std::string table = table_file(env, path, number); !env.FileExists(table))
      overlay.put(table, "");
  HeldDatabase database(overlay);
  if (auto opened = database.open(path, {}); !opened) return opened;
  // The damage that the member has noted may be the very end of a log that is left out here.
  if (!database->notes().empty() && noted_damage(env, path)) return state_is_hidden();
  return read_open_records(database->db(), path, replayed);
}

}  // namespace

StoreResult<bool> save_crashed_state(leveldb::Env& env, const std::string& path) {
  const auto saved = read_state(env, path);
  if (!saved || *saved) return saved.map([](const auto&) { return false; });
  auto replayed = replay_checkpoint(env, path, {});
  if (!replayed || !*replayed) return replayed.map([](const auto&) { return false; });
  Replayed& found = **replayed;
  if (const auto whole = complete_replay(env, path, found); !whole) {
    if (whole.error().kind == StoreError::Kind::kIo) return tl::unexpected(whole.error());
    return false;
  }
  StateFile file{std::move(found.outline.state), std::move(found.files), found.log_bytes};
  // After a failed sync, the cache shows bytes that the disk may never get.  Their loss in a power
  // failure is no damage.
  const Synced synced = read_synced(env, path);
  for (auto& [log, bytes] : file.log_bytes)
    bytes = std::min(bytes, synced.bytes_of(log));
  file.state.unlearned.clear();
  for (auto& [position, action] : found.records)
    file.state.unlearned.push_back(std::move(action));
  const leveldb::Status written = write_state(env, path, file);
  if (!written.ok()) return tl::unexpected(store_error(written, path, "saving its state"));
  return true;
}

}  // namespace holdfast::storage
