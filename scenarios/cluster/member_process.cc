#include "scenarios/cluster/member_process.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "protocol/env/hash.h"

namespace holdfast::scenarios {

MemberProcess::MemberProcess(
    const ClusterContext& context, const Parts& parts, NodeId id, const Ports& ports, Files& files)
    : context_(context),
      parts_(parts),
      id_(id),
      resources_(context.judges, id),
      server_ports_(parts.clients != nullptr ? std::make_unique<SimServerPorts>(ports) : nullptr),
      ports_(server_ports_ ? server_ports_->for_node() : ports),
      disk_(ports.disk),
      tracer_(ports.tracer),
      eager_disk_(ports_.disk),
      non_voter_network_(ports.network, id, context.machines.life(id)),
      node_(parts.setup.options_of_process(id),
            Ports{ports_.clock,
                  ports_.network,
                  context.options.canary != 0 ? eager_disk_ : ports_.disk,
                  ports_.random,
                  ports_.tracer,
                  server_ports_ ? ports_.lines : &non_voter_network_},
            server_ports_
                ? store_with_ballast(files, std::bind_front(&MemberProcess::make_store, this))
                : make_store(files),
            {.ready = [this] { on_ready(); },
             .stopped = [this](const StoreError& error) { on_stopped(error); },
             .elected =
                 [this](std::uint64_t) {
                   if (server_) server_->on_term();
                   if (host_) host_->elected();
                 },
             .lost =
                 [this](std::uint64_t, Failure) {
                   if (server_) server_->on_term();
                   if (host_) host_->lost();
                 },
             .members = [this] { follow_members(); },
             .opened = [this] { follow_members(); }},
            &parts.stacks),
      application_(node_, ports, parts.notebook, parts.setup.application()),
      server_(server_ports_
                  ? parts.clients->make_server(
                        *server_ports_,
                        node_,
                        context.machines.life(id),
                        [this] { return store_ != nullptr && !store_->findings().empty(); })
                  : nullptr),
      host_(parts.state_machines != nullptr ? parts.state_machines->create_host(id, node_, files)
                                            : nullptr) {
  // Fibers get the small stacks of holdfastd, so that runs show whether our own code fits into
  // them.
  if (!host_) node_.scheduler().use_small_stacks();
  context_.machines.attach(id_, {.process = this, .node = &node_, .server = server_.get()});
}

MemberProcess::~MemberProcess() {
  context_.machines.detach(id_);
}

void MemberProcess::start() {
  node_.start();
  if (server_) server_->start();
}

void MemberProcess::on_frame(const Frame& frame) {
  if (phase_ == Phase::kClosing) return;
  if (stand_in_) return stand_in_->hear(frame);
  if (sim::SimNonVoterNetwork::carries(frame)) {
    if (const auto heard = non_voter_network_.hear(frame)) node_.on_line(heard->line, heard->frame);
  } else if (!server_ || !server_->on_frame(frame)) {
    node_.on_frame(frame);
  }
  end_step();
}

void MemberProcess::on_alarm() {
  if (phase_ == Phase::kClosing) return;
  server_ ? server_->on_alarm() : node_.on_alarm();
  end_step();
}

void MemberProcess::on_disconnect(NodeId member) {
  if (phase_ == Phase::kClosing) return;
  if (!server_) node_.on_disconnect(member);
  for (const ConnectionId line : non_voter_network_.cut(member))
    node_.on_line_end(line, "the connection ended");
  if (server_) server_->on_disconnect(member);
  end_step();
}

SentFrames MemberProcess::run_copy(std::uint64_t copy) const {
  // The copy runs only if it votes and has a count of synced batches.  Without that count, members
  // cannot tell it from the original.
  const storage::MemoryImage& image = context_.machines.image(id_);
  const auto& stored = image.metadata();
  if (!stored || stored->status != Status::kVoting || stored->count == 0) return {};
  return SecondProcess(
             parts_.setup.options_of(id_), image, mix(context_.seed(), copy), parts_.stacks)
      .run_alone();
}

void MemberProcess::send_as_copy(const SentFrames& frames) {
  Network& network = server_ ? server_->network_of_copy() : ports_.network;
  for (const auto& [to, frame] : frames)
    network.send(to, frame);
  end_step();
}

void MemberProcess::begin_stand_in() {
  HOLDFAST_REQUIRE(stand_in_ == nullptr, id_);
  stand_in_ = std::make_unique<SecondProcess>(
      parts_.setup.options_of(id_), storage::MemoryImage(), context_.seed(), parts_.stacks);
}

bool MemberProcess::step_stand_in() {
  if (!stand_in_) return false;
  send_as_copy(stand_in_->run_for(kStandInTick));
  if (stand_in_->votes()) stand_in_ = nullptr;
  return stand_in_ != nullptr;
}

std::string MemberProcess::store_notes() const {
  std::string text;
  if (store_ == nullptr) return text;
  std::vector<std::string> notes = store_->notes();
  if (store_->opening().rebuilt) notes.push_back("rebuilt after " + store_->opening().finding);
  for (const std::string& note : notes)
    text += (text.empty() ? "" : "; ") + note;
  return text;
}

std::shared_ptr<ReplicaStore> MemberProcess::make_store(Files& files) {
  auto store = parts_.setup.make_store(id_, files, &tracer_);
  store_ = dynamic_cast<storage::RepairingStore*>(store.get());
  // Without syncs of directories, a power loss can destroy what the store has reported as durable.
  // So the store's durable state is not checked in such runs.
  if (context_.options.directory_sync == 0) return store;
  const auto is_rebuilt = [this] {
    using Store = Repairs::Store;
    if (store_ == nullptr) return false;
    const Store reported = store_->opening().rebuilt ? Store::kRebuilt : Store::kAsItWas;
    return parts_.disks.repairs().on_store_opened(id_, reported) == Store::kRebuilt;
  };
  return context_.machines.durable(id_).watch(
      store, parts_.setup.options_of(id_).key_positions, is_rebuilt);
}

// As in production, the store is closed when the jobs of all lanes have ended.
void MemberProcess::on_stopped(const StoreError& error) {
  if (context_.options.repairs == 0 || store_ == nullptr) return context_.world.end_process(id_);
  phase_ = Phase::kClosing;
  const auto close = [this, error] {
    disk_.submit(
        Lane::kCommit,
        [this, error] { store_->close(error); },
        [this] { context_.world.end_process(id_); });
  };
  disk_.submit(
      Lane::kBulk,
      [] {},
      [this, close] {
        disk_.submit(
            Lane::kFree, [] {}, close);
      });
}

void MemberProcess::check_state() const {
  node_.check_state();
  if (store_ != nullptr) store_->check_state();
  if (host_ && node_.is_ready()) parts_.state_machines->check_state(*host_);
  if (server_ && phase_ == Phase::kRunning) server_->check_state();
}

void MemberProcess::follow_members() {
  if (server_) server_->follow_members();
}

void MemberProcess::on_ready() {
  follow_members();
  parts_.disks.copies().on_ready(id_);
  if (host_) host_->ready();
  if (host_ && server_) parts_.state_machines->connect(*host_, server_->server());
}

void MemberProcess::end_step() {
  if (server_) {
    server_->end_step();
    if (const std::string excess = server_->excess(); !excess.empty()) resources_.report(excess);
  }
  // A user's state machine may need any number of fibers, so there is no limit to check.
  if (!host_) check_fibers();
  if (context_.options.judges_disks != 0) check_unwritten();
}

void MemberProcess::check_unwritten() {
  const NodeOptions& options = node_.options();
  const std::size_t in_flight = 2 * options.near_window() * (options.entry_bytes_max + 1000) +
                                (options.fetches_in_flight + 1) * options.fetch_bytes_max +
                                options.catch_up_bytes;
  resources_.check_unwritten({.waiting = node_.unwritten_bytes(),
                              .limit = options.unwritten_bytes_max,
                              .in_flight = in_flight,
                              .coordinates = node_.coordinating()});
}

// The number of fibers must be bounded, however many entries the member lacks.  A catch-up without
// such a bound would make a real member run out of stacks.
void MemberProcess::check_fibers() {
  const NodeOptions& options = node_.options();
  // The limit allows 10 fibers for the member's own tasks, 16 for other machines' linearizable
  // reads, and one for each listener (replica without a vote) to which it sends the log.
  const std::size_t own = 10 + 16 + options.feeds_max;
  // A catch-up can be started by the member's own fibers, and by each operation or request that
  // runs.
  const std::size_t callers =
      own + application_.running() + (server_ ? context_.options.clients.requests_max : 0);
  const std::size_t fills = std::min(options.window_max, Links::kFillsMax);
  const std::size_t each = 1 + options.fetches_in_flight + options.fills_in_flight + fills +
                           (options.catch_up_bytes == 0 ? 0 : CopyWindow::kRequestsMax);
  const std::size_t fibers = node_.scheduler().fibers();
  HOLDFAST_CHECK(fibers <= options.reads_in_flight_max + callers * each, fibers, id_);
}

}  // namespace holdfast::scenarios
