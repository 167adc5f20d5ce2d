#include "real/cli/readers.h"

#include <algorithm>
#include <array>
#include <vector>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "protocol/client/causes.h"
#include "protocol/client/notices.h"
#include "protocol/client/survey.h"
#include "protocol/text/terminal_text.h"

#include "real/cli/setup/table.h"
#include "real/cli/status.h"

namespace holdfast::tools {
namespace {

using nlohmann::ordered_json;

constexpr Duration kEndTime = Duration::seconds(2);

struct SeenReader {
  std::string machine;
  real::ConnectedReader reader;
};

struct SeenReaders {
  std::vector<SeenReader> all;
  std::uint64_t count = 0;
  // The log has the positions from `begin` up to, but not including, `next`.
  Position begin;
  Position next;
  RestoreGaps gaps;
  bool has_answer = false;
  // One error for each machine that did not report its readers.
  std::vector<real::Failed> failures;

  std::uint64_t behind(const SeenReader& seen) const {
    return gaps.count(std::max(seen.reader.from, begin), next);
  }

  bool is_beyond_end(const SeenReader& seen) const {
    return seen.reader.from > gaps.advance(next, 1);
  }
};

SeenReaders find_readers(const Call& call) {
  real::Client client(call.client);
  const real::Survey found = survey_with_all_listeners(client, call.patience);
  SeenReaders seen{.begin = found.begin, .next = found.next, .gaps = found.gaps};
  const auto ask = [&](const std::string& machine, const real::Address& at) {
    const auto branch = client.inspect(at, real::ListenersRequest::Detail::kReaders, call.patience);
    if (!branch)
      return seen.failures.push_back(protocol_client::prefixed(machine + ": ", branch.error()));
    seen.has_answer = true;
    seen.count += branch->reader_count;
    if (branch->learned) seen.next = std::max(seen.next, branch->learned->next());
    for (const real::ConnectedReader& reader : branch->readers)
      seen.all.push_back({machine, reader});
  };
  for (const real::Survey::Row& row : found.rows)
    ask(fmt::format("member {}", row.member.id.value), row.member.address);
  for (const real::Survey::Listener& listener : found.listeners)
    if (const auto at = real::Address::parse(listener.client_address))
      ask("listener " + listener.address, *at);
  std::ranges::stable_sort(seen.all, {}, [](const SeenReader& one) { return one.reader.from; });
  return seen;
}

std::string readers_json(const SeenReaders& seen) {
  ordered_json out{
      {"schema", "holdfast/readers/1"}, {"count", seen.count}, {"readers", ordered_json::array()}};
  for (const SeenReader& one : seen.all) {
    out["readers"].push_back({{"name", one.reader.name},
                              {"address", one.reader.address},
                              {"machine", one.machine},
                              {"position", one.reader.from.value},
                              {"behind", seen.behind(one)},
                              {"beyond_end", seen.is_beyond_end(one)},
                              {"idle_ms", one.reader.idle.ns() / 1'000'000}});
  }
  return out.dump(2, ' ', false, ordered_json::error_handler_t::replace) + "\n";
}

std::string readers_text(const SeenReaders& seen) {
  if (seen.all.empty()) return "No reader is connected.\n";
  std::vector<std::array<std::string, 6>> rows{
      {"reader", "address", "reads at", "position", "behind", "last read"}};
  for (const SeenReader& one : seen.all) {
    rows.push_back({one.reader.name.empty() ? "-" : real::terminal_text(one.reader.name),
                    real::terminal_text(one.reader.address),
                    real::terminal_text(one.machine),
                    std::to_string(one.reader.from.value),
                    seen.is_beyond_end(one) ? "beyond the end" : std::to_string(seen.behind(one)),
                    real::seconds_text(one.reader.idle.ns() / 1'000'000'000) + " ago"});
  }
  std::string text = aligned_rows(rows);
  if (seen.count > seen.all.size())
    text += fmt::format("{} more readers are less far behind than these at their machines.\n",
                        seen.count - seen.all.size());
  return text;
}

}  // namespace

int show_readers(const Call& call, bool json, Output& output) {
  const SeenReaders seen = find_readers(call);
  if (!seen.has_answer && !seen.failures.empty()) return complain(seen.failures.front());
  output.print_unescaped(json ? json_for(output, readers_json(seen)) : readers_text(seen));
  int code = 0;
  for (const real::Failed& failed : seen.failures)
    code = complain(protocol_client::prefixed("readers may be missing: ", failed));
  return code;
}

real::ClientResult<void> check_start(Position from, real::Client& client, const real::Address& at) {
  // The machine's own status is tried first, because it needs no messages between the members, and
  // usually shows already that `from` is within the log.
  const auto before = client.status(at, kEndTime);
  if (!before) return tl::unexpected(before.error());
  if (from <= before->learned.value_or(Position{}).next()) return {};
  const auto upto = client.catchup(at, kEndTime);
  if (!upto) return tl::unexpected(upto.error());
  // The status is fetched again, because a machine that has just joined knows the log's gaps
  // (positions that a restore has skipped) only after the catch-up.
  const auto after = client.status(at, kEndTime);
  if (!after) return tl::unexpected(after.error());
  const Position end = upto->value_or(Position{});
  if (from <= after->gaps.skip(end.next())) return {};
  return tl::unexpected(real::Failed{
      .kind = real::ErrorKind::kPastEnd,
      .text = fmt::format("--from {} is beyond the end of the log, which is at {}; check that the "
                          "position is from this cluster",
                          from.value,
                          end.value)});
}

}  // namespace holdfast::tools
