// This file has the functions with which a replica reads its learned records, from memory and from
// the store.

#include <algorithm>
#include <utility>

#include "protocol/replica/replica.h"

namespace holdfast {
namespace {

// The most fetches that one round of a catch-up can have.  A replica queues up to this many instead
// of dropping them, because a round waits for its whole timeout if one of its fetches is dropped.
constexpr std::size_t kFetchesOfARound = 64;

}  // namespace

void Replica::on_fetch(const Asker& asker, const FetchRequest& request) {
  const Metadata& metadata = image_.metadata();
  const bool is_empty = metadata.status == Status::kEmpty && !metadata.is_rebuilt_empty();
  if (is_empty || request.to < request.from) return;
  const std::size_t held = reads_in_flight() + waiting_fetches_.size();
  if (held >= std::max(options_.reads_in_flight_max, kFetchesOfARound)) return;
  // A repeated fetch must not keep a slow disk busy.
  const auto is_same = [&](const auto& waiting) {
    return waiting.first.boot == asker.boot && waiting.first.node == asker.node &&
           waiting.first.request == asker.request;
  };
  if (std::ranges::any_of(waiting_fetches_, is_same)) return;
  waiting_fetches_.emplace_back(asker, request);
  serve_waiting_fetches();
}

void Replica::serve_waiting_fetches() {
  if (waiting_fetches_.empty() || reads_in_flight_.is_full()) return;
  reads_in_flight_.add(1);
  scheduler_.spawn_counted(&reads_in_flight_, [this, fetch = waiting_fetches_.front()] {
    serve_fetch(fetch.first, fetch.second);
    reads_in_flight_.remove(1);
    serve_waiting_fetches();
  });
  waiting_fetches_.erase(waiting_fetches_.begin());
}

void Replica::serve_fetch(const Asker& asker, const FetchRequest& request) {
  FetchReply reply = read_for(request);
  if (reply.upto < request.to) ports_.tracer.reach(Point::kFetchCut);
  if (request.is_abridged) {
    for (Action& action : reply.actions)
      action.value = action.value->abridged();
  }
  send(asker, std::move(reply));
}

FetchReply Replica::read_for(const FetchRequest& request) {
  const bool is_sized = request.bytes_max != 0;
  const std::uint64_t more = request.to.value - request.from.value;
  const Position to =
      is_sized ? request.from + std::min(more, request.bytes_max / FetchRequest::kPositionBytes)
               : request.to;
  LearnedRange range =
      read_learned(request.from, to, is_sized ? request.bytes_max : options_.fetch_bytes_max);
  FetchReply reply{.from = request.from,
                   .upto = range.upto,
                   .actions = std::move(range.actions),
                   .begin = image_.begin()};
  std::erase_if(reply.actions,
                [&](const Action& action) { return action.position < reply.begin.position; });
  std::size_t bytes = 0;
  for (std::size_t i = 0; is_sized && i < reply.actions.size(); ++i) {
    bytes += FetchRequest::bytes_of(reply.actions[i]);
    if (i == 0 || bytes <= request.bytes_max) continue;
    reply.upto = reply.actions[i].position.previous();
    reply.actions.resize(i);
  }
  return reply;
}

std::vector<Action> Replica::read_store(Position from, Position to, std::size_t bytes_max) {
  struct Job {
    explicit Job(Scheduler& scheduler) : ended(scheduler) {}

    std::vector<Action> actions;
    std::optional<StoreError> error;
    bool done = false;
    Event ended;
  };

  auto job = std::make_shared<Job>(scheduler_);
  ports_.disk.submit(
      Lane::kBulk,
      [job, store = store_, from, to, bytes_max] {
        auto read = store->read(from, to, bytes_max);
        if (read) {
          job->actions = std::move(*read);
        } else {
          job->error = read.error();
        }
      },
      [this, job] {
        job->done = true;
        job->ended.notify_all();
        if (job->error) listener_.on_store_failed(*job->error);
      });
  // After an error the node stops, which cancels this fiber.
  job->ended.await([&] { return job->done && !job->error; });
  return std::move(job->actions);
}

// At startup the store reads a summary instead of the older records, so it cannot notice a lost
// one.  This function checks that every learned position was found, so that a lost record is not
// mistaken for a position that was never written.
Replica::LearnedRange Replica::read_learned(Position from, Position to, std::size_t bytes_max) {
  const std::vector<Interval> learned = image_.learned_within(from, to);
  LearnedRange range = merge_learned(from, to, bytes_max);
  for (const Interval& run : learned) {
    const Position first = std::max(run.first, image_.begin().position);
    const Position last = std::min(run.last, range.upto);
    const auto found = std::ranges::upper_bound(range.actions, last, {}, &Action::position) -
                       std::ranges::lower_bound(range.actions, first, {}, &Action::position);
    if (first > last || static_cast<std::uint64_t>(found) > last.value - first.value) continue;
    listener_.on_store_failed({StoreError::Kind::kCorrupt,
                               "the directory has lost an entry among the positions " +
                                   std::to_string(first.value) + " to " +
                                   std::to_string(last.value)});
    // The failure stops the node, which cancels this fiber, so the wait never returns.
    progress_.await([] { return false; });
  }
  return range;
}

Replica::LearnedRange Replica::merge_learned(Position from, Position to, std::size_t bytes_max) {
  HOLDFAST_REQUIRE(from <= to && bytes_max > 0, from, to, bytes_max);
  LearnedRange range{.actions = {}, .upto = to};
  // The records in memory are copied before the disk is read, because a record that becomes durable
  // during the read may be evicted from memory and be missing from both results.
  std::vector<Action> memory;
  image_.runs().for_each(from, to, [&](const RecordRun& run) {
    if (run.first.learned) run.copy_to(memory, from, to);
  });
  std::vector<Action> stored;
  if (image_.learned_on_disk(from, to)) stored = read_store(from, to, bytes_max);

  std::size_t bytes = 0;
  range.actions.reserve(stored.size());
  auto disk = stored.begin();
  auto fresh = memory.begin();
  // A read that reached `bytes_max` says nothing about the positions after its last record.
  std::size_t stored_bytes = 0;
  for (const Action& action : stored)
    stored_bytes += action.value ? action.value->size() : 0;
  const bool cut = stored_bytes >= bytes_max && !stored.empty();
  const Position disk_upto = cut ? stored.back().position : to;
  while (disk != stored.end() || fresh != memory.end()) {
    const bool from_memory =
        disk == stored.end() || (fresh != memory.end() && fresh->position <= disk->position);
    Action& action = from_memory ? *fresh : *disk;
    if (action.position > disk_upto) break;
    if (bytes >= bytes_max) {
      range.upto = action.position.previous();
      return range;
    }
    if (from_memory && disk != stored.end() && disk->position == fresh->position) ++disk;
    if (action.learned) {
      bytes += action.value->size();
      range.actions.push_back(std::move(action));
    }
    from_memory ? ++fresh : ++disk;
  }
  range.upto = disk_upto;
  return range;
}

void Replica::with_record(Position p, std::function<void(std::optional<Action>)> serve) {
  if (reads_in_flight_.is_full()) return;
  reads_in_flight_.add(1);
  scheduler_.spawn_counted(&reads_in_flight_, [this, p, serve = std::move(serve)] {
    LearnedRange range = read_learned(p, p, 1);
    reads_in_flight_.remove(1);
    serve_waiting_fetches();
    // A truncation that is not durable yet would move `begin` past `p` before the reply could
    // leave, so the request is dropped.
    if (about_to_truncate(p)) return;
    // If `p` was truncated during the read, the acceptor needs no record to answer TRUNCATED.
    const bool truncated = p < image_.begin().position;
    HOLDFAST_CHECK(truncated || range.actions.size() == 1, p);
    serve(truncated ? std::nullopt : std::optional(std::move(range.actions.front())));
  });
}

}  // namespace holdfast
