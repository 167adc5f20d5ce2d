#pragma once

// In tests, the library runs a CheckedService in place of the user's object.  It passes each call
// to several objects of the user's class, and compares them:
//
//   the served one   gets the calls of production, and has dirty memory (user_object.h);
//   the model        gets every command from the first on, and is never restored or queried; its
//                    tick() says what the others must submit;
//   the unsaved one  gets nothing but the commands;
//   a copy           is restored from the model before each call.
//
// The snapshots of a CheckedService include all commands, from which a restore builds the model
// again.  If the test has two releases of the class, each has a model, and the two are compared as
// well.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/subjects/services/metric_rules.h"
#include "scenarios/subjects/services/saved_values.h"
#include "scenarios/subjects/services/simulation.h"
#include "scenarios/subjects/services/user_object.h"

namespace holdfast::testing {

inline constexpr std::string_view kDeterministic = "deterministic";
inline constexpr std::string_view kRestores = "restore_undoes_save";
inline constexpr std::string_view kReadsOnly = "reads_only";
inline constexpr std::string_view kExactlyOnce = "exactly_once";
inline constexpr std::string_view kLinearizable = "linearizable";
inline constexpr std::string_view kExpected = "clients_expect";
inline constexpr std::string_view kUpgrades = "upgrades";
inline constexpr std::string_view kSurvives = "survives_bad_commands";
inline constexpr std::string_view kPassesBadAlloc = "lets_bad_alloc_through";
inline constexpr std::string_view kReports = "reports_metrics";

// `events` is Command::events.
Command command_of(const AppliedCommand& applied, std::vector<std::string>* events = nullptr);

// Returns nullopt if the condition holds.  Otherwise it returns the objection, which is `if_false`
// unless the condition throws.
std::optional<std::string> objection_of(const ServiceDefinition::Condition& condition,
                                        const UserObject& object,
                                        const AppliedCommands& commands,
                                        std::string_view if_false);

// A request or an answer of a CheckedService: two numbers, followed by the user's bytes.  In a
// request, `first` is the client and `second` the sequence number.  A request of the client 0 does
// not reach the user's class.  In an answer, `first` is the number of commands applied so far.
// With Observer::invents_time, a command from tick() has the time of its tick in `second`.
struct Tagged {
  std::uint64_t first = 0;
  std::uint64_t second = 0;
  std::string bytes = {};

  std::string encode() const;
  static Tagged decode(std::string_view encoded);
};

class CheckedService final : public ServiceObject {
 public:
  enum class Release : std::uint8_t { kEarlier, kLater };

  struct Observer {
    std::function<void(std::string_view property, std::string text, Site site)> object;
    // Called after each command, which is the last of `commands`.
    std::function<void(const AppliedCommands& commands)> applied = {};
    // Called before each call of the user's class.  It gets the client that caused the call, or 0,
    // and a description of the call.
    std::function<void(std::uint64_t client, const std::string& call)> serves = [](auto&&...) {};
    // If true, a command's time does not come from the log.  A client's command is then a
    // millisecond later than the last command, and one from a tick has the time of that tick.
    bool invents_time = false;
    // Returns true while a client waits for a command at this machine.  Only used to choose the
    // time of a tick if `invents_time` is set.
    std::function<bool()> has_open_command = [] { return false; };
    // Returns true if no machine has applied this number of commands yet.  The slow checks run only
    // then.
    std::function<bool(std::size_t commands)> is_new = [](std::size_t) { return true; };
    // Collects the questions of the clients of all machines, unless it is null.
    std::vector<std::string>* questions = nullptr;
    // If true, each call is first rehearsed, with other arguments, on an object that is thrown
    // away.  A class that keeps something of its first call in a static variable then behaves
    // differently than in a process without rehearsals, which reveals that variable.
    bool rehearses = false;
  };

  // `service` and `observer` must outlive this object.
  CheckedService(const ServiceDefinition& service,
                 const Observer& observer,
                 Release release = Release::kLater);

  std::string apply(const Command& command) override;
  std::string query(std::string_view question) const override;
  void save(Sink& out) const override;
  void restore(Source& in) override;
  void tick(Leader& leader) override;
  // Emits the position of each command, from which a client can tell the state that it has got.
  void dump(Dump& out) const override;

  const AppliedCommands& commands() const { return commands_; }

 private:
  // The answer of a call, the state after it, and its events.
  struct Effect {
    std::string answer;
    SavedValues state = {};
    std::vector<std::string> events = {};
  };

  // The description and the result of a call that must not change the state, such as query().
  struct Reading {
    std::string call;
    std::string result;
  };

  static constexpr std::uint64_t kDayMs = 86'400'000;

  SavedValues saved(const ServiceObject& object) const { return saved_of(object, version_); }

  // Returns the model of the release that this machine runs.
  UserObject& model() const { return release_ == Release::kEarlier ? *earlier_ : *later_; }

  // These functions are defined in checked_service.cc.
  void blaming(std::string_view function, const std::function<void()>& body) const;
  // Both apply the command, and the second also saves the state.
  static Effect output_of(UserObject& object, const AppliedCommand& applied);
  Effect effect_of(UserObject& object, const AppliedCommand& applied) const;
  void enter_version(std::uint32_t version);
  std::unique_ptr<UserObject> copy_of_model() const;
  void check_order(const AppliedCommand& applied) const;
  void apply_to_all(AppliedCommand applied);
  std::string answer_query(const std::string& question) const;
  void apply_to_other_release(const AppliedCommand& applied, const Effect& served);
  void compare_snapshots(const std::string& after) const;
  std::unique_ptr<UserObject> restored_by(Release reader, Release writer) const;
  bool differ(std::string_view property,
              const std::string& how,
              const Effect& one,
              const Effect& other) const;
  bool check_conditions(const UserObject* restored) const;
  void compare_ticks(const Leader& served) const;
  void replay_commands();
  std::uint64_t last_time() const;
  std::uint64_t invented_time_of_tick() const;

  // These functions are defined in checked_service_trials.cc.
  void disturb(const AppliedCommand& like) const;
  void rehearse(const std::string& call, const std::function<void(UserObject&)>& body) const;
  void rehearse_apply(const AppliedCommand& applied) const;
  void rehearse_query(const std::string& question) const;
  void rehearse_tick(const Leader& like) const;
  bool stretches(const AppliedCommand& command, std::uint64_t one_in) const;
  void try_lack_of_memory(const SavedValues& state, const AppliedCommand& applied) const;
  void try_long_question(const UserObject& copy,
                         const AppliedCommand& last,
                         const std::string& when) const;
  void try_bad_commands(const SavedValues& state, const AppliedCommand& applied) const;
  bool try_command(const SavedValues& state,
                   const AppliedCommand& command,
                   std::string_view property,
                   const std::string& call) const;
  bool try_sequel(UserObject& object,
                  const AppliedCommand& last,
                  std::string_view property,
                  const std::string& after) const;
  std::vector<std::string> questions_for(const AppliedCommand& last) const;
  std::vector<Reading> readings_of(UserObject& object,
                                   const std::vector<std::string>& questions,
                                   const AppliedCommand& last,
                                   const std::string& when) const;
  bool readings_differ(std::string_view property,
                       const std::string& when,
                       std::string_view who,
                       const std::vector<Reading>& one,
                       const std::vector<Reading>& other) const;
  void try_readings(UserObject& copy, const AppliedCommand& last, const std::string& when);
  void try_reports(const UserObject& copy, const AppliedCommand& last, const std::string& when);
  void try_later_tick(const AppliedCommand& last, const std::string& when);
  void try_other_calls(const AppliedCommand& last, const std::string& when);

  const ServiceDefinition& service_;
  const Observer& observer_;
  const Release release_;
  UserObject served_;
  UserObject unsaved_;
  // The models of the two releases.  `earlier_` is null if the test has no earlier release, or if
  // that release does not support `version_`.
  std::unique_ptr<UserObject> later_;
  std::unique_ptr<UserObject> earlier_;
  MetricRules metric_rules_;
  // The version of the last command or snapshot.
  std::uint32_t version_;
  AppliedCommands commands_;
  bool was_restored_ = false;
};

// Returns the user's class of this release.  An earlier class without `info` gets the service name
// of the later one, because a test has to rename that class to contain both.  The result claims to
// have no report(), because CheckedService calls that function instead of the library.  It
// always has dump(), which is that of CheckedService.
ServiceType type_of(const ServiceDefinition& service, CheckedService::Release release);

ServiceType checked_type(const ServiceDefinition& service,
                         const CheckedService::Observer& observer);

}  // namespace holdfast::testing
