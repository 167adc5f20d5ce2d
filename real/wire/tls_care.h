#pragma once

// What OpenSSL leaves to the program that uses it.

#include <cstdint>
#include <optional>
#include <string>

#include "real/wire/tls.h"

struct asn1_string_st;
struct x509_store_ctx_st;

namespace holdfast::real {

// Why members that trust the same authority would refuse the certificate of `tls`, as a caller or
// when it is called; empty: they would not.  Dates are not looked at.
std::string why_members_refuse(const Tls& tls);

// RFC 8446, 5.5, allows 2^24.5 records under one key of AES-GCM.
inline constexpr std::uint64_t kRecordsPerKey = std::uint64_t{1} << 23;

// Call it before each SSL_write(): after so many, the write changes the key of its direction.  The
// other side does not answer that, so it never has to read while it expects nothing.
void renew_key_if_due(ssl_st* session, std::uint64_t records_per_key = kRecordsPerKey);

// Why a verification failed, with the date where that is the cause.
std::string why_rejected(x509_store_ctx_st* check);

// A date of a certificate as seconds since 1970; none: it is no date.
std::optional<std::int64_t> seconds_of(const asn1_string_st* time);

// Seconds since 1970 as YYYY-MM-DD, in UTC.
std::string date_text(std::int64_t seconds);

}  // namespace holdfast::real
