#pragma once

// Writes the error messages of the gRPC library, and the connections that the gRPC port refuses, to
// the member's log output for operators (Journal).

#include <cstdint>
#include <map>
#include <string>

#include "protocol/link/address.h"
#include "protocol/link/journal.h"
#include "protocol/link/refusal_log.h"

#include "real/ports/event_loop.h"

namespace holdfast::real {

// gRPC has one log function for the whole process, so at most one GrpcLog may exist at a time.
// Call its methods only on the event loop's thread.  gRPC's own messages arrive on gRPC's threads.
class GrpcLog {
 public:
  // The timeout of a connection's handshake.
  static constexpr Duration kHandshakeMax = Duration::seconds(5);

  // `loop` and `journal` must outlive this object.
  GrpcLog(EventLoop& loop, Journal& journal);
  ~GrpcLog();

  GrpcLog(const GrpcLog&) = delete;
  GrpcLog& operator=(const GrpcLog&) = delete;

  // Records that a connection from `from` was handed to gRPC, so that the log can name the likely
  // host if a handshake fails.
  void note_caller(const Address& from);

  // Logs a connection that was refused before it reached gRPC.
  void note_refusal(const Address& from, const std::string& sort, const std::string& why) {
    refusals_.note(from, sort, why);
  }

  void note_accept_failure(const std::string& why) { refusals_.note_accept_failure(why); }

  // Returns the number of connections that were refused or whose handshake failed.
  std::uint64_t refused() const { return refusals_.count(); }

 private:
  // Handles one of gRPC's log messages.  It is called from any thread, but never concurrently.
  void hear(const std::string& place, const std::string& message);

  // Logs a failed handshake.  gRPC reports the reason but not the peer, so the line names the hosts
  // that connected recently.
  void note_failed_handshake(const std::string& why);
  std::string callers() const;

  EventLoop& loop_;
  RefusalLog refusals_;
  // The time of the latest connection from each host.
  std::map<std::string, Instant> recent_callers_;

  Journal& journal_;
  // The rate limiter for gRPC's messages.  Only hear() uses it.
  OncePerMinute quiet_;
};

}  // namespace holdfast::real
