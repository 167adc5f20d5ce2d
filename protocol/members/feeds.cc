#include "protocol/members/feeds.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/fiber/stack_note.h"
#include "protocol/model/events.h"
#include "protocol/paxos/links.h"

namespace holdfast {
namespace {

// This machine stops counting a listener as its own if the listener has sent no request for this
// many times feed_hold(), the time for which a request may wait for new entries.
constexpr std::int64_t kHoldsKept = 4;
// Without automatic elections, a machine that has not been up to date for this many times
// feed_hold() (the longest wait of a request for new entries) may be cut off.  It then lets a
// non-voting machine copy the log from it only as a last resort.
constexpr std::int64_t kHoldsOld = 15;
constexpr Duration kSentAwayFor = Duration::seconds(60);
// The cap on the age that a machine reports, which is the time since it was last up to date.
constexpr Duration kAgeTold = Duration::seconds(24 * 3600);

}  // namespace

bool Feeds::is_free(const Place& place) const {
  return !place.is_open && place.asked + feed_hold(w_.options) * kHoldsKept < w_.scheduler.now();
}

void Feeds::keep_places() {
  const Links links(w_);
  for (auto& [line, place] : places_)
    if (!place.is_open && links.is_sending(links.on(line))) place.asked = w_.scheduler.now();
}

std::size_t Feeds::count() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(places_, [&](const auto& entry) { return !is_free(entry.second); }));
}

std::vector<Feeds::Fed> Feeds::fed() const {
  std::vector<Fed> all;
  for (const auto& [line, place] : places_)
    if (!is_free(place)) all.push_back(place.listener);
  return all;
}

bool Feeds::kick(std::string_view address) {
  const auto found = std::ranges::find_if(
      places_, [&](const auto& entry) { return entry.second.listener.address == address; });
  if (found == places_.end()) return false;
  const Instant now = w_.scheduler.now();
  std::erase_if(kicked_, [&](const auto& entry) { return entry.second < now; });
  kicked_[found->second.listener.directory] = now + kSentAwayFor;
  refuse(found->first, FeedRefusal::kSentAway);
  return true;
}

// Listeners copy the log from a member or from each other, and so form a tree.  Returns the
// listeners from the top of that tree down to this machine.  A member's path is empty.
std::vector<DirectoryId> Feeds::path() const {
  if (votes()) return {};
  std::vector<DirectoryId> path = listener_.path();
  path.push_back(w_.replica.image().metadata().directory);
  return path;
}

Duration Feeds::age() const {
  if (coordinator_.elected()) return {};
  // The age, the time since this machine was last up to date, is clamped because the clock may
  // jump.
  return std::clamp(w_.scheduler.now() - freshness_.complete_at(), Duration(), kAgeTold);
}

bool Feeds::knows_settings() const {
  const Metadata& metadata = w_.replica.image().metadata();
  // A store that was rebuilt after damage has kept its entries, but lost its member list.  The
  // first list that it receives may be older than those entries, so having a list is not enough.
  if (metadata.is_rebuilt_empty()) return freshness_.has_heard_of_all();
  // Having no list is fine if this directory is not EMPTY, or if an upstream has served it without
  // sending a list.  Either shows that the log has no list.
  return w_.members.list() || metadata.status != Status::kEmpty || listener_.was_fed();
}

// Returns true if this machine has not been up to date for too long.  The limit grows with the
// number of machines through which a listener gets the log, because in an idle cluster each of them
// delays the coordinator's news by feed_hold().
bool Feeds::is_out_of_touch() const {
  const auto depth =
      static_cast<std::int64_t>(listener_.listens() ? listener_.path().size() + 1 : 0);
  return has_elector() && age() > age_limit(w_.options) + feed_hold(w_.options) * depth;
}

FeedRefusal Feeds::judge(ConnectionId line, const FeedRequest& request) {
  const auto kicked = kicked_.find(request.directory);
  if (kicked != kicked_.end() && w_.scheduler.now() < kicked->second) return FeedRefusal::kSentAway;
  const bool is_known = places_.contains(line);
  // A listener (a machine without a vote) that has lost the machine that it copies the log from
  // refuses new listeners.  It keeps serving the present ones while it searches for another source.
  const bool has_log = votes() || (is_known ? listener_.was_fed() : listener_.is_fed());
  if (!has_log || (has_elector() && !knows_settings())) return FeedRefusal::kNotVoting;
  if (coordinator_.claims() && !request.last_resort) return FeedRefusal::kCoordinates;
  const std::vector<DirectoryId> path = this->path();
  const bool is_above = std::ranges::find(path, request.directory) != path.end();
  if (is_above && request.directory != DirectoryId{}) return FeedRefusal::kCircle;
  if (path.size() >= Listener::kDepthMax) return FeedRefusal::kTooDeep;
  if (votes() && !keeps_age()) freshness_.restart(w_.scheduler.now());
  const bool is_old = has_elector() ? is_out_of_touch() : age() > feed_hold(w_.options) * kHoldsOld;
  // On a link that has just become slow, the coordinator's announcements are stuck behind its
  // entries.  So a high age is excused while bytes still move and this machine has every position
  // that it has heard of.
  const bool is_news_late =
      freshness_.complete_at() == freshness_.heard_at() && Links(w_).any_moves();
  if (is_old && !is_news_late && !request.last_resort) return FeedRefusal::kOutOfDate;
  if (is_known) return FeedRefusal::kNone;
  std::erase_if(places_, [&](const auto& entry) { return is_free(entry.second); });
  return places_.size() < w_.options.feeds_max ? FeedRefusal::kNone : FeedRefusal::kFull;
}

// Refuses a listener's request to copy the log from this machine.  The refusal names the listeners
// that already copy from this machine, because the refused one may be able to copy from them.
void Feeds::refuse(ConnectionId line, FeedRefusal refusal) {
  w_.ports.tracer.reach(Point::kFeedRefused);
  places_.erase(line);
  FeedReply reply{.refusal = refusal, .learned = {}};
  for (const auto& [other, place] : places_)
    if (!place.listener.address.empty()) reply.others.push_back(place.listener.address);
  non_voter_channel_.say(line, std::move(reply));
}

void Feeds::on_request(ConnectionId line, std::uint64_t version, const FeedRequest& request) {
  const FeedRefusal refusal = judge(line, request);
  if (refusal != FeedRefusal::kNone) return refuse(line, refusal);
  const auto [at, is_new] = places_.try_emplace(line);
  if (is_new) {
    w_.ports.tracer.record(EventKind::kFeeding, {places_.size(), w_.options.feeds_max});
  }
  Place& place = at->second;
  place.asked = w_.scheduler.now();
  place.listener = {
      request.address, request.client_address, request.http_address, request.directory};
  place.listener.lacks_list = version == 0 && w_.members.version() != 0;
  // A listener has only one open request at a time, so a second one is not served.
  if (std::exchange(place.is_open, true)) return;
  w_.scheduler.spawn_counted(&places_,
                             [this, line, version, request] { answer(line, version, request); });
}

void Feeds::answer(ConnectionId line, std::uint64_t version, const FeedRequest& request) {
  const Position from = request.from;
  const std::uint64_t bytes_max = request.bytes_max;
  const LogImage& image = w_.replica.image();
  const Instant deadline = w_.scheduler.now() + feed_hold(w_.options);
  const StackNote note(w_.scheduler, "feed", [&](StateHash& hash) {
    hash.add(line);
    hash.add(version);
    hash.add(from);
    if (bytes_max != 0) hash.add(bytes_max);
    if (request.known_hash != 0) hash.add(request.known_hash);
    if (request.without_entries) hash.add(std::string_view("without entries"));
    hash.add(deadline);
  });
  const auto is_over = [&] {
    return !places_.contains(line) || !image.missing(from) || w_.members.version() > version;
  };
  {
    const NotedWait wait(w_.scheduler, "for news");
    maybe(w_.replica.progress().await_until(deadline, is_over));
  }
  FetchReply reply{.from = from, .upto = {from.value - 1}, .actions = {}, .begin = image.begin()};
  const Position end = image.first_missing(from);
  const bool has_entries = from >= reply.begin.position && end > from;
  if (request.without_entries) {
    if (has_entries) reply.upto = end.previous();
  } else if (has_entries) {
    const Position last = std::min(end.previous(), from + (w_.options.fetch_positions_max - 1));
    reply = w_.replica.read_for({from, bytes_max == 0 ? last : end.previous(), bytes_max});
    std::erase_if(reply.actions, [&](const Action& action) {
      return request.known_hash != 0 && action.position == from &&
             comparison_hash(*action.value) == request.known_hash;
    });
  } else if (const Position own = image.first_needed();
             own < from && own > reply.begin.position && age() < feed_hold(w_.options) &&
             w_.options.comparisons == Comparisons::kOn) {
    // The listener is ahead of this up-to-date machine, so it may have another log.  It gets this
    // machine's last entry, to compare with its own.
    reply = w_.replica.read_for({own.previous(), own.previous(), bytes_max});
  }
  const auto place = places_.find(line);
  if (place == places_.end()) return;
  place->second.is_open = false;
  place->second.asked = w_.scheduler.now();
  non_voter_channel_.say(
      line,
      FeedReply{
          .refusal = FeedRefusal::kNone, .learned = std::move(reply), .path = path(), .age = age()},
      w_.members.version() > version ? NonVoterChannel::Attachment::kMembers
                                     : NonVoterChannel::Attachment::kNothing);
}

void Feeds::add_state(StateHash& hash) const {
  hash.add(places_.size());
  for (const auto& [directory, until] : kicked_) {
    hash.add(directory);
    hash.add(until);
  }
  if (keeps_age()) freshness_.add_state(hash);
  if (has_elector() && w_.replica.image().metadata().is_rebuilt_empty())
    hash.add(std::uint64_t{knows_settings()});
  for (const auto& [line, place] : places_) {
    hash.add(line);
    hash.add(place.listener.address);
    hash.add(place.listener.directory);
    hash.add(place.asked);
    hash.add(std::uint64_t{place.is_open});
  }
}

void Feeds::check_state() const {
  std::size_t open = 0;
  for (const auto& [line, place] : places_)
    open += place.is_open ? 1 : 0;
  // The fiber of a listener that has lost its place may still run.
  HOLDFAST_CHECK(open <= w_.scheduler.fibers_counted_in(&places_), open);
  HOLDFAST_CHECK(places_.size() <= w_.options.feeds_max, places_.size());
}

}  // namespace holdfast
