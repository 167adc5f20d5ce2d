#pragma once

// Certificates or a private key as PEM text, and where that text comes from: a file of its own, or
// a value inside a configuration file.

#include <cstdint>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

namespace holdfast::real {

class Pem {
 public:
  // The maximum size of a file.  For comparison, a bundle of all public authorities has a quarter
  // of a MiB.
  static constexpr std::uint64_t kFileBytesMax = 16 << 20;

  // The text in the file at `path`.
  static Pem at(std::string path);
  // The value `text` of the key `key`, such as "tls.key", in the configuration `file`.
  static Pem inside(std::string file, std::string key, std::string text);

  bool is_set() const { return !file_.empty(); }

  bool is_inside() const { return !key_.empty(); }

  // The file that holds the text, which may be a configuration.
  const std::string& file() const { return file_; }

  // The PEM file, or "" for a text inside a configuration.
  std::string path() const { return is_inside() ? "" : file_; }

  // What messages call the text: "FILE", or "FILE (tls.key)".
  std::string name() const { return is_inside() ? file_ + " (" + key_ + ")" : file_; }

  // Returns the text, which must never get into a message.  A PEM file is read at each call.  The
  // error lacks name().
  tl::expected<std::string, std::string> read() const;

  bool operator==(const Pem&) const = default;

 private:
  std::string file_;
  std::string key_;
  std::string text_;
};

// Returns the lines of `text` from each -----BEGIN to its -----END, without indentation, carriage
// returns and empty lines.  Returns "" if there is no such block, or if one has no end.
std::string pem_blocks_in(std::string_view text);

}  // namespace holdfast::real
