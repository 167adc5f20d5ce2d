#include "real/endpoints/client_port.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/client/codec.h"

#include "real/ports/test_machine.h"

namespace holdfast::real {
namespace {

class ClientPortTest : public ::testing::Test {
 protected:
  // One connection, and the frames that it has received.
  struct Caller {
    ConnectionPtr connection;
    std::vector<std::string> frames;
    std::string ended;
  };

  ClientPortTest() {
    options_.address = loopback_members(loop_, 1)[0].address;
    options_.hello = hello();
    options_.hello.sender = NodeId{1};
  }

  ClientPort& open() {
    port_ = std::make_unique<ClientPort>(
        loop_, journal_, options_, [this](Request request, ClientPort::Reply reply) {
          requests_.emplace_back(std::move(request), std::move(reply));
        });
    const auto opened = port_->open();
    EXPECT_TRUE(opened.has_value()) << (opened ? "" : opened.error());
    return *port_;
  }

  Hello hello() const {
    return {.party = Party::kClient,
            .version_min = kClientVersionMin,
            .version_max = kClientVersion,
            .cluster = 5,
            .log = 1,
            .receiver = NodeId{1}};
  }

  // Opens a connection that sends these frames.
  std::unique_ptr<Caller> call(std::vector<std::string> frames) {
    auto caller = std::make_unique<Caller>();
    Caller* const raw = caller.get();
    raw->connection = dial(loop_,
                           options_.address,
                           {.frame_bytes_max = 1 << 20, .queue_bytes_max = 1 << 20},
                           {.connected = [raw, frames = std::move(frames)] { say(*raw, frames); },
                            .frame = [raw](const Frame& frame) { raw->frames.push_back(*frame); },
                            .closed = [raw](const std::string& why) { raw->ended = why; }});
    return caller;
  }

  static void say(Caller& caller, const std::vector<std::string>& frames) {
    for (const std::string& frame : frames)
      caller.connection->send(std::make_shared<const std::string>(frame));
  }

  static std::string status_request(std::uint64_t id) {
    return encode(Request{id, Duration::seconds(1), StatusRequest{}});
  }

  bool run(const std::function<bool()>& condition) { return run_until(loop_, condition); }

  EventLoop loop_;
  CapturingJournal journal_;
  ClientPortOptions options_;
  std::vector<std::pair<Request, ClientPort::Reply>> requests_;
  std::unique_ptr<ClientPort> port_;
};

TEST_F(ClientPortTest, RequestsGoInAndAnswersComeBackInAnyOrder) {
  open();
  const auto caller = call({encode(hello()), status_request(1), status_request(2)});
  ASSERT_TRUE(run([&] { return requests_.size() == 2; }));
  EXPECT_EQ(port_->waiting(), 2u);
  requests_[1].second({2, Written{Position{20}}});
  requests_[0].second({1, Written{Position{10}}});
  ASSERT_TRUE(run([&] { return caller->frames.size() == 3; }));
  EXPECT_EQ(decode_response(caller->frames[1])->id, 2u);
  EXPECT_EQ(decode_response(caller->frames[2])->id, 1u);
  EXPECT_EQ(port_->waiting(), 0u);
}

TEST_F(ClientPortTest, StrangersAreToldWhyAndSentAway) {
  open();
  Hello other = hello();
  other.cluster = 6;
  Hello member = hello();
  member.party = Party::kMember;
  const std::pair<std::string, Verdict> strangers[] = {{encode(other), Verdict::kCluster},
                                                       {encode(member), Verdict::kParty},
                                                       {"garbage", Verdict::kGarbage}};
  for (const auto& [first, verdict] : strangers) {
    const auto caller = call({first, status_request(1)});
    ASSERT_TRUE(run([&] { return !caller->ended.empty(); }));
    ASSERT_EQ(caller->frames.size(), 1u);
    EXPECT_EQ(decode_welcome(caller->frames[0])->verdict, verdict);
  }
  EXPECT_TRUE(requests_.empty());
  EXPECT_EQ(journal_.count("connection_refused"), 3u);
}

TEST_F(ClientPortTest, OnlyClientsOfThisReleaseAndThePreviousOneAreServed) {
  open();
  const auto answer_to = [&](std::uint16_t newest) {
    Hello older = hello();
    older.version_min = 1;
    older.version_max = newest;
    const auto caller = call({encode(older)});
    EXPECT_TRUE(run([&] { return !caller->frames.empty(); }));
    caller->connection->close();
    return decode_welcome(caller->frames.at(0)).value();
  };
  const Welcome welcome = answer_to(kClientVersionMin);
  EXPECT_EQ(welcome.verdict, Verdict::kWelcome);
  EXPECT_EQ(welcome.version, kClientVersionMin);
  EXPECT_EQ(answer_to(kClientVersionMin - 1).verdict, Verdict::kVersion);
  EXPECT_EQ(journal_.count("the client is from a release before 0.4.0; upgrade it"), 1u);
}

TEST_F(ClientPortTest, ARequestThatCannotBeUnderstoodEndsTheConnection) {
  open();
  const auto caller = call({encode(hello()), "no request"});
  ASSERT_TRUE(run([&] { return !caller->ended.empty(); }));
  EXPECT_TRUE(requests_.empty());
  EXPECT_EQ(journal_.count("does not match its checksum"), 1u);
}

TEST_F(ClientPortTest, NoMoreIsReadThanMayWait) {
  options_.requests_max = 3;
  open();
  std::vector<std::string> frames = {encode(hello())};
  for (std::uint64_t id = 1; id <= 10; ++id)
    frames.push_back(status_request(id));
  const auto caller = call(frames);
  ASSERT_TRUE(run([&] { return requests_.size() == 3; }));
  const auto other = call({encode(hello()), status_request(99)});
  ASSERT_TRUE(run([&] { return requests_.size() == 4; })) << "one client keeps the others out";
  EXPECT_EQ(requests_.back().first.id, 99u);
  for (std::size_t i = 0; i < 10; ++i) {
    ASSERT_TRUE(run([&] { return requests_.size() > i; })) << i;
    const auto id = requests_[i].first.id;
    requests_[i].second({id, Written{Position{id}}});
  }
  EXPECT_TRUE(run([&] { return caller->frames.size() >= 10; }));
}

TEST_F(ClientPortTest, ReadersLeavePlacesToWriters) {
  options_.connections_max = 8;
  open();
  const std::string read = encode(Request{1, Duration::seconds(1), ReadRequest{}});
  std::vector<std::unique_ptr<Caller>> readers;
  for (int i = 0; i < 7; ++i)
    readers.push_back(call({encode(hello()), read}));
  ASSERT_TRUE(run([&] { return requests_.size() == 7; }));
  const auto late = call({encode(hello()), read});
  ASSERT_TRUE(run([&] { return !late->ended.empty(); }));
  ASSERT_EQ(late->frames.size(), 2u);
  EXPECT_EQ(std::get<Failed>(decode_response(late->frames[1])->body).kind, ErrorKind::kOverloaded);
  const AppendRequest append{std::make_shared<const std::string>("x"), {}};
  const auto writer =
      call({encode(hello()), encode(Request{2, Duration::seconds(1), append}), read});
  EXPECT_TRUE(run([&] { return requests_.size() == 9; }));
}

TEST_F(ClientPortTest, UrgentClientsBorrowPlacesFromThoseWhoOnlyAsk) {
  options_.connections_max = 16;
  open();
  Hello urgent = hello();
  urgent.config = protocol_link::kUrgentClient;
  Hello member = hello();
  member.sender = NodeId{2};
  std::vector<std::unique_ptr<Caller>> callers;
  // Returns how many of 20 callers with this hello get in.
  const auto welcomed = [&](const Hello& first) {
    int count = 0;
    for (int i = 0; i < 20; ++i) {
      const Caller& caller = *callers.emplace_back(call({encode(first)}));
      EXPECT_TRUE(run([&] { return !caller.frames.empty(); }));
      count += decode_welcome(caller.frames.at(0))->verdict == Verdict::kWelcome ? 1 : 0;
    }
    return count;
  };
  EXPECT_EQ(welcomed(hello()), 16);
  EXPECT_EQ(welcomed(urgent), 8);
  EXPECT_EQ(welcomed(member), 8);
  for (const auto& caller : callers)
    caller->connection->close();
  callers.clear();
  ASSERT_TRUE(run([&] { return port_->connections() == 0; }));
  EXPECT_EQ(welcomed(urgent), 20) << "urgent clients that only ask also lend their places";
  const AppendRequest append{std::make_shared<const std::string>("x"), {}};
  for (const auto& caller : callers)
    say(*caller, {encode(Request{1, Duration::seconds(1), append})});
  ASSERT_TRUE(run([&] { return requests_.size() == 20; }));
  EXPECT_EQ(welcomed(urgent), 0) << "writers do not";
}

TEST_F(ClientPortTest, AnAnswerForWhoHasLeftGoesNowhere) {
  open();
  auto caller = call({encode(hello()), status_request(1), status_request(2)});
  ASSERT_TRUE(run([&] { return requests_.size() == 2; }));
  caller->connection->close();
  const auto other = call({encode(hello()), status_request(3)});
  ASSERT_TRUE(run([&] { return requests_.size() == 3; }));
  requests_[0].second({1, Written{Position{1}}});
  EXPECT_EQ(port_->waiting(), 2u);
  // A reply after the port is destroyed is dropped too.
  const ClientPort::Reply late = requests_[1].second;
  port_.reset();
  late({2, Written{Position{1}}});
  EXPECT_LE(other->frames.size(), 1u);
}

TEST_F(ClientPortTest, WindingDownAnswersThatItStops) {
  open();
  const auto caller = call({encode(hello()), status_request(1)});
  ASSERT_TRUE(run([&] { return requests_.size() == 1; }));
  port_->wind_down();
  say(*caller, {status_request(2)});
  ASSERT_TRUE(run([&] { return caller->frames.size() == 2; }));
  EXPECT_EQ(std::get<Failed>(decode_response(caller->frames[1])->body).kind, ErrorKind::kStopping);
  requests_[0].second({1, Written{Position{1}}});
  ASSERT_TRUE(run([&] { return caller->frames.size() == 3; }));
  EXPECT_EQ(port_->waiting(), 0u);
  const auto late = call({encode(hello())});
  EXPECT_TRUE(run([&] { return !late->ended.empty(); }));
}

TEST_F(ClientPortTest, ConnectionsAreBounded) {
  options_.connections_max = 2;
  open();
  const auto one = call({encode(hello())});
  const auto two = call({encode(hello())});
  ASSERT_TRUE(run([&] { return !one->frames.empty() && !two->frames.empty(); }));
  const auto three = call({encode(hello())});
  ASSERT_TRUE(run([&] { return !three->ended.empty(); }));
  ASSERT_EQ(three->frames.size(), 1u);
  EXPECT_EQ(decode_welcome(three->frames[0])->verdict, Verdict::kFull);
  // The first two connections are still served.
  say(*one, {status_request(1)});
  ASSERT_TRUE(run([&] { return requests_.size() == 1; }));
  one->connection->close();
  const auto four = call({encode(hello())});
  EXPECT_TRUE(run([&] { return !four->frames.empty() || !four->ended.empty(); }));
}

TEST_F(ClientPortTest, SilentStrangersGiveWayToClients) {
  options_.strangers_max = 3;
  options_.connections_max = 4;
  options_.hello_deadline = Duration::seconds(60);
  open();
  std::vector<std::unique_ptr<Caller>> silent;
  for (int i = 0; i < 10; ++i)
    silent.push_back(call({}));
  const auto ended = [&] {
    return std::count_if(
        silent.begin(), silent.end(), [](const auto& caller) { return !caller->ended.empty(); });
  };
  ASSERT_TRUE(run([&] { return ended() == 7; }));
  // Only three connections may be waiting to send their first message, the hello.  A client that
  // has sent it no longer counts against that limit, so all four clients get in and stay.
  std::vector<std::unique_ptr<Caller>> clients;
  for (std::uint64_t i = 1; i <= 4; ++i) {
    clients.push_back(call({encode(hello()), status_request(i)}));
    ASSERT_TRUE(run([&] { return requests_.size() == i; }))
        << "strangers keep client " << i << " out";
  }
  EXPECT_EQ(ended(), 8);
  EXPECT_EQ(port_->refused(), 8u);
  EXPECT_EQ(journal_.count("the oldest was closed"), 1u);
}

TEST_F(ClientPortTest, WhoSaysNothingIsSentAway) {
  options_.hello_deadline = Duration::milliseconds(30);
  open();
  const auto caller = call({});
  ASSERT_TRUE(run([&] { return !caller->ended.empty(); }));
  EXPECT_EQ(journal_.count("it sent no hello in time"), 1u);
}

}  // namespace
}  // namespace holdfast::real
