#pragma once

// Logs the connections that one listening port refuses.  For each remote host and reason, at most
// one line per minute is written, and that line says how many lines were suppressed.  If a host
// stops connecting, the last such count is logged when the minute ends.

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/link/address.h"
#include "protocol/link/connection.h"
#include "protocol/link/journal.h"
#include "protocol/link/loop.h"

namespace holdfast::protocol_link {

// Use it only on the event loop's thread.
class RefusalLog {
 public:
  // `port` is the name of the port in log lines, such as "members".  `journal` is the diagnostic
  // log that receives the lines.  `loop` and `journal` must outlive this object.
  RefusalLog(Loop& loop,
             Journal& journal,
             std::string port,
             Duration minute = OncePerMinute::kMinute);

  // Counts and logs a refusal with the reason `why`.  `sort` is the category of the reason, one of
  // a few fixed texts; refusals from one host in one category share a rate limit.
  void note(const Connection& connection, const std::string& sort, std::string_view why);

  // Like the overload above, for a caller that has no Connection object.  `from.host` must not
  // contain spaces.  `from.port` is 0 if it is unknown.
  void note(const Address& from, const std::string& sort, std::string_view why);

  // Logs that the port cannot accept any connection, with the reason `why`.
  void note_accept_failure(const std::string& why);

  // Returns the number of refusals so far, including those whose line was suppressed.
  std::uint64_t count() const { return count_; }

  void check_state() const;

 private:
  void count_refusal(const std::string& host,
                     const std::string& remote,
                     const std::string& sort,
                     std::string_view why);
  void log_unreported();

  Loop& loop_;
  Journal& journal_;
  const std::string port_;
  const Duration minute_;
  std::uint64_t count_ = 0;
  OncePerMinute quiet_;
  // Set while there are suppressed lines that have not been reported yet.
  Timer again_;
};

}  // namespace holdfast::protocol_link
