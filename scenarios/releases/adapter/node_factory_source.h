#pragma once

// The source of the release's LogCompany.  One translation unit of a plug-in includes it.

#include <vector>

#include <scenarios/explore/log_company.h>

namespace holdfast::scenarios {

// In the place of the store with which the release tried counterexamples on LevelDB.  That one
// needs the release's simulator, and is never asked for here.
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

#include <scenarios/explore/log_company.cc>  // NOLINT(bugprone-suspicious-include): see above
#undef FileStore
