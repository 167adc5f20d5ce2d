#pragma once

// Gives a consumer that starts late the service's whole state, in pages (ADR 0032).  One call of
// the service's dump() produces all pages, so they belong to one position.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "protocol/env/amount.h"

#include "protocol/service/query_runner.h"

namespace holdfast::protocol_service {

class StateDumps {
 public:
  using Result = tl::expected<EventPage, Failed>;

  // A dump may be as large as the state, so a machine has only a few at a time.
  static constexpr std::size_t kDumpsMax = 2;

  StateDumps(const ServiceSetup& setup, QueryRunner& queries) : setup_(setup), queries_(queries) {}

  // Replicator::dump() describes it.
  Result page(const DumpRequest& request, Instant deadline);

  // Frees the dumps that their consumers have abandoned.
  void watch();

  void check_state(Activity activity) const;

 private:
  struct Made {
    Position last_command = {};
    std::vector<std::string> events = {};
    std::uint64_t hash = 0;
    Instant read_at = {};
  };

  Result first_page(Instant deadline);
  Result page_of(std::vector<Made>::iterator made, std::size_t offset);
  void drop_unread_for(Duration time);

  const ServiceSetup& setup_;
  QueryRunner& queries_;
  // The dumps whose last page is not read yet, and the number of those that are being made.
  std::vector<Made> made_;
  std::size_t making_ = 0;
  // Counts both kinds.
  Amount places_{Limit::kDumps, kDumpsMax};
};

}  // namespace holdfast::protocol_service
