#include "protocol/replica/replica.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "protocol/model/events.h"
#include "protocol/replica/learner.h"
#include "protocol/replica/member_lists.h"

namespace holdfast {
namespace {

std::uint64_t word(std::optional<Position> p) {
  return p ? p->value : kNoPosition;
}

std::string mismatch(const char* what, std::uint64_t stored, std::uint64_t configured) {
  return std::string("the directory belongs to ") + what + " " + std::to_string(stored) +
         ", but the configuration says " + std::to_string(configured) +
         ": correct the configuration, or configure the right directory; if both are right, "
         "`holdfast check` says whether the directory is damaged";
}

// Returns the error for a configuration whose member list was edited.  A member must not start with
// such a list, because quorums of two unrelated lists need not intersect.
std::string edited_list(std::uint64_t stored, const Membership& membership) {
  const Configuration& configured = membership.founders();
  const auto members = find_members(stored, configured);
  return "the directory belongs to a log with " +
         (members ? "the members " + to_text(*members)
                  : "another member list (digest " + std::to_string(stored) + ")") +
         ", but the configuration says " + to_text(configured.members) + " (digest " +
         std::to_string(membership.digest()) +
         "): the members of a log cannot be changed by editing their list; restore the original "
         "list, or configure the right directory";
}

}  // namespace

Replica::Replica(Wiring wiring)
    : options_(wiring.options),
      ports_(wiring.ports),
      scheduler_(wiring.scheduler),
      members_(wiring.members),
      peers_(wiring.peers),
      store_(std::move(wiring.store)),
      listener_(wiring.listener),
      image_(4 * wiring.options.window,
             wiring.options.key_positions,
             wiring.options.unwritten_bytes_max),
      commits_(
          ports_.disk,
          scheduler_,
          store_,
          [this](const StoreError& error) { listener_.on_store_failed(error); },
          options_.fetched_apart_bytes),
      progress_(scheduler_),
      membership_({.options = options_,
                   .ports = ports_,
                   .members = members_,
                   .peers = peers_,
                   .image = image_,
                   .commits = commits_}),
      eraser_({.ports = ports_,
               .scheduler = scheduler_,
               .image = image_,
               .store = store_,
               .options = options_,
               .failed = [this](const StoreError& error) { listener_.on_store_failed(error); }}),
      scrubber_({options_,
                 ports_,
                 scheduler_,
                 image_,
                 commits_,
                 store_,
                 [this](const StoreError& error) { listener_.on_store_failed(error); }}),
      watermark_(scheduler_) {
  peers_.take_count_from([this] { return count(); });
}

std::optional<StoreError> Replica::restore(Restored restored) {
  HOLDFAST_REQUIRE(commits_.last_staged() == 0 && !members_.list(), commits_.last_staged());
  const Metadata& metadata = restored.metadata;
  const auto foreign = [](std::string text) {
    return StoreError{StoreError::Kind::kForeign, std::move(text)};
  };
  if (metadata.cluster != 0) {
    if (metadata.cluster != options_.cluster) {
      return foreign(mismatch("cluster", metadata.cluster, options_.cluster));
    }
    if (metadata.log != options_.log) return foreign(mismatch("log", metadata.log, options_.log));
    // The stored member id is not checked for a machine that still waits to join (an empty
    // directory with a directory id), because such a machine gets its final member id only when it
    // joins.
    const bool has_id = metadata.status != Status::kEmpty || metadata.directory == DirectoryId{};
    if (has_id && metadata.member != options_.self) {
      return foreign(mismatch("member", metadata.member.value, options_.self.value));
    }
    // Once the directory has a member list, that list replaces the configured one.
    if (!options_.newcomer && !metadata.list && metadata.config != options_.membership.digest()) {
      return foreign(edited_list(metadata.config, options_.membership));
    }
  }
  const auto first = restored.first;
  commits_.restore_count(metadata.count);
  image_.restore(std::move(restored));
  if (image_.metadata().cluster == 0) {
    image_.metadata().cluster = options_.cluster;
    image_.metadata().log = options_.log;
    image_.metadata().member = options_.self;
    image_.metadata().config = members_.founders();
    if (options_.newcomer) image_.metadata().directory = membership_.draw_directory();
    commits_.stage(image_.metadata());
  } else if (image_.metadata().member != options_.self) {
    image_.metadata().member = options_.self;
    commits_.stage(image_.metadata());
  }
  migrate_directory();
  if (image_.metadata().config != 0) members_.set_founders(image_.metadata().config);
  if (image_.metadata().list) members_.take_over(image_.metadata().list);
  members_.learn_founding(image_.metadata().founding);
  peers_.set_incarnation(image_.metadata().incarnation);
  peers_.set_known(image_.metadata().known);
  peers_.raise_chosen(image_.metadata().settled);
  record_restored();
  if (const Metadata& found = image_.metadata(); found.status == Status::kVoting) {
    watermark_.restore({found.incarnation, found.promised, image_.voting_end()});
  }
  // A joining machine may have stored the member list that admits it before it had a member id.  It
  // begins to vote now that it has been restarted with that id.
  if (membership_.is_named()) membership_.begin_to_vote();
  stage_boot();
  eraser_.start(first);
  scrubber_.start();
  return std::nullopt;
}

// Raises the format of an older directory in the first batch of this boot, so that no older release
// opens what the later batches store.  No promise, vote or list changes.
void Replica::migrate_directory() {
  Metadata& metadata = image_.metadata();
  if (metadata.stored_format() >= kFormat4) return;
  if (metadata.status != Status::kEmpty) ports_.tracer.reach(Point::kDirectoryMigrated);
  metadata.confirmed_format = kFormat4;
  commits_.stage(metadata);
}

void Replica::record_restored() {
  Tracer& tracer = ports_.tracer;
  tracer.record(EventKind::kRestored,
                {static_cast<std::uint64_t>(image_.metadata().status),
                 image_.metadata().promised.value,
                 image_.begin().position.value,
                 word(image_.begin().made_at),
                 word(image_.end()),
                 image_.metadata().rounds_reserved,
                 image_.metadata().incarnation.value});
  membership_.record_known();
  if (members_.list()) membership_.record_list();
  for (const Interval& run : image_.learned_intervals()) {
    tracer.record(EventKind::kRestoredLearned, {run.first.value, run.last.value});
  }
  for (const Interval& lost : image_.lost().list())
    tracer.record(EventKind::kRestoredLost, {lost.first.value, lost.last.value});
  if (!image_.end()) return;
  const auto unlearned = image_.in_memory(image_.begin().position, *image_.end());
  for (const Action& action : unlearned) {
    tracer.record(EventKind::kRestoredAction,
                  {action.position.value,
                   action.promised.value,
                   action.performed.value,
                   action.value ? event_flags(*action.value, false) : 0,
                   action.value ? action.value->digest() : 0});
  }
  if (!unlearned.empty()) tracer.reach(Point::kRestoredUnlearned);
  std::uint64_t gaps = 0;
  for (const Interval& gap : image_.missing(Position{0}, *image_.end(), SIZE_MAX)) {
    gaps += gap.last.value - gap.first.value + 1;
  }
  if (gaps > unlearned.size()) tracer.reach(Point::kRestoredHoles);
}

// Clears the set of positions that were lost to damage, once all are fetched again or truncated.
// The metadata goes into one batch with the fetched entries that are not durable yet.  So no crash
// leaves a position that is neither learned nor recorded as lost.
void Replica::end_repair() {
  image_.metadata().lost = {};
  commits_.stage(image_.metadata());
  commits_.when_durable([this] { ports_.tracer.reach(Point::kLostFetched); });
}

void Replica::pass_lost() {
  if (image_.metadata().status != Status::kVoting || !image_.pass_lost()) return;
  ports_.tracer.record(EventKind::kPassedLost, {image_.passed_below().value});
  progress_.notify_all();
}

void Replica::begin_commit() {
  stage_boot();
  if (!image_.metadata().lost.empty() && image_.lost().empty()) end_repair();
  commits_.begin([this](const WriteBatch& batch) {
    for (const RecordRun& run : batch.actions)
      image_.became_durable(run);
    watermark_.raise(batch);
    eraser_.on_written(batch);
    if (count_ != 0 || (batch.metadata && has_this_boot(*batch.metadata))) count_ = batch.count;
    if (batch.apart) ports_.tracer.reach(Point::kWrittenApart);
  });
  if (commits_.is_batch_shared()) ports_.tracer.reach(Point::kBatchShared);
}

// Returns true if a truncation that is not durable yet removes `p`.  Nothing may be stored there,
// because the record could replace the one that marks the truncation (the tombstone).  Requests for
// such positions are dropped; the proposer resends them and then gets TRUNCATED.
bool Replica::about_to_truncate(Position p) const {
  return begin_pending_ && p < *begin_pending_;
}

// --- promises and writes

AcceptorView Replica::view(std::optional<Position> p) const {
  AcceptorView view = image_.view(p);
  view.mesos = options_.mesos_compat;
  // The test switch `d2` imitates Mesos, where a member that lost its disk forgets its promises.
  // `view.settled`, an elected ballot that the member hears of from others, also rejects lower
  // ballots, and would hide that bug.
  if (view.mesos.d2) view.settled = {};
  return view;
}

void Replica::on_promise(const Asker& asker, const PromiseRequest& request) {
  if (request.position && about_to_truncate(*request.position)) return;
  if (request.position && image_.on_disk_only(*request.position)) {
    with_record(*request.position, [this, asker, request](std::optional<Action> record) {
      AcceptorView view = this->view(std::nullopt);
      view.action = std::move(record);
      PromiseStep step = holdfast::on_promise(view, request);
      note_promise(step, request);
      answer_promise(asker, std::move(step), request);
    });
    return;
  }
  AcceptorView known = view(request.position);
  known.overtaken = request.settles && image_.overtaken(*request.settles, request.ballot);
  known.complete =
      request.whole && !begin_pending_ && image_.first_missing(Position{}) > *request.settles;
  PromiseStep step = holdfast::on_promise(known, request);
  note_promise(step, request);
  if (request.whole && known.status == Status::kVoting) {
    if (step.reply.answer == Answer::kIgnored) {
      ports_.tracer.reach(Point::kSummaryIncomplete);
      // The coordinator asks whether this replica has the whole log, and it has not.  If it lacks
      // no more than a window of appends, they are in transit.  The replica then sends no reply, so
      // that the coordinator asks again, which it would not do after the reply IGNORED.
      const Position missing = image_.first_missing(Position{});
      if (missing + options_.near_window() > *request.settles) return;
    }
    // This ACCEPT confirms that the whole log is on this replica's disk.  The metadata is staged
    // even if it is unchanged, because that forces a sync, so that entries learned only in memory
    // are durable before the reply leaves.
    if (step.reply.answer == Answer::kAccept) {
      Metadata& metadata = image_.metadata();
      metadata.confirmed_format = std::max(metadata.confirmed_format, request.format);
      commits_.stage(metadata);
    }
  }
  if (step.settled && image_.metadata().settled < *step.settled) {
    HOLDFAST_CHECK(step.settled->ballot >= image_.metadata().settled.ballot,
                   step.settled->ballot,
                   image_.metadata().settled.ballot);
    image_.metadata().settled = *step.settled;
    commits_.stage(image_.metadata());
  }
  if (step.promised) {
    HOLDFAST_CHECK(*step.promised > image_.metadata().promised, *step.promised);
    image_.metadata().promised = *step.promised;
    commits_.stage(image_.metadata());
    listener_.on_implicit_promise(*step.promised);
  }
  if (step.record) {
    if (image_.dissolve(*request.position, *request.position))
      ports_.tracer.reach(Point::kRunSplitByPromise);
    image_.put(*step.record);
    commits_.stage(*step.record);
  }
  answer_promise(asker, std::move(step), request);
}

void Replica::answer_promise(const Asker& asker, PromiseStep step, const PromiseRequest& request) {
  const PromiseReply& reply = step.reply;
  const auto position = word(reply.position);
  const auto ballot = reply.ballot.value;
  if (reply.answer == Answer::kReject || reply.answer == Answer::kIgnored) {
    // A refusal does not wait for the disk, although a REJECT may rest on a promise that a crash
    // would undo.  That is safe, because the proposer only retries or steps down.
    ports_.tracer.record(EventKind::kRefused,
                         {static_cast<std::uint64_t>(reply.answer), position, ballot});
    send(asker, std::move(step.reply));
    return;
  }
  const bool promise = reply.answer == Answer::kAccept && !(reply.action && reply.action->learned);
  const auto settles = word(request.settles);
  const std::uint64_t whole = request.whole ? 1 : 0;
  answer(asker, std::move(step.reply), [this, promise, position, ballot, settles, whole] {
    if (promise) ports_.tracer.record(EventKind::kPromised, {position, ballot});
    if (settles == kNoPosition) return;
    ports_.tracer.record(EventKind::kSettled, {ballot, settles, whole});
    // Every later reply must carry the pair, also that of the candidate's own replica, which has
    // not heard it from a frame (docs/internals/proofs.md, 7).
    peers_.raise_chosen({Ballot{ballot}, Position{settles}});
  });
}

// Collects votes for consecutive positions, so that one reply can report them all.
struct Replica::Votes {
  Ballot ballot;
  // These share their payloads with `image_`, so repeats of a request take no memory for them.
  std::vector<RecordRun> runs{};

  bool goes_on_at(Position position) const {
    return !runs.empty() && runs.back().last().next() == position;
  }
};

// Returns true if what the acceptor or the learner decides for `first` holds for all of `run`.
bool Replica::is_decided_whole(Position first, const EncodedRunPtr& run) const {
  return !about_to_truncate(first) && image_.is_uniform(first, run);
}

void Replica::on_write(const Asker& asker, const WriteRequest& request) {
  if (!votes_on_writes(image_.metadata().status)) {
    ignore(asker, request);
    return;
  }
  Votes votes{.ballot = request.ballot};
  if (request.encoded && is_decided_whole(request.position, request.encoded)) {
    ports_.tracer.reach(Point::kRunVoted);
    vote(asker, request, votes);
  } else {
    if (image_.dissolve(request.position, request.last()))
      ports_.tracer.reach(Point::kRunSplitByWrite);
    std::uint64_t index = 0;
    for (Value& value : request.values())
      vote(asker, {request.ballot, request.position + index++, std::move(value)}, votes);
  }
  say(asker, votes);
  // The notice that this position is chosen may have overtaken the write.  The replica learns only
  // after it has answered, because learning may move `begin` past the position, and below `begin`
  // the only valid answer is TRUNCATED.
  const ChosenUpto& chosen = peers_.chosen();
  if (chosen.ballot == request.ballot && request.position <= chosen.upto) on_chosen(chosen);
}

// Sends one IGNORED for all positions of the request.  Otherwise a busy coordinator would receive
// one reply for each append.
void Replica::ignore(const Asker& asker, const WriteRequest& request) {
  const AcceptorView view = this->view(std::nullopt);
  WriteStep step = holdfast::on_write(view, request);
  step.reply.more = request.count() - 1;
  note_write(view, step, request);
  answer_write(asker, std::move(step), request);
}

// Requires: `request` has one position, or is_decided_whole().
void Replica::vote(const Asker& asker, const WriteRequest& request, Votes& votes) {
  if (about_to_truncate(request.position)) return;
  if (image_.on_disk_only(request.position)) {
    with_record(request.position, [this, asker, request](std::optional<Action> record) {
      AcceptorView view = this->view(std::nullopt);
      view.action = std::move(record);
      WriteStep step = holdfast::on_write(view, request);
      note_write(view, step, request);
      answer_write(asker, std::move(step), request);
    });
    return;
  }
  const AcceptorView view = this->view(request.position);
  WriteStep step = holdfast::on_write(view, request);
  note_write(view, step, request);
  if (step.record) {
    HOLDFAST_CHECK(step.record->performed <= step.record->promised || options_.mesos_compat.d1);
    const RecordRun run(*step.record, request.encoded);
    image_.put(run);
    commits_.stage(run);
  }
  if (step.reply.answer != Answer::kAccept || step.reply.learned) {
    answer_write(asker, std::move(step), request);
    return;
  }
  if (!votes.goes_on_at(request.position)) say(asker, votes);
  votes.runs.push_back(step.record ? RecordRun(*step.record, request.encoded)
                                   : *image_.runs().find(request.position));
}

void Replica::say(const Asker& asker, Votes& votes) {
  if (votes.runs.empty()) return;
  const Position first = votes.runs.front().first.position;
  WriteReply reply{.answer = Answer::kAccept,
                   .ballot = votes.ballot,
                   .position = first,
                   .more = votes.runs.back().last().value - first.value};
  HOLDFAST_CHECK(reply.more < WriteRequest::kPositionsMax, reply.more);
  answer(asker, std::move(reply), [this, said = std::exchange(votes, {votes.ballot})] {
    for (const RecordRun& run : said.runs) {
      const std::uint64_t flags = event_flags(*run.first.value, false);
      run.trace(ports_.tracer, EventKind::kAccepted, [&](Position p, std::uint64_t digest) {
        ports_.tracer.record(EventKind::kAccepted, {p.value, said.ballot.value, flags, digest});
      });
    }
  });
}

void Replica::answer_write(const Asker& asker, WriteStep step, const WriteRequest& request) {
  const WriteReply& reply = step.reply;
  const auto position = reply.position.value;
  const auto ballot = reply.ballot.value;
  if (reply.answer == Answer::kReject || reply.answer == Answer::kIgnored) {
    ports_.tracer.record(EventKind::kRefused,
                         {static_cast<std::uint64_t>(reply.answer), position, ballot});
    send(asker, std::move(step.reply));
    return;
  }
  const bool vote = reply.answer == Answer::kAccept && !reply.learned;
  const auto flags = event_flags(request.value, false);
  const auto digest = request.value.digest();
  answer(asker, std::move(step.reply), [this, vote, position, ballot, flags, digest] {
    if (vote) ports_.tracer.record(EventKind::kAccepted, {position, ballot, flags, digest});
  });
}

void Replica::note_promise(const PromiseStep& step, const PromiseRequest& request) {
  if (step.reply.answer == Answer::kIgnored) ports_.tracer.reach(Point::kNonVoterAsked);
  if (request.position && image_.lost().contains(*request.position))
    ports_.tracer.reach(Point::kLostAsked);
  if (step.reply.answer == Answer::kTruncated) ports_.tracer.reach(Point::kPromiseOnTruncated);
  if (step.reply.answer == Answer::kReject && request.settles) {
    ports_.tracer.reach(Point::kSettleRefused);
  }
  if (step.reply.answer != Answer::kAccept || step.settled) return;
  if (step.reply.action && step.reply.action->learned) {
    ports_.tracer.reach(Point::kPromiseOnLearned);
  } else if (!step.promised && !step.record) {
    ports_.tracer.reach(Point::kPromiseResent);
  }
  maybe(request.position.has_value());
}

void Replica::note_write(const AcceptorView& view,
                         const WriteStep& step,
                         const WriteRequest& request) {
  if (step.reply.answer == Answer::kIgnored) ports_.tracer.reach(Point::kNonVoterAsked);
  if (step.reply.answer == Answer::kTruncated) ports_.tracer.reach(Point::kWriteOnTruncated);
  if (step.reply.answer != Answer::kAccept) return;
  if (view.action && view.action->learned) {
    ports_.tracer.reach(step.reply.learned ? Point::kWriteOnLearnedOther : Point::kWriteOnLearned);
  } else if (!step.record) {
    ports_.tracer.reach(Point::kWriteResendAccepted);
  } else if (request.ballot > (view.action ? view.action->promised : view.promised)) {
    ports_.tracer.reach(Point::kPromiseRaisedByWrite);
  }
}

// --- answers

void Replica::send(const Asker& asker, Message reply) {
  if (asker.node == options_.self) {
    listener_.on_own_answer(asker.request, std::move(reply));
  } else {
    peers_.answer(asker, std::move(reply));
  }
}

template <typename Said>
void Replica::answer(const Asker& asker, Message reply, Said said) {
  const bool held = commits_.when_durable([this,
                                           asker,
                                           reply = std::move(reply),
                                           said = std::move(said),
                                           under = members_.version()]() mutable {
    // If the member list has changed meanwhile, the reply is dropped, because a tally must not mix
    // replies given under two lists.
    if (under != members_.version()) return;
    said();
    send(asker, std::move(reply));
  });
  if (held) ports_.tracer.reach(Point::kReplyHeld);
}

void Replica::register_incarnation(NodeId member, const RecoverRequest& request) {
  HOLDFAST_REQUIRE(request.registering.has_value(), member);
  Incarnations& known = image_.metadata().known;
  const Incarnation voted = request.about_to_vote ? *request.registering : Incarnation{};
  if (!known.raise({.member = member, .registered = *request.registering, .voted = voted})) return;
  commits_.stage(image_.metadata());
  ports_.tracer.record(EventKind::kKnown,
                       {member.value, known.of(member).value, known.voted(member).value});
  peers_.set_known(known);
}

void Replica::on_recover(const Asker& asker, const RecoverRequest& request) {
  RecoverReply reply;
  const bool was_used = image_.metadata().is_rebuilt_empty();
  reply.status = was_used ? Status::kRecovering : image_.metadata().status;
  if (reply.status == Status::kVoting && request.registering) {
    register_incarnation(asker.node, request);
  }
  if (reply.status == Status::kVoting) {
    reply.begin = image_.begin();
    reply.end = image_.voting_end();
    reply.promised = image_.metadata().promised;
  }
  const bool vouches = reply.status == Status::kVoting && request.registering;
  if (vouches) reply.marks = image_.metadata().marks;
  const auto member = asker.node.value;
  const auto registered = image_.metadata().known.of(asker.node).value;
  const auto voted = image_.metadata().known.voted(asker.node).value;
  answer(asker, reply, [this, vouches, member, registered, voted] {
    if (vouches) ports_.tracer.record(EventKind::kVouched, {member, registered, voted});
  });
}

// --- learning

void Replica::on_learned(const RecordRun& run, Source source) {
  const Action& action = run.first;
  if (run.encoded && !is_decided_whole(action.position, run.encoded)) {
    for (Action& record : run.records())
      on_learned(std::move(record), source);
    return;
  }
  if (!may_learn() || about_to_truncate(action.position)) return;
  const LearnerView view{.begin = image_.begin(), .learned = image_.learned(action.position)};
  switch (holdfast::on_learned(view, action)) {
    case LearnStep::kDrop:
      ports_.tracer.reach(Point::kLearnedLate);
      return;
    case LearnStep::kKnown:
      ports_.tracer.reach(Point::kLearnedTwice);
      return;
    case LearnStep::kStore: {
      // A voting member keeps voting on new entries while it catches up, so fetched entries are
      // written to the disk in separate batches (`apart`).  A position that already has a record
      // here goes into the usual batch, because the store has little left to write for it.
      const bool apart = source == Source::kFetched &&
                         image_.metadata().status == Status::kVoting &&
                         image_.runs().find(action.position) == nullptr;
      learn(run);
      apart ? commits_.stage_apart(run) : commits_.stage_lazily(run);
      return;
    }
    case LearnStep::kStoreBegin:
      stage_begin(action);
      return;
  }
}

void Replica::give_up(Position parted) {
  listener_.on_store_failed(
      {StoreError::Kind::kConflict,
       "position " + std::to_string(parted.value) +
           " has one chosen entry here and a different one on other machines: a member has lost "
           "synced writes, as with an older copy of its disk, or this directory is of an earlier "
           "log with the same cluster id"});
}

void Replica::give_up_for_another_log() {
  listener_.on_store_failed(
      {StoreError::Kind::kConflict,
       "the members have another log with the same cluster id: this directory is probably of an "
       "earlier log, and was not emptied when the members were initialised or restored again"});
}

void Replica::on_chosen(const ChosenUpto& chosen) {
  peers_.raise_chosen(chosen);
  const RecordRun* const last = image_.runs().find(chosen.upto);
  if (last != nullptr && last->last() > chosen.upto && !last->first.learned) {
    ports_.tracer.reach(Point::kRunSplitByMark);
    image_.dissolve(chosen.upto, chosen.upto);
  }
  for (RecordRun& run : image_.accepted_at(chosen.ballot, chosen.upto)) {
    ports_.tracer.reach(Point::kLearnedByMark);
    run.first.learned = true;
    on_learned(run);
  }
}

void Replica::on_truncated(const Begin& begin) {
  if (!may_learn()) return;
  const auto tombstone = tombstone_for(begin, image_.begin());
  if (!tombstone) return;
  if (begin_pending_ && *begin_pending_ >= begin.position) return;
  ports_.tracer.reach(Point::kFetchTombstone);
  stage_begin(*tombstone);
}

void Replica::learn(const RecordRun& run) {
  const Action& action = run.first;
  HOLDFAST_REQUIRE(action.learned && action.value, action.position);
  image_.learn(run);
  record_learned(run);
  listener_.on_learned(run.last());
  progress_.notify_all();
  if (action.value->list) take_over(action.value->list);
}

void Replica::record_learned(const RecordRun& run) {
  const Value& value = *run.first.value;
  run.trace(ports_.tracer, EventKind::kLearned, [&](Position p, std::uint64_t digest) {
    ports_.tracer.record(EventKind::kLearned,
                         {p.value, event_flags(value, true), digest, value.to.value});
  });
}

// Queues a record that truncates the log: a TRUNCATE, or a tombstone, which stands for a prefix
// that was truncated elsewhere.  Both move the log's first position only once they are durable.  A
// TRUNCATE counts as learned at once, but a tombstone only then.
void Replica::stage_begin(const Action& record) {
  HOLDFAST_REQUIRE(begin_from(record).has_value(), record.position);
  const Position begin = *begin_from(record);
  const bool tombstone = record.value->tombstone;
  // Fetched records that wait in a separate buffer must be written with this batch, because nothing
  // may be stored at a position after it has been truncated.
  commits_.join();
  if (!begin_pending_ || *begin_pending_ < begin) begin_pending_ = begin;
  if (tombstone) {
    image_.raise_end(record.position);
    if (record.position == image_.voting_end()) ports_.tracer.reach(Point::kBeginPastEnd);
  } else {
    learn(record);
  }
  commits_.stage(record);
  const Begin moved{.position = begin,
                    .made_at = tombstone ? record.value->begin_at : record.position};
  commits_.when_durable([this, moved, stored = record] {
    if (begin_pending_ && *begin_pending_ <= moved.position) begin_pending_.reset();
    if (moved.position <= image_.begin().position) return;
    if (stored.value->tombstone) {
      ports_.tracer.reach(Point::kTombstoneStored);
      record_learned(stored);
    } else {
      ports_.tracer.reach(Point::kTruncateLearned);
    }
    begin_is_durable(moved);
  });
}

void Replica::begin_is_durable(const Begin& begin) {
  const RecordRun* const cut = image_.runs().find(begin.position);
  if (cut != nullptr && cut->first.position < begin.position)
    ports_.tracer.reach(Point::kRunSplitByTruncation);
  image_.move_begin(begin);
  ports_.tracer.record(EventKind::kBegin, {begin.position.value, word(begin.made_at)});
  eraser_.erase_below(begin);
  progress_.notify_all();
}

// --- the disk

bool Replica::make_room(Instant deadline) {
  while (commits_.crowded() || overloaded()) {
    if (!eraser_.await_room(deadline)) return false;
    if (!commits_.wait_until(commits_.last_staged(), deadline)) return false;
  }
  return true;
}

void Replica::reserve_rounds(std::uint64_t round) {
  if (round > image_.metadata().rounds_reserved) {
    image_.metadata().rounds_reserved = round - 1 + options_.rounds_per_reservation;
    commits_.stage(image_.metadata());
    rounds_staged_in_ = commits_.last_staged();
  }
  const CommitQueue::Sequence awaited = rounds_staged_in_;
  HOLDFAST_CHECK(round <= image_.metadata().rounds_reserved, round);
  commits_.wait(rounds_staged_in_);
  HOLDFAST_CHECK(commits_.durable() >= awaited, round);
}

void Replica::take_over(const MemberListPtr& list) {
  if (membership_.take_over(list)) listener_.on_members_changed();
}

void Replica::keep_witnessed(const Watermarks& watermarks, const VoterMarks& marks) {
  Metadata& metadata = image_.metadata();
  if (metadata.watermarks == watermarks && metadata.marks == marks) return;
  metadata.watermarks = watermarks;
  metadata.marks = marks;
  commits_.stage_uncounted(metadata);
}

void Replica::keep_upstreams(std::vector<std::string> upstreams) {
  image_.metadata().upstreams = std::move(upstreams);
  commits_.stage(image_.metadata());
}

void Replica::when_durable(std::function<void()> then) {
  commits_.when_durable([this, then = std::move(then), under = members_.version()] {
    if (under == members_.version()) then();
  });
}

// --- statuses

// Changes this member's status, and waits until that is durable.  Peers gets the members' known
// incarnations (disk generations) before the wait, because the first vote under the new status may
// leave before this fiber runs again, and that vote must carry them.
void Replica::enter(Status status) {
  image_.metadata().status = status;
  if (status != Status::kStarting) image_.metadata().founder_number = 0;
  commits_.stage(image_.metadata());
  membership_.record_known();
  peers_.set_known(image_.metadata().known);
  commits_.wait(commits_.last_staged());
  // A new member list may have changed this member's status during the wait.
  if (image_.metadata().status != status) return;
  peers_.set_incarnation(image_.metadata().incarnation);
  membership_.record_status();
  progress_.notify_all();
}

void Replica::become_starting(std::uint32_t founder_number) {
  HOLDFAST_REQUIRE(image_.metadata().status == Status::kEmpty);
  image_.metadata().founder_number = founder_number;
  // Only format 5 has that field.  A new log gets this format anyway.
  image_.metadata().confirmed_format = kFormat5;
  enter(Status::kStarting);
}

void Replica::become_voting() {
  const Status before = image_.metadata().status;
  HOLDFAST_REQUIRE(before == Status::kEmpty || before == Status::kStarting);
  enter(Status::kVoting);
}

void Replica::become_recovering(Incarnation incarnation) {
  Metadata& metadata = image_.metadata();
  HOLDFAST_REQUIRE(incarnation >= metadata.incarnation, incarnation, metadata.incarnation);
  metadata.incarnation = incarnation;
  enter(Status::kRecovering);
}

// Stops voting, because the data directory is an older copy.  Storing a higher incarnation (disk
// generation) for the member's own id makes recovery take a new one, even after a restart.
void Replica::disown() {
  Metadata& metadata = image_.metadata();
  const std::uint16_t number = metadata.incarnation.value;
  HOLDFAST_CHECK(number < std::numeric_limits<std::uint16_t>::max(), number);
  metadata.known.raise(options_.self, {static_cast<std::uint16_t>(number + 1)});
  enter(Status::kRecovering);
}

void Replica::renumber(Incarnation incarnation) {
  Metadata& metadata = image_.metadata();
  HOLDFAST_REQUIRE(metadata.status == Status::kVoting && incarnation > metadata.incarnation);
  metadata.incarnation = incarnation;
  metadata.known.raise_voted(options_.self, incarnation);
  enter(Status::kVoting);
}

void Replica::become_voting_again(Ballot floor, const Incarnations& known) {
  Metadata& metadata = image_.metadata();
  HOLDFAST_REQUIRE(metadata.status == Status::kRecovering);
  metadata.promised = std::max(metadata.promised, floor);
  // `settled` is the ballot of an election and the position above which that election made older
  // votes invalid.  It is restored from the other members' replies during recovery, which carried
  // the lost disk's value or a higher one (docs/internals/proofs.md, 7).
  metadata.settled = std::max(metadata.settled, peers_.chosen());
  for (const Incarnations::Entry& entry : known.list())
    metadata.known.raise(entry);
  enter(Status::kVoting);
}

}  // namespace holdfast
