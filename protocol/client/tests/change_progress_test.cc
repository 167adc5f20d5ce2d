#include "protocol/client/change_progress.h"

#include <gtest/gtest.h>

namespace holdfast::protocol_client {
namespace {

TEST(ChangeProgress, OnlyWhatWasAskedForIsDone) {
  using enum ChangeProgress;
  const ListedClient a{{1}, "a:1", "a:2", "a:3"};
  const ListedClient b{{2}, "b:1", "b:2"};
  const ListedClient c{{3}, "c:1", "c:2"};
  const ChangeMembersRequest replace{.add = {"c:1"}, .remove = {{2}}};
  EXPECT_EQ(progress_of(replace, {.members = {a, b}}), kAbsent);
  EXPECT_EQ(progress_of(replace, {.members = {a, b, c}, .goal = {a, c}}), kUnderWay);
  EXPECT_EQ(progress_of(replace, {.members = {a, c}}), kDone);
  EXPECT_EQ(progress_of(replace, {.members = {a, b, c}}), kAbsent) << "cancelled half way";
  EXPECT_EQ(progress_of(replace, {.members = {a, b, c}, .goal = {b, c}}), kAbsent) << "replaced";

  EXPECT_EQ(progress_of({.moved = ListedClient{{1}, "a:1", "a:2"}}, {.members = {a}}), kDone);
  EXPECT_EQ(progress_of({.moved = ListedClient{{1}, "a:1", "a:9"}}, {.members = {a}}), kAbsent);

  const ChangeMembersRequest cancel{.purpose = ChangeMembersRequest::Purpose::kCancel};
  EXPECT_EQ(progress_of(cancel, {.members = {a}, .goal = {a, b}}), kAbsent);
  EXPECT_EQ(progress_of(cancel, {.members = {a}}), kDone);

  const ChangeMembersRequest finish{.purpose = ChangeMembersRequest::Purpose::kFinishUpgrade};
  EXPECT_EQ(progress_of(finish, {.version = 0, .members = {a}}), kAbsent);
  EXPECT_EQ(progress_of(finish, {.version = 2, .members = {a}, .goal = {a, b}}), kDone);
}

}  // namespace
}  // namespace holdfast::protocol_client
