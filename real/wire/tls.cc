#include "real/wire/tls.h"

#include <cerrno>
#include <cstdint>
#include <ctime>
#include <utility>
#include <vector>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include "protocol/env/check.h"

#include "real/wire/system_text.h"
#include "real/wire/tls_care.h"

namespace holdfast::real {
namespace {

// Why the last handshake on this thread did not accept a certificate.  OpenSSL's error queue only
// says that it did not.
thread_local std::string rejection;

std::optional<std::int64_t> seconds_of(const ASN1_TIME* time) {
  constexpr std::int64_t kDay = 86'400;
  const std::unique_ptr<ASN1_TIME, void (*)(ASN1_TIME*)> epoch(::ASN1_TIME_set(nullptr, 0),
                                                               ::ASN1_TIME_free);
  int days = 0;
  int seconds = 0;
  if (::ASN1_TIME_diff(&days, &seconds, epoch.get(), time) != 1) return std::nullopt;
  return days * kDay + seconds;
}

std::string reason_of(X509_STORE_CTX* check) {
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

int note_rejection(int accepted, X509_STORE_CTX* check) {
  if (accepted == 0) rejection = reason_of(check);
  return accepted;
}

// An alert by which the other side says that it does not accept our certificate.
bool is_about_our_certificate(int reason) {
  return reason == SSL_R_TLSV1_ALERT_UNKNOWN_CA || reason == SSL_R_SSLV3_ALERT_BAD_CERTIFICATE ||
         reason == SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED ||
         reason == SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE ||
         reason == SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN;
}

tl::unexpected<std::string> refuse(const std::string& file, const std::string& what) {
  const std::string why = last_tls_error();
  // Of a file that cannot be opened OpenSSL says "system lib".
  const bool is_readable = ::access(file.c_str(), R_OK) == 0;
  return tl::unexpected(file + ": " + what + ": " + (is_readable ? why : system_text(errno)));
}

// Where a context keeps a store with the members' authority alone.
int members_slot() {
  static const int slot = SSL_CTX_get_ex_new_index(
      0, nullptr, nullptr, nullptr, [](void*, void* store, CRYPTO_EX_DATA*, int, long, void*) {
        ::X509_STORE_free(static_cast<X509_STORE*>(store));
      });
  return slot;
}

bool trust_members(SSL_CTX* context, const std::string& authority) {
  X509_STORE* const store = ::X509_STORE_new();
  HOLDFAST_CHECK(store != nullptr && ::SSL_CTX_set_ex_data(context, members_slot(), store) == 1);
  return ::X509_STORE_load_file(store, authority.c_str()) == 1 &&
         ::SSL_CTX_load_verify_file(context, authority.c_str()) == 1;
}

// Whatever the date is.
bool is_of_members(SSL_CTX* context, X509* certificate, STACK_OF(X509) * chain) {
  auto* const store = static_cast<X509_STORE*>(::SSL_CTX_get_ex_data(context, members_slot()));
  if (store == nullptr) return false;
  const std::unique_ptr<X509_STORE_CTX, void (*)(X509_STORE_CTX*)> check(::X509_STORE_CTX_new(),
                                                                         ::X509_STORE_CTX_free);
  HOLDFAST_CHECK(check != nullptr &&
                 ::X509_STORE_CTX_init(check.get(), store, certificate, chain) == 1);
  ::X509_VERIFY_PARAM_set_flags(::X509_STORE_CTX_get0_param(check.get()),
                                X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_NO_CHECK_TIME);
  const bool trusted = ::X509_verify_cert(check.get()) == 1;
  ::ERR_clear_error();
  return trusted;
}

std::string common_name_of(const X509* certificate) {
  const X509_NAME* const subject = ::X509_get_subject_name(certificate);
  const int at = ::X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (at < 0) return "";
  unsigned char* bytes = nullptr;
  const int size =
      ::ASN1_STRING_to_UTF8(&bytes, ::X509_NAME_ENTRY_get_data(::X509_NAME_get_entry(subject, at)));
  if (size < 0) return "";
  std::string name(bytes, bytes + size);
  OPENSSL_free(bytes);
  return name;
}

tl::expected<std::shared_ptr<SSL_CTX>, std::string> read(const TlsFiles& files,
                                                         const std::string& members_authority) {
  ::ERR_clear_error();
  const std::shared_ptr<SSL_CTX> context(::SSL_CTX_new(::TLS_method()), ::SSL_CTX_free);
  HOLDFAST_CHECK(context != nullptr);
  ::SSL_CTX_set_min_proto_version(context.get(), TLS1_3_VERSION);
  // Nothing comes later than the handshake that nobody asked for.
  ::SSL_CTX_set_num_tickets(context.get(), 0);
  ::SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  ::SSL_CTX_set_mode(context.get(),
                     SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  // An authority need not be a root.
  ::X509_VERIFY_PARAM_set_flags(::SSL_CTX_get0_param(context.get()), X509_V_FLAG_PARTIAL_CHAIN);
  ::SSL_CTX_set_verify(
      context.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, note_rejection);
  if (::SSL_CTX_load_verify_file(context.get(), files.authority.c_str()) != 1) {
    return refuse(files.authority, "cannot be read as the certificates (PEM) of an authority");
  }
  if (!members_authority.empty() && !trust_members(context.get(), members_authority)) {
    return refuse(members_authority, "cannot be read as the certificates (PEM) of an authority");
  }
  if (::SSL_CTX_use_certificate_chain_file(context.get(), files.certificate.c_str()) != 1) {
    return refuse(files.certificate, "cannot be read as a certificate (PEM)");
  }
  if (::SSL_CTX_use_PrivateKey_file(context.get(), files.key.c_str(), SSL_FILETYPE_PEM) != 1) {
    return refuse(files.key, "cannot be read as the key (PEM) of " + files.certificate);
  }
  if (::SSL_CTX_check_private_key(context.get()) != 1) {
    return refuse(files.key, "is not the key of " + files.certificate);
  }
  return context;
}

// Why its authority does not vouch for its own certificate, whatever the date is; empty: it does.
std::string distrust_of(SSL_CTX* context, int purpose) {
  STACK_OF(X509)* chain = nullptr;
  ::SSL_CTX_get0_chain_certs(context, &chain);
  const std::unique_ptr<X509_STORE_CTX, void (*)(X509_STORE_CTX*)> check(::X509_STORE_CTX_new(),
                                                                         ::X509_STORE_CTX_free);
  HOLDFAST_CHECK(check != nullptr);
  X509* const own = ::SSL_CTX_get0_certificate(context);
  HOLDFAST_CHECK(
      ::X509_STORE_CTX_init(check.get(), ::SSL_CTX_get_cert_store(context), own, chain) == 1);
  ::X509_VERIFY_PARAM_set_flags(::X509_STORE_CTX_get0_param(check.get()),
                                X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_NO_CHECK_TIME);
  ::X509_STORE_CTX_set_purpose(check.get(), purpose);
  const bool trusted = ::X509_verify_cert(check.get()) == 1;
  ::ERR_clear_error();
  return trusted ? "" : reason_of(check.get());
}

// Members call and are called.
std::string distrust_of(SSL_CTX* context) {
  const std::string why = distrust_of(context, X509_PURPOSE_SSL_SERVER);
  return why.empty() ? distrust_of(context, X509_PURPOSE_SSL_CLIENT) : why;
}

}  // namespace

std::string Tls::why_distrusted(SSL_CTX* now) const {
  if (!distrust_of(context_.get()).empty()) return "";
  const std::string why = distrust_of(now);
  if (why.empty()) return "";
  return files_.certificate + ": the authority in " + files_.authority +
         " did not sign this certificate for a member (" + why +
         "), so others would refuse this member";
}

tl::expected<std::shared_ptr<Tls>, std::string> Tls::load(const TlsFiles& files) {
  return load(files, TlsMode::kRequire, "");
}

tl::expected<std::shared_ptr<Tls>, std::string> Tls::load(const TlsFiles& files,
                                                          TlsMode mode,
                                                          const std::string& members_authority) {
  auto context = read(files, members_authority);
  if (!context) return tl::unexpected(std::move(context.error()));
  std::shared_ptr<Tls> tls(new Tls(files));
  tls->mode_ = mode;
  tls->members_authority_ = members_authority;
  tls->context_ = std::move(*context);
  return tls;
}

tl::expected<void, std::string> Tls::reload(std::span<const std::shared_ptr<Tls>> all) {
  std::vector<std::shared_ptr<SSL_CTX>> contexts;
  for (const auto& tls : all) {
    auto context = read(tls->files_, tls->members_authority_);
    if (!context) return tl::unexpected(std::move(context.error()));
    if (auto why = tls->why_distrusted(context->get()); !why.empty()) {
      return tl::unexpected(std::move(why));
    }
    contexts.push_back(std::move(*context));
  }
  for (std::size_t i = 0; i < all.size(); ++i)
    all[i]->context_ = std::move(contexts[i]);
  return {};
}

std::optional<std::int64_t> Tls::expires() const {
  const X509* const certificate = ::SSL_CTX_get0_certificate(context_.get());
  HOLDFAST_CHECK(certificate != nullptr);
  return seconds_of(::X509_get0_notAfter(certificate));
}

Peer Tls::peer_of(ssl_st* session) {
  X509* const certificate = ::SSL_get0_peer_certificate(session);
  if (certificate == nullptr) return {};
  return {.name = common_name_of(certificate),
          .is_member = is_of_members(
              ::SSL_get_SSL_CTX(session), certificate, ::SSL_get_peer_cert_chain(session))};
}

bool Tls::knows_members_only() const {
  const STACK_OF(X509_OBJECT)* const trusted =
      ::X509_STORE_get0_objects(::SSL_CTX_get_cert_store(context_.get()));
  for (int i = 0; i < sk_X509_OBJECT_num(trusted); ++i) {
    X509* const authority = ::X509_OBJECT_get0_X509(sk_X509_OBJECT_value(trusted, i));
    if (authority != nullptr && !is_of_members(context_.get(), authority, nullptr)) return false;
  }
  return true;
}

ssl_st* Tls::new_session(Side side) const {
  SSL* const session = ::SSL_new(context_.get());
  HOLDFAST_CHECK(session != nullptr);
  if (side == Side::kCaller) {
    ::SSL_set_connect_state(session);
  } else {
    ::SSL_set_accept_state(session);
  }
  return session;
}

std::string last_tls_error() {
  const unsigned long code = ::ERR_peek_last_error();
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
  const std::unique_ptr<SSL, void (*)(SSL*)> session(tls.new_session(Tls::Side::kCalled),
                                                     ::SSL_free);
  return distrust_of(::SSL_get_SSL_CTX(session.get()));
}

void renew_key_if_due(ssl_st* session, std::uint64_t records_per_key) {
  // The session's slot for its owner holds the count itself.
  auto records = reinterpret_cast<std::uintptr_t>(SSL_get_app_data(session));
  if (records >= records_per_key) {
    // Refused while an earlier write is unfinished: then the next call tries again.
    if (::SSL_key_update(session, SSL_KEY_UPDATE_NOT_REQUESTED) == 1) records = 0;
    ::ERR_clear_error();
  }
  SSL_set_app_data(session, reinterpret_cast<void*>(records + 1));
}

std::string date_text(std::int64_t seconds) {
  const std::time_t time = seconds;
  std::tm date{};
  char text[32];
  ::gmtime_r(&time, &date);
  return {text, std::strftime(text, sizeof(text), "%Y-%m-%d", &date)};
}

}  // namespace holdfast::real
