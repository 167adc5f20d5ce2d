#pragma once

// A member that runs a state machine (protocol/host.h) in this process:
//
//   auto hosted = HostedMember<Store>::open(*config, journal);
//   if (!hosted) return static_cast<int>(hosted.error());
//   return static_cast<int>((*hosted)->run());
//
// Other threads reach the machine through call().

#include <concepts>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "protocol/host.h"

#include "real/member/member.h"

namespace holdfast::real {

// What does not depend on the type of the machine.  It belongs to the thread that calls run().
class HostedMemberBase {
 public:
  // As end().  No other thread may use the object any more.
  ~HostedMemberBase();

  HostedMemberBase(const HostedMemberBase&) = delete;
  HostedMemberBase& operator=(const HostedMemberBase&) = delete;

  // Runs the member until SIGTERM or SIGINT comes or Member::run_until() returns, then ends it.
  ExitCode run();

  // As Member::end(); also releases the threads that wait in call().
  ExitCode end();

  // For a loop of your own, in place of run().  It is booted already.
  Member& member() { return *member_; }

 protected:
  using Body = std::function<void(StateMachine&)>;

  HostedMemberBase() = default;

  tl::expected<void, ExitCode> start(const Config& config, Journal& journal, Host::Make make);

  // From any thread.  `body` is destroyed when it has returned, or when the member ends.
  void post(Body body);

 private:
  void spawn_posted();

  std::mutex mutex_;
  std::vector<Body> posted_;
  bool has_ended_ = false;
  bool is_signalled_ = false;
  std::unique_ptr<Member> member_;
  // After the member, whose node it uses until it is destroyed.
  std::optional<Host> host_;
};

// The machine's files are in the folder log/state of the data directory.
template <std::derived_from<StateMachine> Machine>
class HostedMember final : public HostedMemberBase {
 public:
  // As Member::open() and boot().  Machine(host, arguments...) is made when the log is open.
  template <typename... Arguments>
  static tl::expected<std::unique_ptr<HostedMember>, ExitCode> open(const Config& config,
                                                                    Journal& journal,
                                                                    Arguments... arguments) {
    std::unique_ptr<HostedMember> hosted(new HostedMember());
    const auto started = hosted->start(config, journal, [arguments...](Host& host) {
      return std::make_unique<Machine>(host, arguments...);
    });
    if (!started) return tl::unexpected(started.error());
    return hosted;
  }

  // From any thread but the member's own: runs `body(machine)` on a fiber, once the log is open,
  // and waits for its result.  None: the member ended first, and `body` may have run in part.
  template <typename Function, typename Result = std::invoke_result_t<const Function&, Machine&>>
  std::optional<Result> call(const Function& body) {
    // RequestHandler when it is destroyed, which also happens if the fiber is unwound or never
    // begins.
    struct Answer {
      ~Answer() { promise.set_value(std::move(result)); }

      std::promise<std::optional<Result>> promise;
      std::optional<Result> result;
    };

    auto answer = std::make_shared<Answer>();
    auto future = answer->promise.get_future();
    post([answer = std::move(answer), &body](StateMachine& machine) {
      answer->result.emplace(body(static_cast<Machine&>(machine)));
    });
    return future.get();
  }

 private:
  HostedMember() = default;
};

}  // namespace holdfast::real
