// A closed-loop load of gRPC calls: puts on etcd, or appends on holdfast.  It corresponds to
// `holdfast bench` on holdfast's own protocol.  It uses HTTP/2 (nghttp2) directly, and encodes the
// few fields of a request by hand, so that the client costs little.
//
//   grpc-load etcd|holdfast|stream|packed HOST PORT OUTSTANDING CONNECTIONS BYTES SECONDS
//             WARM-UP-SECONDS [AUTHORITY CERTIFICATE KEY]
//
// `etcd` and `holdfast` make one call for each entry.  `stream` and `packed` have one AppendStream
// on each connection, with one entry in a message and with up to 64.
//
// With the three files it uses TLS.  It prints one JSON object with the field names of
// `holdfast bench`.

#include <algorithm>
#include <array>
#include <cstring>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <nghttp2/nghttp2.h>
#include <openssl/ssl.h>
#include <poll.h>

#include "real/ports/tls_session.h"
#include "real/wire/tls.h"

#include "tools/bench/peers/load.h"
#include "tools/bench/peers/socket.h"

namespace {

using holdfast::peers::Counted;
using holdfast::peers::fail;
using holdfast::peers::Load;
using holdfast::peers::now_ns;
using holdfast::peers::progress_all;
using holdfast::peers::Socket;
using holdfast::real::Tls;
using holdfast::real::TlsPtr;
using holdfast::real::TlsSession;

enum class Api : std::uint8_t { kEtcd, kHoldfast, kStream, kPacked };

// The names on the command line, in the order of `Api`.
constexpr std::array<std::string_view, 4> kApiNames{"etcd", "holdfast", "stream", "packed"};
constexpr std::size_t kPackedEntries = 64;
// A gRPC message begins with the flag for compression, and four bytes for its length.
constexpr std::size_t kPrefixBytes = 5;

void put_varint(std::string& out, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7)
    out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

// Removes a varint from the front of `bytes`, and returns it.
std::uint64_t take_varint(std::string_view& bytes) {
  std::uint64_t value = 0;
  for (int shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const auto byte = static_cast<std::uint8_t>(bytes.front());
    bytes.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return value;
  }
  fail("a response has a malformed number");
}

// Calls `use` with the content of each field of a Protocol Buffers message that has the number
// `wanted` and a length.  The responses of holdfast have only such fields and varints.
template <typename Use>
void for_each_field(std::string_view message, std::uint64_t wanted, const Use& use) {
  while (!message.empty()) {
    const std::uint64_t tag = take_varint(message);
    const std::uint64_t value = take_varint(message);
    if (tag % 8 == 0) continue;
    if (tag % 8 != 2 || value > message.size()) fail("a response has a malformed field");
    if (tag / 8 == wanted) use(message.substr(0, value));
    message.remove_prefix(value);
  }
}

// Returns a field of a Protocol Buffers message that has a length.
std::string field_of(std::uint64_t number, std::string_view content) {
  std::string field;
  put_varint(field, number * 8 + 2);
  put_varint(field, content.size());
  return field.append(content);
}

// Returns `body` as a gRPC message without compression.
std::string message_of(std::string_view body) {
  const auto size = htonl(static_cast<std::uint32_t>(body.size()));
  std::string message(kPrefixBytes, '\0');
  std::memcpy(message.data() + 1, &size, sizeof(size));
  return message.append(body);
}

// Returns etcd's PutRequest{key = 1, value = 2} or holdfast's AppendRequest{entry = 1}.
std::string request_of(Api api, std::string_view key, std::size_t bytes) {
  const std::string entry(bytes, 'x');
  return api == Api::kEtcd ? field_of(1, key) + field_of(2, entry) : field_of(1, entry);
}

// The messages of one AppendStream.  Each response is followed by a request with as many entries.
class StreamLoad {
 public:
  StreamLoad(const Load& load, Counted& counted)
      : counted_(counted),
        entry_(field_of(1, request_of(Api::kStream, "", load.bytes))) {}

  // Queues an AppendStreamRequest{entries = 1}.
  void put(std::size_t entries) {
    std::string body;
    for (std::size_t i = 0; i < entries; ++i)
      body += entry_;
    outgoing_ += message_of(body);
    began_.push_back(now_ns());
  }

  // Moves up to `size` queued bytes to `into`, and returns their number.
  std::size_t read(std::uint8_t* into, std::size_t size) {
    const std::size_t part = std::min(size, outgoing_.size() - read_);
    std::memcpy(into, outgoing_.data() + read_, part);
    read_ += part;
    if (read_ > outgoing_.size() / 2) outgoing_.erase(0, std::exchange(read_, 0));
    return part;
  }

  // Takes the next bytes of the responses, which may end within a message.
  void take(std::string_view bytes) {
    std::string_view rest = incoming_.append(bytes);
    while (rest.size() >= kPrefixBytes) {
      std::uint32_t size = 0;
      std::memcpy(&size, rest.data() + 1, sizeof(size));
      size = ntohl(size);
      if (rest.size() < kPrefixBytes + size) break;
      count(rest.substr(kPrefixBytes, size));
      rest.remove_prefix(kPrefixBytes + size);
    }
    incoming_.erase(0, incoming_.size() - rest.size());
  }

 private:
  // `response` is an AppendStreamResponse{results = 1} of AppendResult{failure = 2}.
  void count(std::string_view response) {
    if (began_.empty()) fail("a response has no request");
    std::size_t entries = 0;
    for_each_field(response, 1, [&](std::string_view result) {
      bool ok = true;
      for_each_field(result, 2, [&](std::string_view) { ok = false; });
      counted_.ended(began_.front(), ok);
      ++entries;
    });
    began_.pop_front();
    put(entries);
  }

  Counted& counted_;
  const std::string entry_;
  std::string outgoing_;
  std::size_t read_ = 0;
  std::string incoming_;
  // Responses come in the order of the requests.
  std::deque<std::int64_t> began_;
};

// Returns a client's TLS session that announces HTTP/2 through ALPN.
ssl_st* new_session(const Tls& tls) {
  SSL* const session = tls.new_session(Tls::Side::kCaller);
  constexpr std::array<unsigned char, 3> kProtocols{2, 'h', '2'};
  if (::SSL_set_alpn_protos(session, kProtocols.data(), kProtocols.size()) != 0) fail("ALPN");
  return session;
}

// One connection, which carries its share of the load.
class Line {
 public:
  // `tls` is null for plain text.
  Line(const Load& load, Api api, const TlsPtr& tls, std::size_t number, Counted& counted)
      : load_(load),
        api_(api),
        number_(number),
        counted_(counted),
        socket_(load.host, load.port) {
    if (tls != nullptr) tls_.emplace(new_session(*tls));
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_send_callback(callbacks, on_send);
    nghttp2_session_callbacks_set_on_header_callback(
        callbacks,
        [](nghttp2_session*,
           const nghttp2_frame* frame,
           const std::uint8_t* name,
           std::size_t name_size,
           const std::uint8_t* value,
           std::size_t value_size,
           std::uint8_t,
           void* self) -> int {
          if (std::string_view(reinterpret_cast<const char*>(name), name_size) != "grpc-status")
            return 0;
          auto& calls = static_cast<Line*>(self)->calls_;
          const auto call = calls.find(frame->hd.stream_id);
          if (call != calls.end()) call->second->ok = value_size == 1 && *value == '0';
          return 0;
        });
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        callbacks,
        [](nghttp2_session* session,
           std::uint8_t,
           std::int32_t stream,
           const std::uint8_t* data,
           std::size_t size,
           void* self) -> int {
          if (const auto& messages = static_cast<Line*>(self)->stream_) {
            messages->take({reinterpret_cast<const char*>(data), size});
            // A response queues a request, and nghttp2 does not ask an idle stream for data.
            nghttp2_session_resume_data(session, stream);
          }
          return 0;
        });
    nghttp2_session_client_new(&session_, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
    // The window is large, so that flow control never delays the many small answers.
    nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, 1 << 28);
  }

  ~Line() { nghttp2_session_del(session_); }

  Line(const Line&) = delete;
  Line& operator=(const Line&) = delete;

  void start() {
    if (api_ == Api::kStream || api_ == Api::kPacked) {
      start_stream(api_ == Api::kPacked ? kPackedEntries : 1);
      return;
    }
    for (std::size_t i = 0; i < load_.share(number_); ++i)
      put();
  }

  // With TLS, the connection is ready only after the handshake.
  bool connected() const { return !tls_ || tls_->established(); }

  pollfd handle() const { return socket_.handle(nghttp2_session_want_write(session_) != 0); }

  void progress() {
    if (tls_ && !tls_->established()) open({});
    socket_.receive([this](std::string_view bytes) { tls_ ? open(bytes) : take(bytes); });
    if (const int wrong = nghttp2_session_send(session_); wrong != 0) fail(nghttp2_strerror(wrong));
    if (tls_) seal();
    socket_.flush();
  }

 private:
  struct Call {
    std::int64_t began_ns = 0;
    std::string message;
    std::size_t read = 0;
    bool ok = false;
  };

  void open(std::string_view bytes) {
    std::string said(bytes.size() + TlsSession::kRecordBytes, '\0');
    const auto opened = tls_->open(bytes, said);
    if (!opened) fail("TLS: " + opened.error());
    take(*opened);
  }

  // Encrypts the waiting requests in `unsealed_` and passes the TLS output to the socket.  The
  // requests keep waiting until the handshake is complete.
  void seal() {
    if (tls_->established() && !unsealed_.empty()) {
      if (const auto done = tls_->seal(unsealed_); !done) fail("TLS: " + done.error());
      unsealed_.clear();
    }
    socket_.put(tls_->take_outgoing());
  }

  void take(std::string_view bytes) {
    const auto taken = nghttp2_session_mem_recv(
        session_, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
    if (taken < 0) fail(nghttp2_strerror(static_cast<int>(taken)));
  }

  // Begins a call whose request comes from `data`, and returns the id of its HTTP/2 stream.
  std::int32_t submit(std::string_view path, const nghttp2_data_provider& data) {
    const auto header = [](std::string_view name, std::string_view value) {
      return nghttp2_nv{reinterpret_cast<std::uint8_t*>(const_cast<char*>(name.data())),
                        reinterpret_cast<std::uint8_t*>(const_cast<char*>(value.data())),
                        name.size(),
                        value.size(),
                        NGHTTP2_NV_FLAG_NONE};
    };
    const std::array headers{header(":method", "POST"),
                             header(":scheme", "http"),
                             header(":path", path),
                             header(":authority", "etcd"),
                             header("content-type", "application/grpc"),
                             header("te", "trailers")};
    const std::int32_t stream =
        nghttp2_submit_request(session_, nullptr, headers.data(), headers.size(), &data, nullptr);
    if (stream < 0) fail(nghttp2_strerror(stream));
    return stream;
  }

  void start_stream(std::size_t per_message) {
    stream_ = std::make_unique<StreamLoad>(load_, counted_);
    const std::size_t share = load_.share(number_);
    for (std::size_t entries = 0; entries < share; entries += per_message)
      stream_->put(std::min(per_message, share - entries));
    const auto read = [](nghttp2_session*,
                         std::int32_t,
                         std::uint8_t* into,
                         std::size_t size,
                         std::uint32_t*,
                         nghttp2_data_source* source,
                         void*) -> ssize_t {
      const std::size_t part = static_cast<StreamLoad*>(source->ptr)->read(into, size);
      return part == 0 ? ssize_t{NGHTTP2_ERR_DEFERRED} : static_cast<ssize_t>(part);
    };
    submit("/holdfast.v1.Log/AppendStream",
           {.source = {.ptr = stream_.get()}, .read_callback = read});
  }

  void put() {
    auto call = std::make_unique<Call>();
    call->began_ns = now_ns();
    call->message = message_of(request_of(
        api_, "k" + std::to_string(number_) + "-" + std::to_string(++keys_), load_.bytes));
    nghttp2_data_provider data{.source = {.ptr = call.get()},
                               .read_callback = [](nghttp2_session*,
                                                   std::int32_t,
                                                   std::uint8_t* into,
                                                   std::size_t size,
                                                   std::uint32_t* flags,
                                                   nghttp2_data_source* source,
                                                   void*) -> ssize_t {
                                 auto& one = *static_cast<Call*>(source->ptr);
                                 const std::size_t part =
                                     std::min(size, one.message.size() - one.read);
                                 std::memcpy(into, one.message.data() + one.read, part);
                                 one.read += part;
                                 if (one.read == one.message.size())
                                   *flags |= NGHTTP2_DATA_FLAG_EOF;
                                 return static_cast<ssize_t>(part);
                               }};
    const std::int32_t stream =
        submit(api_ == Api::kEtcd ? "/etcdserverpb.KV/Put" : "/holdfast.v1.Log/Append", data);
    calls_.emplace(stream, std::move(call));
  }

  void finish(std::int32_t stream) {
    if (stream_) fail("the server ended the stream");
    const auto call = calls_.find(stream);
    counted_.ended(call->second->began_ns, call->second->ok);
    calls_.erase(call);
    if (now_ns() < load_.to_ns) put();
  }

  static ssize_t on_send(
      nghttp2_session*, const std::uint8_t* data, std::size_t size, int, void* self) {
    Line& line = *static_cast<Line*>(self);
    const std::string_view bytes(reinterpret_cast<const char*>(data), size);
    if (line.tls_) {
      line.unsealed_ += bytes;
    } else {
      line.socket_.put(bytes);
    }
    return static_cast<ssize_t>(size);
  }

  static int on_close(nghttp2_session*, std::int32_t stream, std::uint32_t, void* self) {
    static_cast<Line*>(self)->finish(stream);
    return 0;
  }

  const Load& load_;
  const Api api_;
  const std::size_t number_;
  Counted& counted_;
  Socket socket_;
  std::optional<TlsSession> tls_;
  std::string unsealed_;
  nghttp2_session* session_ = nullptr;
  std::unordered_map<std::int32_t, std::unique_ptr<Call>> calls_;
  // Null if each entry has a call of its own.
  std::unique_ptr<StreamLoad> stream_;
  std::uint64_t keys_ = 0;
};

}  // namespace

int main(int argc, char** argv) {
  constexpr int kPlain = Load::kArgumentCount + 2;
  constexpr int kWithTls = kPlain + 3;
  const std::string_view name = argc == kPlain || argc == kWithTls ? argv[1] : "";
  const auto* const named = std::ranges::find(kApiNames, name);
  if (named == kApiNames.end()) {
    fail(std::string("usage: etcd|holdfast|stream|packed ") + Load::kArguments +
         " [AUTHORITY CERTIFICATE KEY]");
  }
  TlsPtr tls;
  if (argc == kWithTls) {
    auto loaded = Tls::load(
        {.certificate = argv[kPlain + 1], .key = argv[kPlain + 2], .authority = argv[kPlain]});
    if (!loaded) fail(loaded.error());
    tls = std::move(*loaded);
  }
  const auto api = static_cast<Api>(named - kApiNames.begin());
  Load load = Load::of(argv + 2);
  Counted counted(load);
  std::vector<std::unique_ptr<Line>> lines;
  for (std::size_t i = 0; i < load.connections; ++i) {
    lines.push_back(std::make_unique<Line>(load, api, tls, i, counted));
    lines.back()->start();
    lines.back()->progress();
  }
  while (!std::ranges::all_of(lines, [](const auto& line) { return line->connected(); }))
    progress_all(lines);
  load.begin();
  return counted.run([&] { progress_all(lines); });
}
