#pragma once

// The gRPC calls in progress, implemented as reactors of gRPC's callback API.  They only carry
// messages; the classes in protocol/server/rpc make all decisions.
//
// gRPC's threads create a call and notify it of events.  The events are posted to the event loop's
// thread, which is the only thread that makes decisions or ends the call.  An ended call is
// destroyed once gRPC no longer needs it.

#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

#include "protocol/server/rpc/append_stream_call.h"
#include "protocol/server/rpc/feed_call.h"
#include "protocol/server/rpc/read_call.h"
#include "protocol/server/rpc/watch_call.h"

#include "real/endpoints/grpc/convert.h"
#include "real/endpoints/grpc/credentials.h"
#include "real/endpoints/grpc/payload.h"

namespace holdfast::real::grpc_api {

// The set of calls in progress on one endpoint, and the state that they share.
class Calls : public RpcEndpoint {
 public:
  // The arguments passed by reference must outlive this object.
  Calls(Loop& loop, const Config& config, const Credentials& credentials, Handle handle)
      : RpcEndpoint(loop, std::move(handle)),
        config_(config),
        credentials_(credentials) {}

  // Registers `call` and keeps it alive until remove().  Returns false after stop(), in which case
  // the call must not begin.  May be called from any thread.
  bool add(const std::shared_ptr<RpcCall>& call);
  // May be called from any thread.
  void remove(const std::shared_ptr<RpcCall>& call);

  // Ends all calls in progress with RpcCall::stop(), and lets no new call begin.  Call it on the
  // loop's thread.
  void stop();

  const Config& config() const { return config_; }

  const Credentials& credentials() const { return credentials_; }

  // These two may be called from any thread.
  Heritage heritage();
  void set_heritage(Heritage heritage);

 private:
  const Config& config_;
  const Credentials& credentials_;

  std::mutex mutex_;
  Heritage heritage_ = config_.heritage;
  bool stopped_ = false;
  std::set<std::shared_ptr<RpcCall>> calls_;
};

// Returns the status with which a call ends, and adds the details of an error to `context`.
grpc::Status final_status(const RpcEnd& how,
                          grpc::CallbackServerContext& context,
                          const Config& config);

// Returns the time until the client's deadline, or nullopt if the client has set none.
std::optional<Duration> time_left_of(const grpc::CallbackServerContext& context);

// Returns an error if the call's metadata demands a cluster that this one has not replaced.  A
// cluster on trial also refuses calls that name no cluster.
std::optional<Failed> refusal_of_cluster(const grpc::CallbackServerContext& context,
                                         const Config& config,
                                         const Heritage& heritage);

// The base class of all calls.  It joins a reactor of gRPC with a class derived from RpcCall.
template <typename Reactor, typename Decisions>
class ReactorCall : public Reactor, public Decisions {
 public:
  // `more` are the remaining arguments of the constructor of Decisions.
  template <typename... More>
  ReactorCall(Calls& calls, grpc::CallbackServerContext& context, More... more)
      : ReactorCall(calls.credentials().caller_of(context), calls, context, std::move(more)...) {}

  // Begins the call, unless its certificate has expired, or it is meant for another cluster.
  // Requires: not ended().
  void begin_if_meant() {
    auto refusal = caller_.refusal_if_expired();
    if (!refusal) refusal = refusal_of_cluster(context_, config(), heritage());
    refusal ? this->fail(*refusal) : this->begin();
  }

  void OnCancel() override {
    this->post([this] { this->cancel(); });
  }

  void OnDone() override {
    Loop& loop = calls_.loop();
    std::shared_ptr<RpcCall> self = this->shared_from_this();
    calls_.remove(self);
    // Only the loop's thread may destroy the timers and budgets of a stream.
    if (!kIsUnary) loop.post([self = std::move(self)] {});
  }

  // Lets gRPC call OnDone() and OnCancel() without waking one more of its threads.  That is safe
  // for a unary call, because neither blocks, and no lock is held while it calls gRPC.
  bool InternalInlineable() override { return kIsUnary; }

 protected:
  const Config& config() const { return calls_.config(); }

  Heritage heritage() const { return calls_.heritage(); }

  // Returns the client that made the call.  A stream checks the client's certificate again before
  // each message, because the certificate can expire while the stream is open.
  const GrpcCaller& caller() const { return caller_; }

  void finish(const RpcEnd& how) override { this->Finish(final_status(how, context_, config())); }

 private:
  template <typename... More>
  ReactorCall(GrpcCaller caller, Calls& calls, grpc::CallbackServerContext& context, More... more)
      : Decisions(calls, caller.peer, std::move(more)...),
        caller_(std::move(caller)),
        calls_(calls),
        context_(context),
        connection_(kStreamsPages ? context.peer() : "") {}

  std::optional<Duration> time_left() const override { return time_left_of(context_); }

  std::string connection() const override { return connection_; }

  static constexpr bool kIsUnary = std::is_same_v<Decisions, RpcUnaryCall>;
  static constexpr bool kStreamsPages = std::is_same_v<Decisions, RpcReadCall>;

  const GrpcCaller caller_;
  Calls& calls_;
  grpc::CallbackServerContext& context_;
  const std::string connection_;
};

// `fill(out, body, config)` converts the member's response into the gRPC message.
template <typename Out, typename Answer>
class UnaryCall final : public ReactorCall<grpc::ServerUnaryReactor, RpcUnaryCall> {
 public:
  using Fill = void (*)(Out&, const Answer&, const Config&);

  UnaryCall(Calls& calls,
            grpc::CallbackServerContext& context,
            Question question,
            grpc::ByteBuffer& payload,
            Fill fill)
      : ReactorCall(calls, context, std::move(question)),
        payload_(payload),
        fill_(fill) {}

 private:
  void respond(const Response& response) override {
    Out out;
    fill_(out, std::get<Answer>(response.body), config());
    if constexpr (std::is_same_v<Out, v1::StatusResponse>) {
      for (const Heritage now = heritage(); const std::uint64_t id : now.earlier_ids)
        out.add_earlier_ids(id);
    }
    payload_ = payload_of(out);
  }

  grpc::ByteBuffer& payload_;
  Fill fill_;
};

// A call that streams pages to the client, one at a time.
class ReadCall final : public ReactorCall<grpc::ServerWriteReactor<grpc::ByteBuffer>, RpcReadCall> {
 public:
  using ReactorCall::ReactorCall;

  void OnWriteDone(bool ok) override;

 private:
  void write(const Entries& page) override;

  grpc::ByteBuffer outgoing_;
};

class WatchCall final
    : public ReactorCall<grpc::ServerWriteReactor<grpc::ByteBuffer>, RpcWatchCall> {
 public:
  using ReactorCall::ReactorCall;

  void OnWriteDone(bool ok) override;

 private:
  void write(const protocol_client::Answered& answered) override;

  grpc::ByteBuffer outgoing_;
};

class FeedCall final : public ReactorCall<grpc::ServerWriteReactor<grpc::ByteBuffer>, RpcFeedCall> {
 public:
  using ReactorCall::ReactorCall;

  void OnWriteDone(bool ok) override;

 private:
  void write(const EventPage& page) override;

  grpc::ByteBuffer outgoing_;
};

// gRPC reads and writes one message at a time, and a hand-over between threads costs more than a
// small message.  So gRPC's threads start the next read or write of this call themselves, and the
// loop takes all requests that have arrived meanwhile.
class AppendStreamCall final
    : public ReactorCall<grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>,
                         RpcAppendStreamCall> {
 public:
  using ReactorCall::ReactorCall;

  void OnReadDone(bool ok) override;
  void OnWriteDone(bool ok) override;

 private:
  void read(const RpcStreamLoad& held) override;
  void write(const std::vector<std::vector<RpcAppended>>& responses) override;
  void finish(const RpcEnd& how) override;
  void take_arrived();

  // These two require that `mutex_` is held.
  void read_if_room();
  void write_next();

  // Only the read in progress uses this buffer.
  grpc::ByteBuffer incoming_;

  // The mutex guards all fields below.
  std::mutex mutex_;
  // No read or write may start once this is true.
  bool is_finished_ = false;
  bool is_reading_ = false;
  // The requests that the loop has not taken yet, and their size.
  std::vector<RpcAppends> arrived_;
  RpcStreamLoad arrived_load_;
  // An upper bound on the size of the unfinished requests that the loop has taken.
  RpcStreamLoad taken_load_;
  // The responses to send.  The first one is being written.
  std::deque<grpc::ByteBuffer> outgoing_;
  bool has_written_ = false;
};

}  // namespace holdfast::real::grpc_api
