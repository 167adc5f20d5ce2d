#pragma once

// The commands of `holdfast` that back up a log and check a backup, and what they share with those
// that restore one.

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

// Returns a callback that shows the progress of reading a backup, until the callback is destroyed.
real::BackupProgress backup_progress(const char* work);

// Returns the lines that show the roles of a backup, which are not in force, and say how to confirm
// them with the configuration that `config` describes.
std::string roles_to_confirm(const Access& access, const std::string& config);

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
