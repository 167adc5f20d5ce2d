#include "scenarios/plan/older_directories.h"

#include <utility>

#include "protocol/env/check.h"

namespace holdfast::scenarios {

void make_older(WriteBatch& initial, std::uint32_t format) {
  HOLDFAST_REQUIRE(initial.metadata && initial.metadata->list);
  HOLDFAST_REQUIRE(format >= kUnstatedFormat && format <= kNewestFormat, format);
  Metadata& metadata = *initial.metadata;
  metadata.confirmed_format = kUnstatedFormat;
  if (format == kUnstatedFormat) {
    metadata.list = {};
    metadata.founding = {};
    return;
  }
  MemberList list = *metadata.list;
  list.format = format;
  metadata.list = MemberListPtr(std::move(list));
}

}  // namespace holdfast::scenarios
