#include "real/cli/changes.h"

#include <cinttypes>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>

#include "real/cli/call.h"
#include "real/cli/entry_json.h"
#include "real/client/client.h"

namespace holdfast::tools {
namespace {

struct ChangesArguments : CommonArguments {
  std::uint64_t from = 0;
  std::string at;
  bool dumps = false;
};

constexpr const char* kChangesFooter =
    "Each line has a position, a tab and an event, whose control characters are escaped unless\n"
    "you give --raw.  The events of one command have the same position.  The command ends with\n"
    "Ctrl-C, or when no machine has served it for --deadline.\n"
    "Exit codes: 0 the dump is complete, 2 bad usage or configuration, 6 refused (if the events\n"
    "are gone, start again with --dump), 7 no answer in time.";

void print_events(const real::EventPage& page,
                  const ChangesArguments& arguments,
                  const Output& output) {
  for (const real::ServiceEvent& event : page.events) {
    if (arguments.json) {
      print_entry_json(output, event.position, event.bytes);
    } else {
      std::printf("%" PRIu64 "\t", event.position.value);
      output.print_line(event.bytes);
    }
  }
}

int run_changes(const ChangesArguments& arguments, Output& output) {
  const auto call = prepare(arguments);
  if (!call) return static_cast<int>(real::ExitCode::kUsage);
  const bool has_place = !arguments.at.empty();
  const auto at = real::Address::parse(arguments.at);
  if (has_place && !at) return complain("--at: " + at.error(), real::ExitCode::kUsage);
  Position from{arguments.from};
  if (from > Position::max())
    return complain("--from: not a valid position", real::ExitCode::kUsage);
  real::Client client(call->client);
  if (arguments.dumps) {
    const auto dump = has_place ? client.dump(*at, call->patience) : client.dump(call->patience);
    if (!dump) return complain(dump.error());
    print_events(*dump, arguments, output);
    std::fprintf(stderr, "holdfast: go on with --from %" PRIu64 "\n", dump->next.value);
    return 0;
  }
  while (output.flush()) {
    const auto page = has_place ? client.changes(*at, from, call->patience)
                                : client.changes(from, call->patience);
    if (!page) return complain(page.error());
    print_events(*page, arguments, output);
    from = page->next;
  }
  return 0;
}

}  // namespace

void add_changes_command(CLI::App& app, Output& output, const std::function<void(int)>& done) {
  const auto arguments = std::make_shared<ChangesArguments>();
  CLI::App* const command = add_command(
      app, "changes", "Print the events of the cluster's service as they happen", *arguments);
  command->add_option(
      "--from", arguments->from, "The position to begin with (default: the very first event)");
  command
      ->add_flag("--dump",
                 arguments->dumps,
                 "Instead print the events that describe the present state, and end")
      ->excludes("--from");
  command->add_option(
      "--at", arguments->at, "Ask only the member or listener with this client_address");
  command->add_flag(
      "--json", arguments->json, "Print one JSON object for each event: position, and text or hex");
  command->footer(kChangesFooter);
  command->callback([=, &output] { done(run_changes(*arguments, output)); });
}

}  // namespace holdfast::tools
