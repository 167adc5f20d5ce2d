#include "tools/holdfast-sim/explore/abort.h"

#include <csignal>
#include <cstdio>
#include <utility>

#include <fmt/format.h>

#include "protocol/env/check.h"

#include "real/trace/stack_overflow.h"

#include "tools/holdfast-sim/base/print.h"
#include "tools/holdfast-sim/base/record.h"

namespace holdfast::tools {
namespace {

// A signal finds nothing else.
const scenarios::LastWords* last_words = nullptr;
std::string configuration_name;
struct sigaction fault_handler_before = {};

// The check that failed held no lock, so that memory can be had; a process that dies of a broken
// heap dies here once more, and then as it would have.
void say_why(int /*signal*/, siginfo_t* info, void* context) {
  std::string text = fmt::format(
      "violation: {}\n  no_abort: the code of a member does not return\n", configuration_name);
  if (real::is_stack_overflow(*info, context)) text += real::kStackOverflowText;
  if (last_words != nullptr && last_words->lines) {
    int number = 0;
    for (const std::string& line : last_words->lines())
      text += fmt::format("  {:>4}  {}\n", ++number, line);
  }
  text += "the same command fails in the same way, also in a debugger\n";
  std::fflush(stdout);
  std::fputs(printable(text).c_str(), stdout);
  std::fflush(stdout);
  std::_Exit(kExitCrash);
}

}  // namespace

ExploreAbort::ExploreAbort(std::string configuration, const scenarios::LastWords& words) {
  HOLDFAST_REQUIRE(last_words == nullptr);
  last_words = &words;
  configuration_name = std::move(configuration);
  real::use_signal_stack();
  struct sigaction action = {};
  action.sa_sigaction = say_why;
  action.sa_flags = static_cast<int>(SA_SIGINFO | SA_ONSTACK | SA_RESETHAND);
  sigaction(SIGABRT, &action, nullptr);
  sigaction(SIGSEGV, nullptr, &fault_handler_before);
  // A sanitizer says more about a fault.
  if (fault_handler_before.sa_handler == SIG_DFL) sigaction(SIGSEGV, &action, nullptr);
}

ExploreAbort::~ExploreAbort() {
  std::signal(SIGABRT, SIG_DFL);
  sigaction(SIGSEGV, &fault_handler_before, nullptr);
  last_words = nullptr;
}

}  // namespace holdfast::tools
