#pragma once

// A replicated key-value store with compare-and-set.  A value's VERSION is the position of the
// command that wrote it, and that of a missing key is 0.
//
//   put KEY VALUE            -> ok VERSION
//   cas KEY VERSION VALUE   -> ok VERSION, or conflict VERSION if the key has another one
//   delete KEY               -> ok 0
//   query: KEY               -> VERSION VALUE
//   query: list PREFIX       -> a line KEY VERSION for each key with that prefix
//
// A client can wait for either query to change: `holdfast query --watch 'list hosts/'`.
//
// This is the second release.  From version 2 of the service on, `delete` answers with the VERSION
// that it has removed, and the store keeps who has written each value:
//
//   query: writer KEY        -> the name in the certificate of that client
//
// Version 3 adds a feed of changes (`holdfast changes`), with these events:
//
//   put KEY VERSION VALUE
//   delete KEY

#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <sstream>
#include <string>
#include <string_view>

#include <holdfast/service.h>

class Store {
 public:
  static constexpr holdfast::ServiceInfo info{.oldest = 1, .newest = 3, .wants_caller = true};

  // A bad command gets an answer.  An exception would stop every member.
  std::string apply(const holdfast::Command& command) {
    std::istringstream words{std::string(command.bytes)};
    words.exceptions(std::ios::badbit);  // or else the stream swallows std::bad_alloc
    std::string verb;
    std::string key;
    std::uint64_t expected = 0;
    words >> verb >> key;
    if (verb == "cas") words >> expected;
    if (!words || (verb != "put" && verb != "cas" && verb != "delete"))
      return "error: use put KEY VALUE, cas KEY VERSION VALUE or delete KEY";
    const std::uint64_t changed = find(key).changed;
    if (verb == "cas" && expected != changed) return "conflict " + std::to_string(changed);
    if (verb == "delete") {
      if (items_.erase(key) != 0 && command.version >= 3) command.emit("delete " + key);
      return "ok " + std::to_string(command.version >= 2 ? changed : 0);
    }
    words.ignore();
    // A snapshot of version 1 has no place for the writer, so version 1 must not remember it.
    items_[key] = {command.position,
                   std::string(std::istreambuf_iterator<char>(words), {}),
                   std::string(command.version >= 2 ? command.caller : "")};
    // Earlier versions emit no events, and machines compare their events.
    if (command.version >= 3) command.emit(put_event(key, items_[key]));
    return "ok " + std::to_string(command.position);
  }

  std::string query(std::string_view question) const {
    if (question.starts_with("list ")) return list(question.substr(5));
    if (question.starts_with("writer ")) return find(question.substr(7)).writer;
    const Item item = find(question);
    return std::to_string(item.changed) + " " + item.value;
  }

  // A consumer that starts late gets these events first.
  void dump(holdfast::Dump& out) const {
    for (const auto& [key, item] : items_)
      out.emit(put_event(key, item));
  }

  void report(holdfast::ServiceMetrics& metrics) const {
    metrics.gauge("kv_keys", "Keys in the store", items_.size());
  }

  void save(holdfast::Sink& out) const { out.write(items_); }

  void restore(holdfast::Source& in) { in.read(items_); }

 private:
  struct Item {
    std::uint64_t changed = 0;
    std::string value;
    std::string writer;

    void save(holdfast::Sink& out) const {
      out.write(changed, value);
      if (out.version() >= 2) out.write(writer);
    }

    void restore(holdfast::Source& in) {
      in.read(changed, value);
      if (in.version() >= 2) in.read(writer);
    }
  };

  static std::string put_event(const std::string& key, const Item& item) {
    return "put " + key + " " + std::to_string(item.changed) + " " + item.value;
  }

  Item find(std::string_view key) const {
    const auto found = items_.find(key);
    return found == items_.end() ? Item() : found->second;
  }

  std::string list(std::string_view prefix) const {
    std::string lines;
    for (auto at = items_.lower_bound(prefix); at != items_.end() && at->first.starts_with(prefix);
         ++at)
      lines += at->first + " " + std::to_string(at->second.changed) + "\n";
    return lines;
  }

  std::map<std::string, Item, std::less<>> items_;
};
