#include "protocol/link/refusal_log.h"

#include <gtest/gtest.h>

#include "real/ports/test_machine.h"

namespace holdfast::real {
namespace {

TEST(RefusalLog, TellsOfWhoeverHasStoppedCalling) {
  EventLoop loop;
  CapturingJournal journal;
  RefusalLog refusals(loop, journal, "members", Duration::milliseconds(100));
  ConnectionPtr called;
  const auto listener =
      TcpListener::open(loop, {"127.0.0.1", 0}, {}, [&](ConnectionPtr connection) {
        called = std::move(connection);
      });
  ASSERT_TRUE(listener.has_value());
  const ConnectionPtr caller = dial(loop, {"127.0.0.1", (*listener)->port()}, {}, {});
  ASSERT_TRUE(run_until(loop, [&] { return called != nullptr; }));
  for (int i = 0; i < 5; ++i)
    refusals.note(*called, "silence", "too many silent connections");
  refusals.note(*called, "slow", "it does not read");
  EXPECT_EQ(refusals.count(), 6u);
  ASSERT_TRUE(run_until(loop, [&] { return journal.lines.size() == 3; }));
  const std::string from = "connection_refused from=" + called->remote() + " port=members ";
  EXPECT_EQ(journal.lines[0], from + "why=too many silent connections held_back=0");
  EXPECT_EQ(journal.lines[1], from + "why=it does not read held_back=0");
  EXPECT_EQ(journal.lines[2],
            "refusals_held_back from=127.0.0.1 port=members why=silence held_back=4");
  EXPECT_FALSE(run_until(
      loop, [&] { return journal.lines.size() > 3; }, Duration::milliseconds(300)));
}

}  // namespace
}  // namespace holdfast::real
