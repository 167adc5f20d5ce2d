#include "real/daemon/certificate_keeper.h"

#include <array>
#include <ctime>
#include <utility>

#include <sys/stat.h>

#include "real/wire/tls_care.h"

namespace holdfast::real {
namespace {

constexpr Duration kLookPeriod = Duration::seconds(1);
// A member avoids being the coordinator from this long before its certificate expires.  That is
// enough to hand the role over, and allows for clients whose clocks are ahead.  A longer time would
// also rule out successors whose certificates last only a little longer.
constexpr std::int64_t kEndingSeconds = 60;

}  // namespace

CertificateKeeper::CertificateKeeper(Loop& loop,
                                     Journal& journal,
                                     Security security,
                                     std::function<void()> looked)
    : loop_(loop),
      journal_(journal),
      security_(std::move(security)),
      looked_(std::move(looked)),
      timer_(loop, [this] { look(); }) {
  if (security_.members != nullptr) timer_.set(loop_.now());
}

void CertificateKeeper::supply(ClientEndpoint& endpoint) {
  if (security_.members == nullptr) return;
  endpoint_ = &endpoint;
  endpoint_->use_certificates(security_.clients);
}

bool CertificateKeeper::reload() {
  if (security_.members == nullptr) {
    journal_.say(Level::kInfo, "certificates_read", {{"tls", "off"}});
    return true;
  }
  const Stamp before = stamp();
  const auto read = security_.members->certificates()->read_again();
  const auto used = read.and_then([this](const CertificatesPtr& certificates) {
    return Tls::use(std::array{security_.members, security_.clients}, certificates);
  });
  if (!used) {
    refused_ = before;
    keep(used.error());
    return false;
  }
  supplied_ = before;
  if (endpoint_ != nullptr) endpoint_->use_certificates(security_.clients);
  const Certificates::Expiry first = (*read)->expiry(std::time(nullptr));
  journal_.say(Level::kInfo,
               "certificates_read",
               {{"tls", "on"}, {"valid_until", date_text(first.at)}, {"file", first.file}});
  say_warnings(**read, journal_);
  return true;
}

void CertificateKeeper::keep(const std::string& why) {
  if (security_.members == nullptr) return;
  journal_.say(Level::kError,
               "certificates_refused",
               {{"why", why},
                {"next", "the old certificates stay in use; fix the file, and send SIGHUP again"}});
}

std::optional<Certificates::Expiry> CertificateKeeper::expiry() const {
  if (security_.members == nullptr) return std::nullopt;
  return security_.members->certificates()->expiry(std::time(nullptr));
}

void CertificateKeeper::look() {
  timer_.set(loop_.now() + kLookPeriod);
  look_at_end();
  if (endpoint_ != nullptr) look_at_files();
  looked_();
}

void CertificateKeeper::look_at_end() {
  const std::int64_t now = std::time(nullptr);
  const CertificatesPtr certificates = security_.members->certificates();
  const bool were_ending =
      std::exchange(are_ending_, certificates->end().at < now + kEndingSeconds);
  if (were_ending || !are_ending_) return;
  journal_.say(
      Level::kError,
      "avoids_coordinating",
      {{"why", certificates->end().text(now) + ", and from then on clients cannot connect"},
       {"next",
        "renew that file, and send SIGHUP; until then another member coordinates, if one "
        "has valid certificates"}});
}

void CertificateKeeper::look_at_files() {
  // The certificate files are read only if they are unchanged since the previous poll, because a
  // renewal in progress may have written only some of them.
  const Stamp now = stamp();
  if (std::exchange(seen_, now) != now || now == supplied_) return;
  const CertificatesPtr in_use = security_.clients->certificates();
  const auto tls = in_use->read_again().and_then([this](const CertificatesPtr& read) {
    return Tls::make(read, Tls::Others::kMembersAndClients, security_.clients->mode());
  });
  if (tls) {
    supplied_ = now;
    endpoint_->use_certificates(*tls);
  } else if (std::exchange(refused_, now) != now) {
    keep(tls.error());
  }
}

CertificateKeeper::Stamp CertificateKeeper::stamp() const {
  const TlsPems pems = security_.members->certificates()->source().pems;
  Stamp all;
  for (const Pem* const pem :
       {&pems.certificate, &pems.key, &pems.authority, &pems.client_authority}) {
    struct stat found {};

    // A missing file leaves `found` zeroed, so its removal or return counts as a change too.
    ::stat(pem->file().c_str(), &found);
    all.insert(all.end(),
               {static_cast<std::int64_t>(found.st_ino),
                found.st_size,
                found.st_ctim.tv_sec,
                found.st_ctim.tv_nsec});
  }
  return all;
}

}  // namespace holdfast::real
