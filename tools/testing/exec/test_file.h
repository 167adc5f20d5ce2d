#pragma once

// Reads the TOML file of `holdfast-sim exec` (docs/test/servers.md).

#include <string>

#include <tl/expected.hpp>

#include "real/client/cluster_config.h"

#include "tools/testing/exec/server_test.h"

namespace holdfast::exec {

tl::expected<ServerTest, real::ConfigErrors> read_test_file(const std::string& file);

}  // namespace holdfast::exec
