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

#include <algorithm>
#include <cstdint>
#include <map>
#include <sstream>
#include <string>
#include <string_view>

#include <holdfast/service.h>

class Queue {
 public:
  std::string apply(const holdfast::Command& command) {
    if (command.is_from_tick) return expire(command.time_ms, command.resumed_ms);
    if (command.bytes.starts_with("add ")) {
      waiting_[command.position] = command.bytes.substr(4);
      return std::to_string(command.position);
    }
    std::istringstream words{std::string(command.bytes)};
    words.exceptions(std::ios::badbit);  // or else the stream swallows std::bad_alloc
    std::string verb;
    std::uint64_t number = 0;
    std::uint64_t token = 0;
    words >> verb >> number;
    if (verb == "claim" && words && number <= kLeaseMaxMs)
      return claim(command.position, command.time_ms, number);
    if (verb == "finish" && words >> token) return finish(number, token);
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

  std::string claim(std::uint64_t token, std::uint64_t now_ms, std::uint64_t length_ms) {
    if (waiting_.empty()) return "none";
    const auto job = waiting_.extract(waiting_.begin());
    leases_[job.key()] = {job.mapped(), token, now_ms, length_ms};
    return std::to_string(job.key()) + " " + std::to_string(token) + " " + job.mapped();
  }

  std::string finish(std::uint64_t job, std::uint64_t token) {
    const auto lease = leases_.find(job);
    if (lease == leases_.end() || lease->second.token != token) return "lost";
    leases_.erase(lease);
    return "ok";
  }

  std::string expire(std::uint64_t now_ms, std::uint64_t resumed_ms) {
    for (const auto& [job, lease] : leases_)
      if (lease.has_ended(now_ms, resumed_ms)) waiting_[job] = lease.text;
    std::erase_if(leases_, [&](const auto& each) { return waiting_.contains(each.first); });
    return "ok";
  }

  // The two maps are keyed by job, which is the position of its `add`.
  std::map<std::uint64_t, std::string> waiting_;
  std::map<std::uint64_t, Lease> leases_;
};
