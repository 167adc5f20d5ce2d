#include "protocol/link/refusal_log.h"

#include <utility>

#include "protocol/env/check.h"

namespace holdfast::protocol_link {
namespace {

constexpr std::string_view kDeaf = "no descriptors";

}  // namespace

RefusalLog::RefusalLog(Loop& loop, Journal& journal, std::string port, Duration minute)
    : loop_(loop),
      journal_(journal),
      port_(std::move(port)),
      minute_(minute),
      quiet_(minute),
      again_(loop, [this] { log_unreported(); }) {}

void RefusalLog::note(const Connection& connection, const std::string& sort, std::string_view why) {
  count_refusal(connection.remote_host(), connection.remote(), sort, why);
}

void RefusalLog::note(const Address& from, const std::string& sort, std::string_view why) {
  count_refusal(from.host, from.port == 0 ? from.host : from.text(), sort, why);
}

void RefusalLog::count_refusal(const std::string& host,
                               const std::string& remote,
                               const std::string& sort,
                               std::string_view why) {
  ++count_;
  std::uint64_t held_back = 0;
  if (!quiet_.allows(host + " " + sort, loop_.now(), held_back)) {
    if (!again_.is_set()) again_.set(loop_.now() + minute_);
    return;
  }
  journal_.say(Level::kWarning,
               "connection_refused",
               {{"from", remote},
                {"port", port_},
                {"why", std::string(why)},
                {"held_back", std::to_string(held_back)}});
}

void RefusalLog::note_accept_failure(const std::string& why) {
  std::uint64_t held_back = 0;
  if (!quiet_.allows(std::string(kDeaf), loop_.now(), held_back)) {
    if (!again_.is_set()) again_.set(loop_.now() + minute_);
    return;
  }
  journal_.say(
      Level::kError,
      "cannot_accept",
      {{"port", port_},
       {"why", why},
       {"next", "raise the limit of open files (LimitNOFILE=, ulimit -n), or free memory"}});
}

void RefusalLog::log_unreported() {
  for (const OncePerMinute::Unreported& owed : quiet_.take_unreported(loop_.now())) {
    if (owed.key == kDeaf) continue;
    const std::size_t space = owed.key.find(' ');
    const bool others = space == std::string::npos;
    journal_.say(Level::kWarning,
                 "refusals_held_back",
                 {{"from", owed.key.substr(0, space)},
                  {"port", port_},
                  {"why", others ? "any" : owed.key.substr(space + 1)},
                  {"held_back", std::to_string(owed.held_back)}});
  }
  if (quiet_.has_unreported()) again_.set(loop_.now() + minute_);
}

void RefusalLog::check_state() const {
  HOLDFAST_CHECK(!quiet_.has_unreported() || again_.is_set(), port_);
}

}  // namespace holdfast::protocol_link
