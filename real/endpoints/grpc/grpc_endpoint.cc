#include "real/endpoints/grpc/grpc_endpoint.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include <grpcpp/grpcpp.h>
#include <grpcpp/health_check_service_interface.h>
#include <grpcpp/security/server_credentials.h>

#include "protocol/env/hash.h"

#include "real/config/descriptors.h"
#include "real/endpoints/grpc/calls.h"
#include "real/endpoints/grpc/credentials.h"
#include "real/endpoints/grpc/grpc_log.h"
#include "real/endpoints/grpc/holdfast.grpc.pb.h"
#include "real/endpoints/grpc/payload.h"
#include "real/ports/screened_port.h"

namespace holdfast::real {
namespace {

using namespace grpc_api;

// gRPC may use this much memory for the messages that it is receiving.
constexpr std::size_t kMemoryMax = 256 << 20;
constexpr int kThreadsMax = 8;

void fill_written(v1::AppendResponse& out, const Written& written, const Config& config) {
  out.set_cluster(config.cluster);
  out.set_position(written.position.value);
}

template <typename Out>
void fill_answered(Out& out, const Answered& answered, const Config& config) {
  out.set_cluster(config.cluster);
  out.set_position(answered.position.value);
  out.set_answer(answered.answer);
}

void fill_truncated(v1::TruncateResponse& out, const Written& written, const Config&) {
  out.set_position(written.position.value);
}

void fill_held(v1::HoldResponse& out, const RetentionReport& report, const Config&) {
  out.set_begin(report.begin.value);
}

void fill_caught_up(v1::CatchUpResponse& out, const CaughtUp& caught_up, const Config& config) {
  out.set_cluster(config.cluster);
  if (caught_up.upto) out.set_upto(caught_up.upto->value);
}

std::optional<Position> position_of(bool is_there, std::uint64_t value, RpcReading& reading) {
  if (!is_there) return std::nullopt;
  if (value > Position::max().value) {
    reading.wrong = Failed{.kind = ErrorKind::kBadRequest,
                           .text = "position " + std::to_string(value) + " is too large"};
  }
  return Position{value};
}

template <typename In>
void take_start(const In& in, RpcReading& reading) {
  reading.from = position_of(in.has_from(), in.from(), reading);
  if (in.has_since_ms()) reading.since_ms = in.since_ms();
  reading.accepts_gap = in.accept_gap();
  if (reading.from && reading.since_ms) {
    reading.wrong = Failed{.kind = ErrorKind::kBadRequest, .text = "set either from or since_ms"};
  }
}

// Every gRPC client begins with one of these: the start of a TLS handshake, or HTTP/2's preface.
constexpr const char* kTlsGreeting = "\x16\x03";
constexpr const char* kClearGreeting = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

// Every gRPC method is declared raw, so that it takes and returns unparsed bytes.  holdfast can
// then limit a request's size while it decompresses and parses the request itself.
using Writes = v1::Log::WithRawCallbackMethod_Append<
    v1::Log::WithRawCallbackMethod_AppendStream<v1::Log::WithRawCallbackMethod_Truncate<
        v1::Log::WithRawCallbackMethod_Hold<v1::Log::Service>>>>;
using WritesAndReads = v1::Log::WithRawCallbackMethod_Read<
    v1::Log::WithRawCallbackMethod_Tail<v1::Log::WithRawCallbackMethod_CatchUp<Writes>>>;
using WithService = v1::Log::WithRawCallbackMethod_Submit<
    v1::Log::WithRawCallbackMethod_Query<v1::Log::WithRawCallbackMethod_Watch<WritesAndReads>>>;
using WithFeed =
    v1::Log::WithRawCallbackMethod_Changes<v1::Log::WithRawCallbackMethod_Dump<WithService>>;
using AllMethods = v1::Log::WithRawCallbackMethod_Status<
    v1::Log::WithRawCallbackMethod_Members<v1::Log::WithRawCallbackMethod_ChangeMembers<WithFeed>>>;

class GrpcEndpoint final : public ClientEndpoint, private AllMethods {
 public:
  GrpcEndpoint(EventLoop& loop, Journal& journal, const Config& config, ClientPort::Handle handle)
      : loop_(loop),
        config_(config),
        log_(loop, journal),
        credentials_(config),
        calls_(loop, config, credentials_, std::move(handle)) {}

  ~GrpcEndpoint() override { close(); }

  // Starts the server.  The error tells the operator what to do.  Throws std::system_error if no
  // thread can be started.
  tl::expected<void, std::string> open() {
    grpc::EnableDefaultHealthCheckService(true);
    grpc::ServerBuilder builder;
    const auto acceptor = [&builder](std::shared_ptr<grpc::ServerCredentials> credentials) {
      return builder.experimental().AddExternalConnectionAcceptor(
          grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
          std::move(credentials));
    };
    if (config_.tls) tls_calls_ = acceptor(credentials_.for_server());
    if (!config_.tls || config_.tls->mode != TlsMode::kRequire) {
      clear_calls_ = acceptor(grpc::InsecureServerCredentials());
    }
    builder.RegisterService(this);
    receive_payloads(builder, config_, credentials_.health_guard());
    builder.AddChannelArgument(
        GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS,
        static_cast<int>(GrpcLog::kHandshakeMax.ns() / Duration::milliseconds(1).ns()));
    // Clients may send a keepalive ping every 5 seconds.  Many of them ping more often than gRPC
    // allows by default while a Tail call (which follows the log) has nothing to send.
    builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 5000);
    builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
    builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, 30'000);
    // The timeout for the answer to a keepalive ping is long, because on a slow link the member's
    // ping waits behind megabytes of a page, for longer than gRPC's default of 20 seconds.  The
    // kernel notices a dead machine much sooner (real/ports/silence.h).
    builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 300'000);
    builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
    grpc::ResourceQuota quota("holdfast");
    quota.Resize(kMemoryMax).SetMaxThreads(kThreadsMax);
    builder.SetResourceQuota(quota);
    server_ = builder.BuildAndStart();
    if (server_ == nullptr) {
      return tl::unexpected<std::string>("gRPC did not start; see its messages in the log");
    }
    demand_threads();
    say_health();
    return listen();
  }

  void wind_down() override {
    calls_.wind_down();
    // After Shutdown(), the health service reports NOT_SERVING, and ignores later updates.
    if (server_ != nullptr) server_->GetHealthCheckService()->Shutdown();
  }

  void use_certificates(TlsPtr checked) override { credentials_.use(std::move(checked)); }

  void share(const std::shared_ptr<PageBudget>& budget) override { calls_.share(budget); }

  void set_heritage(const Heritage& heritage) override { calls_.set_heritage(heritage); }

  void set_ready(bool is_ready) override {
    if (std::exchange(is_ready_, is_ready) != is_ready && server_ != nullptr) say_health();
  }

  std::size_t waiting() const override { return calls_.waiting(); }

  std::uint64_t refused() const override { return log_.refused(); }

  void close() override {
    port_ = nullptr;
    if (server_ == nullptr) return;
    calls_.stop();
    server_->Shutdown(std::chrono::system_clock::now());
    server_ = nullptr;
  }

 private:
  using Context = grpc::CallbackServerContext;
  using Bytes = grpc::ByteBuffer;

  // gRPC says nothing if it cannot start its threads, and its shutdown would wait for them for
  // ever.  So if no further thread can be started, the server is abandoned before it has a port.
  void demand_threads() {
    try {
      std::thread([] {}).join();
    } catch (const std::system_error&) {
      maybe(server_.release() != nullptr);
      throw;
    }
  }

  void say_health() {
    for (const char* const service : {"", v1::Log::service_full_name()})
      server_->GetHealthCheckService()->SetServingStatus(service, is_ready_);
  }

  // holdfast accepts the connections itself, because gRPC does not report which peers it refuses.
  tl::expected<void, std::string> listen() {
    const ConnectionLimits connection_limits = connection_limits_for(descriptor_limit());
    auto port = ScreenedPort::open(
        loop_,
        *config_.self->listens().grpc_address,
        {.greeting = tls_calls_ ? kTlsGreeting : kClearGreeting,
         .patience = GrpcLog::kHandshakeMax,
         .waiting_max = connection_limits.strangers,
         .taken_max = connection_limits.grpc,
         .other_greeting = tls_calls_ && clear_calls_ ? kClearGreeting : ""},
        {.taken = [this](int descriptor,
                         std::string_view read,
                         const Address& from) { hand_over(descriptor, read, from); },
         .refused = [this](const Address& from,
                           const std::string& sort,
                           const std::string& why) { log_.note_refusal(from, sort, why); },
         .failed = [this](const std::string& why) { log_.note_accept_failure(why); }});
    if (!port) return tl::unexpected("gRPC " + port.error());
    port_ = std::move(*port);
    return {};
  }

  void hand_over(int descriptor, std::string_view read, const Address& from) {
    log_.note_caller(from);
    const grpc::Slice slice(read.data(), read.size());
    grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
    connection.fd = descriptor;
    connection.read_buffer = grpc::ByteBuffer(&slice, 1);
    (read.starts_with(kTlsGreeting) ? tls_calls_ : clear_calls_)->HandleNewConnection(&connection);
  }

  // Begins `call` on the loop's thread, and keeps it alive until gRPC has finished with it.
  template <typename T>
  T* begin(std::shared_ptr<T> call) {
    T* const reactor = call.get();
    if (calls_.add(call)) {
      calls_.loop().post([call = std::move(call)] {
        if (!call->ended()) call->begin_if_meant();
      });
    } else {
      // The member is stopping, and its event loop no longer runs.  The call is ended at once,
      // because the gRPC server's shutdown would otherwise wait for it.
      call->stop();
    }
    return reactor;
  }

  // Parses the request and frees its bytes, which gRPC would otherwise count against kMemoryMax
  // until the call ends.
  std::optional<Failed> parse(const Bytes* in, google::protobuf::MessageLite& request) const {
    return parse_payload(*const_cast<Bytes*>(in), config_, request);
  }

  // Starts a unary call.  `convert` turns the gRPC request, of type In, into the member's request.
  template <typename In, typename Out, typename Body, typename Convert>
  grpc::ServerUnaryReactor* ask(Context* context,
                                const Bytes* in,
                                Bytes* out,
                                const Convert& convert,
                                typename UnaryCall<Out, Body>::Fill fill) {
    In request;
    const auto refusal = parse(in, request);
    using Question = RpcUnaryCall::Question;
    Question question = refusal ? Question(tl::unexpect, *refusal) : Question(convert(request));
    return begin(
        std::make_shared<UnaryCall<Out, Body>>(calls_, *context, std::move(question), *out, fill));
  }

  grpc::ServerUnaryReactor* Append(Context* context, const Bytes* in, Bytes* out) override {
    const auto convert = [](v1::AppendRequest& request) { return request_of(std::move(request)); };
    return ask<v1::AppendRequest, v1::AppendResponse, Written>(
        context, in, out, convert, fill_written);
  }

  grpc::ServerBidiReactor<Bytes, Bytes>* AppendStream(Context* context) override {
    return begin(std::make_shared<AppendStreamCall>(calls_, *context));
  }

  grpc::ServerUnaryReactor* Submit(Context* context, const Bytes* in, Bytes* out) override {
    const auto convert = [](v1::SubmitRequest& request) { return request_of(std::move(request)); };
    return ask<v1::SubmitRequest, v1::SubmitResponse, Answered>(
        context, in, out, convert, fill_answered);
  }

  grpc::ServerUnaryReactor* Query(Context* context, const Bytes* in, Bytes* out) override {
    const auto convert = [](v1::QueryRequest& request) { return request_of(std::move(request)); };
    return ask<v1::QueryRequest, v1::QueryResponse, Answered>(
        context, in, out, convert, fill_answered);
  }

  grpc::ServerWriteReactor<Bytes>* Watch(Context* context, const Bytes* in) override {
    v1::WatchRequest request;
    RpcWatching watching{.wrong = parse(in, request)};
    const v1::QueryResponse& previous = request.previous();
    watching.has_previous = request.has_previous();
    watching.watch = {std::move(*request.mutable_question()),
                      Position{std::min(previous.position(), Position::max().value)},
                      hash_bytes(previous.answer())};
    if (previous.cluster() != 0 && previous.cluster() != config_.cluster &&
        !calls_.heritage().includes(previous.cluster())) {
      watching.wrong = Failed{.kind = ErrorKind::kRefused,
                              .text = "`previous` is from another cluster; watch without it"};
    }
    return begin(std::make_shared<WatchCall>(calls_, *context, std::move(watching)));
  }

  grpc::ServerWriteReactor<Bytes>* Changes(Context* context, const Bytes* in) override {
    v1::ChangesRequest request;
    RpcFeeding feeding{.wrong = parse(in, request)};
    feeding.next = ChangesRequest{Position{std::min(request.from(), Position::max().value)}};
    return begin(std::make_shared<FeedCall>(calls_, *context, std::move(feeding)));
  }

  grpc::ServerWriteReactor<Bytes>* Dump(Context* context, const Bytes* in) override {
    v1::DumpRequest request;
    RpcFeeding feeding{.next = DumpRequest{}, .wrong = parse(in, request)};
    return begin(std::make_shared<FeedCall>(calls_, *context, std::move(feeding)));
  }

  grpc::ServerWriteReactor<Bytes>* Read(Context* context, const Bytes* in) override {
    v1::ReadRequest request;
    RpcReading reading{.wrong = parse(in, request)};
    take_start(request, reading);
    reading.to = position_of(request.has_to(), request.to(), reading);
    reading.await = position_of(request.has_await(), request.await(), reading);
    reading.linearizable = request.level() != v1::LOCAL;
    if (!v1::ReadLevel_IsValid(request.level()))
      reading.wrong = Failed{.kind = ErrorKind::kBadRequest, .text = "level: no such ReadLevel"};
    return begin(std::make_shared<ReadCall>(calls_, *context, reading));
  }

  grpc::ServerWriteReactor<Bytes>* Tail(Context* context, const Bytes* in) override {
    v1::TailRequest request;
    RpcReading reading{.follow = true, .wrong = parse(in, request)};
    take_start(request, reading);
    return begin(std::make_shared<ReadCall>(calls_, *context, reading));
  }

  grpc::ServerUnaryReactor* Truncate(Context* context, const Bytes* in, Bytes* out) override {
    const auto convert = [](const v1::TruncateRequest& request) {
      // The position is capped at the largest one that a request can express.  No log is that long.
      return TruncateRequest{Position{std::min(request.to(), Position::max().value)}};
    };
    return ask<v1::TruncateRequest, v1::TruncateResponse, Written>(
        context, in, out, convert, fill_truncated);
  }

  grpc::ServerUnaryReactor* Hold(Context* context, const Bytes* in, Bytes* out) override {
    const auto convert = [](const v1::HoldRequest& request) {
      using Purpose = RetentionRequest::Purpose;
      return RetentionRequest{
          .purpose = request.has_from() ? Purpose::kHold : Purpose::kRelease,
          .hold = {request.name(), Position{std::min(request.from(), Position::max().value)}}};
    };
    return ask<v1::HoldRequest, v1::HoldResponse, RetentionReport>(
        context, in, out, convert, fill_held);
  }

  grpc::ServerUnaryReactor* CatchUp(Context* context, const Bytes* in, Bytes* out) override {
    return ask<v1::CatchUpRequest, v1::CatchUpResponse, CaughtUp>(
        context, in, out, [](const auto&) { return CatchupRequest{}; }, fill_caught_up);
  }

  grpc::ServerUnaryReactor* Status(Context* context, const Bytes* in, Bytes* out) override {
    return ask<v1::StatusRequest, v1::StatusResponse, MemberStatus>(
        context, in, out, [](const auto&) { return StatusRequest{}; }, fill);
  }

  grpc::ServerUnaryReactor* Members(Context* context, const Bytes* in, Bytes* out) override {
    return ask<v1::MembersRequest, v1::MembersResponse, ListOfMembers>(
        context, in, out, [](const auto&) { return MembersRequest{}; }, fill);
  }

  grpc::ServerUnaryReactor* ChangeMembers(Context* context, const Bytes* in, Bytes* out) override {
    return ask<v1::ChangeMembersRequest, v1::MembersResponse, ListOfMembers>(
        context, in, out, [](const auto& request) { return request_of(request); }, fill);
  }

  EventLoop& loop_;
  const Config& config_;
  GrpcLog log_;
  Credentials credentials_;
  Calls calls_;
  bool is_ready_ = false;
  // An acceptor is null if the port does not accept that kind of connection.
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> tls_calls_;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> clear_calls_;
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<ScreenedPort> port_;
};

}  // namespace

tl::expected<std::unique_ptr<ClientEndpoint>, std::string> open_grpc_endpoint(
    EventLoop& loop, Journal& journal, const Config& config, ClientPort::Handle handle) {
  if (!config.self->listens().grpc_address) return nullptr;
  auto endpoint = std::make_unique<GrpcEndpoint>(loop, journal, config, std::move(handle));
  if (const auto opened = endpoint->open(); !opened) return tl::unexpected(opened.error());
  return endpoint;
}

}  // namespace holdfast::real
