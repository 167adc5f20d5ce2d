#pragma once

// The commands of `holdfast` that copy a log, and make a cluster from a copy.

#include <cstdio>
#include <functional>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "protocol/model/member_list.h"

namespace holdfast::tools {

void add_backup_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

// The limits and holds of a backup: "age 7d, no size limit, hold billing from 12".
std::string stored_retention_text(const std::optional<Retention>& retention);

// Prints a summary of a backup as one line of JSON, with these added as `retention`.
void print_backup_json(std::FILE* to,
                       nlohmann::ordered_json summary,
                       const std::optional<Retention>& retention);

}  // namespace holdfast::tools
