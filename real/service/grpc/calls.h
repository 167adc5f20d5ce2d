#pragma once

// The calls of clients under way, as gRPC's callback API wants them.
//
// gRPC's threads make a call, and tell it what happened; each such thing is posted to the loop's
// thread, where alone the state of a call is touched, and where it is ended.  A call that has ended
// is gone when gRPC has done with it.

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

// What all calls of an endpoint have in common.
class Calls {
 public:
  // Everything given by reference outlives it.
  Calls(EventLoop& loop,
        const Config& config,
        const Credentials& credentials,
        ClientPort::Handle handle)
      : loop_(loop),
        config_(config),
        credentials_(credentials),
        handle_(std::move(handle)) {}

  // From any thread.  It is kept until it is removed.  False: no call begins any more.
  bool add(const std::shared_ptr<Call>& call);
  void remove(const std::shared_ptr<Call>& call);

  // On the loop's thread.  What is asked from now on is refused.
  void wind_down() { winding_down_ = true; }

  // On the loop's thread.  Ends all that are under way (Call::stop()); none begins any more.
  void stop();

  // Writes that wait for their answers.
  std::size_t waiting() const { return waiting_; }

  // Asks the member.  `answered` is not called when the call is gone by then.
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

  // The first that happens on the loop's thread.
  virtual void begin() = 0;

  // On the loop's thread; later ones do nothing.
  void end(const grpc::Status& status);
  // For kTruncated it first asks the member where the log begins.
  void fail(const Failed& failed);

  // The member ends: kUnknown if the client has not been told of a write that was handed on, else
  // kStopping.
  void stop();

  bool ended() const { return ended_; }

  const std::shared_ptr<const Peer>& peer() const { return peer_; }

 protected:
  // Once.
  virtual void finish(const grpc::Status& status) = 0;

  virtual bool owes_outcome() const { return is_writing_; }

  // From gRPC's threads: `happened` runs on the loop's thread, unless the call has ended by then.
  template <typename Happened>
  void post(Happened happened) {
    calls_.loop().post([self = shared_from_this(), happened = std::move(happened)] {
      if (!self->ended_) happened();
    });
  }

  // gRPC has done with it.  Its end is for the loop's thread as well.
  void gone() {
    auto self = shared_from_this();
    EventLoop& loop = calls_.loop();
    calls_.remove(self);
    loop.post([self = std::move(self)] {});
  }

  // `answered` is not called after the end.
  void ask(decltype(Request::body) body, std::function<void(const Response&)> answered) {
    ask(std::move(body), patience(), std::move(answered));
  }

  void ask(decltype(Request::body) body,
           Duration patience,
           std::function<void(const Response&)> answered);

  // What is left of the client's.
  Duration patience() const;

  Calls& calls() { return calls_; }

 private:
  void end_with(const Failed& failed, std::optional<Position> begin);

  Calls& calls_;
  grpc::CallbackServerContext& context_;
  const std::shared_ptr<const Peer> peer_;
  bool ended_ = false;
  // A write that ask() handed on has no answer yet.
  bool is_writing_ = false;
};

// A call that ends when its client gives it up, whatever kind it is.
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

// One that writes more than one message, one after the other.
template <typename Reactor>
class WriterCall : public ReactorCall<Reactor> {
 public:
  using ReactorCall<Reactor>::ReactorCall;

  void OnWriteDone(bool ok) override {
    this->post([this, ok] { ok ? written() : this->end(grpc::Status::CANCELLED); });
  }

 protected:
  // The next one after written().
  void write(const google::protobuf::MessageLite& message) {
    outgoing_ = payload_of(message);
    this->StartWrite(&outgoing_);
  }

  virtual void written() = 0;

 private:
  grpc::ByteBuffer outgoing_;
};

// What a client asks of the member, or why that is refused.
using Question = tl::expected<decltype(Request::body), Failed>;

// One question, one answer: `fill(out, body)` puts it into the client's terms.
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

// What a stream of pages is to hold.
struct Reading {
  std::optional<Position> from;
  std::optional<Position> to;
  std::optional<Position> await;
  // Instead of `from`.
  std::optional<std::uint64_t> since_ms = std::nullopt;
  bool linearizable = false;
  // On and on.
  bool follow = false;
  // It asks for what cannot be.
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
  // Fixed once it begins to read.
  Position next_;
  Position last_;
  // The member had too much to do.
  Timer again_;
};

class AppendStreamCall final
    : public WriterCall<grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>> {
 public:
  using WriterCall::WriterCall;

  void begin() override { StartRead(&incoming_); }

  void OnReadDone(bool ok) override;

 private:
  // So many entries are with the member at a time.  Beyond any of these nothing more is read.
  static constexpr std::size_t kEntriesMax = 4096;
  static constexpr std::size_t kBatchesMax = 256;
  static constexpr std::size_t kBytesMax = 32 << 20;
  // Of the failures of one response, which must fit the 4 MiB that clients take by default.
  static constexpr std::size_t kTextBytesMax = 1 << 20;

  // One request, until its response is written.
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
  // That of the last batch, and how many of its entries the member has got.
  v1::AppendStreamRequest request_;
  int handed_on_ = 0;
  bool will_hand_on_ = false;
  std::size_t unanswered_ = 0;
  bool reading_ = true;
  bool has_read_all_ = false;
  // Of the last request; the call ends with it when those before are answered.
  std::optional<Failed> refusal_;
  bool writing_ = false;
  // Of all batches.
  std::size_t entries_ = 0;
  std::size_t entry_bytes_ = 0;
  // In the order of the requests.
  std::deque<std::unique_ptr<Batch>> batches_;
};

}  // namespace holdfast::real::grpc_api
