#include "scenarios/cluster/sim_server.h"

#include <utility>

#include "protocol/client/codec.h"
#include "protocol/client/health.h"
#include "protocol/model/events.h"
#include "protocol/model/points.h"
#include "protocol/server/follow_members.h"

#include "scenarios/cluster/certificates.h"
#include "scenarios/cluster/member_dial.h"

namespace holdfast::scenarios {
namespace {

// A disk counts as hanging if it does not answer within ClientSettings::bound (the time that the
// cluster may take to settle after a fault) divided by this number.  Some other timeouts use it
// too.
constexpr std::int64_t kDiskSilenceParts = 6;
// A member that calls another member's client port waits for ClientSettings::bound (the time that
// the cluster may take to settle after a fault) divided by this number.
constexpr std::int64_t kWelcomeParts = 20;
// The sender of the frames with which a machine calls its own ports.
constexpr NodeId kLoopback{255};
// These limit the connections that have not said hello yet, and the requests on one connection.
constexpr std::size_t kPendingMax = 32;
constexpr std::size_t kRequestsEach = 16;
// Beyond its limit on clients, a member accepts this number of connections from other members.
constexpr std::size_t kMemberConnectionsMax = 16;
// A frame needs at most this many bytes for each entry, besides the entry's own bytes.
constexpr std::size_t kEntryOverheadBytes = 256;
// The ballast is a file that a member deletes to get space when its disk is full.  The ratio of its
// size to ClientSettings::reserve_bytes is about the same as in production.
constexpr protocol_server::BallastSizes kBallast{.bytes = 256 << 10};

// Returns the memory budget for replies to reads.  In runs with short send queues it is so small
// that a few readers fill it.  In other runs it is large, so that replies keep their full size.
std::size_t read_memory_bytes_of(const ClientSettings& settings) {
  return settings.queue_bytes_max < (24 << 10) ? 1 << 10 : 1 << 20;
}

int allocate(Files& files, const std::string& path, std::uint64_t bytes) {
  std::unique_ptr<OpenFile> file;
  const int error = files.open(path, Opening::kKeep, &file);
  return error != 0 ? error : file->write(0, std::string(bytes, '\0'));
}

std::vector<ListedMember> founders_of(const NodeOptions& options, const AddressBook& addresses) {
  std::vector<ListedMember> all;
  for (const NodeId id : options.membership.founders().members) {
    all.push_back({.id = id,
                   .first_life = {},
                   .directory = {},
                   .address = addresses.member_address(id).text(),
                   .client_address = addresses.client_address(id).text()});
  }
  return all;
}

}  // namespace

std::shared_ptr<ReplicaStore> store_with_ballast(
    Files& files, const std::function<std::shared_ptr<ReplicaStore>(Files&)>& make) {
  // The store's pointer owns the files too, because disk jobs may keep a store after its process
  // has ended.
  const auto ballasted =
      std::make_shared<protocol_server::BallastedFiles>(files, [&files](const std::string& file) {
        protocol_server::BallastKeeper::give_up(files, file, kBallast);
      });
  std::shared_ptr<ReplicaStore> store = make(*ballasted);
  return {store.get(), [ballasted, store](ReplicaStore*) mutable { store.reset(); }};
}

void SimServerPorts::send(NodeId to, Frame frame) {
  if (mesh_ != nullptr) mesh_->send(to, std::move(frame));
}

void SimServerPorts::send_labelled(NodeId to, Frame frame, FrameLabel label) {
  if (mesh_ == nullptr) return;
  if (sent_ && !mesh_->view_of(to).is_down) sent_(to, frame, label);
  mesh_->send_labelled(to, std::move(frame), label);
}

LinkView SimServerPorts::view_of(NodeId member) {
  return mesh_ == nullptr ? LinkView() : mesh_->view_of(member);
}

LinkView SimServerPorts::line_view(ConnectionId connection) {
  return mesh_ == nullptr ? LinkView() : mesh_->lines().line_view(connection);
}

void SimServerPorts::call(ConnectionId connection, const std::string& address) {
  if (mesh_ != nullptr) mesh_->lines().call(connection, address);
}

void SimServerPorts::send(ConnectionId connection, Frame frame) {
  if (hides_id_) {
    Codec codec;
    LineMessage message = codec.decode_line(*frame).value();
    if (auto* const reply = std::get_if<StandingReply>(&message.body)) reply->id = {};
    frame = codec.encode(message);
  }
  if (mesh_ != nullptr) mesh_->lines().send(connection, std::move(frame));
}

void SimServerPorts::hang_up(ConnectionId connection) {
  if (mesh_ != nullptr) mesh_->lines().hang_up(connection);
}

SimServerPorts::SimServerPorts(const Ports& world) : world_(world), loop_(world.clock) {
  loop_.tell_reached([this](protocol_link::LinkPoint point) {
    switch (point) {
      case protocol_link::LinkPoint::kWindowUnused:
        return reach(Point::kWindowUnused);
      case protocol_link::LinkPoint::kSendQueueFull:
        return reach(Point::kSendQueueFull);
      case protocol_link::LinkPoint::kQueueFlushed:
        return reach(Point::kQueueFlushed);
      case protocol_link::LinkPoint::kWaitingFrameLost:
        return reach(Point::kWaitingFrameLost);
    }
  });
}

Duration SimServerPorts::commit_waits() const {
  return commits_.empty() ? Duration() : loop_.now() - commits_.front();
}

void SimServerPorts::submit(Lane lane, Job job, Done done) {
  if (lane != Lane::kCommit) return world_.disk.submit(lane, std::move(job), std::move(done));
  commits_.push_back(loop_.now());
  world_.disk.submit(lane, std::move(job), [this, done = std::move(done)] {
    commits_.pop_front();
    done();
  });
}

void SimServerPorts::record(EventKind kind,
                            std::initializer_list<std::uint64_t> words,
                            std::string_view bytes) {
  world_.tracer.record(kind, words, bytes);
  if (kind == EventKind::kLearned && learned_) learned_();
}

SimServer::SimServer(SimServerPorts& ports, Node& node, const ClientSettings& settings, Host host)
    : ports_(ports),
      node_(node),
      settings_(settings),
      host_(std::move(host)),
      streams_(*this, ports.loop(), node.options().self, host_.life),
      loopback_(*this, ports.loop(), kLoopback, host_.life),
      mesh_({.loop = ports.loop(), .random = ports.random(), .journal = *this, .dial = dial()},
            network_options(),
            {.deliver = std::bind_front(&SimServer::deliver, this),
             .disconnected = [this](NodeId member) { node_.on_disconnect(member); },
             .lines = {.deliver = std::bind_front(&SimServer::on_line, this),
                       .ended = std::bind_front(&Node::on_line_end, &node_)}}),
      ballast_(host_.files,
               std::bind_front(allocate, std::ref(host_.files)),
               "/ballast",
               *this,
               kBallast),
      connection_options_(connection_options()),
      server_(node, server_host(), server_settings()),
      client_connections_(ports.loop(),
                          *this,
                          connection_options_,
                          std::bind_front(&protocol_server::Server::handle, &server_)),
      rpc_(ports.loop(), std::bind_front(&protocol_server::Server::handle, &server_)) {
  streams_.tune(host_.tuning);
  rpc_.share(client_connections_.page_budget());
  ports_.send_by(&mesh_);
  ports_.tell_learned([this] { server_.on_learned(); });
}

SimServer::~SimServer() {
  node_.scheduler().shut_down();
  ports_.tell_learned(nullptr);
  ports_.send_by(nullptr);
}

void SimServer::send(NodeId to, Frame frame) {
  if (to != kLoopback && to != node_.options().self)
    return ports_.network().send(to, std::move(frame));
  sim::Streams& streams = to == kLoopback ? loopback_ : streams_;
  ports_.loop().post([&streams, frame = std::move(frame)] { streams.hear(frame); });
}

protocol_link::Dial SimServer::dial() {
  return [this](const protocol_link::Address& address,
                const protocol_link::Connection::Limits& limits,
                protocol_link::Connection::Events events) {
    const protocol_link::Address to = host_.addresses.resolve(address);
    sim::Streams& streams = machine_at(to) == node_.options().self ? loopback_ : streams_;
    return member_dial(streams, host_.finds_name_of)(to, limits, std::move(events));
  };
}

// The timeouts below are fractions of ClientSettings::bound, the time that the cluster may take to
// settle after a fault.  The defaults in production are such fractions of a client's deadline.
protocol_link::NetworkOptions SimServer::network_options() const {
  protocol_link::NetworkOptions options = mesh_options(node_.options());
  options.hello.program = host_.program;
  for (const NodeId id : host_.later_members)
    options.members.push_back({id, {}});
  for (protocol_link::MemberAddress& member : options.members)
    member.address = host_.addresses.member_address(member.id);
  options.limits.queue_bytes_max = static_cast<std::size_t>(settings_.queue_bytes_max);
  options.pace.window_bytes_min = static_cast<std::size_t>(settings_.link_window_bytes);
  if (settings_.is_production != 0) return options;
  options.reconnect_min = settings_.bound / 600;
  options.reconnect_max = settings_.bound / 15;
  options.call_deadline = options.hello_deadline = settings_.bound / kDiskSilenceParts;
  return options;
}

protocol_server::Server::Host SimServer::server_host() {
  using Reply = protocol_server::Server::Reply;
  const auto observe = [this](const protocol_client::Request& request, Reply reply) -> Reply {
    return [answered = host_.asked(request),
            reply = std::move(reply)](protocol_client::Response response) {
      answered(response);
      reply(std::move(response));
    };
  };
  const auto wind_down = [this] {
    takes_clients_ = false;
    client_connections_.wind_down();
    rpc_.wind_down();
  };
  return {.loop = ports_.loop(),
          .journal = *this,
          .ballast = ballast_,
          .machine = {.step = [](const protocol_server::Dispatcher::Host::Body& body) { body(); },
                      .connected = [this] { return mesh_.versions(); },
                      .wall_ms = host_.wall_ms},
          .dial = dial(),
          .mesh = [this]() -> protocol_link::Mesh& { return mesh_; },
          .free_bytes = host_.free_bytes,
          .commit_waits = [this] { return ports_.commit_waits(); },
          .set_unfit = [this](bool is_unfit) { node_.set_unfit(is_unfit); },
          .observe = observe,
          .wind_down = wind_down,
          .requests_waiting = [this] { return client_connections_.waiting() + rpc_.waiting(); }};
}

protocol_server::Server::Settings SimServer::server_settings() const {
  if (settings_.is_production != 0) {
    return {.limits = {.founders = founders_of(node_.options(), host_.addresses)},
            .roles = host_.roles,
            .callers = protocol_server::Callers::kIdentified,
            .hello = connection_options_.hello,
            .connection_limits = connection_options_.limits};
  }
  // Simulated stores have no clock, so the status reports this server's start as the time at which
  // damage was found.
  const auto describe = [this, start_ms = host_.wall_ms()](protocol_client::MemberStatus& status) {
    if (node_.is_ready() && host_.has_found_damage()) status.damage_found_ms = start_ms;
  };
  return {.limits = {.requests_max = static_cast<std::size_t>(settings_.requests_max),
                     .answers = {.page_bytes = 4 << 10, .page_positions = 64},
                     .awaiting_max = static_cast<std::size_t>(settings_.awaiting_max),
                     .founders = founders_of(node_.options(), host_.addresses),
                     .describe = describe},
          .roles = host_.roles,
          .callers = protocol_server::Callers::kIdentified,
          .hello = connection_options_.hello,
          .connection_limits = connection_options_.limits,
          .call_deadline = settings_.bound / kWelcomeParts,
          .disk_reserve_bytes = static_cast<std::uint64_t>(settings_.reserve_bytes),
          .disk_silence = settings_.bound / kDiskSilenceParts,
          .retention_interval = settings_.bound / kDiskSilenceParts,
          .configured_address_of = [this](NodeId id) {
            return host_.addresses.client_address(id).text();
          }};
}

protocol_server::ClientConnectionsOptions SimServer::connection_options() const {
  const NodeOptions& node = node_.options();
  protocol_server::ClientConnectionsOptions options{
      .hello = {.party = protocol_link::Party::kClient,
                .version_min = protocol_link::kClientVersionMin,
                .version_max = protocol_link::kClientVersion,
                .cluster = node.cluster,
                .log = node.log,
                .sender = node.self},
      .limits = {.frame_bytes_max = node.entry_bytes_max + protocol_client::kClientOverheadBytes,
                 .queue_bytes_max = static_cast<std::size_t>(settings_.queue_bytes_max)},
      .hello_deadline = settings_.bound / kDiskSilenceParts,
      .pending_max = kPendingMax,
      .connections_max = static_cast<std::size_t>(settings_.connections_max),
      .requests_max = kRequestsEach,
      .read_memory_bytes = read_memory_bytes_of(settings_),
      .are_entries_moving = [this] { return server_.are_entries_moving(); }};
  if (settings_.is_production == 0) return options;
  protocol_server::ClientConnectionsOptions production{
      .hello = options.hello, .are_entries_moving = options.are_entries_moving};
  production.limits.frame_bytes_max = options.limits.frame_bytes_max;
  return production;
}

void SimServer::start() {
  streams_.listen(protocol_link::Mesh::kHandshakeLimits, std::bind_front(&SimServer::accept, this));
  mesh_.tell_time(host_.wall_ms);
  mesh_.begin();
  server_.watch_disk();
}

void SimServer::accept(protocol_link::ConnectionPtr connection) {
  const std::uint8_t port = sim::Streams::port_of(*connection);
  const bool is_of_machine =
      port == kMembersStreamPort || Certificate{port} == Certificate::kMember;
  if (is_of_machine && host_.is_mute()) return unanswered_.push_back(std::move(connection));
  if (port == kMembersStreamPort) return mesh_.accept(std::move(connection));
  sim::Streams::certify(*connection, peer_of(Certificate{port}));
  takes_clients_ ? client_connections_.accept(std::move(connection)) : connection->close();
}

void SimServer::follow_members() {
  protocol_server::follow_members(node_, mesh_);
}

Network& SimServer::network_of_copy() {
  using protocol_link::Mesh;
  if (!mesh_of_copy_) {
    mesh_of_copy_.emplace(Mesh::Host{ports_.loop(), ports_.random(), *this, dial()},
                          network_options(),
                          Mesh::Callbacks());
    mesh_of_copy_->begin();
  }
  return *mesh_of_copy_;
}

void SimServer::switch_copy_off() {
  if (mesh_of_copy_) mesh_of_copy_->end();
  end_step();
}

void SimServer::deliver(const Frame& frame) {
  if (host_.delivered) host_.delivered(frame);
  node_.on_frame(frame);
}

void SimServer::on_line(ConnectionId line, const Frame& frame) {
  if (ports_.hides_id()) {
    const auto message = Codec().decode_line(*frame);
    const auto* const request = message ? std::get_if<StandingRequest>(&message->body) : nullptr;
    if (request != nullptr && request->id == node_.options().self) ports_.hide_id(false);
  }
  node_.on_line(line, frame);
}

bool SimServer::on_frame(const Frame& frame) {
  if (!sim::Streams::carries(frame)) return false;
  streams_.hear(frame);
  return true;
}

void SimServer::on_alarm() {
  if (ports_.loop().take_alarm()) node_.on_alarm();
}

void SimServer::end_step() {
  ports_.loop().run();
  if (!server_.has_shut_down()) return;
  rpc_.close();
  host_.end_process();
}

void SimServer::stop() {
  if (!std::exchange(is_stopping_, true)) server_.begin_shutdown();
}

void SimServer::block_log(Duration time) {
  log_blocked_until_ = ports_.loop().now() + time;
}

void SimServer::say(protocol_link::Level, std::string_view event, const Fields&) {
  log_lines_.write(*this, event, [](std::uint64_t) { return "lines_lost"; });
}

bool SimServer::is_ready_but_for_silent_disk() const {
  protocol_client::MemberStatus status = server_.dispatcher().status();
  if (status.disk) status.disk->silent = Duration();
  return node_.is_ready() &&
         protocol_client::why_unready(status, server_.dispatcher().branch()).empty();
}

void SimServer::check_state() const {
  mesh_.check_state();
  // A node that stops drops its requests without answering them.
  if (node_.failure()) return;
  server_.check_state();
  client_connections_.check_state();
  rpc_.check_calls();
}

std::string SimServer::excess() const {
  const auto over = [](std::size_t count, std::size_t max, const char* what) {
    return std::to_string(count) + " " + what + "; the limit is " + std::to_string(max);
  };
  if (log_has_blocked_) return "the member is blocked by the process that reads its log output";
  const std::size_t connections =
      connection_options_.connections_max + kPendingMax + kMemberConnectionsMax;
  if (client_connections_.connections() > connections) {
    return over(client_connections_.connections(), connections, "clients are connected");
  }
  if (const auto max = static_cast<std::size_t>(settings_.requests_max);
      server_.dispatcher().requests() > max) {
    return over(server_.dispatcher().requests(), max, "requests are under way");
  }
  if (const auto max = static_cast<std::size_t>(settings_.requests_max);
      server_.forwarder().writes() > max) {
    return over(server_.forwarder().writes(), max, "writes are being passed on");
  }
  if (const auto max = static_cast<std::size_t>(settings_.awaiting_max);
      server_.dispatcher().awaiting() > max) {
    return over(server_.dispatcher().awaiting(), max, "reads wait");
  }
  const NodeOptions& node = node_.options();
  const std::size_t entry_bytes = std::max(node.entry_bytes_max, host_.stored_bytes_max);
  const std::size_t pages = client_connections_.page_budget()->bytes();
  if (const std::size_t max = connection_options_.read_memory_bytes + entry_bytes +
                              protocol_server::PageBudget::kEntryOverheadBytes;
      pages > max) {
    return over(pages, max, "bytes of pages wait for readers");
  }
  // A send queue may exceed its limit by one frame of any size, so the check adds room for the
  // largest frame: an answer with fetched entries, or a whole window of writes.  Beyond that, the
  // queue keeps its smallest window free for urgent frames.
  const std::size_t queue_max =
      mesh_.options().limits.queue_bytes_max + mesh_.options().pace.window_bytes_min +
      std::max(node.fetch_bytes_max, node.catch_up_answer_bytes()) +
      std::max(node.window, node.window_max) * (entry_bytes + kEntryOverheadBytes);
  for (const auto& [member, link] : mesh_.links()) {
    if (link.queued_bytes > queue_max) {
      return over(link.queued_bytes, queue_max, "bytes wait for a member");
    }
  }
  return "";
}

}  // namespace holdfast::scenarios
