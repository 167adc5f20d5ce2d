#include "real/service/grpc/credentials.h"

#include <utility>

#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_credentials_options.h>

namespace holdfast::real {
namespace {

// How soon changed certificates are noticed, in seconds.
constexpr unsigned kCertificatesAge = 10;

}  // namespace

std::shared_ptr<grpc::ServerCredentials> Credentials::for_server() const {
  namespace experimental = grpc::experimental;
  experimental::TlsServerCredentialsOptions options(
      std::make_shared<experimental::FileWatcherCertificateProvider>(config_.tls->files.key,
                                                                     config_.tls->files.certificate,
                                                                     config_.tls->client_authority,
                                                                     kCertificatesAge));
  options.watch_root_certs();
  options.watch_identity_key_cert_pairs();
  options.set_cert_request_type(GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
  return experimental::TlsServerCredentials(options);
}

// Members do not call by gRPC.
std::shared_ptr<const Peer> Credentials::peer_of(const grpc::CallbackServerContext& context) const {
  Peer peer;
  if (const auto known = config_.tls ? context.auth_context() : nullptr) {
    const auto names = known->FindPropertyValues(GRPC_X509_CN_PROPERTY_NAME);
    if (!names.empty()) peer.name.assign(names.front().data(), names.front().size());
  }
  return std::make_shared<const Peer>(std::move(peer));
}

}  // namespace holdfast::real
