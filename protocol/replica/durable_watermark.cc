#include "protocol/replica/durable_watermark.h"

#include <algorithm>

namespace holdfast {

void DurableWatermark::raise(const WriteBatch& durable) {
  const auto& metadata = durable.metadata;
  if (metadata && metadata->status != Status::kVoting) return watermark_.reset();
  if (!metadata && !watermark_) return;
  Watermark now = watermark_.value_or(Watermark{});
  if (metadata) {
    now.incarnation = metadata->incarnation;
    now.promised = metadata->promised;
  }
  for (const RecordRun& run : durable.actions)
    now.end = std::max(now.end, run.last());
  if (now == watermark_) return;
  watermark_ = now;
  rose_.notify_all();
}

}  // namespace holdfast
