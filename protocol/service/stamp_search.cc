#include "protocol/service/stamp_search.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace holdfast::protocol_service {
namespace {

// Positions read at a time, where there are no entries.
constexpr std::uint64_t kStepMax = 64;

struct Stamped {
  Position position;
  Stamp stamp;
  // Stamp::total_bytes without its own.
  std::uint64_t bytes_before = 0;
};

// After an error it finds nothing more.
class Search {
 public:
  explicit Search(const LearnedLog& log) : log_(log) {}

  const std::optional<ReadError>& error() const { return error_; }

  // The first entry of [from, end).
  std::optional<Stamped> first(Position from, Position end) {
    for (std::uint64_t step = 1; from < end && !error_; step = std::min(2 * step, kStepMax)) {
      const Position last = std::min(from + (step - 1), end.previous());
      const auto entries = log_.read(from, last);
      if (!entries) error_ = entries.error();
      if (entries && !entries->empty()) {
        const Entry& entry = entries->front();
        const auto lost = lost_from_.upper_bound(entry.position);
        const std::uint64_t total =
            entry.stamp.total_bytes + (lost == lost_from_.end() ? 0 : lost->second);
        return Stamped{entry.position,
                       {entry.stamp.time_ms, total, entry.stamp.unsure_from},
                       total - std::min<std::uint64_t>(total, entry.bytes->size())};
      }
      from = last.next();
    }
    return std::nullopt;
  }

  // The last entry that is old.  Requires: all before an old one are old.
  template <typename IsOld>
  std::optional<Stamped> last_old(const IsOld& is_old) {
    std::optional<Stamped> found;
    Position low = log_.begin;
    Position high = log_.end;
    // The first one first: mostly it is not old.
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

  // The last stamped entry that is surely older than `since_ms`, or begins before `bytes_from`.
  std::optional<Stamped> last_before(std::uint64_t since_ms, std::uint64_t bytes_from) {
    std::optional<Stamped> found;
    // An unsure entry may be young, and so may the others of its run.
    for (Position sure_end = log_.end;;
         sure_end = std::min(found->stamp.unsure_from, found->position)) {
      found = last_old([&](const Stamped& entry) {
        const bool is_older = entry.stamp.time_ms < since_ms && entry.position < sure_end;
        return !entry.stamp || is_older || entry.bytes_before < bytes_from;
      });
      if (!found || !found->stamp) return std::nullopt;
      if (!found->stamp.is_unsure() || found->bytes_before < bytes_from) return found;
    }
  }

  // From now on, the difference between two totals counts only the entries that the log has.
  void leave_out_lost_bytes() {
    std::map<Position, std::uint64_t> lost;
    for (const Interval& nops : log_.filled) {
      LostBytes& known = *log_.lost_bytes;
      known.erase(known.begin(), known.lower_bound(log_.begin));
      if (nops.first <= log_.begin) continue;
      if (!known.contains(nops.last)) {
        const auto after = first(nops.last.next(), log_.end);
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
    return first(before ? before->position.next() : log_.begin, log_.end);
  }

 private:
  const LearnedLog& log_;
  std::optional<ReadError> error_;
  // By the position of an entry: the bytes that were lost right before it, or later.
  std::map<Position, std::uint64_t> lost_from_;
};

// What lies `limit` and `more` before `now`; 0: there is no limit, or nothing lies there.
std::uint64_t back_from(std::uint64_t now, std::uint64_t limit, std::uint64_t more) {
  return limit == 0 || limit >= now || more >= now - limit ? 0 : now - limit - more;
}

}  // namespace

ReadResult<Position> find_since(const LearnedLog& log, std::uint64_t since_ms) {
  Search search(log);
  const auto last = search.last_before(since_ms, 0);
  if (search.error()) return tl::unexpected(*search.error());
  return last ? last->position.next() : log.begin;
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
  if (last && hold != nullptr && hold->from <= last->position) {
    report.held_by = hold->name;
    last = search.last_below(hold->from);
  }
  if (oldest) {
    report.oldest_ms = oldest->stamp.time_ms;
    report.bytes = log.last.total_bytes - oldest->bytes_before;
  }
  if (last) {
    report.keep_from = last->position.next();
    report.bytes_to_go = last->stamp ? last->stamp.total_bytes - oldest->bytes_before : 0;
    report.is_due = last_to_go(true).has_value();
  }
  if (search.error()) return tl::unexpected(*search.error());
  return report;
}

}  // namespace holdfast::protocol_service
