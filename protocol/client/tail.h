#pragma once

// The decisions of `holdfast tail`: from which machine it reads, when it leaves that machine, and
// when it warns that entries may be late.  The simulator's readers run the same code.

#include <optional>
#include <string>
#include <utility>

#include "protocol/client/cluster_client.h"

namespace holdfast::protocol_client {

class TailSource {
 public:
  // `client` must outlive this object.  With `fixed`, only that machine is used.  `timeout` applies
  // to each request.  A page that keeps arriving may take up to `page_time_max`.
  TailSource(ClusterClient& client,
             std::optional<Address> fixed,
             Duration timeout,
             Duration page_time_max = ClusterClient::kWhileMoving)
      : client_(client),
        fixed_(std::move(fixed)),
        timeout_(timeout),
        page_time_max_(page_time_max) {}

  // Returns the machine to read from.  Call it before each request, because it leaves a machine
  // that is out of touch, and keeps the client's list of members up to date.
  ClientResult<Address> choose();

  // Returns the entries from `from` on that the machine has now, which may be none.
  ClientResult<Entries> read(Position from);

  // Returns true if the last read() took more than one and a half times the timeout, which happens
  // when a page keeps arriving slowly.
  bool has_moved() const { return has_moved_; }

  // Call after a request to the chosen machine has failed.
  void leave() { at_.reset(); }

  void set_timeout(Duration timeout) { timeout_ = timeout; }

  // A warning for the user that the machine may lack acknowledged entries.  It is empty unless even
  // the best machine that was found is out of touch.
  const std::string& warning() const { return warning_; }

 private:
  ClientResult<Address> search();
  ClientResult<Address> check(const Address& at);

  ClusterClient& client_;
  const std::optional<Address> fixed_;
  Duration timeout_;
  const Duration page_time_max_;
  bool has_moved_ = false;
  std::optional<Address> at_;
  Instant check_at_;
  std::string warning_;
};

}  // namespace holdfast::protocol_client
