// A small lock and configuration service with several releases and mistakes, for
// test_second_release.py.  Its settings choose them: `release` is 1, 2, 3, plain or other, and
// `mistake` is one of the words below.
//
//   put KEY VALUE        answers with its position
//   delete KEY VALUE     from version 2 on, or with the mistake `fix`, only if the value fits
//   clear                exists only with the mistake `new`
//   lock KEY             with the mistake `clock`, it fails if the command is over 2 s old
//   mistake              answers with the machine's mistake
//   open, renew          a session of 3 s
//   caller, say TEXT     answers with the client's name; writes a line to the log
//   throw, abort         stop the machine, unless it has the mistake `survives`
//   deep, exit           stop the machine
//
// A query is a key, which crashes if it is `crash` and exists.  The mistake `forgets` loses the key
// `k` in restore().  While the key `report` is `crash`, `throw` or `hang`, report() does that.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include <holdfast/service.h>
#include <unistd.h>

namespace {

constexpr std::uint64_t kSessionMs = 3000;

// NOLINTNEXTLINE(misc-no-recursion): it is meant to overflow the stack
std::uint64_t descend(std::uint64_t depth) {
  const volatile std::uint64_t kept = depth;
  const std::uint64_t below = depth == 0 ? 0 : descend(depth - 1);
  return below + kept;
}

class Warden {
 public:
  explicit Warden(std::string mistake) : mistake_(std::move(mistake)) {}

  std::string apply(const holdfast::Command& command) {
    std::istringstream words{std::string(command.bytes)};
    std::string verb;
    std::string key;
    std::string value;
    words >> verb >> key >> value;
    if (has_ended(command.time_ms, command.resumed_ms)) renewed_ms_ = 0;
    if (verb == "open" || (verb == "renew" && renewed_ms_ != 0)) renewed_ms_ = command.time_ms;
    if (verb == "open" || verb == "renew") return renewed_ms_ != 0 ? "ok" : "no session";
    if (verb == "put") values_[key] = value;
    if (verb == "put") return std::to_string(command.position);
    if (verb == "delete") return erase(key, value, command.version);
    if (verb == "clear" && mistake_ == "new")
      return std::to_string(std::exchange(values_, {}).size());
    if (verb == "lock")
      return mistake_ == "clock" && real_ms() > command.time_ms + 2000 ? "late" : "ok";
    if (verb == "caller") return std::string(command.caller);
    if (verb == "say") command.log(key);
    if ((verb == "throw" || verb == "abort") && mistake_ == "survives") values_[verb] = "applied";
    if (verb == "throw" && mistake_ != "survives") throw std::runtime_error("a cut character");
    if (verb == "abort" && mistake_ != "survives") std::abort();
    if (verb == "mistake") return mistake_;
    if (verb == "exit") std::exit(0);
    if (verb == "deep") return std::to_string(descend(command.position << 40));
    return "nothing";
  }

  std::string query(std::string_view key) const {
    if (key == "crash" && values_.contains("crash")) std::abort();
    const auto found = values_.find(std::string(key));
    return found == values_.end() ? "none" : found->second;
  }

  void tick(holdfast::Leader& leader) const {
    if (has_ended(leader.time_ms(), leader.resumed_ms())) leader.submit("expire");
  }

  void report(holdfast::ServiceMetrics& metrics) const {
    if (query("report") == "crash") std::abort();
    while (query("report") == "hang")
      ::pause();
    if (query("report") == "throw") throw std::runtime_error("no percentage");
    metrics.gauge("warden_keys", "Keys\nin \\all", values_.size(), {{"kind", "a \"quoted\" one"}});
    metrics.gauge("not a name", "", 1);
  }

  void save(holdfast::Sink& out) const {
    out.write(values_, renewed_ms_);
    if (out.version() >= 2) out.write(conflicts_);
  }

  void restore(holdfast::Source& in) {
    in.read(values_, renewed_ms_);
    if (in.version() >= 2) in.read(conflicts_);
    if (mistake_ == "forgets") values_.erase("k");
  }

 private:
  static std::uint64_t real_ms() {
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    return static_cast<std::uint64_t>(now / std::chrono::milliseconds(1));
  }

  bool has_ended(std::uint64_t now_ms, std::uint64_t resumed_ms) const {
    return renewed_ms_ != 0 && std::max(renewed_ms_, resumed_ms) + kSessionMs <= now_ms;
  }

  std::string erase(const std::string& key, const std::string& value, std::uint32_t version) {
    if (version >= 2 && query(key) != value) return "conflict " + std::to_string(++conflicts_);
    if (mistake_ == "fix" && query(key) != value) return "conflict";
    values_.erase(key);
    return "deleted";
  }

  const std::string mistake_;
  std::map<std::string, std::string> values_;
  std::uint64_t renewed_ms_ = 0;
  std::uint64_t conflicts_ = 0;
};

template <std::uint32_t kOldest, std::uint32_t kNewest>
struct Release : Warden {
  using Warden::Warden;

  static constexpr holdfast::ServiceInfo info{"Warden", kOldest, kNewest, true};
};

struct Tickets : Warden {
  using Warden::Warden;
};

}  // namespace

int main(int argc, char** argv) {
  auto settings = holdfast::service_settings(argc, argv);
  const std::string& release = settings["release"];
  const std::string& mistake = settings["mistake"];
  if (release == "1") return holdfast::serve<Release<1, 1>>(argc, argv, {}, mistake);
  if (release == "2") return holdfast::serve<Release<1, 2>>(argc, argv, {}, mistake);
  if (release == "3") return holdfast::serve<Release<2, 2>>(argc, argv, {}, mistake);
  if (release == "other") return holdfast::serve<Tickets>(argc, argv, {}, mistake);
  return holdfast::serve<Warden>(argc, argv, {}, mistake);
}
