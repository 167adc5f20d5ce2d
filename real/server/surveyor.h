#pragma once

// A member asks the others for their status, so that one address shows the whole cluster, also
// through a tunnel.  It asks as a client, on a thread of its own, and only while somebody looks.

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
  // Since it was complete.
  Duration age;
};

class Surveyor {
 public:
  // It calls with `tls`, the member's own; null: with the files of the configuration, if any.
  explicit Surveyor(Config config, TlsPtr tls = nullptr)
      : config_(std::move(config)),
        tls_(std::move(tls)) {}

  // Waits for a survey that is under way: a second for each member that does not answer.
  ~Surveyor();

  // Never waits.  Returns the latest survey, and has another one made soon.  The error is why the
  // others cannot be asked; it is empty while there is no recent survey yet.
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
