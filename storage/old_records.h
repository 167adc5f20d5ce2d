#pragma once

// What a store must know to read the directories of Mesos and of the formats 2 and 3.  Their
// records of single positions need nothing here, because a store still writes such records.

#include "protocol/codec/codec.h"
#include "protocol/model/metadata.h"

namespace holdfast::storage {

// Early versions of Mesos stored only the promised ballot, and every replica voted.
inline Metadata metadata_of(const LegacyPromise& promise) {
  Metadata metadata;
  metadata.status = Status::kVoting;
  metadata.promised = promise.promised;
  return metadata;
}

// Only format 3 and later have summaries.  Searching an older directory for one would read all its
// records in vain.
inline bool may_have_summaries(const Metadata& metadata) {
  return metadata.stored_format() > kUnstatedFormat;
}

}  // namespace holdfast::storage
