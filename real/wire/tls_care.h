#pragma once

// Helpers for the tasks that OpenSSL leaves to the application: renewing session keys, explaining
// rejected certificates, and converting dates.

#include <cstdint>
#include <optional>
#include <string>

#include "real/wire/tls.h"

struct asn1_string_st;  // NOLINT(readability-identifier-naming): OpenSSL's name
struct x509_store_ctx_st;

namespace holdfast::real {

// Checks whether other members, trusting the same certificate authority as `tls`, would accept the
// certificate of `tls` on both incoming and outgoing connections.  Returns the reason if they would
// not, and otherwise an empty string.  Validity dates are ignored.
std::string why_members_refuse(const Tls& tls);

// The number of TLS records after which the key is renewed.  RFC 8446, 5.5, allows 2^24.5 records
// under one AES-GCM key.
inline constexpr std::uint64_t kRecordsPerKey = std::uint64_t{1} << 23;

// Call this before each SSL_write().  After `records_per_key` calls, it makes the next write renew
// the key for sending.  The peer is not asked to reply, so this side never has to read when it
// expects no data.
void renew_key_if_due(ssl_st* session, std::uint64_t records_per_key = kRecordsPerKey);

// Returns why the verification of a certificate failed.  If the certificate has expired or is not
// yet valid, the text includes the date.
std::string why_rejected(x509_store_ctx_st* check);

// Converts a date in a certificate to Unix seconds.  Returns nullopt if the date is invalid.
std::optional<std::int64_t> seconds_of(const asn1_string_st* time);

// Formats a time in Unix seconds as YYYY-MM-DD, in UTC.
std::string date_text(std::int64_t seconds);

}  // namespace holdfast::real
