#include "real/client/client.h"

#include <array>
#include <utility>
#include <vector>

#include <netdb.h>
#include <unistd.h>

#include "real/client/retry.h"
#include "real/wire/monotonic.h"
#include "real/wire/name_lookup.h"
#include "real/wire/os_random.h"

namespace holdfast::real {
namespace {

class SocketDialer final : public Dialer {
 public:
  explicit SocketDialer(TlsPtr tls) : tls_(std::move(tls)) {}

  Instant now() const override { return monotonic_now(); }

  void sleep_until(Instant then) override { real::sleep_until(then); }

  Random& random() override { return random_; }

  std::uint64_t process() const override { return static_cast<std::uint64_t>(::getpid()); }

  ClientResult<std::unique_ptr<Channel>> open(const Address& to,
                                              const Hello& hello,
                                              Instant deadline) override {
    return ClientSocket::open(to, hello, deadline, tls_);
  }

  std::vector<Address> resolve(const Address& name, Instant deadline) override {
    std::vector<Address> all;
    for (const SocketAddress& found : look_up(name, deadline).all) {
      std::array<char, NI_MAXHOST> host{};
      const auto* const address = reinterpret_cast<const sockaddr*>(&found.bytes);
      if (::getnameinfo(
              address, found.size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST) == 0)
        all.push_back({host.data(), name.port});
    }
    return all;
  }

 private:
  const TlsPtr tls_;
  OsRandom random_;
};

}  // namespace

// NOLINTNEXTLINE(performance-unnecessary-value-param): callers may move their options in
Client::Client(ClientOptions options)
    : ClusterClient(options, std::make_unique<SocketDialer>(options.tls)) {}

tl::expected<std::unique_ptr<Client>, std::string> Client::open(const std::string& file) {
  auto options = load_client_options(file);
  if (!options) return tl::unexpected(std::move(options.error()));
  return std::make_unique<Client>(std::move(*options));
}

}  // namespace holdfast::real
