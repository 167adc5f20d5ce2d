#pragma once

// The gRPC calls in progress, implemented as reactors of gRPC's callback API.
//
// gRPC's threads create a call and notify it of events.  Each event is posted to the event loop's
// thread, which is the only thread that touches the call's state or ends the call.  An ended call
// is destroyed once gRPC no longer needs it.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

#include "real/ports/event_loop.h"
#include "real/service/client_port.h"
#include "real/service/grpc/convert.h"
#include "real/service/grpc/credentials.h"
#include "real/service/grpc/payload.h"

namespace holdfast::real::grpc_api {

class Call;

// The set of calls in progress on one endpoint, and the state that they share.
class Calls {
 public:
  // The arguments passed by reference must outlive this object.
  Calls(EventLoop& loop,
        const Config& config,
        const Credentials& credentials,
        ClientPort::Handle handle)
      : loop_(loop),
        config_(config),
        credentials_(credentials),
        handle_(std::move(handle)) {}

  // Registers `call` and keeps it alive until remove().  Returns false after stop(), in which case
  // the call must not begin.  May be called from any thread.
  bool add(const std::shared_ptr<Call>& call);
  void remove(const std::shared_ptr<Call>& call);

  // Makes ask() refuse all further requests with the error kStopping (the member is shutting down).
  // Call it on the loop's thread.
  void wind_down() { winding_down_ = true; }

  // Ends all calls in progress with Call::stop(), and lets no new call begin.  Call it on the
  // loop's thread.
  void stop();

  // Returns the number of writes that are waiting for the member's response.
  std::size_t waiting() const { return waiting_; }

  // Passes `request` to the member, and its response to `answered`.  `answered` is not called if
  // `call` has been destroyed by then.
  void ask(const std::shared_ptr<Call>& call,
           Request request,
           std::function<void(const Response&)> answered);

  EventLoop& loop() { return loop_; }

  const Config& config() const { return config_; }

  const Credentials& credentials() const { return credentials_; }

 private:
  EventLoop& loop_;
  const Config& config_;
  const Credentials& credentials_;
  ClientPort::Handle handle_;
  bool winding_down_ = false;
  std::size_t waiting_ = 0;

  std::mutex mutex_;
  bool stopped_ = false;
  std::set<std::shared_ptr<Call>> calls_;
};

class Call : public std::enable_shared_from_this<Call> {
 public:
  Call(Calls& calls, grpc::CallbackServerContext& context);

  virtual ~Call() = default;

  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  // Starts processing the call.  This is the first method that runs on the loop's thread.
  virtual void begin() = 0;

  // Ends the call with `status`; further calls of end() do nothing.  Call it on the loop's thread.
  void end(const grpc::Status& status);
  // Ends the call with an error.  For kTruncated (the requested entries were truncated) it first
  // asks the member where the log begins, and adds that position to the error.
  void fail(const Failed& failed);

  // Ends the call because the member is shutting down.  If this call has passed a write to the
  // member and has not sent the result to the client, the error is kUnknown (outcome unknown).
  // Otherwise the error is kStopping.
  void stop();

  bool ended() const { return ended_; }

  const std::shared_ptr<const Peer>& peer() const { return peer_; }

 protected:
  // Sends the final status to gRPC.  end() calls it exactly once.
  virtual void finish(const grpc::Status& status) = 0;

  virtual bool owes_outcome() const { return is_writing_; }

  // Called from gRPC's threads to run `happened` on the loop's thread.  It is skipped if the call
  // has ended by then.
  template <typename Happened>
  void post(Happened happened) {
    calls_.loop().post([self = shared_from_this(), happened = std::move(happened)] {
      if (!self->ended_) happened();
    });
  }

  // Called when gRPC no longer needs the call.  Unregisters it, and leaves its destruction to the
  // loop's thread.
  void gone() {
    auto self = shared_from_this();
    EventLoop& loop = calls_.loop();
    calls_.remove(self);
    loop.post([self = std::move(self)] {});
  }

  // Sends a request to the member.  `answered` receives the response, unless the call has ended by
  // then.
  void ask(decltype(Request::body) body, std::function<void(const Response&)> answered) {
    ask(std::move(body), patience(), std::move(answered));
  }

  void ask(decltype(Request::body) body,
           Duration patience,
           std::function<void(const Response&)> answered);

  // Returns the time left until the client's deadline, or a default timeout if the client set none.
  Duration patience() const;

  Calls& calls() { return calls_; }

 private:
  void end_with(const Failed& failed, std::optional<Position> begin);

  Calls& calls_;
  grpc::CallbackServerContext& context_;
  const std::shared_ptr<const Peer> peer_;
  bool ended_ = false;
  // True while a write that ask() passed to the member has no response yet.
  bool is_writing_ = false;
};

// The base class for all kinds of reactors.  It ends the call when the client cancels it.
template <typename Reactor>
class ReactorCall : public Reactor, public Call {
 public:
  using Call::Call;

  void OnCancel() override {
    post([this] { end(grpc::Status::CANCELLED); });
  }

  void OnDone() override { gone(); }

 protected:
  void finish(const grpc::Status& status) override { this->Finish(status); }
};

// A call that streams several messages to the client, one at a time.
template <typename Reactor>
class WriterCall : public ReactorCall<Reactor> {
 public:
  using ReactorCall<Reactor>::ReactorCall;

  void OnWriteDone(bool ok) override {
    this->post([this, ok] { ok ? written() : this->end(grpc::Status::CANCELLED); });
  }

 protected:
  // Starts sending `message`.  Do not send the next message before written() has been called.
  void write(const google::protobuf::MessageLite& message) {
    outgoing_ = payload_of(message);
    this->StartWrite(&outgoing_);
  }

  virtual void written() = 0;

 private:
  grpc::ByteBuffer outgoing_;
};

// The body of a client's request to the member, or the error with which the request is rejected.
using Question = tl::expected<decltype(Request::body), Failed>;

// A call with one request and one response.  `fill(out, body, config)` converts the member's
// response into the gRPC message.
template <typename Out, typename Body>
class UnaryCall final : public ReactorCall<grpc::ServerUnaryReactor> {
 public:
  using Fill = void (*)(Out&, const Body&, const Config&);

  UnaryCall(Calls& calls,
            grpc::CallbackServerContext& context,
            Question question,
            grpc::ByteBuffer& payload,
            Fill fill)
      : ReactorCall(calls, context),
        question_(std::move(question)),
        payload_(payload),
        fill_(fill) {}

  void begin() override {
    if (!question_) return fail(question_.error());
    ask(std::move(*question_), [this](const Response& response) {
      if (const auto* failed = std::get_if<Failed>(&response.body)) return fail(*failed);
      Out out;
      fill_(out, std::get<Body>(response.body), calls().config());
      payload_ = payload_of(out);
      end(grpc::Status::OK);
    });
  }

 private:
  Question question_;
  grpc::ByteBuffer& payload_;
  Fill fill_;
};

// The parameters of the gRPC method Read or Tail, each of which streams pages of entries.
struct Reading {
  std::optional<Position> from;
  std::optional<Position> to;
  std::optional<Position> await;
  // If set, the stream starts at the entries appended at this Unix time, instead of at `from`.
  std::optional<std::uint64_t> since_ms = std::nullopt;
  bool linearizable = false;
  // If true, the stream does not stop at the end of the log but waits for new entries.
  bool follow = false;
  // Set if the request is invalid.  The call then fails with this error.
  std::optional<Failed> wrong = std::nullopt;
};

class ReadCall final : public WriterCall<grpc::ServerWriteReactor<grpc::ByteBuffer>> {
 public:
  ReadCall(Calls& calls, grpc::CallbackServerContext& context, const Reading& reading);

  void begin() override;

 private:
  void await_first();
  void catch_up_first();
  void find_first();
  void choose_range();
  void take_range(const MemberStatus& status);
  void read_on();
  void take_page(const Response& response, Position to);
  void written() override;

  Reading reading_;
  // The next and the last position of the range being read.  They are set when reading begins.
  Position next_;
  Position last_;
  // Retries the read after the member has reported an overload.
  Timer again_;
};

class AppendStreamCall final
    : public WriterCall<grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>> {
 public:
  using WriterCall::WriterCall;

  void begin() override { StartRead(&incoming_); }

  void OnReadDone(bool ok) override;

 private:
  // Each request message carries one batch of entries.  The call reads no further request while
  // there are kBatchesMax unfinished batches, or while those hold kEntriesMax entries or kBytesMax
  // bytes.  In addition, at most kEntriesMax entries wait for the member's response at a time.
  static constexpr std::size_t kEntriesMax = 4096;
  static constexpr std::size_t kBatchesMax = 256;
  static constexpr std::size_t kBytesMax = 32 << 20;
  // Limits the error texts in one response, because the response must fit into the 4 MiB that
  // clients accept by default.
  static constexpr std::size_t kTextBytesMax = 1 << 20;

  // The state of one request message, kept until its response has been written.
  struct Batch {
    v1::AppendStreamResponse response;
    int missing = 0;
    std::size_t entry_bytes = 0;
    std::size_t text_bytes = 0;
  };

  bool owes_outcome() const override { return !batches_.empty(); }

  bool has_more() const { return handed_on_ < request_.entries_size(); }

  void take(v1::AppendStreamRequest&& request);
  void hand_on();
  void stop_reading(const std::optional<Failed>& refusal);
  void answered(Batch& batch, int index, const Response& response);
  void write_on();
  void written() override;
  void read_on();
  void end_if_done();

  grpc::ByteBuffer incoming_;
  // The request of the newest batch, and how many of its entries have been passed to the member.
  v1::AppendStreamRequest request_;
  int handed_on_ = 0;
  bool will_hand_on_ = false;
  std::size_t unanswered_ = 0;
  bool reading_ = true;
  bool has_read_all_ = false;
  // The error of an invalid last request.  The call ends with this error once the earlier requests
  // have been answered.
  std::optional<Failed> refusal_;
  bool writing_ = false;
  // The total number and size of the entries in `batches_`.
  std::size_t entries_ = 0;
  std::size_t entry_bytes_ = 0;
  // The unfinished batches, in the order of their requests.
  std::deque<std::unique_ptr<Batch>> batches_;
};

}  // namespace holdfast::real::grpc_api
