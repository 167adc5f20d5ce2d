#include "real/wire/tls.h"

#include <cstdint>
#include <ctime>
#include <utility>
#include <vector>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include "protocol/env/check.h"

#include "real/wire/certificates.h"
#include "real/wire/tls_care.h"

namespace holdfast::real {
namespace {

using Bearer = Certificates::Bearer;

// This says why the last handshake on this thread rejected a certificate.  OpenSSL's error queue
// only says that it did.
thread_local std::string rejection;

// Returns the index of the ex_data slot in which an SSL points to the Tls that has created it.
int creator_slot() {
  static const int slot = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return slot;
}

bool has_revoked_key(X509_STORE_CTX* check) {
  const auto* const session = static_cast<const SSL*>(
      ::X509_STORE_CTX_get_ex_data(check, ::SSL_get_ex_data_X509_STORE_CTX_idx()));
  return static_cast<const Tls*>(::SSL_get_ex_data(session, creator_slot()))
      ->is_revoked_key(key_fingerprint_of(::X509_STORE_CTX_get0_cert(check)));
}

// OpenSSL calls this for each certificate of a chain, last for the peer's own.
int note_rejection(int accepted, X509_STORE_CTX* check) {
  if (accepted != 0 && ::X509_STORE_CTX_get_error_depth(check) == 0 && has_revoked_key(check)) {
    ::X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REVOKED);
    accepted = 0;
  }
  if (accepted == 0) rejection = why_rejected(check);
  return accepted;
}

// Returns true for the alerts with which the peer rejects our certificate.
bool is_about_our_certificate(int reason) {
  return reason == SSL_R_TLSV1_ALERT_UNKNOWN_CA || reason == SSL_R_SSLV3_ALERT_BAD_CERTIFICATE ||
         reason == SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED ||
         reason == SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED ||
         reason == SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE ||
         reason == SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN;
}

// Returns the index of the ex_data slot in which an SSL_CTX keeps its Certificates.
int certificates_slot() {
  static const int slot = SSL_CTX_get_ex_new_index(
      0, nullptr, nullptr, nullptr, [](void*, void* kept, CRYPTO_EX_DATA*, int, long, void*) {
        const std::unique_ptr<CertificatesPtr> owned(static_cast<CertificatesPtr*>(kept));
      });
  return slot;
}

const CertificatesPtr& certificates_of(const SSL_CTX* context) {
  return *static_cast<CertificatesPtr*>(::SSL_CTX_get_ex_data(context, certificates_slot()));
}

std::vector<X509*> list_of(const STACK_OF(X509) * stack) {
  std::vector<X509*> all;
  for (int i = 0; i < sk_X509_num(stack); ++i)
    all.push_back(sk_X509_value(stack, i));
  return all;
}

Bearer bearer_of(const Certificates& certificates, const SSL* session) {
  const auto chain = list_of(::SSL_get0_verified_chain(session));
  if (chain.empty()) return Bearer::kUnknown;
  return certificates.bearer_of(chain, list_of(::SSL_get_peer_cert_chain(session)));
}

bool has_roles(const Certificates& certificates) {
  return certificates.source().roles == Certificates::WithRoles::kYes;
}

// Accepts only members' certificates.  OpenSSL's check is not enough, because the members'
// authority may be a root above the clients' authority too.
int verify_member(X509_STORE_CTX* check, void* context) {
  if (::X509_verify_cert(check) != 1) return 0;
  const Bearer bearer = certificates_of(static_cast<SSL_CTX*>(context))
                            ->bearer_of(list_of(::X509_STORE_CTX_get0_chain(check)),
                                        list_of(::X509_STORE_CTX_get0_untrusted(check)));
  if (bearer == Bearer::kMember) return 1;
  ::X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REJECTED);
  rejection = "tls.client_authority signed it, so it is a client's and not a member's";
  return 0;
}

void trust(SSL_CTX* context, const Certificates::List& authorities) {
  for (const auto& authority : authorities)
    HOLDFAST_CHECK(::X509_STORE_add_cert(::SSL_CTX_get_cert_store(context), authority.get()) == 1);
}

tl::expected<std::shared_ptr<SSL_CTX>, std::string> context_of(const CertificatesPtr& certificates,
                                                               Tls::Others others) {
  ::ERR_clear_error();
  const std::shared_ptr<SSL_CTX> context(::SSL_CTX_new(::TLS_method()), ::SSL_CTX_free);
  HOLDFAST_CHECK(context != nullptr);
  HOLDFAST_CHECK(::SSL_CTX_set_ex_data(context.get(),
                                       certificates_slot(),
                                       std::make_unique<CertificatesPtr>(certificates).release()) ==
                 1);
  ::SSL_CTX_set_min_proto_version(context.get(), TLS1_3_VERSION);
  // Session tickets are off, so that no unrequested data arrives after the handshake.
  ::SSL_CTX_set_num_tickets(context.get(), 0);
  ::SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  ::SSL_CTX_set_mode(context.get(),
                     SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  // The flag lets a trusted authority be an intermediate one, and not only a root.
  ::X509_VERIFY_PARAM_set_flags(::SSL_CTX_get0_param(context.get()), X509_V_FLAG_PARTIAL_CHAIN);
  ::SSL_CTX_set_verify(
      context.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, note_rejection);
  if (others == Tls::Others::kMembersAndClients) {
    trust(context.get(), certificates->client_authorities());
  } else if (has_roles(*certificates)) {
    ::SSL_CTX_set_cert_verify_callback(context.get(), verify_member, context.get());
  }
  trust(context.get(), certificates->member_authorities());
  const Certificates::List& own = certificates->own();
  bool is_taken = ::SSL_CTX_use_certificate(context.get(), own.front().get()) == 1 &&
                  ::SSL_CTX_use_PrivateKey(context.get(), certificates->key()) == 1;
  for (std::size_t i = 1; is_taken && i < own.size(); ++i)
    is_taken = SSL_CTX_add1_chain_cert(context.get(), own[i].get()) == 1;
  if (is_taken) return context;
  return tl::unexpected(certificates->source().pems.certificate.name() +
                        ": cannot be used as a certificate: " + last_tls_error());
}

}  // namespace

TlsPems TlsPems::of(const TlsFiles& files) {
  return {Pem::at(files.certificate), Pem::at(files.key), Pem::at(files.authority)};
}

tl::expected<TlsPems, std::string> TlsPems::current() const {
  if (!read_configuration) return *this;
  auto now = read_configuration();
  if (now || certificate.is_inside() || key.is_inside() || authority.is_inside() ||
      client_authority.is_inside())
    return now;
  return *this;
}

tl::expected<TlsPtr, std::string> Tls::make(const CertificatesPtr& certificates,
                                            Others others,
                                            TlsMode mode) {
  auto context = context_of(certificates, others);
  if (!context) return tl::unexpected(std::move(context.error()));
  TlsPtr tls(new Tls(others, mode));
  tls->context_ = std::move(*context);
  return tls;
}

tl::expected<TlsPtr, std::string> Tls::load(const TlsFiles& files) {
  return load_pems(TlsPems::of(files));
}

tl::expected<TlsPtr, std::string> Tls::load_pems(TlsPems pems) {
  const auto certificates = Certificates::read({std::move(pems)});
  if (!certificates) return tl::unexpected(certificates.error());
  return make(*certificates, Others::kMembers, TlsMode::kRequire);
}

tl::expected<TlsPtr, std::string> Tls::load(const TlsFiles& files,
                                            TlsMode mode,
                                            const std::string& members_authority) {
  Certificates::Source source{TlsPems::of(files)};
  source.pems.client_authority = source.pems.authority;
  if (!members_authority.empty()) source.pems.authority = Pem::at(members_authority);
  const auto certificates = Certificates::read(std::move(source));
  if (!certificates) return tl::unexpected(certificates.error());
  return make(*certificates,
              members_authority.empty() ? Others::kMembers : Others::kMembersAndClients,
              mode);
}

tl::expected<void, std::string> Tls::reload(std::span<const TlsPtr> all) {
  std::vector<CertificatesPtr> renewed;
  for (const TlsPtr& tls : all) {
    const CertificatesPtr old = tls->certificates();
    auto certificates = old->read_again();
    if (!certificates) return tl::unexpected(std::move(certificates.error()));
    renewed.push_back(std::move(*certificates));
  }
  return replace(all, renewed);
}

tl::expected<void, std::string> Tls::use(std::span<const TlsPtr> all,
                                         const CertificatesPtr& certificates) {
  return replace(all, std::vector(all.size(), certificates));
}

tl::expected<void, std::string> Tls::replace(std::span<const TlsPtr> all,
                                             std::span<const CertificatesPtr> certificates) {
  std::vector<std::shared_ptr<SSL_CTX>> contexts;
  for (std::size_t i = 0; i < all.size(); ++i) {
    auto context = context_of(certificates[i], all[i]->others_);
    if (!context) return tl::unexpected(std::move(context.error()));
    contexts.push_back(std::move(*context));
  }
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::lock_guard lock(all[i]->mutex_);
    all[i]->context_ = std::move(contexts[i]);
    ++all[i]->changes_;
  }
  return {};
}

CertificatesPtr Tls::certificates() const {
  const std::lock_guard lock(mutex_);
  return certificates_of(context_.get());
}

std::optional<std::int64_t> Tls::expires() const {
  return seconds_of(::X509_get0_notAfter(certificates()->own().front().get()));
}

Peer Tls::peer_of(ssl_st* session) {
  const X509* const certificate = ::SSL_get0_peer_certificate(session);
  if (certificate == nullptr) return {};
  const Bearer bearer = bearer_of(*certificates_of(::SSL_get_SSL_CTX(session)), session);
  return {.name = common_name_of(certificate),
          .is_member = bearer == Bearer::kMember,
          .key = key_fingerprint_of(certificate)};
}

void Tls::set_revoked(std::set<std::string> keys) {
  const std::lock_guard lock(mutex_);
  if (keys == revoked_) return;
  revoked_ = std::move(keys);
  ++changes_;
}

bool Tls::is_revoked_key(const std::string& key) const {
  const std::lock_guard lock(mutex_);
  return revoked_.contains(key);
}

// Returns true if the current certificates turn the session's peer from a member into a client, or
// the reverse.  A peer whose certificate authority was removed stays connected, so that authorities
// can be replaced in steps.
bool Tls::is_outdated(ssl_st* session) const {
  const CertificatesPtr now = certificates();
  if (!has_roles(*now)) return false;
  const Bearer bearer = bearer_of(*now, session);
  if (others_ == Others::kMembers) return bearer == Bearer::kClient;
  return bearer != Bearer::kUnknown && (bearer == Bearer::kMember) != peer_of(session).is_member;
}

bool Tls::knows_members_only() const {
  return others_ == Others::kMembersAndClients && certificates()->members_vouch_for_clients();
}

ssl_st* Tls::new_session(Side side) const {
  const std::lock_guard lock(mutex_);
  SSL* const session = ::SSL_new(context_.get());
  HOLDFAST_CHECK(session != nullptr);
  HOLDFAST_CHECK(::SSL_set_ex_data(session, creator_slot(), const_cast<Tls*>(this)) == 1);
  if (side == Side::kCaller) {
    ::SSL_set_connect_state(session);
  } else {
    ::SSL_set_accept_state(session);
  }
  return session;
}

std::string last_tls_error() {
  unsigned long code = ::ERR_peek_last_error();
#ifdef SSL_R_RECORD_LAYER_FAILURE
  // OpenSSL 3.2 and later add this error after the one that names the cause.
  if (::ERR_GET_REASON(code) == SSL_R_RECORD_LAYER_FAILURE) code = ::ERR_peek_error();
#endif
  ::ERR_clear_error();
  if (code == 0) return "unknown error";
  const char* const reason = ::ERR_reason_error_string(code);
  std::string text = reason != nullptr ? reason : "error " + std::to_string(code);
  if (::ERR_GET_LIB(code) != ERR_LIB_SSL) return text;
  if (::ERR_GET_REASON(code) == SSL_R_CERTIFICATE_VERIFY_FAILED) {
    text += " for the certificate of the other side: " + rejection;
  } else if (is_about_our_certificate(::ERR_GET_REASON(code))) {
    text += ": the other side refuses the certificate of this side";
  }
  return text;
}

std::string why_members_refuse(const Tls& tls) {
  return tls.certificates()->why_untrusted();
}

void renew_key_if_due(ssl_st* session, std::uint64_t records_per_key) {
  // OpenSSL's app_data pointer of the session is used as an integer here.  It counts the TLS
  // records that were encrypted with the current key, so that the key is renewed in time.
  auto records = reinterpret_cast<std::uintptr_t>(SSL_get_app_data(session));
  if (records >= records_per_key) {
    // OpenSSL refuses the update while an earlier write is unfinished.  The next call then retries.
    if (::SSL_key_update(session, SSL_KEY_UPDATE_NOT_REQUESTED) == 1) records = 0;
    ::ERR_clear_error();
  }
  SSL_set_app_data(session, reinterpret_cast<void*>(records + 1));
}

std::optional<std::int64_t> seconds_of(const ASN1_TIME* time) {
  constexpr std::int64_t kDay = 86'400;
  const std::unique_ptr<ASN1_TIME, void (*)(ASN1_TIME*)> epoch(::ASN1_TIME_set(nullptr, 0),
                                                               ::ASN1_TIME_free);
  int days = 0;
  int seconds = 0;
  if (::ASN1_TIME_diff(&days, &seconds, epoch.get(), time) != 1) return std::nullopt;
  return days * kDay + seconds;
}

std::string why_rejected(X509_STORE_CTX* check) {
  const int code = ::X509_STORE_CTX_get_error(check);
  std::string why = ::X509_verify_cert_error_string(code);
  const X509* const certificate = ::X509_STORE_CTX_get_current_cert(check);
  const auto add_date = [&why](const char* what, const ASN1_TIME* time) {
    if (const auto seconds = seconds_of(time)) why.append(what).append(date_text(*seconds));
  };
  if (code == X509_V_ERR_CERT_HAS_EXPIRED) {
    add_date(", on ", ::X509_get0_notAfter(certificate));
  } else if (code == X509_V_ERR_CERT_NOT_YET_VALID) {
    add_date(", not before ", ::X509_get0_notBefore(certificate));
  } else if (code == X509_V_ERR_INVALID_PURPOSE) {
    why += ": members need both serverAuth and clientAuth, clients need clientAuth";
  }
  return why;
}

std::string date_text(std::int64_t seconds) {
  const std::time_t time = seconds;
  std::tm date{};
  char text[32];
  ::gmtime_r(&time, &date);
  return {text, std::strftime(text, sizeof(text), "%Y-%m-%d", &date)};
}

}  // namespace holdfast::real
