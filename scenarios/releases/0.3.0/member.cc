// A member of release 0.3.0 for the simulator, with that release's application; and the entry of
// the plug-in.  In this folder, names in `holdfast` and headers in angle brackets are those of that
// release.

#include <cstdint>
#include <string>

#include <protocol/env/hash.h>
#include <sim/network/sim_non_voter_network.h>

#include "scenarios/releases/adapter/listed_member.h"
#include "scenarios/releases/adapter/node_factory_source.h"

// For the text of a failed check.  The release's own definition needs most of its simulator.
std::string holdfast::scenarios::to_string(const scenarios::Operation& operation) {
  return "operation of kind " + std::to_string(static_cast<int>(operation.kind));
}

namespace holdfast::plugged {
namespace {

struct Own {
  struct Ports final : NotebookPorts {
    using NotebookPorts::NotebookPorts;

    // Every simulated disk has this lane.
    Lane freeing_lane() const override { return Lane::kFree; }
  };

  using Lines = sim::SimNonVoterNetwork;

  static NodeOptions node_options(const plug::Settings& settings) {
    NodeOptions options = listed_options_of(settings);
    take(settings, "first_format", options.first_format);
    return options;
  }

  static storage::LevelDbOptions store_options(const plug::Settings& settings) {
    // So that the release also checks the summaries that the current code has written.
    storage::LevelDbOptions options{.verifies_at_start = true};
    take(settings, "run_bytes", options.run_bytes);
    take(settings, "summary_bytes", options.summary_bytes);
    return options;
  }

  static scenarios::Application::Settings application_settings(const plug::Settings& settings) {
    scenarios::Application::Settings application = application_of(settings);
    take(settings, "clients.gives_times", application.gives_times);
    return application;
  }

  static bool performs(scenarios::OperationKind kind) { return !scenarios::is_for_clients(kind); }

  static void initialise(ReplicaStore& store, const plug::Settings& settings) {
    const auto random = static_cast<std::uint32_t>(mix(settings.cluster, settings.self));
    initialise_log(store, node_options(settings), settings, random);
  }

  static scenarios::LogNodeFactoryOptions checker_options(std::uint8_t members) {
    return {.members = members, .format = kFormat3};
  }
};

}  // namespace
}  // namespace holdfast::plugged

extern "C" __attribute__((visibility("default"))) holdfast::plug::Core* holdfast_plug_core() {
  return new holdfast::plugged::ListedCore<holdfast::plugged::Own>;
}
