#include "protocol/server/client_connections.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/client/codec.h"
#include "protocol/client/request_traits.h"
#include "protocol/server/dispatcher.h"

namespace holdfast::protocol_server {
namespace {

// Members that forward writes name themselves in their hellos, and keep their connections for a
// long time.  Up to this many such connections do not count towards `connections_max`.
constexpr std::size_t kMemberConnectionsMax = 16;

// Some clients have neither read nor written yet, such as readers that look for a machine, and
// commands that wait.  They could occupy all connections that are kept for writers.  So for each
// such client, one urgent client (hello.h) is allowed to use one of the extra connections for
// members, up to this number.  The borrowing ends as soon as any client leaves.
constexpr std::size_t kBorrowedConnectionsMax = 8;

// A machine that lags far behind refuses a client's polls for new entries at most this often.  One
// error is enough to make the reader look for another machine.  If it finds none, it has to go on
// reading here.
constexpr Duration kPollRefusalInterval = Duration::seconds(1);

// A connection gets at most about one kProgressFrame in this time.
constexpr Duration kProgressInterval = Duration::milliseconds(250);
constexpr std::size_t kShortQueueBytes = 1 << 10;

Frame frame_of(std::string bytes) {
  return std::make_shared<const std::string>(std::move(bytes));
}

// `charge` reserves memory for a page of entries that a client has read.  The frame owns it, so the
// memory stays reserved until the connection has sent the frame.
Frame frame_of(std::string bytes, PageBudget::Charge charge) {
  const auto both = std::make_shared<const std::pair<std::string, PageBudget::Charge>>(
      std::move(bytes), std::move(charge));
  return {both, &both->first};
}

}  // namespace

// Serves one client's connection.  No request is served until the client's hello is accepted.
class ClientConnections::Caller {
 public:
  Caller(ClientConnections& port, std::uint64_t number, ConnectionPtr connection)
      : port_(port),
        number_(number),
        connection_(std::move(connection)),
        deadline_(port.loop_, [this] { send_away("silence", "it sent no hello in time"); }) {}

  ~Caller() {
    if (connection_) connection_->close();
  }

  void start() {
    deadline_.set(port_.loop_.now() + port_.options_.hello_deadline);
    connection_->start({.connected = nullptr,
                        .frame = [this](const Frame& frame) { on_frame(frame); },
                        .closed = [this](const std::string& why) { gone(why); },
                        .partial = [this] { on_partial(); }});
  }

  std::uint64_t number() const { return number_; }

  const Connection& connection() const { return *connection_; }

  // Closes a connection that cannot be understood or served any more.  This destroys the object.
  void send_away(const std::string& sort, std::string_view why) {
    port_.refusals_.note(*connection_, sort, why);
    port_.drop(number_);
  }

  // Sends a response.  This destroys the object if the client does not read its responses.
  void answer(const Response& response, PageBudget::Charge charge) {
    const auto* const page = std::get_if<Entries>(&response.body);
    got_nothing_ = page != nullptr && page->entries.empty() && !page->next;
    HOLDFAST_CHECK(waiting_ > 0);
    const bool was_full = --waiting_ + 1 == port_.options_.requests_max;
    if (!connection_->send(frame_of(encode(response, version_), std::move(charge)))) {
      send_away("slow", "it does not read its replies");
      return;
    }
    if (was_full) connection_->resume_reading();
  }

  // Sends a last response, and then closes the connection.  This destroys the object.
  void dismiss(const Response& response, const std::string& why) {
    connection_->send(frame_of(encode(response, version_)));
    say_farewell(why);
  }

  const std::shared_ptr<const Peer>& peer() const { return peer_; }

  // Returns a pointer that expires when this object is destroyed.
  std::weak_ptr<const void> life() const { return life_; }

  bool says_it_is_member() const { return says_it_is_member_; }

  bool is_urgent() const { return is_urgent_; }

  bool has_written() const { return has_written_; }

  void wrote() { has_written_ = true; }

  bool wants_progress() const { return has_written_ && waiting_ > 0; }

  // Sends kProgressFrame, unless much data is already queued for the client.  The arrival of that
  // data shows just as well that the member is alive.
  void report_progress() {
    next_report_ = port_.loop_.now() + kProgressInterval;
    if (connection_->queued_bytes() < kShortQueueBytes)
      connection_->send(frame_of(std::string(kProgressFrame)));
  }

  // Returns true if the client is polling for new entries: `request` repeats its last read, which
  // returned none.  The result is true at most once per kPollRefusalInterval.
  bool polls(const Request& request) {
    const auto* const read = std::get_if<ReadRequest>(&request.body);
    if (read == nullptr || read->to || read->await) return false;
    const bool repeats = std::exchange(read_from_, read->from) == read->from && got_nothing_;
    if (!repeats || port_.loop_.now() < next_poll_) return false;
    next_poll_ = port_.loop_.now() + kPollRefusalInterval;
    return true;
  }

  void asked() {
    HOLDFAST_REQUIRE(!awaits_hello_, number_);
    if (++waiting_ == port_.options_.requests_max) connection_->pause_reading();
  }

  std::size_t waiting() const { return waiting_; }

  void check_state() const {
    HOLDFAST_CHECK(port_.pending_.contains(number_) == awaits_hello_, number_);
    HOLDFAST_CHECK(deadline_.is_set() == awaits_hello_, number_);
    HOLDFAST_CHECK(!has_written_ || !port_.readers_.contains(number_), number_);
    HOLDFAST_CHECK(!wants_progress() || port_.progress_due_.is_set(), number_);
  }

 private:
  void on_partial() {
    if (port_.loop_.now() >= next_report_) report_progress();
  }

  void on_frame(const Frame& frame) {
    if (!awaits_hello_) return port_.take(*this, frame);
    const auto hello = decode_hello(*frame);
    says_it_is_member_ = hello && hello->sender != NodeId{};
    is_urgent_ = hello && hello->config == protocol_link::kUrgentClient;
    const Verdict verdict = port_.admit(number_, hello);
    const auto version = hello ? common_version(*hello, port_.options_.hello) : std::nullopt;
    Welcome welcome{verdict,
                    static_cast<std::uint32_t>(port_.options_.limits.frame_bytes_max),
                    version.value_or(port_.options_.hello.version_max)};
    if (verdict == Verdict::kWelcome && hello->cluster != port_.options_.hello.cluster)
      welcome.heir = port_.options_.hello.cluster;
    connection_->send(frame_of(encode(welcome)));
    if (verdict == Verdict::kWelcome) {
      awaits_hello_ = false;
      version_ = welcome.version;
      Peer peer = connection_->peer();
      peer.address = connection_->remote();
      peer_ = std::make_shared<const Peer>(std::move(peer));
      deadline_.cancel();
      connection_->set_limits(port_.options_.limits);
      return;
    }
    say_farewell(std::string(verdict == Verdict::kVersion
                                 ? version_refusal(hello->version_max, port_.options_.hello)
                                 : verdict_text(verdict)));
  }

  void say_farewell(const std::string& why) {
    port_.refusals_.note(*connection_, why, why);
    port_.lingering_connections_.say(std::exchange(connection_, nullptr));
    port_.drop(number_);
  }

  void gone(const std::string& why) {
    if (awaits_hello_) port_.refusals_.note(*connection_, "silence", why);
    port_.drop(number_);
  }

  ClientConnections& port_;
  std::uint64_t number_;
  ConnectionPtr connection_;
  std::shared_ptr<const Peer> peer_;
  const std::shared_ptr<const int> life_ = std::make_shared<const int>();
  bool awaits_hello_ = true;
  bool says_it_is_member_ = false;
  bool is_urgent_ = false;
  bool has_written_ = false;
  // These two hold the start of the last read, and whether the last response was an empty page.
  std::optional<Position> read_from_;
  bool got_nothing_ = false;
  Instant next_poll_;
  Instant next_report_;
  std::uint16_t version_ = kClientVersion;
  std::size_t waiting_ = 0;
  Timer deadline_;
};

ClientConnections::ClientConnections(Loop& loop,
                                     Journal& journal,
                                     ClientConnectionsOptions options,
                                     Handle handle)
    : loop_(loop),
      options_(std::move(options)),
      handle_(std::move(handle)),
      refusals_(loop, journal, "clients"),
      page_budget_(std::make_shared<PageBudget>(loop, options_.read_memory_bytes)),
      lingering_connections_(options_.pending_max),
      owner_(std::make_shared<Owner>(Owner{this})),
      progress_due_(loop, [this] { report_progress(); }) {}

ClientConnections::~ClientConnections() {
  close();
}

void ClientConnections::wind_down() {
  winding_down_ = true;
}

void ClientConnections::close() {
  owner_->port = nullptr;
  progress_due_.cancel();
  callers_.clear();
  pending_.clear();
  readers_.clear();
}

void ClientConnections::accept(ConnectionPtr connection) {
  make_room_for_pending();
  const std::uint64_t number = ++last_caller_;
  pending_.insert(number);
  auto caller = std::make_unique<Caller>(*this, number, std::move(connection));
  callers_.emplace(number, std::move(caller)).first->second->start();
}

// Real clients send their hello at once, so the connection that has been silent longest is closed
// first.
void ClientConnections::make_room_for_pending() {
  while (pending_.size() >= options_.pending_max)
    callers_.at(*pending_.begin())
        ->send_away("crowd", "too many connections without a hello: the oldest was closed");
}

Verdict ClientConnections::admit(std::uint64_t number, const std::optional<Hello>& hello) {
  if (!hello) return Verdict::kGarbage;
  const Verdict verdict =
      judge_client(*hello, callers_.at(number)->connection().peer(), options_.hello, heritage_);
  if (verdict != Verdict::kWelcome) return verdict;
  HOLDFAST_CHECK(pending_.contains(number), number);
  HOLDFAST_CHECK(pending_.size() <= callers_.size(), pending_.size(), callers_.size());
  if (const std::size_t clients = callers_.size() - pending_.size();
      clients >= options_.connections_max &&
      clients >= options_.connections_max + further_places_for(*callers_.at(number)))
    return Verdict::kFull;
  pending_.erase(number);
  return verdict;
}

std::size_t ClientConnections::further_places_for(const Caller& newcomer) const {
  if (newcomer.says_it_is_member()) return kMemberConnectionsMax;
  std::size_t members = 0;
  std::size_t asking = 0;
  for (const auto& [number, caller] : callers_) {
    if (caller->says_it_is_member()) {
      ++members;
    } else if (newcomer.is_urgent() && !caller->has_written() && !readers_.contains(number) &&
               !pending_.contains(number)) {
      ++asking;
    }
  }
  return std::min(members + std::min(asking, kBorrowedConnectionsMax), kMemberConnectionsMax);
}

bool ClientConnections::has_place_for(Caller& caller, const Request& request) {
  if (caller.has_written()) return true;
  using CountsAs = RequestTraits::CountsAs;
  const CountsAs counts_as = traits_of(request).counts_as;
  if (counts_as == CountsAs::kWriter) {
    caller.wrote();
    readers_.erase(caller.number());
    return true;
  }
  if (counts_as != CountsAs::kReader || readers_.contains(caller.number())) return true;
  if (readers_.size() >= options_.connections_max - options_.connections_max / 8) return false;
  readers_.insert(caller.number());
  return true;
}

void ClientConnections::take(Caller& caller, const Frame& frame) {
  HOLDFAST_REQUIRE(!pending_.contains(caller.number()), caller.number());
  auto request = decode_request(*frame);
  if (!request) return caller.send_away("request", request.error());
  if (!has_place_for(caller, *request)) {
    const std::string why =
        "too many readers at this member: read from another one, or raise its limit of open files";
    const Failed failed{
        .kind = ErrorKind::kOverloaded, .text = why, .cause = ErrorCause::kTooManyReaders};
    return caller.dismiss({request->id, failed}, why);
  }
  request->peer = caller.peer();
  request->polls = caller.polls(*request);
  request->waits_while_moving = true;
  caller.asked();
  if (caller.wants_progress() && !progress_due_.is_set())
    progress_due_.set(loop_.now() + kProgressInterval);
  const Instant deadline = loop_.now() + (request->patience - request->patience / kTimeoutParts);
  start(caller.number(), std::move(*request), deadline);
}

void ClientConnections::report_progress() {
  const bool are_moving = options_.are_entries_moving();
  for (const auto& [number, caller] : callers_) {
    if (!caller->wants_progress()) continue;
    if (are_moving) caller->report_progress();
    if (!progress_due_.is_set()) progress_due_.set(loop_.now() + kProgressInterval);
  }
}

void ClientConnections::start(std::uint64_t number, Request request, Instant deadline) {
  ++waiting_;
  const std::uint64_t id = request.id;
  // A read request is kept, because it has to be repeated if its result does not fit into the
  // memory budget for unsent responses.
  auto read = std::holds_alternative<ReadRequest>(request.body)
                  ? std::make_shared<const Request>(request)
                  : nullptr;
  Reply reply = [owner = owner_, number, deadline, read](const Response& response) {
    ClientConnections* const port = owner->port;
    if (port == nullptr) return;
    HOLDFAST_REQUIRE(port->waiting_ > 0);
    --port->waiting_;
    const auto* const page = std::get_if<Entries>(&response.body);
    if (read == nullptr || page == nullptr) return port->deliver(number, response);
    port->deliver_page(number, *read, deadline, *page);
  };
  if (winding_down_) {
    return reply({id,
                  Failed{.kind = ErrorKind::kStopping,
                         .text = "this member is shutting down; ask another one",
                         .cause = ErrorCause::kShuttingDown}});
  }
  handle_(std::move(request), std::move(reply));
}

void ClientConnections::deliver(std::uint64_t number,
                                const Response& response,
                                PageBudget::Charge charge) {
  const auto caller = callers_.find(number);
  if (caller != callers_.end()) caller->second->answer(response, std::move(charge));
}

void ClientConnections::deliver_page(std::uint64_t number,
                                     const Request& request,
                                     Instant deadline,
                                     Entries page) {
  const auto caller = callers_.find(number);
  if (caller == callers_.end()) return;
  const std::string connection = std::to_string(number);
  if (auto charge = page_budget_->take(connection, page))
    return deliver(number, {request.id, std::move(page)}, std::move(*charge));
  const auto resume = [owner = owner_, number, request, deadline] {
    if (owner->port != nullptr) owner->port->start(number, request, deadline);
  };
  const auto expire = [owner = owner_, number, id = request.id] {
    const Failed late{.kind = ErrorKind::kOverloaded,
                      .text =
                          "the read waited too long, because stalled readers hold all of "
                          "member.read_memory here; retry, or read from another machine"};
    if (owner->port != nullptr) owner->port->deliver(number, {id, late});
  };
  page_budget_->wait(page, {connection, caller->second->life(), resume, deadline, expire});
}

void ClientConnections::drop(std::uint64_t number) {
  pending_.erase(number);
  readers_.erase(number);
  callers_.erase(number);
}

void ClientConnections::check_state() const {
  page_budget_->check_state();
  refusals_.check_state();
  if (owner_->port == nullptr) return;
  std::size_t unanswered = 0;
  for (const auto& [number, caller] : callers_) {
    caller->check_state();
    unanswered += caller->waiting();
  }
  for (const std::uint64_t number : pending_)
    HOLDFAST_CHECK(callers_.contains(number), number);
  for (const std::uint64_t number : readers_)
    HOLDFAST_CHECK(callers_.contains(number), number);
  // Each callback that can still answer a request has a copy of `owner_`.
  const auto callbacks = static_cast<std::size_t>(owner_.use_count() - 1);
  HOLDFAST_CHECK(waiting_ <= callbacks, waiting_, callbacks);
  HOLDFAST_CHECK(unanswered <= waiting_ + page_budget_->waiting(), unanswered, waiting_);
}

}  // namespace holdfast::protocol_server
