#include "properties/safety/no_abort.h"

#include <fmt/format.h>

namespace holdfast::properties {

NoAbort::NoAbort(const JudgeContext& context) : Judge(kNoAbort, {EventKind::kStopped}, context) {}

void NoAbort::on_event(const Event& e) {
  if (excused_.test(e.node.value)) return;
  violated(
      e,
      fmt::format("the member stopped for storage failure {} ({}), but its storage has not failed",
                  e.word(0),
                  e.bytes));
}

void NoAbort::on_storage_fault(NodeId node) {
  excused_.set(node.value);
}

void NoAbort::on_boot(NodeId node) {
  excused_.reset(node.value);
}

}  // namespace holdfast::properties
