#include "protocol/service/answer_comparison.h"

#include <algorithm>
#include <utility>

#include "protocol/env/check.h"
#include "protocol/env/hash.h"

namespace holdfast::protocol_service {

ServiceReport::Standing AnswerComparison::standing() const {
  if (differs_) return ServiceReport::Standing::kDiffers;
  return skipped_ ? ServiceReport::Standing::kSkipped : ServiceReport::Standing::kAgrees;
}

std::optional<Failed> AnswerComparison::refusal() const {
  if (!is_suspended()) return std::nullopt;
  return Failed{.kind = ErrorKind::kNotReady,
                .text = "the service on this machine is suspended; see `holdfast status`"};
}

Position AnswerComparison::first_unagreed(Position applied) const {
  return differs_ ? differs_->first : skipped_.value_or(answers_.unagreed_upto(applied).first);
}

void AnswerComparison::add_answer(GivenAnswer given, std::uint64_t hash) {
  if (!is_suspended()) results_.add(given.position, given.result);
  if (identity_.is_known()) answers_.add_answer(std::move(given), hash);
}

bool AnswerComparison::skips(const ServiceRecord& command, Position origin, Position snapshot) {
  const auto covers = [&](const CommandSkip& skip) {
    return (origin == skip.position || (skipped_ && origin > skip.position)) &&
           snapshot < skip.position && hash_bytes(command.bytes) == skip.hash;
  };
  if (std::ranges::none_of(setup_.settings.skips, covers)) {
    if (std::ranges::count(setup_.settings.skips, origin, &CommandSkip::position) != 0 &&
        snapshot < origin) {
      setup_.say(Level::kWarning,
                 "configuration_warning",
                 {{"why",
                   "--skip has the wrong hash, so the command " + quoted_bytes(command.bytes) +
                       " is applied; its flag is --skip " +
                       CommandSkip{origin, hash_bytes(command.bytes)}.text()}});
    }
    return false;
  }
  if (!std::exchange(skipped_, origin)) {
    setup_.host.note("skips the command at position " + std::to_string(origin.value));
    setup_.say(
        Level::kWarning,
        "command_skipped",
        {{"position", std::to_string(origin.value)},
         {"command", quoted_bytes(command.bytes)},
         {"next", "this machine answers nothing until a snapshot decides; see `holdfast status`"}});
  }
  results_.drop_all();
  return true;
}

void AnswerComparison::adopt(const ServiceRecord& end, const ServiceVote& own) {
  HOLDFAST_REQUIRE(end.mark == own.at, end.mark, own.at);
  answers_.adopt(end, own);
  if (differs_ && differs_->last < own.at) differs_.reset();
  if (skipped_ && *skipped_ < own.at) skipped_.reset();
}

void AnswerComparison::restore(const ServiceRecord& end) {
  answers_.restore(end);
  differs_.reset();
  skipped_.reset();
}

void AnswerComparison::note_difference(Interval positions, std::string_view from) {
  if (differs_) return;
  differs_ = positions;
  results_.drop_all();
  setup_.host.note("differs from " + std::string(from));
  setup_.say(
      Level::kError,
      "service_diverged",
      {{"from", std::to_string(positions.first.value)},
       {"to", std::to_string(positions.last.value)},
       {"why", "this machine's answers or state differ from " + std::string(from)},
       {"next", "see `holdfast status`, and docs/operate/services.md, \"When answers differ\""}});
  unwritten_trail_ = answers_.trail();
  write_trail();
}

void AnswerComparison::note_votes(ServiceReports::Result votes) {
  const bool was_split = is_split();
  votes_ = votes;
  if (was_split || !is_split()) return;
  const ServiceVote own = answers_.check();
  setup_.say(
      Level::kWarning,
      "service_diverged",
      {{"from", std::to_string(answers_.unagreed_upto(own.at).first.value)},
       {"to", std::to_string(own.at.value)},
       {"why", "no quorum of members has given the same answers"},
       {"next", "see `holdfast status`, and docs/operate/services.md, \"When answers differ\""}});
}

void AnswerComparison::note_dispute(const ServiceReport& report) {
  const ServiceVote own = answers_.check();
  if (differs_ || report.standing != ServiceReport::Standing::kAgrees) return;
  if (report.check.at == own.at && report.check != own &&
      std::exchange(disputed_, own.at) != own.at)
    unwritten_trail_ = answers_.trail();
}

void AnswerComparison::write_trail() {
  if (std::string trail = std::exchange(unwritten_trail_, {}); !trail.empty())
    maybe(setup_.host.files().write("answers.txt", std::move(trail)).has_value());
}

void AnswerComparison::check_state() const {
  answers_.check_state();
  // A suspended service answers no client.
  HOLDFAST_CHECK(!is_suspended() || results_.empty());
  HOLDFAST_CHECK(!skipped_ || !setup_.settings.skips.empty());
}

std::string AnswerComparison::trouble() const {
  if (!differs_ && !is_split()) return "";
  const Interval positions = differs_.value_or(answers_.unagreed_upto(answers_.check().at));
  const std::string where = " between positions " + std::to_string(positions.first.value) +
                            " and " + std::to_string(positions.last.value);
  if (!differs_) return "no quorum of members has given the same answers" + where;
  return "its service has given other answers than the log records" + where + ", and is suspended";
}

}  // namespace holdfast::protocol_service
