#include "real/member/file_look.h"

#include <utility>

#include "real/member/data_directory.h"

namespace holdfast::real {
namespace {

constexpr Duration kBetweenLooks = Duration::seconds(1);

}  // namespace

FileLook::FileLook(Loop& loop,
                   Disk& disk,
                   std::shared_ptr<ReplicaStore> store,
                   OnFinding on_finding)
    : loop_(loop),
      disk_(disk),
      store_(std::move(store)),
      on_finding_(std::move(on_finding)),
      timer_(loop, [this] { look(); }) {
  timer_.set(loop_.now() + kBetweenLooks);
}

void FileLook::look() {
  const auto result = std::make_shared<StoreResult<void>>();
  disk_.submit(
      Lane::kBulk,
      [result, store = store_] { *result = look_at_files(*store); },
      [this, result] {
        *result ? timer_.set(loop_.now() + kBetweenLooks) : on_finding_(result->error());
      });
}

}  // namespace holdfast::real
