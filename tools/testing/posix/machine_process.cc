#include "tools/testing/posix/machine_process.h"

#include <algorithm>
#include <stdexcept>
#include <thread>
#include <tuple>

#include <fmt/format.h>
#include <pthread.h>

#include "scenarios/subjects/protocols/call_history.h"
#include "tools/testing/posix/kernel.h"
#include "tools/testing/posix/kernel/hosts.h"
#include "tools/testing/posix/launcher.h"

namespace holdfast::posix {
namespace {

// Except for boot(), the methods of this class run on the threads of the program under test, not
// inside the code that models the Linux kernel.
class MachineProcess final : public testing::ProgramContext {
 public:
  MachineProcess(int socket,
                 const std::vector<testing::Program>& programs,
                 const Executables& executables)
      : simulator_(socket),
        executables_(executables),
        program_(programs.at(static_cast<std::size_t>(simulator_.boot().numbers[0]))),
        kernel_(simulator_, program_) {}

  [[noreturn]] void boot() {
    const OneProcessor pinned(static_cast<int>(simulator_.boot().numbers[2]));
    pthread_attr_t attributes;
    ::pthread_attr_init(&attributes);
    ::pthread_attr_setstacksize(&attributes, program_.stack_bytes);
    ::pthread_attr_setguardsize(&attributes, 1 << 20);
    ::pthread_setattr_default_np(&attributes);
    start_traps(
        kernel_,
        [](void* self) -> void* { static_cast<MachineProcess*>(self)->first_thread(); },
        this);
    kernel_.run();
  }

  NodeId self() const override { return simulator_.self(); }

  bool disk_has_failed() const override { return kernel_.disk_has_failed(); }

  bool has(std::string_view name) const override {
    if (std::ranges::count(program_.switches, name) == 0)
      throw std::invalid_argument(
          fmt::format("has(\"{}\"): no such switch; add it to `switches`", name));
    return simulator_.boot().text.find(fmt::format(" {} ", name)) != std::string::npos;
  }

  void emit(std::string_view what, const std::vector<std::int64_t>& values) override {
    send({Message::Kind::kEmit,
          {},
          std::string(what),
          testing::user::to_text(testing::Observation{.values = values})});
  }

  void role(std::string_view name) override { send({Message::Kind::kRole, {}, std::string(name)}); }

  Exit run(const Command& command) override { return kernel_.run(command); }

 private:
  void send(const Message& message) {
    const KernelMode mode;
    simulator_.send(message);
  }

  [[noreturn]] void first_thread() {
    const BootSettings& settings = simulator_.settings();
    std::this_thread::sleep_for(std::chrono::nanoseconds(settings.start_delay_ns));
    if (executables_.at_boot) executables_.at_boot(*this, settings);
    if (self().value <= program_.nodes) program_.main(*this);
    take_calls();
  }

  // Performs the test's calls as they arrive.  The last free thread starts another before it
  // performs a call, so that a call that blocks does not hold up the next.
  [[noreturn]] void take_calls() {
    while (true) {
      const Message request = kernel_.next_call();
      if (--free_threads_ == 0) {
        ++free_threads_;
        std::thread(&MachineProcess::take_calls, this).detach();
      }
      perform(request);
      ++free_threads_;
    }
  }

  void perform(const Message& request) {
    const testing::ProgramCall& kind =
        *std::ranges::find(program_.calls, request.text, &testing::ProgramCall::name);
    testing::Call call = testing::user::make_call({kind.name, kind.role},
                                                  static_cast<std::uint64_t>(request.numbers[1]),
                                                  request.data,
                                                  static_cast<std::uint64_t>(request.numbers[2]));
    call.member = self();
    kind.body(*this, call);
    send({Message::Kind::kAnswer,
          {request.numbers[1], static_cast<int>(call.outcome)},
          call.output,
          call.input});
  }

  Simulator simulator_;
  const Executables& executables_;
  // This is a copy, because exit() destroys the user's Program if it is static, while other threads
  // still use it to serve calls.
  const testing::Program program_;
  Kernel kernel_;
  int free_threads_ = 1;
};

}  // namespace

void run_machine_process(int socket,
                         const std::vector<testing::Program>& programs,
                         const Executables& executables) {
  std::tuple all(socket, &programs, &executables);
  run_on_hosts(
      [](void* argument) {
        const auto [own_socket, own_programs, own_executables] =
            *static_cast<decltype(all)*>(argument);
        MachineProcess(own_socket, *own_programs, *own_executables).boot();
      },
      &all);
}

}  // namespace holdfast::posix
