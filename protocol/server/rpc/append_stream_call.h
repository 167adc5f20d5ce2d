#pragma once

// The call AppendStream of the gRPC API, without its transport (call.h).

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/server/rpc/call.h"

namespace holdfast::protocol_service {

// One request message of the stream.
struct RpcAppends {
  std::vector<AppendRequest> entries;
  // The timeout of each entry; 0 means the default.
  Duration timeout;
};

using RpcAppended = AppendOutcome;

class RpcAppendStreamCall : public RpcCall {
 public:
  using RpcCall::RpcCall;

  void begin() override { read(); }

 protected:
  // The transport starts to read one request message.  It then calls take() with that message, or
  // stop_reading() if there is none.  `refusal` is the error of an invalid message.
  virtual void read() = 0;
  void take(RpcAppends request);
  void stop_reading(const std::optional<Failed>& refusal);

  // The transport starts to send the results of one request message, and then calls written().
  virtual void write(const std::vector<RpcAppended>& results) = 0;
  void written();

 private:
  // Each request message carries one batch of entries.  The call reads no further request while
  // there are kBatchesMax unfinished batches, or while those hold kEntriesMax entries or kBytesMax
  // bytes.  In addition, at most kEntriesMax entries wait for the member's response at a time.
  static constexpr std::size_t kEntriesMax = 4096;
  static constexpr std::size_t kBatchesMax = 256;
  static constexpr std::size_t kBytesMax = 32 << 20;

  // The state of one request message, kept until its response has been written.
  struct Batch {
    std::vector<RpcAppended> results;
    std::size_t missing = 0;
    std::size_t entry_bytes = 0;
  };

  bool owes_outcome() const override { return !batches_.empty(); }

  bool has_more() const { return handed_on_ < request_.entries.size(); }

  void hand_on();
  void answered(Batch& batch, std::size_t index, const std::vector<AppendOutcome>& outcomes);
  void write_on();
  void read_on();
  void end_if_done();

  // The request of the newest batch, and how many of its entries have been passed to the member.
  RpcAppends request_;
  std::size_t handed_on_ = 0;
  bool will_hand_on_ = false;
  std::size_t unanswered_ = 0;
  bool reading_ = true;
  bool has_read_all_ = false;
  // The error of an invalid last request.  The call ends with this error once the earlier requests
  // have been answered.
  std::optional<Failed> refusal_;
  std::shared_ptr<const Failed> last_failed_;
  bool writing_ = false;
  // The total number and size of the entries in `batches_`.
  std::size_t entries_ = 0;
  std::size_t entry_bytes_ = 0;
  // The unfinished batches, in the order of their requests.
  std::deque<std::unique_ptr<Batch>> batches_;
};

}  // namespace holdfast::protocol_service
