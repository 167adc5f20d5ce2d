#include "scenarios/explore/log_node_factory.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/codec/codec.h"
#include "protocol/fiber/stack_note.h"
#include "protocol/node.h"

#include "sim/network/sim_non_voter_network.h"

#include "scenarios/cluster/client_events.h"
#include "scenarios/cluster/wanted_members.h"
#include "scenarios/explore/disk_image.h"
#include "scenarios/plan/older_directories.h"

namespace holdfast::scenarios {
namespace {

using explore::Operation;

std::shared_ptr<ExploredStore> store_of(const explore::Image& image,
                                        const LogNodeFactoryOptions& node_factory) {
  if (node_factory.files != nullptr) return std::make_shared<FileStore>(image, *node_factory.files);
  return std::make_shared<CheckedStore>(image, node_factory.stores);
}

constexpr Duration kPatience = Duration::seconds(5);

constexpr explore::Kinds kinds_of(LogOperation operation) {
  return explore::kinds_of(static_cast<std::uint8_t>(operation));
}

bool tells_entry(const Frame& frame) {
  const auto envelope = Codec().decode(*frame);
  return envelope && std::holds_alternative<Learned>(envelope->body);
}

// Describes one boot of a node.
struct Life {
  std::uint32_t number;
  // The contents of the disk at the boot.
  const explore::Image& image;
};

// Passes events on, and adds coverage points to `reached` unless that is null.
class PointCollector final : public Tracer {
 public:
  PointCollector(Tracer& events, std::set<Point>* reached) : events_(events), reached_(reached) {}

  void record(EventKind kind,
              std::initializer_list<std::uint64_t> words,
              std::string_view bytes) override {
    events_.record(kind, words, bytes);
  }

  void reach(Point point) override {
    if (reached_ != nullptr) reached_->insert(point);
  }

 private:
  Tracer& events_;
  std::set<Point>* reached_;
};

// A member holds back the frames of a restarted member until it has checked that member's disk, and
// pauses between two requests for that check (Witness::ask_for_boot()).  In the model checker, time
// passes only at an alarm, so an idle member would never ask again.  This clock therefore skips the
// pause whenever another member turns out to have restarted.  It also offers an alarm to a member
// that holds back frames, so that a fair run lets the pause end.
class PauseClock final : public Clock {
 public:
  PauseClock(Clock& alarms, Duration pause) : alarms_(alarms), pause_(pause) {}

  Instant now() const override { return alarms_.now() + ahead_; }

  void set_alarm(Instant at) override {
    alarm_ = at;
    alarms_.set_alarm(at == Instant::never() ? at : alarms_.now() + (std::max(at, now()) - now()));
  }

  // Call before the member handles the frame.
  void hear(const Frame& frame) {
    const auto envelope = Codec().decode(*frame);
    if (!envelope || !envelope->count) return;
    std::set<std::uint64_t>& boots = boots_[envelope->sender];
    if (!boots.insert(envelope->boot.value).second || boots.size() == 1) return;
    ahead_ = ahead_ + pause_;
    set_alarm(alarm_);
  }

  // Call before the member handles an alarm.
  void ring() { alarm_ = Instant::never(); }

  void offer_alarm() {
    if (alarm_ == Instant::never()) set_alarm(now() + pause_);
  }

  void add_state(StateHash& hash) const {
    if (!boots_.empty()) hash.add(alarm_);
    for (const auto& [member, boots] : boots_) {
      hash.add(member);
      for (const std::uint64_t boot : boots)
        hash.add(boot);
    }
  }

 private:
  Clock& alarms_;
  Duration pause_;
  Duration ahead_;
  Instant alarm_ = Instant::never();
  std::map<NodeId, std::set<std::uint64_t>> boots_;
};

class LogActor final : public explore::Actor {
 public:
  LogActor(NodeOptions options,
           const Life& life,
           const Ports& ports,
           const LogNodeFactoryOptions& node_factory,
           StackPool& stacks)
      : ports_(ports),
        careless_(node_factory.careless),
        has_elector_(node_factory.election_timeout != 0),
        damages_(node_factory.damages),
        wanted_(node_factory.wanted),
        run_(options.self == NodeId{1} ? node_factory.run : 1),
        lines_(ports.network, options.self, life.number),
        clock_(ports.clock, options.resend_min / 4),
        points_(ports.tracer, node_factory.reached),
        store_(store_of(life.image, node_factory)),
        node_(std::move(options),
              Ports{clock_, ports.network, ports.disk, ports.random, points_, &lines_},
              store_,
              {.ready = nullptr, .stopped = [this](const StoreError&) { ended_ = true; }},
              &stacks),
        writer_(node_.log().writer()),
        reader_(node_.log().reader()) {
    node_.scheduler().use_small_stacks();
  }

  void start() override { node_.start(); }

  void on_frame(const Frame& frame) override {
    if (!sim::SimNonVoterNetwork::carries(frame)) {
      if (node_.options().keeps_marks && !node_.deaf_to(frame, Losses::kDisks)) clock_.hear(frame);
      node_.on_frame(frame);
      node_.check_state();
      if (node_.holds_frames()) clock_.offer_alarm();
    } else if (const auto heard = lines_.hear(frame)) {
      node_.on_line(heard->line, heard->frame);
    }
  }

  void on_alarm() override {
    clock_.ring();
    node_.on_alarm();
  }

  void watch_states() override {
    node_.watch_states([this](StateHash& hash) {
      store_->add_state(hash);
      lines_.add_state(hash);
      clock_.add_state(hash);
      hash.add(std::uint64_t{busy_} << 1 | std::uint64_t{has_writer_});
      hash.add(last_);
    });
  }

  void begin_step(const StateName& input) override { node_.begin_watched_step(input); }

  StateName state_name() const override { return node_.state_name(); }

  bool deaf_to(const Frame& frame, explore::Losses losses) const override {
    if (sim::SimNonVoterNetwork::carries(frame)) return lines_.is_over(frame);
    // Damage can destroy an entry that the member has now, so a frame that carries an entry can
    // still matter later.
    if (damages_ && tells_entry(frame)) return false;
    switch (losses) {
      case explore::Losses::kNone:
        return node_.deaf_to(frame, damages_ ? Losses::kMemories : Losses::kNone);
      case explore::Losses::kMemories:
        return node_.deaf_to(frame, Losses::kMemories);
      case explore::Losses::kDisks:
        return node_.deaf_to(frame, Losses::kDisks);
    }
    HOLDFAST_UNREACHABLE("losses");
  }

  void perform(Operation operation) override {
    if (damages_ && LogOperation{operation.kind} == LogOperation::kDamage) return damage();
    if (LogOperation{operation.kind} == LogOperation::kDisconnect)
      return node_.on_disconnect(NodeId{1});
    // This operation id is unique within the run.
    const std::uint64_t op = std::uint64_t{operation.kind} << 8 | operation.serial;
    node_.act([&] {
      node_.scheduler().spawn([this, kind = LogOperation{operation.kind}, op] { act(kind, op); });
    });
  }

  bool hears() const override { return node_.is_open(); }

  explore::Kinds asks() const override {
    if (!node_.is_ready() || busy_) return 0;
    const auto bit = [](LogOperation operation, bool asked) {
      return asked ? unsigned{kinds_of(operation)} : 0u;
    };
    const bool votes = node_.image().metadata().status == Status::kVoting;
    const bool appends = has_elector_ ? node_.coordinating() : has_writer_;
    return static_cast<explore::Kinds>(
        bit(LogOperation::kElect, votes) | bit(LogOperation::kAppend, appends) |
        bit(LogOperation::kTruncate, has_writer_ && last_ >= node_.image().begin().position) |
        bit(LogOperation::kCatchUp, true) | bit(LogOperation::kRead, true) |
        bit(LogOperation::kRetry, has_writer_) | bit(LogOperation::kOverreach, has_writer_) |
        bit(LogOperation::kTrim, has_writer_ && last_ > node_.image().begin().position) |
        bit(LogOperation::kChange, has_writer_ && wanted_ != 0) |
        bit(LogOperation::kDisconnect, has_elector_ && node_.coordinator() == NodeId{1}) |
        bit(LogOperation::kDamage, damages_ && has_chosen_entry()));
  }

  void break_disk(bool done) override { store_->refuse_next(done); }

  bool ended() const override { return ended_; }

  std::vector<explore::Image> survivors() const override {
    return rebuilt_ ? std::vector{*rebuilt_} : store_->survivors();
  }

 private:
  bool has_chosen_entry() const {
    const LogImage& image = node_.image();
    return !image.lost().empty() || !image.learned_within(Position{1}, Position::max()).empty();
  }

  void damage() {
    rebuilt_ = rebuilt_image(store_->survivors().front(), node_.image().learned_intervals());
    node_.act([this] { node_.fail({StoreError::Kind::kCorrupt, "the disk is damaged"}); });
  }

  void act(LogOperation kind, std::uint64_t op) {
    const StackNote note(node_.scheduler(), "client", [&](StateHash& hash) {
      hash.add(kind);
      hash.add(op);
    });
    switch (kind) {
      case LogOperation::kElect:
        elect(op);
        return;
      case LogOperation::kAppend:
        append(op, op & 0xff);
        return;
      case LogOperation::kTruncate:
        truncate(op, last_.next());
        return;
      case LogOperation::kCatchUp:
        catch_up(op);
        return;
      case LogOperation::kRead:
        read_all(op);
        return;
      case LogOperation::kRetry:
        append(op, 0);
        return;
      case LogOperation::kOverreach:
        // The truncation names a position far beyond all appends in flight, so the log must refuse
        // it.
        truncate(op, Position{last_.value + 100});
        return;
      case LogOperation::kTrim:
        truncate(op, last_);
        return;
      case LogOperation::kChange:
        change_members();
        return;
      case LogOperation::kDisconnect:
        break;
    }
    HOLDFAST_UNREACHABLE("operation kind");
  }

  void elect(std::uint64_t op) {
    busy_ = true;
    ports_.tracer.record(EventKind::kElectCalled, {op});
    const ElectResult result = writer_.start();
    busy_ = false;
    has_writer_ = result.ok();
    if (result.ok()) last_ = result.end;
    ports_.tracer.record(
        EventKind::kElectReturned,
        {op, word(result.ok() ? Outcome::kOk : Outcome::kFailed), result.end.value});
    // The read must succeed, because a new coordinator has learned every position below its first
    // write.
    if (result.ok() && reader_.beginning() <= result.end) read(op, result.end);
  }

  void append(std::uint64_t op, std::uint64_t entry) {
    // One call appends `run_` entries.  Each entry is recorded as an operation with its own id.
    const auto number = [](std::uint64_t first, std::uint64_t i) { return first | i << 16; };
    std::vector<KeyedEntry> entries;
    for (std::uint64_t i = 0; i < run_; ++i) {
      auto bytes = std::make_shared<const std::string>("entry " + std::to_string(number(entry, i)));
      const IdempotencyKey key{.client = 1, .sequence = 1 + number(entry, i)};
      ports_.tracer.record(
          EventKind::kAppendCalled,
          {number(op, i), Value::append(bytes, key).digest(), key.client, key.sequence});
      entries.push_back({std::move(bytes), key});
    }
    Log::Writer current = node_.log().current_writer();
    const std::vector<WriteResult> results =
        (has_elector_ ? current : writer_).append_many({}, std::move(entries));
    for (std::uint64_t i = 0; i < run_; ++i) {
      note(results[i]);
      ports_.tracer.record(EventKind::kAppendReturned,
                           {number(op, i), word(results[i].outcome), results[i].position.value});
    }
  }

  void truncate(std::uint64_t op, Position to) {
    ports_.tracer.record(EventKind::kTruncateCalled, {op, to.value});
    const WriteResult result = writer_.truncate(to);
    note(result);
    ports_.tracer.record(EventKind::kTruncateReturned,
                         {op, word(result.outcome), result.position.value});
  }

  // Asks for a change of the member list.  The result is ignored, because the safety checks look at
  // the events that the members record.
  void change_members() {
    const auto anybody = [](NodeId) { return true; };
    maybe(node_
              .change_members(
                  wanted_members(
                      node_.members().describe(), sim::NodeSet{std::uint64_t{wanted_}}, anybody),
                  std::nullopt,
                  kPatience)
              .ok());
  }

  void note(const WriteResult& result) {
    if (result.ok()) last_ = std::max(last_, result.position);
    const bool over = careless_ ? result.failure == Failure::kNotElected : true;
    if (!result.ok() && over) has_writer_ = false;
  }

  // Calls `reach` to learn the log up to some position, and then reads the log.
  template <typename Reach>
  void read_after(EventKind called, EventKind returned, std::uint64_t op, const Reach& reach) {
    busy_ = true;
    ports_.tracer.record(called, {op});
    const ReadResult<std::optional<Position>> end = reach(kPatience);
    busy_ = false;
    const std::optional<Position> last = end.value_or(std::nullopt);
    ports_.tracer.record(returned,
                         {op,
                          word(end.has_value() ? Outcome::kOk : Outcome::kFailed),
                          last ? last->value : kNoPosition});
    if (last && reader_.beginning() <= *last) read(op, *last);
    // A second read includes positions that may be undecided, whose values the log must not return.
    const std::optional<Position> all = reader_.ending();
    if (all && all != last && reader_.beginning() <= *all) read(op, *all);
  }

  void read(std::uint64_t op, Position to) {
    recorded_read(ports_.tracer, op, reader_, {reader_.beginning(), to});
  }

  void catch_up(std::uint64_t op) {
    read_after(
        EventKind::kCatchupCalled, EventKind::kCatchupReturned, op, [this](Duration patience) {
          return reader_.catchup(patience);
        });
  }

  void read_all(std::uint64_t op) {
    read_after(
        EventKind::kBarrierCalled, EventKind::kBarrierReturned, op, [this](Duration patience) {
          return reader_.barrier(patience);
        });
  }

  Ports ports_;
  bool careless_;
  bool has_elector_;
  bool damages_;
  std::optional<explore::Image> rebuilt_;
  std::uint32_t wanted_;
  std::uint64_t run_;
  bool ended_ = false;
  sim::SimNonVoterNetwork lines_;
  PauseClock clock_;
  PointCollector points_;
  std::shared_ptr<ExploredStore> store_;
  Node node_;
  Log::Writer writer_;
  Log::Reader reader_;
  // True while the application runs an election or a catch-up.
  bool busy_ = false;
  bool has_writer_ = false;
  // The last position that was acknowledged to this application.
  Position last_;
};

}  // namespace

explore::Goal goal_of_the_log() {
  const auto work = [](LogOperation operation, EventKind returned, const char* if_not) {
    return explore::Goal::Work{.kind = static_cast<std::uint8_t>(operation),
                               .done =
                                   [returned](const explore::Seen& seen) {
                                     return seen.kind == returned &&
                                            seen.words[1] == word(Outcome::kOk);
                                   },
                               .if_not = if_not};
  };
  return {.all_ask = kinds_of(LogOperation::kElect),
          .works = {work(LogOperation::kElect, EventKind::kElectReturned, "no election is won"),
                    work(LogOperation::kAppend,
                         EventKind::kAppendReturned,
                         "no append is acknowledged")},
          .if_not = "not all members vote and are idle"};
}

explore::Goal goal_of_the_elector(std::uint32_t rounds) {
  explore::Goal::Work append = goal_of_the_log().works.back();
  append.if_not =
      "no member is elected and acknowledges an append in " + std::to_string(rounds) + " rounds";
  return {.works = {std::move(append)}, .if_not = {}, .boots = ~1u, .rounds_max = rounds};
}

NodeOptions LogNodeFactory::options_of(explore::Node node, std::uint32_t life) const {
  std::vector<NodeId> members;
  NodeOptions options;
  for (explore::Node each = 0; each < options_.members; ++each) {
    if (!is_newcomer(each)) members.push_back(explore::id_of(each));
    options.contacts.push_back(sim::SimNonVoterNetwork::address_of(explore::id_of(each)));
  }
  options.newcomer = is_newcomer(node);
  options.address = sim::SimNonVoterNetwork::address_of(explore::id_of(node));
  options.cluster = 0x5eed;
  options.self = explore::id_of(node);
  options.membership = Membership(std::move(members));
  options.window = 4;
  // Without a pause between fetches, a catch-up needs no alarms.
  options.fetch_pause = Duration{};
  // Members remember few idempotency keys, because their table is the most expensive part of a
  // boot.
  options.key_positions = 64;
  if (options_.in_pieces) options.fetch_bytes_max = 1;
  if (options_.impatient) options.write_deadline = Duration::milliseconds(300);
  // A member that starts waits for the others to confirm that its disk is not an older copy.  The
  // deadline is longer than all timers of a search together, so the member never gives up.
  if (options_.older_copies) options.witness_deadline = Duration::seconds(3600);
  if (options_.election_timeout != 0) {
    options.elections = Elections::kByElector;
    options.election_timeout = options.heartbeat_interval * std::int64_t{options_.election_timeout};
  }
  options.keeps_marks = options_.keeps_marks;
  options.mesos_compat = options_.compat;
  options.auto_initialise = options_.blank ? AutoInitialise::kOn : AutoInitialise::kOff;
  // Under Mesos' rule for recovery (`d2`), ballots contain `disks_lost`.  It differs for each boot,
  // so that two boots of a member never use the same ballot.
  if (options_.compat.d2 && life > 1) {
    options.mesos_compat.disks_lost = static_cast<std::uint16_t>(life - 1);
  }
  return options;
}

explore::Image LogNodeFactory::first_image(explore::Node node) const {
  if (options_.blank || is_newcomer(node)) return {};
  WriteBatch initial = initial_batch(options_of(node, 1), Position{});
  if (options_.format != kNewestFormat) make_older(initial, options_.format);
  DiskImage disk;
  disk.apply(initial);
  return disk.bytes();
}

explore::Image LogNodeFactory::image_after_wipe(explore::Node node) const {
  return options_.older_copies ? first_image(node) : explore::Image();
}

std::unique_ptr<explore::Actor> LogNodeFactory::boot(explore::Node node,
                                                     std::uint32_t life,
                                                     const Ports& ports,
                                                     const explore::Image& image) const {
  return std::make_unique<LogActor>(
      options_of(node, life), Life{.number = life, .image = image}, ports, options_, stacks_);
}

std::string LogNodeFactory::name_of(std::uint8_t kind) const {
  switch (LogOperation{kind}) {
    case LogOperation::kElect:
      return "elect";
    case LogOperation::kAppend:
      return "append";
    case LogOperation::kTruncate:
      return "truncate";
    case LogOperation::kCatchUp:
      return "catchup";
    case LogOperation::kRead:
      return "read";
    case LogOperation::kRetry:
      return "retry";
    case LogOperation::kOverreach:
      return "overreach";
    case LogOperation::kTrim:
      return "trim";
    case LogOperation::kChange:
      return "change";
    case LogOperation::kDisconnect:
      return options_.damages ? "damage" : "disconnect";
  }
  HOLDFAST_UNREACHABLE("operation kind");
}

}  // namespace holdfast::scenarios
