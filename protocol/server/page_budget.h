#pragma once

// Limits the memory of the pages that a machine has read for clients and has not sent yet.  All
// ports of the machine share one budget.  Pages get shorter as the budget fills, so that a reader
// which stalls holds little.  A page of which no entry fits is dropped, and its read is repeated
// later; so a reader that waits holds nothing.
//
// The last quarter of the budget is for connections that hold no page.  So the stalled streams of
// one connection cannot make other connections wait.

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/env/amount.h"

#include "protocol/client/messages.h"
#include "protocol/link/live_callbacks.h"
#include "protocol/link/loop.h"

namespace holdfast::protocol_server {

// Must be owned by a std::shared_ptr.  Use it, and destroy its charges, only on the loop's thread.
class PageBudget : public std::enable_shared_from_this<PageBudget> {
 public:
  static constexpr std::size_t kBytesDefault = 128 << 20;
  // Each entry counts against the budget with its size plus this many bytes.
  static constexpr std::size_t kEntryOverheadBytes = 48;

  // A page counts against the budget until the last copy of its Charge is destroyed.  A Charge is
  // allowed to outlive the budget.
  using Charge = std::shared_ptr<const void>;

  struct Waiter {
    std::string connection;
    // If the object behind this pointer is destroyed, the wait ends and neither callback is called.
    std::weak_ptr<const void> reader;
    // Called from the loop when the read should be repeated.
    std::function<void()> resume;
    // `expire` is called instead of `resume` if this time comes first.
    Instant deadline = Instant::never();
    std::function<void()> expire = {};
  };

  // `loop` must outlive the budget.  Pages exceed `bytes_max` by less than one entry.
  PageBudget(Loop& loop, std::size_t bytes_max);

  // Shortens `page` to the size that the connection with this name is allowed now, and charges the
  // shortened page to the budget.  Returns nothing, and leaves the page as it is, if not even its
  // first entry fits.
  std::optional<Charge> take(const std::string& connection, Entries& page);

  // Waits until take() would accept `page`.  The page itself is not kept.
  void wait(const Entries& page, Waiter waiter);

  std::size_t bytes() const { return bytes_.used(); }

  std::size_t waiting() const { return waiting_.size(); }

  void check_state() const;

 private:
  struct Waiting {
    Waiter waiter;
    std::size_t bytes;
  };

  bool admits(const std::string& connection, std::size_t bytes, std::size_t used) const;
  std::size_t page_bytes_max() const;
  void release(const std::string& connection, std::size_t bytes);
  void check();

  Loop& loop_;
  Amount bytes_;
  LiveCallbacks charges_;
  // The bytes charged to each connection.  A connection without an unsent page has no element.
  std::map<std::string, std::size_t> bytes_by_connection_;
  std::vector<Waiting> waiting_;
  Timer timer_;
};

}  // namespace holdfast::protocol_server
