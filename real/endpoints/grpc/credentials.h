#pragma once

// Supplies the TLS certificates of the gRPC port, and identifies clients by their certificates.

#include <memory>
#include <mutex>

#include <grpc/grpc_security.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/security/server_credentials.h>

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
  std::shared_ptr<const Peer> peer_of(const grpc::CallbackServerContext& context) const;

 private:
  // The callback through which gRPC fetches the certificates, at its start and before each
  // handshake.
  static grpc_ssl_certificate_config_reload_status fetch(void* self,
                                                         grpc_ssl_server_certificate_config** out);

  const Config& config_;
  // Guards `next_`.
  std::mutex mutex_;
  // New certificates that gRPC has not fetched yet, or null.
  CertificatesPtr next_;
};

}  // namespace holdfast::real
