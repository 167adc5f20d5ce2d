#include "real/daemon/surveyor.h"

#include <chrono>
#include <csignal>
#include <memory>
#include <system_error>
#include <utility>

#include "real/wire/monotonic.h"

namespace holdfast::real {
namespace {

constexpr Duration kPatience = Duration::seconds(1);
// The other members are asked at most once in this time, however many pages are requested.
constexpr std::chrono::milliseconds kPause(500);
// The pause between two rounds of status requests grows by this much for each listener (a machine
// that copies the log but does not vote).
constexpr std::chrono::milliseconds kPausePerListener(10);
// The connections to the other members are closed when their status has not been requested (by
// look()) for this long.
constexpr std::chrono::seconds kIdle(10);
// Status reports of the members that are older than this are discarded as out of date.
constexpr Duration kAgeMax = Duration::seconds(15);

// Returns the options of the client that asks the members for their status.  It gives up on a
// silent member after half of its timeout (kPatience), which leaves time to ask another one.
tl::expected<ClientOptions, std::string> options_of(Config config, const TlsPtr& tls) {
  // The client uses the TLS context that the member has loaded, and does not read the certificate
  // files again, because they may by now hold certificates that the member has refused.
  if (tls != nullptr) config.tls.reset();
  auto options = config.client_options();
  if (!options) return options;
  if (tls != nullptr && tls->mode() != TlsMode::kAllow) options->tls = tls;
  options->silence = kPatience / 2;
  return options;
}

// Removes the roles and the names of holds, which only clients with the role `read` are allowed to
// see.  The survey has them because it was made with this member's certificate, but it is shown on
// HTTP pages that are open to anybody.
Survey without_names(Survey found) {
  if (!found.retention) return found;
  found.retention->access = {};
  for (Retention::Hold& hold : found.retention->retention.holds)
    hold.name.clear();
  if (!found.retention->held_by.empty()) found.retention->held_by = "a reader";
  return found;
}

}  // namespace

Surveyor::~Surveyor() {
  {
    const std::lock_guard lock(mutex_);
    is_over_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

tl::expected<AgedSurvey, std::string> Surveyor::look() {
  const std::lock_guard lock(mutex_);
  is_wanted_ = true;
  changed_.notify_all();
  if (!thread_.joinable()) {
    // The new thread blocks all signals, so that they go to the member's own thread.
    sigset_t all;
    sigset_t before;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_BLOCK, &all, &before);
    try {
      thread_ = std::thread([this] { work(); });
    } catch (const std::system_error& error) {
      // The member works without the survey, and the next look tries again.
      latest_ = tl::unexpected("no thread to ask the other members: " + error.code().message());
      made_ = monotonic_now();
    }
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }
  const Duration age = monotonic_now() - made_;
  if (age > kAgeMax) return tl::unexpected(std::string());
  if (!latest_) return tl::unexpected(latest_.error());
  return AgedSurvey{*latest_, age};
}

void Surveyor::work() {
  std::unique_ptr<Client> client;
  std::unique_lock lock(mutex_);
  const auto is_due = [this] { return is_over_ || is_wanted_; };
  while (true) {
    if (!changed_.wait_for(lock, kIdle, is_due)) {
      client.reset();
      changed_.wait(lock, is_due);
    }
    if (is_over_) return;
    is_wanted_ = false;
    lock.unlock();
    tl::expected<Survey, std::string> found;
    if (!client) {
      const auto options = options_of(config_, tls_);
      if (options) client = std::make_unique<Client>(*options);
      if (!options) found = tl::unexpected(options.error());
    }
    if (client) found = without_names(survey_with_holds(*client, kPatience));
    lock.lock();
    latest_ = std::move(found);
    made_ = monotonic_now();
    const auto listeners = static_cast<int>(latest_ ? latest_->listeners.size() : 0);
    changed_.wait_for(lock, kPause + listeners * kPausePerListener, [this] { return is_over_; });
  }
}

}  // namespace holdfast::real
