#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>

#include "protocol/client/cluster_client.h"
#include "protocol/client/codec.h"

namespace holdfast::protocol_client {
namespace {

// Describes how a member reacts to a query, and after what time.
struct Conduct {
  enum class Kind : std::uint8_t { kAnswers, kRefuses, kEnds, kIsFrozen };

  Kind kind = Kind::kAnswers;
  std::int64_t after_ms = 0;
};

// Member N listens on port N, and behaves as the Nth element of `conducts` says.
class ScriptedMembers final : public Dialer, private Random {
 public:
  explicit ScriptedMembers(std::vector<Conduct> conducts) : conducts_(std::move(conducts)) {}

  Instant now() const override { return now_; }

  void sleep_until(Instant then) override { now_ = std::max(now_, then); }

  Random& random() override { return *this; }

  ClientResult<std::unique_ptr<Channel>> open(const Address& to, const Hello&, Instant) override {
    return std::make_unique<Line>(*this, conducts_.at(to.port - 1u));
  }

  int queries = 0;

 private:
  class Line final : public Channel {
   public:
    Line(ScriptedMembers& members, Conduct conduct) : members_(members), conduct_(conduct) {}

    std::uint16_t version() const override { return kClientVersion; }

    std::size_t frame_bytes_max() const override { return 1 << 20; }

    bool is_readable() const override { return false; }

    Error send_frame(std::string_view body, Instant) const override {
      const Request request = *decode_request(body);
      const bool is_query = std::holds_alternative<QueryRequest>(request.body);
      members_.queries += is_query ? 1 : 0;
      if (conduct_.kind == Conduct::Kind::kIsFrozen) return "";
      std::optional<Response> response = Response{request.id, Answered{}};
      if (!is_query || conduct_.kind == Conduct::Kind::kRefuses) {
        response->body = Failed{.kind = ErrorKind::kNotReady, .text = "busy"};
      } else if (conduct_.kind == Conduct::Kind::kEnds) {
        response.reset();
      }
      due_.emplace(members_.now() + Duration::milliseconds(is_query ? conduct_.after_ms : 100),
                   std::move(response));
      return "";
    }

    Error receive_frame(Frame& frame, Instant deadline) override {
      const bool is_late = due_.empty() || due_.begin()->first > deadline;
      members_.sleep_until(is_late ? deadline : due_.begin()->first);
      if (is_late) return "no answer in time";
      const auto response = due_.extract(due_.begin()).mapped();
      if (!response) return "the connection ended";
      frame = std::make_shared<const std::string>(encode(*response, kClientVersion));
      return "";
    }

   private:
    ScriptedMembers& members_;
    const Conduct conduct_;
    // The responses by the time at which they arrive.  An empty response ends the connection.
    mutable std::multimap<Instant, std::optional<Response>> due_;
  };

  std::uint64_t draw(RandomStream) override { return 0; }

  const std::vector<Conduct> conducts_;
  Instant now_;
};

TEST(QueryCall, GoesOnOnlyFromAMemberThatIsNotWorkingOnTheQuery) {
  using enum Conduct::Kind;

  const struct {
    const char* name;
    std::vector<Conduct> conducts;
    bool is_answered;
    int queries;
    std::int64_t ms;
  } cases[] = {
      {"answered before the status request", {{kAnswers, 1550}, {}, {}}, true, 1, 1550},
      {"slow", {{kAnswers, 8000}, {}, {}}, true, 1, 8000},
      {"endless", {{kAnswers, 40'000}, {}, {}}, false, 1, 10'000},
      {"killed during the query", {{kEnds, 2000}, {}, {}}, false, 1, 2000},
      {"busy with another call", {{kRefuses, 2600}, {}, {}}, true, 2, 2600},
      {"frozen", {{kIsFrozen}, {}, {}}, true, 2, 3000},
      {"two frozen", {{kIsFrozen}, {kIsFrozen}, {}}, true, 3, 9050},
      {"one ends", {{kEnds, 1}, {}, {}}, true, 2, 1},
      {"two end", {{kEnds, 1}, {kEnds, 1}, {}}, false, 2, 2},
  };

  for (const auto& one : cases) {
    SCOPED_TRACE(one.name);
    ClientOptions options;
    for (std::uint8_t id = 1; id <= 3; ++id)
      options.members.push_back({NodeId{id}, *Address::parse("a:" + std::to_string(id))});
    auto owned = std::make_unique<ScriptedMembers>(one.conducts);
    const ScriptedMembers& members = *owned;
    ClusterClient client(options, std::move(owned));
    const auto answered = client.query("q", Duration::seconds(10));
    EXPECT_EQ(answered.has_value(), one.is_answered);
    EXPECT_TRUE(answered || answered.error().kind == ErrorKind::kUnreachable);
    EXPECT_EQ(members.queries, one.queries);
    EXPECT_EQ(members.now(), Instant() + Duration::milliseconds(one.ms));
    if (!answered) continue;
    // A second query on the same connection must succeed with one request.  That shows that the
    // first query left no unread response behind on the connection.
    EXPECT_TRUE(client.query("q", Duration::seconds(10)).has_value());
    EXPECT_EQ(members.queries, one.queries + 1);
  }
}

}  // namespace
}  // namespace holdfast::protocol_client
