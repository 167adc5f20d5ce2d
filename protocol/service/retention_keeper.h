#pragma once

// Carries the log's retention out while this member coordinates (docs/retention.md).
//
// One clock that is ahead must not empty the log, so entries go by their age only at a time that
// the clocks of a quorum have reached.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "protocol/link/journal.h"
#include "protocol/node.h"
#include "protocol/service/client_line.h"
#include "protocol/service/desk.h"

namespace holdfast::real {

class RetentionKeeper {
 public:
  // What is given by reference outlives it; the node's fibers end before it.
  RetentionKeeper(const Node& node,
                  Desk& desk,
                  const ClientLine::Way& way,
                  Journal& journal,
                  Duration interval = Duration::seconds(1));

  // Of its last look; none: this member does not coordinate, or the log has no limit.
  const std::optional<RetentionReport>& report() const { return report_; }

  std::uint64_t removed_bytes() const { return removed_bytes_; }

 private:
  enum class Stage : std::uint8_t { kResting, kAsking, kReadingClocks };

  void tick();
  void ask(const RetentionRequest& request);
  void take(const RetentionRequest& request, const Response& response);
  void read_clocks();
  void note_clock(NodeId member, std::uint64_t clock_ms);
  void carry_out();

  const Node& node_;
  Desk& desk_;
  const ClientLine::Way& way_;
  Journal& journal_;
  const Duration interval_;
  Stage stage_ = Stage::kResting;
  std::optional<RetentionReport> report_;
  std::uint64_t removed_bytes_ = 0;
  // To those whose clocks are not read yet.
  std::map<NodeId, std::unique_ptr<ClientLine>> lines_;
  std::vector<std::uint64_t> clocks_;
  Instant quiet_until_;
  Timer timer_;
};

}  // namespace holdfast::real
