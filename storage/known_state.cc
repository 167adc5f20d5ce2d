#include "storage/known_state.h"

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "protocol/env/hash.h"

#include "protocol/codec/codec.h"

#include "storage/database.h"
#include "storage/files/file_checks.h"
#include "storage/files/synced_lengths_env.h"

namespace holdfast::storage {
namespace {

constexpr std::string_view kStateMagic = "holdfast state 1\n";
constexpr std::size_t kStateChecksumBytes = 8;
// The size limit for the file STATE.  The file includes the entries that were in flight, but a
// member has had all of those in memory, so it stays below this size.
constexpr std::uint64_t kStateBytesMax = std::uint64_t{1} << 30;

// Finds the highest number of a write-ahead log.  Every opening of a database creates a log with a
// higher number, so this number shows whether the database was opened after STATE was written.
leveldb::Status find_newest_log(leveldb::Env& env,
                                const std::string& directory,
                                std::uint64_t& number) {
  std::vector<std::string> names;
  const leveldb::Status listed = env.GetChildren(directory, &names);
  number = 0;
  for (const std::string& name : names) {
    const auto file = parse_file_name(name);
    if (file && file->kind == FileKind::kLog) number = std::max(number, file->number);
  }
  return listed;
}

// Returns false if an opening has failed before CURRENT named its new MANIFEST.  The next opening
// then goes on from the old one, and overwrites the tables that only the new one lists.  CURRENT
// alone cannot tell, because it may be damaged, but an opening that succeeds removes the old file.
bool is_in_effect(leveldb::Env& env, const std::string& directory, const std::string& manifest) {
  const std::string own = manifest.substr(manifest.rfind('/') + 1);
  std::string current;
  if (twice([&] { return read_current(env, directory, current); }).ok() && current == own + "\n")
    return true;
  std::vector<std::string> names;
  const auto is_other = [&](const std::string& name) {
    return name.starts_with("MANIFEST-") && name != own;
  };
  return twice([&] { return env.GetChildren(directory, &names); }).ok() &&
         std::ranges::none_of(names, is_other);
}

std::string encode_file(const StateFile& file, std::uint64_t newest_log) {
  std::string out;
  put_varint(newest_log, out);
  put_string(file.files.as_edit(), out);
  put_varint(file.log_bytes.size(), out);
  for (const auto& [number, bytes] : file.log_bytes) {
    put_varint(number, out);
    put_varint(bytes, out);
  }
  encode_state(file.state, out);
  return out;
}

std::optional<StateFile> decode_file(std::string_view bytes, std::uint64_t newest_log) {
  if (take_varint(bytes) != newest_log) return std::nullopt;
  StateFile file;
  file.files.apply(take_string(bytes).value_or(""));
  for (std::uint64_t left = take_varint(bytes).value_or(0); left > 0 && !bytes.empty(); --left) {
    const std::uint64_t number = take_varint(bytes).value_or(0);
    file.log_bytes[number] = take_varint(bytes).value_or(0);
  }
  auto state = decode_state(bytes);
  if (!state) return std::nullopt;
  file.state = std::move(*state);
  return file;
}

}  // namespace

void encode_state(const KnownState& state, std::string& out) {
  Codec codec;
  std::string record;
  Codec::encode_record(
      StoreSummary{
          .learned_below = state.learned_below, .begin = state.begin, .learned = state.learned},
      record);
  put_string(record, out);
  codec.encode_record(state.metadata, record);
  put_string(record, out);
  for (const Action& action : state.unlearned) {
    codec.encode_record(action, record);
    put_string(record, out);
  }
}

std::optional<KnownState> decode_state(std::string_view bytes) {
  Codec codec;
  auto summary = Codec::decode_summary(take_string(bytes).value_or(""));
  auto metadata = codec.decode_record(take_string(bytes).value_or(""));
  if (!summary || !metadata || !std::holds_alternative<Metadata>(*metadata)) return std::nullopt;
  KnownState state{std::get<Metadata>(std::move(*metadata)),
                   summary->begin,
                   std::move(summary->learned),
                   {},
                   summary->learned_below};
  for (Position from = state.begin.position; !bytes.empty();) {
    auto record = codec.decode_record(take_string(bytes).value_or(""));
    Action* const action = record ? std::get_if<Action>(&*record) : nullptr;
    if (action == nullptr || action->learned || action->position < from) return std::nullopt;
    from = action->position.next();
    state.unlearned.push_back(std::move(*action));
  }
  return state;
}

leveldb::Status write_sealed(leveldb::Env& env,
                             const std::string& path,
                             std::string_view first_line,
                             std::string_view contents) {
  std::string bytes(first_line);
  bytes += contents;
  put_little_endian(hash_bytes(bytes), bytes);
  return write_whole(env, path, bytes);
}

StoreResult<std::string> read_sealed(leveldb::Env& env,
                                     const std::string& directory,
                                     std::string_view name,
                                     std::string_view first_line) {
  const std::string path = directory + "/" + std::string(name);
  if (!env.FileExists(path)) return "";
  std::string bytes;
  const leveldb::Status read = twice([&] {
    std::uint64_t size = 0;
    const leveldb::Status status = env.GetFileSize(path, &size);
    return status.ok() ? read_start(env, path, size > kStateBytesMax ? 0 : size, bytes) : status;
  });
  if (!read.ok()) return tl::unexpected(store_error(read, directory, "reading " + path));
  if (bytes.size() < first_line.size() + kStateChecksumBytes) return "";
  const std::string_view sealed(bytes.data(), bytes.size() - kStateChecksumBytes);
  const std::uint64_t checksum = little_endian(std::string_view(bytes).substr(sealed.size()));
  if (!sealed.starts_with(first_line) || hash_bytes(sealed) != checksum) return "";
  return std::string(sealed.substr(first_line.size()));
}

void StateOutline::add_open(const RecordRun& run) {
  const Action& record = run.first;
  open.add(record.position, run.last());
  if (record.value && (record.value->type == ValueType::kTruncate || record.value->tombstone))
    state.unlearned.push_back(record);
}

IntervalSet KnownState::chosen() const {
  IntervalSet all = learned;
  for (const Interval& earlier : metadata.lost.list())
    all.add(earlier.first, earlier.last);
  if (begin.position > Position{0}) all.remove({0}, begin.position.previous());
  return all;
}

std::optional<Begin> begin_made_by(const Action& action) {
  const auto begin = begin_from(action);
  if (!begin) return std::nullopt;
  return Begin{*begin, action.value->tombstone ? action.value->begin_at : action.position};
}

StateTracker::StateTracker(KnownState state) : state_(std::move(state)) {
  for (Action& action : std::exchange(state_.unlearned, {}))
    unlearned_.set(std::move(action));
}

void StateTracker::apply(const WriteBatch& batch, Position learned_below) {
  state_.learned_below = learned_below;
  if (batch.metadata) state_.metadata = *batch.metadata;
  state_.metadata.count = std::max(state_.metadata.count, batch.count);
  for (const RecordRun& run : batch.actions) {
    const Action& action = run.first;
    if (!action.learned) {
      unlearned_.set(run);
      continue;
    }
    unlearned_.erase(action.position, run.last());
    state_.learned.add(action.position, run.last());
    if (action.value->type == ValueType::kAppend) continue;
    // Of several truncations to one position the first counts, as it does at a start.
    const auto begin = begin_made_by(action);
    if (!begin || begin->position < state_.begin.position) continue;
    const std::optional<Position> known = state_.begin.made_at;
    if (begin->position > state_.begin.position || !known ||
        begin->made_at.value_or(*known) < known)
      state_.begin = *begin;
  }
  const Position begin = state_.begin.position;
  if (begin > Position{0}) state_.learned.remove({0}, begin.previous());
  unlearned_.erase_below(begin);
}

KnownState StateTracker::state() const {
  KnownState state = state_;
  unlearned_.for_each([&](const RecordRun& run) { run.copy_to(state.unlearned); });
  return state;
}

StateOutline StateTracker::outline() const {
  StateOutline outline{.state = state_};
  unlearned_.for_each([&](const RecordRun& run) { outline.add_open(run); });
  return outline;
}

leveldb::Status write_state(leveldb::Env& env,
                            const std::string& directory,
                            const StateFile& file) {
  std::uint64_t newest_log = 0;
  const leveldb::Status listed = find_newest_log(env, directory, newest_log);
  if (!listed.ok()) return listed;
  return write_sealed(
      env, directory + "/" + kStateName, kStateMagic, encode_file(file, newest_log));
}

leveldb::Status save_state(SyncedLengthsEnv& device,
                           const std::string& directory,
                           KnownState state) {
  if (device.files().oldest_log == 0 || !is_in_effect(device, directory, device.manifest()))
    return {};
  StateFile file{std::move(state), device.files(), {}};
  for (const auto& [name, bytes] : device.lengths().logs) {
    const std::uint64_t number = parse_file_name(name.substr(name.rfind('/') + 1))->number;
    if (number >= file.files.oldest_log) file.log_bytes[number] = bytes;
  }
  return write_state(device, directory, file);
}

StoreResult<std::optional<StateFile>> read_state(leveldb::Env& env, const std::string& directory) {
  const auto bytes = read_sealed(env, directory, kStateName, kStateMagic);
  if (!bytes) return tl::unexpected(bytes.error());
  if (bytes->empty()) return std::nullopt;
  std::uint64_t newest_log = 0;
  const leveldb::Status listed = twice([&] { return find_newest_log(env, directory, newest_log); });
  if (!listed.ok()) return tl::unexpected(store_error(listed, directory, "listing its logs"));
  return decode_file(*bytes, newest_log);
}

StoreResult<void> check_logs(leveldb::Env& env,
                             const std::string& directory,
                             const StateFile& file) {
  for (const auto& [number, bytes] : file.log_bytes) {
    const std::string name = numbered_file(directory, number, ".log");
    LogScan scan;
    leveldb::Status status = scan_log_file(env, name, scan);
    if (status.ok() || status.IsNotFound()) status = check_synced_bytes(name, scan, bytes);
    if (!status.ok()) return tl::unexpected(store_error(status, directory, "reading its logs"));
  }
  return {};
}

}  // namespace holdfast::storage
