#pragma once

// The file `reports-off` says that a service's report() has failed.  Every later start would meet
// the same state, so the same program does not call report() again while the file exists.

#include <cstdint>
#include <functional>
#include <string>

namespace holdfast::real {

class ReportFailureFile {
 public:
  // Returns a hash of the running program.  It is called only if report() fails, or has failed.
  using ProgramHash = std::function<std::uint64_t()>;

  ReportFailureFile(std::string folder, ProgramHash program);

  // Returns why report() has failed in this program, or an empty string.
  std::string read() const;

  // Records why report() has failed.  A write error is ignored, because its only effect is that the
  // next start calls report() again.
  void write(const std::string& why) const;

 private:
  std::string path() const { return folder_ + "/reports-off"; }

  std::string first_line() const;

  const std::string folder_;
  const ProgramHash program_;
};

}  // namespace holdfast::real
