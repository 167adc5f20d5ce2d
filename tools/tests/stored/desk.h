#pragma once

// The service whose state is in 0.4.0/data.tar.xz.  What it saves must never change.

#include <cstdint>
#include <map>
#include <stdexcept>
#include <string>
#include <string_view>

#include <holdfast/service.h>

// Version 2 also keeps who has taken each seat.
template <std::uint32_t kNewest>
class Desk {
 public:
  static constexpr holdfast::ServiceInfo info{
      .name = "desk", .oldest = 1, .newest = kNewest, .wants_caller = true};

  // `differs` plants a bug: commands get other answers.
  explicit Desk(bool differs) : differs_(differs) {}

  // The commands are "take SEAT" and "throw".
  std::string apply(const holdfast::Command& command) {
    if (command.bytes == "throw") throw std::runtime_error("planted");
    if (command.is_from_tick) resumed_ms_ = command.resumed_ms;
    if (!command.bytes.starts_with("take ")) return "no seat";
    const std::string seat(command.bytes.substr(5));
    if (!tickets_.emplace(seat, command.position).second) return "taken";
    if (command.version >= 2) callers_[seat] = command.caller;
    command.log("sold " + seat);
    return (differs_ ? "number " : "ticket ") + std::to_string(command.position);
  }

  // The question is a seat, or "all".
  std::string query(std::string_view question) const {
    if (question != "all") return tickets_.contains(std::string(question)) ? "taken" : "free";
    std::string all;
    for (const auto& [seat, ticket] : tickets_)
      all += seat + ' ' + std::to_string(ticket) + ", ";
    for (const auto& [seat, caller] : callers_)
      all += seat + " by " + caller + ", ";
    return all;
  }

  void tick(holdfast::Leader& leader) const {
    if (leader.version() >= 2 && leader.resumed_ms() != resumed_ms_) leader.submit("resume");
  }

  void report(holdfast::ServiceMetrics& metrics) const {
    metrics.gauge("desk_service_callers", "Seats with a known caller", callers_.size());
    metrics.counter("desk_service_sold_total", "Sold seats", tickets_.size(), {{"kind", "seat"}});
  }

  void save(holdfast::Sink& out) const {
    out.write(tickets_);
    if (out.version() >= 2) out.write(callers_, resumed_ms_);
  }

  void restore(holdfast::Source& in) {
    in.read(tickets_);
    if (in.version() >= 2) in.read(callers_, resumed_ms_);
  }

 private:
  bool differs_;
  std::map<std::string, std::uint64_t> tickets_;
  std::map<std::string, std::string> callers_;
  std::uint64_t resumed_ms_ = 0;
};
