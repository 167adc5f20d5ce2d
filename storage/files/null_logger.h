#pragma once

// A logger that discards LevelDB's informational messages.

#include <cstdarg>

#include <leveldb/env.h>

namespace holdfast::storage {

// LevelDB's messages contain times and thread ids, and no information that a caller can use.
class NullLogger : public leveldb::Logger {
 public:
  void Logv(const char*, std::va_list) override {}
};

}  // namespace holdfast::storage
