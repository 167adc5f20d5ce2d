#include "scenarios/cluster/application.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "protocol/env/hash.h"

#include "protocol/fiber/scope.h"
#include "protocol/follower.h"
#include "protocol/model/events.h"

#include "scenarios/cluster/client_events.h"
#include "scenarios/cluster/foreign_frames.h"
#include "scenarios/cluster/wanted_members.h"

namespace holdfast::scenarios {

void Notebook::note(const IdempotencyKey& key, const Payload& bytes, Outcome outcome) {
  const auto it = std::find_if(
      attempts_.begin(), attempts_.end(), [&](const Attempt& each) { return each.key == key; });
  if (it != attempts_.end()) {
    it->outcome = outcome;
    return;
  }
  attempts_.push_back({.key = key, .bytes = bytes, .outcome = outcome});
  if (attempts_.size() > kAttemptsMax) attempts_.pop_front();
}

void Notebook::acknowledged(Position p) {
  if (!last_acknowledged_ || *last_acknowledged_ < p) last_acknowledged_ = p;
}

std::optional<Notebook::Attempt> Notebook::pick(std::uint64_t draw) const {
  if (attempts_.empty()) return std::nullopt;
  const std::size_t start = mix(draw, 1) % attempts_.size();
  if (mix(draw, 2) % 4 != 0) {
    for (std::size_t i = 0; i < attempts_.size(); ++i) {
      const Attempt& each = attempts_[(start + i) % attempts_.size()];
      if (each.outcome == Outcome::kUnknown) return each;
    }
  }
  return attempts_[start];
}

Application::Application(Node& node, Ports ports, Notebook& notebook, const Settings& settings)
    : node_(node),
      ports_(ports),
      notebook_(notebook),
      settings_(settings),
      writer_(node.log().writer()),
      reader_(node.log().reader()) {}

void Application::spawn(std::function<void()> body) {
  // The deleter of `counted` lowers `running_` when the fiber ends, even if it is cancelled.
  auto counted = std::shared_ptr<void>(nullptr, [this](void*) { --running_; });
  ++running_;
  node_.scheduler().spawn([counted = std::move(counted), body = std::move(body)] { body(); });
}

void Application::perform(const Operation& operation) {
  switch (operation.kind) {
    case OperationKind::kElect:
      spawn([this] { elect(); });
      return;
    case OperationKind::kAppend:
      spawn([this, count = operation.arg] { append_burst(count); });
      return;
    case OperationKind::kTruncate:
      spawn([this, keep = operation.arg] { truncate(keep); });
      return;
    case OperationKind::kRead:
      spawn([this, count = operation.arg] { read_last(count); });
      return;
    case OperationKind::kCatchUp:
      spawn([this] {
        if (const auto end = catch_up(settings_.patience)) read_to(*end);
      });
      return;
    case OperationKind::kRetry:
      spawn([this, count = operation.arg] { retry(count); });
      return;
    case OperationKind::kBarrier:
      spawn([this] {
        if (const auto end = barrier(settings_.patience)) read_to(*end);
      });
      return;
    case OperationKind::kAwait:
      spawn([this] { read_acknowledged(); });
      return;
    case OperationKind::kCopy:
      spawn([this] { copy(); });
      return;
    case OperationKind::kOversize:
      spawn([this, excess = operation.arg] { append_oversize(excess); });
      return;
    case OperationKind::kStranger:
      spawn([this, draw = operation.arg] { deliver_foreign_frame(draw); });
      return;
    case OperationKind::kChange:
      spawn([this, wanted = operation.members] { change_members(wanted); });
      return;
    case OperationKind::kAppendKeyless:
      spawn([this] { append_keyless(); });
      return;
    case OperationKind::kFollow:
      spawn([this, batches = operation.arg] { follow(batches); });
      return;
    case OperationKind::kCopyAtOnce:
      spawn([this] { copy_at_once(); });
      return;
    case OperationKind::kAppendLarge:
      if (node_.coordinating() && get_writer())
        append_sized(std::min(std::size_t{operation.arg} << 10, node_.options().entry_bytes_max));
      return;
    case OperationKind::kBurst:
      spawn([this, count = operation.arg] { append_together(count); });
      return;
    default:
      // All other kinds of operations are performed by clients, state machines or the operator.
      HOLDFAST_REQUIRE(operation.kind >= OperationKind::kCall, to_string(operation));
  }
}

bool Application::elect() {
  const std::uint64_t op = notebook_.ids().next();
  ports_.tracer.record(EventKind::kElectCalled, {op});
  const ElectResult result = writer_.start();
  if (result.failure != Failure::kBusy) has_writer_ = result.ok();
  ports_.tracer.record(EventKind::kElectReturned,
                       {op, word(result.ok() ? Outcome::kOk : Outcome::kFailed), result.end.value});
  return result.ok();
}

// Returns true if this member can write.  If the application holds the elections, it runs for
// coordinator first.
bool Application::get_writer() {
  if (node_.options().elections == Elections::kByApplication) return has_writer_ || elect();
  if (!node_.coordinating()) return false;
  writer_ = node_.log().current_writer();
  return true;
}

std::size_t Application::largest_entry() const {
  // An entry begins with the number of its operation, so it needs room for that text.
  constexpr std::size_t kLeast = 24;
  return std::min(settings_.entry_bytes_max, std::max(node_.options().entry_bytes_max, kLeast));
}

// Returns an entry of at least `length` bytes.  It can be longer, but then does not exceed
// largest_entry().
Payload Application::make_entry(std::uint64_t op, std::uint64_t draw, std::size_t length) const {
  auto bytes = std::make_shared<std::string>("op" + std::to_string(op) + " ");
  while (bytes->size() < length) {
    const std::uint64_t word = mix(draw, bytes->size());
    bytes->append(reinterpret_cast<const char*>(&word), sizeof(word));
  }
  if (const std::size_t most = std::max(length, largest_entry()); bytes->size() > most)
    bytes->resize(most);
  return bytes;
}

WriteResult Application::append_one() {
  const std::uint64_t op = notebook_.ids().next();
  const std::uint64_t draw = ports_.random.draw(RandomStream::kWorkload);
  // Most entries are short, because a long one is slow to simulate, mostly for LevelDB's checksum.
  return append_entry(op, make_entry(op, draw, largest_entry() >> (draw % 8)));
}

void Application::append_sized(std::size_t bytes) {
  HOLDFAST_REQUIRE(bytes <= std::max(settings_.entry_bytes_max, node_.options().entry_bytes_max),
                   bytes);
  spawn([this, bytes] {
    const std::uint64_t op = notebook_.ids().next();
    std::string entry = *make_entry(op, op, bytes);
    entry.resize(bytes);
    append_entry(op, std::make_shared<const std::string>(std::move(entry)));
  });
}

WriteResult Application::append_entry(std::uint64_t op, Payload bytes) {
  return append_keyed(op, {.client = node_.options().self.value, .sequence = op}, std::move(bytes));
}

WriteResult Application::append_keyed(std::uint64_t op, IdempotencyKey key, Payload bytes) {
  ports_.tracer.record(EventKind::kAppendCalled,
                       {op, Value::append(bytes, key).digest(), key.client, key.sequence});
  const bool has_key = key != IdempotencyKey{};
  if (has_key) notebook_.note(key, bytes, Outcome::kUnknown);
  // The time is at least 1 ms, because 0 means that the entry has no time.
  const auto time_ms =
      static_cast<std::uint64_t>(std::max<std::int64_t>(ports_.clock.now().ns() / 1'000'000, 1));
  const WriteResult result =
      settings_.gives_times ? writer_.append_at(time_ms, bytes, key) : writer_.append(bytes, key);
  if (has_key) notebook_.note(key, bytes, result.outcome);
  if (result.ok()) notebook_.acknowledged(result.position);
  ports_.tracer.record(EventKind::kAppendReturned,
                       {op, word(result.outcome), result.position.value});
  note_outcome(result);
  return result;
}

// Clears `has_writer_` if the write's failure shows that this member may no longer coordinate.  A
// write that was refused as invalid does not show that.
void Application::note_outcome(const WriteResult& result) {
  if (result.failure == Failure::kTooLarge || result.failure == Failure::kBadTruncate ||
      result.failure == Failure::kKeyInUse || result.failure == Failure::kTooOld)
    return;
  const bool lost = settings_.careless ? result.failure == Failure::kNotElected : !result.ok();
  if (lost) has_writer_ = false;
}

void Application::retry(std::uint32_t count) {
  if (!has_writer_ && !elect()) return;
  for (std::uint32_t i = 0; i < count; ++i) {
    const auto attempt = notebook_.pick(ports_.random.draw(RandomStream::kWorkload));
    if (!attempt) return;
    spawn([this, attempt = *attempt] {
      const std::uint64_t op = notebook_.ids().next();
      append_keyed(op, attempt.key, attempt.bytes);
    });
  }
}

void Application::append_burst(std::uint32_t count) {
  if (!get_writer()) return;
  for (std::uint32_t i = 0; i < count; ++i) {
    spawn([this] { append_one(); });
  }
}

void Application::append_together(std::uint32_t count) {
  if (!get_writer()) return;
  std::vector<KeyedEntry> entries;
  for (std::uint32_t i = 0; i < count; ++i) {
    const std::uint64_t op = notebook_.ids().next();
    const IdempotencyKey key{.client = node_.options().self.value, .sequence = op};
    const Payload bytes = make_entry(op, op, 0);
    ports_.tracer.record(EventKind::kAppendCalled,
                         {op, Value::append(bytes, key).digest(), key.client, key.sequence});
    entries.push_back({bytes, key});
  }
  const std::vector<WriteResult> results = writer_.append_many({}, entries);
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (results[i].ok()) notebook_.acknowledged(results[i].position);
    ports_.tracer.record(
        EventKind::kAppendReturned,
        {entries[i].key.sequence, word(results[i].outcome), results[i].position.value});
  }
}

void Application::truncate(std::uint32_t keep) {
  if (!get_writer()) return;
  const auto end = reader_.ending();
  const Position begin = reader_.beginning();
  if (!end) return;
  // If `keep` is 0, the target lies beyond what may be truncated, and the log must refuse it.
  const Position beyond = notebook_.gaps().advance(*end, 2);
  const Position to =
      std::max(begin, notebook_.back(beyond, std::min<std::uint64_t>(keep, end->value)));
  const std::uint64_t op = notebook_.ids().next();
  ports_.tracer.record(EventKind::kTruncateCalled, {op, to.value});
  const WriteResult result = writer_.truncate(to);
  ports_.tracer.record(EventKind::kTruncateReturned,
                       {op, word(result.outcome), result.position.value});
  note_outcome(result);
}

void Application::read_last(std::uint32_t count) {
  const auto end = reader_.ending();
  if (!end) return;
  // Reads the last `count` positions, or the whole log if `count` is 0.  The range may begin among
  // the truncated positions, and the log must then refuse the read.
  const std::uint64_t length = count == 0 ? ~std::uint64_t{0} : count;
  const Position from =
      length <= end->value ? notebook_.back(*end, length - 1) : reader_.beginning();
  // One value of `count` in eight makes the read go past the log's end, which the log must refuse.
  const Position to = count % 8 == 7 ? notebook_.gaps().advance(*end, 1) : *end;
  if (from <= to) read_range(from, to);
}

std::optional<ReadError> Application::read_range(Position from, Position to) {
  const auto entries =
      recorded_read(ports_.tracer, notebook_.ids().next(), reader_, {from, to}, settings_.judges);
  return entries ? std::nullopt : std::optional(entries.error());
}

void Application::read_to(Position end) {
  if (reader_.beginning() <= end) read_range(reader_.beginning(), end);
}

std::optional<Position> Application::catch_up(Duration patience) {
  const std::uint64_t op = notebook_.ids().next();
  ports_.tracer.record(EventKind::kCatchupCalled, {op});
  const auto end = reader_.catchup(patience);
  if (!end) record_refusal(ports_.tracer, op, end.error());
  const bool ok = end && *end;
  ports_.tracer.record(EventKind::kCatchupReturned,
                       {op, word(ok ? Outcome::kOk : Outcome::kFailed), ok ? (*end)->value : 0});
  return ok ? *end : std::nullopt;
}

std::optional<Position> Application::barrier(Duration patience) {
  const std::uint64_t op = notebook_.ids().next();
  ports_.tracer.record(EventKind::kBarrierCalled, {op});
  const auto end = reader_.barrier(patience);
  if (!end) record_refusal(ports_.tracer, op, end.error());
  ports_.tracer.record(
      EventKind::kBarrierReturned,
      {op, word(end ? Outcome::kOk : Outcome::kFailed), end && *end ? (*end)->value : kNoPosition});
  return end.value_or(std::nullopt);
}

bool Application::await(Position to, Duration patience) {
  const std::uint64_t op = notebook_.ids().next();
  ports_.tracer.record(EventKind::kAwaitCalled, {op, to.value});
  const auto waited = reader_.await(to, patience);
  if (!waited) record_refusal(ports_.tracer, op, waited.error());
  ports_.tracer.record(EventKind::kAwaitReturned,
                       {op, word(waited ? Outcome::kOk : Outcome::kFailed), to.value});
  return waited.has_value();
}

void Application::read_acknowledged() {
  const auto token = notebook_.last_acknowledged();
  if (token && await(*token, settings_.patience) && reader_.beginning() <= *token)
    read_range(*token, *token);
}

// Catches up and reads the whole log, and starts again if a truncation overtakes the read.  Unlike
// Log::Reader::copy(), it records each call for the invariant checks.
void Application::copy() {
  const Instant deadline = node_.scheduler().now() + settings_.patience;
  while (node_.scheduler().now() < deadline) {
    const auto end = catch_up(settings_.patience);
    if (!end || reader_.beginning() > *end) return;
    const auto error = read_range(reader_.beginning(), *end);
    if (!error || error->kind != ReadError::Kind::kTruncated) return;
    ports_.tracer.reach(Point::kCopyRetried);
  }
}

void Application::copy_at_once() {
  const auto copy = reader_.copy(settings_.patience);
  if (copy && copy->end >= copy->begin)
    record_entries("Reader::copy", copy->begin, *copy->end, copy->entries);
  record_command("Reader::copy", copy ? Outcome::kOk : Outcome::kFailed);
}

void Application::follow(std::uint32_t batches) {
  Follower follower(node_, reader_.beginning());
  bool has_read = false;
  for (std::uint32_t i = 0; i < batches; ++i) {
    const Position from = follower.position();
    const Follower::Batch batch = follower.next(node_.options().chosen_interval);
    HOLDFAST_CHECK((batch.kind == Follower::Kind::kNothingYet) == (batch.next == from), from);
    if (batch.kind == Follower::Kind::kTruncated) {
      HOLDFAST_CHECK(batch.next == reader_.beginning() && follower.position() == from, from);
      follower.seek(batch.next);
    } else if (batch.kind == Follower::Kind::kEntries) {
      HOLDFAST_CHECK(follower.position() == batch.next, batch.next);
      record_entries("Follower", from, batch.next.previous(), batch.entries);
      has_read = true;
    }
  }
  record_command("Follower", has_read ? Outcome::kOk : Outcome::kFailed);
}

// Records a finished read for the invariant checks, as if it happened now.  If its range has been
// truncated in the meantime, the read is left out, because the checks would object to it.
void Application::record_entries(std::string_view caller,
                                 Position from,
                                 Position to,
                                 const std::vector<Entry>& entries) {
  if (from < reader_.beginning()) return;
  const std::uint64_t op = notebook_.ids().next();
  ports_.tracer.record(EventKind::kReadCalled, {op, from.value, to.value}, caller);
  record_read_entries(ports_.tracer, op, entries, settings_.judges);
  ports_.tracer.record(EventKind::kReadReturned, {op, word(Outcome::kOk), from.value, to.value});
}

void Application::record_command(const std::string& text, Outcome outcome) {
  const std::uint64_t op = notebook_.ids().next();
  ports_.tracer.record(EventKind::kAsked, {op}, text);
  ports_.tracer.record(
      EventKind::kAnswered, {op, word(outcome)}, outcome == Outcome::kOk ? "done" : "nothing");
}

void Application::append_keyless() {
  if (!get_writer()) return;
  const std::uint64_t op = notebook_.ids().next();
  append_keyed(op, {}, make_entry(op, op, 0));
}

void Application::append_oversize(std::uint32_t excess) {
  if (!get_writer()) return;
  const std::size_t bytes = node_.options().entry_bytes_max + std::max<std::size_t>(excess, 1);
  const std::uint64_t op = notebook_.ids().next();
  const WriteResult result = append_entry(op, std::make_shared<const std::string>(bytes, 'x'));
  HOLDFAST_CHECK(!result.ok(), std::to_string(bytes) + " bytes were accepted");
}

// Sends each other founding member a forged frame that it must ignore.  The network does not say
// who sent a frame, so the receiver can rely only on the frame's own header fields.
void Application::deliver_foreign_frame(std::uint32_t draw) {
  const NodeOptions& options = node_.options();
  const Position near = reader_.ending().value_or(Position{});
  for (const NodeId id : options.membership.founders().members) {
    if (id != options.self)
      ports_.network.send(id, foreign_frame(options, near, mix(draw, id.value)));
  }
}

void Application::change_members(const sim::NodeSet& wanted) {
  if (!get_writer()) return;
  const MemberList now = node_.members().describe();
  const std::vector<ListedMember> goal = wanted_members(now, wanted, settings_.is_newcomer);
  if (goal.empty()) return;
  maybe(node_.change_members(goal, now.version, settings_.patience).ok());
}

std::optional<Position> Application::readable_end(Position wanted,
                                                  ReadLevel level,
                                                  Duration patience) {
  switch (level) {
    case ReadLevel::kLocal:
      return reader_.learned();
    case ReadLevel::kAwait:
      return await(wanted, patience) ? reader_.learned() : std::nullopt;
    case ReadLevel::kCatchUp:
      return node_.listener().listens() ? readable_end(wanted, ReadLevel::kAwait, patience)
                                        : catch_up(patience);
    case ReadLevel::kBarrier:
      return barrier(patience);
  }
  HOLDFAST_UNREACHABLE("read level");
}

void Application::append_once(std::function<void(const WriteResult&)> done) {
  spawn([this, done = std::move(done)] {
    writer_ = node_.log().current_writer();
    done(append_one());
  });
}

void Application::read_once(Position end,
                            ReadLevel level,
                            Duration patience,
                            std::function<void(bool)> done) {
  spawn([this, end, level, patience, done = std::move(done)] {
    const auto last = readable_end(end, level, patience);
    if (!last) return done(false);
    const Position at = std::min(*last, end);
    done(at < reader_.beginning() || !read_range(at, at));
  });
}

void Application::persist_until_read(Position end, ReadLevel level) {
  spawn([this, end, level] {
    Duration pause = node_.options().backoff;
    while (true) {
      const auto last = readable_end(end, level, settings_.patience);
      const Position first = reader_.beginning();
      if (last && *last >= std::max(first, end) && !read_range(first, *last)) return;
      node_.scheduler().sleep_for(pause);
      pause = std::min(pause * 2, Duration::seconds(1));
    }
  });
}

void Application::persist_until_appended(std::function<void(std::uint64_t op)> done) {
  spawn([this, done = std::move(done)] {
    Duration pause = node_.options().backoff;
    const bool automatic = node_.options().elections == Elections::kByElector;
    while (true) {
      if (automatic ? get_writer() : elect()) {
        const WriteResult result = append_one();
        if (result.outcome == Outcome::kOk) {
          done(notebook_.ids().last());
          return;
        }
      }
      node_.scheduler().sleep_for(ports_.random.between(RandomStream::kWorkload, pause, pause * 2));
      pause = std::min(pause * 2, Duration::seconds(5));
    }
  });
}

}  // namespace holdfast::scenarios
