#include "sim/explore/members.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "protocol/env/check.h"

#include "sim/explore/bounds.h"

namespace holdfast::explore {
namespace {

Fingerprint digest(const Effects& effects) {
  StateHash all;
  for (const Sent& sent : effects.sent)
    all.add(fingerprint_of_frame(sent.to, *sent.frame));
  all.add(effects.sent.size());
  for (const Seen& seen : effects.seen) {
    all.add(seen.kind);
    all.add(seen.words.size());
    for (const std::uint64_t word : seen.words)
      all.add(word);
    all.add(seen.bytes);
  }
  return all.name();
}

std::uint64_t key_of(LocalState local, LocalEvent event) {
  return std::uint64_t{local} << 32 | std::uint64_t{event.argument} << 3 |
         static_cast<std::uint64_t>(event.what);
}

}  // namespace

LocalState Members::first(Node node) {
  return down(node, {}, images_.number_of(node_factory_.first_image(node)));
}

LocalState Members::wiped(LocalState local) {
  const BootHistory past = locals_[local].past;
  const Node node = locals_[local].node;
  return down(node,
              {.lives = past.lives, .lost = past.lives},
              images_.number_of(node_factory_.image_after_wipe(node)));
}

LocalState Members::down(Node node, const BootHistory& past, std::uint32_t image) {
  return intern({.node = node,
                 .up = false,
                 .past = past,
                 .image = image,
                 .name = name_of_down(node, past, images_[image])});
}

LocalState Members::intern(const Local& local) {
  const auto [place, fresh] =
      known_locals_.try_emplace(local.name, static_cast<LocalState>(locals_.size()));
  if (fresh) {
    locals_.push_back(local);
    locals_.back().worth = worth_of_local(local.node, local.name);
  }
  return place->second;
}

Message Members::number_of(Node from, std::uint32_t life, const Sent& sent) {
  const Fingerprint name = fingerprint_of_frame(sent.to, *sent.frame);
  const auto [place, fresh] =
      known_messages_.try_emplace(name, static_cast<Message>(messages_.size()));
  // The message's number must fit into an EventName, the packed number that identifies an event
  // such as the delivery of this message.
  HOLDFAST_CHECK(place->second < kMessagesMax, place->second);
  const std::uint32_t link = life << 16 | from << 8 | sent.to;
  if (!fresh && messages_[place->second].link != link) messages_[place->second].shared = true;
  if (fresh) {
    messages_.push_back({.from = from,
                         .link = link,
                         .shared = false,
                         .sent = sent,
                         .name = name,
                         .worth = worth_of_flying(name)});
  }
  return place->second;
}

Fingerprint Members::name_of(LocalEvent event) const {
  switch (event.what) {
    case LocalEventKind::kBoot:
      return explore::name_of(Given::kBoot, 0);
    case LocalEventKind::kDeliver:
      return messages_[event.argument].name;
    case LocalEventKind::kRing:
      return explore::name_of(Given::kRing, 0);
    case LocalEventKind::kFinishJob:
      return explore::name_of(Given::kFinishJob, event.argument);
    case LocalEventKind::kPerform:
      return explore::name_of(Given::kPerform, event.argument);
    case LocalEventKind::kDiskError:
      return explore::name_of(Given::kDiskError, event.argument);
  }
  HOLDFAST_UNREACHABLE("happening");
}

// Returns the hash of the node's state after `event`.  It includes the number of boots, because two
// boots from the same disk may behave differently.
Fingerprint Members::name_of(const NodeProcess& life, LocalState before, LocalEvent event) const {
  const Local& was = locals_[before];
  BootHistory past = was.past;
  past.lives += event.what == LocalEventKind::kBoot ? 1 : 0;
  if (life.ended()) return name_of_down(was.node, past, life.left_behind());
  if (terms_.identity == Identity::kHistory) return chained(was.name, name_of(event));
  return name_of_up(was.node, past, life.state_name());
}

const Reaction& Members::react(LocalState local, LocalEvent event) {
  const auto [place, fresh] = known_reactions_.try_emplace(
      key_of(local, event), static_cast<std::uint32_t>(reactions_.size()));
  if (!fresh) return reactions_[place->second];

  const Local before = locals_[local];
  const bool boots = event.what == LocalEventKind::kBoot;
  HOLDFAST_REQUIRE(boots != before.up);
  BootHistory past = before.past;
  past.lives += boots ? 1 : 0;
  std::unique_ptr<NodeProcess> life =
      boots ? std::make_unique<NodeProcess>(
                  node_factory_, before.node, past.lives, images_[before.image], terms_)
            : life_at(local);
  const Deaf deaf = deaf_to(*life, event);
  const Effects effects = apply(*life, before.node, event);

  const std::size_t known = locals_.size();
  const LocalState next = life->ended()
                              ? down(before.node, past, images_.number_of(life->left_behind()))
                              : intern({.node = before.node,
                                        .up = true,
                                        .past = past,
                                        .image = before.image,
                                        .before = local,
                                        .last = event,
                                        .standing = life->standing(),
                                        .name = name_of(*life, local, event)});
  effects_.push_back(digest(effects));
  reactions_.push_back(numbered(next, past.lives, effects));
  const std::size_t index = reactions_.size() - 1;
  deaf_.push_back(nothing(local, reactions_[index]) ? deaf : Deaf{});
  if (!terms_.audit && !life->ended()) spares_.keep(next, std::move(life));
  if (terms_.audit) {
    events_at_[local].push_back(event);
    const std::vector<OtherWay> ways = other_ways_[local];
    for (const OtherWay& way : ways)
      audit_event(local, way, event);
    if (next < known && locals_[next].up) audit_merge(next, {.before = local, .event = event});
  }
  return reactions_[index];
}

// `way` is another path to a node state with the same hash.  Checks that the node reacts alike
// after both paths, which it may not if the hash omits some data.  A few paths per state are
// enough, because such data is omitted on every path.
void Members::audit_merge(LocalState local, OtherWay way) {
  constexpr std::size_t kWaysMax = 3;
  std::vector<OtherWay>& ways = other_ways_[local];
  if (ways.size() == kWaysMax) return;
  ways.push_back(way);
  const std::vector<LocalEvent> events = events_at_[local];
  for (const LocalEvent event : events)
    audit_event(local, way, event);
}

void Members::audit_event(LocalState local, OtherWay way, LocalEvent event) {
  if (!problem_.empty()) return;
  ++audits_;
  const Local before = locals_[way.before];
  auto life =
      before.up
          ? replay_to(way.before)
          : std::make_unique<NodeProcess>(
                node_factory_, before.node, before.past.lives + 1, images_[before.image], terms_);
  apply(*life, before.node, way.event);
  const std::uint32_t index = index_of(local, event);
  const Fingerprint effects = digest(apply(*life, before.node, event));
  const Local& next = locals_[reactions_[index].next];
  const bool same_standing = !next.up || life->standing() == next.standing;
  if (effects == effects_[index] && name_of(*life, local, event) == next.name && same_standing) {
    return;
  }
  const auto steps_text = [&](const std::vector<LocalEvent>& steps) {
    std::string text;
    for (const LocalEvent step : steps) {
      text += "\n    " + text_of(step);
      if (step.what != LocalEventKind::kDeliver) continue;
      text += ": ";
      for (const char c : messages_[step.argument].sent.frame->substr(0, 80))
        text += c >= ' ' && c <= '~' ? c : '.';
    }
    return text;
  };
  std::vector<LocalEvent> other = history(way.before);
  other.push_back(way.event);
  problem_ = fmt::format(
      "node {} reports the same state for two histories, but behaves differently after them\n"
      "  the steps of one history:{}\n  the steps of the other:{}\n  the next step, which {}:{}",
      before.node + 1,
      steps_text(history(local)),
      steps_text(other),
      effects == effects_[index] ? "ends in different states" : "has different output",
      steps_text({event}));
}

Members::Deaf Members::deaf_to(const NodeProcess& life, LocalEvent event) const {
  if (event.what != LocalEventKind::kDeliver) return {};
  const Frame& frame = messages_[event.argument].sent.frame;
  Deaf deaf{};
  for (const Losses losses : {Losses::kNone, Losses::kMemories, Losses::kDisks})
    deaf[static_cast<std::size_t>(losses)] = life.deaf_to(frame, losses);
  return deaf;
}

Reaction Members::numbered(LocalState next, std::uint32_t life, const Effects& effects) {
  Reaction reaction{.next = next,
                    .sent = {},
                    .seen = observation({.node = locals_[next].node,
                                         .life = life,
                                         .what = Observed::What::kStep,
                                         .seen = effects.seen})};
  for (const Sent& sent : effects.sent)
    reaction.sent.push_back(number_of(locals_[next].node, life, sent));
  return reaction;
}

const std::vector<Reaction>& Members::interrupted(LocalState local, LocalEvent event) {
  const std::uint64_t key = key_of(local, event);
  const auto known = known_interruptions_.find(key);
  if (known != known_interruptions_.end()) return known->second;
  const Local now = locals_[local];
  const std::unique_ptr<NodeProcess> whole = replay_to(local);
  apply(*whole, now.node, event);
  std::vector<Reaction> all;
  for (unsigned jobs = 0; jobs < whole->jobs_run(); ++jobs) {
    const std::unique_ptr<NodeProcess> life = replay_to(local);
    life->fail_after(jobs);
    const Effects effects = apply(*life, now.node, event);
    for (const Image& image : life->crash({})) {
      const LocalState next = down(now.node, now.past, images_.number_of(image));
      Reaction reaction = numbered(next, now.past.lives, effects);
      if (std::find(all.begin(), all.end(), reaction) == all.end()) {
        all.push_back(std::move(reaction));
      }
    }
  }
  return known_interruptions_.emplace(key, std::move(all)).first->second;
}

// Returns the events that led to `local`, beginning with the boot.
std::vector<LocalEvent> Members::history(LocalState local) const {
  std::vector<LocalEvent> events;
  for (LocalState at = local; locals_[at].up; at = locals_[at].before)
    events.push_back(locals_[at].last);
  std::reverse(events.begin(), events.end());
  return events;
}

std::uint32_t Members::index_of(LocalState local, LocalEvent event) const {
  return known_reactions_.at(key_of(local, event));
}

// Returns a process in the state `local`, from the cache if possible.  A cached process may have
// reached `local` by another path, so none is cached while the option `audit` is on, which compares
// a node's behaviour after different paths.
std::unique_ptr<NodeProcess> Members::life_at(LocalState local) {
  std::unique_ptr<NodeProcess> kept = spares_.take(local);
  return kept ? std::move(kept) : replay_to(local);
}

// Replays the events that led to `local`, and compares the effects of each step with the recorded
// ones.  Unless the option `audit` is on, the state's hash is compared only at the end, because it
// costs nearly half as much as a step.
std::unique_ptr<NodeProcess> Members::replay_to(LocalState local) {
  const Local now = locals_[local];
  auto life = std::make_unique<NodeProcess>(
      node_factory_, now.node, now.past.lives, images_[now.image], terms_);
  LocalState at = local;
  while (locals_[at].up)
    at = locals_[at].before;
  bool same = true;
  for (const LocalEvent event : history(local)) {
    const std::uint32_t known = index_of(at, event);
    same = digest(apply(*life, now.node, event)) == effects_[known] && same;
    const LocalState next = reactions_[known].next;
    const bool named = terms_.audit || next == local;
    same = same && (!named || name_of(*life, at, event) == locals_[next].name);
    at = next;
  }
  if (problem_.empty() && !(same && life->standing() == now.standing)) {
    problem_ = fmt::format("node {} behaved differently when it was given the same inputs again",
                           now.node + 1);
  }
  return life;
}

Effects Members::apply(NodeProcess& life, Node node, LocalEvent event) {
  ++steps_run_;
  doing_ = {.node = node, .event = event};
  switch (event.what) {
    case LocalEventKind::kBoot:
      return life.start();
    case LocalEventKind::kDeliver:
      return life.deliver(messages_[event.argument].sent.frame);
    case LocalEventKind::kRing:
      return life.ring();
    case LocalEventKind::kFinishJob:
      return life.finish_job(kLanes[event.argument]);
    case LocalEventKind::kPerform:
      return life.perform(event.operation());
    case LocalEventKind::kDiskError:
      return life.break_disk(event.argument != 0);
  }
  HOLDFAST_UNREACHABLE("happening");
}

std::string Members::text_of(LocalEvent event) const {
  switch (event.what) {
    case LocalEventKind::kBoot:
      return "at its boot";
    case LocalEventKind::kDeliver:
      return fmt::format("at message {}", event.argument);
    case LocalEventKind::kRing:
      return "at an alarm";
    case LocalEventKind::kFinishJob:
      return event.argument == 0 ? "at the end of a commit job" : "at the end of a bulk job";
    case LocalEventKind::kPerform:
      return "at " + node_factory_.name_of(event.operation().kind);
    case LocalEventKind::kDiskError:
      return "when its disk becomes bad";
  }
  HOLDFAST_UNREACHABLE("happening");
}

bool Members::deaf(LocalState local, Message message, Losses losses) {
  if (!locals_[local].standing.hears) return false;
  const LocalEvent delivery{LocalEventKind::kDeliver, message};
  react(local, delivery);
  return deaf_[index_of(local, delivery)][static_cast<std::size_t>(losses)];
}

const std::vector<LocalState>& Members::crashed(LocalState local) {
  const auto known = known_crashes_.find(local);
  if (known != known_crashes_.end()) return known->second;
  const Local now = locals_[local];
  HOLDFAST_REQUIRE(now.up, local);
  std::vector<LocalState> all;
  for (const Cut& cut : cuts(now.standing)) {
    for (const Image& image : replay_to(local)->crash(cut)) {
      const LocalState next = down(now.node, now.past, images_.number_of(image));
      if (std::find(all.begin(), all.end(), next) == all.end()) all.push_back(next);
    }
  }
  return known_crashes_.emplace(local, std::move(all)).first->second;
}

}  // namespace holdfast::explore
