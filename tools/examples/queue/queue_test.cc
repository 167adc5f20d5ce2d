// Tests the job queue in the simulator.

#include "queue.h"

#include <holdfast/testing/simulation.h>

using namespace holdfast::testing;

namespace {

// Extracts the lease, "JOB TOKEN", from the answer to the command "claim".
std::string lease_of(const std::string& answer) {
  return answer.substr(0, answer.rfind(' '));
}

// Adds a job, leases a job for 200 ms, and works for up to 600 ms, so that some leases expire.
void work(Session& s) {
  s.submit("add job" + std::to_string(s.number()));
  const std::string claimed = s.submit("claim 200");
  if (claimed == "none") return;
  s.sleep_for(holdfast::Duration::milliseconds(static_cast<std::int64_t>(s.draw(600))));
  s.submit("finish " + lease_of(claimed));
}

// Only the latest lease of a job can finish it, and a finished job is never leased again.
bool fences(const AppliedCommands& commands) {
  std::map<std::string, std::string> latest;
  for (const AppliedCommand& command : commands) {
    const bool claims = command.bytes.starts_with("claim") && command.answer != "none";
    if (!claims && !(command.bytes.starts_with("finish") && command.answer == "ok")) continue;
    const std::string lease = claims ? lease_of(command.answer) : command.bytes.substr(7);
    std::string& of_job = latest[lease.substr(0, lease.find(' '))];
    if (claims ? of_job == "finished" : of_job != lease) return false;
    of_job = claims ? lease : "finished";
  }
  return true;
}

// A consumer of the feed keeps the last event of each job that is not done.
using Jobs = std::map<std::uint64_t, std::string>;

void take_event(Jobs& jobs, const std::string& event) {
  const std::uint64_t job = std::stoull(event.substr(event.find(' ')));
  jobs[job] = event;
  if (event.starts_with("done")) jobs.erase(job);
}

}  // namespace

int main(int argc, char** argv) {
  Simulation<Queue> queue("queue");
  queue.client("work", work).client("watch", [](Session& s) { s.stale_query(""); });
  queue.check("fenced", fences).consumer<Jobs>("feed_matches_dump", take_event);
  queue.without(Faults::kUpgrades);
  // If a worker crashes, its lease must expire, so that another worker can take the job.
  queue.eventually("leases_end",
                   [](const Queue& state) { return state.query("").ends_with(" 0 leased"); });
  return main_of(argc, argv, {queue});
}
