#pragma once

// Supplies the TLS certificates of the gRPC port, and identifies clients by their certificates.

#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>

#include <grpc/grpc_security.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/support/server_interceptor.h>

#include "protocol/link/peer.h"

#include "real/config/config.h"

namespace holdfast::real {

class Credentials {
 public:
  // `config` must outlive this object.
  explicit Credentials(const Config& config) : config_(config) {}

  // Makes new connections use the already validated certificates of `checked`; see
  // ClientEndpoint::use_certificates().
  void use(TlsPtr checked);

  // Returns server credentials that accept only clients whose certificate is signed by the
  // certificate authority in the setting tls.client_authority.  Requires: the configuration has
  // [tls], and this object outlives the server.
  std::shared_ptr<grpc::ServerCredentials> for_server();

  // Returns the identity of the client that made a call.  May be called on any thread.
  std::shared_ptr<const Peer> peer_of(const grpc::ServerContextBase& context) const;

  // gRPC answers health checks without the member.  The result of this function refuses those
  // whose certificate is revoked.  This object must outlive the server.
  std::unique_ptr<grpc::experimental::ServerInterceptorFactoryInterface> health_guard() const;

  bool is_revoked(const grpc::ServerContextBase& context) const;

 private:
  // The callback through which gRPC fetches the certificates, at its start and before each
  // handshake.
  static grpc_ssl_certificate_config_reload_status fetch(void* self,
                                                         grpc_ssl_server_certificate_config** out);

  std::string key_in(const std::string& pem) const;

  const Config& config_;
  // Guards the following fields.
  mutable std::mutex mutex_;
  TlsPtr revocations_;
  // The keys of recent certificates by their PEM texts, because parsing takes longer than a call.
  mutable std::unordered_map<std::string, std::string> keys_;
  // New certificates that gRPC has not fetched yet, or null.
  CertificatesPtr next_;
};

}  // namespace holdfast::real
