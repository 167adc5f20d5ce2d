#pragma once

// Lists what the clients of a run were answered, so that two runs can be compared in a user's
// terms.

#include <cstdint>
#include <map>
#include <string>

#include "sim/observer.h"

namespace holdfast::tools {

class AnswerLog final : public sim::Observer {
 public:
  void on_event(const sim::TraceEvent& event) override;

  void on_point(NodeId, Point) override {}

  void on_life(const sim::LifeNote&) override {}

  void on_fault(const sim::FaultNote&) override {}

  void on_heal(Instant, sim::NodeSet) override {}

  // Has one line for each answer.
  const std::string& text() const { return text_; }

 private:
  std::map<std::uint64_t, std::string> requests_;
  std::string text_;
};

// Describes the first request to which two runs gave different answers, or returns "".  Each
// argument is the text of an AnswerLog, and may have other lines too.
std::string first_other_answer(const std::string& first, const std::string& second);

}  // namespace holdfast::tools
