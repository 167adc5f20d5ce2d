#include "protocol/replica/acceptor.h"

#include <algorithm>

namespace holdfast {
namespace {

PromiseStep implicit_promise(const AcceptorView& view, const PromiseRequest& request) {
  PromiseStep step;
  const Ballot floor = std::max(view.promised, view.settled);
  if (request.ballot < floor || view.overtaken) {
    step.reply.answer = Answer::kReject;
    step.reply.ballot = std::max(request.ballot, floor);
    return step;
  }
  if (request.whole && !view.complete) {
    step.reply.answer = Answer::kIgnored;
    step.reply.ballot = request.ballot;
    return step;
  }
  HOLDFAST_CHECK(request.ballot >= view.promised, request.ballot, view.promised);
  if (request.settles) step.settled = ChosenUpto{request.ballot, *request.settles};
  step.reply.answer = Answer::kAccept;
  step.reply.ballot = request.ballot;
  step.reply.end = view.end;
  step.reply.begin = view.begin;
  if (request.ballot > view.promised) step.promised = request.ballot;
  return step;
}

PromiseStep explicit_promise(const AcceptorView& view, const PromiseRequest& request) {
  const Position position = *request.position;
  PromiseStep step;
  step.reply.ballot = request.ballot;
  if (position < view.begin.position) {
    step.reply.answer = Answer::kTruncated;
    step.reply.begin = view.begin;
    return step;
  }
  if (view.action && view.action->learned) {
    step.reply.answer = Answer::kAccept;
    step.reply.action = view.action;
    return step;
  }
  if (request.ballot < view.settled) {
    step.reply.answer = Answer::kReject;
    step.reply.ballot = view.settled;
    return step;
  }
  if (!view.action) {
    // A position without a record is covered by the promise that an election got for all positions,
    // so a ballot at or below that promise is rejected.  An equal ballot cannot be a resend,
    // because an election's ballot is never used to ask for a promise at a single position.
    if (request.ballot <= view.promised) {
      step.reply.answer = Answer::kReject;
      step.reply.ballot = view.promised;
      return step;
    }
    step.reply.answer = Answer::kAccept;
    step.record = Action{.position = position, .promised = request.ballot};
    return step;
  }
  if (request.ballot < view.action->promised) {
    step.reply.answer = Answer::kReject;
    step.reply.ballot = view.action->promised;
    return step;
  }
  step.reply.answer = Answer::kAccept;
  if (view.action->value) {
    step.reply.action = view.action;
    // No message may carry a record whose vote ballot (`performed`) is above its `promised`.  Such
    // a record arises only if a vote does not raise the promise, as in Mesos (MesosCompat::d1).
    // Raising it in the reply is harmless, because the proposer compares only `performed`.
    step.reply.action->promised = std::max(view.action->promised, view.action->performed);
  }
  if (request.ballot > view.action->promised) {
    step.record = view.action;
    step.record->promised = request.ballot;
  }
  return step;
}

}  // namespace

PromiseStep on_promise(const AcceptorView& view, const PromiseRequest& request) {
  HOLDFAST_REQUIRE(!request.settles || !request.position, request.ballot);
  HOLDFAST_REQUIRE(!request.whole || request.settles, request.ballot);
  PromiseStep step;
  if (view.status != Status::kVoting || view.is_lost) {
    step.reply.answer = Answer::kIgnored;
    step.reply.ballot = request.ballot;
  } else if (request.position) {
    HOLDFAST_CHECK(!view.action || view.action->position == *request.position, *request.position);
    HOLDFAST_CHECK(!view.action || view.action->value || !view.action->learned, *request.position);
    step = explicit_promise(view, request);
  } else {
    step = implicit_promise(view, request);
  }
  step.reply.position = request.position;
  return step;
}

bool votes_on_writes(Status status) {
  return status == Status::kVoting;
}

WriteStep on_write(const AcceptorView& view, const WriteRequest& request) {
  WriteStep step;
  step.reply.position = request.position;
  step.reply.ballot = request.ballot;
  if (!votes_on_writes(view.status) || view.is_lost) {
    step.reply.answer = Answer::kIgnored;
    return step;
  }
  if (request.position < view.begin.position) {
    step.reply.answer = Answer::kTruncated;
    step.reply.begin = view.begin;
    return step;
  }
  if (view.action) HOLDFAST_CHECK(view.action->position == request.position, request.position);
  HOLDFAST_CHECK(!view.action || !view.action->learned || view.action->value, request.position);
  if (view.action && view.action->learned) {
    // If the learned value was voted for at the request's ballot, it is the value of this write, so
    // the acceptor may repeat its vote.  Otherwise the reply carries the learned record and is not
    // a vote (docs/internals/origins.md, D6).
    step.reply.answer = Answer::kAccept;
    const bool has_other_value = view.mesos.d3 && *view.action->value != request.value;
    if (view.action->performed != request.ballot || has_other_value)
      step.reply.learned = view.action;
    return step;
  }
  const Ballot promised = view.action ? view.action->promised : view.promised;
  const Ballot floor = std::max(promised, view.settled);
  if (request.ballot < floor) {
    step.reply.answer = Answer::kReject;
    step.reply.ballot = floor;
    return step;
  }
  step.reply.answer = Answer::kAccept;
  if (view.action && view.action->performed == request.ballot) {
    // The acceptor has already voted at this ballot, so the request must be a resend.  A different
    // value would mean that a proposer has used a ballot twice, which breaks Paxos.
    const bool resend = *view.action->value == request.value;
    HOLDFAST_CHECK(resend || view.mesos.d3, request.position, request.ballot);
    if (resend) return step;
  }
  step.record = Action{.position = request.position,
                       .promised = view.mesos.d1 ? promised : std::max(promised, request.ballot),
                       .performed = request.ballot,
                       .learned = false,
                       .value = request.value};
  return step;
}

}  // namespace holdfast
