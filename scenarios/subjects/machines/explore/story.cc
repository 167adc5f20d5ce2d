#include "scenarios/subjects/machines/explore/story.h"

#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "scenarios/subjects/machines/explore/reports.h"

namespace holdfast::testing::checker {
namespace {

using explore::Kind;
using explore::Seen;

class Teller {
 public:
  explicit Teller(const Setup& setup) : setup_(setup) {}

  void take(const explore::PlayedEvent& happened) {
    const explore::SystemEvent& event = happened.event;
    member_ = 1 + (is_delivery(event.kind) ? happened.to : event.node);
    life_ = happened.observed.life;
    moment_.reset();
    before(event);
    for (const Seen& seen : happened.observed.seen)
      tell(seen);
    if (event.kind == Kind::kCrashAtDelivery || event.kind == Kind::kCrashAtOperation) {
      say(moment_ ? fmt::format("crashes at the crash point '{}'", *moment_) : "crashes");
    }
  }

  std::vector<scenarios::TimelineLine> lines() && { return std::move(lines_); }

 private:
  // This says whether the report's last line can still be extended, by further file operations
  // (kFiles) or by the answer to a call (kCall).
  enum class Open : std::uint8_t { kNothing, kFiles, kCall };

  void before(const explore::SystemEvent& event) {
    switch (event.kind) {
      case Kind::kCrash:
        return say("crashes");
      case Kind::kWipe:
        return say("loses its disk");
      case Kind::kRing:
        return say("waits until its next timer is due");
      case Kind::kDuplicate:
        return say("receives a frame that will come again");
      case Kind::kCut:
        return say(fmt::format("loses its connection to member {}", (event.argument & 0xff) + 1));
      case Kind::kPerform:
      case Kind::kCrashAtOperation:
        if (event.argument == kElect && has_coordinator_) say("runs for coordinator");
        return;
      default:
        return;
    }
  }

  void tell(const Seen& seen) {
    if (seen.kind == EventKind::kMoment) {
      moment_ = seen.bytes;
    } else if (seen.kind == EventKind::kAsked) {
      asked(seen.words[0], seen.words[1]);
    } else if (seen.kind == EventKind::kAnswered) {
      answered(seen);
    } else if (seen.kind == EventKind::kElected) {
      if (std::exchange(has_coordinator_, true)) say("becomes the coordinator");
    } else if (seen.kind == EventKind::kSteppedDown) {
      say("is no longer the coordinator");
    } else if (seen.kind == EventKind::kBegin) {
      say(fmt::format("has truncated its log, which begins at position {}", seen.words[0]));
    } else if (seen.kind == EventKind::kStopped) {
      say("stops");
    } else if (is_report(seen, Report::kNote)) {
      say((setup_.definition->service ? "" : "notes: ") + seen.bytes);
    } else if (is_report(seen, Report::kFound) && life_ > 1) {
      say("starts again; " + seen.bytes);
    } else if (is_report(seen, Report::kFiles)) {
      if (!goes_on(Open::kFiles, member_, ", " + seen.bytes)) say(seen.bytes);
      open_ = {Open::kFiles, member_};
    }
  }

  // Returns true if the call stands for a client of a service.  The input and the output of such a
  // call are only the checker's bookkeeping, so the report shows the client's notes instead, which
  // have its real requests and answers.
  bool is_client(const testing::Call& call) const {
    return setup_.definition->service && call.role == testing::Role::kWrite;
  }

  void asked(std::uint64_t number, std::uint64_t attempt) {
    const testing::Call call = setup_.call_of(number);
    const bool is_repeated = !asked_.insert(number).second;
    if (is_client(call)) {
      return say(is_repeated ? fmt::format("gets the first command of client {} again", number)
                             : fmt::format("is contacted by client {} ({})", number, call.name));
    }
    say(fmt::format("gets call {}{}: {}({}{}{})",
                    number,
                    is_repeated ? " again" : "",
                    call.name,
                    call.key,
                    call.input.empty() ? "" : ", ",
                    call.input));
    open_ = {Open::kCall, number << 8 | attempt};
  }

  void answered(const Seen& seen) {
    const testing::Call call = setup_.call_of(seen.words[0]);
    const auto outcome = static_cast<Outcome>(seen.words[2]);
    if (is_client(call)) {
      if (outcome != Outcome::kOk) say(fmt::format("ends client {} early", call.number));
      return;
    }
    std::string answer = outcome == Outcome::kFailed ? "failed" : "unknown";
    if (outcome == Outcome::kOk) {
      const bool has_output = call.role == testing::Role::kRead || !seen.bytes.empty();
      answer = has_output && !setup_.definition->service ? shown(seen.bytes) : "ok";
    }
    if (!goes_on(Open::kCall, call.number << 8 | seen.words[1], ", and answers " + answer)) {
      say(fmt::format("answers call {} ({}): {}", call.number, call.name, answer));
    }
    open_ = {};
  }

  bool goes_on(Open what, std::uint64_t whose, const std::string& text) {
    if (open_ != std::pair(what, whose)) return false;
    lines_.back().words += text;
    return true;
  }

  void say(const std::string& text) {
    lines_.push_back({.node = NodeId{static_cast<std::uint8_t>(member_)},
                      .words = fmt::format("member {} {}", member_, text)});
    open_ = {};
    moment_.reset();
  }

  const Setup& setup_;
  std::vector<scenarios::TimelineLine> lines_;
  std::pair<Open, std::uint64_t> open_ = {};
  std::set<std::uint64_t> asked_;
  bool has_coordinator_ = false;
  // These say at which member, and in which of its boots, the event being described happened.
  std::uint32_t member_ = 0;
  std::uint32_t life_ = 0;
  // This is the name of the crash point (a call of Host::moment()) that the member passed last.  It
  // is cleared when a line is added to the report.
  std::optional<std::string> moment_;
};

}  // namespace

scenarios::Timeline story_of(const Setup& setup, const std::vector<explore::PlayedEvent>& events) {
  Teller teller(setup);
  for (const explore::PlayedEvent& happened : events)
    teller.take(happened);
  return {.layout = scenarios::Timeline::Layout::kSteps, .lines = std::move(teller).lines()};
}

}  // namespace holdfast::testing::checker
