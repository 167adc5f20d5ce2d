#pragma once

// The standard process metrics (CPU time, memory, open files) that Prometheus client libraries
// report.

#include <vector>

namespace holdfast::real {

struct ProcessFigure {
  // The metric's name, such as "process_open_fds".  A name that ends in _total denotes a counter.
  const char* name;
  const char* help;
  double value;
};

// Returns the current values.  Metrics that cannot be read from the kernel are omitted.
std::vector<ProcessFigure> process_figures();

}  // namespace holdfast::real
