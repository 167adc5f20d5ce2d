#pragma once

// The certificates of the gRPC port, and who a caller is by them.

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
  // The configuration outlives it.
  explicit Credentials(const Config& config) : config_(config) {}

  // As ClientEndpoint::use_certificates().
  void use(TlsPtr checked);

  // Only clients of tls.client_authority are let in.  Requires: the configuration has [tls], and
  // this object outlives the server.
  std::shared_ptr<grpc::ServerCredentials> for_server();

  // May be called on any thread.
  std::shared_ptr<const Peer> peer_of(const grpc::CallbackServerContext& context) const;

 private:
  // gRPC asks when it starts, and before each handshake.
  static grpc_ssl_certificate_config_reload_status fetch(void* self,
                                                         grpc_ssl_server_certificate_config** out);

  const Config& config_;
  // Guards `next_`.
  std::mutex mutex_;
  // What gRPC has not fetched yet.
  CertificatesPtr next_;
};

}  // namespace holdfast::real
