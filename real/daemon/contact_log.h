#pragma once

// Logs when a machine finds or loses its upstream, falls out of touch or returns, or was removed.

#include <optional>
#include <string>

#include "protocol/link/journal.h"

#include "real/member/member.h"

namespace holdfast::real {

class ContactLog {
 public:
  // `journal` must outlive this object.
  explicit ContactLog(Journal& journal) : journal_(journal) {}

  // Logs what has changed since the last call.  Requires: node.is_ready().
  void note(const Node& node);

 private:
  void note_upstream(const holdfast::Listener& listener);

  Journal& journal_;
  std::optional<std::string> upstream_;
  bool is_out_of_touch_ = false;
  bool was_removed_ = false;
};

}  // namespace holdfast::real
