#include "properties/safety/heirs.h"

#include <algorithm>
#include <iterator>
#include <set>

namespace holdfast::properties {
namespace {

std::string entry_named(Position position, const std::string& bytes) {
  return "the entry '" + bytes + "' at position " + std::to_string(position.value);
}

}  // namespace

void HeirsJudge::answered(std::uint64_t file, std::uint64_t cluster, Instant now) {
  if (cluster != file) first_answers_[file].try_emplace(cluster, now);
}

std::string HeirsJudge::acknowledged(const Write& write, Instant now) {
  writes_.push_back(write);
  answered(write.file, write.cluster, now);
  const std::string entry = entry_named(write.position, write.bytes);
  const auto above = resumes_.upper_bound(write.position);
  const std::uint64_t writer = above == resumes_.begin() ? 0 : std::prev(above)->second;
  if (writer > write.cluster) {
    return "cluster " + std::to_string(writer) + " has written " + entry +
           ", but its client still names the older cluster " + std::to_string(write.cluster);
  }
  for (const auto& [heir, first] : first_answers_[write.file]) {
    if (heir <= write.cluster || first >= write.began) continue;
    return "cluster " + std::to_string(write.cluster) + " has acknowledged " + entry +
           ", which was sent after cluster " + std::to_string(heir) +
           " had answered a client with the same file";
  }
  return read(write.position, write.bytes);
}

std::string HeirsJudge::read(Position position, const std::string& bytes) {
  const std::string& first = entries_.try_emplace(position, bytes).first->second;
  if (first == bytes) return "";
  return "a client has seen " + entry_named(position, bytes) + ", and another '" + first + "'";
}

std::string HeirsJudge::check_stream(std::span<const std::optional<Position>> positions) {
  std::optional<Position> last;
  for (const std::optional<Position>& position : positions) {
    if (!position) continue;
    if (position <= last)
      return "a stream's entry at position " + std::to_string(position->value) + " is out of order";
    last = position;
  }
  return "";
}

// A restore may drop an entry that an older cluster has acknowledged, but not one of a cluster that
// was given up when the old one was put back.
bool HeirsJudge::is_dropped(const Write& write) const {
  const auto is_its = [&](const auto& staged) { return staged.second == write.cluster; };
  if (std::ranges::any_of(resumes_, is_its) && !backups_.contains(write.cluster)) return false;
  return std::any_of(backups_.upper_bound(write.cluster), backups_.end(), [&](const auto& later) {
    return !later.second.contains(write.position);
  });
}

std::string HeirsJudge::check_writes(const Log& log) const {
  std::set<std::string> once;
  for (const auto& [position, bytes] : log)
    if (!once.insert(bytes).second) return entry_named(position, bytes) + " is in the log twice";
  for (const Write& write : writes_) {
    if (log.contains(write.position) || is_dropped(write)) continue;
    return "cluster " + std::to_string(write.cluster) + " has acknowledged " +
           entry_named(write.position, write.bytes) + ", which is lost";
  }
  return "";
}

std::string HeirsJudge::check_reader(const Log& seen, const Log& log) {
  for (const auto& [position, bytes] : seen) {
    if (!log.contains(position))
      return "a reader was not told that " + entry_named(position, bytes) + " is lost";
  }
  for (const auto& [position, bytes] : log) {
    if (!seen.empty() && position < seen.rbegin()->first && !seen.contains(position))
      return "a reader has skipped " + entry_named(position, bytes);
  }
  return "";
}

}  // namespace holdfast::properties
