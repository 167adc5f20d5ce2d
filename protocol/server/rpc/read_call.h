#pragma once

// The calls Read and Tail of the gRPC API, without their transport (call.h).

#include <cstdint>
#include <memory>
#include <optional>

#include "protocol/server/rpc/call.h"

namespace holdfast::protocol_server {

// The parameters of the gRPC method Read or Tail, each of which streams pages of entries.
struct RpcReading {
  std::optional<Position> from;
  std::optional<Position> to;
  std::optional<Position> await;
  // If set, the stream starts at the entries appended at this Unix time, instead of at `from`.
  std::optional<std::uint64_t> since_ms = std::nullopt;
  // With `since_ms`: the call does not fail if entries since that time may be truncated.
  bool accepts_gap = false;
  bool linearizable = false;
  // If true, the stream does not stop at the end of the log but waits for new entries.
  bool follow = false;
  // Set if the request is invalid.  The call then fails with this error.
  std::optional<Failed> wrong = std::nullopt;
};

class RpcReadCall : public RpcCall {
 public:
  RpcReadCall(RpcEndpoint& endpoint, std::shared_ptr<const Peer> peer, RpcReading reading);

  void begin() override;

 protected:
  // The transport starts to send `page`, whose `next` is always set, and then calls written().
  virtual void write(const Entries& page) = 0;
  void written();

 private:
  void await_first();
  void catch_up_first();
  void choose_range();
  void find_first(const MemberStatus& status);
  void check_gap(const MemberStatus& status);
  void take_range(const MemberStatus& status);
  void read_on();
  void wait_for_memory(const Entries& page);
  void take_page(const Response& response, Position to);
  // Removes the entries before `since_ms` from `page`.  Returns false if none is left.
  bool skip_to_time(Entries& page);

  RpcReading reading_;
  // The next and the last position of the range being read.  They are set when reading begins.
  Position next_;
  Position last_;
  // Charges the page that the transport is sending to the memory budget.
  PageBudget::Charge charge_;
  // Retries the read after the member has reported an overload.
  Timer again_;
};

}  // namespace holdfast::protocol_server
