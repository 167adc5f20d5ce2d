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
#include "protocol/client/readers.h"

#include "scenarios/cluster/client_events.h"

namespace holdfast::scenarios {
namespace {

using protocol_client::ClientResult;
using protocol_client::ErrorKind;

// Parts of ClientSettings::bound.
constexpr std::int64_t kCallParts = 3;
constexpr std::int64_t kSilenceParts = 8;
constexpr std::int64_t kPollParts = 12;
constexpr std::int64_t kConnectParts = 20;
constexpr std::int64_t kPauseParts = 60;
// One in so many writers has members pass its appends on.
constexpr std::uint64_t kForwardingParts = 3;
// And after one in so many appends a client without that role tries it.
constexpr std::uint64_t kUnentitledParts = 16;
// One in so many single appends has no idempotency key.
constexpr std::uint64_t kKeylessParts = 8;

Outcome outcome_of(const ClientResult<Position>& result) {
  if (result) return Outcome::kOk;
  return result.error().kind == ErrorKind::kUnknown ? Outcome::kUnknown : Outcome::kFailed;
}

}  // namespace

class ClientPool::Client final : public protocol_client::ClusterClient {
 public:
  Client(ClientPool& client_pool, protocol_client::ClientOptions options, Certificate certificate)
      : ClusterClient(std::move(options),
                      std::make_unique<StreamDialer>(client_pool.machine_, certificate)) {}

  Client(ClientPool& client_pool, NodeId first, Certificate certificate)
      : Client(client_pool, client_pool.options_for(first), certificate) {}

  std::uint64_t connections() { return static_cast<StreamDialer&>(dialer()).opened(); }
};

ClientPool::ClientPool(const Ports& ports,
                       const ClusterOptions& options,
                       Notebook& notebook,
                       StackPool& stacks,
                       Host host)
    : ports_(ports),
      options_(options),
      notebook_(notebook),
      host_(std::move(host)),
      loop_(ports.clock),
      streams_(ports.network, loop_, host_.self, host_.life),
      scheduler_(loop_, &stacks),
      machine_{scheduler_, streams_, ports.random},
      operator_({.tracer = ports.tracer,
                 .random = ports.random,
                 .notebook = notebook,
                 .judge = host_.settings,
                 .machines = host_.members,
                 .timeout = options.clients.bound / kCallParts,
                 .connect =
                     [this](NodeId first) {
                       return std::make_unique<Client>(*this, first, Certificate::kOperator);
                     },
                 .is_closed = [this] { return is_closed_; }}) {
  scheduler_.use_small_stacks();
}

void ClientPool::start() {
  scheduler_.spawn([this] { probe(); });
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

void ClientPool::run_last_commands(NodeId newcomer, std::function<void(std::string)> done) {
  machine_.unresolved_until.clear();
  scheduler_.spawn([=, this, done = std::move(done)] {
    std::string failure = operator_.run_last_commands(newcomer);
    if (!failure.empty()) scheduler_.sleep_for(options_.clients.bound / kConnectParts);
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
  if (node.value > host_.members) return;
  using K = OperationKind;
  if (kind == K::kCall)
    spawn(arg, [=, this] {
      const bool forward = forwards();
      Notebook::Attempt entry = new_entry();
      if (ports_.random.below(RandomStream::kWorkload, kKeylessParts) == 0) entry.key = {};
      append(node, entry, forward);
      if (ports_.random.below(RandomStream::kWorkload, kUnentitledParts) != 0) return;
      Client reader = writer(node, forwards(), Certificate::kReader);
      append_without_role(reader);
    });
  if (kind == K::kCallAgain) spawn(1, [=, this] { append_again(node, arg); });
  if (kind == K::kStream) spawn(1, [=, this] { stream(node, arg); });
  if (kind == K::kCallTruncate) spawn(1, [=, this] { truncate(node, arg); });
  if (kind == K::kRetain) spawn(1, [=, this] { retain(arg); });
  if (Operator::performs(kind)) spawn(1, [=, this] { operator_.perform(operation); });
  if (kind == K::kRevoke) spawn(1, [=, this] { append_until_revoked(node); });
  if (kind == K::kFind) spawn(1, [=, this] { find(node, arg); });
  if (kind == K::kTail) spawn(arg, [this] { tail(std::nullopt); });
  if (kind == K::kTailAt) spawn(arg, [=, this] { tail(node); });
  if (kind == K::kLeave) readers_gone_ = std::min(readers_gone_ + arg, readers_);
  if (kind == K::kStall) spawn(1, [=, this] { stall(node, arg); });
  if (kind == K::kBlockName)
    machine_.unresolved_until[node] = loop_.now() + Duration::milliseconds(arg);
  if (kind == K::kHandOver) {
    spawn(1, [=, this] {
      maybe(Client(*this, node, Certificate::kOperator)
                .hand_over(node, options_.clients.bound / kCallParts)
                .has_value());
    });
  }
  end_step();
}

protocol_client::ClientOptions ClientPool::options_for(NodeId first) const {
  const Duration bound = options_.clients.bound;
  const NodeOptions member = member_options(options_, host_.members, first);
  protocol_client::ClientOptions options{.cluster = member.cluster,
                                         .log = member.log,
                                         .connect_deadline = bound / kConnectParts,
                                         .silence = bound / kSilenceParts,
                                         .pause = bound / kPauseParts};
  for (int i = 0; i < host_.members; ++i) {
    const NodeId id = sim::node_at((sim::index_of(first) + i) % host_.members);
    options.members.push_back({id, client_address_of(id)});
  }
  return options;
}

NodeId ClientPool::any_member() {
  return sim::node_at(
      static_cast<unsigned>(ports_.random.below(RandomStream::kWorkload, host_.members)));
}

// --- writers

Notebook::Attempt ClientPool::new_entry() {
  const std::uint64_t number = notebook_.ids().next();
  std::string bytes = "entry " + std::to_string(number);
  const std::size_t length =
      options_.entry_bytes_max >> ports_.random.below(RandomStream::kWorkload, 8);
  bytes.resize(std::max(bytes.size(), length), '.');
  return {.key = {.client = host_.self.value, .sequence = number},
          .bytes = std::make_shared<const std::string>(std::move(bytes))};
}

ClientPool::Append ClientPool::called(const Notebook::Attempt& entry) {
  const Append append{.op = notebook_.ids().next(), .key = entry.key, .bytes = entry.bytes};
  ports_.tracer.record(EventKind::kAppendCalled,
                       {append.op,
                        Value::append(entry.bytes, entry.key).digest(),
                        entry.key.client,
                        entry.key.sequence});
  if (entry.key != IdempotencyKey{}) notebook_.note(entry.key, entry.bytes, Outcome::kUnknown);
  floors_[append.op] = notebook_.last_acknowledged().value_or(Position{});
  return append;
}

// A request that was given up may still arrive, when the key is truncated and forgotten: for the
// judges it is one more call, which never returns.  Not so if the client says that nothing was
// written, or if the append has no key, because it is then never repeated after it may have
// arrived.
void ClientPool::returned(const Append& append,
                          const ClientResult<Position>& result,
                          std::uint64_t sent) {
  const Outcome outcome = outcome_of(result);
  const bool has_key = append.key != IdempotencyKey{};
  for (std::uint64_t i = 1; i < sent && has_key && outcome != Outcome::kFailed; ++i)
    floors_.erase(called({append.key, append.bytes}).op);
  floors_.erase(append.op);
  if (has_key) notebook_.note(append.key, append.bytes, outcome);
  if (result) notebook_.acknowledged(*result);
  ports_.tracer.record(EventKind::kAppendReturned,
                       {append.op, word(outcome), result ? result->value : 0});
}

bool ClientPool::forwards() {
  return ports_.random.below(RandomStream::kWorkload, kForwardingParts) == 0;
}

ClientPool::Client ClientPool::writer(NodeId first, bool forward, Certificate certificate) {
  protocol_client::ClientOptions options = options_for(first);
  options.forward = forward;
  return {*this, std::move(options), certificate};
}

bool ClientPool::append(NodeId first, const Notebook::Attempt& entry, bool forward) {
  Client client = writer(first, forward, Certificate::kWriter);
  return append_by(client, entry);
}

// Requires: `client` has made no call yet.
bool ClientPool::append_by(Client& client, const Notebook::Attempt& entry) {
  const Append append = called(entry);
  const auto result = client.append(*entry.bytes, options_.clients.bound / kCallParts, entry.key);
  returned(append, result, client.connections());
  return result.has_value();
}

void ClientPool::append_until_revoked(NodeId first) {
  Client client = writer(first, forwards(), Certificate::kContractor);
  append_by(client, new_entry());
  host_.revoke();
  append_without_role(client);
}

// The judges are told that it has failed, whatever the answer, so they object if it is in the log.
void ClientPool::append_without_role(Client& client) {
  const Notebook::Attempt entry = new_entry();
  const std::uint64_t op = notebook_.ids().next();
  const std::uint64_t digest = Value::append(entry.bytes, entry.key).digest();
  ports_.tracer.record(EventKind::kAppendCalled,
                       {op, digest, entry.key.client, entry.key.sequence});
  ports_.tracer.record(EventKind::kAppendReturned, {op, word(Outcome::kFailed), 0});
  maybe(client.append(*entry.bytes, options_.clients.bound / kCallParts, entry.key).has_value());
}

void ClientPool::probe() {
  // One way for the whole run, so that the other cannot hide that it is blocked.
  const bool forward = forwards();
  while (!is_closed_) {
    const NodeId first = any_member();
    const bool acknowledged = append(first, new_entry(), forward);
    std::vector<ClientResult<protocol_client::MemberStatus>> all;
    for_each_node(host_.listed(), [&](NodeId id) {
      all.push_back(Client(*this, id, Certificate::kWriter)
                        .status(id, options_.clients.bound / kConnectParts));
    });
    host_.probed(acknowledged, protocol_client::health_of(all).appends_work());
    scheduler_.sleep_for(options_.clients.bound / kConnectParts);
  }
}

void ClientPool::append_again(NodeId first, std::uint32_t count) {
  for (std::uint32_t i = 0; i < count; ++i) {
    const auto entry = notebook_.pick(ports_.random.draw(RandomStream::kWorkload));
    if (!entry) continue;
    repeated_.insert(entry->key);
    append(first, *entry, forwards());
  }
}

// As real::AppendStream drives it.
void ClientPool::stream(NodeId first, std::uint32_t count) {
  StreamDialer dialer(machine_, Certificate::kWriter);
  protocol_client::ClientOptions options = options_for(first);
  options.forward = forwards();
  protocol_client::AppendQueue queue(options, options_.clients.bound / kCallParts, ports_.random);
  // By key, which is the order of the calls.
  std::map<IdempotencyKey, int> times_sent;
  std::map<IdempotencyKey, Position> sent_once;
  for (std::uint32_t i = 0; i < count; ++i) {
    const Append append = called(new_entry());
    const auto done = [&, append](const auto& result) {
      returned(append, result, dialer.opened());
      if (result && times_sent[append.key] == 1) sent_once[append.key] = *result;
    };
    queue.append(*append.bytes, append.key, done, loop_.now());
  }
  std::unique_ptr<StreamChannel> channel;
  for (; queue.outstanding() > 0; queue.expire(loop_.now())) {
    if (queue.is_due_to_connect(loop_.now())) {
      const auto to = queue.route().target();
      auto opened = dialer.open_stream(
          to.address, hello_of(options, to.id), loop_.now() + options.connect_deadline);
      if (opened) channel = std::move(*opened);
      opened ? queue.on_connected(channel->frame_bytes_max(), channel->version())
             : queue.disconnect(opened.error(), loop_.now());
    }
    if (!queue.is_connected()) {
      channel = nullptr;
      scheduler_.sleep_until(queue.wake_at(loop_.now()));
      continue;
    }
    while (const auto frame = queue.next_frame(loop_.now())) {
      const auto request = protocol_client::decode_request(*frame);
      ++times_sent[std::get<protocol_client::AppendRequest>(request->body).key];
      maybe(channel->send_frame(*frame, Instant::never()).empty());
    }
    if (!channel->await_readable(queue.wake_at(loop_.now()))) {
      queue.abandon_if_unresponsive(loop_.now());
    } else if (Frame frame; channel->receive_frame(frame, loop_.now()).empty()) {
      queue.on_frame(*frame, loop_.now());
    } else {
      queue.disconnect({.kind = ErrorKind::kBroken, .text = "the connection ended"}, loop_.now());
    }
  }
  std::vector<Position> positions;
  for (const auto& [key, position] : sent_once)
    if (!repeated_.contains(key)) positions.push_back(position);
  if (host_.order != nullptr) host_.order->streamed(positions);
}

// Not the entries of appends under way, whose keys must be remembered.
Position ClientPool::first_of_last(std::uint32_t count) const {
  const Position last = notebook_.last_acknowledged().value_or(Position{});
  Position to{last.value - std::min<std::uint64_t>(count, last.value)};
  for (const auto& [op, floor] : floors_)
    to = std::min(to, floor);
  return to;
}

void ClientPool::truncate(NodeId first, std::uint32_t keep) {
  const Position to = first_of_last(keep);
  const std::uint64_t op = notebook_.ids().next();
  ports_.tracer.record(EventKind::kTruncateCalled, {op, to.value});
  const bool forward = forwards() || !host_.listed().contains(first);
  const auto result = writer(first, forward, Certificate::kCleaner)
                          .truncate(to, options_.clients.bound / kCallParts);
  ports_.tracer.record(EventKind::kTruncateReturned,
                       {op, word(outcome_of(result)), result ? result->value : 0});
}

// For the judges every truncation below the hold is a call that never returns, and so they object
// to one that goes further.
void ClientPool::retain(std::uint32_t keep) {
  if (!operator_.finish_upgrade()) return;
  const Position from = first_of_last(keep);
  while (released_ < from) {
    released_ = released_.next();
    ports_.tracer.record(EventKind::kTruncateCalled, {notebook_.ids().next(), released_.value});
  }
  if (operator_.hold("writers", from)) operator_.set_limits();
}

// --- readers

// As `holdfast tail`, but it waits at the member for what is to come.
void ClientPool::tail(std::optional<NodeId> at) {
  const std::uint64_t number = readers_++;
  const Duration poll = options_.clients.bound / kPollParts;
  Client client(*this, NodeId{1}, Certificate::kReader);
  std::optional<protocol_link::Address> where;
  std::optional<Position> from;
  for (bool is_first = true; !is_closed_ && number >= readers_gone_; is_first = false) {
    scheduler_.sleep_for(ports_.random.between(RandomStream::kWorkload, poll / 2, poll * 2));
    if (at) where = client_address_of(*at);
    if (!where) {
      Client asking(*this, NodeId{1}, Certificate::kReader);
      const auto chosen = protocol_client::choose_reader(asking, poll);
      if (!chosen) continue;
      where = *chosen;
    }
    if (is_first) from = barrier(client, *where);
    if (!at && from && number % 2 == 1) {
      const auto followed = client.follow(*where, *from, poll * 2);
      if (!followed) {
        where.reset();
      } else if (followed->kind == protocol_client::Followed::Kind::kTruncated) {
        from = followed->begin;
      } else {
        record_page(from, {followed->entries, followed->next});
      }
      continue;
    }
    // Those of one member poll, as `holdfast tail` does, and so keep their connections.
    const auto page =
        client.read(*where, {.from = from, .await = at ? std::nullopt : from}, poll * 2);
    if (page) {
      record_page(from, *page);
    } else if (page.error().kind == ErrorKind::kTruncated) {
      from.reset();
    } else if (page.error().kind != ErrorKind::kNotCaughtUp) {
      where.reset();
    }
  }
}

// The position behind all that was acknowledged.
std::optional<Position> ClientPool::barrier(Client& client, const protocol_link::Address& at) {
  const std::uint64_t op = notebook_.ids().next();
  ports_.tracer.record(EventKind::kBarrierCalled, {op});
  const auto upto = client.catchup(at, options_.clients.bound / kSilenceParts);
  if (!upto) return std::nullopt;
  ports_.tracer.record(EventKind::kBarrierReturned,
                       {op, word(Outcome::kOk), *upto ? (*upto)->value : kNoPosition});
  return *upto ? std::optional((*upto)->next()) : std::nullopt;
}

// `from` moves behind it.
void ClientPool::record_page(std::optional<Position>& from, const protocol_client::Entries& page) {
  if (page.entries.empty() && !(from && page.next > from)) {
    if (page.next) from = page.next;
    return;
  }
  const Position first = from ? *from : page.entries.front().position;
  const Position last = page.next ? page.next->previous() : page.entries.back().position;
  from = last.next();
  if (first < host_.forgotten()) return;
  const std::uint64_t op = notebook_.ids().next();
  ports_.tracer.record(EventKind::kReadCalled, {op, first.value, last.value});
  for (const protocol_client::ReadEntry& entry : page.entries) {
    ports_.tracer.record(
        EventKind::kReadEntry,
        {op, entry.position.value, Value::append(entry.bytes, entry.key).digest()});
  }
  ports_.tracer.record(EventKind::kReadReturned, {op, word(Outcome::kOk), first.value, last.value});
}

// The judge `times` sees the entries and the result of the search as the member sends them.
void ClientPool::find(NodeId at, std::uint32_t back) {
  const Duration timeout = options_.clients.bound / kCallParts;
  Client client(*this, at, Certificate::kReader);
  const auto page = client.read(at, {.from = first_of_last(back), .to = {}}, timeout);
  if (!page || page->entries.empty()) return;
  const std::uint64_t pick = ports_.random.below(RandomStream::kWorkload, page->entries.size());
  const std::uint64_t time_ms = page->entries[pick].time_ms;
  if (time_ms != 0) maybe(client.find(client_address_of(at), time_ms, timeout).has_value());
}

// Every other read waits for an entry that never comes.
void ClientPool::stall(NodeId at, std::uint32_t count) {
  const Duration bound = options_.clients.bound;
  const auto channel = StreamDialer(machine_, Certificate::kReader)
                           .open_stream(client_address_of(at),
                                        hello_of(options_for(at), at),
                                        loop_.now() + bound / kConnectParts);
  if (!channel) return;
  (*channel)->pause_reading();
  for (std::uint32_t i = 0; i < count; ++i) {
    protocol_client::ReadRequest read;
    if (i % 2 == 1) read.await = Position::max();
    const std::string frame =
        encode(protocol_client::Request{.id = i + 1, .patience = bound / kCallParts, .body = read});
    maybe((*channel)->send_frame(frame, Instant::never()).empty());
  }
  maybe((*channel)->await_readable(loop_.now() + bound));
}

}  // namespace holdfast::scenarios
