#pragma once

// The simulated operator, who runs on the clients' machine.  The operator changes members,
// addresses, limits and holds with the code of the `holdfast` commands, and sometimes mistypes an
// address or stops waiting.  The commands on these settings and their results are recorded as trace
// events, and shown to the judge `settings` (properties/clients/settings.h).

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "protocol/env/process.h"

#include "protocol/client/cluster_client.h"

#include "properties/clients/settings.h"
#include "scenarios/cluster/application.h"

namespace holdfast::scenarios {

class Operator {
 public:
  struct Host {
    Tracer& tracer;
    Random& random;
    Notebook& notebook;
    // Null if the run's faults exceed what the protocol promises to survive.
    properties::SettingsJudge* judge;
    // The number of machines that are members or may become members.
    int machines;
    // The timeout of a command.
    Duration timeout;
    // Returns a client with an administrator's certificate, which contacts that machine first.
    std::function<std::unique_ptr<protocol_client::ClusterClient>(NodeId)> connect;
    // Returns true once the run's faults have ended.  The operator then interrupts the commands.
    std::function<bool()> is_closed;
  };

  explicit Operator(Host host) : host_(std::move(host)) {}

  // True for the kinds of operations that perform() accepts.
  static bool performs(OperationKind kind);

  // Call the following functions on a fiber.  They return when the command has ended.
  void perform(const Operation& operation);

  // Runs `holdfast upgrade --finish` unless it has succeeded before.  Returns false if it fails.
  bool finish_upgrade();

  // Sets the hold `name`, and returns true if that has succeeded.
  bool hold(const std::string& name, Position from);

  // Sets a random age limit or size limit, or removes one.
  void set_limits();

  // Runs commands that a cluster without faults must accept: it sets a hold, and adds `newcomer`
  // unless that is 0.  Returns the first command that has failed with its error, or "".
  std::string run_last_commands(NodeId newcomer);

 private:
  using Request = protocol_client::ChangeMembersRequest;
  using Values = properties::SettingsJudge::Values;

  std::uint64_t below(std::uint64_t end);
  NodeId any_machine();
  template <typename Call>
  bool command(const std::string& text, Values wanted, const Call& call);
  bool change(const std::string& text, Request request, Values wanted);
  bool retention(const std::string& text,
                 const protocol_client::RetentionRequest& request,
                 Values wanted);
  bool add(NodeId first, std::uint32_t count, NodeId replaced);
  void move(NodeId member);
  void mistype(NodeId machine, std::uint32_t which);
  void steer_listeners(NodeId machine);

  Host host_;
  bool is_upgrade_finished_ = false;
  // In run_last_commands() the operator neither gives up nor leaves out a needed flag.
  bool is_careful_ = false;
  std::string last_failure_;
};

}  // namespace holdfast::scenarios
