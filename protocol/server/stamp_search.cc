#include "protocol/server/stamp_search.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "protocol/env/lowered_limits.h"

namespace holdfast::protocol_server {
namespace {

// A search reads at most this many positions at a time while it skips positions without entries.
constexpr std::uint64_t kStepMax = 64;

struct Stamped {
  Position position;
  Stamp stamp;
  // The log's running total of appended bytes just before this entry.
  std::uint64_t bytes_before = 0;
};

// Searches a log by its entries' stamps: their times and running totals of bytes.  After a read has
// failed, every search finds nothing, and error() says why.  A bisection needs dense numbers, so
// all positions in this class are slots (protocol/model/restore_gaps.h).
class Search {
 public:
  explicit Search(const LearnedLog& log)
      : log_(log),
        begin_(log.gaps.slot_of(log.begin)),
        end_(log.gaps.slot_of(log.end)) {}

  const std::optional<ReadError>& error() const { return error_; }

  // Returns the first entry at or above `from` and below `end`.
  std::optional<Stamped> first(Position from, Position end) {
    for (std::uint64_t step = 1; from < end && !error_;
         step = std::min(2 * step, lowered(Limit::kSearchStep, kStepMax))) {
      const Position last = std::min(from + (step - 1), end.previous());
      const auto entries = log_.read(log_.gaps.position_of(from), log_.gaps.position_of(last));
      if (!entries) error_ = entries.error();
      if (entries && !entries->empty()) {
        const Entry& entry = entries->front();
        const Position slot = log_.gaps.slot_of(entry.position);
        const auto lost = lost_from_.upper_bound(slot);
        const std::uint64_t total =
            entry.stamp.total_bytes + (lost == lost_from_.end() ? 0 : lost->second);
        return Stamped{slot,
                       {entry.stamp.time_ms, total, entry.stamp.unsure_from},
                       total - std::min<std::uint64_t>(total, entry.bytes->size())};
      }
      from = last.next();
    }
    return std::nullopt;
  }

  // Returns the last entry for which `is_old` is true.  Requires: `is_old` is also true for all
  // entries before that one.
  template <typename IsOld>
  std::optional<Stamped> last_old(const IsOld& is_old) {
    std::optional<Stamped> found;
    Position low = begin_;
    Position high = end_;
    // The search tries the first entry before it bisects, because usually not even that entry is
    // old.
    for (Position at = low; low < high; at = low + (high.value - low.value) / 2) {
      const auto entry = first(at, high);
      if (entry && is_old(*entry)) {
        found = entry;
        low = entry->position.next();
      } else {
        high = at;
      }
    }
    return found;
  }

  std::optional<Stamped> last_below(Position end) {
    return last_old([end](const Stamped& entry) { return entry.position < end; });
  }

  // Returns the last entry with a timestamp that is surely older than `since_ms`, or before which
  // the log's running total of bytes is below `bytes_from`.
  std::optional<Stamped> last_before(std::uint64_t since_ms, std::uint64_t bytes_from) {
    std::optional<Stamped> found;
    // An entry whose timestamp is flagged as unreliable may be young, and so may the flagged
    // entries before it.  So the search is repeated below the first of them.
    for (Position sure_end = end_;;
         sure_end = std::min(found->stamp.unsure_from, found->position)) {
      found = last_old([&](const Stamped& entry) {
        const bool is_older = entry.stamp.time_ms < since_ms && entry.position < sure_end;
        return !entry.stamp || is_older || entry.bytes_before < bytes_from;
      });
      if (!found || !found->stamp) return std::nullopt;
      if (!found->stamp.is_unsure() || found->bytes_before < bytes_from) return found;
    }
  }

  // Each entry carries a running total of the bytes appended, which may include appends that an
  // election has replaced by NOPs.  This makes later searches subtract those bytes.
  void leave_out_lost_bytes() {
    std::map<Position, std::uint64_t> lost;
    for (const Interval& nops : log_.filled) {
      LostBytes& known = *log_.lost_bytes;
      known.erase(known.begin(), known.lower_bound(begin_));
      if (nops.first <= begin_) continue;
      if (!known.contains(nops.last)) {
        const auto after = first(nops.last.next(), end_);
        const auto before = after && after->stamp ? last_below(nops.first) : std::nullopt;
        if (!after || error_) break;
        const std::uint64_t total =
            before && before->stamp ? before->stamp.total_bytes : after->bytes_before;
        known[nops.last] = {after->position,
                            after->bytes_before - std::min(total, after->bytes_before)};
      }
      lost.insert(known.at(nops.last));
    }
    std::uint64_t sum = 0;
    for (auto each = lost.rbegin(); each != lost.rend(); ++each)
      lost_from_[each->first] = sum += each->second;
  }

  std::optional<Stamped> first_stamped() {
    const auto before = last_old([](const Stamped& entry) { return !entry.stamp; });
    return first(before ? before->position.next() : begin_, end_);
  }

 private:
  const LearnedLog& log_;
  const Position begin_;
  const Position end_;
  std::optional<ReadError> error_;
  // Maps the position of an entry to the size of the appends that elections replaced by NOPs right
  // before that entry or later.
  std::map<Position, std::uint64_t> lost_from_;
};

// Returns `now - limit - more`.  Returns 0 if `limit` is 0, which means no limit, or if the result
// would not be positive.
std::uint64_t back_from(std::uint64_t now, std::uint64_t limit, std::uint64_t more) {
  return limit == 0 || limit >= now || more >= now - limit ? 0 : now - limit - more;
}

}  // namespace

ReadResult<Position> find_since(const LearnedLog& log, std::uint64_t since_ms) {
  Search search(log);
  const auto last = search.last_before(since_ms, 0);
  if (search.error()) return tl::unexpected(*search.error());
  return last ? log.gaps.position_of(last->position).next() : log.begin;
}

ReadResult<RetentionReport> plan_retention(const LearnedLog& log,
                                           const Retention& retention,
                                           std::uint64_t now_ms) {
  RetentionReport report{.retention = retention, .begin = log.begin, .keep_from = log.begin};
  Search search(log);
  const auto last_to_go = [&](bool with_slack) {
    const auto back = [with_slack](std::uint64_t now, std::uint64_t limit) {
      return back_from(now, limit, with_slack ? limit / kRetentionSlack : 0);
    };
    return search.last_before(back(now_ms, retention.age_ms),
                              back(log.last.total_bytes, retention.bytes));
  };
  search.leave_out_lost_bytes();
  const auto oldest = search.first_stamped();
  auto last = oldest ? last_to_go(false) : std::nullopt;
  const Retention::Hold* const hold = retention.lowest_hold();
  if (last && hold != nullptr && log.gaps.slot_of(hold->from) <= last->position) {
    report.held_by = hold->name;
    last = search.last_below(log.gaps.slot_of(hold->from));
  }
  if (oldest) {
    report.oldest_ms = oldest->stamp.time_ms;
    report.bytes = log.last.total_bytes - oldest->bytes_before;
  }
  if (last) {
    report.keep_from = log.gaps.position_of(last->position).next();
    report.bytes_to_go = last->stamp ? last->stamp.total_bytes - oldest->bytes_before : 0;
    report.is_due = last_to_go(true).has_value();
  }
  if (search.error()) return tl::unexpected(*search.error());
  return report;
}

}  // namespace holdfast::protocol_server
