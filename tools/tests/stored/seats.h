#pragma once

// The service whose state is in 0.3.0/data.tar.xz.  What it saves must never change.
//
// Its state has each kind of value that a snapshot can hold, so that a stored snapshot has too.

#include <cstdint>
#include <map>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_set>
#include <utility>
#include <vector>

#include <holdfast/service.h>

class Seats {
 public:
  // `forgets` plants a bug: restore() loses the tickets.
  explicit Seats(bool forgets) : forgets_(forgets) {}

  // The commands are "take SEAT", "lend SEAT", which lasts 100 ms, and "throw".
  std::string apply(const holdfast::Command& command) {
    if (command.bytes == "throw") throw std::runtime_error("planted");
    if (command.is_from_tick) return expire(command.time_ms);
    const bool is_loan = command.bytes.starts_with("lend ");
    if (!is_loan && !command.bytes.starts_with("take ")) return "unknown command";
    const std::string seat(command.bytes.substr(5));
    if (tickets_.contains(seat) || (is_loan && loan_)) {
      refused_.insert(seat);
      return "taken";
    }
    if (is_loan) loan_ = {seat, command.time_ms + 100};
    tickets_[seat] = {command.position, is_loan ? Kind::kLent : Kind::kSold};
    sales_.emplace_back(-3, 0.25F, 1.5);
    return "ticket " + std::to_string(command.position);
  }

  // The question is a seat, or "all".
  std::string query(std::string_view question) const {
    if (question != "all") return tickets_.contains(std::string(question)) ? "taken" : "free";
    std::ostringstream all;
    for (const auto& [seat, ticket] : tickets_)
      all << seat << ' ' << ticket.number << ' ' << static_cast<int>(ticket.kind) << ' '
          << refused_.count(seat) << ", ";
    for (const auto& [change, fee, price] : sales_)
      all << change << ' ' << fee << ' ' << price << ", ";
    return all.str();
  }

  void tick(holdfast::Leader& leader) const {
    if (loan_ && loan_->second <= leader.time_ms()) leader.submit("expire");
  }

  void save(holdfast::Sink& out) const { out.write(tickets_, loan_, refused_, sales_); }

  void restore(holdfast::Source& in) {
    in.read(tickets_, loan_, refused_);
    if (!in.at_end()) in.read(sales_);
    if (forgets_) tickets_.clear();
  }

  std::size_t taken() const { return tickets_.size(); }

 private:
  enum class Kind : std::uint8_t { kSold = 1, kLent = 2 };

  struct Ticket {
    std::uint64_t number = 0;
    Kind kind = Kind::kSold;

    void save(holdfast::Sink& out) const { out.write(number, kind); }

    void restore(holdfast::Source& in) { in.read(number, kind); }
  };

  std::string expire(std::uint64_t time_ms) {
    if (!loan_ || loan_->second > time_ms) return "not due";
    tickets_.erase(loan_->first);
    loan_.reset();
    return "expired";
  }

  bool forgets_;
  std::map<std::string, Ticket> tickets_;
  // The seat that is lent, and until when.
  std::optional<std::pair<std::string, std::uint64_t>> loan_;
  std::unordered_set<std::string> refused_;
  std::vector<std::tuple<int, float, double>> sales_;
};
