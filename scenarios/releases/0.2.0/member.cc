// A member of release 0.2.0 for the simulator, with that release's application; and the entry of
// the plug-in.  In this folder, names in `holdfast` and headers in angle brackets are those of that
// release.

#include <cstdint>

#include <sim/frame_lines.h>

#include "scenarios/releases/adapter/listed_member.h"
#include "scenarios/releases/adapter/node_factory_source.h"

namespace holdfast::plugged {
namespace {

struct Own {
  using Ports = NotebookPorts;
  using Lines = sim::FrameLines;

  static NodeOptions node_options(const plug::Settings& settings) {
    return listed_options_of(settings);
  }

  static storage::LevelDbOptions store_options(const plug::Settings&) { return {}; }

  static scenarios::Application::Settings application_settings(const plug::Settings& settings) {
    return application_of(settings);
  }

  // The later ones are for clients.
  static bool performs(scenarios::OperationKind kind) {
    return kind <= scenarios::OperationKind::kChange;
  }

  static void initialise(ReplicaStore& store, const plug::Settings& settings) {
    initialise_log(store, node_options(settings), settings);
  }

  static scenarios::LogNodeFactoryOptions checker_options(std::uint8_t members) {
    return {.members = members};
  }
};

}  // namespace
}  // namespace holdfast::plugged

extern "C" __attribute__((visibility("default"))) holdfast::plug::Core* holdfast_plug_core() {
  return new holdfast::plugged::ListedCore<holdfast::plugged::Own>;
}
