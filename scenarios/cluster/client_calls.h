#pragma once

// The code that all simulated clients share: how they connect, and how they record their calls and
// the results as trace events for the judges.  Call the functions on a fiber of the clients'
// machine.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/client/cluster_client.h"

#include "properties/judge_set.h"
#include "scenarios/cluster/application.h"
#include "scenarios/cluster/rpc_port.h"
#include "scenarios/cluster/stream_dialer.h"
#include "scenarios/plan/cluster_options.h"

namespace holdfast::scenarios {

// The real client library on simulated connections.
class SimClient final : public protocol_client::ClusterClient {
 public:
  SimClient(ClientMachine& machine, protocol_client::ClientOptions options, Certificate certificate)
      : ClusterClient(std::move(options), std::make_unique<StreamDialer>(machine, certificate)) {}
};

template <typename T>
Outcome outcome_of(const protocol_client::ClientResult<T>& result) {
  if (result) return Outcome::kOk;
  return result.error().kind == protocol_client::ErrorKind::kUnknown ? Outcome::kUnknown
                                                                     : Outcome::kFailed;
}

// Returns the kind and the text of an error.
std::string error_text(const protocol_client::Failed& failed);

class ClientCalls {
 public:
  // The references must outlive this object.
  struct Host {
    NodeId self;
    // The number of machines that are members or may become members.
    int machines = 0;
    const ClusterOptions& options;
    Notebook& notebook;
    properties::JudgeSet& judges;
    // Returns the members of the latest member list.
    std::function<sim::NodeSet()> listed;
    // Starts a gRPC call at a machine.  Returns false if no connection can be made.
    std::function<bool(NodeId, std::shared_ptr<RpcExchange>)> start_rpc;
    // Tells all machines to shut down.  They then start again with their present files.
    std::function<void()> restart_all;
  };

  // An append whose client has not received the outcome yet.
  struct Append {
    std::uint64_t op = 0;
    IdempotencyKey key;
    Payload bytes;
    // The last acknowledged position at the time of the call.
    Position after;
  };

  ClientCalls(ClientMachine& machine, Tracer& tracer, Host host)
      : machine_(machine),
        tracer_(tracer),
        host_(std::move(host)) {}

  const Host& host() const { return host_; }

  ClientMachine& machine() { return machine_; }

  // The timeout of a call.
  Duration timeout() const { return host_.options.clients.bound / 3; }

  // The highest position that was acknowledged to any client, or 0.
  Position acknowledged() const { return host_.notebook.last_acknowledged().value_or(Position{}); }

  std::uint64_t below(std::uint64_t end) {
    return machine_.random.below(RandomStream::kWorkload, end);
  }

  NodeId any_machine() { return sim::node_at(static_cast<unsigned>(below(host_.machines))); }

  // A client with these options contacts the machine `first` first.  With `forward`, that machine
  // passes the client's writes on.
  protocol_client::ClientOptions options_for(NodeId first, bool forward = false) const;

  SimClient connect(NodeId first, Certificate certificate, bool forward = false) {
    return {machine_, options_for(first, forward), certificate};
  }

  // Sends one request without the library's retries.  Returns nullopt if it has succeeded.
  std::optional<protocol_client::Failed> ask_once(NodeId at,
                                                  Certificate certificate,
                                                  protocol_client::Request request);

  // Returns an entry with a new key, and with a random size unless `bytes` is given.
  Notebook::Attempt new_entry(std::optional<std::size_t> bytes = std::nullopt);

  // Makes an append, and records it.  With `after`, the append is a repeat.
  protocol_client::ClientResult<Position> append(SimClient& client,
                                                 const Notebook::Attempt& entry,
                                                 std::optional<Position> after = std::nullopt);

  // These two record an append.
  Append called(const Notebook::Attempt& entry);
  void returned(const Append& append, const protocol_client::ClientResult<Position>& result);

  // Notes that an earlier append is sent again.  If that append belongs to a stream, its entry can
  // then enter the log out of the stream's order.  Returns the position to send as `after` (see
  // Append::after), or nullopt if the repeat is to be sent without one.
  std::optional<Position> repeat(const IdempotencyKey& key);

  // Notes that an append with this key is sent without `after`.
  void leave_unprotected(const IdempotencyKey& key);

  // Tells the judges that `append` must keep its order among the others with the same `stream`.
  void add_to_stream(const Append& append, std::uint64_t stream);

  // Returns the highest ballot with which a member coordinates now.
  std::optional<Ballot> term() const;

  // Checks that an entry of `stream` was allowed to fail with `failed`.  `first_term` is what
  // term() returned when the stream began.
  void check_not_overtaken(std::span<const Append> stream,
                           std::optional<Ballot> first_term,
                           const protocol_client::Failed& failed);

  // Returns the first of the last `count` acknowledged positions.
  Position first_of_last(std::uint32_t count) const;

  // Calls `truncate` with first_of_last(keep), and records that truncation.
  void truncate(std::uint32_t keep,
                const std::function<protocol_client::ClientResult<Position>(Position)>& truncate);

  // Tells the judges that retention may truncate the log to any position up to `to`.
  void allow_retention(Position to);

  // Calls `catch_up` and records it as a barrier.  Returns the position after its result.
  using CatchUpResult = protocol_client::ClientResult<std::optional<Position>>;
  std::optional<Position> barrier(const std::function<CatchUpResult()>& catch_up);

  // Records that a read from `from` has returned `page`, and moves `from` past that page.  Reports
  // of violations name `caller`, which is the command or call that the read belongs to.
  void record_page(std::string_view caller,
                   std::optional<Position>& from,
                   const protocol_client::Entries& page);

  // These two record a command or a gRPC call in words, for traces and for `--gate-features`.
  std::uint64_t asked(const std::string& text);
  void answered(std::uint64_t op, Outcome outcome, const std::string& text);

  void object(const properties::PropertyInfo& property,
              std::string text,
              properties::CheckSite where = properties::CheckSite::current()) {
    host_.judges.object(property, host_.self, std::move(text), where);
  }

 private:
  ClientMachine& machine_;
  Tracer& tracer_;
  const Host host_;
  // The `after` for repeats of each key whose first call has returned.
  std::map<IdempotencyKey, Position> afters_;
  std::set<IdempotencyKey> repeated_;
  // The highest argument of allow_retention().
  Position released_;
};

}  // namespace holdfast::scenarios
