#include "real/endpoints/grpc/credentials.h"

#include <ctime>
#include <string>
#include <string_view>
#include <utility>

#include <grpc/grpc.h>
#include <grpcpp/version_info.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "protocol/env/check.h"

#include "real/wire/certificates.h"
#include "real/wire/tls_care.h"

namespace holdfast::real {
namespace {

// Wraps server credentials of gRPC's C API, which can fetch new certificates while the server runs.
// The C++ API takes certificates either only once, or from files that holdfast has not validated.
class FetchedCredentials final : public grpc::ServerCredentials {
 public:
#if GRPC_CPP_VERSION_MINOR >= 64
  explicit FetchedCredentials(grpc_server_credentials* owned) : ServerCredentials(owned) {}
#else
  explicit FetchedCredentials(grpc_server_credentials* owned)
      : credentials_(owned, ::grpc_server_credentials_release) {}

  void SetAuthMetadataProcessor(const std::shared_ptr<grpc::AuthMetadataProcessor>&) override {
    HOLDFAST_UNREACHABLE("clients are known by their certificates alone");
  }

 private:
  int AddPortToServer(const std::string& address, grpc_server* server) override {
    return ::grpc_server_add_http2_port(server, address.c_str(), credentials_.get());
  }

  std::unique_ptr<grpc_server_credentials, void (*)(grpc_server_credentials*)> credentials_;
#endif
};

template <typename Write>
std::string pem_of(Write write) {
  const std::unique_ptr<BIO, int (*)(BIO*)> out(::BIO_new(::BIO_s_mem()), ::BIO_free);
  HOLDFAST_CHECK(out != nullptr);
  write(out.get());
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(out.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

// Writes the authority's certificate as PEM, marked as trusted for clients.  Without that mark gRPC
// would accept only a root authority, and not an intermediate one.
void write_as_trusted(BIO* out, const X509* authority) {
  const std::unique_ptr<X509, void (*)(X509*)> copy(::X509_dup(authority), ::X509_free);
  HOLDFAST_CHECK(copy != nullptr &&
                 ::X509_add1_trust_object(copy.get(), ::OBJ_nid2obj(NID_client_auth)) == 1 &&
                 ::PEM_write_bio_X509_AUX(out, copy.get()) == 1);
}

grpc_ssl_server_certificate_config* config_of(const Certificates& certificates) {
  const std::string authorities = pem_of([&](BIO* out) {
    for (const auto& authority : certificates.client_authorities())
      write_as_trusted(out, authority.get());
  });
  const std::string chain = pem_of([&](BIO* out) {
    for (const auto& certificate : certificates.own())
      HOLDFAST_CHECK(::PEM_write_bio_X509(out, certificate.get()) == 1);
  });
  const std::string key = pem_of([&](BIO* out) {
    HOLDFAST_CHECK(::PEM_write_bio_PrivateKey(
                       out, certificates.key(), nullptr, nullptr, 0, nullptr, nullptr) == 1);
  });
  const grpc_ssl_pem_key_cert_pair own{key.c_str(), chain.c_str()};
  return ::grpc_ssl_server_certificate_config_create(authorities.c_str(), &own, 1);
}

// Turns a name such as ipv6:%5B::1%5D:4000 into an address.
std::string address_in(std::string name) {
  name.erase(0, name.find(':') + 1);
  if (name.starts_with("%5B")) name.replace(0, 3, "[");
  if (const std::size_t at = name.find("%5D"); at != std::string::npos) name.replace(at, 3, "]");
  return name;
}

class HealthGuard final : public grpc::experimental::Interceptor {
 public:
  HealthGuard(const Credentials& credentials, grpc::ServerContextBase& context)
      : credentials_(credentials),
        context_(context) {}

  void Intercept(grpc::experimental::InterceptorBatchMethods* batch) override {
    using Point = grpc::experimental::InterceptionHookPoints;
    const bool sends_message = batch->QueryInterceptionHookPoint(Point::PRE_SEND_MESSAGE);
    const bool sends_status = batch->QueryInterceptionHookPoint(Point::PRE_SEND_STATUS);
    const std::string why =
        sends_message || sends_status ? credentials_.why_shut_out(context_) : "";
    if (!why.empty()) {
      // Cancelling the call does not stop gRPC from sending the answer that is in this batch, so
      // the answer is replaced with an empty message.
      const grpc::Slice nothing;
      if (auto* const message = sends_message ? batch->GetSerializedSendMessage() : nullptr)
        *message = grpc::ByteBuffer(&nothing, 1);
      if (sends_status) {
        batch->ModifySendStatus({grpc::StatusCode::PERMISSION_DENIED, why});
      } else {
        context_.TryCancel();
      }
    }
    batch->Proceed();
  }

 private:
  const Credentials& credentials_;
  grpc::ServerContextBase& context_;
};

class HealthGuards final : public grpc::experimental::ServerInterceptorFactoryInterface {
 public:
  explicit HealthGuards(const Credentials& credentials) : credentials_(credentials) {}

  grpc::experimental::Interceptor* CreateServerInterceptor(
      grpc::experimental::ServerRpcInfo* call) override {
    if (call->method() == nullptr || !std::string_view(call->method()).starts_with("/grpc.health."))
      return nullptr;
    return std::make_unique<HealthGuard>(credentials_, *call->server_context()).release();
  }

 private:
  const Credentials& credentials_;
};

}  // namespace

std::optional<protocol_client::Failed> GrpcCaller::refusal_if_expired() const {
  if (std::time(nullptr) <= expires) return std::nullopt;
  return protocol_client::Failed{
      .kind = protocol_client::ErrorKind::kNotAllowed,
      .text = "nothing was done: the client's certificate has expired, on " + date_text(expires) +
              "; connect with a renewed one"};
}

void Credentials::use(TlsPtr checked) {
  const TlsPtr taken = std::move(checked);
  const std::lock_guard lock(mutex_);
  next_ = taken->certificates();
  if (revocations_ == nullptr) revocations_ = taken;
}

std::shared_ptr<grpc::ServerCredentials> Credentials::for_server() {
  // gRPC does not start without certificates, so they are read from the files here.  Before the
  // first connection, use() replaces them with certificates that the member has validated.
  const std::lock_guard lock(mutex_);
  next_ = Certificates::read({config_.tls->pems.current().value_or(config_.tls->pems)})
              .value_or(nullptr);
  return std::make_shared<FetchedCredentials>(::grpc_ssl_server_credentials_create_with_options(
      ::grpc_ssl_server_credentials_create_options_using_config_fetcher(
          GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY, fetch, this)));
}

grpc_ssl_certificate_config_reload_status Credentials::fetch(
    void* self, grpc_ssl_server_certificate_config** out) {
  Credentials& credentials = *static_cast<Credentials*>(self);
  const std::lock_guard lock(credentials.mutex_);
  const CertificatesPtr next = std::exchange(credentials.next_, nullptr);
  if (next == nullptr) return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
  *out = config_of(*next);
  return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
}

Credentials::Parsed Credentials::parse(const std::string& pem) const {
  constexpr std::size_t kParsedMax = 2048;
  const std::lock_guard lock(mutex_);
  if (const auto known = parsed_.find(pem); known != parsed_.end()) return known->second;
  if (parsed_.size() == kParsedMax) parsed_.clear();
  const std::unique_ptr<BIO, int (*)(BIO*)> in(
      ::BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), ::BIO_free);
  const std::unique_ptr<X509, void (*)(X509*)> certificate(
      in ? ::PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr) : nullptr, ::X509_free);
  // A certificate that cannot be read counts as expired.
  if (certificate == nullptr) return {};
  return parsed_[pem] = {key_fingerprint_of(certificate.get()),
                         seconds_of(::X509_get0_notAfter(certificate.get())).value_or(0)};
}

// Members do not call each other over gRPC, so every caller is a client.
GrpcCaller Credentials::caller_of(const grpc::ServerContextBase& context) const {
  GrpcCaller caller;
  Peer peer{.address = address_in(context.peer())};
  if (const auto known = config_.tls ? context.auth_context() : nullptr) {
    const auto names = known->FindPropertyValues(GRPC_X509_CN_PROPERTY_NAME);
    if (!names.empty()) peer.name.assign(names.front().data(), names.front().size());
    const auto texts = known->FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME);
    if (!texts.empty()) {
      Parsed certificate = parse({texts.front().data(), texts.front().size()});
      peer.key = std::move(certificate.key);
      caller.expires = certificate.expires;
    }
  }
  caller.peer = std::make_shared<const Peer>(std::move(peer));
  return caller;
}

std::string Credentials::why_shut_out(const grpc::ServerContextBase& context) const {
  const GrpcCaller caller = caller_of(context);
  if (const auto refusal = caller.refusal_if_expired()) return refusal->text;
  const std::lock_guard lock(mutex_);
  const bool is_revoked = revocations_ != nullptr && revocations_->is_revoked_key(caller.peer->key);
  return is_revoked ? "the client's certificate is revoked" : "";
}

std::unique_ptr<grpc::experimental::ServerInterceptorFactoryInterface> Credentials::health_guard()
    const {
  return std::make_unique<HealthGuards>(*this);
}

}  // namespace holdfast::real
