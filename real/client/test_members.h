#pragma once

// Fake members for the tests of the client library.

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include "protocol/client/append_many.h"
#include "protocol/client/codec.h"

#include "real/client/client.h"
#include "real/ports/connection.h"

namespace holdfast::real {

inline constexpr Duration kPatience = Duration::seconds(5);
// The value of ClientOptions::silence, the timeout for a member that sends nothing, in tests that
// expect this timeout to expire.  The value is short, but longer than a busy machine takes to
// answer.
inline constexpr Duration kSilence = Duration::milliseconds(250);

// A fixture with three fake members, which run on a separate thread.  The test sets each member's
// reply.
class TestMembers : public ::testing::Test {
 protected:
  // Computes a member's reply to a request.  Returning nullopt closes the connection instead of
  // replying.  Returning a response with the id kNoReply makes the member send nothing.
  using Answer = std::function<std::optional<Response>(const Request&)>;

  static constexpr std::uint64_t kNoReply = ~std::uint64_t{0};

  TestMembers() {
    for (std::uint8_t id = 1; id <= 3; ++id) {
      auto listener =
          TcpListener::open(loop_,
                            {"127.0.0.1", 0},
                            {.frame_bytes_max = 10'000, .queue_bytes_max = 1 << 20},
                            [this, id](const ConnectionPtr& c) { accept(NodeId{id}, c); });
      EXPECT_TRUE(listener.has_value());
      options_.members.push_back({NodeId{id}, {"127.0.0.1", (*listener)->port()}});
      listeners_.push_back(std::move(*listener));
    }
    options_.cluster = 5;
    options_.log = 1;
    options_.pause = Duration::milliseconds(5);
    answers_.resize(4, [](const Request& r) { return Response{r.id, Written{Position{42}}}; });
    thread_ = std::thread([this] { loop_.run_until([this] { return ended_.load(); }); });
  }

  ~TestMembers() override {
    ended_ = true;
    loop_.post([] {});
    thread_.join();
  }

  void answer(std::uint8_t id, Answer answer) {
    const std::lock_guard lock(mutex_);
    answers_[id] = std::move(answer);
  }

  static Answer fails(ErrorKind kind, std::optional<NodeId> coordinator = std::nullopt) {
    return [=](const Request& r) {
      return Response{r.id, Failed{.kind = kind, .text = "as told", .coordinator = coordinator}};
    };
  }

  static Answer is_silent() {
    return [](const Request&) { return Response{kNoReply, Written{}}; };
  }

  // Closes the listening socket of member `id`.
  void take_down(std::uint8_t id) {
    std::atomic<bool> done = false;
    loop_.post([&] {
      listeners_[id - 1u].reset();
      done = true;
    });
    while (!done)
      std::this_thread::yield();
  }

  // Returns the ids of the members that received requests, in the order of the requests.  Each
  // entry of an append counts as a request.
  std::vector<int> asked() {
    const std::lock_guard lock(mutex_);
    return asked_;
  }

  int connections_made() const { return connections_made_; }

  // Returns what `check` returns in the child of a fork().
  static bool holds_in_child(const std::function<bool()>& check) {
    const pid_t child = ::fork();
    if (child == 0) ::_exit(check() ? 0 : 1);
    int status = -1;
    return ::waitpid(child, &status, 0) == child && status == 0;
  }

  ClientOptions options_;
  Verdict verdict_ = Verdict::kWelcome;
  std::uint16_t version_ = kClientVersion;
  // A client asks for the status before its first append.  Unless this is set, the fixture answers
  // such requests itself, and asked() leaves them out.
  std::atomic<bool> passes_status_on_ = false;

 private:
  void accept(NodeId id, const ConnectionPtr& connection) {
    ++connections_made_;
    connections_.push_back(connection);
    Connection* const raw = connection.get();
    connection->start({.connected = nullptr,
                       .frame = [this, id, raw](const Frame& frame) { on_frame(id, *raw, *frame); },
                       .closed = nullptr});
  }

  void on_frame(NodeId id, Connection& connection, const std::string& bytes) {
    if (const auto hello = decode_hello(bytes)) {
      const Welcome welcome{
          hello->receiver == id ? verdict_ : Verdict::kWrongReceiver, 10'000, version_};
      connection.send(std::make_shared<const std::string>(encode(welcome)));
      return;
    }
    const auto request = decode_request(bytes);
    ASSERT_TRUE(request.has_value());
    const std::lock_guard lock(mutex_);
    if (const auto response = response_to(id, *request)) {
      if (response->id == kNoReply) return;
      connection.send(std::make_shared<const std::string>(encode(*response)));
    } else {
      connection.close();
    }
  }

  std::optional<Response> response_to(NodeId id, const Request& request) {
    if (std::holds_alternative<StatusRequest>(request.body) && !passes_status_on_)
      return Response{request.id, MemberStatus{.member = id}};
    if (appends_in(request) <= 1) {
      asked_.push_back(id.value);
      return answers_[id.value](request);
    }
    const auto& all = std::get<AppendRequest>(request.body);
    std::vector<AppendOutcome> outcomes;
    std::uint64_t reply_id = request.id;
    for (std::size_t i = 0; i < all.count(); ++i) {
      asked_.push_back(id.value);
      const auto one = answers_[id.value](
          {.id = request.id, .body = AppendRequest{all.at(i).bytes, all.at(i).key, all.after}});
      if (!one) return std::nullopt;
      reply_id = one->id;
      outcomes.push_back(outcomes_of(*one, 1).front());
    }
    return Response{reply_id, reply_of(std::move(outcomes))};
  }

  std::mutex mutex_;
  std::vector<Answer> answers_;
  std::vector<int> asked_;
  EventLoop loop_;
  std::vector<std::unique_ptr<TcpListener>> listeners_;
  std::vector<ConnectionPtr> connections_;
  std::atomic<int> connections_made_ = 0;
  std::atomic<bool> ended_ = false;
  std::thread thread_;
};

}  // namespace holdfast::real
