#include "real/daemon/metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/model/events.h"
#include "protocol/model/points.h"

namespace holdfast::real {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::size_t kAppend = 0;

MetricsSnapshot moment() {
  MetricsSnapshot now;
  now.status.member = NodeId{2};
  now.status.status = Status::kVoting;
  return now;
}

TEST(Metrics, OfAMomentAreWhatItSays) {
  const Metrics metrics("orders", NodeId{2});
  MetricsSnapshot now = moment();
  now.status.role = MemberRole::kCoordinator;
  now.status.begin = Position{10};
  now.status.end = Position{20};
  now.status.incarnation = Incarnation{3};
  now.network.by_kind = {{32, {.sent = 7, .received = 8}}};
  now.links = {{NodeId{1}, {.up = true, .queued_bytes = 15}}, {NodeId{3}, {}}};
  now.requests_waiting = 4;
  now.network.refused = 5;
  now.clients_refused = 6;
  now.disk_free_bytes = 1 << 20;
  now.disk_is_low = true;
  now.members = 3;
  now.http_refused = 8;
  now.grpc_refused = 9;
  now.refused_frames = {.corrupt = 11, .foreign = 12, .stale = 13, .former_incarnation = 14};
  const std::string text = metrics.text(now);
  EXPECT_THAT(text, HasSubstr("holdfast_members{cluster=\"orders\",member=\"2\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("holdfast_link_up{cluster=\"orders\",member=\"2\",to=\"1\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("holdfast_link_up{cluster=\"orders\",member=\"2\",to=\"3\"} 0\n"));
  EXPECT_THAT(
      text, HasSubstr("holdfast_link_queued_bytes{cluster=\"orders\",member=\"2\",to=\"1\"} 15\n"));
  EXPECT_THAT(text, HasSubstr("message=\"heartbeat\",what=\"sent\"} 7\n"));
  EXPECT_THAT(text, HasSubstr("message=\"heartbeat\",what=\"received\"} 8\n"));
  EXPECT_THAT(text, HasSubstr("port=\"http\"} 8\n"));
  EXPECT_THAT(text, HasSubstr("port=\"grpc\"} 9\n"));
  EXPECT_THAT(text, HasSubstr("reason=\"corrupt\"} 11\n"));
  EXPECT_THAT(text, HasSubstr("reason=\"foreign\"} 12\n"));
  EXPECT_THAT(text, HasSubstr("reason=\"stale\"} 13\n"));
  EXPECT_THAT(text, HasSubstr("reason=\"former_incarnation\"} 14\n"));
  EXPECT_THAT(text, HasSubstr("# TYPE holdfast_begin gauge\n"));
  EXPECT_THAT(text, HasSubstr("holdfast_begin{cluster=\"orders\",member=\"2\"} 10\n"));
  EXPECT_THAT(text, HasSubstr("holdfast_end{cluster=\"orders\",member=\"2\"} 20\n"));
  EXPECT_THAT(text, HasSubstr("holdfast_learned{cluster=\"orders\",member=\"2\"} -1\n"));
  EXPECT_THAT(text, HasSubstr("holdfast_incarnation{cluster=\"orders\",member=\"2\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("holdfast_coordinating{cluster=\"orders\",member=\"2\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("status=\"VOTING\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("status=\"RECOVERING\"} 0\n"));
  EXPECT_THAT(text, HasSubstr("what=\"sent\"} 7\n"));
  EXPECT_THAT(text, HasSubstr("port=\"members\"} 5\n"));
  EXPECT_THAT(text, HasSubstr("port=\"clients\"} 6\n"));
  EXPECT_THAT(text, HasSubstr("holdfast_disk_low{cluster=\"orders\",member=\"2\"} 1\n"));
  EXPECT_THAT(text,
              HasSubstr("holdfast_disk_free_bytes{cluster=\"orders\",member=\"2\"} 1048576\n"));
  EXPECT_THAT(text, HasSubstr("holdfast_requests_waiting{cluster=\"orders\",member=\"2\"} 4\n"));
}

TEST(Metrics, RefusedFramesAreWhatTheTracerWasTold) {
  TraceRing tracer(1);
  tracer.reach(Point::kFrameCorrupt);
  for (int i = 0; i < 2; ++i)
    tracer.reach(Point::kFrameForeign);
  for (int i = 0; i < 3; ++i)
    tracer.reach(Point::kStaleAnswer);
  for (int i = 0; i < 4; ++i)
    tracer.reach(Point::kFormerIncarnation);
  const auto frames = refused_frames_of(tracer);
  EXPECT_EQ(frames.corrupt, 1u);
  EXPECT_EQ(frames.foreign, 2u);
  EXPECT_EQ(frames.stale, 3u);
  EXPECT_EQ(frames.former_incarnation, 4u);
}

TEST(Metrics, TheLagIsWhatIsHeardOfAndNotLearned) {
  const Metrics metrics("orders", NodeId{2});
  const auto lag = [&](const MetricsSnapshot& now) {
    const std::string text = metrics.text(now);
    const std::string name = "\nholdfast_lag{cluster=\"orders\",member=\"2\"} ";
    const auto at = text.find(name);
    return at == std::string::npos ? -1 : std::stoi(text.substr(at + name.size()));
  };
  MetricsSnapshot now = moment();
  EXPECT_EQ(lag(now), 0);
  now.status.begin = Position{10};
  now.status.end = Position{20};
  EXPECT_EQ(lag(now), 11);
  now.status.learned = Position{17};
  EXPECT_EQ(lag(now), 3);
  now.status.learned = Position{20};
  EXPECT_EQ(lag(now), 0);
  // A truncation has removed every position that this member knew to be chosen.  Its log now begins
  // at 21, beyond the last position that it has heard of (20), so it does not lag.
  now.status.learned.reset();
  now.status.begin = Position{21};
  EXPECT_EQ(lag(now), 0);
}

TEST(Metrics, ABuildAndACertificateAreNamed) {
  const Metrics metrics("orders", NodeId{2}, {.version = "1.2.3", .core = "abcd"});
  MetricsSnapshot now = moment();
  const std::string plain = metrics.text(now);
  EXPECT_THAT(plain, HasSubstr("core=\"abcd\",version=\"1.2.3\"} 1\n"));
  EXPECT_THAT(plain, Not(HasSubstr("holdfast_certificate_expiry_seconds")));
  now.certificate_expires = 1'800'000'000;
  EXPECT_THAT(metrics.text(now), HasSubstr("holdfast_certificate_expiry_seconds{"));
}

TEST(Metrics, RequestsAreMeasuredByWhatCameOfThem) {
  Metrics metrics("orders", NodeId{2});
  metrics.answered(kAppend, {1, Written{Position{5}}}, Duration::milliseconds(3));
  metrics.answered(kAppend, {2, Written{Position{6}}}, Duration::milliseconds(30));
  metrics.answered(
      kAppend, {3, Failed{.kind = ErrorKind::kTooLarge, .text = ""}}, Duration::milliseconds(1));
  const std::string text = metrics.text(moment());
  EXPECT_THAT(text, HasSubstr("kind=\"append\",outcome=\"ok\",le=\"0.005\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("kind=\"append\",outcome=\"ok\",le=\"0.05\"} 2\n"));
  EXPECT_THAT(text, HasSubstr("kind=\"append\",outcome=\"ok\"} 2\n"));
  EXPECT_THAT(text, HasSubstr("kind=\"append\",outcome=\"too_large\"} 1\n"));
}

TEST(Metrics, JobsOfTheDiskAreMeasuredByLane) {
  Metrics metrics("orders", NodeId{2});
  metrics.job_ended(Lane::kCommit, Duration::milliseconds(1), Duration::milliseconds(4));
  const std::string text = metrics.text(moment());
  EXPECT_THAT(
      text,
      HasSubstr(
          "holdfast_disk_seconds_count{cluster=\"orders\",member=\"2\",lane=\"commit\"} 1\n"));
  EXPECT_THAT(
      text,
      HasSubstr("holdfast_disk_seconds_count{cluster=\"orders\",member=\"2\",lane=\"bulk\"} 0\n"));
  EXPECT_THAT(text, HasSubstr("lane=\"commit\",le=\"0.0025\"} 0\n"));
  EXPECT_THAT(text, HasSubstr("lane=\"commit\",le=\"0.005\"} 1\n"));
}

TEST(Metrics, ShowARepairAndItsProgress) {
  const Metrics metrics("orders", NodeId{2});
  MetricsSnapshot now = moment();
  now.status.status = Status::kEmpty;
  now.status.is_repairing = true;
  now.status.repair_percent = 50U;
  const std::string text = metrics.text(now);
  EXPECT_THAT(text, HasSubstr("status=\"REPAIRING\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("status=\"EMPTY\"} 0\n"));
  EXPECT_THAT(text, HasSubstr("holdfast_repairing{cluster=\"orders\",member=\"2\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("repair_progress_ratio{cluster=\"orders\",member=\"2\"} 0.5\n"));
}

TEST(Metrics, ElectionsAreMeasuredFromTheirFirstBallot) {
  Metrics metrics("orders", NodeId{2});
  const auto event = [&](EventKind kind, std::int64_t ms) {
    metrics.on_event({.at = Instant::at(ms * 1'000'000), .kind = kind, .words = {}, .bytes = {}});
  };
  event(EventKind::kElected, 1);
  EXPECT_THAT(metrics.text(moment()), HasSubstr("outcome=\"won\"} 0\n"))
      << "or increase() misses the first";
  event(EventKind::kElecting, 10);
  event(EventKind::kElecting, 20);
  event(EventKind::kElected, 40);
  event(EventKind::kElecting, 50);
  event(EventKind::kElectionLost, 51);
  const std::string text = metrics.text(moment());
  EXPECT_THAT(text, HasSubstr("outcome=\"won\"} 0.03\n"));
  EXPECT_THAT(text, HasSubstr("outcome=\"lost\"} 0.001\n"));
  EXPECT_THAT(text, HasSubstr("event=\"electing\"} 3\n"));
}

}  // namespace
}  // namespace holdfast::real
