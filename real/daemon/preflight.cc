#include "real/daemon/preflight.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>

#include <netdb.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "real/member/data_directory.h"
#include "real/member/member.h"
#include "real/member/noted_damage.h"
#include "real/member/service_mark.h"
#include "real/wire/descriptor.h"
#include "real/wire/system_text.h"
#include "real/wire/tls_care.h"

namespace holdfast::real {
namespace {

namespace fs = std::filesystem;
using Said = tl::expected<std::string, Obstacle>;

tl::unexpected<Obstacle> obstacle(ExitCode code, std::string text) {
  return tl::unexpected(Obstacle{code, std::move(text)});
}

Said look_at_certificates(const Config& config) {
  const auto security = load_security(config);
  if (!security) return obstacle(ExitCode::kUsage, security.error());
  if (security->members == nullptr) return "no certificates";
  const CertificatesPtr certificates = security->members->certificates();
  const std::int64_t now = ::time(nullptr);
  if (auto why = certificates->why_dates_invalid(now); !why.empty())
    return obstacle(ExitCode::kUsage, std::move(why));
  if (const std::string why = why_members_refuse(*security->members); !why.empty()) {
    return obstacle(ExitCode::kUsage,
                    config.tls->pems.certificate.name() + ": the authority in " +
                        config.tls->pems.authority.name() +
                        " did not sign this certificate for a member (" + why +
                        "), so other members and clients refuse this member");
  }
  const Certificates::Expiry expiry = certificates->expiry(now);
  return "certificate valid until " + date_text(expiry.at) + " (" + expiry.file + ")";
}

// Checks the permissions that the store needs: it lists its directory, creates files there, reads
// all of them, and writes LOCK and SYNCED.
std::optional<Obstacle> look_at_store(const std::string& path) {
  const auto try_it = [](const fs::path& file, int use) -> std::optional<Obstacle> {
    // A missing file is fine, because a running member removes files at any time.
    if (::access(file.c_str(), use) == 0 || errno == ENOENT) return std::nullopt;
    const int code = errno;
    const StoreError error{StoreError::Kind::kIo, file.string() + ": " + system_text(code), code};
    return Obstacle{ExitCode::kStorage, error.text + "; " + std::string(advice_for(error))};
  };
  if (auto found = try_it(path, R_OK | W_OK | X_OK)) return found;
  std::error_code error;
  for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    const fs::path& file = at->path();
    const std::string name = file.filename();
    const bool is_written = name == "LOCK" || name == "SYNCED";
    const bool is_used = name.ends_with(".ldb") || name.ends_with(".log") || name == "CURRENT" ||
                         is_written || name.starts_with("MANIFEST-");
    if (!is_used) continue;
    if (auto found = try_it(file, is_written ? R_OK | W_OK : R_OK)) return found;
  }
  return std::nullopt;
}

// Returns the error number with which binding to `address` fails, or 0.  Names are not looked up: a
// check must not wait for a name server.
int error_of_bind(const Address& address) {
  const addrinfo hints{.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
  const std::string port = std::to_string(address.port);
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.host.c_str(), port.c_str(), &hints, &found) != 0) return 0;
  const Descriptor socket(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  int error = 0;
  if (socket.is_open()) {
    const int on = 1;
    ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (::bind(socket.get(), found->ai_addr, found->ai_addrlen) != 0) error = errno;
  }
  ::freeaddrinfo(found);
  return error;
}

std::array<std::optional<Address>, 4> addresses_of(const Config::Member& own) {
  return {own.address, own.client_address, own.http_address, own.grpc_address};
}

// Returns a warning if one of the member's addresses does not belong to this machine, or else "".
// That is no error, because the machine could get the address before the member starts.
std::string look_at_addresses(const Config::Member& own) {
  for (const std::optional<Address>& address : addresses_of(own)) {
    if (!address || error_of_bind({address->host, 0}) != EADDRNOTAVAIL) continue;
    return "; warning: " + address->host +
           " is not an address of this machine now, so the member could not listen there; behind "
           "NAT, set [listen]";
  }
  return "";
}

// Returns why the member could not listen at the `changed` addresses, or "".  Ports that the
// running member holds are not tried, because they will be free when it restarts.
std::string why_cannot_listen(const Config::Member& running, const Config::Member& changed) {
  const auto held = addresses_of(running);
  for (const std::optional<Address>& address : addresses_of(changed)) {
    if (!address || std::ranges::count(held, address) != 0) continue;
    const bool holds_port = std::ranges::any_of(
        held, [&](const auto& own) { return own && own->port == address->port; });
    if (const int error = error_of_bind(holds_port ? Address{address->host, 0} : *address))
      return "cannot listen at " + address->text() + ": " + system_text(error);
  }
  return "";
}

// Returns a warning if the first line of the file `identity` names a format that a start migrates.
std::string look_at_format(const std::string& directory) {
  std::ifstream identity(directory + "/identity");
  std::string word;
  std::uint32_t format = 0;
  if (!(identity >> word >> format) || format >= kFormat4) return "";
  return "; warning: the directory has an older format, which the next start migrates; this member "
         "then cannot talk to members of release 0.4.0 until a quorum is upgraded";
}

Said look_at_directory(const Config& config) {
  const std::string& path = config.self->data_directory;
  if (const auto on_disk = check_on_disk(config); !on_disk)
    return obstacle(exit_code_of(on_disk.error().kind), on_disk.error().text);
  if (::access(path.c_str(), F_OK) != 0) {
    const std::string parent = fs::path(path).parent_path();
    if (errno == ENOENT && ::access(parent.c_str(), W_OK | X_OK) == 0) {
      return path + " will be created at the first start";
    }
    return obstacle(ExitCode::kStorage,
                    path + ": cannot be created: " + system_text(errno) +
                        "; create its parent directory, and give this user write permission there");
  }
  if (auto closed = look_at_store(path + "/log")) return tl::unexpected(std::move(*closed));
  const auto taken = DataDirectory::take(config);
  // Damage that an earlier run recorded in the directory is only a warning here, because the member
  // checks its store again when it starts, and that check may pass.
  if (const auto noted = taken ? damage_noted_in(path) : std::nullopt) {
    return path + " belongs to this member; warning: the member has found damage, " +
           (config.repairs_damage ? "which its next start repairs: "
                                  : "and starts only if `holdfast check` passes: ") +
           *noted;
  }
  if (taken) return path + " belongs to this member";
  if (taken.error().kind != StoreError::Kind::kLocked) {
    return obstacle(exit_code_of(taken.error().kind), taken.error().text);
  }
  // A running member has locked the directory.  The check still compares the directory's owner with
  // the configuration, because that member may be restarted with this configuration.
  const auto own = check_owner(config);
  if (!own) return obstacle(exit_code_of(own.error().kind), own.error().text);
  return path + " is in use by a member";
}

}  // namespace

bool is_of_another_user(const std::string& path) {
  struct stat found {};

  return ::stat(path.c_str(), &found) == 0 && found.st_uid != ::geteuid();
}

tl::expected<Clearance, Obstacle> check_before_start(const Config& config) {
  const Said certificates = look_at_certificates(config);
  if (!certificates) return tl::unexpected(certificates.error());
  if (const std::string& path = config.self->data_directory; is_of_another_user(path)) {
    return obstacle(
        ExitCode::kStorage,
        path + ": belongs to another user; run this check as the user that runs the member");
  }
  const Said directory = look_at_directory(config);
  if (!directory) return tl::unexpected(directory.error());
  const std::string warnings =
      look_at_format(config.self->data_directory) + look_at_addresses(config.self->listens());
  return Clearance{.text = *certificates + "; " + *directory + warnings,
                   .has_warning = !warnings.empty()};
}

std::string why_foreign(const Config& running, const Config& changed) {
  if (!changed.self) return "it has no [member] table, so it is a client's configuration";
  Config own = changed;
  own.self->data_directory = running.self->data_directory;
  const auto owned = check_owner(with_given_id(own));
  return owned ? "" : owned.error().text;
}

std::string why_restart_fails(const Config& running,
                              const Config& changed,
                              const MemberExtras& extras) {
  const Config own = with_given_id(changed);
  // A member that has certificates checks the new ones anyway, when it reloads them.
  if (!running.tls || !own.tls) {
    if (const auto security = load_security(own); !security) return security.error();
  }
  if (const std::string& path = own.self->data_directory; path != running.self->data_directory) {
    const auto plain = check_no_service(path);
    if (!plain && !extras.runs_service) return plain.error().text;
    if (const Said directory = look_at_directory(own); !directory) return directory.error().text;
  }
  return why_cannot_listen(running.self->listens(), own.self->listens());
}

std::string why_log_is_apart(const Config& config) {
  const std::string log = config.self->data_directory + "/log";

  struct stat parent {};

  struct stat found {};

  if (::stat(config.self->data_directory.c_str(), &parent) != 0 ||
      ::lstat(log.c_str(), &found) != 0 ||
      (!S_ISLNK(found.st_mode) && found.st_dev == parent.st_dev))
    return "";
  return log +
         " is a link or a mount point, but free space is measured, and a repair is written, in "
         "the data directory";
}

std::vector<std::string> warnings_before_start(const Config& config) {
  std::vector<std::string> all;
  if (config.tls) {
    if (const auto certificates = Certificates::read(certificate_source(config)))
      all = (*certificates)->warnings(::time(nullptr));
  }
  if (std::string why = why_log_is_apart(config); !why.empty()) all.push_back(std::move(why));
  for (const ConfigError& warning : config.warnings)
    all.push_back(warning.to_text());
  return all;
}

}  // namespace holdfast::real
