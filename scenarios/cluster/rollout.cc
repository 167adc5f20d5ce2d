#include "scenarios/cluster/rollout.h"

#include <utility>

namespace holdfast::scenarios {

class Rollout::Life final : public Process {
 public:
  Life(Machine& machine, std::unique_ptr<EarlierMember> member)
      : machine_(machine),
        member_(std::move(member)) {
    machine_.member = member_.get();
  }

  ~Life() override {
    if (member_->needs_upgrade()) machine_.has_earlier = false;
    machine_.member = nullptr;
  }

  void start() override { member_->start(); }

  void on_frame(const Frame& frame) override { member_->on_frame(frame); }

  void on_alarm() override { member_->on_alarm(); }

  void on_disconnect(NodeId member) override { member_->on_disconnect(member); }

 private:
  Machine& machine_;
  const std::unique_ptr<EarlierMember> member_;
};

Rollout::Rollout(const EarlierRelease& release, const RunPlan& plan)
    : release_(release),
      machines_(static_cast<std::size_t>(plan.world.nodes)) {
  for (const Operation& operation : plan.operations) {
    const bool exists = operation.node.value >= 1 && operation.node.value <= plan.world.nodes;
    if (exists && changes_release(operation) && operation.at == Duration()) install(operation);
  }
}

void Rollout::install(const Operation& operation) {
  HOLDFAST_REQUIRE(changes_release(operation), operation.kind);
  machines_[sim::index_of(operation.node)].has_earlier =
      operation.kind == OperationKind::kDowngrade;
}

std::unique_ptr<Process> Rollout::boot(const EarlierRelease::MachineContext& seat,
                                       const Ports& ports,
                                       std::function<void()> stopped) {
  return std::make_unique<Life>(machines_[sim::index_of(seat.id)],
                                release_.boot(seat, ports, std::move(stopped)));
}

}  // namespace holdfast::scenarios
