#pragma once

// Supplies the TLS certificates of the gRPC port, and identifies clients by their certificates.

#include <cstdint>
#include <limits>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>

#include <grpc/grpc_security.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/support/server_interceptor.h>

#include "protocol/client/messages.h"
#include "protocol/link/peer.h"

#include "real/config/config.h"

namespace holdfast::real {

// The client that made a call.
struct GrpcCaller {
  std::shared_ptr<const Peer> peer;
  // When its certificate expires, in Unix seconds.
  std::int64_t expires = std::numeric_limits<std::int64_t>::max();

  // Returns an error once the certificate has expired.  gRPC checks the date only in a full
  // handshake, which a connection that stays open or resumes a session never repeats.
  std::optional<protocol_client::Failed> refusal_if_expired() const;
};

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

  // May be called on any thread.
  GrpcCaller caller_of(const grpc::ServerContextBase& context) const;

  // gRPC answers health checks itself, so they bypass the member's checks of the caller.  This
  // function returns an interceptor that refuses a health check if the caller's certificate has
  // expired or is revoked.  This object must outlive the server.
  std::unique_ptr<grpc::experimental::ServerInterceptorFactoryInterface> health_guard() const;

  // Returns why the caller's certificate is no longer accepted, or an empty string.
  std::string why_shut_out(const grpc::ServerContextBase& context) const;

 private:
  struct Parsed {
    std::string key;
    std::int64_t expires = 0;
  };

  // The callback through which gRPC fetches the certificates, at its start and before each
  // handshake.
  static grpc_ssl_certificate_config_reload_status fetch(void* self,
                                                         grpc_ssl_server_certificate_config** out);

  Parsed parse(const std::string& pem) const;

  const Config& config_;
  // Guards the following fields.
  mutable std::mutex mutex_;
  TlsPtr revocations_;
  // Recent certificates by their PEM texts, because parsing takes longer than a call.
  mutable std::unordered_map<std::string, Parsed> parsed_;
  // New certificates that gRPC has not fetched yet, or null.
  CertificatesPtr next_;
};

}  // namespace holdfast::real
