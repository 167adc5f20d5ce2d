#pragma once

// The first release of the store in kv.h, which kv_test.cc upgrades.
//
//   put KEY VALUE           -> ok VERSION
//   cas KEY VERSION VALUE   -> ok VERSION, or conflict VERSION if the key has another version
//   delete KEY              -> ok 0
//   query: KEY              -> VERSION VALUE

#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <sstream>
#include <string>
#include <string_view>

#include <holdfast/service.h>

namespace first_release {

class Store {
 public:
  // A bad command gets an answer.  An exception would stop every member.
  std::string apply(const holdfast::Command& command) {
    std::istringstream words{std::string(command.bytes)};
    words.exceptions(std::ios::badbit);  // or else the stream swallows std::bad_alloc
    std::string verb;
    std::string key;
    std::uint64_t version = 0;
    words >> verb >> key;
    if (verb == "cas") words >> version;
    if (!words || (verb != "put" && verb != "cas" && verb != "delete"))
      return "error: use put KEY VALUE, cas KEY VERSION VALUE or delete KEY";
    if (verb == "cas" && version != find(key).version)
      return "conflict " + std::to_string(find(key).version);
    if (verb == "delete") {
      items_.erase(key);
      return "ok 0";
    }
    words.ignore();
    items_[key] = {command.position, std::string(std::istreambuf_iterator<char>(words), {})};
    return "ok " + std::to_string(command.position);
  }

  std::string query(std::string_view key) const {
    const Item item = find(key);
    return std::to_string(item.version) + " " + item.value;
  }

  void save(holdfast::Sink& out) const { out.write(items_); }

  void restore(holdfast::Source& in) { in.read(items_); }

 private:
  struct Item {
    std::uint64_t version = 0;
    std::string value;

    void save(holdfast::Sink& out) const { out.write(version, value); }

    void restore(holdfast::Source& in) { in.read(version, value); }
  };

  Item find(std::string_view key) const {
    const auto found = items_.find(key);
    return found == items_.end() ? Item() : found->second;
  }

  std::map<std::string, Item, std::less<>> items_;
};

}  // namespace first_release
