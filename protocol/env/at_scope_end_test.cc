#include "protocol/env/at_scope_end.h"

#include <stdexcept>

#include <gtest/gtest.h>

namespace holdfast {
namespace {

TEST(AtScopeEnd, CallsOnceAtTheEnd) {
  int calls = 0;
  {
    const AtScopeEnd count([&] { ++calls; });
    EXPECT_EQ(calls, 0);
  }
  EXPECT_EQ(calls, 1);
}

TEST(AtScopeEnd, CallsWhenAnExceptionEndsTheScope) {
  int calls = 0;
  const auto throwing = [&] {
    const AtScopeEnd count([&] { ++calls; });
    throw std::runtime_error("ends the scope");
  };
  EXPECT_THROW(throwing(), std::runtime_error);
  EXPECT_EQ(calls, 1);
}

}  // namespace
}  // namespace holdfast
