#include "real/member/founders_inquiry.h"

#include <algorithm>
#include <string>
#include <utility>

#include "protocol/replica/member_lists.h"

namespace holdfast::real {
namespace {

constexpr Duration kRound = Duration::seconds(1);
constexpr std::uint64_t kRoundsBeforeWarning = 5;
constexpr std::uint64_t kRoundsPerSeedCall = 2;

}  // namespace

bool has_empty_directory(const Node& node) {
  return node.image().metadata().status == Status::kEmpty && !node.image().end() &&
         !node.members().list() && !node.image().metadata().is_rebuilt_empty();
}

FoundersInquiry::FoundersInquiry(Host host, Differs differs)
    : host_(std::move(host)),
      differs_(std::move(differs)),
      network_{.hello = {.cluster = host_.config.cluster, .log = host_.config.log}, .members = {}},
      port_(host_.loop,
            host_.dial,
            network_,
            {.deliver = [this](ConnectionId, const Frame& frame) { on_answer(frame); },
             .ended =
                 [this](ConnectionId line, const std::string&) {
                   std::ranges::replace(lines_, line, ConnectionId{});
                 }}),
      lines_(host_.config.members.size() + host_.config.seeds.size()),
      round_(host_.loop, [this] { ask(); }) {
  round_.set(host_.loop.now() + kRound);
}

void FoundersInquiry::ask() {
  if (is_settled_ || !has_empty_directory(host_.node)) return port_.close();
  round_.set(host_.loop.now() + kRound);
  const Config& config = host_.config;
  const auto links = host_.mesh.links();
  for (std::size_t i = 0; i < lines_.size(); ++i) {
    const bool is_seed = i >= config.members.size();
    const Address& address =
        is_seed ? config.seeds[i - config.members.size()].address : config.members[i].address;
    // A member accepts our connection only if it agrees with us on the founders (the log's initial
    // members), so a connected member need not be asked for them.
    const auto link = is_seed ? links.end() : links.find(config.members[i].id);
    const bool is_up = link != links.end() && link->second.up;
    is_answered_ |= is_up;
    if (is_up || address == config.self->reached.address) continue;
    // The connection to a seed (a DNS name for the members) is reopened regularly, because the name
    // may then lead to another machine, which may know the log's initial members.
    if (is_seed && rounds_ % kRoundsPerSeedCall == 0) port_.hang_up(std::exchange(lines_[i], {}));
    if (lines_[i] == ConnectionId{}) {
      lines_[i] = ConnectionId{2 * calls_++ + 1};
      port_.call(lines_[i], address.text());
    }
    // The request leaves out this machine's guess of the log's initial members, so that any machine
    // accepts the request, and none adopts the guess.
    const LineMessage question{
        .cluster = config.cluster, .log = config.log, .chosen = {}, .body = StandingRequest{}};
    port_.send(lines_[i], codec_.encode(question));
  }
  if (++rounds_ != kRoundsBeforeWarning || is_answered_ || calls_ == 0) return;
  host_.journal.say(
      Level::kWarning,
      "configuration_warning",
      {{"why",
        config.file + ": no machine in [[members]] answers; if the members have changed, "
                      "replace those tables with what `holdfast member config` prints at a "
                      "present member, and restart this one"}});
}

void FoundersInquiry::on_answer(const Frame& frame) {
  const auto answer = codec_.decode_line(*frame);
  const auto* const standing = answer ? std::get_if<StandingReply>(&answer->body) : nullptr;
  if (standing == nullptr || is_settled_) return;
  // A seed (a DNS name for the members) may resolve to this machine itself.  So if there are seeds,
  // an answer from a machine without data does not show that another machine was reached.
  is_answered_ |=
      host_.config.seeds.empty() || standing->status != Status::kEmpty || answer->version > 0;
  const Membership listed = host_.config.listed_ids();
  // A machine with an empty directory only guesses the log's initial members (the founders), so
  // only a voting member can confirm that the configuration file lists them.
  const bool confirms_file =
      standing->status == Status::kVoting && answer->founders == listed.digest();
  const std::uint64_t own = host_.node.members().founders();
  if (own == 0 || (answer->version == 0 && !confirms_file)) return;
  is_settled_ = true;
  if (answer->founders == own) return;
  if (answer->founders == listed.digest()) return differs_(listed);
  std::vector<NodeId> others = listed.founders().members;
  std::erase(others, host_.config.self->id);
  auto founders = find_members(answer->founders, listed.founders()).value_or(others);
  if (!founders.empty()) differs_(Membership(std::move(founders)));
}

}  // namespace holdfast::real
