#pragma once

// Lets a member ask the others for their status, so that one HTTP address can show the whole
// cluster, even if only that address is reachable, as through an SSH tunnel.  The Surveyor asks as
// an ordinary client, on its own thread, and only when look() has requested it.  The answers of one
// round are called a survey.

#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include <tl/expected.hpp>

#include "protocol/client/survey.h"

#include "real/config/config.h"

namespace holdfast::real {

struct AgedSurvey {
  Survey survey;
  // The time since the survey was completed.
  Duration age;
};

class Surveyor {
 public:
  // `tls` is the member's own TLS context, which the Surveyor uses to connect.  If it is null, the
  // Surveyor loads the certificate files in `config`, if there are any.
  explicit Surveyor(Config config, TlsPtr tls = nullptr)
      : config_(std::move(config)),
        tls_(std::move(tls)) {}

  // Waits for a survey in progress, which can take a second for each member that does not answer.
  ~Surveyor();

  // Returns the latest survey without blocking, and requests a new one.  The error text says why
  // the other members cannot be asked.  An empty error means that there is no recent survey yet.
  tl::expected<AgedSurvey, std::string> look();

 private:
  void work();

  const Config config_;
  const TlsPtr tls_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_wanted_ = false;
  bool is_over_ = false;
  tl::expected<Survey, std::string> latest_ = tl::unexpected(std::string());
  Instant made_;
  std::thread thread_;
};

}  // namespace holdfast::real
