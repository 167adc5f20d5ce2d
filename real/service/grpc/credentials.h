#pragma once

// The certificates of the gRPC port, and who a caller is by them.

#include <memory>
#include <utility>

#include <grpcpp/grpcpp.h>
#include <grpcpp/security/server_credentials.h>

#include "protocol/link/peer.h"

#include "real/config/config.h"

namespace holdfast::real {

class Credentials {
 public:
  // The configuration outlives it.
  explicit Credentials(const Config& config) : config_(config) {}

  // As ClientDoor::use_certificates().
  void use(TlsPtr checked) { checked_ = std::move(checked); }

  // Requires: the configuration has [tls].
  std::shared_ptr<grpc::ServerCredentials> for_server() const;

  // May be called on any thread.
  std::shared_ptr<const Peer> peer_of(const grpc::CallbackServerContext& context) const;

 private:
  const Config& config_;
  TlsPtr checked_;
};

}  // namespace holdfast::real
