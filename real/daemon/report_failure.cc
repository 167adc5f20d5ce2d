#include "real/daemon/report_failure.h"

#include <memory>
#include <utility>

#include <fmt/format.h>

#include "protocol/env/check.h"

#include "real/disk/machine_files.h"
#include "real/wire/whole_file.h"

namespace holdfast::real {

ReportFailureFile::ReportFailureFile(std::string folder, ProgramHash program)
    : folder_(std::move(folder)),
      program_(std::move(program)) {}

std::string ReportFailureFile::first_line() const {
  return fmt::format("program {:016x}\n", program_());
}

std::string ReportFailureFile::read() const {
  constexpr std::uint64_t kBytesMax = 4096;
  const auto text = read_whole_file(path(), kBytesMax);
  return text && text->starts_with(first_line()) ? text->substr(first_line().size()) : "";
}

void ReportFailureFile::write(const std::string& why) const {
  Files& files = machine_files();
  const std::string text = first_line() + why;
  std::unique_ptr<OpenFile> file;
  if (!files.exists(folder_) && files.make_directory(folder_) != 0) return;
  if (files.open(path(), Opening::kEmpty, &file) == 0) maybe(file->write(0, text) == 0);
}

}  // namespace holdfast::real
