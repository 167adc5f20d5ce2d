#pragma once

#include <utility>

namespace holdfast {

// Calls a function at the end of a scope, also when an exception or the cancellation of a fiber
// ends it.  The function must not throw.
template <typename Function>
class AtScopeEnd {
 public:
  explicit AtScopeEnd(Function function) : function_(std::move(function)) {}

  ~AtScopeEnd() { function_(); }

  AtScopeEnd(const AtScopeEnd&) = delete;
  AtScopeEnd& operator=(const AtScopeEnd&) = delete;

 private:
  Function function_;
};

}  // namespace holdfast
