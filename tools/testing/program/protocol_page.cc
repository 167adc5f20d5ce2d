#include "tools/testing/program/protocol_page.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "tools/holdfast-sim/picture/recorder.h"

namespace holdfast::tools {
namespace {

using testing::own::StoryLine;

// What the page knows of the log's members means nothing here.
constexpr std::string_view kStyle =
    "<style>#states, #position, #facts, #failure .sentence, label:has(#filter-position), "
    "label:has(#filter-ballot) { display: none; }</style>\n";

// The recorder pairs frames with their fates and faults with their ends.  Each line becomes one
// row, in our words, which are replaced afterwards.
void record(PictureRecorder& recorder, const StoryLine& line) {
  if (const auto* life = std::get_if<sim::LifeNote>(&line.detail)) {
    recorder.on_life(*life);
  } else if (const auto* fault = std::get_if<StoryLine::FaultAt>(&line.detail)) {
    recorder.on_fault({line.at, fault->moment, fault->fault, line.node});
  } else if (const auto* frame = std::get_if<StoryLine::FrameAt>(&line.detail)) {
    recorder.on_frame({line.at, frame->moment, line.node, frame->to, frame->frame});
  } else if (line.node == NodeId{} && line.what == "healed") {
    recorder.on_heal(line.at, sim::NodeSet::first(sim::kMaxNodes));
  } else {
    recorder.on_event({0, line.at, line.node, EventKind::kNoted, {}, {}});
  }
}

void show_life(PictureRecorder& recorder, const StoryLine& line) {
  const auto* life = std::get_if<sim::LifeNote>(&line.detail);
  if (life == nullptr) return;
  using Moment = sim::LifeMoment;
  MemberState state{.paused = life->moment == Moment::kPaused};
  if (state.paused || life->moment == Moment::kBooted || life->moment == Moment::kResumed) {
    state.life = MemberState::Life::kUp;
    // The plain band.
    state.status = Status::kVoting;
  }
  recorder.show(life->node, state);
}

void reword(Picture& picture, PictureRow& row, const StoryLine& line) {
  row.subject = {};
  row.text = static_cast<std::uint32_t>(picture.texts.size());
  picture.texts.push_back(line.text);
  const auto* event = std::get_if<StoryLine::Event>(&line.detail);
  if (event == nullptr) return;
  row.sequence = event->number == 0 ? std::nullopt : std::optional(event->number);
  if (row.sequence) picture.last_sequence = row.sequence;
  const auto known = std::ranges::find(picture.kinds, line.what, &PictureKind::name);
  row.kind = static_cast<std::uint16_t>(known - picture.kinds.begin());
  if (known != picture.kinds.end()) return;
  picture.kinds.push_back({line.what, row.sequence ? PictureGroup::kChoose : PictureGroup::kLife});
}

Picture picture_of(int nodes, const std::vector<StoryLine>& story) {
  PictureRecorder recorder(nodes, {});
  std::uint64_t step = 0;
  for (const StoryLine& line : story) {
    if (line.step != step) recorder.on_world_event({.index = line.step - 1});
    step = line.step;
    record(recorder, line);
    show_life(recorder, line);
  }
  Picture picture = recorder.take();
  HOLDFAST_CHECK(picture.rows.size() == story.size(), picture.rows.size(), story.size());
  // A state holds from the end of its step, and was shown within it.  The first ones are from
  // before.
  for (auto i = static_cast<std::size_t>(nodes); i < picture.states.size(); ++i)
    ++picture.states[i].step;
  picture.texts.clear();
  for (std::size_t i = 0; i < story.size(); ++i)
    reword(picture, picture.rows[i], story[i]);
  return picture;
}

}  // namespace

std::string impact_of(const testing::Protocol& protocol, const testing::own::Violation& violation) {
  const auto judge =
      std::ranges::find(protocol.judges, violation.judge, &testing::ProtocolJudge::name);
  return judge == protocol.judges.end() ? "" : judge->stake;
}

int exit_code_of(const testing::own::Violation& violation) {
  if (violation.judge == testing::own::kNoException) return kExitCrash;
  return violation.at_end ? kExitLiveness : kExitSafety;
}

tl::expected<std::string, std::string> page_of(const testing::own::Case& played,
                                               const testing::own::RunSummary& account,
                                               std::string replay) {
  if (account.story.size() > Picture::kRowsMax) {
    return tl::unexpected(fmt::format("the story has {} lines, and a page holds {}; use --trace",
                                      account.story.size(),
                                      Picture::kRowsMax));
  }
  const testing::Protocol& protocol = played.variant.protocol;
  Picture picture = picture_of(protocol.nodes, account.story);
  const auto* plan = std::get_if<scenarios::RunPlan>(&played.what);
  picture.scenario = protocol.name;
  picture.seed = plan == nullptr ? 0 : plan->world.seed;
  if (plan == nullptr) picture.subject = protocol.name + ", explored";
  picture.replay = std::move(replay);
  RunFigures& figures = picture.result.figures;
  figures.fingerprint = account.fingerprint;
  figures.counters.events = account.world_events;
  if (account.undecided) figures.outcome = scenarios::RunOutcome::kUndecided;
  if (!account.story.empty()) figures.simulated_ns = account.story.back().at.ns();
  if (const auto& violation = account.violation) {
    figures.exit_code = exit_code_of(*violation);
    const std::string stake = impact_of(protocol, *violation);
    if (!stake.empty()) picture.result.note = "at stake: " + stake;
    picture.result.found.push_back({.property = violation->judge,
                                    .kind = std::string(exit_name(figures.exit_code)),
                                    .event = violation->event,
                                    .time_ns = violation->at.ns(),
                                    .node = account.story.back().node.value,
                                    .text = violation->text});
  }
  std::string page = page_of(picture);
  return page.insert(page.find("</head>"), kStyle);
}

}  // namespace holdfast::tools
