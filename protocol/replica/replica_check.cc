// This file has the check of a replica's derived state (protocol/env/amount.h).

#include "protocol/env/check.h"

#include "protocol/replica/replica.h"

namespace holdfast {

void Replica::check_state() const {
  image_.check_state();
  commits_.check_state();
  eraser_.check_state();
  const std::size_t reads = scheduler_.fibers_counted_in(&reads_in_flight_);
  HOLDFAST_CHECK(reads == reads_in_flight(), reads, reads_in_flight());
  HOLDFAST_CHECK(waiting_fetches_.empty() || reads_in_flight_.is_full(), waiting_fetches_.size());
  HOLDFAST_CHECK(
      members_.version() == (image_.metadata().list ? image_.metadata().list->version : 0),
      members_.version());
  peers_.check_known(image_.metadata().known);
  if (staged() != durable()) return;
  // The disk has every change, so what is known of the disk must agree with the memory.
  HOLDFAST_CHECK(!begin_pending_, *begin_pending_);
  const Metadata& metadata = image_.metadata();
  HOLDFAST_CHECK(watermark().has_value() == (metadata.status == Status::kVoting), metadata.status);
  if (!watermark()) return;
  HOLDFAST_CHECK(watermark()->promised == metadata.promised, metadata.promised);
  HOLDFAST_CHECK(watermark()->incarnation == metadata.incarnation, metadata.incarnation);
  HOLDFAST_CHECK(watermark()->end <= image_.voting_end(), watermark()->end);
}

}  // namespace holdfast
