#include "scenarios/restores/restore_clients.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "protocol/client/append_queue.h"
#include "protocol/client/tail.h"

#include "sim/plan/keyed_random.h"

namespace holdfast::scenarios {
namespace {

using protocol_client::ClusterClient;

void rest_briefly(ClientMachine& machine) {
  machine.scheduler.sleep_for(machine.random.between(
      RandomStream::kWorkload, Duration::milliseconds(10), Duration::milliseconds(150)));
}

// Does what real::AppendStream does, until the queue is empty.
void drain(protocol_client::AppendQueue& queue,
           StreamDialer& dialer,
           std::unique_ptr<StreamChannel>& channel) {
  for (; queue.outstanding() > 0; queue.expire(dialer.now())) {
    if (queue.is_due_to_connect(dialer.now()) && !queue.search_if_due(dialer)) {
      const protocol_client::ClientOptions& options = queue.route().options();
      const auto to = queue.route().target();
      auto opened = dialer.open_stream(
          to.address, urgent_hello_of(options, to.id), dialer.now() + options.connect_deadline);
      if (opened) channel = std::move(*opened);
      opened ? queue.on_connected(channel->frame_bytes_max(), channel->version(), channel->heir())
             : queue.disconnect(opened.error(), dialer.now());
    }
    if (!queue.is_connected()) {
      channel = nullptr;
      dialer.sleep_until(queue.wake_at(dialer.now()));
      continue;
    }
    while (const auto frame = queue.next_frame(dialer.now()))
      maybe(channel->send_frame(*frame, Instant::never()).empty());
    if (!channel->await_readable(queue.wake_at(dialer.now()))) {
      queue.abandon_if_unresponsive(dialer.now());
    } else if (Frame frame; channel->receive_frame(frame, dialer.now()).empty()) {
      queue.on_frame(*frame, dialer.now());
    } else {
      queue.disconnect(
          {.kind = protocol_client::ErrorKind::kBroken, .text = "the connection ended"},
          dialer.now());
    }
  }
}

}  // namespace

RestoreClients::RestoreClients(RestoreSite& site) : site_(site) {
  std::uint64_t number = 0;
  for (const NodeId id : {RestoreSite::kNearClients, RestoreSite::kFarClients}) {
    writers_ += 2;
    site.spawn(id, [this, n = ++number](ClientMachine& machine) { keep_writing(machine, n); });
    site.spawn(id, [this, n = ++number](ClientMachine& machine) { keep_streaming(machine, n); });
    site.spawn(id, [this, n = ++number, seen = &seen_.emplace_back()](ClientMachine& machine) {
      keep_reading(machine, n, *seen);
    });
  }
}

// Some clients have the listener in their files, and some have their writes passed on.
protocol_client::ClientOptions RestoreClients::options_of(std::uint64_t number) const {
  const auto key = sim::KeyedRandom(site_.plan().world.seed).at("restore client").at(number);
  protocol_client::ClientOptions options = site_.client_options(file_);
  options.forward = sim::chance(key.draw(0), 300'000);
  if (sim::chance(key.draw(1), 500'000))
    options.members.push_back({RestoreSite::kListener, client_address_of(RestoreSite::kListener)});
  std::swap(options.members[0], options.members[sim::below(key.draw(2), options.members.size())]);
  return options;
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
    if (std::exchange(file, file_) != file_)
      client.emplace(options_of(number),
                     std::make_unique<StreamDialer>(machine, Certificate::kWriter));
    const Duration patience = machine.random.between(
        RandomStream::kWorkload, Duration::milliseconds(200), site_.plan().cluster.clients.bound);
    if (append(*client, file, patience) && client->options().cluster == last_cluster_) break;
    rest_briefly(machine);
  }
  --writers_;
}

void RestoreClients::keep_streaming(ClientMachine& machine, std::uint64_t number) {
  StreamDialer dialer(machine, Certificate::kWriter);
  std::optional<protocol_client::AppendQueue> queue;
  std::unique_ptr<StreamChannel> channel;
  std::uint64_t file = 0;
  for (bool is_through = false; !is_through; rest_briefly(machine)) {
    if (std::exchange(file, file_) != file_)
      queue.emplace(options_of(number), site_.plan().cluster.clients.bound, machine.random);
    std::array<std::optional<Position>, 3> positions;
    for (std::optional<Position>& position : positions) {
      const std::string bytes = "entry " + std::to_string(++appends_);
      const auto done = [&, bytes, began = site_.world().now()](const auto& result) {
        if (!result) return;
        const std::uint64_t cluster = queue->route().options().cluster;
        position = *result;
        is_through = cluster == last_cluster_;
        site_.object(site_.judge().acknowledged({file, cluster, began, *result, bytes},
                                                site_.world().now()));
      };
      queue->append(bytes, {}, done, dialer.now());
    }
    drain(*queue, dialer, channel);
    site_.object(properties::HeirsJudge::check_stream(positions));
  }
  --writers_;
}

// The reader does what the manual asks for when it learns of a loss: it forgets the lost entries,
// and goes on after the gap.
void RestoreClients::keep_reading(ClientMachine& machine, std::uint64_t number, Log& seen) {
  std::optional<ClusterClient> client;
  std::optional<protocol_client::TailSource> source;
  std::uint64_t file = 0;
  for (Position next{1};; rest_briefly(machine)) {
    if (std::exchange(file, file_) != file_) {
      client.emplace(options_of(number),
                     std::make_unique<StreamDialer>(machine, Certificate::kReader));
      source.emplace(*client, std::nullopt, client->options().silence);
    }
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
