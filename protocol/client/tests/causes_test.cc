#include "protocol/client/causes.h"

#include <string>

#include <gtest/gtest.h>

namespace holdfast::protocol_client {
namespace {

TEST(ErrorCauses, AnotherClusterIsKnownByItsCauseAndNotByTheWords) {
  Failed failed{.kind = ErrorKind::kRefused, .text = std::string(verdict_text(Verdict::kCluster))};
  EXPECT_FALSE(is_other_cluster(failed));
  failed.text = "other words";
  failed.cause = cause_of(Verdict::kCluster);
  EXPECT_TRUE(is_other_cluster(prefixed("member 1: ", failed)));
}

TEST(ErrorCauses, AnEntryStaysTooLargeWhenItsOutcomeBecomesUnknown) {
  Failed failed{.kind = ErrorKind::kTooLarge};
  make_unknown(failed);
  EXPECT_FALSE(is_too_large({.kind = failed.kind, .text = failed.text}));
  failed.text = "other words";
  EXPECT_TRUE(is_too_large(failed));
}

}  // namespace
}  // namespace holdfast::protocol_client
