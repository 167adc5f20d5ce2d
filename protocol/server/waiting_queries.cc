#include "protocol/server/waiting_queries.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "protocol/env/check.h"

namespace holdfast::protocol_server {
namespace {

// The service applies no commands during a round, so a round asks at most this many questions.
constexpr std::size_t kRoundQuestionsMax = 1024;
// About what this class itself spends on one question of a round.
constexpr Duration kQuestionCost = Duration::nanoseconds(300);
constexpr std::int64_t kPauseFactor = 9;
constexpr Duration kPauseMin = Duration::milliseconds(1);
constexpr Duration kSweepInterval = Duration::milliseconds(100);

}  // namespace

WaitingQueries::WaitingQueries(Loop& loop, Host host)
    : loop_(loop),
      host_(std::move(host)),
      round_due_(loop, [this] { begin_round(); }),
      sweep_due_(loop, [this] { sweep(); }) {}

void WaitingQueries::add(PendingRequest pending) {
  WatchRequest& request = std::get<WatchRequest>(pending.request.body);
  auto known = questions_.find(request.question);
  const std::size_t bytes = known == questions_.end() ? request.question.size() : 0;
  std::optional<Failed> refusal = host_.refusal();
  if (!refusal && (size_.is_full() || !question_bytes_.has_room_for(bytes))) {
    refusal = Failed{.kind = ErrorKind::kOverloaded,
                     .text = "too many watches wait at this machine; ask another, or a listener"};
  }
  if (refusal) return pending.reply({pending.request.id, std::move(*refusal)});
  if (questions_.empty()) sweep_due_.set(loop_.now() + kSweepInterval);
  if (known == questions_.end()) {
    const auto text = std::make_shared<const std::string>(std::move(request.question));
    known = questions_.emplace(*text, Question{text}).first;
  }
  question_bytes_.add(bytes);
  size_.add(1);
  known->second.asked_at = 0;
  known->second.watches.push_back({pending.request.id,
                                   std::move(pending.reply),
                                   request.position,
                                   request.hash,
                                   loop_.now() + pending.request.patience});
  plan_round();
}

void WaitingQueries::on_changed() {
  ++changes_;
  plan_round();
}

void WaitingQueries::plan_round() {
  if (size() == 0 || !asked_.empty() || round_due_.is_set()) return;
  round_due_.set(std::max(loop_.now(), pause_until_));
}

void WaitingQueries::begin_round() {
  HOLDFAST_CHECK(asked_.empty(), asked_.size());
  if (host_.refusal()) return sweep();
  std::vector<RoundQuestion> round;
  const std::size_t most = lowered(Limit::kRoundQuestions, kRoundQuestionsMax);
  auto next = last_asked_ ? questions_.upper_bound(*last_asked_) : questions_.begin();
  for (std::size_t left = questions_.size(); left > 0 && round.size() < most; --left) {
    if (next == questions_.end()) next = questions_.begin();
    Question& question = (next++)->second;
    if (question.watches.empty() || std::exchange(question.asked_at, changes_) == changes_)
      continue;
    const std::uint64_t hash = question.watches.front().hash;
    const bool all_know_it = std::ranges::all_of(
        question.watches, [hash](const Watch& watch) { return watch.hash == hash; });
    round.push_back({question.text, all_know_it ? std::optional(hash) : std::nullopt});
    asked_.push_back(&question);
  }
  if (round.empty()) return;
  host_.ask(std::move(round),
            [this, token = rounds_.token()](const QueryRound& done) { end_round(done); });
}

void WaitingQueries::end_round(const QueryRound& round) {
  HOLDFAST_REQUIRE(!asked_.empty() && round.answers.size() <= asked_.size(), asked_.size());
  const std::vector<Question*> asked = std::exchange(asked_, {});
  for (std::size_t i = 0; i < asked.size(); ++i) {
    if (i >= round.answers.size()) {
      asked[i]->asked_at = 0;
      continue;
    }
    const QueryRound::Answer& answer = round.answers[i];
    settle(*asked[i], [&](Watch& watch) -> Outcome {
      if (round.position < watch.position) return std::nullopt;
      if (!answer.text) return answer.text.error();
      watch.is_confirmed |= watch.hash == answer.hash;
      // The service leaves the text out if all watches had this answer when the round began.  A
      // watch that arrived during the round may need the text, and waits for the next round.
      if (watch.hash == answer.hash || *answer.text == nullptr) return std::nullopt;
      return Answered{round.position, **answer.text};
    });
  }
  if (!round.answers.empty()) last_asked_ = asked[round.answers.size() - 1]->text;
  if (round.fatal) {
    settle(*asked.at(*round.fatal), [](Watch&) -> Outcome {
      return Failed{.kind = ErrorKind::kBadRequest,
                    .text =
                        "the service's query() has crashed, or does not return; do not repeat the "
                        "question until the program is corrected"};
    });
  }
  const Duration took = round.took + kQuestionCost * static_cast<std::int64_t>(asked.size());
  pause_until_ = loop_.now() + std::max(took * kPauseFactor, kPauseMin);
  plan_round();
  send_replies();
}

void WaitingQueries::sweep() {
  const std::optional<Failed> refusal = host_.refusal();
  const Instant now = loop_.now();
  for (auto at = questions_.begin(); at != questions_.end();) {
    settle(at->second, [&](const Watch& watch) -> Outcome {
      if (refusal) return *refusal;
      if (now < watch.deadline) return std::nullopt;
      if (watch.is_confirmed)
        return Failed{.kind = ErrorKind::kNotCaughtUp, .text = "the answer has not changed"};
      return Failed{.kind = ErrorKind::kNotReady,
                    .text = "the service on this machine is busy, or has not applied position " +
                            std::to_string(watch.position.value) + " yet"};
    });
    const bool is_unused =
        at->second.watches.empty() && std::ranges::count(asked_, &at->second) == 0;
    if (is_unused) question_bytes_.remove(at->first.size());
    at = is_unused ? questions_.erase(at) : std::next(at);
  }
  if (!questions_.empty()) sweep_due_.set(now + kSweepInterval);
  send_replies();
}

template <typename Decide>
void WaitingQueries::settle(Question& question, const Decide& outcome) {
  std::vector<Watch>& watches = question.watches;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < watches.size(); ++i) {
    if (Outcome body = outcome(watches[i])) {
      replies_.emplace_back(
          [reply = std::move(watches[i].reply), id = watches[i].id, body = std::move(*body)] {
            reply({id, body});
          });
    } else if (kept++ != i) {
      watches[kept - 1] = std::move(watches[i]);
    }
  }
  size_.remove(watches.size() - kept);
  watches.resize(kept);
}

// The replies are sent last, because a reply may add the client's next watch at once.
void WaitingQueries::send_replies() {
  for (const auto& reply : std::exchange(replies_, {}))
    reply();
}

void WaitingQueries::check_state() const {
  std::size_t watches = 0;
  std::size_t bytes = 0;
  bool needs_round = false;
  for (const auto& [text, question] : questions_) {
    watches += question.watches.size();
    bytes += text.size();
    needs_round |= !question.watches.empty() && question.asked_at != changes_;
  }
  HOLDFAST_CHECK(watches == size_.used(), watches, size_.used());
  HOLDFAST_CHECK(bytes == question_bytes_.used(), bytes, question_bytes_.used());
  HOLDFAST_CHECK(!needs_round || round_due_.is_set() || !asked_.empty());
  HOLDFAST_CHECK(asked_.empty() || rounds_.count() > 0, asked_.size());
  HOLDFAST_CHECK(questions_.empty() || sweep_due_.is_set(), questions_.size());
  HOLDFAST_CHECK(replies_.empty(), replies_.size());
}

}  // namespace holdfast::protocol_server
