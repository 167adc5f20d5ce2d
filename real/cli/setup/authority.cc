#include "real/cli/setup/authority.h"

#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "real/wire/tls.h"

namespace holdfast::tools {
namespace {

struct Release {
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }

  void operator()(X509* certificate) const { X509_free(certificate); }

  void operator()(X509_EXTENSION* extension) const { X509_EXTENSION_free(extension); }

  void operator()(BIGNUM* number) const { BN_free(number); }

  void operator()(BIO* memory) const { BIO_free(memory); }

  void operator()(X509_STORE_CTX* check) const { X509_STORE_CTX_free(check); }

  void operator()(STACK_OF(X509) * chain) const { sk_X509_pop_free(chain, X509_free); }
};

template <typename T>
using Owned = std::unique_ptr<T, Release>;

using Extensions = std::vector<std::pair<int, std::string>>;

// Certificates are backdated, so that a machine whose clock is behind accepts them.
constexpr long kBackdatedSeconds = 24L * 3600;

tl::unexpected<std::string> failure() {
  return tl::unexpected("cannot make a certificate: " + real::last_tls_error());
}

bool draw_serial(X509* certificate) {
  const Owned<BIGNUM> serial(BN_new());
  return serial && BN_rand(serial.get(), 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate)) != nullptr;
}

bool set_dates(X509* certificate, int days) {
  return X509_gmtime_adj(X509_getm_notBefore(certificate), -kBackdatedSeconds) != nullptr &&
         X509_time_adj_ex(X509_getm_notAfter(certificate), days, 0, nullptr) != nullptr;
}

bool describe(X509* certificate, EVP_PKEY* key, const std::string& name, int days) {
  return draw_serial(certificate) && X509_set_version(certificate, X509_VERSION_3) == 1 &&
         set_dates(certificate, days) && X509_set_pubkey(certificate, key) == 1 &&
         X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate),
                                    "CN",
                                    MBSTRING_UTF8,
                                    reinterpret_cast<const unsigned char*>(name.c_str()),
                                    -1,
                                    -1,
                                    0) == 1;
}

bool seal(X509* certificate, X509* issuer, EVP_PKEY* issuer_key, Extensions extensions) {
  extensions.emplace_back(NID_subject_key_identifier, "hash");
  extensions.emplace_back(NID_authority_key_identifier, "keyid:always");
  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  for (const auto& [kind, text] : extensions) {
    const Owned<X509_EXTENSION> extension(
        X509V3_EXT_conf_nid(nullptr, &context, kind, text.c_str()));
    if (!extension || X509_add_ext(certificate, extension.get(), -1) != 1) return false;
  }
  return X509_set_issuer_name(certificate, X509_get_subject_name(issuer)) == 1 &&
         X509_sign(certificate, issuer_key, EVP_sha256()) > 0;
}

tl::expected<Credentials, std::string> in_pem(X509* certificate, EVP_PKEY* key) {
  const Owned<BIO> first(BIO_new(BIO_s_mem()));
  const Owned<BIO> second(BIO_new(BIO_s_mem()));
  if (!first || !second || PEM_write_bio_X509(first.get(), certificate) != 1 ||
      PEM_write_bio_PrivateKey(second.get(), key, nullptr, nullptr, 0, nullptr, nullptr) != 1) {
    return failure();
  }
  const auto text = [](BIO* memory) {
    char* bytes = nullptr;
    const long size = BIO_get_mem_data(memory, &bytes);
    return std::string(bytes, static_cast<std::size_t>(size));
  };
  return Credentials{text(first.get()), text(second.get())};
}

Owned<BIO> reader_of(std::string_view text) {
  return Owned<BIO>(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

// A certificate, and its place in a PEM text.
struct PemBlock {
  // The certificate is null if it is missing or damaged.
  Owned<X509> certificate;
  std::size_t at = 0;
  std::size_t size = 0;
};

PemBlock next_certificate(std::string_view text, std::size_t from) {
  const std::size_t at = text.find("-----BEGIN CERTIFICATE-----", from);
  if (at == std::string_view::npos) return {};
  const std::size_t last = text.find('\n', text.find("-----END CERTIFICATE-----", at));
  const std::string_view block =
      text.substr(at, last == std::string_view::npos ? last : last + 1 - at);
  return {Owned<X509>(PEM_read_bio_X509(reader_of(block).get(), nullptr, nullptr, nullptr)),
          at,
          block.size()};
}

Owned<STACK_OF(X509)> certificates_in(std::string_view text) {
  Owned<STACK_OF(X509)> all(sk_X509_new_null());
  for (PemBlock block = next_certificate(text, 0); all && block.certificate;
       block = next_certificate(text, block.at + 1))
    sk_X509_push(all.get(), block.certificate.release());
  return all;
}

// Returns the subjectAltName for `hosts`, which gRPC clients compare with the host that they call.
std::string alternative_names(const std::vector<std::string>& hosts) {
  std::string names;
  for (const std::string& host : hosts) {
    std::array<char, sizeof(in6_addr)> address{};
    const bool is_numeric = ::inet_pton(AF_INET, host.c_str(), address.data()) == 1 ||
                            ::inet_pton(AF_INET6, host.c_str(), address.data()) == 1;
    names += std::string(names.empty() ? "" : ",") + (is_numeric ? "IP:" : "DNS:") + host;
  }
  return names;
}

Owned<EVP_PKEY> key_in(const std::string& text) {
  const auto no_passphrase = [](char*, int, int, void*) { return -1; };
  return Owned<EVP_PKEY>(
      PEM_read_bio_PrivateKey(reader_of(text).get(), nullptr, no_passphrase, nullptr));
}

}  // namespace

bool is_for_host(const std::string& chain, const std::string& host) {
  const PemBlock block = next_certificate(chain, 0);
  X509* const certificate = block.certificate.get();
  return certificate != nullptr &&
         (X509_check_ip_asc(certificate, host.c_str(), 0) == 1 ||
          X509_check_host(certificate, host.data(), host.size(), 0, nullptr) == 1);
}

bool is_authority(const std::string& chain) {
  const PemBlock block = next_certificate(chain, 0);
  return block.certificate &&
         (X509_get_key_usage(block.certificate.get()) & KU_DIGITAL_SIGNATURE) == 0;
}

std::string why_refused(const std::string& chain, const std::string& bundle, Bearer bearer) {
  // This is the level of Debian and Ubuntu, which refuses RSA keys below 2048 bits.
  constexpr int kSecurityLevel = 2;
  const Owned<STACK_OF(X509)> sent = certificates_in(chain);
  const Owned<STACK_OF(X509)> trusted = certificates_in(bundle);
  if (sk_X509_num(sent.get()) < 1) return "it cannot be read";
  for (const int purpose : {X509_PURPOSE_SSL_CLIENT, X509_PURPOSE_SSL_SERVER}) {
    if (purpose == X509_PURPOSE_SSL_SERVER && bearer == Bearer::kClient) break;
    const Owned<X509_STORE_CTX> check(X509_STORE_CTX_new());
    X509* const own = sk_X509_value(sent.get(), 0);
    if (!check || X509_STORE_CTX_init(check.get(), nullptr, own, sent.get()) != 1)
      return real::last_tls_error();
    X509_STORE_CTX_set0_trusted_stack(check.get(), trusted.get());
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_PARTIAL_CHAIN);
    X509_STORE_CTX_set_purpose(check.get(), purpose);
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check.get()), kSecurityLevel);
    if (X509_verify_cert(check.get()) != 1)
      return X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get()));
  }
  return "";
}

struct Authority::Pair {
  std::shared_ptr<EVP_PKEY> key{EVP_EC_gen("P-256"), Release()};
  std::shared_ptr<X509> certificate{X509_new(), Release()};

  bool begin(const std::string& name, int days) const {
    return key && certificate && describe(certificate.get(), key.get(), name, days);
  }
};

tl::expected<Authority, std::string> Authority::create(const std::string& name) {
  auto pair = std::make_shared<Pair>();
  X509* const own = pair->certificate.get();
  const Extensions extensions{{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                              {NID_key_usage, "critical,keyCertSign,cRLSign"}};
  if (!pair->begin(name, kOwnDays) || !seal(own, own, pair->key.get(), extensions))
    return failure();
  return Authority(std::move(pair));
}

tl::expected<Authority, std::string> Authority::load(const Credentials& own) {
  auto pair = std::make_shared<Pair>();
  pair->certificate = next_certificate(own.certificate, 0).certificate;
  pair->key = key_in(own.key);
  if (!pair->certificate) return tl::unexpected<std::string>("holds no certificate");
  if (!pair->key || X509_check_private_key(pair->certificate.get(), pair->key.get()) != 1)
    return tl::unexpected<std::string>("the key beside it is not its key, or has a passphrase");
  return Authority(std::move(pair));
}

int Authority::days_left() const {
  int days = 0;
  int seconds = 0;
  ASN1_TIME_diff(&days, &seconds, nullptr, X509_get0_notAfter(pair_->certificate.get()));
  return days;
}

// The renewed certificate keeps its serial number, because the certificates that this authority has
// signed may refer to it by that number.
tl::expected<Authority, std::string> Authority::renewed() const {
  if (X509_verify(pair_->certificate.get(), pair_->key.get()) != 1)
    return tl::unexpected<std::string>("only the authority that has signed this one can renew it");
  auto pair = std::make_shared<Pair>(*pair_);
  pair->certificate = Owned<X509>(X509_dup(pair_->certificate.get()));
  X509* const own = pair->certificate.get();
  if (own == nullptr || !set_dates(own, kOwnDays) ||
      X509_sign(own, pair->key.get(), EVP_sha256()) <= 0)
    return failure();
  return Authority(std::move(pair));
}

tl::expected<std::string, std::string> Authority::updated_in(std::string bundle) const {
  const auto present = own();
  if (!present) return tl::unexpected(present.error());
  for (PemBlock block = next_certificate(bundle, 0); block.certificate;
       block = next_certificate(bundle, block.at + 1)) {
    if (X509_check_private_key(block.certificate.get(), pair_->key.get()) == 1)
      bundle.replace(block.at, block.size, present->certificate);
  }
  return bundle;
}

tl::expected<std::string, std::string> Authority::renew(std::string chain) const {
  const PemBlock block = next_certificate(chain, 0);
  X509* const certificate = block.certificate.get();
  EVP_PKEY* const key = pair_->key.get();
  if (certificate == nullptr || X509_verify(certificate, key) != 1)
    return tl::unexpected<std::string>(
        "holds no certificate that the folder's authority has signed");
  if (!draw_serial(certificate) || !set_dates(certificate, kSignedDays) ||
      X509_sign(certificate, key, EVP_sha256()) <= 0) {
    return failure();
  }
  const auto renewed = in_pem(certificate, key);
  if (!renewed) return tl::unexpected(renewed.error());
  return chain.replace(block.at, block.size, renewed->certificate);
}

bool Authority::has_signed(const std::string& chain) const {
  const PemBlock block = next_certificate(chain, 0);
  return block.certificate && X509_verify(block.certificate.get(), pair_->key.get()) == 1;
}

bool Authority::has_name_of(const Authority& other) const {
  return X509_subject_name_cmp(pair_->certificate.get(), other.pair_->certificate.get()) == 0;
}

bool Authority::is_in(const std::string& bundle) const {
  return removed_from(bundle) != bundle;
}

std::string Authority::removed_from(std::string bundle) const {
  for (PemBlock block = next_certificate(bundle, 0); block.certificate;) {
    const bool is_own = X509_check_private_key(block.certificate.get(), pair_->key.get()) == 1;
    if (is_own) bundle.erase(block.at, block.size);
    block = next_certificate(bundle, is_own ? block.at : block.at + 1);
  }
  return bundle;
}

tl::expected<std::string, std::string> Authority::adopt(const std::string& chain) const {
  const PemBlock block = next_certificate(chain, 0);
  X509* const certificate = block.certificate.get();
  if (certificate == nullptr) return tl::unexpected<std::string>("holds no certificate");
  // seal() adds these two again.
  for (const int kind : {NID_subject_key_identifier, NID_authority_key_identifier})
    X509_EXTENSION_free(X509_delete_ext(certificate, X509_get_ext_by_NID(certificate, kind, -1)));
  EVP_PKEY* const key = pair_->key.get();
  if (X509_set_version(certificate, X509_VERSION_3) != 1 || !draw_serial(certificate) ||
      !set_dates(certificate, kSignedDays) ||
      !seal(certificate, pair_->certificate.get(), key, {})) {
    return failure();
  }
  return in_pem(certificate, key).map([](const Credentials& made) { return made.certificate; });
}

tl::expected<Credentials, std::string> Authority::own() const {
  return in_pem(pair_->certificate.get(), pair_->key.get());
}

tl::expected<Credentials, std::string> Authority::sign(const std::string& name,
                                                       const std::vector<std::string>& hosts,
                                                       const std::string& key) const {
  Extensions extensions{
      {NID_basic_constraints, "critical,CA:FALSE"},
      {NID_key_usage, "critical,digitalSignature"},
      {NID_ext_key_usage, hosts.empty() ? "clientAuth" : "serverAuth,clientAuth"}};
  if (!hosts.empty()) extensions.emplace_back(NID_subject_alt_name, alternative_names(hosts));
  Pair pair;
  if (!key.empty()) pair.key = key_in(key);
  if (!pair.key) return tl::unexpected<std::string>("holds no key, or one with a passphrase");
  if (!pair.begin(name, kSignedDays) ||
      !seal(pair.certificate.get(), pair_->certificate.get(), pair_->key.get(), extensions)) {
    return failure();
  }
  return in_pem(pair.certificate.get(), pair.key.get());
}

}  // namespace holdfast::tools
