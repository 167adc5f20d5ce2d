#include "storage/rescue.h"

#include <algorithm>
#include <compare>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "protocol/model/quorum.h"
#include "protocol/model/text.h"

namespace holdfast::storage {
namespace {

// A KnownList is a member list that some survivor (a data directory that is left of the cluster)
// has learned or voted for.
struct KnownList {
  MemberList list;
  // `is_chosen` is false if the surviving directories have only voted for the list, and none knows
  // that it was chosen.
  bool is_chosen = true;
  // `at` is the position of the learned record that holds the list, if a survivor still has it.
  std::optional<Position> at;
};

class KnownLists {
 public:
  explicit KnownLists(const std::vector<Survivor>& survivors) {
    for (const Survivor& survivor : survivors) {
      if (!survivor.founders.empty()) add({.list = founders_of(survivor)});
      if (survivor.metadata.list) add({.list = *survivor.metadata.list});
      for (const Action& action : survivor.lists) {
        add({.list = *action.value->list,
             .is_chosen = action.learned,
             .at = action.learned ? std::optional(action.position) : std::nullopt});
      }
    }
  }

  // Returns the highest version of the member list that any surviving directory has learned or
  // voted for, or nullopt if not even the initial members are known.
  std::optional<std::uint64_t> top() const {
    if (lists_.empty()) return std::nullopt;
    return std::ranges::max(lists_, {}, version_of).list.version;
  }

  // Returns the chosen list of `version`, or null if no survivor knows it.
  const KnownList* chosen(std::uint64_t version) const {
    const auto at = std::ranges::find_if(lists_, [&](const KnownList& known) {
      return known.is_chosen && version_of(known) == version;
    });
    return at == lists_.end() ? nullptr : &*at;
  }

  // Returns the chosen list of `version` if it is known, and otherwise all lists of that version
  // that a survivor voted for.
  std::vector<const KnownList*> candidates(std::uint64_t version) const {
    if (const KnownList* const one = chosen(version)) return {one};
    std::vector<const KnownList*> all;
    for (const KnownList& known : lists_)
      if (version_of(known) == version) all.push_back(&known);
    return all;
  }

  const KnownList* latest() const {
    const KnownList* latest = nullptr;
    for (const KnownList& known : lists_)
      if (known.is_chosen && (!latest || version_of(*latest) < version_of(known))) latest = &known;
    return latest;
  }

  const std::vector<KnownList>& all() const { return lists_; }

 private:
  static std::uint64_t version_of(const KnownList& known) { return known.list.version; }

  static MemberList founders_of(const Survivor& survivor) {
    MemberList list{.founders = survivor.metadata.config};
    for (const NodeId id : survivor.founders)
      list.members.push_back({.id = id});
    return list;
  }

  void add(KnownList known) {
    const auto same = std::ranges::find(lists_, known.list, &KnownList::list);
    if (same == lists_.end()) {
      lists_.push_back(std::move(known));
      return;
    }
    same->is_chosen = same->is_chosen || known.is_chosen;
    if (!same->at) same->at = known.at;
  }

  std::vector<KnownList> lists_;
};

// Returns true if `survivor` votes as the member `seat`, or would as soon as it hears of the member
// list, and no surviving directory knows that the member has since voted with a newer disk.
bool holds_seat(const Survivor& survivor,
                const ListedMember& seat,
                const std::vector<Survivor>& survivors) {
  const Metadata& metadata = survivor.metadata;
  const bool is_named = metadata.status == Status::kEmpty && metadata.directory != DirectoryId{} &&
                        metadata.directory == seat.directory;
  const bool votes = metadata.status == Status::kVoting && metadata.member == seat.id &&
                     seat.first_life <= metadata.incarnation;
  if (!is_named && !votes) return false;
  const Incarnation life = is_named ? seat.first_life : metadata.incarnation;
  return std::ranges::none_of(
      survivors, [&](const Survivor& other) { return other.metadata.known.voted(seat.id) > life; });
}

// Returns the members of `list` whose newest data directory is among `survivors`.
std::vector<NodeId> present(const MemberList& list, const std::vector<Survivor>& survivors) {
  std::vector<NodeId> ids;
  for (const ListedMember& seat : list.members) {
    const bool is_here = std::ranges::any_of(
        survivors, [&](const Survivor& survivor) { return holds_seat(survivor, seat, survivors); });
    if (is_here) ids.push_back(seat.id);
  }
  return ids;
}

std::string join(const std::vector<NodeId>& ids) {
  std::string text;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (i > 0) text += i + 1 == ids.size() ? " and " : ", ";
    text += std::to_string(int{ids[i].value});
  }
  return text;
}

// Explains why the members of `list` may have chosen an entry that none of the surviving
// directories has.  Returns an empty string if that is impossible.
std::string may_miss_of(const MemberList& list, const std::vector<Survivor>& survivors) {
  const std::vector<NodeId> here = present(list, survivors);
  const Quorum quorum(list.members.size());
  if (quorum.lost(here.size())) return "";
  std::vector<NodeId> all;
  std::vector<NodeId> gone;
  for (const ListedMember& seat : list.members) {
    all.push_back(seat.id);
    if (!std::ranges::binary_search(here, seat.id)) gone.push_back(seat.id);
  }
  return fmt::format(
      "{} of the members {} were enough to acknowledge an entry, and there is no voting directory "
      "of {} here",
      quorum.size(),
      join(all),
      join(gone));
}

std::string may_miss(const std::vector<Survivor>& survivors,
                     const std::optional<Position>& certain_upto) {
  const KnownLists lists(survivors);
  const auto top = lists.top();
  if (!top) return "nothing here tells who the members were";
  for (const KnownList* const known : lists.candidates(*top))
    if (std::string why = may_miss_of(known->list, survivors); !why.empty()) return why;
  if (*top == 0) return "";
  const KnownList* const chosen = lists.chosen(*top);
  const bool is_closed = chosen != nullptr && chosen->at && certain_upto &&
                         chosen->at->value <= certain_upto->value + 1;
  if (is_closed) return "";
  const KnownList* const before = lists.chosen(*top - 1);
  if (before == nullptr) return "nothing here tells who the members were before the last change";
  return may_miss_of(before->list, survivors);
}

// The vote with the higher ballot is better.  The digest breaks ties, so that the result does not
// depend on the order of the survivors.
bool is_better(const Action& vote, const Action& than) {
  return std::tuple(vote.performed, vote.value->digest()) >
         std::tuple(than.performed, than.value->digest());
}

StoreError foreign(const Survivor& survivor, const Survivor& other, std::string_view why) {
  return {StoreError::Kind::kForeign, fmt::format("{} and {} {}", survivor.name, other.name, why)};
}

}  // namespace

std::optional<StoreError> refuse_to_merge(const std::vector<Survivor>& survivors) {
  for (std::size_t i = 1; i < survivors.size(); ++i) {
    for (std::size_t j = 0; j < i; ++j) {
      const Metadata& a = survivors[j].metadata;
      const Metadata& b = survivors[i].metadata;
      if (a.cluster != b.cluster || a.log != b.log) {
        return foreign(survivors[j],
                       survivors[i],
                       fmt::format("are of different logs: log {} of cluster {}, and log {} of "
                                   "cluster {}; merge those of one log",
                                   a.log,
                                   a.cluster,
                                   b.log,
                                   b.cluster));
      }
      // `config` is a hash of the log's initial members.  It is 0 in a newly added member that has
      // not heard it yet, and then matches any other value.
      if (a.config != b.config && a.config != 0 && b.config != 0) {
        return foreign(survivors[j],
                       survivors[i],
                       "are of logs that different members founded; merge those of one log");
      }
      if (a.founding.contradicts(b.founding)) {
        return foreign(survivors[j],
                       survivors[i],
                       "are of different logs with the same cluster id; merge those of one log");
      }
      // Two directories with the same identity are refused as copies only if both have records,
      // because an empty one may have been started in the place of the other.  A damaged directory
      // may be the one from which the other was rebuilt.
      const bool has_both = survivors[j].end && survivors[i].end && !survivors[j].is_damaged &&
                            !survivors[i].is_damaged;
      if (has_both && a.member == b.member && a.incarnation == b.incarnation &&
          a.directory == b.directory) {
        return foreign(survivors[j],
                       survivors[i],
                       fmt::format("are copies of one directory, of member {}; merge only the "
                                   "newer one",
                                   int{a.member.value}));
      }
    }
  }
  return std::nullopt;
}

MemberList newest_list_among(const std::vector<Survivor>& survivors) {
  const KnownLists lists(survivors);
  return lists.latest() == nullptr ? MemberList() : lists.latest()->list;
}

Retention retention_among(const std::vector<Survivor>& survivors) {
  const KnownLists lists(survivors);
  const KnownList* const latest = lists.latest();
  Retention kept = latest == nullptr ? Retention() : latest->list.retention;
  // Returns the retention limit (an age or a size) that keeps more entries.  0 means no limit.
  const auto wider = [](std::uint64_t a, std::uint64_t b) {
    return a == 0 || b == 0 ? 0 : std::max(a, b);
  };
  for (const KnownList& known : lists.all()) {
    if (latest != nullptr && known.list.version <= latest->list.version) continue;
    const Retention& voted = known.list.retention;
    kept.age_ms = wider(kept.age_ms, voted.age_ms);
    kept.bytes = wider(kept.bytes, voted.bytes);
    for (const Retention::Hold& hold : voted.holds) {
      const auto at = std::ranges::lower_bound(kept.holds, hold.name, {}, &Retention::Hold::name);
      if (at != kept.holds.end() && at->name == hold.name) {
        at->from = std::min(at->from, hold.from);
      } else if (kept.holds.size() < Retention::kHoldsMax) {
        kept.holds.insert(at, hold);
      }
    }
  }
  return kept;
}

std::vector<NodeId> quorum_among(const std::vector<Survivor>& survivors) {
  const KnownLists lists(survivors);
  const KnownList* const latest = lists.latest();
  if (latest == nullptr) return {};
  std::vector<NodeId> here = present(latest->list, survivors);
  for (const Survivor& survivor : survivors)
    if (survivor.is_damaged || !survivor.metadata.lost.empty())
      std::erase(here, survivor.metadata.member);
  if (!Quorum(latest->list.members.size()).reached(here.size())) here.clear();
  return here;
}

Rescue::Rescue(std::vector<Source> sources) {
  HOLDFAST_REQUIRE(!sources.empty());
  for (Source& source : sources) {
    const Survivor& survivor = source.survivor;
    begin_ = std::max(begin_, survivor.begin.position);
    end_ = std::max(end_, survivor.end);
    // `settled.upto` is the end of the log at the last election that this member confirmed.  Every
    // position up to it was chosen, even if none of these directories has it.
    const ChosenUpto& settled = survivor.metadata.settled;
    if (settled.ballot != Ballot{}) end_ = std::max(end_, std::optional(settled.upto));
    end_ = std::max(end_, survivor.metadata.lost.last());
    readers_.push_back({.survivor = std::move(source.survivor), .records = source.records});
  }
  next_ = begin_;
}

StoreResult<void> Rescue::advance(Reader& reader) {
  do {
    auto next = reader.records->next();
    if (!next) return tl::unexpected(next.error());
    reader.action = std::move(*next);
  } while (reader.action && reader.action->position < begin_);
  return {};
}

StoreResult<void> Rescue::start() {
  started_ = true;
  for (Reader& reader : readers_)
    if (auto read = advance(reader); !read) return read;
  return {};
}

StoreResult<std::optional<Rescued>> Rescue::next() {
  if (!started_) {
    if (const auto read = start(); !read) return tl::unexpected(read.error());
  }
  while (true) {
    std::optional<Position> position;
    for (const Reader& reader : readers_) {
      if (!reader.action || (position && *position <= reader.action->position)) continue;
      position = reader.action->position;
    }
    if (!position) {
      finish();
      return std::nullopt;
    }
    auto rescued = take(*position);
    if (!rescued || *rescued) return rescued;
  }
}

// Merges the records at `position`.  Returns nullopt if none has a learned value, or a vote that
// may have been chosen.
StoreResult<std::optional<Rescued>> Rescue::take(Position position) {
  HOLDFAST_REQUIRE(position >= next_, position, next_);
  const Reader* learned = nullptr;
  const Reader* voted = nullptr;
  for (const Reader& reader : readers_) {
    if (!reader.action || reader.action->position != position || !reader.action->value) continue;
    const Action& action = *reader.action;
    if (action.learned && learned != nullptr && *learned->action->value != *action.value) {
      return tl::unexpected(StoreError{
          StoreError::Kind::kConflict,
          fmt::format(
              "position {}: {} says that {} was chosen, and {} says {}; one of them is an old copy "
              "of a directory, or belongs to a log that diverged: merge without it",
              position.value,
              learned->survivor.name,
              value_text(*learned->action->value),
              reader.survivor.name,
              value_text(*action.value))});
    }
    if (action.learned) learned = &reader;
    if (is_void(action)) continue;
    if (voted == nullptr || is_better(action, *voted->action)) voted = &reader;
  }
  if (next_ < position) note({next_, position.previous()}, Certainty::kUnknown);
  next_ = position.next();
  std::optional<Rescued> rescued;
  if (const Reader* const from = learned != nullptr ? learned : voted) {
    rescued = {.position = position,
               .certainty = learned != nullptr ? Certainty::kLearned : Certainty::kVoted,
               .value = *from->action->value};
  }
  note({position, position}, rescued ? rescued->certainty : Certainty::kUnknown);
  for (Reader& reader : readers_) {
    if (!reader.action || reader.action->position != position) continue;
    if (const auto read = advance(reader); !read) return tl::unexpected(read.error());
  }
  return rescued;
}

bool Rescue::is_void(const Action& vote) const {
  return std::ranges::any_of(readers_, [&](const Reader& reader) {
    const ChosenUpto& settled = reader.survivor.metadata.settled;
    return vote.position > settled.upto && vote.performed < settled.ballot;
  });
}

void Rescue::note(Interval positions, Certainty certainty) {
  if (certainty == Certainty::kLearned) return;
  auto& ranges = report_.uncertain;
  if (!ranges.empty() && ranges.back().why == certainty &&
      ranges.back().positions.last.next() == positions.first) {
    ranges.back().positions.last = positions.last;
  } else {
    ranges.push_back({positions, certainty});
  }
}

void Rescue::finish() {
  if (end_ && next_ <= *end_) note({next_, *end_}, Certainty::kUnknown);
  if (end_) next_ = std::max(next_, end_->next());
  const Position first =
      report_.uncertain.empty() ? next_ : report_.uncertain.front().positions.first;
  if (first > begin_) report_.certain_upto = first.previous();
  std::vector<Survivor> survivors;
  for (const Reader& reader : readers_)
    survivors.push_back(reader.survivor);
  report_.may_miss = may_miss(survivors, report_.certain_upto);
  if (report_.may_miss.empty()) report_.may_miss = lost_for_good();
}

std::string Rescue::lost_for_good() const {
  for (const UncertainRange& range : report_.uncertain) {
    for (const Reader& reader : readers_) {
      const auto lost = reader.survivor.metadata.lost.first_from(range.positions.first);
      if (!lost || *lost > range.positions.last) continue;
      return fmt::format(
          "damage has destroyed the chosen entry of position {} in {}, and no other directory has "
          "learned it",
          lost->value,
          reader.survivor.name);
    }
  }
  return "";
}

}  // namespace holdfast::storage
