#pragma once

// The certificates of a running member: renews them at SIGHUP, follows their files for the gRPC
// port, and notices that they are about to expire.  No port gets certificates that were not
// checked.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "protocol/link/journal.h"
#include "protocol/link/loop.h"

#include "real/member/member.h"
#include "real/service/client_endpoint.h"
#include "real/wire/certificates.h"

namespace holdfast::real {

class CertificateKeeper {
 public:
  // `loop` and `journal` outlive it.  It calls `looked` every second, outside steps of the node.
  CertificateKeeper(Loop& loop, Journal& journal, Security security, std::function<void()> looked);

  // `endpoint` gets the present certificates, and renewed ones also without SIGHUP.  It must live
  // for as long as the loop runs.
  void supply(ClientEndpoint& endpoint);

  // Reads the files again for all ports, and logs the result.  False: the old ones stay.
  bool reload(Certificates::WithRoles roles);

  // Logs that the old ones stay.
  void keep(const std::string& why);

  // None: the member has no TLS.
  std::optional<Certificates::Expiry> expiry() const;

  // Within a minute clients cannot connect any more, or already cannot.
  bool are_ending() const { return are_ending_; }

 private:
  // Changes when one of the files does.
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
  // Of the files at the last look, of those that the endpoint has, and of those last refused.
  Stamp seen_;
  Stamp supplied_;
  Stamp refused_;
  bool are_ending_ = false;
  Timer timer_;
};

}  // namespace holdfast::real
