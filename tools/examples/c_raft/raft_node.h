#pragma once

// C-raft 0.15, unmodified, as a process of a protocol: its interfaces raft_io and raft_fsm on top
// of a NodeContext.  The replicated state is one register for each key.

#include <deque>
#include <functional>
#include <map>
#include <memory_resource>
#include <stdexcept>
#include <utility>

#include <holdfast/testing/protocol.h>

#include "raft_text.h"

namespace c_raft {

using holdfast::Duration;
using holdfast::NodeId;
using holdfast::testing::Call;
using holdfast::testing::NodeContext;

// A crash frees nothing that a C library holds, so each process allocates from its own arena.
class Arena {
 public:
  void use() { raft_heap_set(&heap_); }

 private:
  static void* allocate(void* arena, size_t bytes) {
    auto* const block =
        static_cast<size_t*>(static_cast<Arena*>(arena)->memory_.allocate(bytes + 16));
    block[1] = bytes;
    return std::memset(block + 2, 0, bytes);
  }

  static void* resize(void* arena, void* old, size_t bytes) {
    void* const block = allocate(arena, bytes);
    return old ? std::memcpy(block, old, std::min(bytes, static_cast<size_t*>(old)[-1])) : block;
  }

  std::pmr::monotonic_buffer_resource memory_;
  raft_heap heap_{this,
                  allocate,
                  [](void*, void*) {},
                  [](void* arena, size_t n, size_t each) { return allocate(arena, n * each); },
                  resize,
                  nullptr,
                  nullptr};
};

class RaftNode final : public holdfast::testing::ProtocolProcess {
 public:
  explicit RaftNode(NodeContext& context) : context_(context), stored_(context.saved()) {
    connect_network();
    connect_disk();
    connect_registers();
  }

  void start() override {
    step([&] {
      raft_init(&raft_, &io_, &fsm_, context_.self().value, kAddresses[context_.self().value]);
      if (context_.has("snapshots")) {
        raft_set_snapshot_threshold(&raft_, 4);
        raft_set_snapshot_trailing(&raft_, 2);
      }
      if (raft_start(&raft_) != 0) throw std::runtime_error(raft_errmsg(&raft_));
    });
  }

  void on_timer(const std::string& name) override {
    context_.set_timer(name, period_);
    step([&] { tick_(&io_); });
  }

  void on_frame(const holdfast::Frame& frame) override {
    step([&] {
      raft_message message = message_of(*frame);
      receive_(&io_, &message);
    });
  }

  void on_saved(const std::string&) override {
    step(saving_.front());
    saving_.pop_front();
  }

  // Reads go through the log too.
  void on_call(const Call& call) override {
    step([&] {
      Pending& pending = pending_.emplace_back(Pending{this, call});
      pending.request.data = &pending;
      const raft_buffer command =
          buffer_of(call.key + (call.input.empty() ? "?" : "=") + call.input);
      if (raft_apply(&raft_, &pending.request, &command, 1, on_applied) == 0) return;
      raft_id leader = 0;
      const char* address = nullptr;
      raft_leader(&raft_, &leader, &address);
      context_.redirect(call, NodeId{static_cast<std::uint8_t>(leader)});
    });
  }

  // The leader makes a standby a voter again, or else another voter a standby.
  void on_request(std::string_view, std::int64_t) override {
    if (!context_.has("assign") || raft_.state != RAFT_LEADER) return;
    const std::size_t standby = text_of(raft_.configuration).find('s') + 1;
    const raft_id id = standby != 0 ? standby : raft_.id % raft_.configuration.n + 1;
    step([&] { raft_assign(&raft_, &change_, id, standby ? RAFT_VOTER : RAFT_STANDBY, nullptr); });
  }

 private:
  struct Pending {
    RaftNode* node;
    Call call;
    struct raft_apply request = {};
  };

  static RaftNode& of(raft_io* io) { return *static_cast<RaftNode*>(io->impl); }

  static RaftNode& of(raft_fsm* fsm) { return *static_cast<RaftNode*>(fsm->data); }

  static void on_applied(struct raft_apply* request, int status, void*) {
    auto& [node, call, same] = *static_cast<Pending*>(request->data);
    if (status == 0) call.returns(call.input.empty() ? node->registers_[call.key] : "");
    node->context_.answer(call);
  }

  // Calls the library, then its callbacks that need no time, and reports what has changed.
  void step(const std::function<void()>& input) {
    arena_.use();
    const bool was_leader = raft_.state == RAFT_LEADER;
    const raft_index committed = raft_.commit_index;
    for (input(); !callbacks_.empty(); callbacks_.pop_front())
      callbacks_.front()();
    if (raft_.state == RAFT_UNAVAILABLE) throw std::runtime_error("the library has shut down");
    context_.role(raft_.state == RAFT_LEADER ? "leader" : "follower");
    if (raft_.state != RAFT_LEADER) return;
    if (!was_leader) report("elected", raft_last_index(&raft_));
    if (raft_.commit_index > committed) report("committed", raft_.commit_index);
  }

  // Emits the node's term, the index, and the term of that entry.
  void report(const char* what, raft_index index) {
    const std::size_t at = index - stored_.first;
    const std::int64_t term =
        at < stored_.log.size() ? std::stoll(stored_.log[at]) : std::int64_t(stored_.snapshot.term);
    context_.emit(what, {std::int64_t(raft_.current_term), std::int64_t(index), term});
  }

  int save(std::function<void()> done) {
    saving_.push_back(std::move(done));
    context_.save(stored_.text());
    return 0;
  }

  int save_vote(raft_term term, raft_id vote) {
    stored_.term = term;
    stored_.vote = vote;
    context_.save_and_wait(stored_.text());
    return 0;
  }

  void connect_network() {
    io_.init = [](raft_io*, raft_id, const char*) { return 0; };
    io_.time = [](raft_io* io) -> raft_time {
      return of(io).context_.ports().clock.now().ns() / 1'000'000;
    };
    io_.random = [](raft_io* io, int from, int to) {
      holdfast::Random& random = of(io).context_.ports().random;
      return from + static_cast<int>(random.below(holdfast::RandomStream::kElection, to - from));
    };
    io_.start = [](raft_io* io, unsigned period_ms, auto tick, auto receive) {
      of(io).period_ = Duration::milliseconds(period_ms);
      of(io).tick_ = tick;
      of(io).receive_ = receive;
      of(io).context_.set_timer("tick", of(io).period_);
      return 0;
    };
    io_.send = [](raft_io* io, auto* request, const raft_message* message, auto done) {
      raft_message copy = *message;
      const NodeId to{static_cast<std::uint8_t>(std::exchange(copy.server_id, of(io).raft_.id))};
      // The library also answers when it knows of no leader.
      if (to != NodeId{}) of(io).context_.send(to, text_of(copy));
      if (done) of(io).callbacks_.emplace_back([=] { done(request, 0); });
      return 0;
    };
  }

  void connect_disk() {
    io_.load = [](raft_io* io, auto*... results) {
      const Stored& all = of(io).stored_;
      std::tie(*results...) = std::tuple(
          all.term, all.vote, all.copy_snapshot(), all.first, entries_of(all.log), all.log.size());
      return 0;
    };
    io_.set_term = [](raft_io* io, raft_term term) { return of(io).save_vote(term, 0); };
    io_.set_vote = [](raft_io* io, raft_id id) {
      return of(io).save_vote(of(io).stored_.term, id);
    };
    io_.append = [](raft_io* io, auto* request, const raft_entry* entries, unsigned n, auto done) {
      Stored& stored = of(io).stored_;
      Writer note{"appends"};
      note("at index", stored.first + stored.log.size());
      for (unsigned i = 0; i < n; ++i)
        note("", stored.log.emplace_back(text_of(entries[i])));
      of(io).context_.note(note.text);
      return of(io).save([=] { done(request, 0); });
    };
    io_.truncate = [](raft_io* io, raft_index from) {
      of(io).context_.note("truncates from index " + std::to_string(from));
      of(io).stored_.log.resize(from - of(io).stored_.first);
      return of(io).save([] {});
    };
    io_.snapshot_put = [](raft_io* io, unsigned kept, auto* request, auto* snapshot, auto done) {
      of(io).context_.note("snapshot up to index " + std::to_string(snapshot->index));
      Stored& stored = of(io).stored_;
      stored.snapshot = *snapshot;
      stored.snapshot_roles = text_of(snapshot->configuration);
      stored.snapshot_data = text_of(snapshot->bufs[0]);
      // Without kept entries, the snapshot comes from the leader and replaces the log.
      if (kept == 0) stored.log.clear();
      if (kept == 0) stored.first = snapshot->index + 1;
      for (; stored.first + kept <= snapshot->index; ++stored.first)
        stored.log.erase(stored.log.begin());
      return of(io).save([=] { done(request, 0); });
    };
    io_.snapshot_get = [](raft_io* io, auto* request, auto done) {
      of(io).callbacks_.emplace_back([=] { done(request, of(io).stored_.copy_snapshot(), 0); });
      return 0;
    };
  }

  void connect_registers() {
    fsm_.apply = [](raft_fsm* fsm, const raft_buffer* buffer, void**) {
      return of(fsm).apply(text_of(*buffer));
    };
    fsm_.snapshot = [](raft_fsm* fsm, raft_buffer** buffers, unsigned* n) {
      std::string commands = ",";
      for (const auto& [key, value] : of(fsm).registers_)
        commands += key + "=" + value + ",";
      *buffers = new (raft_malloc(sizeof(raft_buffer))) raft_buffer(buffer_of(commands));
      *n = 1;
      return 0;
    };
    fsm_.restore = [](raft_fsm* fsm, raft_buffer* buffer) {
      of(fsm).registers_.clear();
      return of(fsm).apply(text_of(*buffer));
    };
  }

  // Applies commands such as a=<7>, separated by commas.
  int apply(std::string commands) {
    std::ranges::replace(commands, ',', ' ');
    for (const std::string& each : Reader{commands}.words())
      if (const auto at = each.find('='); at != each.npos)
        registers_[each.substr(0, at)] = each.substr(at + 1);
    return 0;
  }

  NodeContext& context_;
  Stored stored_;
  Arena arena_;
  struct raft raft_ = {};
  raft_io io_{.version = 1, .impl = this};
  raft_fsm fsm_{.version = 1, .data = this};
  raft_change change_{};
  Duration period_;
  raft_io_tick_cb tick_ = nullptr;
  raft_io_recv_cb receive_ = nullptr;
  std::map<std::string, std::string> registers_;
  std::deque<Pending> pending_;
  std::deque<std::function<void()>> saving_;
  std::deque<std::function<void()>> callbacks_;
};

}  // namespace c_raft
