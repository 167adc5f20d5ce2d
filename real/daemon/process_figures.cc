#include "real/daemon/process_figures.h"

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include <unistd.h>

#include "real/config/descriptors.h"

namespace holdfast::real {
namespace {

// Returns the fields of /proc/self/stat, indexed by their numbers in proc(5), or an empty vector if
// the file cannot be read.
std::vector<double> stat_fields() {
  std::string line;
  std::getline(std::ifstream("/proc/self/stat"), line);
  // Field 2 is the program's name, which may contain spaces and parentheses.
  const std::size_t name_end = line.rfind(") ");
  if (name_end == std::string::npos) return {};
  std::istringstream words(line.substr(name_end + 4));
  std::vector<double> fields(4);
  for (double field = 0; words >> field;)
    fields.push_back(field);
  return fields.size() > 24 ? fields : std::vector<double>();
}

// Returns when the machine booted, in Unix seconds, or 0 if that is unknown.
double boot_time() {
  std::ifstream in("/proc/stat");
  double seconds = 0;
  for (std::string word; in >> word;)
    if (word == "btime" && in >> seconds) break;
  return seconds;
}

}  // namespace

std::vector<ProcessFigure> process_figures() {
  std::vector<ProcessFigure> figures{
      {"process_max_fds", "How many files may be open", static_cast<double>(descriptor_limit())}};
  std::error_code error;
  // The count starts at -1 to leave out the descriptor that lists the directory.
  double open = -1;
  for (std::filesystem::directory_iterator at("/proc/self/fd", error), end; !error && at != end;
       at.increment(error))
    ++open;
  if (!error) figures.push_back({"process_open_fds", "Open files and connections", open});
  const std::vector<double> stat = stat_fields();
  if (stat.empty()) return figures;
  const auto ticks = static_cast<double>(::sysconf(_SC_CLK_TCK));
  const auto page = static_cast<double>(::sysconf(_SC_PAGESIZE));
  static const double booted = boot_time();
  figures.push_back(
      {"process_cpu_seconds_total", "Processor time used", (stat[14] + stat[15]) / ticks});
  figures.push_back({"process_threads", "Threads of the process", stat[20]});
  figures.push_back({"process_virtual_memory_bytes", "Address space in use", stat[23]});
  figures.push_back({"process_resident_memory_bytes", "Memory in use", stat[24] * page});
  if (booted != 0) {
    figures.push_back({"process_start_time_seconds",
                       "When the process started, in seconds since 1970",
                       booted + stat[22] / ticks});
  }
  return figures;
}

}  // namespace holdfast::real
