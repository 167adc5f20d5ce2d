// What a replica does against older copies of directories (protocol/recovery/witness.h).

#include <algorithm>
#include <limits>

#include "protocol/replica/replica.h"

namespace holdfast {

void Replica::raise_watermark(const WriteBatch& durable) {
  const auto& metadata = durable.metadata;
  if (metadata && metadata->status != Status::kVoting) return watermark_.reset();
  if (!metadata && !watermark_) return;
  Watermark now = watermark_.value_or(Watermark{});
  if (metadata) {
    now.incarnation = metadata->incarnation;
    now.promised = metadata->promised;
  }
  for (const Action& record : durable.actions)
    now.end = std::max(now.end, record.position);
  if (now == watermark_) return;
  watermark_ = now;
  watermark_rose_.notify_all();
}

void Replica::keep_watermarks(const Watermarks& watermarks) {
  Metadata& metadata = image_.metadata();
  if (!metadata.list || metadata.watermarks == watermarks) return;
  metadata.watermarks = watermarks;
  commits_.stage(metadata);
}

// To know itself under a higher number makes it take a new one, also after a restart.
void Replica::disown() {
  Metadata& metadata = image_.metadata();
  const std::uint16_t number = metadata.incarnation.value;
  HOLDFAST_CHECK(number < std::numeric_limits<std::uint16_t>::max(), number);
  metadata.known.raise(options_.self, {static_cast<std::uint16_t>(number + 1)});
  enter(Status::kRecovering);
}

}  // namespace holdfast
