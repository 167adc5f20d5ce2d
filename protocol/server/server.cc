#include "protocol/server/server.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "protocol/env/check.h"

#include "protocol/client/health.h"
#include "protocol/client/request_traits.h"
#include "protocol/server/appends.h"
#include "protocol/server/follow_members.h"
#include "protocol/server/wanted_retention.h"
#include "protocol/service/replicator.h"

namespace holdfast::protocol_server {
namespace {

// Wraps `reply` in a check that the request is answered only once.  `is_answered` is shared,
// because the parts of the server copy the callback.
Server::Reply checked_reply(std::uint64_t id, Server::Reply reply) {
  return [id, is_answered = std::make_shared<bool>(false), reply = std::move(reply)](
             Response response) {
    HOLDFAST_CHECK(!*is_answered, id);
    HOLDFAST_CHECK(response.id == id, response.id, id);
    *is_answered = true;
    reply(std::move(response));
  };
}

}  // namespace

Server::Server(Node& node, Host host, Settings settings)
    : node_(node),
      host_(std::move(host)),
      first_roles_(settings.roles),
      disk_(host_.loop,
            host_.journal,
            settings.disk_reserve_bytes,
            [this] { return free_bytes(); },
            {.commit_waits = [this] { return commit_waits(); },
             .silence_limit = settings.disk_silence,
             .checked = [this] { on_disk_checked(); }}),
      dispatcher_(node, host_.loop, host_.machine, completed(settings.limits)),
      context_{
          .loop = host_.loop,
          .dial = host_.dial,
          .address_of = [this](NodeId id) { return client_address_in(dispatcher_.members(), id); },
          .hello = settings.hello,
          .limits = settings.connection_limits,
          .call_deadline = settings.call_deadline,
          .configured_address_of = std::move(settings.configured_address_of)},
      forwarder_(node,
                 dispatcher_,
                 context_,
                 {.writes_max = settings.limits.requests_max,
                  .listener_refuses_writes = settings.listener_refuses_writes}),
      retention_(node,
                 dispatcher_,
                 context_,
                 host_.journal,
                 {.interval = settings.retention_interval, .mesh = host_.mesh}),
      guard_(node, dispatcher_, context_, host_.mesh, forwarder_),
      admission_(host_.loop,
                 host_.journal,
                 {.members = node.members(),
                  .callers = settings.callers,
                  .first_roles = settings.roles,
                  .knows_settings = [this] { return node_.feeds().knows_settings(); },
                  .has_entries = [this] { return node_.image().end().has_value(); },
                  .own_key = [this] { return host_.files().key; }}),
      shutdown_(host_.loop,
                node,
                dispatcher_,
                {.handle = std::bind_front(&Server::handle, this),
                 .wind_down = host_.wind_down,
                 .waiting = host_.requests_waiting},
                settings.retention_interval * 2) {}

Dispatcher::Limits Server::completed(Dispatcher::Limits limits) const {
  limits.disk = &disk_;
  limits.describe = [this, describe = std::move(limits.describe)](MemberStatus& status) {
    for (const auto& [to, link] : links_to_members(node_, host_.mesh()))
      if (link.up)
        status.links.push_back({to, link.round_trip, link.backlog_bytes, link.backlog_age});
    if (node_.is_ready()) status.refuses_clients = admission_.why_all_are_refused();
    if (status.refuses_clients.empty() && passes_over_lost(status) && lacks_recent_keys(node_))
      status.refuses_clients = kLacksKeysText;
    if (describe) describe(status);
  };
  return limits;
}

std::optional<std::uint64_t> Server::free_bytes() const {
  const auto free = host_.free_bytes();
  return free ? std::optional(host_.ballast.balance(*free)) : std::nullopt;
}

// Returns how long the oldest unfinished disk write has waited.  That is 0 until the node is ready,
// because opening a large directory takes long even on a healthy disk.
Duration Server::commit_waits() const {
  return node_.is_ready() ? host_.commit_waits() : Duration();
}

// Proposes to copy the table [roles] of the configuration file into the log.  That happens only
// once for each log, and gives it its "first roles".  Only the coordinator's proposal succeeds.
void Server::propose_first_roles() {
  const Members& members = node_.members();
  if (!first_roles_ || proposes_first_roles_ || !node_.is_ready() || !members.has_current_list() ||
      has_first_roles(members.list()->access))
    return;
  proposes_first_roles_ = true;
  const RetentionRequest request{.purpose = RetentionRequest::Purpose::kSetRoles,
                                 .now_ms = std::max<std::uint64_t>(dispatcher_.wall_ms(), 1),
                                 .roles = first_roles_->table()};
  dispatcher_.handle(
      {.body = request}, [this, token = proposals_.token()](const Response& response) {
        proposes_first_roles_ = false;
        const auto* const failed = std::get_if<Failed>(&response.body);
        if (failed == nullptr || failed->kind != ErrorKind::kBadRequest) return;
        first_roles_.reset();
        host_.journal.say(
            Level::kError,
            "configuration_refused",
            {{"why", "the log cannot take [roles]: " + failed->text},
             {"next", "correct the table, and restart; until then it applies to this member"}});
      });
}

// Wraps `reply`, so that a report of the settings becomes a temporary error while this coordinator
// is still writing the first roles.  Such a report is possible although the roles were proposed
// first: that proposal may have failed in an election, and this member may have become coordinator
// before it handled the request for the settings.
Server::Reply Server::with_first_roles(Reply reply) {
  return [this, reply = std::move(reply)](Response response) {
    const auto* const report = std::get_if<RetentionReport>(&response.body);
    if (report != nullptr && proposes_first_roles_ && node_.coordinating() &&
        !has_first_roles(report->access)) {
      response.body =
          Failed{.kind = ErrorKind::kNotReady, .text = "the first roles are being written; retry"};
    }
    reply(std::move(response));
  };
}

void Server::on_term() {
  if (node_.coordinating()) propose_first_roles();
  dispatcher_.on_term();
}

void Server::on_disk_checked() {
  if (node_.coordinating()) propose_first_roles();
  if (service_ != nullptr) service_->watch();
  update_fitness();
  note_listeners();
  if (host_.disk_checked) host_.disk_checked();
}

void Server::note_listeners() {
  if (node_.is_ready())
    attendance_.note_listeners(
        node_.feeds().fed(), dispatcher_.present_members(), host_.loop.now());
}

Server::Reply Server::with_details(ListenersRequest::Detail detail, Reply reply) {
  return [this, detail, reply = std::move(reply)](Response response) {
    if (auto* const branch = std::get_if<Branch>(&response.body)) {
      note_listeners();
      attendance_.add_gone(*branch, host_.loop.now());
      if (detail == ListenersRequest::Detail::kReaders)
        attendance_.add_readers(*branch, host_.loop.now());
      if (detail == ListenersRequest::Detail::kFiles) branch->files = host_.files();
    }
    reply(std::move(response));
  };
}

void Server::serve(Replicator& service) {
  HOLDFAST_REQUIRE(service_ == nullptr);
  service_ = &service;
  const auto send_report = [this](NodeId to, const std::string& report) {
    host_.mesh().send_report(to, report);
  };
  dispatcher_.serve(service, host_.journal, send_report);
  host_.mesh().take_reports(std::bind_front(&Replicator::take_report, &service));
}

void Server::handle(Request request, Reply reply) {
  // A reply callback may run on a fiber, also while Forwarder iterates over its writes.  A write
  // request from such a callback would re-enter Forwarder, so only requests without effects may
  // come from a fiber.
  HOLDFAST_REQUIRE(
      !node_.scheduler().in_fiber() || traits_of(request).effect == RequestTraits::Effect::kNone,
      request.body.index());
  reply = checked_reply(request.id, host_.observe(request, std::move(reply)));
  if (auto refusal = admission_.admit(request, reply))
    return reply({request.id, std::move(*refusal)});
  if (const auto* const read = std::get_if<ReadRequest>(&request.body);
      read != nullptr && request.peer != nullptr)
    attendance_.note_read(request.peer, read->from.value_or(Position{}), host_.loop.now());
  if (const auto* const status = std::get_if<StatusRequest>(&request.body);
      status != nullptr && status->backed_up && host_.backed_up)
    host_.backed_up(*status->backed_up);
  if (const auto* const asked = std::get_if<ListenersRequest>(&request.body))
    reply = with_details(asked->detail, std::move(reply));
  if (const auto* const kick = std::get_if<KickListenerRequest>(&request.body)) {
    note_listeners();
    if (attendance_.forget(kick->address)) return reply({request.id, dispatcher_.branch()});
  }
  // The roles of the configuration file go into the log before any request for the settings is
  // handled.  Otherwise a backup could lack them, or `holdfast roles add` could replace them.
  if (const auto* const asked = std::get_if<RetentionRequest>(&request.body)) {
    propose_first_roles();
    if (asked->purpose == RetentionRequest::Purpose::kShow)
      reply = with_first_roles(std::move(reply));
  }
  guard_.handle(std::move(request), std::move(reply));
}

// Tells the node whether it is unfit to coordinate, for example for lack of disk space.  A
// coordinator hands over only to a fit member, so it keeps its role if all members are unfit.
void Server::update_fitness() {
  if (!node_.is_ready()) return;
  const bool is_short_of_space = disk_.wanted_bytes().has_value();
  const bool refuses_clients = node_.image().metadata().status == Status::kVoting &&
                               !admission_.why_all_are_refused().empty();
  const bool is_unfit = is_short_of_space || refuses_clients ||
                        (service_ != nullptr && service_->is_unfit()) ||
                        (host_.certificates_are_ending && host_.certificates_are_ending());
  if (std::exchange(is_unfit_, is_unfit) != is_unfit) host_.set_unfit(is_unfit);
}

bool Server::are_entries_moving() const {
  if (!node_.is_ready()) return false;
  if (forwarder_.are_writes_moving()) return true;
  const auto is_moving = [this](NodeId member) {
    const LinkView link = host_.mesh().view_of(member);
    return link.is_sending && link.sent_ago < node_.options().election_timeout;
  };
  return node_.coordinating() && std::ranges::any_of(node_.members().now().members, is_moving);
}

bool Server::is_ready() const {
  return node_.is_ready() && why_unready(dispatcher_.status(), dispatcher_.branch()).empty();
}

void Server::check_state() const {
  HOLDFAST_CHECK(!proposes_first_roles_ || proposals_.count() > 0);
  disk_.check_state();
  dispatcher_.check_state();
  forwarder_.check_state();
  retention_.check_state();
  guard_.check_state();
  shutdown_.check_state();
}

}  // namespace holdfast::protocol_server
