#pragma once

// Makes a user's protocol available to the simulator's commands as a Subject (a system under test).
// It has a single scenario, which is named after the protocol.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "properties/facts/judge.h"
#include "scenarios/plan/subject.h"
#include "scenarios/run.h"
#include "scenarios/subjects/protocols/protocol.h"
#include "scenarios/subjects/protocols/run_recorder.h"

namespace holdfast::tools {

class ProtocolSubject : public scenarios::Subject {
 public:
  // Requires: validate(protocol) reports no problem.  The protocol must outlive this object.
  explicit ProtocolSubject(const testing::Protocol& protocol);
  ProtocolSubject(const ProtocolSubject&) = delete;
  ProtocolSubject& operator=(const ProtocolSubject&) = delete;

  Kind kind() const override { return Kind::kProtocol; }

  std::span<const scenarios::Scenario> scenarios() const override { return {&scenario_, 1}; }

  std::vector<const properties::PropertyInfo*> properties() const override;
  std::string_view impact_of(std::string_view property) const override;

  std::span<const std::string> switches() const override { return protocol_.switches; }

  std::vector<std::string> left_out() const override;

  std::uint64_t code_digest() const override { return code_digest_; }

  scenarios::RunPlan draw(const scenarios::Scenario& scenario,
                          std::uint64_t seed,
                          sim::Profile profile) const override;
  void redraw(const scenarios::RunPlan& drawn, scenarios::RunPlan& plan) const override;
  scenarios::Leeway leeway(const scenarios::RunPlan& plan) const override;
  std::string validate(const scenarios::RunPlan& plan) const override;
  scenarios::RunResult run(const scenarios::RunPlan& plan,
                           StackPool& stacks,
                           const scenarios::RunHooks& hooks) const override;
  std::optional<scenarios::EventText> event_text(const sim::TraceEvent& event) const override;
  std::optional<std::string> frame_text(std::string_view frame) const override;

  // Converts the result of a simulated run, or of a replayed sequence of the model checker's
  // events, to the RunResult that the simulator's commands expect.
  scenarios::RunResult result_of(const testing::user::RunSummary& summary) const;

 protected:
  // Plays a plan once, under the guard.
  virtual testing::user::RunSummary play(const scenarios::RunPlan& plan,
                                         testing::user::Telling telling,
                                         const scenarios::RunHooks& hooks) const;

  void add_property(const properties::PropertyInfo& info) { properties_.push_back(info); }

 private:
  const testing::Protocol& protocol_;
  const std::uint64_t code_digest_;
  // One property for each of the user's property checkers (Protocol::judges and checks), and the
  // built-in ones.
  std::vector<properties::PropertyInfo> properties_;
  std::string summary_;
  scenarios::Scenario scenario_;
};

}  // namespace holdfast::tools
