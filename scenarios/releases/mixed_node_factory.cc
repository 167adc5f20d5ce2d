#include "scenarios/releases/mixed_node_factory.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "scenarios/releases/plugged_ports.h"

namespace holdfast::scenarios {
namespace {

using explore::Image;

static_assert(MixedNodeFactory::kUpgrade == static_cast<std::uint8_t>(LogOperation::kChange));
static_assert(MixedNodeFactory::kDowngrade == static_cast<std::uint8_t>(LogOperation::kDisconnect));

// The first byte of an image says which release is installed; the records follow.
constexpr char kEarlier = 'e';
constexpr char kToday = 't';

class EarlierActor final : public explore::Actor {
 public:
  template <typename Boot>
  EarlierActor(const Ports& ports, const Boot& boot) : ports_(ports),
                                                       actor_(boot(ports_)) {}

  void start() override { actor_->start(); }

  void on_frame(const Frame& frame) override { actor_->on_frame(frame); }

  void on_alarm() override { actor_->on_alarm(); }

  void watch_states() override { actor_->watch_states(); }

  void begin_step(const StateName& input) override { actor_->begin_step({input.high, input.low}); }

  StateName state_name() const override {
    const auto [high, low] = actor_->state_name();
    return {.high = high, .low = low};
  }

  bool deaf_to(const Frame& frame, explore::Losses losses) const override {
    return actor_->deaf_to(frame, static_cast<std::uint8_t>(losses));
  }

  void perform(explore::Operation operation) override {
    actor_->perform(operation.kind, operation.serial);
  }

  bool hears() const override { return actor_->hears(); }

  explore::Kinds asks() const override { return actor_->asks(); }

  void break_disk(bool done) override { actor_->break_disk(done); }

  bool ended() const override { return actor_->ended(); }

  std::vector<Image> survivors() const override { return actor_->survivors(); }

 private:
  PluggedPorts ports_;
  const std::unique_ptr<plug::Actor> actor_;
};

// A member that runs either release, and that an operator may restart with the other.
class ReplaceableActor final : public explore::Actor {
 public:
  ReplaceableActor(char release, explore::Links links, std::unique_ptr<explore::Actor> actor)
      : release_(release),
        installed_(release),
        links_(links),
        actor_(std::move(actor)) {}

  void start() override { actor_->start(); }

  void on_frame(const Frame& frame) override { actor_->on_frame(frame); }

  void on_alarm() override { actor_->on_alarm(); }

  void watch_states() override { actor_->watch_states(); }

  void begin_step(const StateName& input) override { actor_->begin_step(input); }

  StateName state_name() const override {
    return chained({.low = release_ == kToday ? 1u : 0u}, actor_->state_name());
  }

  // Returns true if the frame can have no effect on this member any more.  A change of the release
  // restarts the member, even if the search's budget has no crash left.  On unordered links the
  // frame can arrive after that restart, so a loss of the member's memory is always assumed.
  bool deaf_to(const Frame& frame, explore::Losses losses) const override {
    if (links_ == explore::Links::kUnordered) losses = std::max(losses, explore::Losses::kMemories);
    return actor_->deaf_to(frame, losses);
  }

  void perform(explore::Operation operation) override {
    if (operation.kind != replacement()) return actor_->perform(operation);
    installed_ = release_ == kToday ? kEarlier : kToday;
  }

  bool hears() const override { return actor_->hears(); }

  explore::Kinds asks() const override {
    const unsigned shared = explore::kinds_of(MixedNodeFactory::kUpgrade) - 1u;
    return static_cast<explore::Kinds>((actor_->asks() & shared) |
                                       explore::kinds_of(replacement()));
  }

  void break_disk(bool done) override { actor_->break_disk(done); }

  bool ended() const override { return installed_ != release_ || actor_->ended(); }

  std::vector<Image> survivors() const override {
    std::vector<Image> images = actor_->survivors();
    for (Image& image : images)
      image.insert(image.begin(), installed_);
    return images;
  }

 private:
  std::uint8_t replacement() const {
    return release_ == kToday ? MixedNodeFactory::kDowngrade : MixedNodeFactory::kUpgrade;
  }

  const char release_;
  char installed_;
  const explore::Links links_;
  const std::unique_ptr<explore::Actor> actor_;
};

}  // namespace

MixedNodeFactory::MixedNodeFactory(const Release& earlier,
                                   std::uint32_t upgraded,
                                   explore::Links links)
    : upgraded_(upgraded),
      links_(links),
      today_({.members = kMembers}),
      earlier_(earlier.core().node_factory(kMembers)) {}

Image MixedNodeFactory::first_image(explore::Node node) const {
  return image_after_wipe(node) + earlier_->first_image(node);
}

Image MixedNodeFactory::image_after_wipe(explore::Node node) const {
  return Image(1, explore::is_at(upgraded_, node) ? kToday : kEarlier);
}

std::unique_ptr<explore::Actor> MixedNodeFactory::boot(explore::Node node,
                                                       std::uint32_t life,
                                                       const Ports& ports,
                                                       const Image& image) const {
  const Image records = image.substr(1);
  std::unique_ptr<explore::Actor> actor;
  if (image.front() == kToday) {
    actor = today_.boot(node, life, ports, records);
  } else {
    actor = std::make_unique<EarlierActor>(
        ports, [&](plug::Ports& plugged) { return earlier_->boot(node, life, plugged, records); });
  }
  return std::make_unique<ReplaceableActor>(image.front(), links_, std::move(actor));
}

std::string MixedNodeFactory::name_of(std::uint8_t kind) const {
  if (kind == kUpgrade) return "upgrade";
  return kind == kDowngrade ? "downgrade" : today_.name_of(kind);
}

}  // namespace holdfast::scenarios
