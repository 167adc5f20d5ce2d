#pragma once

// The commands of `holdfast` that back up a log, check a backup, and create a new cluster from a
// backup or from the replicated log of Apache Mesos.

#include <cstdio>
#include <functional>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "protocol/model/member_list.h"

#include "real/backup/backup.h"

namespace holdfast::tools {

void add_backup_commands(CLI::App& app, const std::function<void(int exit_code)>& done);

// Prints an error and returns false if the --input of a restore is a pipe.
bool is_file_or_complain(const std::string& input);

// Prints the limits and holds with which a restore of this backup begins.
void report_retention(const real::BackupHead& head);

// Describes a backup's retention settings: its limits on age and size, and its holds.  A hold has a
// name, and prevents the deletion of the entries at and after a given position.  An example of the
// text is "age 7d, no size limit, hold billing from 12".
std::string stored_retention_text(const std::optional<Retention>& retention);

// Prints `summary` as one line of JSON, after adding the limits and holds as its field "retention".
void print_backup_json(std::FILE* to,
                       nlohmann::ordered_json summary,
                       const std::optional<Retention>& retention);

}  // namespace holdfast::tools
