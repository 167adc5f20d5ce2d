#pragma once

// A replicated job queue with leases.  A worker that does not finish a job in time loses it to the
// next one.  The token of a lease is the position of its claim, so a later lease has a higher
// token: a system to which workers write can refuse every token below the highest that it has seen.
//
//   add TEXT            -> JOB
//   claim MILLISECONDS  -> JOB TOKEN TEXT, or none
//   finish JOB TOKEN    -> ok, or lost if that lease has ended
//   query               -> the numbers of waiting and of leased jobs

#include <cstdint>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include <holdfast/service.h>

class Queue {
 public:
  std::string apply(const holdfast::Command& command) {
    if (command.is_from_tick) return expire(command.time_ms);
    if (command.bytes.starts_with("add ")) {
      waiting_[command.position] = command.bytes.substr(4);
      return std::to_string(command.position);
    }
    std::istringstream words{std::string(command.bytes)};
    std::string verb;
    std::uint64_t number = 0;
    std::uint64_t token = 0;
    words >> verb >> number;
    if (verb == "claim" && words && number <= kLeaseMaxMs)
      return claim(command.position, command.time_ms + number);
    if (verb == "finish" && words >> token) return finish(number, token);
    return "error: use add TEXT, claim MILLISECONDS (up to a day) or finish JOB TOKEN";
  }

  std::string query(std::string_view) const {
    return std::to_string(waiting_.size()) + " waiting, " + std::to_string(leases_.size()) +
           " leased";
  }

  // Only a command may change the state, so tick() asks for one.
  void tick(holdfast::Leader& leader) const {
    if (!ends_.empty() && ends_.begin()->first <= leader.time_ms()) leader.submit("expire");
  }

  void save(holdfast::Sink& out) const { out.write(waiting_, leases_, ends_); }

  void restore(holdfast::Source& in) { in.read(waiting_, leases_, ends_); }

 private:
  static constexpr std::uint64_t kLeaseMaxMs = 86'400'000;

  struct Lease {
    std::string text;
    std::uint64_t token = 0;
    std::uint64_t end_ms = 0;

    void save(holdfast::Sink& out) const { out.write(text, token, end_ms); }

    void restore(holdfast::Source& in) { in.read(text, token, end_ms); }
  };

  std::string claim(std::uint64_t token, std::uint64_t end_ms) {
    if (waiting_.empty()) return "none";
    const auto job = waiting_.extract(waiting_.begin());
    leases_[job.key()] = {job.mapped(), token, end_ms};
    ends_.emplace(end_ms, job.key());
    return std::to_string(job.key()) + " " + std::to_string(token) + " " + job.mapped();
  }

  std::string finish(std::uint64_t job, std::uint64_t token) {
    const auto lease = leases_.find(job);
    if (lease == leases_.end() || lease->second.token != token) return "lost";
    ends_.erase({lease->second.end_ms, job});
    leases_.erase(lease);
    return "ok";
  }

  std::string expire(std::uint64_t now_ms) {
    for (; !ends_.empty() && ends_.begin()->first <= now_ms; ends_.erase(ends_.begin())) {
      auto lease = leases_.extract(ends_.begin()->second);
      waiting_[lease.key()] = std::move(lease.mapped().text);
    }
    return "ok";
  }

  // The two maps are keyed by job, which is the position of its `add`.  `ends_` has the end time
  // and the job of each lease.
  std::map<std::uint64_t, std::string> waiting_;
  std::map<std::uint64_t, Lease> leases_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> ends_;
};
