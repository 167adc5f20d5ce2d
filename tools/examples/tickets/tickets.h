#pragma once

// The smallest service: it gives each seat to the first client that asks for it.

#include <map>
#include <string>

#include <holdfast/service.h>

struct Tickets {
  std::map<std::string, std::uint64_t> sold;  // for each seat, the number of its ticket

  std::string apply(const holdfast::Command& command) {
    const bool is_free = sold.try_emplace(std::string(command.bytes), command.position).second;
    return is_free ? "ticket " + std::to_string(command.position) : "taken";
  }

  std::string query(std::string_view seat) const {
    return sold.contains(std::string(seat)) ? "taken" : "free";
  }

  void save(holdfast::Sink& out) const { out.write(sold); }

  void restore(holdfast::Source& in) { in.read(sold); }
};
