#include "scenarios/restores/restore_clients.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "protocol/client/tail.h"

#include "sim/plan/keyed_random.h"

namespace holdfast::scenarios {
namespace {

using protocol_client::ClusterClient;

void rest_briefly(ClientMachine& machine) {
  machine.scheduler.sleep_for(machine.random.between(
      RandomStream::kWorkload, Duration::milliseconds(10), Duration::milliseconds(150)));
}

}  // namespace

RestoreClients::RestoreClients(RestoreSite& site) : site_(site) {
  std::uint64_t number = 0;
  for (const NodeId id : {RestoreSite::kNearClients, RestoreSite::kFarClients}) {
    for (int i = 0; i < 2; ++i, ++writers_)
      site.spawn(id, [this, n = ++number](ClientMachine& machine) { keep_writing(machine, n); });
    site.spawn(id, [this, n = ++number, seen = &seen_.emplace_back()](ClientMachine& machine) {
      keep_reading(machine, n, *seen);
    });
  }
}

// Some clients have the listener in their files, and some have their writes passed on.
bool RestoreClients::renew(std::optional<ClusterClient>& client,
                           std::uint64_t& file,
                           ClientMachine& machine,
                           std::uint64_t number) {
  if (std::exchange(file, file_) == file_) return false;
  const auto key = sim::KeyedRandom(site_.plan().world.seed).at("restore client").at(number);
  protocol_client::ClientOptions options = site_.client_options(file);
  options.forward = sim::chance(key.draw(0), 300'000);
  if (sim::chance(key.draw(1), 500'000))
    options.members.push_back({RestoreSite::kListener, client_address_of(RestoreSite::kListener)});
  std::swap(options.members[0], options.members[sim::below(key.draw(2), options.members.size())]);
  client.emplace(std::move(options), std::make_unique<StreamDialer>(machine, Certificate::kWriter));
  return true;
}

bool RestoreClients::append(ClusterClient& client, std::uint64_t file, Duration patience) {
  const std::string bytes = "entry " + std::to_string(++appends_);
  const Instant began = site_.world().now();
  const auto position = client.append(bytes, patience);
  if (!position) return false;
  site_.object(site_.judge().acknowledged({file, client.options().cluster, began, *position, bytes},
                                          site_.world().now()));
  return true;
}

void RestoreClients::keep_writing(ClientMachine& machine, std::uint64_t number) {
  std::optional<ClusterClient> client;
  std::uint64_t file = 0;
  while (true) {
    maybe(renew(client, file, machine, number));
    const Duration patience = machine.random.between(
        RandomStream::kWorkload, Duration::milliseconds(200), site_.plan().cluster.clients.bound);
    if (append(*client, file, patience) && client->options().cluster == last_cluster_) break;
    rest_briefly(machine);
  }
  --writers_;
}

// The reader does what the manual asks for when it is told of a loss: it forgets the lost entries,
// and goes on after the gap.
void RestoreClients::keep_reading(ClientMachine& machine, std::uint64_t number, Log& seen) {
  std::optional<ClusterClient> client;
  std::optional<protocol_client::TailSource> source;
  std::uint64_t file = 0;
  for (Position next{1};; rest_briefly(machine)) {
    if (renew(client, file, machine, number))
      source.emplace(*client, std::nullopt, client->options().silence);
    const auto page = source->read(next);
    if (!page && page.error().gap) {
      seen.erase(seen.lower_bound(page.error().gap->first), seen.end());
      next = page.error().gap->last.next();
    }
    if (!page) continue;
    site_.judge().answered(file, client->options().cluster, site_.world().now());
    for (const protocol_client::ReadEntry& entry : page->entries) {
      site_.object(site_.judge().read(entry.position, *entry.bytes));
      seen[entry.position] = *entry.bytes;
      next = entry.position.next();
    }
    next = page->next.value_or(next);
  }
}

bool RestoreClients::have_read(const Log& log) const {
  return log.empty() || std::ranges::all_of(seen_, [&](const Log& seen) {
           return seen.contains(log.rbegin()->first);
         });
}

void RestoreClients::check_readers(const Log& log) {
  if (log.empty()) return;
  for (Log seen : seen_) {
    // An append with an unknown outcome may have been chosen after `log` was read.
    seen.erase(seen.upper_bound(log.rbegin()->first), seen.end());
    site_.object(properties::HeirsJudge::check_reader(seen, log));
  }
}

}  // namespace holdfast::scenarios
