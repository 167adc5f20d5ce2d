#include "scenarios/cluster/member_dial.h"

#include <memory>
#include <string>
#include <utility>

namespace holdfast::scenarios {
namespace {

// A connection attempt that hangs forever, because the name server does not answer.
class HangingCall final : public protocol_link::Connection {
 public:
  void start(Events) override {}

  bool send(Frame) override { return false; }

  std::size_t queued_bytes() const override { return 0; }

  void set_limits(const Limits&) override {}

  void pause_reading() override {}

  void resume_reading() override {}

  void close() override {}

  void finish() override {}

  std::string remote() const override { return ""; }

  std::string remote_host() const override { return ""; }
};

}  // namespace

protocol_link::Dial member_dial(sim::Streams& streams, std::function<bool(NodeId)> finds_name_of) {
  return [&streams, finds_name_of = std::move(finds_name_of)](
             const protocol_link::Address& to,
             const protocol_link::Connection::Limits& limits,
             protocol_link::Connection::Events events) -> protocol_link::ConnectionPtr {
    const NodeId machine = machine_at(to);
    if (!finds_name_of(machine)) return std::make_shared<HangingCall>();
    return streams.dial(
        machine, limits, std::move(events), stream_port_of(to, Certificate::kMember));
  };
}

protocol_link::NetworkOptions mesh_options(const NodeOptions& node) {
  protocol_link::NetworkOptions options{.hello = {.version_min = protocol_link::kWireVersion,
                                                  .cluster = node.cluster,
                                                  .log = node.log,
                                                  .config = node.membership.digest(),
                                                  .sender = node.self},
                                        .is_newcomer = node.newcomer};
  for (const NodeId id : node.membership.founders().members)
    options.members.push_back({id, member_address_of(id)});
  return options;
}

}  // namespace holdfast::scenarios
