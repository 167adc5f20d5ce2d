#pragma once

// Lets tests write a directory as Mesos and format 2 did: with plain LevelDB, one record for each
// position, and neither notes nor summaries.

#include <memory>
#include <string>

#include <leveldb/db.h>
#include <leveldb/env.h>

#include "protocol/env/check.h"

#include "protocol/codec/codec.h"
#include "protocol/model/replica_store.h"

#include "storage/key_format.h"

namespace holdfast::storage {

// Requires: no store has the directory open.
inline void write_old_records(leveldb::Env& env, const std::string& path, const WriteBatch& batch) {
  leveldb::Options options;
  options.create_if_missing = true;
  options.env = &env;
  leveldb::DB* opened = nullptr;
  HOLDFAST_CHECK(leveldb::DB::Open(options, path, &opened).ok());
  const std::unique_ptr<leveldb::DB> db(opened);
  leveldb::WriteOptions synced;
  synced.sync = true;
  Codec codec;
  std::string value;
  if (batch.metadata) {
    codec.encode_record(*batch.metadata, value);
    HOLDFAST_CHECK(db->Put(synced, std::string(kMetadataKey), value).ok());
  }
  for (const Action& action : batch.records()) {
    codec.encode_record(action, value, RecordMark{.count = batch.count});
    HOLDFAST_CHECK(db->Put(synced, std::string(RecordKey(action.position).view()), value).ok());
  }
}

}  // namespace holdfast::storage
