// These tests cover what the conformance suite leaves out: unknown callers, garbage, and members
// that come and go.

#include "real/ports/member_network.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "real/ports/test_machine.h"
#include "real/wire/descriptor.h"

namespace holdfast::real {
namespace {

// A listening socket whose backlog is full, so that further connection attempts get no answer.
class BlackHole {
 public:
  // `at` must be a numeric address of this machine.
  explicit BlackHole(const Address& at) {
    addrinfo hints{};
    hints.ai_flags = AI_NUMERICHOST;
    hints.ai_socktype = SOCK_STREAM;
    HOLDFAST_CHECK(::getaddrinfo(at.host.c_str(), std::to_string(at.port).c_str(), &hints, &at_) ==
                   0);
    const int on = 1;
    const int fd = make();
    ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    HOLDFAST_CHECK(::bind(fd, at_->ai_addr, at_->ai_addrlen) == 0 && ::listen(fd, 0) == 0);
    while (fill()) {
    }
  }

  ~BlackHole() { ::freeaddrinfo(at_); }

 private:
  int make() {
    sockets_.emplace_back(::socket(at_->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    return sockets_.back().get();
  }

  // Adds one connection to the backlog.  Returns false if the backlog is full.
  bool fill() {
    const int fd = make();
    ::connect(fd, at_->ai_addr, at_->ai_addrlen);
    pollfd wait{.fd = fd, .events = POLLOUT, .revents = 0};
    return ::poll(&wait, 1, 200) == 1;
  }

  addrinfo* at_ = nullptr;
  std::vector<Descriptor> sockets_;
};

class MemberNetworkTest : public ::testing::Test {
 protected:
  struct Member {
    std::vector<std::string> received;
    std::unique_ptr<MemberNetwork> network;
    std::vector<NodeId> disconnected;
  };

  MemberNetworkTest() : members_(loopback_members(loop_, 3)) {}

  std::unique_ptr<Member> make(NetworkOptions options) {
    auto member = std::make_unique<Member>();
    Member* const raw = member.get();
    member->network = std::make_unique<MemberNetwork>(
        loop_,
        random_,
        journal_,
        std::move(options),
        MemberNetwork::Callbacks{
            .deliver = [raw](const Frame& frame) { raw->received.push_back(*frame); },
            .disconnected = [raw](NodeId id) { raw->disconnected.push_back(id); }});
    return member;
  }

  std::unique_ptr<Member> open(NetworkOptions options) {
    auto member = make(std::move(options));
    const auto opened = member->network->open();
    EXPECT_TRUE(opened.has_value()) << (opened ? "" : opened.error());
    return member;
  }

  std::unique_ptr<Member> open(std::uint8_t id) {
    return open(network_options(NodeId{id}, members_));
  }

  // Connects to member 1, sends `frames` and stays connected.  `ended` is incremented when the
  // connection ends.
  ConnectionPtr hold(const std::vector<std::string>& frames, int& ended) {
    const auto self = std::make_shared<Connection*>();
    ConnectionPtr connection =
        dial(loop_,
             members_[0].address,
             {.frame_bytes_max = 1024, .queue_bytes_max = 1 << 20},
             {.connected =
                  [self, frames] {
                    for (const std::string& frame : frames)
                      (*self)->send(std::make_shared<const std::string>(frame));
                  },
              .frame = nullptr,
              .closed = [&ended](const std::string&) { ++ended; }});
    *self = connection.get();
    return connection;
  }

  // Like hold(), but it first completes the handshake as member 2.
  ConnectionPtr join(const std::vector<std::string>& frames, int& ended) {
    const auto self = std::make_shared<Connection*>();
    const auto greet = [this, self] {
      const Hello hello{.cluster = 77, .log = 1, .config = 5, .sender = {2}, .receiver = {1}};
      (*self)->send(frame(encode(hello)));
    };
    const auto answer = [this, self, frames](const Frame& bytes) {
      const auto welcome = decode_welcome(*bytes);
      ASSERT_TRUE(welcome.has_value());
      EXPECT_EQ(welcome->version, kWireVersion);
      (*self)->send(frame(encode_proof(welcome->challenge)));
      for (const std::string& said : frames)
        (*self)->send(frame(said));
    };
    ConnectionPtr connection = dial(
        loop_,
        members_[0].address,
        {.frame_bytes_max = 1024, .queue_bytes_max = 1 << 20},
        {.connected = greet, .frame = answer, .closed = [&ended](const std::string&) { ++ended; }});
    *self = connection.get();
    return connection;
  }

  // Returns the options of member `id` in a release whose newest version is `newest`.
  NetworkOptions older(std::uint8_t id, std::uint16_t newest) const {
    NetworkOptions options = network_options(NodeId{id}, members_);
    options.hello.version_min = 1;
    options.hello.version_max = newest;
    return options;
  }

  // Records the frames that member `id` sends to member 1, from its hello up to the frame `last`.
  std::vector<std::string> recorded(std::uint8_t id, const std::string& last) {
    std::vector<std::string> said;
    ConnectionPtr caller;
    const auto listener = TcpListener::open(
        loop_,
        members_[0].address,
        {.frame_bytes_max = 1024, .queue_bytes_max = 1024},
        [&](ConnectionPtr connection) {
          caller = std::move(connection);
          caller->start({.connected = nullptr,
                         .frame =
                             [&](const Frame& frame) {
                               said.push_back(*frame);
                               if (said.size() > 1) return;
                               const Welcome welcome{Verdict::kWelcome, 1024, kWireVersion, 12345};
                               caller->send(std::make_shared<const std::string>(encode(welcome)));
                             },
                         .closed = nullptr});
        });
    EXPECT_TRUE(listener.has_value());
    const auto member = open(id);
    member->network->send({1}, frame(last));
    EXPECT_TRUE(run_until(loop_, [&] { return !said.empty() && said.back() == last; }));
    if (caller) caller->close();
    return said;
  }

  // Connects to member 1 and sends `frames`.  Returns the answers up to the end of the connection.
  std::vector<std::string> call(const std::vector<std::string>& frames) {
    std::vector<std::string> answers;
    bool ended = false;
    ConnectionPtr connection;
    connection = dial(loop_,
                      members_[0].address,
                      {.frame_bytes_max = 1024, .queue_bytes_max = 1 << 20},
                      {.connected =
                           [&] {
                             for (const std::string& frame : frames)
                               connection->send(std::make_shared<const std::string>(frame));
                           },
                       .frame = [&](const Frame& frame) { answers.push_back(*frame); },
                       .closed = [&](const std::string&) { ended = true; }});
    EXPECT_TRUE(run_until(loop_, [&] { return ended; })) << "the connection did not end";
    return answers;
  }

  Frame frame(std::string bytes) { return std::make_shared<const std::string>(std::move(bytes)); }

  EventLoop loop_;
  OsRandom random_;
  CapturingJournal journal_;
  std::vector<MemberAddress> members_;
};

TEST_F(MemberNetworkTest, AMemberThatComesLaterIsReached) {
  const auto one = open(1);
  ASSERT_TRUE(run_until(loop_, [&] { return journal_.count("member_unreachable member=2") > 0; }));
  one->network->send({2}, frame("lost, or not"));
  EXPECT_FALSE(one->network->links().at({2}).up);
  EXPECT_EQ(one->network->links().count({1}), 0u);
  auto two = open(2);
  ASSERT_TRUE(run_until(loop_, [&] { return one->network->connected() == 1; }));
  one->network->send({2}, frame("first"));
  EXPECT_TRUE(one->network->links().at({2}).up);
  // The frame stays queued until the loop runs.
  EXPECT_GE(one->network->links().at({2}).queued_bytes, 5u);
  ASSERT_TRUE(run_until(loop_, [&] { return !two->received.empty(); }));
  EXPECT_EQ(two->received.back(), "first");
  EXPECT_EQ(one->network->links().at({2}).queued_bytes, 0u);

  // Member 2 stops, and then starts again.
  two.reset();
  ASSERT_TRUE(run_until(loop_, [&] { return one->network->connected() == 0; }));
  two = open(2);
  ASSERT_TRUE(run_until(loop_, [&] { return one->network->connected() == 1; }));
  one->network->send({2}, frame("again"));
  ASSERT_TRUE(run_until(loop_, [&] { return !two->received.empty(); }));
  EXPECT_EQ(two->received.back(), "again");
  // Member 1 logs that member 2 is unreachable once for each distinct reason, and not once for each
  // attempt to connect.  The test allows for up to three reasons.
  EXPECT_LE(journal_.count("member_unreachable member=2"), 3u);
}

// The members are upgraded to the next release one by one, and downgraded again.
TEST_F(MemberNetworkTest, AMemberOfTheNextVersionSpeaksThisOne) {
  const auto of_versions = [&](std::uint8_t id, std::uint16_t min, std::uint16_t max) {
    NetworkOptions options = network_options(NodeId{id}, members_);
    options.hello.version_min = min;
    options.hello.version_max = max;
    return open(std::move(options));
  };
  const auto exchange = [&](Member& a, NodeId to_b, Member& b, NodeId to_a) {
    ASSERT_TRUE(run_until(
        loop_, [&] { return a.network->connected() == 1 && b.network->connected() == 1; }));
    a.network->send(to_b, frame("there"));
    b.network->send(to_a, frame("and back"));
    ASSERT_TRUE(run_until(loop_, [&] { return !a.received.empty() && !b.received.empty(); }));
    EXPECT_EQ(b.received.back(), "there");
    EXPECT_EQ(a.received.back(), "and back");
    a.received.clear();
  };
  auto one = of_versions(1, 6, 6);
  auto two = of_versions(2, 6, 7);
  exchange(*one, {2}, *two, {1});
  EXPECT_EQ(
      journal_.count("member_connected member=1") + journal_.count("member_connected member=2"),
      2u);
  EXPECT_EQ(journal_.count("version=6"), 2u);
  two.reset();
  ASSERT_TRUE(run_until(loop_, [&] { return one->network->connected() == 0; }));
  two = of_versions(2, 6, 6);
  exchange(*one, {2}, *two, {1});
  // Once all members run the next release, they speak the next version, and refuse an old member.
  one.reset();
  two.reset();
  two = of_versions(2, 7, 7);
  one = of_versions(1, 6, 7);
  exchange(*one, {2}, *two, {1});
  EXPECT_EQ(journal_.count("version=7"), 2u);
  one.reset();
  one = of_versions(1, 6, 6);
  EXPECT_TRUE(run_until(loop_, [&] {
    return journal_.count(
               "it refused the connection: no common version of the wire protocol: upgrade") > 0;
  }));
  EXPECT_EQ(two->network->connected(), 0u);
}

TEST_F(MemberNetworkTest, AMemberBeforeThePreviousReleaseIsRefusedInBothDirections) {
  const auto one = open(1);
  const auto two = open(older(2, kWireVersionMin - 1));
  const std::string why =
      "no common version of the wire protocol: the other machine runs a release before 0.4.0; stop";
  EXPECT_TRUE(run_until(loop_, [&] {
    return journal_.count("port=members why=" + why) > 0 &&
           journal_.count("it refused the connection: " + why) > 0;
  }));
  EXPECT_EQ(one->network->connected() + two->network->connected(), 0u);
}

TEST_F(MemberNetworkTest, ThePreviousReleaseIsConnectedAtOnceWhenTheRequirementFalls) {
  const auto slow = [](NetworkOptions options) {
    options.reconnect_min = options.reconnect_max = Duration::seconds(600);
    return options;
  };
  NetworkOptions options = network_options(NodeId{1}, members_);
  options.hello.version_min = kWireVersion;
  const auto two = open(slow(older(2, kWireVersionMin)));
  const auto one = open(slow(std::move(options)));
  ASSERT_TRUE(run_until(loop_, [&] {
    return journal_.count("member_unreachable member=1") == 1 &&
           journal_.count("member_unreachable member=2") == 1;
  }));
  EXPECT_GT(journal_.count("if this lasts, upgrade that machine too"), 0u);
  one->network->require_version(kWireVersionMin);
  EXPECT_TRUE(run_until(
      loop_, [&] { return one->network->connected() == 1 && two->network->connected() == 1; }));
}

TEST_F(MemberNetworkTest, NoFrameOfThePreviousReleasePassesOnceTheRequirementRises) {
  const auto one = open(1);
  const auto two = open(older(2, kWireVersionMin));
  two->network->send({1}, frame("before"));
  ASSERT_TRUE(
      run_until(loop_, [&] { return !one->received.empty() && one->network->connected() == 1; }));
  one->network->require_version(kWireVersion);
  EXPECT_EQ(one->network->connected(), 0u);
  one->network->send({2}, frame("after"));
  two->network->send({1}, frame("after"));
  EXPECT_TRUE(run_until(loop_, [&] {
    return journal_.count(
               "port=members why=no common version of the wire protocol: the other "
               "machine runs release 0.4.0") > 0;
  }));
  EXPECT_EQ(one->received, std::vector<std::string>{"before"});
  EXPECT_TRUE(two->received.empty());
}

TEST_F(MemberNetworkTest, OthersAreToldThatAMembersConnectionEnded) {
  const auto one = open(1);
  auto two = open(2);
  ASSERT_TRUE(run_until(loop_, [&] { return one->network->connected() == 1; }));
  two->network->send({1}, frame("hello"));
  ASSERT_TRUE(run_until(loop_, [&] { return one->received.size() == 1; }));
  EXPECT_TRUE(one->disconnected.empty());
  two.reset();
  ASSERT_TRUE(run_until(loop_, [&] { return !one->disconnected.empty(); }));
  EXPECT_EQ(one->disconnected, (std::vector<NodeId>{NodeId{2}}));
}

TEST_F(MemberNetworkTest, AnAttemptThatIsNotTakenIsGivenUp) {
  auto hole = std::make_unique<BlackHole>(members_[1].address);
  NetworkOptions options = network_options(NodeId{1}, members_);
  options.call_deadline = Duration::milliseconds(300);
  const auto one = open(std::move(options));
  ASSERT_TRUE(run_until(loop_, [&] {
    return journal_.count("member_unreachable member=2") == 1 &&
           journal_.count("why=no answer in time") == 1;
  }));
  hole.reset();
  const auto two = open(2);
  EXPECT_TRUE(run_until(loop_, [&] { return one->network->connected() == 1; }));
}

TEST_F(MemberNetworkTest, AnAddressThatSaysNothingGivesWayToTheNext) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  ASSERT_EQ(::getaddrinfo("localhost", nullptr, &hints, &found), 0);
  const bool two_addresses = found->ai_family == AF_INET6 && found->ai_next != nullptr;
  ::freeaddrinfo(found);
  if (!two_addresses) GTEST_SKIP() << "localhost is not ::1 and 127.0.0.1 on this machine";
  const BlackHole hole({"::1", members_[1].address.port});
  const auto two = open(2);
  NetworkOptions options = network_options(NodeId{1}, members_);
  options.members[1].address.host = "localhost";
  const auto one = open(std::move(options));
  EXPECT_TRUE(run_until(loop_, [&] { return one->network->connected() == 1; }));
  EXPECT_EQ(journal_.count("why=no answer in time"), 0u);
}

TEST_F(MemberNetworkTest, WhoeverTakesACallAndSaysNothingIsCalledAgain) {
  std::vector<ConnectionPtr> taken;
  auto listener = TcpListener::open(loop_, members_[1].address, {}, [&](ConnectionPtr connection) {
    taken.push_back(std::move(connection));
  });
  ASSERT_TRUE(listener.has_value());
  NetworkOptions options = network_options(NodeId{1}, members_);
  options.call_deadline = Duration::milliseconds(100);
  const auto one = open(std::move(options));
  ASSERT_TRUE(run_until(loop_, [&] { return taken.size() == 2; }));
  EXPECT_EQ(journal_.count("why=no answer in time"), 1u);
  listener->reset();
  const auto two = open(2);
  ASSERT_TRUE(run_until(loop_, [&] { return one->network->connected() == 1; }));
  // The deadline no longer applies once the connection is established.
  EXPECT_FALSE(run_until(
      loop_, [&] { return one->network->connected() == 0; }, Duration::milliseconds(300)));
}

// An eavesdropper sends the frames that member 2 has sent on an earlier connection.  Member 1 must
// refuse them, and must keep its connection to the real member 2.
TEST_F(MemberNetworkTest, AHelloThatIsRepeatedIsNoMembers) {
  const std::vector<std::string> said = recorded(2, "old news");
  ASSERT_EQ(said.size(), 3u);
  ASSERT_TRUE(decode_hello(said[0]).has_value());
  journal_.lines.clear();
  NetworkOptions options = network_options(NodeId{1}, members_);
  options.hello_deadline = Duration::milliseconds(500);
  const auto one = open(std::move(options));
  const auto two = open(2);
  ASSERT_TRUE(run_until(loop_, [&] { return two->network->connected() == 1; }));
  two->network->send({1}, frame("before"));
  ASSERT_TRUE(run_until(loop_, [&] { return one->received.size() == 1; }));
  int ended = 0;
  const std::vector<ConnectionPtr> thieves = {hold(said, ended), hold({said[0]}, ended)};
  ASSERT_TRUE(run_until(loop_, [&] { return ended == 2; }));
  two->network->send({1}, frame("after"));
  ASSERT_TRUE(run_until(loop_, [&] { return one->received.size() == 2; }));
  EXPECT_EQ(one->received, (std::vector<std::string>{"before", "after"}));
  EXPECT_TRUE(one->disconnected.empty()) << "the member is taken for gone";
  EXPECT_EQ(journal_.count("member_unreachable member=1"), 0u) << "it was cut off";
  EXPECT_EQ(one->network->counters().refused, 2u);
}

// A member connects again while its old connection still looks open, as happens when its host has
// vanished without closing that connection.
TEST_F(MemberNetworkTest, AMemberThatCallsAgainTakesThePlaceOfItsOldConnection) {
  const auto one = open(1);
  int ended = 0;
  const ConnectionPtr first = join({"first"}, ended);
  ASSERT_TRUE(run_until(loop_, [&] { return one->received.size() == 1; }));
  const ConnectionPtr second = join({"second"}, ended);
  ASSERT_TRUE(run_until(loop_, [&] { return one->received.size() == 2 && ended == 1; }));
  EXPECT_TRUE(one->disconnected.empty());
  second->close();
  EXPECT_TRUE(run_until(loop_, [&] { return !one->disconnected.empty(); }));
}

// Two processes have the same member id, as happens when a machine is cloned.  Each of them
// connects again at once when it loses its connection.
TEST_F(MemberNetworkTest, ASecondProcessWithAMembersIdIsRefused) {
  const auto one = open(1);
  const auto two = open(2);
  ASSERT_TRUE(run_until(loop_, [&] { return two->network->connected() == 1; }));
  std::vector<MemberAddress> elsewhere = members_;
  elsewhere[1].address.port = 0;
  const auto clone = open(network_options(NodeId{2}, elsewhere));
  ASSERT_TRUE(run_until(loop_, [&] { return journal_.count("a second process uses it") > 0; }));
  EXPECT_EQ(journal_.count("member_runs_twice member=2 from=127.0.0.1:"), 1u);
  EXPECT_TRUE(run_until(
      loop_, [&] { return two->network->connected() + clone->network->connected() == 1; }));
}

TEST_F(MemberNetworkTest, ALinkThatComesAndGoesSaysSoALimitedNumberOfTimes) {
  int calls = 0;
  std::vector<ConnectionPtr> taken;
  const auto listener = TcpListener::open(
      loop_,
      members_[1].address,
      {.frame_bytes_max = 1024, .queue_bytes_max = 1024},
      [&](ConnectionPtr connection) {
        const auto answer = [&calls, caller = connection.get()](const Frame&) {
          caller->send(std::make_shared<const std::string>(encode(Welcome{})));
          caller->finish();
          ++calls;
        };
        connection->start({.connected = nullptr, .frame = answer, .closed = nullptr});
        taken.push_back(std::move(connection));
      });
  ASSERT_TRUE(listener.has_value());
  NetworkOptions options = network_options(NodeId{1}, members_);
  options.reconnect_min = Duration::milliseconds(1);
  const auto one = open(std::move(options));
  ASSERT_TRUE(run_until(loop_, [&] { return calls > 30; }));
  EXPECT_EQ(journal_.count(" member=2 "), 20u);
  for (const ConnectionPtr& connection : taken)
    connection->close();
}

// The resolver reads a plain number as an IPv4 address, so 2130706433 is a name for 127.0.0.1 on
// every machine.
TEST_F(MemberNetworkTest, ANameThatStandsForLoopbackIsWarnedOf) {
  members_[0].address.host = "2130706433";
  open(1);
  EXPECT_EQ(journal_.count("listens_on_loopback"), 0u) << "the others are on loopback as well";
  members_[1].address.host = "192.0.2.1";
  NetworkOptions options = network_options(NodeId{1}, members_);
  // A newcomer (a machine that has yet to join) calls no member, so the test sends nothing to
  // 192.0.2.1.
  options.is_newcomer = true;
  open(std::move(options));
  EXPECT_EQ(journal_.count("listens_on_loopback address=2130706433:"), 1u);
}

TEST_F(MemberNetworkTest, AMemberOfAnotherClusterIsRefusedAndToldWhy) {
  const auto one = open(1);
  NetworkOptions foreign = network_options(NodeId{2}, members_);
  foreign.hello.cluster = 78;
  const auto two = open(std::move(foreign));
  ASSERT_TRUE(run_until(loop_, [&] {
    return journal_.count("connection_refused") > 0 &&
           journal_.count("it refused the connection: the cluster id differs") > 0;
  }));
  one->network->send({2}, frame("x"));
  two->network->send({1}, frame("y"));
  EXPECT_EQ(one->network->connected(), 0u);
  EXPECT_EQ(two->network->connected(), 0u);
  EXPECT_TRUE(one->received.empty());
}

TEST_F(MemberNetworkTest, StrangersAreRefusedByNameOfTheReason) {
  const auto one = open(1);
  const Hello good = {
      .cluster = 77, .log = 1, .config = 5, .sender = NodeId{2}, .receiver = NodeId{1}};
  const auto verdict_for = [&](const std::string& first) {
    const auto answers = call({first, "a frame that must not be handed over"});
    const auto welcome = answers.empty() ? std::nullopt : decode_welcome(answers[0]);
    return welcome ? std::optional(welcome->verdict) : std::nullopt;
  };
  Hello stranger = good;
  stranger.sender = NodeId{9};
  EXPECT_EQ(verdict_for(encode(stranger)), Verdict::kNoMember);
  Hello itself = good;
  itself.sender = NodeId{1};
  EXPECT_EQ(verdict_for(encode(itself)), Verdict::kNoMember);
  Hello client = good;
  client.party = Party::kClient;
  EXPECT_EQ(verdict_for(encode(client)), Verdict::kParty);
  EXPECT_EQ(verdict_for("short garbage"), Verdict::kGarbage);
  // A frame that is longer than any hello gets no answer at all.
  EXPECT_EQ(verdict_for(std::string(500, 'x')), std::nullopt);
  EXPECT_EQ(one->network->counters().refused, 5u);
  EXPECT_TRUE(one->received.empty());
}

TEST_F(MemberNetworkTest, ManyStrangersAreOneLine) {
  const auto one = open(1);
  for (int i = 0; i < 30; ++i)
    call({"garbage"});
  EXPECT_EQ(journal_.count("connection_refused"), 1u);
  EXPECT_EQ(one->network->counters().refused, 30u);
}

TEST_F(MemberNetworkTest, WhoSaysNothingIsSentAway) {
  NetworkOptions options = network_options(NodeId{1}, members_);
  options.hello_deadline = Duration::milliseconds(50);
  const auto one = open(std::move(options));
  EXPECT_TRUE(call({}).empty());
  EXPECT_EQ(journal_.count("it sent no hello in time"), 1u);
}

TEST_F(MemberNetworkTest, SilentStrangersAreBoundedAndGiveWay) {
  NetworkOptions options = network_options(NodeId{1}, members_);
  options.strangers_max = 4;
  options.hello_deadline = Duration::seconds(60);
  const auto one = open(std::move(options));
  std::vector<ConnectionPtr> silent;
  int ended = 0;
  for (int i = 0; i < 10; ++i)
    silent.push_back(hold({}, ended));
  EXPECT_TRUE(run_until(loop_, [&] { return ended == 6; }));
  const auto two = open(2);
  EXPECT_TRUE(run_until(loop_, [&] { return two->network->connected() == 1; }))
      << "strangers keep a member out";
  EXPECT_EQ(one->network->counters().refused, 7u);
  EXPECT_EQ(journal_.count("connection_refused"), 1u);
  EXPECT_EQ(journal_.count("the oldest was closed"), 1u);
}

TEST_F(MemberNetworkTest, WhenThereAreNoDescriptorsThatIsTold) {
  if (kSanitizerWantsDescriptors) GTEST_SKIP() << "the sanitizer wants descriptors of its own";
  const auto one = open(1);
  CallsWithoutDescriptors calls(members_[0].address.port);
  EXPECT_TRUE(run_until(loop_, [&] { return journal_.count("cannot_accept") > 0; }));
  calls.restore_limit();
  EXPECT_EQ(journal_.count("cannot_accept port=members why=Too many open files"), 1u);
  const auto two = open(2);
  EXPECT_TRUE(run_until(loop_, [&] { return two->network->connected() == 1; }));
}

TEST_F(MemberNetworkTest, AQueueThatIsFullDropsAndCounts) {
  NetworkOptions options = network_options(NodeId{1}, members_);
  options.limits.queue_bytes_max = 10'000;
  const auto one = open(std::move(options));
  for (int i = 0; i < 100; ++i)
    one->network->send({2}, frame(std::string(1'000, 'x')));
  EXPECT_EQ(one->network->counters().dropped, 90u);
  EXPECT_EQ(one->network->counters().sent, 10u);
}

TEST_F(MemberNetworkTest, AFrameThatTheOtherSideWouldNotReadIsDropped) {
  NetworkOptions small = network_options(NodeId{1}, members_);
  small.limits.frame_bytes_max = 1'000;
  const auto one = open(std::move(small));
  const auto two = open(2);
  two->network->send({1}, frame(std::string(1'001, 'w')));
  ASSERT_TRUE(run_until(loop_, [&] { return two->network->connected() == 1; }));
  EXPECT_EQ(two->network->counters().dropped, 1u);
  two->network->send({1}, frame(std::string(1'001, 'x')));
  EXPECT_EQ(two->network->counters().dropped, 2u);
  two->network->send({1}, frame(std::string(1'000, 'y')));
  ASSERT_TRUE(run_until(loop_, [&] { return !one->received.empty(); }));
  EXPECT_EQ(one->received, std::vector<std::string>{std::string(1'000, 'y')});
  EXPECT_EQ(two->network->connected(), 1u);
  EXPECT_EQ(journal_.count("frame_too_large"), 1u);
}

TEST_F(MemberNetworkTest, AMemberThatSendsMoreThanIsReadIsCutOff) {
  NetworkOptions small = network_options(NodeId{1}, members_);
  small.limits.frame_bytes_max = 100;
  const auto one = open(std::move(small));
  int ended = 0;
  const ConnectionPtr two = join({"short", std::string(101, 'x'), "never read"}, ended);
  ASSERT_TRUE(run_until(loop_, [&] { return ended == 1; }));
  EXPECT_EQ(one->received, std::vector<std::string>{"short"});
}

TEST_F(MemberNetworkTest, APortInUseIsAnErrorThatSaysWhatToDo) {
  const auto one = open(1);
  auto rival = make(network_options(NodeId{1}, members_));
  const auto opened = rival->network->open();
  ASSERT_FALSE(opened.has_value());
  EXPECT_THAT(opened.error(), ::testing::HasSubstr(members_[0].address.text()));
  EXPECT_THAT(opened.error(), ::testing::HasSubstr("another program uses this port"));
}

// --- machines that are not members

class LinesTest : public MemberNetworkTest {
 protected:
  struct Machine {
    std::vector<std::pair<ConnectionId, std::string>> heard;
    std::vector<std::string> ended;
    std::unique_ptr<MemberNetwork> network;
  };

  std::unique_ptr<Machine> start(NetworkOptions options) {
    auto machine = std::make_unique<Machine>();
    Machine* const raw = machine.get();
    machine->network = std::make_unique<MemberNetwork>(
        loop_,
        random_,
        journal_,
        std::move(options),
        MemberNetwork::Callbacks{
            .deliver = [](const Frame&) {},
            .disconnected = [](NodeId) {},
            .lines = {.deliver = [raw](
                                     ConnectionId line,
                                     const Frame& frame) { raw->heard.emplace_back(line, *frame); },
                      .ended = [raw](ConnectionId,
                                     const std::string& why) { raw->ended.push_back(why); }}});
    EXPECT_TRUE(machine->network->open());
    return machine;
  }

  // Returns the options of machine 3, which has no id yet.
  NetworkOptions newcomer() const {
    NetworkOptions options = network_options(NodeId{}, {members_[0], members_[1]});
    options.members.push_back({NodeId{}, members_[2].address});
    options.is_newcomer = true;
    options.hello.config = 0;
    return options;
  }
};

TEST_F(LinesTest, a_machine_without_an_id_calls_a_member_and_is_called) {
  const auto one = start(network_options(NodeId{1}, {members_[0], members_[1]}));
  const auto other = start(newcomer());
  other->network->lines().call({1}, members_[0].address.text());
  other->network->lines().send({1}, frame("question"));
  ASSERT_TRUE(run_until(loop_, [&] { return !one->heard.empty(); }));
  EXPECT_EQ(one->heard[0].second, "question");
  one->network->lines().send(one->heard[0].first, frame("answer"));
  ASSERT_TRUE(run_until(loop_, [&] { return !other->heard.empty(); }));
  EXPECT_EQ(other->heard[0], std::pair(ConnectionId{1}, std::string("answer")));
  EXPECT_EQ(one->network->connected(), 0u) << "it is no member";

  // Frames that were sent before hang_up() still arrive, and then the other side sees the end.
  other->network->lines().send({1}, frame("goodbye"));
  other->network->lines().hang_up({1});
  ASSERT_TRUE(run_until(loop_, [&] { return !one->ended.empty(); }));
  EXPECT_EQ(one->heard.back().second, "goodbye");
  EXPECT_TRUE(other->ended.empty());

  one->network->lines().call({1}, members_[2].address.text());
  one->network->lines().send({1}, frame("who are you?"));
  EXPECT_TRUE(run_until(loop_, [&] { return other->heard.size() == 2; }));
}

TEST_F(LinesTest, a_call_that_reaches_nobody_ends_with_a_reason) {
  const auto one = start(network_options(NodeId{1}, {members_[0]}));
  one->network->lines().call({1}, members_[1].address.text());
  one->network->lines().call({3}, "no address");
  ASSERT_TRUE(run_until(loop_, [&] { return one->ended.size() == 2; }));
  NetworkOptions foreign = network_options(NodeId{2}, {members_[1]});
  foreign.hello.cluster = 78;
  const auto two = start(std::move(foreign));
  one->network->lines().call({5}, members_[1].address.text());
  ASSERT_TRUE(run_until(loop_, [&] { return one->ended.size() == 3; }));
  EXPECT_THAT(one->ended.back(), ::testing::HasSubstr("the cluster id differs"));
}

TEST_F(LinesTest, the_required_version_holds_for_open_and_new_lines_in_both_directions) {
  const auto one = start(network_options(NodeId{1}, {members_[0]}));
  NetworkOptions options = newcomer();
  options.hello.version_max = kWireVersionMin;
  const auto other = start(std::move(options));
  const auto call_each_other = [&](ConnectionId line) {
    one->network->lines().call(line, members_[2].address.text());
    one->network->lines().send(line, frame("question"));
    other->network->lines().call(line, members_[0].address.text());
    other->network->lines().send(line, frame("question"));
  };
  call_each_other({1});
  ASSERT_TRUE(run_until(loop_, [&] { return !one->heard.empty() && !other->heard.empty(); }));
  one->network->require_version(kWireVersion);
  other->network->lines().send({1}, frame("another question"));
  other->network->lines().send(other->heard[0].first, frame("answer"));
  call_each_other({3});
  ASSERT_TRUE(run_until(loop_, [&] { return one->ended.size() == 3 && other->ended.size() == 3; }));
  EXPECT_THAT(one->ended, ::testing::Each(::testing::HasSubstr("upgrade that machine too")));
  EXPECT_EQ(one->heard.size(), 1u);
  EXPECT_EQ(other->heard.size(), 1u);
}

TEST_F(LinesTest, members_are_those_of_the_latest_list) {
  const auto one = open(network_options(NodeId{1}, {members_[0], members_[1]}));
  NetworkOptions options = newcomer();
  options.hello.sender = {3};
  options.members.back().id = {3};
  const auto three = open(std::move(options));
  EXPECT_TRUE(three->network->links().empty()) << "it is none yet";
  const std::vector<MemberAddress> list{members_[0], members_[2]};
  one->network->follow(list, 5);
  three->network->follow(list, 5);
  ASSERT_TRUE(run_until(loop_, [&] { return three->network->connected() == 1; }));
  three->network->send({1}, frame("vote"));
  ASSERT_TRUE(run_until(loop_, [&] { return !one->received.empty(); }));
  EXPECT_EQ(one->network->links().count({2}), 1u) << "it tells member 2 that it has left";
  three->network->follow({members_[0]}, 5);
  EXPECT_TRUE(three->network->links().empty());
}

}  // namespace
}  // namespace holdfast::real
