#include "real/endpoints/grpc/payload.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>
#include <grpc/slice.h>
#include <grpcpp/support/server_interceptor.h>
#include <tl/expected.hpp>
#include <zlib.h>

#include "protocol/env/check.h"

namespace holdfast::real::grpc_api {
namespace {

// This is the size limit for a request, unless the configured size of an entry needs a higher one.
constexpr std::size_t kRequestBytes = 4 << 20;
// A request may have at most this many entries.  Members remember as many idempotency keys, so a
// client can repeat a whole request without appending any entry twice.
constexpr std::size_t kRequestEntriesMax = 65'536;
// gRPC receives requests up to this size, so that holdfast can refuse an oversized one with its own
// error message.  gRPC itself refuses still larger requests.
constexpr std::size_t kReceivedBytes = 64 << 20;
constexpr std::size_t kHealthRequestBytesMax = 64 << 10;

using Bytes = tl::expected<std::string, Failed>;

std::size_t request_bytes_max(const Config& config) {
  return std::max(kRequestBytes, config.client_frame_bytes_max());
}

Failed too_large(std::size_t limit, const char* unit) {
  return {.kind = ErrorKind::kTooLarge,
          .text = "nothing written: the request has more than " + std::to_string(limit) + " " +
                  unit + "; send less in one request"};
}

Failed malformed(const std::string& why) {
  return {.kind = ErrorKind::kBadRequest, .text = "nothing written: " + why};
}

// ByteBuffer has no accessor for the compression, but gRPC asserts that a ByteBuffer is only a
// pointer to its C struct.
bool is_compressed(const grpc::ByteBuffer& payload) {
  static_assert(std::is_standard_layout_v<grpc::ByteBuffer> && sizeof(payload) == sizeof(void*));
  const auto* const buffer = *reinterpret_cast<const grpc_byte_buffer* const*>(&payload);
  return buffer->data.raw.compression != GRPC_COMPRESS_NONE;
}

Bytes inflated(std::string packed, std::size_t bytes_max) {
  // Adding 32 makes zlib accept both of gRPC's algorithms: "gzip", and "deflate" (zlib's format).
  constexpr int kWindowBits = MAX_WBITS + 32;
  z_stream stream{};
  HOLDFAST_CHECK(::inflateInit2(&stream, kWindowBits) == Z_OK);
  const std::unique_ptr<z_stream, decltype(&::inflateEnd)> end(&stream, ::inflateEnd);
  stream.next_in = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  std::string bytes;
  std::array<char, 16 << 10> part;
  int result = Z_OK;
  while (result == Z_OK) {
    stream.next_out = reinterpret_cast<Bytef*>(part.data());
    stream.avail_out = part.size();
    result = ::inflate(&stream, Z_NO_FLUSH);
    if (stream.total_out > bytes_max) return tl::unexpected(too_large(bytes_max, "bytes"));
    bytes.append(part.data(), part.size() - stream.avail_out);
  }
  if (result == Z_STREAM_END && stream.avail_in == 0) return bytes;
  return tl::unexpected(malformed("the request is not compressed as its grpc-encoding says"));
}

Bytes take_bytes(grpc::ByteBuffer& from, std::size_t bytes_max) {
  grpc::ByteBuffer payload;
  payload.Swap(&from);
  std::vector<grpc::Slice> slices;
  if (!payload.Dump(&slices).ok()) return tl::unexpected(malformed("the call has no request"));
  if (payload.Length() > bytes_max) return tl::unexpected(too_large(bytes_max, "bytes"));
  std::string bytes;
  bytes.reserve(payload.Length());
  for (const grpc::Slice& slice : slices)
    bytes.append(reinterpret_cast<const char*>(slice.begin()), slice.size());
  if (is_compressed(payload)) return inflated(std::move(bytes), bytes_max);
  return bytes;
}

// Counts the entries (field 1) without parsing them, because an empty entry has two bytes on the
// wire, but takes 30 times as much when parsed.
std::size_t count_entries(const std::string& bytes) {
  using Wire = google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                            static_cast<int>(bytes.size()));
  std::size_t count = 0;
  for (std::uint32_t tag = in.ReadTag(); tag != 0 && Wire::SkipField(&in, tag); tag = in.ReadTag())
    count += Wire::GetTagFieldNumber(tag) == 1 ? 1 : 0;
  return count;
}

// Decompresses the requests for gRPC's own health service.  A request that cannot be decompressed
// becomes an empty ByteBuffer, which that service refuses.
class HealthInflater final : public grpc::experimental::Interceptor {
 public:
  void Intercept(grpc::experimental::InterceptorBatchMethods* batch) override {
    using Hook = grpc::experimental::InterceptionHookPoints;
    if (batch->QueryInterceptionHookPoint(Hook::POST_RECV_MESSAGE)) {
      if (auto* const payload = static_cast<grpc::ByteBuffer*>(batch->GetRecvMessage())) {
        if (const Bytes bytes = take_bytes(*payload, kHealthRequestBytesMax)) {
          const grpc::Slice slice(*bytes);
          *payload = grpc::ByteBuffer(&slice, 1);
        }
      }
    }
    batch->Proceed();
  }
};

class HealthInflaters final : public grpc::experimental::ServerInterceptorFactoryInterface {
 public:
  grpc::experimental::Interceptor* CreateServerInterceptor(
      grpc::experimental::ServerRpcInfo* call) override {
    const std::string_view method = call->method() == nullptr ? "" : call->method();
    if (method != "/grpc.health.v1.Health/Check" && method != "/grpc.health.v1.Health/Watch") {
      return nullptr;
    }
    return std::make_unique<HealthInflater>().release();
  }
};

}  // namespace

void receive_payloads(
    grpc::ServerBuilder& builder,
    const Config& config,
    std::unique_ptr<grpc::experimental::ServerInterceptorFactoryInterface> other) {
  builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);
  builder.SetMaxReceiveMessageSize(static_cast<int>(
      std::clamp(request_bytes_max(config), kReceivedBytes, std::size_t{1} << 30)));
  std::vector<std::unique_ptr<grpc::experimental::ServerInterceptorFactoryInterface>> factories;
  factories.push_back(std::make_unique<HealthInflaters>());
  factories.push_back(std::move(other));
  builder.experimental().SetInterceptorCreators(std::move(factories));
}

std::optional<Failed> parse_payload(grpc::ByteBuffer& payload,
                                    const Config& config,
                                    google::protobuf::MessageLite& request) {
  const Bytes bytes = take_bytes(payload, request_bytes_max(config));
  if (!bytes) return bytes.error();
  if (count_entries(*bytes) > kRequestEntriesMax) return too_large(kRequestEntriesMax, "entries");
  if (request.ParseFromString(*bytes)) return std::nullopt;
  return malformed("the request is no " + std::string(request.GetTypeName()) +
                   " of holdfast.proto");
}

grpc::ByteBuffer payload_of(const google::protobuf::MessageLite& response) {
  grpc_slice bytes = ::grpc_slice_malloc(response.ByteSizeLong());
  response.SerializeWithCachedSizesToArray(GRPC_SLICE_START_PTR(bytes));
  const grpc::Slice slice(bytes, grpc::Slice::STEAL_REF);
  return {&slice, 1};
}

}  // namespace holdfast::real::grpc_api
