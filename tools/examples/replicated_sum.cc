// A program that is itself a member of the log.  All members agree on a sum of numbers.
//
//   replicated_sum CONFIG N
//
// CONFIG is the configuration of a member (docs/operate/deploy.md), initialised by `holdfast init`.
// The coordinator appends the numbers 1 to N, each only once, even if the coordinator changes.
// Each member follows the log, prints the sum when it has seen all N, and runs until it is stopped.

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>

#include <holdfast/member.h>

namespace {

using namespace holdfast;

// The replicated state is a function of the whole log, so it needs no file of its own.  For state
// that outlives truncation, write a service like tickets/tickets.h.
class Sum final : public StateMachine {
 public:
  Sum(Host& host, std::uint64_t last) : host_(host), last_(last) {}

  // Applies entries as they are learned, forever.
  void run() override {
    Follower follower(host_.node());
    while (true) {
      const Follower::Batch batch = follower.next();
      if (batch.kind == Follower::Kind::kTruncated)
        host_.stop("the log was truncated, and the sum needs all of it; start a new log");
      for (const Entry& entry : batch.entries)
        add(std::strtoull(entry.bytes->c_str(), nullptr, 10));
    }
  }

  // While this member coordinates, it appends the missing numbers.  Each number is part of its
  // entry's key, so an entry whose outcome an earlier coordinator never learned is not added twice.
  void lead() override {
    Log::Writer writer = host_.log().current_writer();
    for (std::uint64_t number = 1; number <= last_; ++number) {
      const auto bytes = std::make_shared<const std::string>(std::to_string(number));
      // If this member is no longer the coordinator, the next one appends the rest.
      if (!writer.append(bytes, {1, number}).ok()) return;
    }
  }

 private:
  void add(std::uint64_t number) {
    sum_ += number;
    if (++count_ != last_) return;
    std::printf("%llu numbers, sum %llu\n",
                static_cast<unsigned long long>(count_),
                static_cast<unsigned long long>(sum_));
    std::fflush(stdout);
  }

  Host& host_;
  std::uint64_t last_;
  std::uint64_t count_ = 0;
  std::uint64_t sum_ = 0;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    std::fprintf(stderr, "usage: replicated_sum CONFIG N\n");
    return 2;
  }
  const auto config = load_config(argv[1]);
  if (!config) {
    std::fprintf(stderr, "replicated_sum: %s\n", config.error()[0].to_text().c_str());
    return 2;
  }
  TextJournal journal(stderr, config->logging);
  const auto sum = HostedMember<Sum>::open(*config, journal, std::strtoull(argv[2], nullptr, 10));
  return static_cast<int>(sum ? (*sum)->run() : sum.error());
}
