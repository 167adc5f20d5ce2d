#pragma once

// Changes the text of a configuration, and keeps the rest of it with its comments.  It understands
// tables under headers with a key on each line, so the caller has to parse the result.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "real/cli/setup/files.h"
#include "real/config/config.h"

namespace holdfast::tools {

// Returns `text` as a string of TOML, whatever is in it.
std::string toml_text(const std::string& text);

// Returns a line for each address of the machine.
std::string address_lines(const real::Config::Member& machine);

// Returns the members of `list`.  Addresses that the list lacks come from the entry of `known` with
// the same id, and so do the addresses for HTTP and gRPC unless the member has moved.  Fails if a
// member is left without a valid address.
SetupResult<std::vector<real::Config::Member>> members_in(
    const real::ListOfMembers& list, const std::vector<real::Config::Member>& known);

class ConfigText {
 public:
  // `config` must outlive this object.
  explicit ConfigText(const real::Config& config) : ConfigText(config, config.text) {}

  // Begins with `text`, a part of that configuration.
  ConfigText(const real::Config& config, std::string_view text);

  bool has(std::string_view table, std::string_view key) {
    return line_of(table, key) != lines_.end();
  }

  // Returns the value of a key that holds a string, which may have several lines.
  std::optional<std::string> get(std::string_view table, std::string_view key) const;

  // Makes a key of [tls], such as "certificate", hold the PEM blocks of `pem`.
  void set_pem(std::string_view key, std::string_view pem);

  // Gives a key of an existing table this value, which is TOML.  An empty value removes the key.
  void set(std::string_view table, std::string_view key, const std::string& value);

  // Like set(), but starts the table if the text lacks it.
  void add(std::string_view table, std::string_view key, const std::string& value);

  // Puts `text`, which has its own headers, in the place of all tables with that name.
  void replace_tables(std::string_view table, const std::string& text);

  // Replaces [[members]], and drops the members that have left from cluster.preference.
  void set_members(const std::vector<real::Config::Member>& members);

  // Returns the text as the file `path`, if all changes were made and it is a valid configuration.
  // The file is secret if the private key is inside.
  SetupResult<File> as_file(const std::filesystem::path& path) const;

  const real::Config& original() const { return config_; }

 private:
  using Line = std::vector<std::string>::iterator;

  Line header_of(std::string_view table);
  // Returns the line of the key, or else the end of the lines.
  Line line_of(std::string_view table, std::string_view key);

  const real::Config& config_;
  // A string of several lines counts as one line.
  std::vector<std::string> lines_;
  // A table whose header was not found.
  std::string missing_;
};

// The PEM texts of a configuration by their keys in [tls], such as "certificate".  The functions
// below hide whether a text is inside the configuration, or in a file of its own.
using PemTexts = std::map<std::string, std::string>;

// Returns the texts that the configuration names.  A text that cannot be read is empty.
PemTexts pem_texts_of(const real::Config& config);

// Writes those of `texts` that have changed, each where the configuration keeps it.
SetupResult<void> write_pem_texts(const real::Config& config, const PemTexts& texts);

// Where the PEM texts of a new holder go.
enum class PemForm : std::uint8_t { kInside, kBeside };

// Returns the files of a new holder: `text` as the file `path`, with `pems` in it or beside it.
SetupResult<std::vector<File>> files_of_holder(ConfigText text,
                                               const std::filesystem::path& path,
                                               const PemTexts& pems,
                                               PemForm form);

// Returns the configuration as the file `path`, with the texts of its PEM files inside.
SetupResult<File> with_pem_inside(const real::Config& config, const std::filesystem::path& path);

}  // namespace holdfast::tools
