#include "real/wire/pem.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "real/wire/whole_file.h"

namespace holdfast::real {

Pem Pem::at(std::string path) {
  return inside(std::move(path), "", "");
}

Pem Pem::inside(std::string file, std::string key, std::string text) {
  Pem pem;
  pem.file_ = std::move(file);
  pem.key_ = std::move(key);
  pem.text_ = std::move(text);
  return pem;
}

tl::expected<std::string, std::string> Pem::read() const {
  if (is_inside()) return text_;
  return read_whole_file(file_, kFileBytesMax);
}

std::string pem_blocks_in(std::string_view text) {
  // Bytes beyond ASCII count as space, for byte order marks and the no-break spaces of web pages.
  const auto is_visible = [](unsigned char c) { return c > ' ' && c <= '~'; };
  std::istringstream in{std::string(text)};
  std::string blocks;
  bool is_in_block = false;
  for (std::string line; std::getline(in, line);) {
    line.erase(std::find_if(line.rbegin(), line.rend(), is_visible).base(), line.end());
    line.erase(line.begin(), std::ranges::find_if(line, is_visible));
    if (line.starts_with("-----BEGIN")) {
      if (is_in_block) return "";
      is_in_block = true;
    }
    if (is_in_block && !line.empty()) blocks.append(line).append("\n");
    if (line.starts_with("-----END")) is_in_block = false;
  }
  return is_in_block ? "" : blocks;
}

}  // namespace holdfast::real
