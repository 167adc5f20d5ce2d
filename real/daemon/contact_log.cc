#include "real/daemon/contact_log.h"

#include <utility>

namespace holdfast::real {

void ContactLog::note(const Node& node) {
  if (node.was_removed() && !std::exchange(was_removed_, true)) {
    journal_.say(
        Level::kWarning,
        "removed",
        {{"next", "this machine is no longer a member; stop it, or keep it as a listener"}});
  }
  note_upstream(node.listener());
  if (is_out_of_touch_ == node.feeds().is_out_of_touch()) return;
  is_out_of_touch_ = !is_out_of_touch_;
  if (!is_out_of_touch_) return journal_.say(Level::kInfo, "in_touch", {});
  journal_.say(Level::kWarning,
               "out_of_touch",
               {{"age", std::to_string(node.feeds().age().ns() / 1'000'000'000) + "s"},
                {"next", "unless this machine is catching up, run `holdfast doctor` here"}});
}

void ContactLog::note_upstream(const holdfast::Listener& listener) {
  const std::optional<std::string> before = std::exchange(upstream_, listener.upstream());
  if (before == upstream_ || !listener.listens()) return;
  if (!upstream_) {
    return journal_.say(Level::kWarning,
                        "upstream_lost",
                        {{"upstream", *before},
                         {"last_error", listener.refused_for()},
                         {"next", "this listener keeps looking for an upstream"}});
  }
  journal_.say(Level::kInfo,
               "upstream_found",
               {{"upstream", *upstream_},
                {"depth", std::to_string(listener.path().size() + 1)},
                {"before", before.value_or("none")}});
}

}  // namespace holdfast::real
