#include "protocol/fiber/scope.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "protocol/env/check.h"

namespace holdfast {

Scope::Scope(Scheduler& scheduler)
    : scheduler_(scheduler),
      exceptions_at_start_(std::uncaught_exceptions()) {}

Scope::~Scope() {
  const bool unwinding = std::uncaught_exceptions() > exceptions_at_start_;
  for (Fiber& child : children_) {
    HOLDFAST_REQUIRE(unwinding || child.done(), "a scope ends before its fibers: join it first");
    child.cancel();
  }
}

Fiber Scope::spawn(std::function<void()> body) {
  if (children_.size() >= forget_at_) forget_done();
  children_.push_back(scheduler_.spawn(std::move(body)));
  HOLDFAST_CHECK(children_.size() <= forget_at_, children_.size(), forget_at_);
  return children_.back();
}

void Scope::join() {
  // The loop looks at `children_` again after every wait, because a child may spawn further
  // children meanwhile.
  while (!children_.empty()) {
    Fiber youngest = children_.back();
    youngest.join();
    while (!children_.empty() && children_.back().done())
      children_.pop_back();
  }
}

// Finished children are dropped, because a scope may live as long as its node and spawn any number
// of short-lived fibers.
void Scope::forget_done() {
  std::erase_if(children_, [](const Fiber& child) { return child.done(); });
  forget_at_ = std::max<std::size_t>(16, 2 * children_.size());
}

}  // namespace holdfast
