#include "real/server/preflight.h"

#include <cerrno>
#include <filesystem>
#include <optional>
#include <system_error>

#include <netdb.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "real/member/data_directory.h"
#include "real/member/member.h"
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
                    config.tls->files.certificate + ": the authority in " +
                        config.tls->files.authority +
                        " did not sign this certificate for a member (" + why +
                        "), so other members and clients refuse this member");
  }
  const Certificates::Expiry expiry = certificates->expiry(now);
  return "certificate valid until " + date_text(expiry.at) + " (" + expiry.file + ")";
}

// The store lists its directory, makes files there, reads all of them and writes its lock.
std::optional<Obstacle> look_at_store(const std::string& path) {
  const auto try_it = [](const fs::path& file, int use) -> std::optional<Obstacle> {
    // A member that runs removes files at any time.
    if (::access(file.c_str(), use) == 0 || errno == ENOENT) return std::nullopt;
    const StoreError error{StoreError::Kind::kIo, file.string() + ": " + system_text(errno)};
    return Obstacle{ExitCode::kStorage, error.text + "; " + std::string(advice_for(error))};
  };
  if (auto found = try_it(path, R_OK | W_OK | X_OK)) return found;
  std::error_code error;
  for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    const fs::path& file = at->path();
    const std::string name = file.filename();
    const bool is_used = name.ends_with(".ldb") || name.ends_with(".log") || name == "CURRENT" ||
                         name == "LOCK" || name.starts_with("MANIFEST-");
    if (!is_used) continue;
    if (auto found = try_it(file, name == "LOCK" ? R_OK | W_OK : R_OK)) return found;
  }
  return std::nullopt;
}

// Names are not looked up: a check must not wait for a name server.
bool is_elsewhere(const Address& address) {
  const addrinfo hints{.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.host.c_str(), "0", &hints, &found) != 0) return false;
  const int socket = ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const bool refused = socket >= 0 && ::bind(socket, found->ai_addr, found->ai_addrlen) != 0 &&
                       errno == EADDRNOTAVAIL;
  if (socket >= 0) ::close(socket);
  ::freeaddrinfo(found);
  return refused;
}

// No obstacle: the machine may get its address before the member starts.
std::string look_at_addresses(const Config::Member& own) {
  for (const std::optional<Address>& address : {std::optional(own.address),
                                                std::optional(own.client_address),
                                                own.http_address,
                                                own.grpc_address}) {
    if (!address || !is_elsewhere(*address)) continue;
    return "; warning: " + address->host +
           " is not an address of this machine now, so the member could not listen there; behind "
           "NAT, set [listen]";
  }
  return "";
}

Said look_at_directory(const Config& config) {
  const std::string& path = config.self->data_directory;

  struct stat found {};

  if (::stat(path.c_str(), &found) != 0) {
    const std::string parent = fs::path(path).parent_path();
    if (errno == ENOENT && ::access(parent.c_str(), W_OK | X_OK) == 0) {
      return path + " will be created at the first start";
    }
    return obstacle(ExitCode::kStorage,
                    path + ": cannot be created: " + system_text(errno) +
                        "; create its parent directory, and give this user write permission there");
  }
  // Whoever looks leaves a lock, which the member's user could not open.
  if (found.st_uid != ::geteuid()) {
    return obstacle(
        ExitCode::kStorage,
        path + ": belongs to another user; run this check as the user that runs the member");
  }
  if (auto closed = look_at_store(path + "/log")) return tl::unexpected(std::move(*closed));
  const auto taken = DataDirectory::take(config);
  if (taken) return path + " belongs to this member";
  if (taken.error().kind != StoreError::Kind::kLocked) {
    return obstacle(exit_code_of(taken.error().kind), taken.error().text);
  }
  // A restart of the member that runs must work as well.
  const auto own = check_owner(config);
  if (!own) return obstacle(exit_code_of(own.error().kind), own.error().text);
  return path + " is in use by a member";
}

}  // namespace

Said check_before_start(const Config& config) {
  const Said certificates = look_at_certificates(config);
  if (!certificates) return certificates;
  const Said directory = look_at_directory(config);
  if (!directory) return directory;
  return *certificates + "; " + *directory + look_at_addresses(config.self->listens());
}

std::vector<std::string> warnings_before_start(const Config& config) {
  std::vector<std::string> all;
  if (config.tls) {
    if (const auto certificates = Certificates::read(certificate_source(config))) {
      all = (*certificates)->warnings(::time(nullptr));
      if (auto why = (*certificates)->overlap(); !why.empty()) all.push_back(std::move(why));
    }
  }
  for (const ConfigError& warning : config.warnings)
    all.push_back(warning.to_text());
  return all;
}

}  // namespace holdfast::real
