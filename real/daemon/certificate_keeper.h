#pragma once

// Manages the certificates of a running member: it reloads them on SIGHUP, watches their files so
// that the gRPC port gets renewed ones, and detects when they are about to expire.  Certificates
// are always validated before any port uses them.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "protocol/link/journal.h"
#include "protocol/link/loop.h"

#include "real/endpoints/client_endpoint.h"
#include "real/member/member.h"
#include "real/wire/certificates.h"

namespace holdfast::real {

class CertificateKeeper {
 public:
  // `loop` and `journal` must outlive this object.  If the member uses TLS, `looked` is called
  // after each check of the certificates.  The check runs once a second, and never inside an event
  // handler of the member's protocol code.
  CertificateKeeper(Loop& loop, Journal& journal, Security security, std::function<void()> looked);

  // Gives `endpoint` the current certificates, and renewed ones whenever their files change, even
  // without SIGHUP.  `endpoint` must exist as long as the loop runs.
  void supply(ClientEndpoint& endpoint);

  // Reads the files again for all ports, and logs the result.  Returns false if the new
  // certificates are rejected, in which case the old ones stay in use.
  bool reload();

  // Logs that the old certificates stay in use, with the reason `why`.
  void keep(const std::string& why);

  // Returns the next date on which a certificate expires, or nullopt if the member does not use
  // TLS.
  std::optional<Certificates::Expiry> expiry() const;

  // Returns true if the certificates have expired or will expire within a minute, after which
  // clients cannot connect.
  bool are_ending() const { return are_ending_; }

 private:
  // The inodes, sizes and change times of the certificate files.  A Stamp differs whenever one of
  // the files has changed.
  using Stamp = std::vector<std::int64_t>;

  void look();
  void look_at_end();
  void look_at_files();
  Stamp stamp() const;

  Loop& loop_;
  Journal& journal_;
  const Security security_;
  const std::function<void()> looked_;
  ClientEndpoint* endpoint_ = nullptr;
  // The stamps of the files as last checked, as last given to the endpoint, and as last rejected.
  Stamp seen_;
  Stamp supplied_;
  Stamp refused_;
  bool are_ending_ = false;
  Timer timer_;
};

}  // namespace holdfast::real
