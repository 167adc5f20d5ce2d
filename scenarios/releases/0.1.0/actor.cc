// A member of release 0.1.0 for the model checker: the one that the release's own checker ran.

#include <memory>

#include "scenarios/releases/0.1.0/parts.h"
#include "scenarios/releases/adapter/node_factory.h"
#include "scenarios/releases/adapter/node_factory_source.h"

namespace holdfast::plugged {

std::unique_ptr<plug::NodeFactory> make_node_factory(std::uint8_t members) {
  return std::make_unique<NodeFactory<WithDirectorySync<WorldPorts>>>(
      scenarios::LogNodeFactoryOptions{.members = members});
}

}  // namespace holdfast::plugged
