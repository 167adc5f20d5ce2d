#include "real/wire/certificates.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/x509.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

#include "real/wire/tls_care.h"

namespace holdfast::real {
namespace {

using List = Certificates::List;
using Chain = Certificates::Chain;
using Expiry = Certificates::Expiry;

constexpr std::int64_t kRenewalSeconds = std::int64_t{30} * 86'400;
// A certificate may become valid this far in the future, because the signer's clock may be ahead.
constexpr std::int64_t kEarlySeconds = 60;
constexpr int kAnyPurpose = 0;

// Reads `pem` and returns the result of `parse`, which must return null for invalid text.
template <typename Parse>
auto read_pem(const Pem& pem, const std::string& what, Parse parse)
    -> tl::expected<decltype(parse(nullptr)), std::string> {
  const auto refuse = [&](const std::string& why) {
    return tl::unexpected(pem.name() + ": cannot be read as " + what + ": " + why);
  };
  const auto text = pem.read();
  if (!text) return refuse(text.error());
  ::ERR_clear_error();
  const std::unique_ptr<BIO, int (*)(BIO*)> in(
      ::BIO_new_mem_buf(text->data(), static_cast<int>(text->size())), ::BIO_free);
  HOLDFAST_CHECK(in != nullptr);
  auto parsed = parse(in.get());
  if (!parsed) return refuse(last_tls_error());
  return parsed;
}

std::optional<List> parse_certificates(BIO* in) {
  List all;
  while (X509* const next = ::PEM_read_bio_X509_AUX(in, nullptr, nullptr, nullptr))
    all.emplace_back(next, ::X509_free);
  const bool is_end = ::ERR_GET_REASON(::ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  if (all.empty() || !is_end) return std::nullopt;
  ::ERR_clear_error();
  return all;
}

std::vector<X509*> pointers_to(const List& list) {
  std::vector<X509*> all;
  for (const auto& each : list)
    all.push_back(each.get());
  return all;
}

bool have_same_key(const X509* one, const X509* other) {
  const EVP_PKEY* const first = ::X509_get0_pubkey(one);
  const EVP_PKEY* const second = ::X509_get0_pubkey(other);
  const bool same = first != nullptr && second != nullptr && ::EVP_PKEY_eq(first, second) == 1;
  ::ERR_clear_error();
  return same;
}

// Returns the chain from `leaf` to an authority in `store`, or why there is none.  The chain may
// pass through `helpers`.  Validity dates are ignored.
tl::expected<List, std::string> chain_to(X509_STORE* store,
                                         X509* leaf,
                                         Chain helpers,
                                         int purpose = kAnyPurpose) {
  const std::unique_ptr<STACK_OF(X509), void (*)(STACK_OF(X509)*)> untrusted(
      sk_X509_new_null(), [](STACK_OF(X509) * stack) { sk_X509_free(stack); });
  for (X509* const helper : helpers)
    HOLDFAST_CHECK(sk_X509_push(untrusted.get(), helper) > 0);
  const std::unique_ptr<X509_STORE_CTX, void (*)(X509_STORE_CTX*)> check(::X509_STORE_CTX_new(),
                                                                         ::X509_STORE_CTX_free);
  HOLDFAST_CHECK(check != nullptr &&
                 ::X509_STORE_CTX_init(check.get(), store, leaf, untrusted.get()) == 1);
  ::X509_VERIFY_PARAM_set_flags(::X509_STORE_CTX_get0_param(check.get()),
                                X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_NO_CHECK_TIME);
  if (purpose != kAnyPurpose) ::X509_STORE_CTX_set_purpose(check.get(), purpose);
  const bool trusted = ::X509_verify_cert(check.get()) == 1;
  ::ERR_clear_error();
  if (!trusted) return tl::unexpected(why_rejected(check.get()));
  List chain;
  const STACK_OF(X509)* const found = ::X509_STORE_CTX_get0_chain(check.get());
  for (int i = 0; i < sk_X509_num(found); ++i) {
    ::X509_up_ref(sk_X509_value(found, i));
    chain.emplace_back(sk_X509_value(found, i), ::X509_free);
  }
  return chain;
}

// Returns the index of the first certificate in `chain` that has the key of one of `authorities`,
// or SIZE_MAX if there is none.
std::size_t distance_to(const List& authorities, const List& chain) {
  for (std::size_t at = 0; at < chain.size(); ++at) {
    for (const auto& authority : authorities)
      if (have_same_key(authority.get(), chain[at].get())) return at;
  }
  return SIZE_MAX;
}

// Returns the latest expiry of the certificates in `list` with the subject and key of `wanted`.
std::optional<Expiry> last_date_of(const X509* wanted, const List& list, const std::string& file) {
  std::optional<Expiry> last;
  for (const auto& each : list) {
    if (::X509_subject_name_cmp(each.get(), wanted) != 0 || !have_same_key(each.get(), wanted))
      continue;
    const std::int64_t at = seconds_of(::X509_get0_notAfter(each.get())).value_or(0);
    if (!last || at > last->at) last = Expiry{at, file, common_name_of(wanted)};
  }
  return last;
}

// Certificates that have the same subject and the same key are equivalent.
struct BySubjectAndKey {
  bool operator()(const X509* one, const X509* other) const {
    if (const int order = ::X509_subject_name_cmp(one, other); order != 0) return order < 0;
    return ::ASN1_STRING_cmp(::X509_get0_pubkey_bitstr(one), ::X509_get0_pubkey_bitstr(other)) < 0;
  }
};

}  // namespace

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

std::string key_fingerprint_of(const X509* certificate) {
  unsigned char* encoded = nullptr;
  const int size = ::i2d_X509_PUBKEY(::X509_get_X509_PUBKEY(certificate), &encoded);
  HOLDFAST_CHECK(size > 0);
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  ::SHA256(encoded, static_cast<std::size_t>(size), digest.data());
  OPENSSL_free(encoded);
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (const unsigned char byte : digest)
    text.append({kDigits[byte >> 4], kDigits[byte & 15]});
  return text;
}

std::optional<Peer> peer_in(std::string_view pem) {
  const std::unique_ptr<BIO, int (*)(BIO*)> in(
      ::BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), ::BIO_free);
  const std::unique_ptr<X509, void (*)(X509*)> certificate(
      in ? ::PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr) : nullptr, ::X509_free);
  ::ERR_clear_error();
  if (!certificate) return std::nullopt;
  return Peer{.name = common_name_of(certificate.get()),
              .key = key_fingerprint_of(certificate.get())};
}

namespace {

// The result does not depend on the order of the certificates, or on repetitions.
std::uint64_t hash_of_certificates(const Certificates::List& certificates) {
  std::set<std::string> digests;
  for (const auto& certificate : certificates) {
    std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
    HOLDFAST_CHECK(::X509_digest(certificate.get(), ::EVP_sha256(), digest.data(), nullptr) == 1);
    digests.emplace(digest.begin(), digest.end());
  }
  std::uint64_t hash = 0;
  for (const std::string& digest : digests)
    hash = mix(hash, hash_bytes(digest));
  return hash;
}

}  // namespace

std::uint64_t Certificates::hash_of_own() const {
  return hash_of_certificates({own_.front()});
}

std::uint64_t Certificates::hash_of_authorities() const {
  return mix(hash_of_certificates(members_.all), hash_of_certificates(clients_.all));
}

std::string Certificates::Expiry::text(std::int64_t now) const {
  return file + (at < now ? ": expired on " : ": expires on ") + date_text(at) +
         (name.empty() ? "" : " (the certificate of \"" + name + "\")");
}

auto Certificates::Authorities::read(const Pem& pem) -> tl::expected<Authorities, std::string> {
  auto list = read_pem(pem, "the certificates (PEM) of an authority", parse_certificates);
  if (!list) return tl::unexpected(std::move(list.error()));
  Authorities found{.all = std::move(**list), .store = {::X509_STORE_new(), ::X509_STORE_free}};
  std::map<const X509*, std::size_t, BySubjectAndKey> places;
  for (const auto& each : found.all) {
    HOLDFAST_CHECK(::X509_STORE_add_cert(found.store.get(), each.get()) == 1);
    const std::int64_t at = seconds_of(::X509_get0_notAfter(each.get())).value_or(0);
    const auto [place, is_new] = places.try_emplace(each.get(), found.dates.size());
    if (is_new) found.dates.push_back({at, pem.name(), common_name_of(each.get())});
    Expiry& last = found.dates[place->second];
    last.at = std::max(last.at, at);
  }
  return found;
}

tl::expected<void, std::string> Certificates::read_files() {
  const TlsPems& pems = source_.pems;
  auto members = Authorities::read(pems.authority);
  if (!members) return tl::unexpected(std::move(members.error()));
  auto clients =
      pems.client_authority == pems.authority ? members : Authorities::read(pems.client_authority);
  if (!clients) return tl::unexpected(std::move(clients.error()));
  auto own = read_pem(pems.certificate, "a certificate (PEM)", parse_certificates);
  if (!own) return tl::unexpected(std::move(own.error()));
  auto key = read_pem(pems.key, "the key (PEM) of " + pems.certificate.name(), [](BIO* in) {
    return std::shared_ptr<EVP_PKEY>(::PEM_read_bio_PrivateKey(in, nullptr, nullptr, nullptr),
                                     ::EVP_PKEY_free);
  });
  if (!key) return tl::unexpected(std::move(key.error()));
  if (::X509_check_private_key((*own)->front().get(), key->get()) != 1) {
    return tl::unexpected(pems.key.name() + ": is not the key of " + pems.certificate.name() +
                          ": " + last_tls_error());
  }
  members_ = std::move(*members);
  clients_ = std::move(*clients);
  own_ = std::move(**own);
  key_ = std::move(*key);
  end_ = find_end();
  return {};
}

tl::expected<CertificatesPtr, std::string> Certificates::read(Source source) {
  if (!source.pems.client_authority.is_set()) source.pems.client_authority = source.pems.authority;
  const std::shared_ptr<Certificates> made(new Certificates(std::move(source)));
  if (auto done = made->read_files(); !done) return tl::unexpected(std::move(done.error()));
  if (made->source_.roles == WithRoles::kNo) return made;
  if (auto why = made->why_unfit_for_roles(); !why.empty()) return tl::unexpected(std::move(why));
  return made;
}

tl::expected<CertificatesPtr, std::string> Certificates::read_again() const {
  const auto pems = source_.pems.current();
  if (!pems) return tl::unexpected(pems.error());
  auto made = read({*pems, source_.roles});
  if (!made) return made;
  if (const std::string why = (*made)->why_untrusted(); !why.empty() && why_untrusted().empty()) {
    return tl::unexpected(pems->certificate.name() + ": the authority in " +
                          pems->authority.name() + " did not sign this certificate for a member (" +
                          why + "), so others would refuse this member");
  }
  const std::int64_t now = std::time(nullptr);
  if (auto why = (*made)->why_dates_invalid(now); !why.empty() && why_dates_invalid(now).empty())
    return tl::unexpected(std::move(why));
  return made;
}

std::string Certificates::why_unfit_for_roles() const {
  if (source_.pems.client_authority == source_.pems.authority) {
    return source_.pems.authority.name() +
           ": would sign both members and clients, so each client could act as a member; name an "
           "authority of the clients' own in tls.client_authority (docs/operate/access.md)";
  }
  if (members_vouch_for_clients()) {
    return source_.pems.client_authority.name() + ": the members' authority in " +
           source_.pems.authority.name() +
           " vouches for all clients, so each could act as a member; name an authority of the "
           "clients' own in tls.client_authority, and tls.authority without it or its root";
  }
  if (bearer_of(pointers_to(own_), pointers_to(own_)) != Bearer::kClient) return "";
  return source_.pems.client_authority.name() + ": has the authority that signed " +
         source_.pems.certificate.name() +
         ", so this member would count as a client; have the members' authority sign it, and keep "
         "tls.client_authority for clients alone";
}

Certificates::Bearer Certificates::bearer_of(Chain chain, Chain extra) const {
  HOLDFAST_REQUIRE(!chain.empty());
  std::vector<X509*> all(chain.begin(), chain.end());
  all.insert(all.end(), extra.begin(), extra.end());
  const List to_members = chain_to(members_.store.get(), chain.front(), chain).value_or(List());
  std::size_t client = distance_to(clients_.all, to_members);
  const auto follow = [&](X509* link, std::size_t height) {
    const List rest = chain_to(clients_.store.get(), link, all).value_or(List());
    if (const std::size_t more = distance_to(clients_.all, rest); more != SIZE_MAX)
      client = std::min(client, height + more);
  };
  follow(chain.front(), 0);
  // If an intermediate authority has two certificates, OpenSSL follows only the first, so the
  // others are tried here.
  for (std::size_t height = 1; height + 1 < to_members.size(); ++height) {
    for (X509* const other : extra)
      if (have_same_key(other, to_members[height].get())) follow(other, height);
  }
  if (distance_to(members_.all, to_members) < client) return Bearer::kMember;
  return client == SIZE_MAX ? Bearer::kUnknown : Bearer::kClient;
}

bool Certificates::members_vouch_for_clients() const {
  return std::ranges::all_of(clients_.all, [this](const auto& authority) {
    return chain_to(members_.store.get(), authority.get(), {}).has_value();
  });
}

// Returns why the members' authority does not vouch for this machine's certificate, or "".  It must
// be valid for a TLS server and a TLS client, because a member both accepts and opens connections.
std::string Certificates::why_untrusted() const {
  for (const int purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    const auto chain = chain_to(members_.store.get(), own_[0].get(), pointers_to(own_), purpose);
    if (!chain) return chain.error();
  }
  return "";
}

Expiry Certificates::find_end() const {
  const X509* const leaf = own_.front().get();
  std::vector<Expiry> dates{{seconds_of(::X509_get0_notAfter(leaf)).value_or(0),
                             source_.pems.certificate.name(),
                             common_name_of(leaf)}};
  const auto add = [&dates](const std::optional<Expiry>& date) {
    if (date) dates.push_back(*date);
  };
  // If no chain up to a known authority can be built, as when a client lacks the authority that
  // signed its certificate, the certificates in this machine's own file are used instead.
  const List chain =
      chain_to(members_.store.get(), own_.front().get(), pointers_to(own_)).value_or(own_);
  for (const auto& link : chain) {
    add(last_date_of(link.get(), members_.all, source_.pems.authority.name()));
    // The expiry date of a root certificate in this machine's own certificate file is left out,
    // because peers ignore a root that is sent to them.
    if (::X509_self_signed(link.get(), 0) != 1)
      add(last_date_of(link.get(), own_, source_.pems.certificate.name()));
  }
  for (const Authorities* const authorities : {&members_, &clients_})
    dates.push_back(std::ranges::max(authorities->dates, {}, &Expiry::at));
  return std::ranges::min(dates, {}, &Expiry::at);
}

std::string Certificates::why_dates_invalid(std::int64_t now) const {
  if (end_.at < now) {
    return end_.text(now) + ", so new connections that need it fail; have a new one signed";
  }
  const std::int64_t begin = seconds_of(::X509_get0_notBefore(own_.front().get())).value_or(0);
  if (begin <= now + kEarlySeconds) return "";
  return source_.pems.certificate.name() + ": is valid only from " + date_text(begin) + ", in " +
         std::to_string(begin - now) + " s, so others refuse it; wait, or correct the clock";
}

Expiry Certificates::expiry(std::int64_t now) const {
  const Expiry* first = &end_;
  for (const Authorities* const authorities : {&members_, &clients_}) {
    for (const Expiry& date : authorities->dates)
      if (date.at >= now && date.at < first->at) first = &date;
  }
  return *first;
}

std::vector<std::string> Certificates::warnings(std::int64_t now) const {
  if (end_.at < now) return {why_dates_invalid(now)};
  std::vector<std::string> all;
  std::set<std::string> said;
  if (end_.at < now + kRenewalSeconds) all.push_back(end_.text(now) + "; have a new one signed");
  for (const Authorities* const authorities : {&members_, &clients_}) {
    for (const Expiry& date : authorities->dates) {
      if (date.at >= now + kRenewalSeconds || date.text(now) == end_.text(now)) continue;
      std::string text = date.text(now) + "; renew that authority, or remove it if it is unused";
      if (said.insert(text).second) all.push_back(std::move(text));
    }
  }
  return all;
}

}  // namespace holdfast::real
