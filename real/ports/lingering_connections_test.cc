#include "protocol/link/lingering_connections.h"

#include <vector>

#include <gtest/gtest.h>

namespace holdfast::real {
namespace {

class Stayer final : public Connection {
 public:
  void start(Events) override {}

  bool send(Frame) override { return true; }

  std::size_t queued_bytes() const override { return 0; }

  void set_limits(const Limits&) override {}

  void pause_reading() override {}

  void resume_reading() override {}

  void close() override { closed = true; }

  void finish() override { finishing = true; }

  std::string remote() const override { return "127.0.0.1:1"; }

  std::string remote_host() const override { return "127.0.0.1"; }

  bool finishing = false;
  bool closed = false;
};

TEST(LingeringConnections, TheOldestOfTooManyIsClosed) {
  LingeringConnections lingering_connections(2);
  std::vector<std::shared_ptr<Stayer>> stayers;
  const auto send_away = [&] {
    stayers.push_back(std::make_shared<Stayer>());
    lingering_connections.say(stayers.back());
    EXPECT_TRUE(stayers.back()->finishing);
  };
  for (int i = 0; i < 3; ++i)
    send_away();
  EXPECT_TRUE(stayers[0]->closed);
  EXPECT_FALSE(stayers[1]->closed);
  // A connection that has ended no longer counts against the limit of two, so adding another one
  // now closes none.
  stayers[1] = nullptr;
  send_away();
  EXPECT_FALSE(stayers[2]->closed);
  EXPECT_FALSE(stayers[3]->closed);
}

}  // namespace
}  // namespace holdfast::real
