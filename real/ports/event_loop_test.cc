#include "real/ports/event_loop.h"

#include <string>

#include <gtest/gtest.h>

namespace holdfast::real {
namespace {

TEST(EventLoop, WhatIsDeferredComesAfterWhatHasHappened) {
  EventLoop loop;
  std::string said;
  loop.post([&] {
    said += "a";
    loop.defer([&] {
      said += "d";
      loop.defer([&] { said += "e"; });
    });
  });
  // "c" is posted after "d" was deferred, and still runs before it.
  loop.post([&] {
    said += "b";
    loop.post([&] { said += "c"; });
  });
  loop.run_until([&] { return said.size() == 5; });
  EXPECT_EQ(said, "abcde");
}

TEST(EventLoop, NothingIsDeferredForEver) {
  EventLoop loop;
  int calls = 0;
  std::function<void()> again = [&] {
    ++calls;
    loop.post(again);
  };
  bool came = false;
  loop.post(again);
  loop.defer([&] { came = true; });
  loop.run_until([&] { return came || calls > 1000; });
  EXPECT_TRUE(came);
}

}  // namespace
}  // namespace holdfast::real
