#pragma once

// A replicated job queue with leases.  A worker that does not finish a job in time loses it to the
// next one.  The token of a lease is the position of its claim, so a later lease has a higher
// token: a system to which workers write can refuse every token below the highest that it has seen.
// No worker can finish a job during an outage of the service, so each lease starts over after one.
//
//   add TEXT            -> JOB
//   claim MILLISECONDS  -> JOB TOKEN TEXT, or none
//   finish JOB TOKEN    -> ok, or lost if that lease has ended
//   query               -> the numbers of waiting and of leased jobs
//
// The feed of changes (`holdfast changes`) has an event whenever a job enters a state:
//
//   waiting JOB TEXT
//   leased JOB TOKEN TEXT
//   done JOB

#include <algorithm>
#include <cstdint>
#include <map>
#include <sstream>
#include <string>
#include <string_view>

#include <holdfast/service.h>

class Queue {
 public:
  static constexpr holdfast::ServiceInfo info{.oldest = 1, .newest = 2};

  std::string apply(const holdfast::Command& command) {
    if (command.is_from_tick) return expire(command);
    if (command.bytes.starts_with("add ")) {
      waiting_[command.position] = command.bytes.substr(4);
      emit(command, waiting_event(command.position, waiting_[command.position]));
      return std::to_string(command.position);
    }
    std::istringstream words{std::string(command.bytes)};
    words.exceptions(std::ios::badbit);  // or else the stream swallows std::bad_alloc
    std::string verb;
    std::uint64_t number = 0;
    std::uint64_t token = 0;
    words >> verb >> number;
    if (verb == "claim" && words && number <= kLeaseMaxMs) return claim(command, number);
    if (verb == "finish" && words >> token) return finish(command, number, token);
    return "error: use add TEXT, claim MILLISECONDS (up to a day) or finish JOB TOKEN";
  }

  std::string query(std::string_view) const {
    return std::to_string(waiting_.size()) + " waiting, " + std::to_string(leases_.size()) +
           " leased";
  }

  // Only a command may change the state, so tick() asks for one.
  void tick(holdfast::Leader& leader) const {
    const auto has_ended = [&](const auto& each) {
      return each.second.has_ended(leader.time_ms(), leader.resumed_ms());
    };
    if (std::ranges::any_of(leases_, has_ended)) leader.submit("expire");
  }

  // A consumer that starts late gets these events first.
  void dump(holdfast::Dump& out) const {
    for (const auto& [job, text] : waiting_)
      out.emit(waiting_event(job, text));
    for (const auto& [job, lease] : leases_)
      out.emit("leased " + lease_text(job, lease));
  }

  void save(holdfast::Sink& out) const { out.write(waiting_, leases_); }

  void restore(holdfast::Source& in) { in.read(waiting_, leases_); }

 private:
  static constexpr std::uint64_t kLeaseMaxMs = 86'400'000;

  struct Lease {
    std::string text;
    std::uint64_t token = 0;
    std::uint64_t start_ms = 0;
    std::uint64_t length_ms = 0;

    bool has_ended(std::uint64_t now_ms, std::uint64_t resumed_ms) const {
      return std::max(start_ms, resumed_ms) + length_ms <= now_ms;
    }

    void save(holdfast::Sink& out) const { out.write(text, token, start_ms, length_ms); }

    void restore(holdfast::Source& in) { in.read(text, token, start_ms, length_ms); }
  };

  // Version 1 emits no events, and machines compare their events.
  static void emit(const holdfast::Command& command, const std::string& event) {
    if (command.version >= 2) command.emit(event);
  }

  static std::string waiting_event(std::uint64_t job, const std::string& text) {
    return "waiting " + std::to_string(job) + " " + text;
  }

  static std::string lease_text(std::uint64_t job, const Lease& lease) {
    return std::to_string(job) + " " + std::to_string(lease.token) + " " + lease.text;
  }

  std::string claim(const holdfast::Command& command, std::uint64_t length_ms) {
    if (waiting_.empty()) return "none";
    const auto job = waiting_.extract(waiting_.begin());
    leases_[job.key()] = {job.mapped(), command.position, command.time_ms, length_ms};
    std::string text = lease_text(job.key(), leases_[job.key()]);
    emit(command, "leased " + text);
    return text;
  }

  std::string finish(const holdfast::Command& command, std::uint64_t job, std::uint64_t token) {
    const auto lease = leases_.find(job);
    if (lease == leases_.end() || lease->second.token != token) return "lost";
    leases_.erase(lease);
    emit(command, "done " + std::to_string(job));
    return "ok";
  }

  std::string expire(const holdfast::Command& command) {
    for (const auto& [job, lease] : leases_) {
      if (!lease.has_ended(command.time_ms, command.resumed_ms)) continue;
      waiting_[job] = lease.text;
      emit(command, waiting_event(job, lease.text));
    }
    std::erase_if(leases_, [&](const auto& each) { return waiting_.contains(each.first); });
    return "ok";
  }

  // The two maps are keyed by job, which is the position of its `add`.
  std::map<std::uint64_t, std::string> waiting_;
  std::map<std::uint64_t, Lease> leases_;
};
