#include "scenarios/cluster/client_pool.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "protocol/client/append_queue.h"
#include "protocol/client/codec.h"
#include "protocol/client/health.h"
#include "protocol/client/survey.h"

#include "scenarios/cluster/bad_requests.h"
#include "scenarios/cluster/client_events.h"
#include "scenarios/cluster/former_client.h"

namespace holdfast::scenarios {
namespace {

using protocol_client::ClientResult;
using protocol_client::ErrorKind;

// The clients' timeouts and pauses are ClientSettings::bound (the time that the cluster may take to
// settle after a fault) divided by these numbers.
constexpr std::int64_t kSilenceParts = 8;
constexpr std::int64_t kPollParts = 12;
constexpr std::int64_t kConnectParts = 20;
// With the settings of production, readers have the pause and the timeout of `holdfast tail`, or
// wait at their machine for kFollowTime.
constexpr Duration kTailPause = Duration::milliseconds(200);
constexpr Duration kTailTimeout = Duration::seconds(5);
constexpr Duration kFollowTime = Duration::seconds(1);
// One writer in this many asks the members to forward its appends.
constexpr std::uint64_t kForwardingParts = 3;
// After one append in this many, a client without the permission to append tries to append too.
constexpr std::uint64_t kUnentitledParts = 16;
// The key of one append in this many is also used for other bytes.
constexpr std::uint64_t kReusedKeyParts = 8;
// A stream that pauses between its calls does so this many times on average.
constexpr std::uint64_t kStreamPauses = 2;

}  // namespace

ClientPool::ClientPool(const Ports& ports, StackPool& stacks, ClientCalls::Host shared, Host host)
    : ports_(ports),
      options_(shared.options),
      notebook_(shared.notebook),
      host_(std::move(host)),
      loop_(ports.clock),
      streams_(ports.network, loop_, shared.self, host_.life),
      scheduler_(loop_, &stacks),
      machine_{scheduler_, streams_, ports.random, host_.addresses, &ports.tracer},
      calls_(machine_, ports.tracer, std::move(shared)),
      rpc_(calls_),
      operator_(calls_, rpc_, [this] { return is_closed_; }),
      last_commands_(calls_, rpc_, operator_) {
  streams_.tune(host_.tuning);
  if (!host_.has_service) scheduler_.use_small_stacks();
}

void ClientPool::start() {
  if (!host_.has_service) scheduler_.spawn([this] { probe(); });
  end_step();
}

void ClientPool::start_client(const std::function<void(ClientCalls&)>& body) {
  scheduler_.spawn([this, body] { body(calls_); });
  end_step();
}

void ClientPool::on_frame(const Frame& frame) {
  if (sim::Streams::carries(frame)) streams_.hear(frame);
  end_step();
}

void ClientPool::on_alarm() {
  maybe(loop_.take_alarm());
  end_step();
}

void ClientPool::on_disconnect(NodeId member) {
  streams_.cut(member);
  end_step();
}

void ClientPool::end_step() {
  loop_.run();
  scheduler_.run();
}

void ClientPool::close() {
  is_closed_ = true;
}

void ClientPool::run_last_commands(NodeId newcomer, std::function<void(LastFailure)> done) {
  machine_.unresolved_until.clear();
  scheduler_.spawn([=, this, done = std::move(done)] {
    LastFailure failure = last_commands_.run(newcomer);
    if (!failure.text.empty()) scheduler_.sleep_for(options_.clients.bound / kConnectParts);
    done(std::move(failure));
  });
  end_step();
}

bool ClientPool::finds_name_of(NodeId member) const {
  return !machine_.unresolved_until.contains(member) ||
         machine_.unresolved_until.at(member) <= loop_.now();
}

void ClientPool::spawn(std::uint32_t count, const std::function<void()>& body) {
  for (std::uint32_t i = 0; i < count; ++i)
    scheduler_.spawn(body);
}

void ClientPool::perform(const Operation& operation) {
  const NodeId node = operation.node;
  const std::uint32_t arg = operation.arg;
  const OperationKind kind = operation.kind;
  if (node.value > calls_.host().machines) return;
  using K = OperationKind;
  if (kind == K::kCall)
    spawn(arg, [=, this] {
      const bool forward = forwards();
      const Notebook::Attempt entry = calls_.new_entry();
      if (calls_.below(kReusedKeyParts) == 0)
        spawn(1, [=, this] { append_other_bytes(node, entry.key); });
      append(node, entry, forward);
      if (ports_.random.below(RandomStream::kWorkload, kUnentitledParts) != 0) return;
      SimClient reader = calls_.connect(node, Certificate::kReader, forwards());
      append_without_role(reader);
    });
  if (kind == K::kCallLarge) {
    const std::size_t bytes = std::min(std::size_t{arg} << 10, options_.entry_bytes_max);
    spawn(1, [=, this] {
      if (calls_.below(3) == 0) return stream(node, 1, bytes);
      append(node, calls_.new_entry(bytes), forwards());
    });
  }
  if (kind == K::kCallAgain) spawn(1, [=, this] { append_again(node, arg); });
  if (kind == K::kStream) spawn(1, [=, this] { stream(node, arg); });
  if (kind == K::kCallTruncate) spawn(1, [=, this] { truncate(node, arg); });
  if (kind == K::kRetain) spawn(1, [=, this] { retain(arg); });
  if (Operator::performs(kind)) spawn(1, [=, this] { operator_.perform(operation); });
  if (kind == K::kRevoke) spawn(1, [=, this] { append_until_revoked(node); });
  if (kind == K::kFind) spawn(1, [=, this] { find(node, arg); });
  if (!notebook_.gaps().empty() && (kind == K::kFind || kind == K::kTail || kind == K::kRpcRead))
    spawn(1, [this] { act_as_former_client(calls_); });
  if (kind == K::kTail) spawn(arg, [this] { tail(std::nullopt); });
  if (kind == K::kTailAt) spawn(arg, [=, this] { tail(node); });
  if (kind == K::kLeave) readers_gone_ = std::min(readers_gone_ + arg, readers_);
  if (kind == K::kStall) spawn(1, [=, this] { stall(node, arg); });
  if (kind == K::kBlockName)
    machine_.unresolved_until[node] = loop_.now() + Duration::milliseconds(arg);
  if (kind == K::kHandOver) spawn(1, [=, this] { operator_.hand_over(node); });
  if (kind == K::kRpcAppend) spawn(arg, [=, this] { rpc_.append(node); });
  if (kind == K::kRpcStream) spawn(1, [=, this] { rpc_.stream(node, arg); });
  if (kind == K::kRpcRead) spawn(1, [=, this] { rpc_.read(node, arg); });
  if (kind == K::kRpcTail) spawn(1, [=, this] { rpc_.tail(node, arg); });
  if (kind == K::kRpcTruncate) spawn(1, [=, this] { rpc_.truncate(node, arg); });
  if (kind == K::kBadRequest) spawn(1, [=, this] { send_bad_request(calls_, rpc_, node, arg); });
  end_step();
}

// --- Writers.

bool ClientPool::forwards() {
  return ports_.random.below(RandomStream::kWorkload, kForwardingParts) == 0;
}

bool ClientPool::append(NodeId first, const Notebook::Attempt& entry, bool forward) {
  SimClient client = calls_.connect(first, Certificate::kWriter, forward);
  return calls_.append(client, entry).has_value();
}

// Appends different bytes under the idempotency key of another client's append, during or after
// that append.  At most one of the two entries may be acknowledged.
void ClientPool::append_other_bytes(NodeId first, IdempotencyKey key) {
  calls_.leave_unprotected(key);
  if (calls_.below(2) == 0)
    scheduler_.sleep_for(calls_.timeout() / (std::int64_t{1} << calls_.below(6)));
  const Payload bytes = calls_.new_entry().bytes;
  const std::uint64_t op = notebook_.ids().next();
  ports_.tracer.record(EventKind::kAppendCalled,
                       {op, Value::append(bytes, key).digest(), key.client, key.sequence});
  const auto result =
      calls_.connect(first, Certificate::kWriter, forwards()).append(*bytes, calls_.timeout(), key);
  if (result) notebook_.acknowledged(*result);
  ports_.tracer.record(EventKind::kAppendReturned,
                       {op, word(outcome_of(result)), result ? result->value : 0});
}

void ClientPool::append_until_revoked(NodeId first) {
  SimClient client = calls_.connect(first, Certificate::kContractor, forwards());
  maybe(calls_.append(client, calls_.new_entry()).has_value());
  // This read waits at its machine, mostly until the client is shut out.
  spawn(1, [=, this] {
    SimClient reader = calls_.connect(first, Certificate::kContractor);
    const Position from = calls_.acknowledged() + 2 + calls_.below(4);
    maybe(reader.follow(first, from, calls_.timeout()).has_value());
  });
  const bool is_in_log = calls_.below(3) != 0
                             ? operator_.revoke_in_log()
                             : operator_.set_revoked(Certificate::kContractor, true);
  if (!is_in_log) return;
  // The client's permission to append is now revoked.  It tries every machine, because some may
  // still have an old member list that grants the permission.
  for (int i = 0; i < calls_.host().machines; ++i) {
    spawn(1, [this, i] {
      SimClient other = calls_.connect(sim::node_at(i), Certificate::kContractor, true);
      append_without_role(other);
    });
  }
  append_without_role(client);
}

// Tries an append without the permission for it.  The append is recorded as failed whatever the
// answer is, so the invariant checks object if its entry appears in the log.
void ClientPool::append_without_role(SimClient& client) {
  const Notebook::Attempt entry = calls_.new_entry();
  const std::uint64_t op = notebook_.ids().next();
  const std::uint64_t digest = Value::append(entry.bytes, entry.key).digest();
  ports_.tracer.record(EventKind::kAppendCalled,
                       {op, digest, entry.key.client, entry.key.sequence});
  ports_.tracer.record(EventKind::kAppendReturned, {op, word(Outcome::kFailed), 0});
  maybe(client.append(*entry.bytes, calls_.timeout(), entry.key).has_value());
}

void ClientPool::probe() {
  // This client appends in a loop to test availability.  It either always or never asks members to
  // forward its appends to the coordinator, so that one path cannot hide that the other is blocked.
  const bool forward = forwards();
  const Duration pause = std::min(options_.clients.bound / kConnectParts, Duration::seconds(2));
  while (!is_closed_) {
    const NodeId first = calls_.any_machine();
    const bool acknowledged = append(first, calls_.new_entry(), forward);
    std::vector<ClientResult<protocol_client::MemberStatus>> all;
    // If readers compete for the members' connections, a status request can take long to get one.
    // So it then has the same timeout as the append.
    const bool is_crowded = std::cmp_greater(readers_ - std::min(readers_, readers_gone_),
                                             options_.clients.connections_max);
    const Duration patience = is_crowded ? calls_.timeout() : pause;
    for_each_node(calls_.host().listed(), [&](NodeId id) {
      SimClient client = calls_.connect(id, Certificate::kWriter);
      all.push_back(protocol_client::status_with_retries(client, id, patience));
    });
    host_.probed(acknowledged, protocol_client::health_of(all).appends_work());
    scheduler_.sleep_for(pause);
  }
}

void ClientPool::append_again(NodeId first, std::uint32_t count) {
  for (std::uint32_t i = 0; i < count; ++i) {
    const auto entry = notebook_.pick(ports_.random.draw(RandomStream::kWorkload));
    if (!entry) continue;
    SimClient client = calls_.connect(first, Certificate::kWriter, forwards());
    maybe(calls_.append(client, *entry, calls_.repeat(entry->key)).has_value());
  }
}

// Sends `count` appends as one stream, and reconnects until each has a result.  It uses the same
// AppendQueue as the production client, real::AppendStream.
void ClientPool::stream(NodeId first, std::uint32_t count, std::optional<std::size_t> bytes) {
  StreamDialer dialer(machine_, Certificate::kWriter);
  const protocol_client::ClientOptions options = calls_.options_for(first, forwards());
  protocol_client::AppendQueue queue(options, calls_.timeout(), ports_.random);
  // Half of the streams let the queue draw the keys, and call with pauses, so that an append can
  // time out while later ones go on.  The other entries are made first, to get consecutive keys.
  const bool draws_keys = calls_.below(2) == 0;
  std::vector<Notebook::Attempt> entries(count);
  std::ranges::generate(entries, [&] { return calls_.new_entry(bytes); });
  std::vector<ClientCalls::Append> appends;
  const std::optional<Ballot> term = calls_.term();
  Instant next_call = loop_.now();
  const auto call = [&] {
    const auto done = [&, i = appends.size()](const auto& result) {
      calls_.returned(appends[i], result);
      if (!result) calls_.check_not_overtaken(appends, term, result.error());
    };
    Notebook::Attempt& entry = entries[appends.size()];
    entry.key =
        queue.append(*entry.bytes, draws_keys ? IdempotencyKey{} : entry.key, done, loop_.now());
    appends.push_back(calls_.called(entry));
    calls_.add_to_stream(appends.back(), appends.front().op);
    if (draws_keys && !is_closed_ && calls_.below(count) < kStreamPauses)
      next_call = loop_.now() + calls_.timeout() / (std::int64_t{1} << calls_.below(4));
    if (appends.size() == count) next_call = Instant::never();
  };
  const auto wake_at = [&] { return std::min(queue.wake_at(loop_.now()), next_call); };
  std::unique_ptr<StreamChannel> channel;
  for (; appends.size() < count || queue.outstanding() > 0; queue.expire(loop_.now())) {
    while (next_call <= loop_.now())
      call();
    queue.check_state();
    if (queue.is_due_to_connect(loop_.now())) {
      const auto to = queue.route().target();
      auto opened = dialer.open_stream(
          to.address, urgent_hello_of(options, to.id), loop_.now() + options.connect_deadline);
      if (opened) channel = std::move(*opened);
      opened ? queue.on_connected(channel->frame_bytes_max(), channel->version())
             : queue.disconnect(opened.error(), loop_.now());
    }
    if (!queue.is_connected()) {
      channel = nullptr;
      scheduler_.sleep_until(wake_at());
      continue;
    }
    while (const auto frame = queue.next_frame(loop_.now()))
      maybe(channel->send_frame(*frame, Instant::never()).empty());
    if (!channel->await_readable(wake_at())) {
      queue.on_heard(channel->heard_at());
      queue.abandon_if_unresponsive(loop_.now());
    } else if (Frame frame; channel->receive_frame(frame, loop_.now()).empty()) {
      queue.on_frame(*frame, loop_.now());
    } else {
      queue.disconnect({.kind = ErrorKind::kBroken, .text = "the connection ended"}, loop_.now());
    }
  }
}

void ClientPool::truncate(NodeId first, std::uint32_t keep) {
  const bool forward = forwards() || !calls_.host().listed().contains(first);
  calls_.truncate(keep, [&](Position to) {
    return calls_.connect(first, Certificate::kCleaner, forward).truncate(to, calls_.timeout());
  });
}

void ClientPool::retain(std::uint32_t keep) {
  operator_.consider_finish();
  const Position from = calls_.first_of_last(keep);
  calls_.allow_retention(from);
  if (operator_.hold("writers", from)) operator_.set_limits();
}

// --- Readers.

// Runs a reader that follows the log's end.  It either polls, as `holdfast tail` does, or sends
// reads that wait at the server for new entries, as applications do.
void ClientPool::tail(std::optional<NodeId> at) {
  const std::uint64_t number = readers_++;
  const Duration bound = options_.clients.bound;
  const bool is_production = options_.clients.is_production != 0;
  const Duration pause = is_production ? kTailPause : bound / kPollParts;
  SimClient client = calls_.connect(NodeId{1}, Certificate::kReader);
  protocol_client::TailSource source(
      client,
      at ? std::optional(machine_.addresses.client_address(*at)) : std::nullopt,
      is_production ? kTailTimeout : calls_.timeout());
  std::optional<Position> from;
  Instant served_at = loop_.now();
  std::optional<Position> polled_from;
  while (!is_closed_ && number >= readers_gone_) {
    // `holdfast tail` pauses only after a page without entries.
    const bool has_read = polled_from && from > polled_from;
    if (!is_production || !has_read)
      scheduler_.sleep_for(ports_.random.between(RandomStream::kWorkload, pause / 2, pause * 2));
    polled_from = from;
    if (!from) {
      const auto where = source.choose();
      if (where)
        from = calls_.barrier([&] { return client.catchup(*where, bound / kSilenceParts); });
      if (!from) source.leave();
    } else if (!at && number % 2 == 1) {
      follow(client, source, from);
    } else if (poll(source, from) && !at) {
      // A reader must leave a stale machine for an up-to-date one within `bound`.  That is not
      // required if there are enough readers to use up the up-to-date machines' connections.
      const bool has_room = std::cmp_less(2 * readers_, options_.clients.connections_max);
      if (has_room && std::min(loop_.now() - served_at, host_.reachable_for()) > bound)
        calls_.object(properties::kFresh, "a reader stays although " + source.warning());
      continue;
    }
    served_at = loop_.now();
  }
}

void ClientPool::follow(SimClient& client,
                        protocol_client::TailSource& source,
                        std::optional<Position>& from) {
  const auto where = source.choose();
  if (!where) return;
  const Duration patience =
      options_.clients.is_production != 0 ? kFollowTime : options_.clients.bound / kPollParts * 2;
  const auto followed = client.follow(*where, *from, patience);
  if (!followed) {
    source.leave();
  } else if (followed->kind == protocol_client::Followed::Kind::kTruncated) {
    from = followed->begin;
  } else {
    calls_.record_page("ClusterClient::follow", from, {followed->entries, followed->next});
  }
}

// Reads one page at `from`.  Returns true if the reader got no entries, but a warning that the
// machine's log is stale.
bool ClientPool::poll(protocol_client::TailSource& source, std::optional<Position>& from) {
  const bool is_late = from <= host_.overdue();
  const auto page = source.read(*from);
  if (!page && page.error().kind == ErrorKind::kTruncated) from.reset();
  if (!page) return false;
  calls_.record_page("holdfast tail", from, *page);
  if (!page->entries.empty() || page->next) return false;
  if (is_late && host_.overdue() && source.warning().empty()) {
    calls_.object(properties::kFresh,
                  "a reader gets neither a warning nor the acknowledged entries from position " +
                      std::to_string(from->value));
  }
  return !source.warning().empty();
}

// Reads recent entries, and searches the log for the time of one of them, and for that of an old
// one. The judge (invariant checker) `times` checks the responses as the member sends them.
void ClientPool::find(NodeId at, std::uint32_t back) {
  const Duration timeout = calls_.timeout();
  SimClient client = calls_.connect(at, Certificate::kReader);
  const Position last = calls_.acknowledged();
  const auto page = client.read(at, {.from = calls_.first_of_last(back), .to = {}}, timeout);
  if (!page) return;
  const Position got = page->entries.empty() ? Position{} : page->entries.back().position;
  if (!page->next && got < last) {
    calls_.object(
        properties::kReports,
        "a read succeeds without the acknowledged position " + std::to_string(last.value));
  }
  if (page->entries.empty()) return;
  const protocol_client::ReadEntry& entry = page->entries[calls_.below(page->entries.size())];
  const auto address = machine_.addresses.client_address(at);
  if (const std::uint64_t time_ms = entry.time_ms + (entry.is_time_unsure ? 1 : 0); time_ms != 0)
    maybe(client.find(address, time_ms, timeout, protocol_client::Gap::kAccepted).has_value());
  if (!oldest_seen_ && entry.time_ms != 0 && !entry.is_time_unsure) oldest_seen_ = entry;
  if (!oldest_seen_) return;
  const auto found = client.find(address, oldest_seen_->time_ms, timeout);
  if (found && *found > oldest_seen_->position)
    calls_.object(properties::kReports, "a search by time hides that entries are truncated");
}

// The client sends `count` reads and never takes the replies.  Every second read waits for an entry
// that never comes.
void ClientPool::stall(NodeId at, std::uint32_t count) {
  const Duration bound = options_.clients.bound;
  const auto channel = StreamDialer(machine_, Certificate::kReader)
                           .open_stream(machine_.addresses.client_address(at),
                                        hello_of(calls_.options_for(at), at),
                                        loop_.now() + bound / kConnectParts);
  if (!channel) return;
  (*channel)->pause_reading();
  for (std::uint32_t i = 0; i < count; ++i) {
    protocol_client::ReadRequest read;
    if (i % 2 == 1) read.await = Position::max();
    const std::string frame =
        encode(protocol_client::Request{.id = i + 1, .patience = calls_.timeout(), .body = read});
    maybe((*channel)->send_frame(frame, Instant::never()).empty());
  }
  maybe((*channel)->await_readable(loop_.now() + bound));
}

}  // namespace holdfast::scenarios
