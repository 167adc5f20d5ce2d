#include "protocol/client/request_traits.h"

#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/client/codec.h"

namespace holdfast::protocol_client {
namespace {

// Returns a space and the word for `value`.  `words` are in the order of the enumerators.
template <typename Enum>
std::string trait_word(RequestTraits::Stated<Enum> value, const std::vector<std::string>& words) {
  return " " + words.at(static_cast<std::size_t>(Enum(value)));
}

// The words are: name, role, since, entries, effect, forwarding, at_shutdown, counts_as, role_check
// and repeat.
std::string traits_text(const Request& request) {
  const RequestTraits traits = traits_of(request);
  const std::optional<Role> role = role_for(request);
  return std::string(std::string_view(traits.name)) + " " +
         std::string(role ? kRoleNames[static_cast<std::size_t>(*role)] : "-") + " " +
         std::to_string(std::uint16_t{traits.since}) + " " + std::to_string(entries_in(request)) +
         trait_word(traits.effect, {"-", "write", "admin"}) +
         trait_word(traits.forwarding, {"-", "forward", "redirect"}) +
         trait_word(traits.at_shutdown, {"-", "awaited"}) +
         trait_word(traits.counts_as, {"-", "reader", "writer"}) +
         trait_word(traits.role_check, {"-", "recheck"}) +
         trait_word(traits.repeat, {"-", "always", "answered", "query"});
}

struct TraitsRow {
  decltype(Request::body) body;
  const char* traits;
};

// Returns each released kind of request with its expected traits.  Programs of release 0.4.0
// rely on these traits, so a row must not change.
std::vector<TraitsRow> released_requests() {
  using Change = ChangeMembersRequest::Purpose;
  using Purpose = RetentionRequest::Purpose;
  const auto entry = std::make_shared<const std::string>("x");
  const IdempotencyKey key{1, 1};
  const ListedClient moved{{1}, "a:1", "a:2"};
  const auto change = [&](Change purpose) {
    return ChangeMembersRequest{.moved = moved, .purpose = purpose};
  };
  return {
      {AppendRequest{entry, key}, "append append 6 1 write forward awaited writer - always"},
      {AppendRequest{entry, key, {}, {{entry, key}}},
       "append append 6 2 write forward awaited writer - always"},
      {ReadRequest{}, "read read 6 0 - - - reader recheck -"},
      {TruncateRequest{}, "truncate truncate 6 0 write forward awaited - - -"},
      {StatusRequest{}, "status - 6 0 - - - - - -"},
      {CatchupRequest{}, "catchup read 6 0 - - - reader - -"},
      {HandOverRequest{{1}}, "hand_over administer 6 0 admin - - - - -"},
      {MembersRequest{}, "members - 6 0 - - - - - -"},
      {change(Change::kChange), "change_members administer 6 0 admin redirect awaited - - -"},
      {change(Change::kCancel), "change_members administer 6 0 admin redirect awaited - - -"},
      {change(Change::kFinishUpgrade),
       "change_members administer 6 0 admin redirect awaited - - -"},
      {change(Change::kCheckMove), "change_members administer 6 0 admin redirect awaited - - -"},
      {change(Change::kCallMoved), "change_members administer 6 0 admin redirect awaited - - -"},
      {change(Change::kMarkMoved), "change_members administer 6 0 admin redirect awaited - - -"},
      {ChangeMembersRequest{.purpose = Change::kFinishUpgrade, .format = kFormat5},
       "change_members administer 7 0 admin redirect awaited - - -"},
      {ChangeMembersRequest{.moved = moved, .also_moved = {moved}},
       "change_members administer 6 0 admin redirect awaited - - -"},
      {ListenersRequest{}, "listeners - 6 0 - - - - - -"},
      {KickListenerRequest{}, "kick_listener administer 6 0 admin - - - - -"},
      {ResetUpstreamsRequest{}, "reset_upstreams administer 6 0 admin - - - - -"},
      {FindRequest{}, "find read 6 0 - - - - - -"},
      {RetentionRequest{Purpose::kShow}, "retention read 6 0 - forward awaited - - answered"},
      {RetentionRequest{Purpose::kSet},
       "retention administer 6 0 admin forward awaited - - answered"},
      {RetentionRequest{Purpose::kHold}, "retention read 6 0 admin forward awaited - - answered"},
      {RetentionRequest{Purpose::kRelease},
       "retention read 6 0 admin forward awaited - - answered"},
      {RetentionRequest{Purpose::kCarryOut},
       "retention administer 6 0 admin forward awaited - - answered"},
      {RetentionRequest{Purpose::kPin}, "retention read 6 0 admin forward awaited - - answered"},
      {RetentionRequest{Purpose::kSetRoles},
       "retention administer 6 0 admin forward awaited - - answered"},
      {SubmitRequest{entry, key}, "submit append 6 1 write forward awaited writer - always"},
      {QueryRequest{}, "query read 6 0 - - - reader recheck query"},
  };
}

TEST(RequestTraits, OfReleasedRequestsStayAsTheyAre) {
  for (const TraitsRow& row : released_requests())
    EXPECT_EQ(traits_text({.body = row.body}), row.traits);
}

TEST(RequestTraits, AnOlderMemberGetsNoRequestThatItDoesNotKnow) {
  for (const TraitsRow& row : released_requests()) {
    SCOPED_TRACE(row.traits);
    const Request request{.body = row.body};
    const std::uint16_t since = traits_of(request).since;
    for (std::uint16_t version = kClientVersionMin; version <= kClientVersion; ++version) {
      const auto refusal = too_new_for(version, request);
      ASSERT_EQ(refusal.has_value(), version < since) << version;
      if (!refusal) continue;
      EXPECT_EQ(refusal->kind, ErrorKind::kBadRequest);
      EXPECT_TRUE(refusal->text.ends_with("upgrade it"));
    }
  }
}

TEST(RequestTraits, SurviveTheEncoding) {
  for (const TraitsRow& row : released_requests()) {
    const auto decoded = decode_request(encode(Request{.body = row.body}));
    ASSERT_TRUE(decoded.has_value()) << row.traits;
    EXPECT_EQ(traits_text(*decoded), row.traits);
    EXPECT_EQ(request_name(row.body.index()), std::string_view(traits_of(*decoded).name));
  }
}

TEST(RequestTraits, EachKindHasANameOfItsOwn) {
  std::set<std::string_view> names;
  for (std::size_t index = 0; index < std::variant_size_v<decltype(Request::body)>; ++index)
    EXPECT_TRUE(names.insert(request_name(index)).second) << request_name(index);
}

}  // namespace
}  // namespace holdfast::protocol_client
