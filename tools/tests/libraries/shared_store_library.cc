#include "tools/tests/libraries/shared_store_library.h"

#include <cstdlib>
#include <fstream>
#include <stdexcept>

#include <fcntl.h>
#include <unistd.h>

namespace shared_store {
namespace {

void require(bool has_worked) {
  if (!has_worked) throw std::runtime_error("an operation of the disk has failed");
}

void sync(const char* path) {
  const int file = ::open(path, O_RDONLY);
  require(file >= 0 && ::fsync(file) == 0 && ::close(file) == 0);
}

}  // namespace

void put(const std::string& key, const std::string& value) {
  require((std::ofstream("new") << value << std::flush).good());
  sync("new");
  require(::rename("new", key.c_str()) == 0);
  if (std::getenv("SYNCS_DIRECTORY") != nullptr) sync(".");
}

std::string get(const std::string& key) {
  if (::access(key.c_str(), F_OK) != 0) return "";
  std::ifstream file(key);
  std::string value;
  require(!std::getline(file, value).fail());
  return value;
}

}  // namespace shared_store
