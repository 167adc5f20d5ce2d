#include "protocol/server/address_guard.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "protocol/env/check.h"
#include "protocol/env/lowered_limits.h"

#include "protocol/client/change_progress.h"
#include "protocol/codec/codec.h"
#include "protocol/server/leadership.h"
#include "protocol/server/wanted_members.h"
#include "protocol/text/terminal_text.h"

namespace holdfast::protocol_server {
namespace {

// At most this many requests have their addresses checked at a time, because each check opens
// connections of its own.
constexpr std::size_t kChecksMax = 16;

std::string machine_text(NodeId id) {
  return id == NodeId{} ? "a machine that is no member" : "member " + std::to_string(int{id.value});
}

// True for an address such as localhost, which on every machine leads to that machine itself.
bool is_local_address(const std::string& text) {
  const auto address = Address::parse(text);
  if (!address) return false;
  const std::string& host = address->host;
  return host.starts_with("127.") || host == "localhost" || host == "0.0.0.0" || host == "::1" ||
         host == "::";
}

// Returns the members of `goal` that the list `now` lacks, or has at other addresses.
std::vector<ListedMember> new_in(std::vector<ListedMember> goal, const MemberList& now) {
  std::erase_if(goal, [&](const ListedMember& wanted) {
    return std::ranges::count(now.members, wanted) != 0;
  });
  return goal;
}

}  // namespace

// Checks the addresses in one request.  Each round reads the present member list, and then connects
// to each new or moved machine in turn, twice: to its port for members, as a machine without a vote
// would, and to its port for clients.  If an address does not answer, a new round begins.
class AddressGuard::Check {
 public:
  Check(AddressGuard& guard, std::uint64_t number, Request request, Dispatcher::Reply reply)
      : guard_(guard),
        node_(guard.node_),
        context_(guard.context_),
        number_(number),
        request_(std::move(request)),
        reply_(std::move(reply)),
        end_(context_.loop.now() + request_.patience),
        network_{.hello = {.cluster = context_.hello.cluster, .log = context_.hello.log},
                 .members = {}},
        non_voter_port_(
            context_.loop,
            context_.dial,
            network_,
            {.deliver = [this](ConnectionId, const Frame& frame) { on_standing(frame); },
             .ended =
                 [this](ConnectionId, const std::string& why) {
                   try_again(machine().address + " cannot be reached: " + why);
                 }}),
        round_(context_.loop, [this] { begin_round(); }),
        question_(context_.loop, [this] { ask_standing(); }),
        late_(context_.loop, [this] { give_up(); }) {
    round_.set(context_.loop.now());
    late_.set(context_.loop.now() + (request_.patience - request_.patience / kTimeoutParts));
  }

  // Says which address the check waits for.  The text is empty until an address has failed.
  const std::string& waits_for() const { return waits_for_; }

  void check_state() const {
    HOLDFAST_CHECK(late_.is_set(), number_);
    non_voter_port_.check_state();
    const auto& asked = std::get<ChangeMembersRequest>(request_.body);
    const std::size_t named = asked.add.size() + asked.also_moved.size() + (asked.moved ? 1U : 0U);
    HOLDFAST_CHECK(asked.needs_no_quorum() || client_addresses_.size() + machines_.size() <= named,
                   number_);
    // The other members are called only while their silence can excuse that of `client_`.
    HOLDFAST_CHECK(others_.empty() || (client_ != nullptr && may_be_silent_), number_);
    for (const auto& [member, other] : others_)
      other->check_state();
    if (client_ == nullptr) return;
    HOLDFAST_CHECK(!round_.is_set(), number_);
    if (!silence_) return client_->check_state();
    HOLDFAST_CHECK(!client_->is_up() && !others_.empty(), number_);
  }

 private:
  // Any of the following functions may destroy this object, so its caller must return right after
  // the call.

  ChangeMembersRequest& change() { return std::get<ChangeMembersRequest>(request_.body); }

  // Returns the machine that is being checked.  A newcomer has the id 0.
  const ListedMember& machine() const { return machines_.back(); }

  bool is_move() const { return machine().id != NodeId{}; }

  // Removes this check from the guard.  The result keeps the check alive until the caller returns.
  std::unique_ptr<Check> leave_guard() {
    const auto entry = guard_.checks_.extract(number_);
    HOLDFAST_CHECK(!entry.empty(), number_);
    return std::move(entry.mapped());
  }

  void begin_round() {
    if (change().needs_no_quorum()) return begin_without_quorum();
    if (!node_.coordinating()) return refer();
    list_ = node_.members().describe();
    const bool is_repeated =
        progress_of(change(), guard_.dispatcher_.members()) == ChangeProgress::kUnderWay;
    const auto goal = wanted_members(list_, change(), {});
    // An invalid or repeated request has no machines to check.  It is passed on, and RequestHandler
    // answers it.
    machines_ = goal && !is_repeated ? new_in(*goal, list_) : std::vector<ListedMember>();
    std::ranges::reverse(machines_);
    client_addresses_.clear();
    call_next();
  }

  void begin_without_quorum() {
    list_ = node_.members().describe();
    // If this member's member list is older than the client's, the check is retried instead of
    // failing, because the member will get the newer list by itself.
    if (list_.members_version() < change().version || list_.format < change().format)
      return try_again("this member has an older list");
    const auto goal = wanted_members(list_, change(), {});
    if (!goal) return refuse(goal.error().text);
    machines_ = {*std::ranges::find(*goal, change().moved->id, &ListedMember::id)};
    call_as_non_voter();
  }

  // Handles a member's change of address that needs no quorum.  The request waits while the member
  // is still connected at its old address, because the machine at the new one may be a copy of it.
  void end_without_quorum() {
    const ListedClient& moved = *change().moved;
    const Address address = *Address::parse(moved.address);
    Mesh& mesh = guard_.mesh_();
    if (const auto old = mesh.reached_at(moved.id); old && old != address) {
      return try_again(
          machine_text(moved.id) + " is still connected at " + old->text() +
          "; if two machines have its directory, switch the one with the older copy off");
    }
    if (change().purpose == ChangeMembersRequest::Purpose::kMarkMoved) return hand_on();
    if (change().purpose == ChangeMembersRequest::Purpose::kCallMoved)
      mesh.call_at(moved.id, address);
    const auto self = leave_guard();
    reply_({request_.id, guard_.dispatcher_.members()});
  }

  // Redirects the client, or waits for a coordinator.  The request must not wait in the dispatcher
  // instead, because this member might be elected and run it unchecked.
  void refer() {
    if (const auto coordinator = node_.coordinator()) {
      return fail({.kind = ErrorKind::kNotCoordinator,
                   .text = "nothing was changed: " + machine_text(*coordinator) +
                           " coordinates, as far as this member knows",
                   .coordinator = coordinator,
                   .cause = ErrorCause::kOtherCoordinator});
    }
    if (node_.image().metadata().status != Status::kVoting) {
      return fail(failed_write(Failure::kNotVoting));
    }
    try_again("");
  }

  void call_next() {
    if (machines_.empty()) return pass_on();
    if (machine().id == node_.options().self) return check_self();
    call_as_non_voter();
  }

  // Checks new addresses of this member itself, which a connection cannot test.  Reaching itself
  // does not show that other machines reach it, and behind NAT it may not reach itself at all.
  void check_self() {
    for (const auto field : {&ListedMember::address, &ListedMember::client_address}) {
      const auto is_elsewhere = [&](const ListedMember& other) {
        return other.id != machine().id && !(other.*field).empty() &&
               !is_local_address(other.*field);
      };
      if (is_local_address(machine().*field) && std::ranges::any_of(list_.members, is_elsewhere)) {
        return refuse(machine().*field + " leads to " + machine_text(machine().id) +
                      " only on its own machine; name an address that other machines reach");
      }
    }
    const bool is_settled =
        machine().address == list_.find(machine().id)->address ||
        (list_.members.size() == 1 && machine().address == node_.options().address);
    if (!is_settled) return call_as_non_voter();
    call_as_client(machine().id, node_.options().client_address);
  }

  void call_as_non_voter() {
    called_ = machine().address;
    connection_ = ConnectionId{2 * calls_++ + 1};
    non_voter_port_.call(connection_, called_);
    ask_standing();
  }

  // Asks the machine that is being checked for its id and status (its standing).  The timer repeats
  // the request, because a machine that is still starting drops it.
  void ask_standing() {
    question_.set(context_.loop.now() + node_.options().resend_min * 2);
    non_voter_port_.send(connection_,
                         codec_.encode(LineMessage{.cluster = node_.options().cluster,
                                                   .log = node_.options().log,
                                                   .founders = node_.members().founders(),
                                                   .chosen = {},
                                                   .body = StandingRequest{}}));
  }

  // Returns true if the machine at a member's new address has an older copy of that member's data
  // directory.  It must be refused before the move, after which the members would count only this
  // copy, and no longer the latest directory.
  bool is_older_copy(const StandingReply& standing) const {
    const VoterMarks& marks = node_.image().metadata().marks;
    return marks.contains(standing.id) &&
           !standing.lineage.value_or(Lineage()).descends_from(marks.at(standing.id));
  }

  void on_standing(const Frame& frame) {
    const auto message = codec_.decode_line(*frame);
    const auto* const standing = message ? std::get_if<StandingReply>(&message->body) : nullptr;
    if (standing == nullptr) return;
    hang_up();
    if (message->founding.contradicts(node_.members().founding())) {
      return refuse(called_ +
                    " has a directory of another log with the same cluster id; start it with an "
                    "empty directory");
    }
    if (is_move()) {
      if (standing->id != machine().id) return refuse_wrong_machine(machine_text(standing->id));
      if (change().needs_no_quorum() && standing->status != Status::kVoting)
        return refuse(called_ +
                      " leads to a directory that does not vote, which only a quorum can move");
      if (change().needs_no_quorum() && is_older_copy(*standing))
        return refuse(called_ + " has an older copy of the directory of " +
                      machine_text(standing->id) + "; start it with the latest directory");
      return call_as_client(standing->id, standing->client_address);
    }
    const ListedMember* const listed = list_.find(standing->id);
    if (standing->status == Status::kVoting && listed != nullptr &&
        listed->directory == standing->directory) {
      return refuse(called_ + " leads to " + machine_text(listed->id) +
                    ", which is in the list already; `holdfast member move` changes its address");
    }
    // A newcomer whose directory is not empty needs no further check: the coordinator refuses it,
    // and says why.
    if (standing->status != Status::kEmpty) return accept();
    machines_.back().client_address = standing->client_address;
    if (const auto parsed = Address::parse(standing->client_address); !parsed) {
      return refuse("the client address of " + called_ + ": " + parsed.error());
    }
    if (std::ranges::count(client_addresses_, standing->client_address) != 0) {
      return refuse("two newcomers have the client address " + standing->client_address +
                    "; correct member.client_address in their files, and restart them");
    }
    call_as_client(standing->id, standing->client_address);
  }

  // Connects to the machine's address for clients, to check that this machine answers there.  `id`
  // is the member id expected in the answer, or 0 if any id will do.  `own` is the client address
  // in the machine's own configuration.
  void call_as_client(NodeId id, const std::string& own) {
    called_ = machine().client_address;
    silence_.reset();
    may_be_silent_ = called_ == own;
    const auto up = [this] {
      maybe(client_->send({.id = 1, .body = StatusRequest{}}).has_value());
    };
    const auto answered = [this, id](const Response& response) { on_status(id, response); };
    const auto ended = [this](const std::string& why) {
      silence_ = why;
      judge_silence();
    };
    client_ = call(called_, NodeId{}, {up, answered, ended});
    for (const ListedClient& other : guard_.dispatcher_.members().members) {
      if (!may_be_silent_ || other.id == machine().id || other.id == node_.options().self) continue;
      const auto reached = [this] {
        may_be_silent_ = false;
        others_.clear();
        judge_silence();
      };
      const auto missed = [this, other = other.id](const std::string&) {
        others_.erase(other);
        judge_silence();
      };
      others_[other.id] = call(other.client_address, other.id, {reached, nullptr, missed});
    }
  }

  std::unique_ptr<ClientConnection> call(const std::string& address,
                                         NodeId member,
                                         ClientConnection::Events events) const {
    ClientConnection::Context context = context_;
    context.address_of = [address](NodeId) { return address; };
    context.configured_address_of = nullptr;
    return std::make_unique<ClientConnection>(context, member, std::move(events));
  }

  void on_status(NodeId id, const Response& response) {
    const auto* const status = std::get_if<MemberStatus>(&response.body);
    if (status == nullptr) return try_again(called_ + " leads to a machine that is not ready");
    const bool is_empty = status->status == Status::kEmpty;
    if (is_move() ? status->member != id : !is_empty || (id != NodeId{} && status->member != id)) {
      return refuse_wrong_machine(machine_text(status->member));
    }
    if (is_move() && !is_empty && status->incarnation < machine().first_life) {
      return refuse_wrong_machine("a former holder of that id");
    }
    accept();
  }

  void judge_silence() {
    if (!silence_ || !others_.empty()) return;
    if (may_be_silent_) return accept();
    const std::string whose = is_move() ? "" : ", the client address of " + machine().address + ",";
    try_again(called_ + whose + " cannot be reached: " + *silence_);
  }

  void accept() {
    hang_up();
    client_addresses_.push_back(machine().client_address);
    machines_.pop_back();
    call_next();
  }

  void hang_up() {
    question_.cancel();
    non_voter_port_.hang_up(connection_);
    client_ = nullptr;
    others_.clear();
  }

  void try_again(std::string why) {
    hang_up();
    waits_for_ = std::move(why);
    round_.set(context_.loop.now() + node_.options().resend_min);
  }

  void give_up() {
    if (!change().needs_no_quorum() && (!node_.coordinating() || machines_.empty())) {
      return fail({.kind = ErrorKind::kDeadline,
                   .text = "nothing was changed: this member knows of no coordinator; check that "
                           "a quorum of members is up",
                   .cause = ErrorCause::kNoCoordinator});
    }
    std::string text = waits_for_.empty() ? called_ + " does not answer" : waits_for_;
    if (!machines_.empty() && is_move()) {
      text += "; " + machine_text(machine().id) +
              " has to run at both addresses first: check them, and its file";
    }
    fail({.kind = ErrorKind::kNewcomerWaits,
          .text = terminal_text(text),
          .cause = waits_for_.empty() ? ErrorCause::kMachineSilent : ErrorCause::kNone});
  }

  void refuse_wrong_machine(const std::string& who) {
    if (is_move()) {
      return refuse(called_ + " leads to " + who + ", not to " + machine_text(machine().id) +
                    "; name the addresses in the file of " + machine_text(machine().id));
    }
    refuse(called_ + ", the client address of " + machine().address + ", leads to " + who +
           "; correct member.client_address in the newcomer's file, and restart it");
  }

  void refuse(const std::string& why) {
    fail({.kind = ErrorKind::kChangeRefused, .text = terminal_text(why)});
  }

  void fail(Failed failed) {
    if (node_.members().list()) failed.members = guard_.dispatcher_.members().members;
    const auto self = leave_guard();
    reply_({request_.id, std::move(failed)});
  }

  // Passes the checked request on.  If the member list has changed since the addresses were checked
  // against it, the checks start again instead.
  void pass_on() {
    if (node_.members().describe().members_version() != list_.members_version()) {
      return try_again("");
    }
    if (change().needs_no_quorum()) return end_without_quorum();
    if (!change().version) change().version = list_.members_version();
    hand_on();
  }

  void hand_on() {
    request_.patience = std::max(end_ - context_.loop.now(), Duration::milliseconds(1));
    const auto self = leave_guard();
    guard_.forwarder_.handle(std::move(request_), std::move(reply_));
  }

  AddressGuard& guard_;
  const Node& node_;
  const ClientConnection::Context& context_;
  const std::uint64_t number_;
  Request request_;
  Dispatcher::Reply reply_;
  // The time at which the client stops waiting.
  const Instant end_;
  std::string waits_for_;

  // The state of the present round: its member list, the unchecked machines (the next one is last),
  // the client addresses of the checked machines, and the address being called.
  MemberList list_;
  std::vector<ListedMember> machines_;
  std::vector<std::string> client_addresses_;
  std::string called_;

  Codec codec_;
  const NetworkOptions network_;
  NonVoterPort non_voter_port_;
  ConnectionId connection_;
  std::uint64_t calls_ = 0;

  std::unique_ptr<ClientConnection> client_;
  // The reason why the connection `client_` has ended.
  std::optional<std::string> silence_;
  // True if the client address is accepted without an answer: the machine's configuration names it,
  // and no other member has answered at its client address either.
  bool may_be_silent_ = false;
  std::map<NodeId, std::unique_ptr<ClientConnection>> others_;

  Timer round_;
  Timer question_;
  Timer late_;
};

AddressGuard::AddressGuard(const Node& node,
                           const Dispatcher& dispatcher,
                           const ClientConnection::Context& context,
                           std::function<Mesh&()> mesh,
                           Forwarder& forwarder)
    : node_(node),
      dispatcher_(dispatcher),
      context_(context),
      mesh_(std::move(mesh)),
      forwarder_(forwarder) {}

AddressGuard::~AddressGuard() = default;

void AddressGuard::handle(Request request, Dispatcher::Reply reply) {
  if (std::holds_alternative<MembersRequest>(request.body))
    reply = with_check_status(std::move(reply));
  const auto* const change = std::get_if<ChangeMembersRequest>(&request.body);
  const bool names_addresses = change != nullptr &&
                               change->purpose != ChangeMembersRequest::Purpose::kFinishUpgrade &&
                               (change->moved || !change->add.empty());
  // A member that is still starting checks nothing, because its dispatcher refuses every request.
  if (!names_addresses || !node_.is_ready())
    return forwarder_.handle(std::move(request), std::move(reply));
  if (checks_.size() >= lowered(Limit::kAddressChecks, kChecksMax)) {
    return reply({request.id,
                  Failed{.kind = ErrorKind::kOverloaded,
                         .text = "too many changes of the members wait on this member; retry"}});
  }
  ++last_;
  checks_[last_] = std::make_unique<Check>(*this, last_, std::move(request), std::move(reply));
}

Dispatcher::Reply AddressGuard::with_check_status(Dispatcher::Reply reply) const {
  if (checks_.empty()) return reply;
  return
      [reply = std::move(reply), news = checks_.begin()->second->waits_for()](Response response) {
        auto* const list = std::get_if<ListOfMembers>(&response.body);
        if (list != nullptr && list->goal.empty() && list->waits_for.empty())
          list->waits_for = news;
        reply(std::move(response));
      };
}

void AddressGuard::check_state() const {
  for (const auto& [number, check] : checks_)
    check->check_state();
}

}  // namespace holdfast::protocol_server
