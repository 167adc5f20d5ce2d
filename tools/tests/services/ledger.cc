// A ledger for tests and benchmarks with real processes, which commands can make large, slow or
// faulty.  LEDGER_SNAPSHOT_BYTES in the environment sets ServiceOptions::snapshot_after_bytes.
//
//   transfer ID FROM TO AMOUNT   answers how often a transfer with this ID has been applied
//   grow N                       adds N KiB of state that cannot be compressed
//   wait FILE                    creates FILE.PID, blocks until FILE exists, and counts like an ID
//   throw                        throws, unless LEDGER_IS_FIXED is in the environment
//   echo BYTES                   answers BYTES, also as a query
//
// The queries `transfers`, `balances` and `size` show the state.  The query `wait FILE` blocks like
// the command, and the queries `abort` and `recurse` crash.

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <random>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>

#include <holdfast/service.h>
#include <unistd.h>

namespace {

std::string take_word(std::string_view& text) {
  std::string word(text.substr(0, text.find(' ')));
  text.remove_prefix(std::min(text.size(), word.size() + 1));
  return word;
}

void wait_for_file(const std::string& file) {
  std::ofstream(file + "." + std::to_string(::getpid())).close();
  while (!std::filesystem::exists(file))
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
}

// NOLINTNEXTLINE(misc-no-recursion): it is meant to overflow the stack
std::uint64_t recurse(std::uint64_t depth) {
  const volatile std::uint64_t kept = depth;
  if (depth == 0) return 0;
  const std::uint64_t below = recurse(depth - 1);
  return below + kept;
}

class Ledger {
 public:
  std::string apply(const holdfast::Command& command) {
    std::string_view rest = command.bytes;
    const std::string verb = take_word(rest);
    if (verb == "transfer") return transfer(rest);
    if (verb == "grow") return grow(std::stoull(std::string(rest)), command.position);
    if (verb == "wait") return wait_for(std::string(rest));
    if (verb == "throw" && std::getenv("LEDGER_IS_FIXED") == nullptr)
      throw std::runtime_error("the ledger has a bug");
    return std::string(rest);
  }

  std::string query(std::string_view question) const {
    const std::string verb = take_word(question);
    if (verb == "transfers") return lines_of(transfers_);
    if (verb == "balances") return lines_of(balances_);
    if (verb == "size") return std::to_string(filler_.size());
    if (verb == "echo") return std::string(question);
    if (verb == "abort") std::abort();
    if (verb == "recurse") return std::to_string(recurse(std::uint64_t{1} << 40));
    if (verb == "wait") {
      wait_for_file(std::string(question));
      return "";
    }
    throw std::invalid_argument("there is no question " + verb);
  }

  void save(holdfast::Sink& out) const { out.write(balances_, transfers_, filler_); }

  void restore(holdfast::Source& in) { in.read(balances_, transfers_, filler_); }

 private:
  using Numbers = std::map<std::string, std::int64_t>;

  static std::string lines_of(const Numbers& numbers) {
    std::string text;
    for (const auto& [name, number] : numbers)
      text += name + " " + std::to_string(number) + "\n";
    return text;
  }

  std::string transfer(std::string_view words) {
    const std::string id = take_word(words);
    const std::string from = take_word(words);
    const std::string to = take_word(words);
    const std::int64_t amount = std::stoll(take_word(words));
    balances_[from] -= amount;
    balances_[to] += amount;
    return std::to_string(++transfers_[id]);
  }

  std::string grow(std::uint64_t blocks, std::uint64_t seed) {
    std::mt19937_64 random(seed);
    for (; blocks > 0; --blocks) {
      std::array<std::uint64_t, 128> words;
      std::ranges::generate(words, std::ref(random));
      filler_.emplace_back(reinterpret_cast<const char*>(words.data()), sizeof words);
    }
    return std::to_string(filler_.size());
  }

  std::string wait_for(const std::string& file) {
    wait_for_file(file);
    return std::to_string(++transfers_["wait"]);
  }

  Numbers balances_;
  Numbers transfers_;
  std::deque<std::string> filler_;
};

}  // namespace

int main(int argc, char** argv) {
  holdfast::ServiceOptions options;
  if (const char* const bytes = std::getenv("LEDGER_SNAPSHOT_BYTES"))
    options.snapshot_after_bytes = std::strtoull(bytes, nullptr, 10);
  return holdfast::serve<Ledger>(argc, argv, options);
}
