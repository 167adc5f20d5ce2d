#pragma once

// Includes the source file of an earlier release's LogNodeFactory, the class that creates members
// for its model checker.  Include this header in exactly one translation unit of the plug-in.

#include <vector>

#include "scenarios/releases/adapter/node_factory.h"

namespace holdfast::scenarios {

// Replaces the release's FileStore, which replayed counterexamples on LevelDB.  FileStore depends
// on the release's simulator, and the plug-in never uses it.
class NoFileStore final : public ExploredStore {
 public:
  NoFileStore(const explore::Image&, KeptFiles&) { HOLDFAST_UNREACHABLE("no files are kept"); }

  void refuse_next(bool) override {}

  std::vector<explore::Image> survivors() const override { return {}; }

  void add_state(StateHash&) const override {}

  StoreResult<Restored> open() override { return {}; }

  StoreResult<void> write(const WriteBatch&) override { return {}; }

  StoreResult<std::vector<Action>> read(Position, Position, std::size_t) override { return {}; }

  StoreResult<std::size_t> erase_below(Position, std::size_t) override { return {}; }
};

}  // namespace holdfast::scenarios

#define FileStore NoFileStore  // NOLINT(readability-identifier-naming): replaces a class

#if __has_include(<scenarios/explore/log_company.cc>)
#include <scenarios/explore/log_company.cc>  // NOLINT(bugprone-suspicious-include): see above
#else
#include <scenarios/explore/log_node_factory.cc>  // NOLINT(bugprone-suspicious-include): see above
#endif
#undef FileStore
