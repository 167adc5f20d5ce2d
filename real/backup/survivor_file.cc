#include "real/backup/survivor_file.h"

#include <sstream>
#include <utility>
#include <variant>

#include "protocol/model/membership.h"

#include "real/backup/backup.pb.h"
#include "real/wire/whole_file.h"

namespace holdfast::real {
namespace {

constexpr std::string_view kSurvivorMagic = "holdfast survivor 1\n";
constexpr std::uint64_t kIdentityBytesMax = 64 << 10;

}  // namespace

std::vector<NodeId> founders_in(const std::string& identity_file, std::uint64_t digest) {
  std::istringstream in(read_whole_file(identity_file, kIdentityBytesMax).value_or(""));
  std::string line;
  while (std::getline(in, line) && !line.starts_with("members ")) {
  }
  std::istringstream words(line);
  std::string word;
  words >> word;
  std::vector<NodeId> ids;
  for (unsigned id = 0; words >> id;) {
    const bool ascends = id > (ids.empty() ? 0 : ids.back().value) && id <= 255;
    if (!ascends) return {};
    ids.push_back(NodeId{static_cast<std::uint8_t>(id)});
  }
  if (ids.empty() || Membership(ids).digest() != digest) return {};
  return ids;
}

// --- writing

BackupResult<std::unique_ptr<SurvivorWriter>> SurvivorWriter::create(
    const std::string& file, const storage::Survivor& survivor, std::uint64_t taken) {
  Codec codec;
  backup::Record record;
  backup::Survivor& head = *record.mutable_survivor();
  codec.encode_record(survivor.metadata, *head.mutable_metadata());
  for (const Action& action : survivor.lists)
    codec.encode_record(action, *head.add_list());
  for (const NodeId id : survivor.founders)
    head.add_founder(id.value);
  head.set_begin(survivor.begin.position.value);
  if (survivor.begin.made_at) head.set_begin_at(survivor.begin.made_at->value);
  if (survivor.end) head.set_end(survivor.end->value);
  head.set_taken(taken);
  if (survivor.is_damaged) head.set_is_damaged(true);
  auto out = RecordFileWriter::create(file, kSurvivorMagic, record);
  if (!out) return tl::unexpected(out.error());
  return std::unique_ptr<SurvivorWriter>(new SurvivorWriter(std::move(*out)));
}

BackupResult<void> SurvivorWriter::add(const Action& action) {
  backup::Record record;
  codec_.encode_record(action, *record.mutable_action());
  return out_->add(record);
}

BackupResult<void> SurvivorWriter::finish() {
  return out_->finish();
}

// --- reading

BackupResult<std::unique_ptr<SurvivorFile>> SurvivorFile::open(const std::string& file) {
  std::unique_ptr<SurvivorFile> opened(new SurvivorFile);
  if (const auto begun = opened->begin(file); !begun) return tl::unexpected(begun.error());
  while (true) {
    const auto action = opened->take();
    if (!action) return tl::unexpected(action.error());
    if (!*action) break;
  }
  if (const auto begun = opened->begin(file); !begun) return tl::unexpected(begun.error());
  return opened;
}

BackupResult<void> SurvivorFile::begin(const std::string& file) {
  auto in = RecordFileReader::open(
      file, kSurvivorMagic, "the file of a survivor (`holdfast rescue read` makes them)");
  if (!in) return tl::unexpected(in.error());
  in_ = std::move(*in);
  last_.reset();
  survivor_ = {.name = file};
  return take_head();
}

BackupResult<void> SurvivorFile::take_head() {
  backup::Record record;
  if (const auto taken = in_->take(record); !taken) return tl::unexpected(taken.error());
  if (!record.has_survivor()) return in_->damaged("the header is missing");
  const backup::Survivor& head = record.survivor();
  auto metadata = codec_.decode_record(head.metadata());
  if (!metadata) return in_->damaged(metadata.error().text);
  if (!std::holds_alternative<Metadata>(*metadata)) return in_->damaged("invalid header");
  survivor_.metadata = std::get<Metadata>(std::move(*metadata));
  for (const std::string& bytes : head.list()) {
    auto list = decode(bytes);
    if (!list) return tl::unexpected(list.error());
    if (!list->value || !list->value->list) return in_->damaged("invalid header");
    survivor_.lists.push_back(std::move(*list));
  }
  for (const std::uint32_t id : head.founder())
    survivor_.founders.push_back(NodeId{static_cast<std::uint8_t>(id)});
  survivor_.begin.position = Position{head.begin()};
  if (head.has_begin_at()) survivor_.begin.made_at = Position{head.begin_at()};
  if (head.has_end()) survivor_.end = Position{head.end()};
  survivor_.is_damaged = head.is_damaged();
  taken_ = head.taken();
  return {};
}

BackupResult<Action> SurvivorFile::decode(const std::string& bytes) {
  auto record = codec_.decode_record(bytes);
  if (!record) return in_->damaged(record.error().text);
  if (!std::holds_alternative<Action>(*record)) return in_->damaged("invalid record");
  return std::get<Action>(std::move(*record));
}

BackupResult<std::optional<Action>> SurvivorFile::take() {
  backup::Record record;
  const auto is_there = in_->next(record);
  if (!is_there) return tl::unexpected(is_there.error());
  if (!*is_there) return std::nullopt;
  if (!record.has_action()) return in_->damaged("the record is neither of a position nor the end");
  auto action = decode(record.action());
  if (!action) return tl::unexpected(action.error());
  if ((last_ && action->position <= *last_) || !survivor_.end ||
      action->position > *survivor_.end) {
    return in_->damaged("a position is out of order or out of range");
  }
  last_ = action->position;
  return std::move(*action);
}

StoreResult<std::optional<Action>> SurvivorFile::next() {
  auto action = take();
  if (action) return std::move(*action);
  return tl::unexpected(StoreError{StoreError::Kind::kCorrupt, action.error()});
}

}  // namespace holdfast::real
