#include "protocol/link/mesh.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "protocol/env/amount.h"
#include "protocol/env/check.h"

#include "protocol/link/welcome_probe.h"

namespace holdfast::protocol_link {
namespace {

// A link that keeps connecting and failing logs at most this many lines a minute.  After that it
// logs only its last line, when the minute ends.
constexpr std::size_t kLinesPerMinute = 20;

// A member that loses a connection calls again at once.  So if its calls replace a live connection
// twice within this time, two processes with the same id must be displacing each other.
constexpr Duration kTurns = Duration::seconds(5);

std::string text_of(NodeId id) {
  return std::to_string(int{id.value});
}

}  // namespace

// The outgoing connection to one member, which is opened again after a pause whenever it ends.
//
//     pause ---> calling ---> greeting ---> up
//       ^           |            |           |
//       +-----------+------------+-----------+   it failed, was refused, or ended
class Mesh::Link {
 public:
  Link(Mesh& mesh, MemberAddress to)
      : mesh_(mesh),
        to_(std::move(to)),
        pause_(mesh.options_.reconnect_min),
        again_(mesh.loop_, [this] { call(); }),
        late_(mesh.loop_, [this] { fail("no answer in time"); }),
        minute_(mesh.loop_, [this] { end_minute(); }) {}

  ~Link() {
    if (connection_) connection_->close();
  }

  void call() {
    late_.set(mesh_.loop_.now() + mesh_.options_.call_deadline);
    connection_ = mesh_.dial_(to_.address,
                              limits(),
                              {.connected = [this] { greet(); },
                               .frame = [this](const Frame& frame) { on_frame(frame); },
                               .closed = [this](const std::string& why) { lost(why); }});
  }

  // Ends the pause before the next attempt to connect.  The other member has just opened a
  // connection to this one, so it is up and may be waiting for a reply.
  void cut_pause_short() {
    if (again_.is_set()) again_.set(mesh_.loop_.now());
  }

  // Calls at once.  If an attempt is under way and fails, the next pause is the shortest.
  void hurry() {
    pause_ = mesh_.options_.reconnect_min;
    cut_pause_short();
  }

  void end_if_too_old() {
    const Hello& own = mesh_.options_.hello;
    if (up_ && version_ < own.version_min) fail(std::string(version_refusal(version_, own)));
  }

  // Probes the member's address, because a process other than the connected one has called from
  // `from` with the member's id.  Either the member has restarted and this link has not noticed
  // yet, or a second process runs with the same id.
  void verify(std::uint64_t caller, const std::string& from) {
    probed_for_ = caller;
    probe_late_.set(mesh_.loop_.now() + mesh_.options_.call_deadline);
    probe_.emplace(mesh_.loop_,
                   mesh_.dial_,
                   to_.address,
                   mesh_.options_.hello,
                   [this, from](const Welcome& found) {
                     if (!up_ || probed_for_ == process_) return;
                     if (found.process == process_) {
                       copy_ = probed_for_;
                       mesh_.note_two_processes(to_.id, connection_->remote(), from);
                       return drop_impostors();
                     }
                     fail("it has restarted");
                     cut_pause_short();
                   });
  }

  bool up() const { return up_; }

  // Returns true if `caller` is known to be a second process with this member's id, which runs
  // beside the connected process.
  bool is_copy(std::uint64_t caller) const { return up_ && caller == copy_; }

  bool is_verifying() const { return probe_late_.is_set(); }

  // Returns the number that identifies the process at the other end.  Requires: up().
  std::uint64_t process() const { return process_; }

  const Address& address() const { return to_.address; }

  // Returns the host at which the member answers, or an empty string if the link is down.
  std::string host() const { return up_ ? connection_->remote_host() : ""; }

  LinkState state() const {
    if (!up_) return {.queued_bytes = waiting_bytes_.used()};
    const LinkView link = view();
    return {.up = true,
            .version = version_,
            .queued_bytes = pacer_->queued_bytes(),
            .round_trip = link.round_trip,
            .backlog_bytes = pacer_->backlog_bytes(),
            .backlog_age = link.queued_for};
  }

  LinkView view() const { return up_ ? pacer_->view() : LinkView{.is_down = true}; }

  bool send(Frame frame, FrameLabel label) {
    if (up_) return pass_on(std::move(frame), label);
    // The frame is queued, because the connection may be established soon.
    if (!waiting_.empty() && !waiting_bytes_.has_room_for(frame->size())) return false;
    waiting_bytes_.add(frame->size());
    waiting_.emplace_back(std::move(frame), label);
    return true;
  }

  void check_state() const {
    std::size_t bytes = 0;
    for (const auto& [frame, label] : waiting_)
      bytes += frame->size();
    HOLDFAST_CHECK(bytes == waiting_bytes_.used(), to_.id, bytes, waiting_bytes_.used());
    HOLDFAST_CHECK(up_ == pacer_.has_value(), to_.id);
    HOLDFAST_CHECK(again_.is_set() == (connection_ == nullptr), to_.id);
    HOLDFAST_CHECK(late_.is_set() == (connection_ != nullptr && !up_), to_.id);
    HOLDFAST_CHECK(minute_.is_set() == (lines_ > 0), to_.id, lines_);
    HOLDFAST_CHECK(pause_ <= mesh_.options_.reconnect_max, to_.id, pause_);
    if (!up_) return;
    HOLDFAST_CHECK(waiting_.empty() && complained_.empty() && pacer_->is_measuring(), to_.id);
    HOLDFAST_CHECK(pause_ == mesh_.options_.reconnect_min, to_.id, pause_);
    HOLDFAST_CHECK(!is_copy(process_), to_.id);
    pacer_->check_state();
  }

 private:
  void drop_impostors();

  Connection::Limits limits() const {
    return {.frame_bytes_max = kHelloBytesMax,
            .queue_bytes_max = mesh_.options_.limits.queue_bytes_max,
            .goes_first = true};
  }

  bool pass_on(Frame frame, FrameLabel label) {
    HOLDFAST_REQUIRE(pacer_.has_value(), to_.id);
    if (frame->size() <= frame_bytes_max_) return pacer_->send(std::move(frame), label.is_urgent);
    std::uint64_t held_back = 0;
    if (mesh_.quiet_.allows("frame to " + text_of(to_.id), mesh_.loop_.now(), held_back)) {
      mesh_.journal_.say(Level::kError,
                         "frame_too_large",
                         {{"member", text_of(to_.id)},
                          {"bytes", std::to_string(frame->size())},
                          {"allowed", std::to_string(frame_bytes_max_)},
                          {"next", "upgrade that member, or raise its entry_bytes_max"}});
    }
    return false;
  }

  void greet() {
    Hello hello = mesh_.options_.hello;
    hello.receiver = to_.id;
    greeted_at_ = mesh_.loop_.now();
    connection_->send(std::make_shared<const std::string>(encode(hello)));
  }

  // Once the connection is up, only receipts may arrive on it.
  void on_receipt(const Frame& frame) {
    const auto taken = pacer_->take(frame);
    if (!taken || *taken) fail(taken ? "it sent an unexpected reply" : taken.error());
  }

  void on_frame(const Frame& frame) {
    if (up_) return on_receipt(frame);
    const auto welcome = decode_welcome(*frame);
    if (!welcome) return fail("the server at this address is not a holdfast member");
    if (const auto why = refusal_in(*welcome, mesh_.options_.hello); !why.empty()) {
      return fail("it refused the connection: " + std::string(why));
    }
    connection_->send(std::make_shared<const std::string>(encode_proof(welcome->challenge)));
    up_ = true;
    version_ = welcome->version;
    pacer_.emplace(mesh_.loop_, *connection_, limits(), mesh_.options_.pace);
    pacer_->keep_measuring(mesh_.loop_.now() - greeted_at_);
    process_ = welcome->process;
    copy_.reset();
    drop_impostors();
    late_.cancel();
    frame_bytes_max_ = welcome->frame_bytes_max;
    pause_ = mesh_.options_.reconnect_min;
    complained_.clear();
    say(Level::kInfo,
        "member_connected",
        {{"member", text_of(to_.id)},
         {"address", to_.address.text()},
         {"version", std::to_string(welcome->version)}});
    for (auto& [waited, label] : waiting_)
      if (!pass_on(std::move(waited), label)) did_not_send(label.kind);
    forget_waiting();
  }

  // A queued frame was counted as sent, so the counters are corrected when it is dropped.
  void did_not_send(std::size_t kind) {
    mesh_.count(kind, &FrameCounts::sent, -1);
    mesh_.count(kind, &FrameCounts::dropped);
  }

  void fail(const std::string& why) {
    HOLDFAST_REQUIRE(connection_ != nullptr, to_.id);
    connection_->close();
    lost(why);
  }

  void lost(const std::string& why) {
    pacer_.reset();
    connection_.reset();
    up_ = false;
    late_.cancel();
    if (!waiting_.empty()) mesh_.loop_.reach(LinkPoint::kWaitingFrameLost);
    for (const auto& [frame, label] : waiting_)
      did_not_send(label.kind);
    forget_waiting();
    // Each reason is logged only once, because a member that is down for a day is called all day.
    if (std::exchange(complained_, why) != why) {
      say(Level::kWarning,
          "member_unreachable",
          {{"member", text_of(to_.id)},
           {"address", to_.address.text()},
           {"why", why},
           {"next", "this member retries until the other one answers"}});
    }
    const Duration wait = mesh_.random_.between(RandomStream::kBackoff, pause_ / 2, pause_);
    pause_ = std::min(pause_ * 2, mesh_.options_.reconnect_max);
    again_.set(mesh_.loop_.now() + wait);
  }

  void say(Level level, std::string_view event, Journal::Fields fields) {
    if (lines_ == 0) minute_.set(mesh_.loop_.now() + OncePerMinute::kMinute);
    if (++lines_ <= kLinesPerMinute) return mesh_.journal_.say(level, event, fields);
    last_ = {level, event, std::move(fields)};
  }

  void end_minute() {
    const std::size_t lines = std::exchange(lines_, 0);
    if (lines <= kLinesPerMinute) return;
    last_.fields.push_back({"held_back", std::to_string(lines - kLinesPerMinute - 1)});
    mesh_.journal_.say(last_.level, last_.event, last_.fields);
  }

  void forget_waiting() {
    waiting_.clear();
    waiting_bytes_.clear();
  }

  Mesh& mesh_;
  MemberAddress to_;
  Duration pause_;
  ConnectionPtr connection_;
  // The pacer exists while the link is up.
  std::optional<Pacer> pacer_;
  Instant greeted_at_;
  bool up_ = false;
  std::uint16_t version_ = 0;
  std::uint64_t process_ = 0;
  std::optional<WelcomeProbe> probe_;
  std::uint64_t probed_for_ = 0;
  std::optional<std::uint64_t> copy_;
  // verify() probes the member's address when another process calls with the member's id.  If the
  // probe gets no answer, that process's connection is closed, and its next call starts a new
  // probe.
  Timer probe_late_{mesh_.loop_, [this] { drop_impostors(); }};
  // The other member accepts frames up to this size.
  std::size_t frame_bytes_max_ = 0;
  std::string complained_;
  std::deque<std::pair<Frame, FrameLabel>> waiting_;
  Amount waiting_bytes_{mesh_.options_.limits.queue_bytes_max};
  Timer again_;
  Timer late_;

  // `lines_` counts this minute's log lines, and `last_` is the latest line that was suppressed.
  std::size_t lines_ = 0;

  struct Line {
    Level level = Level::kInfo;
    std::string_view event;
    Journal::Fields fields;
  } last_;

  Timer minute_;
};

// An incoming connection.  The caller is a stranger until it has echoed the challenge in the
// welcome, and a member afterwards.
//
//     stranger ---> welcomed ---> member
//         |   hello     |   proof
//         +-------------+-----------------> closed: after a timeout, or an invalid frame
class Mesh::Caller {
 public:
  Caller(Mesh& mesh, std::uint64_t number, ConnectionPtr connection)
      : mesh_(mesh),
        number_(number),
        connection_(std::move(connection)),
        deadline_(mesh.loop_, [this] {
          gone(claimed_ == NodeId{} ? "it sent no hello in time"
                                    : "it did not answer the challenge in time");
        }) {}

  ~Caller() {
    if (connection_) connection_->close();
  }

  void start() {
    deadline_.set(mesh_.loop_.now() + mesh_.options_.hello_deadline);
    connection_->start({.connected = nullptr,
                        .frame = [this](const Frame& frame) { on_frame(frame); },
                        .closed = [this](const std::string& why) { gone(why); }});
  }

  // Accepts the hello of the member `id`, and sends the reply.  Requires: this member supports the
  // protocol version `version`.
  void admit(NodeId id, std::uint16_t version) {
    HOLDFAST_REQUIRE(stranger() && claimed_ == NodeId{}, id);
    claimed_ = id;
    version_ = version;
    Welcome answer = welcome(Verdict::kWelcome, version);
    // The caller must echo this random number, so a recorded handshake cannot be replayed.  Any
    // stream of random numbers serves for that, so the one for boot nonces is reused.
    challenge_ = mesh_.random_.draw(RandomStream::kBootNonce) | 1;
    answer.challenge = challenge_;
    say(answer);
  }

  // Welcomes a machine without a vote.  Its later frames go to the NonVoterPort, under the id
  // `line`.
  void welcome_non_voter(ConnectionId line, std::uint16_t version) {
    HOLDFAST_REQUIRE(stranger(), number_);
    line_ = line;
    version_ = version;
    deadline_.cancel();
    say(welcome(Verdict::kWelcome, version));
  }

  void let_in(NodeId id) {
    HOLDFAST_REQUIRE(stranger() && id == claimed_, id);
    member_ = id;
    deadline_.cancel();
    const NetworkOptions& options = mesh_.options_;
    pacer_.emplace(mesh_.loop_, *connection_, options.limits, options.pace);
  }

  // Requires: the caller is a member.
  LinkView view() const { return pacer_->view(); }

  // Notes that this connection replaces `old`, a connection of the same member that was still open.
  void take_place_of(const Caller& old) {
    const Instant now = mesh_.loop_.now();
    is_contested_ = old.replaced_at_ && now - *old.replaced_at_ < kTurns;
    replaced_at_ = now;
  }

  // Returns true if this connection stays open although `rival`, a second process with the same
  // member id, has connected.  If only one of the two connects from the host at which this machine
  // reaches the member, that one wins.  Otherwise the rival wins once this connection is kTurns
  // old, because always keeping the wrong one would shut the real member out forever.
  bool holds_out_against(const Caller& rival) const {
    if (!is_contested_) return false;
    mesh_.note_two_processes(member_, connection_->remote(), rival.connection_->remote());
    const auto link = mesh_.links_.find(member_);
    const std::string home = link == mesh_.links_.end() ? "" : link->second->host();
    const bool is_home = connection_->remote_host() == home;
    if (is_home != (rival.connection_->remote_host() == home)) return is_home;
    return mesh_.loop_.now() - *replaced_at_ < kTurns;
  }

  // Sends the refusal and gives the connection away, so that the refusal still leaves after this
  // object is destroyed.
  void say_goodbye(Verdict verdict) {
    say(welcome(verdict, mesh_.options_.hello.version_max));
    mesh_.lingering_connections_.say(std::exchange(connection_, nullptr));
  }

  std::uint64_t number() const { return number_; }

  NodeId member() const { return member_; }

  std::uint64_t process() const { return process_; }

  bool is_impostor() const { return mesh_.is_impostor(member_, process_); }

  bool stranger() const { return member_ == NodeId{} && line_ == ConnectionId{}; }

  const ConnectionPtr& connection() const { return connection_; }

  void check_state() const {
    HOLDFAST_CHECK(mesh_.strangers_.contains(number_) == stranger(), number_);
    HOLDFAST_CHECK(deadline_.is_set() == stranger(), number_);
    HOLDFAST_CHECK(pacer_.has_value() == (member_ != NodeId{}), number_);
    if (pacer_) pacer_->check_state();
  }

 private:
  Welcome welcome(Verdict verdict, std::uint16_t version) const {
    return {verdict,
            static_cast<std::uint32_t>(mesh_.options_.limits.frame_bytes_max),
            version,
            0,
            mesh_.options_.hello.process,
            line_ != ConnectionId{} && mesh_.wall_ms_ ? mesh_.wall_ms_() : 0};
  }

  void say(const Welcome& answer) {
    connection_->send(std::make_shared<const std::string>(encode(answer)));
  }

  void on_frame(const Frame& frame) {
    if (!stranger() && version_ < mesh_.options_.hello.version_min)
      return gone(std::string(version_refusal(version_, mesh_.options_.hello)));
    if (line_ != ConnectionId{}) {
      if (const std::string wrong = mesh_.lines_.heard(line_, frame); !wrong.empty()) gone(wrong);
      return;
    }
    if (!stranger()) {
      const auto whole = pacer_->take(frame);
      if (!whole) return gone(whole.error());
      if (*whole && !is_impostor()) mesh_.deliver(member_, *whole);
      return;
    }
    if (claimed_ != NodeId{}) {
      if (decode_proof(*frame) == challenge_) return mesh_.let_in(*this, claimed_);
      return gone("it claimed to be a member, and answered the challenge wrongly");
    }
    if (const auto hello = decode_hello(*frame)) {
      process_ = hello->process;
      mesh_.admit(*this, *hello);
    } else {
      mesh_.refuse(*this, Verdict::kGarbage);
    }
  }

  // Reports the end of the connection, and destroys this object.
  void gone(const std::string& why) {
    if (stranger()) mesh_.note_refusal(*this, "silence", why);
    Mesh& mesh = mesh_;
    const NodeId member = is_impostor() ? NodeId{} : member_;
    const ConnectionId line = line_;
    mesh.drop(*this);
    if (member != NodeId{}) mesh.callbacks_.disconnected(member);
    if (line != ConnectionId{}) mesh.lines_.lost(line, why);
  }

  Mesh& mesh_;
  std::uint64_t number_;
  ConnectionPtr connection_;
  // The pacer exists once the caller is a member.
  std::optional<Pacer> pacer_;
  // `claimed_` is the member id from the hello.  `member_` is set once the handshake is complete.
  NodeId claimed_;
  NodeId member_;
  // `line_` is set only if the caller is a machine without a vote.
  ConnectionId line_;
  std::uint16_t version_ = 0;
  std::uint64_t process_ = 0;
  std::uint64_t challenge_ = 0;
  std::optional<Instant> replaced_at_;
  // True if this connection replaced one that had itself just replaced another, which suggests that
  // two processes with the same member id are displacing each other.
  bool is_contested_ = false;
  Timer deadline_;
};

// Closes the member's incoming connections that come from another process than the connected one.
// Such a process has either ended, or will call again.
void Mesh::Link::drop_impostors() {
  std::erase_if(mesh_.callers_, [this](const auto& entry) {
    return entry.second->member() == to_.id && entry.second->is_impostor();
  });
}

Mesh::Mesh(Host host, NetworkOptions options, Callbacks callbacks)
    : loop_(host.loop),
      random_(host.random),
      journal_(host.journal),
      dial_(std::move(host.dial)),
      options_(std::move(options)),
      callbacks_(std::move(callbacks)),
      refusals_(loop_, journal_, "members"),
      lingering_connections_(options_.strangers_max),
      lines_(loop_, dial_, options_, callbacks_.lines) {
  options_.hello.process = random_.draw(RandomStream::kBootNonce) | 1;
}

Mesh::~Mesh() = default;

void Mesh::begin() {
  for (const MemberAddress& member : options_.members) {
    if (member.id == options_.hello.sender) continue;
    members_.insert(member.id);
    if (!options_.is_newcomer) links_.emplace(member.id, std::make_unique<Link>(*this, member));
  }
  for (const auto& [id, link] : links_)
    link->call();
}

void Mesh::end() {
  links_.clear();
  lines_.close();
  callers_.clear();
  strangers_.clear();
}

void Mesh::follow(const std::vector<MemberAddress>& members, std::uint64_t founders) {
  const NodeId self = options_.hello.sender;
  options_.hello.config = founders;
  const bool is_member = std::ranges::find(members, self, &MemberAddress::id) != members.end();
  if (!is_member) links_.clear();
  // The link to a removed member is dropped if a present member now has its address.
  std::erase_if(links_, [&](const auto& entry) {
    // The link to a present member stays even if another member is listed at its address, because
    // two members may have exchanged their addresses before the list says so.
    const bool stays = std::ranges::count(members, entry.first, &MemberAddress::id) != 0;
    return !stays && std::ranges::any_of(members, [&](const MemberAddress& member) {
      return member.id != entry.first && member.address == entry.second->address();
    });
  });
  for (const MemberAddress& member : members) {
    if (member.id == self) continue;
    members_.insert(member.id);
    if (!is_member) continue;
    std::unique_ptr<Link>& link = links_[member.id];
    const auto replaced = replaced_.find(member.id);
    if (link != nullptr && replaced != replaced_.end() && replaced->second == member.address)
      continue;
    replaced_.erase(member.id);
    if (link != nullptr && link->address() == member.address) continue;
    link = std::make_unique<Link>(*this, member);
    link->call();
  }
}

// Only outgoing connections are closed here.  This function may be running within the delivery of a
// frame from an incoming connection, so an incoming connection whose version is too old is closed
// only when its next frame arrives.
void Mesh::require_version(std::uint16_t version) {
  const bool is_lower = version < std::exchange(options_.hello.version_min, version);
  for (const auto& [member, link] : links_)
    is_lower ? link->hurry() : link->end_if_too_old();
}

void Mesh::call_at(NodeId member, const Address& address) {
  const auto link = links_.find(member);
  if (link == links_.end() || link->second->address() == address) return;
  replaced_.try_emplace(member, link->second->address());
  link->second = std::make_unique<Link>(*this, MemberAddress{member, address});
  link->second->call();
}

std::optional<Address> Mesh::reached_at(NodeId member) const {
  const auto link = links_.find(member);
  if (link == links_.end() || !link->second->up()) return std::nullopt;
  return link->second->address();
}

void Mesh::send(NodeId to, Frame frame) {
  const FrameLabel label{.kind = static_cast<std::uint8_t>(kind_of(frame))};
  send_labelled(to, std::move(frame), label);
}

void Mesh::send_labelled(NodeId to, Frame frame, FrameLabel label) {
  const auto link = links_.find(to);
  const bool sent = link != links_.end() && link->second->send(std::move(frame), label);
  count(label.kind, sent ? &FrameCounts::sent : &FrameCounts::dropped);
}

void Mesh::send_report(NodeId to, std::string_view report) {
  const auto link = links_.find(to);
  if (link == links_.end() || !link->second->up()) return;
  const auto frame = std::make_shared<const std::string>(std::string(kReportPrefix).append(report));
  maybe(link->second->send(frame, {.is_urgent = true}));
}

// The counters need the frame's kind.  The node normally reports it through note_kind(), so the
// frame is parsed here only if the node has not done so.
void Mesh::deliver(NodeId from, const Frame& frame) {
  if (frame->starts_with(kReportPrefix)) {
    if (take_report_) take_report_(from, std::string_view(*frame).substr(kReportPrefix.size()));
    return;
  }
  noted_kind_ = 0;
  callbacks_.deliver(frame);
  count(noted_kind_ != 0 ? noted_kind_ : kind_of(frame), &FrameCounts::received);
}

// Combines two connections, because this member sends on the one that it has opened, and receives
// on the one that `member` has opened.
LinkView Mesh::view_of(NodeId member) {
  const auto link = links_.find(member);
  LinkView view = link == links_.end() ? LinkView{.is_down = true} : link->second->view();
  for (const auto& [number, caller] : callers_) {
    if (member == NodeId{} || caller->member() != member || caller->is_impostor()) continue;
    const LinkView incoming = caller->view();
    view.received_bytes = incoming.received_bytes;
    view.expected_bytes = incoming.expected_bytes;
    view.received_ago = incoming.received_ago;
  }
  return view;
}

std::size_t Mesh::kind_of(const Frame& frame) const {
  return options_.kind_of ? options_.kind_of(*frame) : 0;
}

void Mesh::count(std::size_t kind, std::uint64_t FrameCounts::*what, int change) {
  const auto add = static_cast<std::uint64_t>(std::int64_t{change});
  counters_.*what += add;
  if (options_.kind_of) counters_.by_kind[kind].*what += add;
}

std::size_t Mesh::connected() const {
  return static_cast<std::size_t>(std::count_if(
      links_.begin(), links_.end(), [](const auto& entry) { return entry.second->up(); }));
}

std::map<NodeId, std::uint16_t> Mesh::versions() const {
  std::map<NodeId, std::uint16_t> versions;
  for (const auto& [member, link] : links_)
    if (link->up()) versions.emplace(member, link->state().version);
  return versions;
}

std::map<NodeId, LinkState> Mesh::links() const {
  std::map<NodeId, LinkState> states;
  for (const auto& [member, link] : links_)
    states.emplace(member, link->state());
  return states;
}

void Mesh::accept(ConnectionPtr connection) {
  make_room_for_stranger();
  const std::uint64_t number = ++last_caller_;
  strangers_.insert(number);
  auto caller = std::make_unique<Caller>(*this, number, std::move(connection));
  callers_.emplace(number, std::move(caller)).first->second->start();
}

// A member sends its hello at once, so the caller that has been silent longest is the least likely
// to be a member.
void Mesh::make_room_for_stranger() {
  while (strangers_.size() >= options_.strangers_max) {
    Caller& oldest = *callers_.at(*strangers_.begin());
    note_refusal(oldest, "crowd", "too many connections without a hello: the oldest was closed");
    drop(oldest);
  }
}

void Mesh::admit(Caller& caller, const Hello& hello) {
  const Verdict verdict = judge_hello(hello);
  if (verdict == Verdict::kVersion)
    return refuse(caller, verdict, version_refusal(hello.version_max, options_.hello));
  if (verdict != Verdict::kWelcome) return refuse(caller, verdict);
  const std::uint16_t version = *common_version(hello, options_.hello);
  if (hello.party == Party::kNonVoter) return admit_non_voter(caller, version);
  for (const auto& [number, other] : callers_) {
    const bool are_alike = other->is_impostor() == is_impostor(hello.sender, hello.process);
    if (other->member() == hello.sender && are_alike && other->holds_out_against(caller)) {
      return refuse(caller, Verdict::kNoMember);
    }
  }
  caller.admit(hello.sender, version);
}

void Mesh::admit_non_voter(Caller& caller, std::uint16_t version) {
  const auto line = lines_.take(caller.connection());
  if (!line) return refuse(caller, Verdict::kFull);
  strangers_.erase(caller.number());
  caller.welcome_non_voter(*line, version);
}

// A member calls again when its old connection is dead, even if this end has not noticed yet.  The
// old connection is closed, so that its remaining frames cannot arrive after those of the new one.
void Mesh::let_in(Caller& caller, NodeId member) {
  std::erase_if(callers_, [&](const auto& entry) {
    const Caller& old = *entry.second;
    const bool is_replaced =
        old.member() == member && old.is_impostor() == is_impostor(member, caller.process());
    if (is_replaced) caller.take_place_of(old);
    return is_replaced;
  });
  strangers_.erase(caller.number());
  caller.let_in(member);
  if (caller.is_impostor())
    links_.at(member)->verify(caller.process(), caller.connection()->remote());
  if (const auto link = links_.find(member); link != links_.end()) link->second->cut_pause_short();
}

// Returns true if this machine is connected to `member`, and the process at the other end is not
// `process`.
bool Mesh::is_impostor(NodeId member, std::uint64_t process) const {
  const auto link = links_.find(member);
  return link != links_.end() && link->second->up() && link->second->process() != process;
}

void Mesh::note_two_processes(NodeId member, const std::string& from, const std::string& and_from) {
  std::uint64_t held_back = 0;
  if (!quiet_.allows("twice " + text_of(member), loop_.now(), held_back)) return;
  journal_.say(
      Level::kError,
      "member_runs_twice",
      {{"member", text_of(member)},
       {"from", from},
       {"and_from", and_from},
       {"next", "two processes use this id, as after a machine was cloned: stop the copy"}});
}

Verdict Mesh::judge_hello(const Hello& hello) const {
  const Verdict verdict = judge(hello, options_.hello);
  if (verdict != Verdict::kWelcome) return verdict;
  if (hello.party == Party::kNonVoter) return verdict;
  const auto link = links_.find(hello.sender);
  if (link != links_.end() && link->second->is_copy(hello.process)) return Verdict::kNoMember;
  return members_.contains(hello.sender) ? verdict : Verdict::kNoMember;
}

void Mesh::refuse(Caller& caller, Verdict verdict, std::string_view why) {
  note_refusal(caller, std::string(why), why);
  caller.say_goodbye(verdict);
  drop(caller);
}

void Mesh::note_refusal(const Caller& caller, const std::string& sort, std::string_view why) {
  ++counters_.refused;
  refusals_.note(*caller.connection(), sort, why);
}

void Mesh::drop(Caller& caller) {
  strangers_.erase(caller.number());
  callers_.erase(caller.number());
}

void Mesh::check_state() const {
  for (const auto& [member, link] : links_)
    link->check_state();
  std::set<std::pair<NodeId, std::uint64_t>> processes;
  for (const auto& [number, caller] : callers_) {
    caller->check_state();
    const NodeId member = caller->member();
    if (member == NodeId{}) continue;
    const bool is_only_one = processes.emplace(member, caller->process()).second;
    HOLDFAST_CHECK(is_only_one, member, number);
    HOLDFAST_CHECK(!caller->is_impostor() || links_.at(member)->is_verifying(), member, number);
  }
  const std::size_t members = processes.size();
  HOLDFAST_CHECK(callers_.size() == members + strangers_.size() + lines_.callers(),
                 callers_.size(),
                 members,
                 strangers_.size());
  lines_.check_state();
  refusals_.check_state();
}

}  // namespace holdfast::protocol_link
