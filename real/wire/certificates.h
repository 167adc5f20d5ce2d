#pragma once

// The PEM files of [tls] as they were at one moment, and what follows from them: who is a member,
// and until when connections can be made.  Times are seconds since 1970.

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "real/wire/tls.h"

struct evp_pkey_st;
struct x509_st;
struct x509_store_st;

namespace holdfast::real {

// The first common name of the subject; empty: there is none.
std::string common_name_of(const x509_st* certificate);

// Never changes, and may be used on any thread.
class Certificates {
 public:
  // Of each file.  A bundle of all public authorities has a quarter of a MiB.
  static constexpr std::uint64_t kFileBytesMax = 16 << 20;

  // With roles it matters who passes for a member.
  enum class WithRoles : std::uint8_t { kNo, kYes };

  struct Source {
    // Its `authority` signs members.
    TlsFiles files;
    // Empty: the same file.
    std::string client_authority = {};
    WithRoles roles = WithRoles::kNo;
  };

  enum class Bearer : std::uint8_t { kUnknown, kMember, kClient };

  struct Expiry {
    std::int64_t at = 0;
    std::string file;
    // Which certificate of that file: its common name.
    std::string name;

    // "FILE: expires on DATE (...)", or "expired".
    std::string text(std::int64_t now) const;
  };

  using List = std::vector<std::shared_ptr<x509_st>>;
  using Chain = std::span<x509_st* const>;

  // With roles it refuses authorities that do not tell members from clients.  The error names the
  // file and what is wrong with it.
  static tl::expected<CertificatesPtr, std::string> read(Source source);

  // Reads the same files again.  It is also an error if others would refuse the new certificates,
  // for a reason that the old ones do not have.
  tl::expected<CertificatesPtr, std::string> read_again(WithRoles roles) const;

  // By the nearest configured authority above the first certificate of `chain`; a tie is a client,
  // except at the authority of the own certificate.  Authorities are compared by key, so a second
  // certificate for the clients' authority changes nothing.  Only `chain` can make a member;
  // `extra` can make a client.  Dates are not looked at.
  Bearer bearer_of(Chain chain, Chain extra) const;

  // With roles: a warning that the own authority is in both files.  Empty: it is not.
  std::string overlap() const;

  // The members' authority is, or vouches for, every authority of clients.
  bool members_vouch_for_clients() const;

  // Why the members' authority does not vouch for the own certificate as a member's, whatever the
  // date; empty: it does.
  std::string distrust() const;

  // Why the dates let nobody connect, with the file; empty: they do not.
  std::string untimely(std::int64_t now) const;

  // After this no client can connect: the first date of the own chain with its authority, or the
  // last one of a file of authorities.
  const Expiry& end() const { return end_; }

  // The earlier of end() and the next date on which any authority expires.
  Expiry expiry(std::int64_t now) const;

  // What expires within 30 days or has expired, each with its file and what to do.
  std::vector<std::string> warnings(std::int64_t now) const;

  const Source& source() const { return source_; }

  // The own certificate, and those that follow it in its file.
  const List& own() const { return own_; }

  evp_pkey_st* key() const { return key_.get(); }

  const List& member_authorities() const { return members_.all; }

  const List& client_authorities() const { return clients_.all; }

 private:
  struct Authorities {
    List all;
    std::shared_ptr<x509_store_st> store;
    // One for each authority: of several certificates for one, the last date counts.
    std::vector<Expiry> dates;

    static tl::expected<Authorities, std::string> read(const std::string& file);
  };

  explicit Certificates(Source source) : source_(std::move(source)) {}

  tl::expected<void, std::string> read_files();
  std::string why_unfit_for_roles() const;
  Expiry find_end() const;
  List find_client_signers() const;

  Source source_;
  List own_;
  std::shared_ptr<evp_pkey_st> key_;
  Authorities members_;
  Authorities clients_;
  // Those of `clients_` that make a certificate a client's.
  List client_signers_;
  Expiry end_;
};

}  // namespace holdfast::real
