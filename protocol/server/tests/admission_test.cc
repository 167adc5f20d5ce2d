#include "protocol/server/admission.h"

#include <memory>
#include <optional>

#include <gtest/gtest.h>

#include "protocol/server/tests/test_loop.h"
#include "protocol/server/wanted_retention.h"

namespace holdfast::protocol_server {
namespace {

class UnreadJournal final : public Journal {
 public:
  void say(Level, std::string_view, const Fields&) override {}
};

class AdmissionTest : public testing::Test {
 protected:
  void choose(Access access) {
    MemberList list = members_.describe();
    ++list.version;
    list.format = kNewestFormat;
    list.access = std::move(access);
    members_.take_over(MemberListPtr(std::move(list)));
  }

  Admission admission(std::optional<Roles> first_roles = {}) {
    return {loop_,
            journal_,
            {.members = members_,
             .callers = Callers::kIdentified,
             .first_roles = std::move(first_roles),
             .knows_settings = [this] { return knows_settings_; }}};
  }

  static std::optional<ErrorKind> refusal_of_read(Admission admission, const Peer& peer) {
    Request read{.body = ReadRequest{}, .peer = std::make_shared<const Peer>(peer)};
    Admission::Reply reply = [](const Response&) {};
    const auto refusal = admission.admit(read, reply);
    return refusal ? std::optional(refusal->kind) : std::nullopt;
  }

  TestLoop loop_;
  UnreadJournal journal_;
  Members members_{Membership({NodeId{1}})};
  bool knows_settings_ = true;
};

TEST_F(AdmissionTest, AWaitingReadGetsNoPageAfterItsRoleWasTaken) {
  choose({.roles = {{"read", {"audit"}}}});
  Admission checking = admission();
  std::optional<Response> got;
  Request read{.body = ReadRequest{}, .peer = std::make_shared<const Peer>(Peer{"audit"})};
  Admission::Reply waiting = [&](Response response) { got = std::move(response); };
  ASSERT_FALSE(checking.admit(read, waiting).has_value());
  ASSERT_FALSE(got.has_value());
  choose({.roles = {{"read", {}}}});
  waiting({.body = Entries{}});
  ASSERT_TRUE(std::holds_alternative<Failed>(got->body));
  EXPECT_EQ(std::get<Failed>(got->body).kind, ErrorKind::kNotAllowed);
}

TEST_F(AdmissionTest, WithoutRolesOnlyMembersPass) {
  choose({});
  EXPECT_EQ(refusal_of_read(admission(), {"audit"}), ErrorKind::kNotAllowed);
  EXPECT_EQ(refusal_of_read(admission(), {"member", true}), std::nullopt);
  EXPECT_NE(admission().why_all_are_refused(), "");
}

TEST_F(AdmissionTest, NobodyReadsAtAMachineThatDoesNotKnowTheRoles) {
  choose({.roles = {{"read", {"*"}}}});
  knows_settings_ = false;
  EXPECT_EQ(refusal_of_read(admission(), {"audit"}), ErrorKind::kNotReady);
  EXPECT_EQ(refusal_of_read(admission(), {"member", true}), ErrorKind::kNotReady);
}

TEST_F(AdmissionTest, TheFileCountsUntilTheLogHasItsFirstRoles) {
  choose({.roles = {{"read", {"*"}}}});
  EXPECT_EQ(refusal_of_read(admission(Roles()), {"audit"}), ErrorKind::kNotAllowed);
  choose({.roles = {{"read", {"*"}}}, .authors = {{kFirstRoles, {}}}});
  EXPECT_EQ(refusal_of_read(admission(Roles()), {"audit"}), std::nullopt);
}

TEST(FirstRolesOfALog, AllowExactlyWhatFileAndLogAllowedTogether) {
  const std::vector<RoleTable> tables{{{"administer", {"*"}}},
                                      {{"administer", {"ops"}}, {"append", {"shop"}}},
                                      {{"read", {"*"}}, {"truncate", {"ops", "shop"}}},
                                      {{"administer", {"shop"}}, {"read", {"audit"}}},
                                      {{"read", {}}}};
  const auto propose = [](const RoleTable& file, MemberList& list) {
    const RetentionRequest body{
        .purpose = RetentionRequest::Purpose::kSetRoles, .now_ms = 1, .roles = file};
    EXPECT_EQ(apply_settings({.body = body}, 1, list), std::nullopt);
  };
  for (const RoleTable& log : tables) {
    for (const RoleTable& file : tables) {
      MemberList list{.format = kNewestFormat, .access = {.roles = log}};
      propose(file, list);
      propose(tables.back(), list);
      for (const Role role : {Role::kRead, Role::kAppend, Role::kTruncate, Role::kAdminister}) {
        for (const char* const name : {"ops", "shop", "audit", "stranger"}) {
          EXPECT_EQ(has_role(list.access.roles, role, name),
                    has_role(log, role, name) && has_role(file, role, name));
        }
      }
    }
  }
}

}  // namespace
}  // namespace holdfast::protocol_server
