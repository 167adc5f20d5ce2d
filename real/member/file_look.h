#pragma once

// Has a running member look once a second whether its files are still there.

#include <functional>
#include <memory>

#include "protocol/env/disk.h"

#include "protocol/link/loop.h"
#include "protocol/model/replica_store.h"

namespace holdfast::real {

class FileLook {
 public:
  using OnFinding = std::function<void(const StoreError&)>;

  // `store` is from make_store(), and open.  `loop` and `disk` must outlive this object, and `disk`
  // must have stopped before this object ends.
  FileLook(Loop& loop, Disk& disk, std::shared_ptr<ReplicaStore> store, OnFinding on_finding);

 private:
  void look();

  Loop& loop_;
  Disk& disk_;
  const std::shared_ptr<ReplicaStore> store_;
  const OnFinding on_finding_;
  Timer timer_;
};

}  // namespace holdfast::real
