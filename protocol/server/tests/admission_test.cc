#include "protocol/server/admission.h"

#include <memory>
#include <optional>

#include <gtest/gtest.h>

#include "protocol/server/tests/test_loop.h"

namespace holdfast::protocol_service {
namespace {

class UnreadJournal final : public Journal {
 public:
  void say(Level, std::string_view, const Fields&) override {}
};

TEST(Admission, AWaitingReadGetsNoPageAfterItsRoleWasTaken) {
  TestLoop loop;
  UnreadJournal journal;
  Roles roles;
  roles.grant(Role::kRead, "audit");
  Admission admission(loop, journal, roles, {});
  std::optional<Response> got;
  Request read{.body = ReadRequest{}, .peer = std::make_shared<const Peer>(Peer{"audit"})};
  Admission::Reply waiting = [&](Response response) { got = std::move(response); };
  ASSERT_FALSE(admission.admit(read, waiting).has_value());
  ASSERT_FALSE(got.has_value());
  admission.set_roles(Roles());
  waiting({.body = Entries{}});
  ASSERT_TRUE(std::holds_alternative<Failed>(got->body));
  EXPECT_EQ(std::get<Failed>(got->body).kind, ErrorKind::kNotAllowed);
}

}  // namespace
}  // namespace holdfast::protocol_service
