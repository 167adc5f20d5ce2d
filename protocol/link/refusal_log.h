#pragma once

// What one port tells of the connections that it refuses: a line per minute, host and reason, and
// how many were held back; also of those who have stopped calling, once their minute is over.

#include <cstdint>
#include <string>
#include <string_view>

#include "protocol/link/address.h"
#include "protocol/link/connection.h"
#include "protocol/link/journal.h"
#include "protocol/link/loop.h"

namespace holdfast::protocol_link {

// Belongs to the loop's thread.
class RefusalLog {
 public:
  // `port` is a word for it.  What is given by reference outlives it.
  RefusalLog(Loop& loop,
             Journal& journal,
             std::string port,
             Duration minute = OncePerMinute::kMinute);

  // `sort` is one of a few texts: reasons of one sort count as the same.
  void note(const Connection& connection, const std::string& sort, std::string_view why);

  // Of a caller whose connection is none of those.  The host has no spaces; port 0: it is not
  // known.
  void note(const Address& from, const std::string& sort, std::string_view why);

  // No connection can be accepted, and why.
  void note_deaf(const std::string& why);

  // How many were noted.
  std::uint64_t count() const { return count_; }

 private:
  void count_refusal(const std::string& host,
                     const std::string& remote,
                     const std::string& sort,
                     std::string_view why);
  void tell_owed();

  Loop& loop_;
  Journal& journal_;
  const std::string port_;
  const Duration minute_;
  std::uint64_t count_ = 0;
  OncePerMinute quiet_;
  // While something is owed.
  Timer again_;
};

}  // namespace holdfast::protocol_link
