#pragma once

// The command `holdfast bench`, which measures the throughput and latency of appends on a running
// cluster.

#include <functional>

#include <CLI/CLI.hpp>

namespace holdfast::tools {

void add_bench_command(CLI::App& app, const std::function<void(int exit_code)>& done);

}  // namespace holdfast::tools
