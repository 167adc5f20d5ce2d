#pragma once

// Says which function of a service runs on this thread.  The guard of a run (runner/guard.h) reads
// this to decide what the code may do, and to name the function in its report.

#include <cstdint>
#include <string_view>
#include <utility>

namespace holdfast::testing {

struct RunningCode {
  enum class Kind : std::uint8_t {
    kOfTest,
    // A function that must give the same result on every machine.
    kDeterministic,
    // report(), which is allowed to read facts of the machine that it runs on.
    kReport,
  };

  // The name of the running function, such as "apply()".  It is empty unless the user's class or
  // one of the test's conditions is running.
  std::string_view name = {};
  Kind kind = Kind::kOfTest;
  // The byte with which new memory is filled for the class.
  unsigned char fill = 0;
};

// lint: allow(thread_local) the replaced functions of the C library can reach nothing else
inline constinit thread_local RunningCode running_code;

// Unless this is 0, each allocation of the class lowers it, and the one that makes it 0 fails.
// lint: allow(thread_local) operator new can reach nothing else
inline constinit thread_local std::uint64_t allocations_left = 0;

// Sets `running_code` while it exists.
class RunningScope {
 public:
  explicit RunningScope(const RunningCode& code) : outer_(std::exchange(running_code, code)) {}

  ~RunningScope() { running_code = outer_; }

  RunningScope(const RunningScope&) = delete;
  RunningScope& operator=(const RunningScope&) = delete;

 private:
  const RunningCode outer_;
};

}  // namespace holdfast::testing
