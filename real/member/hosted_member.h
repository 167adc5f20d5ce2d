#pragma once

// A cluster member that runs a state machine (protocol/host.h) in this process:
//
//   auto hosted = HostedMember<Store>::open(*config, journal);
//   if (!hosted) return static_cast<int>(hosted.error());
//   return static_cast<int>((*hosted)->run());
//
// Other threads access the state machine through call().

#include <concepts>
#include <exception>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "protocol/fiber/fiber.h"
#include "protocol/host.h"

#include "real/member/member.h"
#include "real/member/member_ports.h"

namespace holdfast::real {

// The part of HostedMember that does not depend on the type of the state machine.  It belongs to
// the thread that calls run().
class HostedMemberBase {
 public:
  // Calls end().  No other thread may still be using the object.
  ~HostedMemberBase();

  HostedMemberBase(const HostedMemberBase&) = delete;
  HostedMemberBase& operator=(const HostedMemberBase&) = delete;

  // Runs the member until SIGTERM or SIGINT arrives or Member::run_until() returns, and then calls
  // end().  A member with the operator's ports behaves like holdfastd: it hands over before it
  // ends, reloads at SIGHUP, and starts again when it joins the cluster.  Such a restart replaces
  // member() and the state machine, and ends any call() that has begun.
  ExitCode run();

  // Stops the member like Member::end(), and also wakes the threads that are waiting in call().
  ExitCode end();

  // Returns the member, for programs that run their own loop instead of run().  Member::boot() has
  // already been called.
  Member& member() { return *member_; }

 protected:
  using Body = std::function<void(StateMachine&)>;

  HostedMemberBase() = default;

  tl::expected<void, ExitCode> start(const Config& config,
                                     Journal& journal,
                                     Host::Make make,
                                     OpenPorts open_ports = nullptr);

  // Queues `body` to run on a fiber of the member.  May be called from any thread.  `body` is
  // destroyed after it has returned, or when the member ends.
  void post(Body body);

 private:
  tl::expected<void, ExitCode> boot();
  bool run_once(StopSignals& signals);
  void spawn_posted();

  Config config_;
  Journal* journal_ = nullptr;
  Host::Make make_;
  OpenPorts open_ports_ = nullptr;
  std::mutex mutex_;
  std::vector<Body> posted_;
  bool has_ended_ = false;
  bool is_signalled_ = false;
  std::unique_ptr<Member> member_;
  // Declared after `member_`, so that it is destroyed first.  The Host, which runs the state
  // machine, uses the member's Node.
  std::optional<Host> host_;
  std::unique_ptr<MemberPorts> ports_;
};

// A member with a state machine of the type `Machine`.  The state machine's files are in the folder
// log/state of the data directory.
template <std::derived_from<StateMachine> Machine>
class HostedMember final : public HostedMemberBase {
 public:
  // Opens and boots the member, like Member::open() and Member::boot().  The state machine is
  // constructed as Machine(host, arguments...) once the log is open.
  template <typename... Arguments>
  static tl::expected<std::unique_ptr<HostedMember>, ExitCode> open(const Config& config,
                                                                    Journal& journal,
                                                                    Arguments... arguments) {
    return open(OpenPorts{}, config, journal, arguments...);
  }

  // The same, for a member that also serves the operator's ports.  Pass holdfast::operator_ports
  // (<holdfast/member.h>).
  template <typename... Arguments>
  static tl::expected<std::unique_ptr<HostedMember>, ExitCode> open(OpenPorts ports,
                                                                    const Config& config,
                                                                    Journal& journal,
                                                                    Arguments... arguments) {
    std::unique_ptr<HostedMember> hosted(new HostedMember());
    const auto make = [arguments...](Host& host) {
      return std::make_unique<Machine>(host, arguments...);
    };
    const auto started = hosted->start(config, journal, make, ports);
    if (!started) return tl::unexpected(started.error());
    return hosted;
  }

  // Runs `body(machine)` on a fiber once the log is open, and waits for its result.  Call it from
  // any thread except the member's own.  Returns nullopt if the member ended first, in which case
  // `body` may have run in part.  If `body` throws, call() throws that exception, and the member
  // goes on.
  template <typename Function, typename Result = std::invoke_result_t<const Function&, Machine&>>

  requires(!std::is_void_v<Result>) std::optional<Result> call(const Function& body) {
    // Delivers the result in its destructor, so the caller also wakes up if the fiber is unwound or
    // never starts.
    struct Answer {
      ~Answer() { error ? promise.set_exception(error) : promise.set_value(std::move(result)); }

      std::promise<std::optional<Result>> promise;
      std::optional<Result> result;
      std::exception_ptr error;
    };

    auto answer = std::make_shared<Answer>();
    auto future = answer->promise.get_future();
    post([answer = std::move(answer), &body](StateMachine& machine) {
      try {
        answer->result.emplace(body(static_cast<Machine&>(machine)));
      } catch (const Cancelled&) {
        throw;
      } catch (...) {  // lint: allow(catch-all) carried over to the caller's thread
        answer->error = std::current_exception();
      }
    });
    return future.get();
  }

  // The same for a `body` that returns nothing.  Returns false if the member ended first.
  template <typename Function>
  requires std::is_void_v<std::invoke_result_t<const Function&, Machine&>>

  bool call(const Function& body) {
    const auto with_result = [&body](Machine& machine) {
      body(machine);
      return true;
    };
    return call(with_result).has_value();
  }

 private:
  HostedMember() = default;
};

}  // namespace holdfast::real
