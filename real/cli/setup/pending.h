#pragma once

// The file pending.toml of a cluster's folder, which says what is still to do.  It is absent if
// nothing is.  A command holds the folder's lock, and writes this file before it acts, so that it
// can be killed anywhere and typed again.

#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>

#include "protocol/model/access.h"

#include "real/cli/setup/files.h"

namespace holdfast::tools {

struct Pending {
  static constexpr const char* kFile = "pending.toml";

  // The stages of a change of the authorities.  Each names the work that comes next.
  enum class Stage : std::uint8_t {
    kNone,
    kTrustBoth,     // all files trust the old and the new authorities
    kSignClients,   // the clients' files get new certificates
    kAwaitClients,  // the operator gives these files to the clients
    kSignMachines,  // the machines get new certificates
    kDropOld,       // all files drop the old authorities
    kPutInForce,    // the new authorities take the file names of the old ones
  };

  // True until the log has been founded.
  bool first_start = false;
  // The folders of the machines that are to become members, each with the id of the member that it
  // replaces, or 0.
  std::map<std::string, unsigned> joining;
  // The folders of replaced members, whose machines are to be stopped and whose keys to be revoked.
  std::set<std::string> leaving;
  // The roles to give, besides those that the log has.
  RoleTable roles;
  // The keys to revoke once no machine uses them.
  KeyNames revoke;
  Stage authority = Stage::kNone;
  // The table [restore], which belongs to `holdfast restore`.  It is not empty while a restore is
  // under way.  Keys and values may be any text.
  std::map<std::string, std::string> restore;

  bool operator==(const Pending&) const = default;

  static SetupResult<Pending> read(const std::filesystem::path& folder);

  std::string text() const;

  // Replaces the file durably, or removes it if nothing is left to do.
  SetupResult<void> write(const std::filesystem::path& folder) const;
};

}  // namespace holdfast::tools
