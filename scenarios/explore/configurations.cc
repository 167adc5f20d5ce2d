#include <algorithm>
#include <utility>

#include "scenarios/explore/exploration.h"

namespace holdfast::scenarios {
namespace {

using explore::Bounds;
using explore::Command;
using What = Command::What;

// The checker numbers nodes from 0, so member n is node n - 1.
Command command(What what, explore::Node node = 0) {
  return {.what = what, .node = node, .operation = 0};
}

Command perform_command(LogOperation operation, explore::Node node) {
  return {.what = What::kPerform, .node = node, .operation = static_cast<std::uint8_t>(operation)};
}

std::vector<Command> boots(std::uint8_t members) {
  std::vector<Command> script;
  for (explore::Node node = 0; node < members; ++node)
    script.push_back(command(What::kBoot, node));
  script.push_back(command(What::kSettle));
  return script;
}

// After this script member 1 coordinates, position 0 is filled, and `entries` entries are appended.
// All members know all of that.
std::vector<Command> running_script(std::uint8_t members, unsigned entries) {
  std::vector<Command> script = boots(members);
  script.push_back(perform_command(LogOperation::kElect, 0));
  script.push_back(command(What::kSettle));
  for (unsigned i = 0; i < entries; ++i) {
    script.push_back(perform_command(LogOperation::kAppend, 0));
    script.push_back(command(What::kSettle));
  }
  return script;
}

Bounds bounds(std::uint8_t elections, std::uint8_t appends, std::uint8_t crashes = 0) {
  Bounds all;
  all.budget.operations[static_cast<std::size_t>(LogOperation::kElect)] = elections;
  all.budget.operations[static_cast<std::size_t>(LogOperation::kAppend)] = appends;
  all.budget.crashes = crashes;
  return all;
}

Bounds blank_bounds() {
  Bounds all = bounds(0, 0, 1);
  all.budget.alarms = 1;
  return all;
}

// Adds steps in which `node` loses its disk, boots, asks all members but member 1, and gets the
// member list from member 2.  They are scripted, because searching all orders of these frames would
// only multiply the states.
void lose_disk(std::vector<Command>& script, explore::Node node) {
  script.push_back(command(What::kWipe, node));
  script.push_back(command(What::kBoot, node));
  for (explore::Node other = 1; other < 5; ++other) {
    if (other != node)
      script.push_back({.what = What::kDeliver, .node = node, .operation = 0, .to = other});
  }
  script.push_back({.what = What::kDeliver, .node = 1, .operation = 0, .to = node});
}

// Adds configurations of five members, of which one or two lose their disks while a position is
// undecided.  They run with the rules of incarnations, or without them as in Mesos.
void add_lost_disks(std::vector<Configuration>& all) {
  // Member 1 appends, and only member 5 (node 4) receives the write.  It votes and loses its disk.
  std::vector<Command> lost_vote = running_script(5, 0);
  lost_vote.push_back(perform_command(LogOperation::kAppend, 0));
  lost_vote.push_back({.what = What::kDeliver, .node = 0, .operation = 0, .to = 4});
  lose_disk(lost_vote, 4);
  Bounds lost = bounds(1, 1);
  lost.budget.alarms = 1;
  lost.where.operations[static_cast<std::size_t>(LogOperation::kElect)] = 0b01000;
  lost.where.operations[static_cast<std::size_t>(LogOperation::kAppend)] = 0b01000;
  all.push_back({.name = "lost-vote",
                 .text = "five members; member 1 coordinates and appends; only member 5 receives "
                         "the write, votes, and loses its disk; member 4 may be elected",
                 .node_factory = {.members = 5},
                 .script = lost_vote,
                 .bounds = lost});
  // In this variant the coordinator, member 1, crashes and stays down.  That leaves fewer orders of
  // events to search.
  std::vector<Command> ghost_vote = lost_vote;
  ghost_vote.push_back(command(What::kCrash, 0));
  Bounds few = bounds(1, 1);
  few.where = lost.where;
  few.where.boots = 0b10000;
  all.push_back({.name = "ghost-vote",
                 .text = "as 'lost-vote'; then member 1 goes down and stays down",
                 .node_factory = {.members = 5},
                 .script = ghost_vote,
                 .bounds = few});
  all.push_back({.name = "mesos_g2b",
                 .text =
                     "as 'ghost-vote', but a member that lost its disk recovers as in Mesos (gap "
                     "G2(b); D2)",
                 .node_factory = {.members = 5, .compat = {.d2 = true}},
                 .script = std::move(ghost_vote),
                 .bounds = few});
  // Member 5 recovers from its lost disk with the help of members 2 to 4.  Then member 3 loses its
  // disk as well.
  constexpr std::uint32_t kOthers = 0b11110;
  std::vector<Command> lost_votes = std::move(lost_vote);
  const Command settle_without_1{
      .what = What::kSettle, .node = 0, .operation = 0, .to = 0, .among = kOthers};
  lost_votes.push_back(settle_without_1);
  lose_disk(lost_votes, 2);
  std::vector<Command> ghost_votes = lost_votes;
  ghost_votes.push_back(command(What::kCrash, 0));
  few.where.boots = 0b00100;
  all.push_back({.name = "ghost-votes",
                 .text = "as 'lost-votes'; then member 1 goes down and stays down",
                 .node_factory = {.members = 5},
                 .script = std::move(ghost_votes),
                 .bounds = few});
  lost.budget.alarms = 3;
  all.push_back({.name = "lost-votes",
                 .text =
                     "as 'lost-vote'; then member 5 has recovered with the help of 2, 3 and 4, and "
                     "3 has lost its disk",
                 .node_factory = {.members = 5},
                 .script = std::move(lost_votes),
                 .bounds = lost});
}

// Member 1 has an entry that member 2 has forgotten, and that member 3 has never received.
void add_older_copy(std::vector<Configuration>& all) {
  std::vector<Command> script = running_script(3, 0);
  script.push_back(perform_command(LogOperation::kAppend, 0));
  script.push_back({.what = What::kSettle, .node = 0, .operation = 0, .to = 0, .among = 0b011});
  script.push_back(command(What::kWipe, 1));
  Bounds second = bounds(1, 1);
  second.where.operations[static_cast<std::size_t>(LogOperation::kElect)] = 0b100;
  second.where.operations[static_cast<std::size_t>(LogOperation::kAppend)] = 0b100;
  second.where.crashes = 0b010;
  all.push_back({.name = "marked-copy",
                 .text = "members 1 and 2 have an entry that member 3 has not received; member 2's "
                         "disk reverts to a copy without it, and member 3 may be elected",
                 .node_factory = {.older_copies = true},
                 .script = std::move(script),
                 .bounds = second});
  Configuration unmarked = all.back();
  unmarked.name = "older-copy";
  unmarked.text = "as 'marked-copy', but only watermarks can reveal the copy";
  unmarked.node_factory.keeps_marks = false;
  all.push_back(std::move(unmarked));
}

// Adds configurations in which member 1 has sent several entries as one batch while member 2 runs
// for coordinator.  Member 2's promise requests and writes may hit each position of that batch.
void add_split_runs(std::vector<Configuration>& all) {
  std::vector<Command> script = running_script(3, 0);
  script.push_back(perform_command(LogOperation::kAppend, 0));
  Bounds rival = bounds(1, 1);
  // The links keep their order, because the messages with which a new coordinator decides the open
  // positions could be reordered in too many ways.
  rival.links = explore::Links::kConnections;
  rival.where.operations[static_cast<std::size_t>(LogOperation::kElect)] = 0b010;
  rival.where.operations[static_cast<std::size_t>(LogOperation::kAppend)] = 0b010;
  all.push_back(
      {.name = "split-2",
       .text = "as 'elected'; member 1 has sent a run of two entries, and member 2 may be elected",
       .node_factory = {.run = 2},
       .script = script,
       .bounds = rival});
  all.push_back({.name = "split-3",
                 .text = "as 'split-2', with a run of three entries",
                 .node_factory = {.run = 3},
                 .script = std::move(script),
                 .bounds = rival});
}

// Adds configurations that reproduce the safety bugs of Mesos' replicated log (G1 to G3 in
// docs/operate/mesos.md), and one that runs the case of G3 with holdfast's fix.
void add_gaps(std::vector<Configuration>& all) {
  all.push_back({.name = "mesos_g1",
                 .text = "as 'elected', but a vote does not raise the promise (gap G1; D1)",
                 .node_factory = {.compat = {.d1 = true}},
                 .script = running_script(3, 0),
                 .bounds = bounds(1, 2, 1)});
  Bounds lost = bounds(1, 1);
  lost.budget.wipes = lost.budget.alarms = 1;
  all.push_back({.name = "mesos_g2",
                 .text =
                     "as 'empty', but a member that lost its disk recovers as in Mesos (gap G2; "
                     "D2)",
                 .node_factory = {.compat = {.d2 = true}},
                 .script = boots(3),
                 .bounds = lost});
  std::vector<Command> two_terms = running_script(3, 0);
  two_terms.push_back(perform_command(LogOperation::kElect, 1));
  two_terms.push_back(command(What::kSettle));
  all.push_back({.name = "mesos_g3",
                 .text = "member 1 was elected, then member 2; a refused coordinator continues "
                         "with the winner's ballot, and so does its client (gap G3; D3)",
                 .node_factory = {.careless = true, .compat = {.d3 = true}},
                 .script = two_terms,
                 .bounds = bounds(0, 3)});
  all.push_back({.name = "two-terms",
                 .text = "as 'mesos_g3', with the bug fixed",
                 .node_factory = {.careless = true},
                 .script = std::move(two_terms),
                 .bounds = bounds(0, 3)});
}

// Adds configurations for behaviour that the search of the configuration named "running" does not
// reach, such as writes that time out.
void add_special(std::vector<Configuration>& all) {
  Bounds given_up = bounds(0, 2);
  given_up.budget.alarms = 8;
  given_up.where.alarms = 0b001;
  all.push_back(
      {.name = "impatient",
       .text = "as 'running'; a write times out after a few alarms, and its client continues",
       .node_factory = {.careless = true, .impatient = true},
       .script = running_script(3, 1),
       .bounds = given_up});
  Bounds trimmed;
  for (const LogOperation operation : {LogOperation::kRead, LogOperation::kTrim})
    trimmed.budget.operations[static_cast<std::size_t>(operation)] = 1;
  trimmed.where.operations[static_cast<std::size_t>(LogOperation::kRead)] = 0b010;
  all.push_back({.name = "pieces",
                 .text = "as 'running', with three entries; reads fetch one entry at a time",
                 .node_factory = {.in_pieces = true},
                 .script = running_script(3, 3),
                 .bounds = trimmed});
  // This command delivers all frames between members 1 and 2.  The frames to member 3 stay in
  // flight.
  const Command settle_1_and_2{
      .what = What::kSettle, .node = 0, .operation = 0, .to = 0, .among = 0b011};
  std::vector<Command> truncated = running_script(3, 1);
  for (const LogOperation operation :
       {LogOperation::kAppend, LogOperation::kTruncate, LogOperation::kAppend}) {
    truncated.push_back(perform_command(operation, 0));
    truncated.push_back(settle_1_and_2);
  }
  Bounds late = bounds(0, 0, 1);
  late.budget.operations[static_cast<std::size_t>(LogOperation::kCatchUp)] = 1;
  late.where.operations[static_cast<std::size_t>(LogOperation::kCatchUp)] = 0b100;
  late.where.crashes = 0b100;
  all.push_back({.name = "truncated",
                 .text = "as 'running'; then member 1 appended, truncated and appended, and member "
                         "3 has received none of this yet",
                 .node_factory = {},
                 .script = std::move(truncated),
                 .bounds = late});

  Bounds duel = bounds(2, 2);
  duel.where.operations[static_cast<std::size_t>(LogOperation::kElect)] = 0b011;
  all.push_back({.name = "duel",
                 .text = "as 'running'; members 1 and 2 may be elected, 3 only votes",
                 .node_factory = {},
                 .script = running_script(3, 1),
                 .bounds = duel});
}

// Member 1 has changed the member list to itself and member 2, but only its own disk has the new
// list.  All members have restarted since.
std::vector<Command> two_lists() {
  std::vector<Command> script = running_script(3, 0);
  script.push_back(perform_command(LogOperation::kChange, 0));
  const auto ask = [&](explore::Node member) {
    script.push_back({.what = What::kDeliver, .node = 0, .operation = 0, .to = member});
    script.push_back({.what = What::kDeliver, .node = member, .operation = 0, .to = 0});
  };
  // Each ask() delivers one request of member 1 and its answer.  Member 1 asks members 3 and 2 who
  // they are, asks member 2 whether it has the whole log, and sends member 2 the new member list.
  ask(2);
  for (unsigned i = 0; i < 3; ++i)
    ask(1);
  for (const What what : {What::kCrash, What::kBoot})
    for (const explore::Node node : {0u, 1u, 2u})
      script.push_back(command(what, node));
  return script;
}

Bounds changes(std::uint8_t elections, std::uint8_t appends, std::uint8_t changes) {
  Bounds all = bounds(elections, appends);
  all.budget.operations[static_cast<std::size_t>(LogOperation::kChange)] = changes;
  return all;
}

// Adds the configurations in which the member list changes.
void add_changes(std::vector<Configuration>& all) {
  Bounds grow = changes(1, 1, 1);
  grow.budget.crashes = grow.budget.alarms = 1;
  all.push_back({.name = "grow",
                 .text = "one member, which coordinates, and a newcomer that is to join",
                 .node_factory = {.members = 2, .newcomers = 1, .wanted = 0b11},
                 .script = running_script(2, 0),
                 .bounds = grow});
  // Alarms are left out: with one at member 1 and a crash, the search takes more than ten minutes.
  // Random walks with four alarms show what happens when no member confirms in time.
  Bounds shrink = changes(1, 0, 1);
  shrink.budget.crashes = 1;
  all.push_back({.name = "shrink",
                 .text = "as 'running'; member 3 is to leave",
                 .node_factory = {.wanted = 0b011, .impatient = true},
                 .script = running_script(3, 1),
                 .bounds = shrink});
  all.push_back({.name = "swap",
                 .text = "two members, of which member 1 coordinates; 3 is to take its place",
                 .node_factory = {.newcomers = 1, .wanted = 0b110},
                 .script = running_script(3, 0),
                 .bounds = changes(1, 0, 2)});
  // Elections and crashes are left out: with one of either, the search takes more than five
  // minutes.  Random walks include them.
  all.push_back(
      {.name = "replace",
       .text = "three members, of which member 1 coordinates; 4 is to take its place",
       .node_factory = {.members = 4, .newcomers = 1, .wanted = 0b1110, .impatient = true},
       .script = running_script(4, 0),
       .bounds = changes(0, 0, 1)});
  std::vector<Command> script = two_lists();
  all.push_back({.name = "two-lists",
                 .text = "three members; member 3 has been removed, which only member 1 knows",
                 .node_factory = {.wanted = 0b011},
                 .script = script,
                 .bounds = bounds(2, 1)});
  script.push_back(command(What::kWipe, 1));
  Bounds wiped = bounds(1, 0);
  wiped.budget.alarms = 2;
  all.push_back({.name = "wiped-in-change",
                 .text = "as 'two-lists', and 2 has lost its disk",
                 .node_factory = {.wanted = 0b011},
                 .script = std::move(script),
                 .bounds = wiped});
}

// Adds the configurations in which the members elect a coordinator by themselves.
void add_electors(std::vector<Configuration>& all) {
  Bounds suspected = bounds(0, 0, 1);
  suspected.links = explore::Links::kConnections;
  suspected.budget.alarms = 1;
  constexpr auto kDisconnect = static_cast<std::size_t>(LogOperation::kDisconnect);
  suspected.budget.operations[kDisconnect] = 2;
  suspected.where.operations[kDisconnect] = 0b110;
  suspected.where.crashes = 0b001;
  std::vector<Command> script = running_script(3, 1);
  all.push_back({.name = "elector",
                 .text =
                     "as 'running', but the members elect by themselves; member 1 may crash, and "
                     "2 and 3 may see their connections to it end",
                 .node_factory = {.election_timeout = 4},
                 .script = script,
                 .bounds = suspected,
                 .goal = goal_of_the_elector(30)});
  script.push_back(command(What::kCrash, 0));
  script.push_back(perform_command(LogOperation::kDisconnect, 1));
  script.push_back(perform_command(LogOperation::kDisconnect, 2));
  Bounds survivors = bounds(0, 1);
  survivors.links = explore::Links::kConnections;
  survivors.budget.alarms = 3;
  survivors.where.boots = 0b110;
  // The goal allows 5 rounds, while the election timeout lasts 10 heartbeat intervals.  So a
  // canvass that waits for the dead member 1 misses the goal.
  all.push_back({.name = "failover",
                 .text = "as 'elector'; member 1 is down for good, and 2 and 3 have seen their "
                         "connections to it end",
                 .node_factory = {.election_timeout = 10},
                 .script = std::move(script),
                 .bounds = survivors,
                 .goal = goal_of_the_elector(5)});
}

void add_damage(std::vector<Configuration>& all) {
  Bounds damaged = bounds(1, 1);
  damaged.links = explore::Links::kConnections;
  damaged.budget.operations[static_cast<std::size_t>(LogOperation::kDamage)] = 2;
  all.push_back({.name = "damaged",
                 .text = "as 'elected'; damage may destroy the entries that a member "
                         "has learned, and it rebuilds its store",
                 .node_factory = {.damages = true},
                 .script = running_script(3, 0),
                 .bounds = damaged});
}

void add_migration(std::vector<Configuration>& all) {
  Bounds migrating = bounds(1, 0, 1);
  migrating.links = explore::Links::kConnections;
  migrating.where.operations[static_cast<std::size_t>(LogOperation::kElect)] = 0b001;
  migrating.where.crashes = 0b001;
  all.push_back({.name = "migration",
                 .text = "as 'empty', with old directories that have no member list; member 1 "
                         "may be elected, write one, and crash",
                 .node_factory = {.format = kUnstatedFormat},
                 .script = boots(3),
                 .bounds = migrating});
}

std::vector<Configuration> all_configurations() {
  std::vector<Configuration> all;
  all.push_back({.name = "boot",
                 .text = "three members of an empty log, all down",
                 .node_factory = {},
                 .script = {},
                 .bounds = bounds(1, 1)});
  all.push_back({.name = "boot-2",
                 .text = "two members of an empty log, all down",
                 .node_factory = {.members = 2},
                 .script = {},
                 .bounds = bounds(1, 1, 1)});
  all.push_back(
      {.name = "blank",
       .text = "three members with new disks, all down, that initialise the log themselves",
       .node_factory = {.blank = true},
       .script = {},
       .bounds = blank_bounds()});
  all.push_back({.name = "empty",
                 .text = "three members of an empty log, all up",
                 .node_factory = {},
                 .script = boots(3),
                 .bounds = bounds(1, 1)});
  all.push_back({.name = "elected",
                 .text = "three members, of which member 1 coordinates a log without entries",
                 .node_factory = {},
                 .script = running_script(3, 0),
                 .bounds = bounds(1, 1)});
  all.push_back({.name = "running",
                 .text = "three members, of which member 1 coordinates a log with one entry",
                 .node_factory = {},
                 .script = running_script(3, 1),
                 .bounds = bounds(0, 2, 1)});

  add_special(all);
  add_gaps(all);
  add_lost_disks(all);
  add_older_copy(all);
  add_changes(all);
  add_split_runs(all);
  add_electors(all);
  add_damage(all);
  add_migration(all);
  // In Mesos, members do not remember the state of each other's disks (marks), so that is turned
  // off.
  for (Configuration& each : all)
    if (each.name.starts_with("mesos_")) each.node_factory.keeps_marks = false;
  std::sort(all.begin(), all.end(), [](const Configuration& a, const Configuration& b) {
    return a.name < b.name;
  });
  return all;
}

}  // namespace

const std::vector<Configuration>& configurations() {
  static const std::vector<Configuration> all = all_configurations();
  return all;
}

}  // namespace holdfast::scenarios
