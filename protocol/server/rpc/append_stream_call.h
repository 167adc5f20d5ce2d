#pragma once

// The call AppendStream of the gRPC API, without its transport (call.h).

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/env/lowered_limits.h"

#include "protocol/server/rpc/call.h"

namespace holdfast::protocol_server {

// One request message of the stream.
struct RpcAppends {
  std::vector<AppendRequest> entries;
  // The timeout of each entry; 0 means the default.
  Duration timeout;
  // StreamOrder::last_sequence for the entries; 0 means that the request has no StreamOrder.
  std::uint64_t last_sequence = 0;
};

using RpcAppended = AppendOutcome;

// The size of some request messages of one stream.
struct RpcStreamLoad {
  static constexpr std::size_t kRequestsMax = 256;
  static constexpr std::size_t kEntriesMax = 4096;
  static constexpr std::size_t kBytesMax = 32 << 20;

  std::size_t requests = 0;
  std::size_t entries = 0;
  std::size_t bytes = 0;

  static RpcStreamLoad of(const RpcAppends& request);

  RpcStreamLoad& operator+=(const RpcStreamLoad& other);
  RpcStreamLoad& operator-=(const RpcStreamLoad& other);

  // A stream reads no further request while this is true of its unfinished requests.
  bool is_full() const {
    return requests >= lowered(Limit::kStreamRequests, kRequestsMax) ||
           entries >= lowered(Limit::kStreamEntries, kEntriesMax) ||
           bytes >= lowered(Limit::kStreamBytes, kBytesMax);
  }
};

class RpcAppendStreamCall : public RpcCall {
 public:
  using RpcCall::RpcCall;

  void begin() override { read(held_); }

  void check_state() const override;

 protected:
  // Asks the transport to read request messages and to pass them to take(), in order.  `held` is
  // the size of the unfinished requests that take() already has; the transport pauses when that and
  // the new messages together reach a limit (RpcStreamLoad::is_full()).  A call of read() replaces
  // the earlier ones, and can come while the transport still reads.  After the last message the
  // transport calls stop_reading(), with an error in `refusal` if that message was invalid.
  virtual void read(const RpcStreamLoad& held) = 0;
  void take(std::vector<RpcAppends> requests);
  void stop_reading(const std::optional<Failed>& refusal);

  // The transport starts to send one response message for each element, which has the results of
  // one request message.  It calls written() after the last.
  virtual void write(const std::vector<std::vector<RpcAppended>>& responses) = 0;
  void written();

 private:
  // At most this many entries wait for the member's response at a time.
  static constexpr std::size_t kUnansweredMax = RpcStreamLoad::kEntriesMax;

  // The state of one request message, kept until its response has been written.
  struct Batch {
    RpcAppends request;
    RpcStreamLoad load;
    std::vector<RpcAppended> results;
    std::size_t missing = 0;
  };

  // The place of an entry in the stream: the number of its request, and its index there.
  struct Place {
    std::uint64_t batch = 0;
    std::size_t index = 0;
  };

  bool owes_outcome() const override { return !batches_.empty(); }

  bool may_hand_on() const {
    return unsent_ > 0 && unanswered_ < lowered(Limit::kStreamEntries, kUnansweredMax);
  }

  Batch& seek(Place& place);
  void hand_on();
  void answered(Place place, const std::vector<AppendOutcome>& outcomes);
  void write_on();
  void read_on();
  void end_if_done();

  // The unfinished batches in the order of their requests, the sequence number of the first of
  // them, and their total size.
  std::deque<Batch> batches_;
  std::uint64_t first_batch_ = 0;
  RpcStreamLoad held_;
  // The first entry that has not been passed to the member, and the number of such entries.
  Place next_;
  std::size_t unsent_ = 0;
  bool will_hand_on_ = false;
  LiveCallbacks posted_;
  std::size_t unanswered_ = 0;
  bool has_read_all_ = false;
  // The error of an invalid last request.  The call ends with this error once the earlier requests
  // have been answered.
  std::optional<Failed> refusal_;
  std::shared_ptr<const Failed> last_failed_;
  // The number of batches whose responses the transport is sending.
  std::size_t writing_ = 0;
};

}  // namespace holdfast::protocol_server
