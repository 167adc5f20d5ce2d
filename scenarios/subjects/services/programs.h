#pragma once

// Decides which program each machine of a simulated service runs, and judges what the library makes
// of a bad one.  A program is one of the user's two releases.  A run may also have one *mishap*:
//
//   a flaw      one machine gets another state than the rest, and perhaps other answers;
//   a poison    a command stops all machines, or all but one, until they get the flag --skip;
//   a stranger  one machine starts with the program of another service, or without a service.
//
// Mishaps never reach the user's class.  They show only in Tagged::second of the answers.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/service/replicator.h"

#include "scenarios/plan/cluster_options.h"
#include "scenarios/subjects/services/checked_service.h"

namespace holdfast::testing {

inline constexpr std::string_view kNoticed = "divergence_noticed";
inline constexpr std::string_view kNotSuspended = "correct_machine_serves";
inline constexpr std::string_view kSkipDecides = "skip_loses_nothing";
inline constexpr std::string_view kRightProgram = "right_program";

// The bytes of special requests, which do not reach the user's class.  kPoisonProbe is the poison
// command.  kStirProbe is a command that changes the answer to an empty question, so that a watch
// has a change to see.  kSlowProbe is a query whose answer the machine delays.
inline constexpr std::string_view kPoisonProbe = "poison";
inline constexpr std::string_view kStirProbe = "stir";
inline constexpr std::string_view kSlowProbe = "slow";

class Programs {
 public:
  enum class Flaw : std::uint8_t { kNone, kState, kAnswers, kRestore };

  using Objection = std::function<void(std::string_view property, NodeId, std::string text)>;

  // The references must outlive this object.
  Programs(const ServiceDefinition& service,
           const scenarios::ClusterOptions& options,
           const CheckedService::Observer& observer,
           Objection object);

  // Creates the service of a machine that boots.
  std::unique_ptr<StateMachine> make(NodeId id, Host& host);
  // Creates the stand-in for a plain holdfastd, for a machine that was started without the service.
  std::unique_ptr<StateMachine> make_plain(NodeId id, Host& host);

  // --- The operator's actions, which take effect at the machine's next start.  Each returns false,
  // and does nothing, if it does not suit the run so far.

  bool install(NodeId id, CheckedService::Release release);
  bool install_stranger(NodeId id);
  bool allow_plain();
  // Returns false unless all `machines` have the later release.  Once it has returned true,
  // install() refuses to go back to the earlier release.
  bool close_way_back(int machines);
  // These return true if a member may be removed or replaced now.  Some mishaps rule that out, and
  // are ruled out by it, because recovering from them needs a quorum of the other members.
  bool allow_removal();
  bool allow_replacement();

  // Gives the machine a flaw, which begins at its `number`-th command, and does so again after each
  // restart until the faults end.  If `number` is 0, the flaw begins only once: at the next command
  // or, for Flaw::kRestore, at the next restore.
  bool plant_flaw(NodeId id, Flaw flaw, std::uint64_t number);
  // Prepares for a poison command, which stops every machine except `survivor`.  If `survivor` is
  // 0, it stops all.
  bool plant_poison(NodeId survivor);

  void end_faults() { flawed_from_ = 0; }

  // Returns true if `reason` is a stop that the run has caused on purpose at this machine.
  bool expects_stop(NodeId id, std::string_view reason) const;

  NodeId flawed() const { return flawed_; }

  NodeId survivor() const { return survivor_; }

  Position poison_position() const { return poison_at_.value_or(Position{}); }

  // The machines that have run the slow query.
  const std::set<NodeId>& slowed() const { return slowed_; }

  // Returns true if the machine has run the slow query (kSlowProbe) since the last call.
  bool take_slow_call(NodeId id) { return std::exchange(machines_[id].is_slow, false); }

  // --- Judges.

  void judge_status(NodeId id, const protocol_client::ServiceStatus& status) const;
  void judge_note(NodeId id, std::string_view note) const;
  // Call it with each answer of the service that must be linearizable.
  void judge_answer(Position position, const Tagged& answer) const;

 private:
  class Program;

  enum class Mishap : std::uint8_t { kNone, kFlaw, kPoison, kStranger };

  struct Machine {
    CheckedService::Release installed = CheckedService::Release::kEarlier;
    CheckedService::Release running = CheckedService::Release::kEarlier;
    bool starts_as_stranger = false;
    bool is_stranger = false;
    bool is_slow = false;
    bool has_restored_wrongly = false;
    std::vector<protocol_service::CommandSkip> skips = {};
    // The position of the first wrong answer of the running process.
    std::optional<Position> wrong_at = {};
  };

  bool begin(Mishap mishap);
  bool lacks_poison(Position position, std::uint64_t marks) const;
  void read_log(Host& host);

  const ServiceDefinition& service_;
  const scenarios::ClusterOptions& options_;
  const CheckedService::Observer& observer_;
  const Objection object_;
  std::map<NodeId, Machine> machines_;
  bool is_way_back_closed_ = false;
  bool has_removal_ = false;
  bool has_replacement_ = false;
  Mishap mishap_ = Mishap::kNone;
  // The machine with the flaw, the kind of flaw, and the number of the command at which it begins.
  NodeId flawed_;
  Flaw flaw_ = Flaw::kNone;
  std::uint64_t flawed_from_ = 0;
  bool is_flaw_due_ = false;
  NodeId survivor_;
  std::optional<Position> poison_at_;
  std::set<NodeId> slowed_;
  // What read_log() has found below `read_upto_`.  `has_identity_` is true once an entry has named
  // the service's version.  A check is an entry at which the machines compare their answers, and a
  // later check records the agreed result.  `recorded_at_` maps the position of a check to that of
  // the later one.
  Position read_upto_;
  bool has_identity_ = false;
  std::map<Position, Position> recorded_at_;
  // The positions at which those snapshots begin that include a hash of the state.
  std::set<Position> hashed_snapshots_;
};

}  // namespace holdfast::testing
