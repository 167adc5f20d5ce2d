// A service, a state machine and a protocol with the mistakes that the pages in docs/test/ promise
// to report.  $RUNS_AS is `service`, `machine` or `protocol`, and $MISTAKE names the mistake.  A
// service makes it in apply(), or in the function that $FUNCTION names.

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <clocale>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <future>
#include <iomanip>
#include <locale>
#include <memory>
#include <mutex>
#include <random>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <holdfast/testing/protocol.h>
#include <holdfast/testing/simulation.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

using holdfast::Duration;
using holdfast::Outcome;
using namespace holdfast::testing;

constexpr std::size_t kTooManyBytes = (1 << 20) + 1;

std::string variable(const char* name, const char* otherwise = "") {
  const char* const text = std::getenv(name);
  return text != nullptr ? text : otherwise;
}

// These are read at the start, because a service must not read the environment.
const std::string kMistake = variable("MISTAKE");
const std::string kFunction = variable("FUNCTION", "apply");

bool makes(std::string_view mistake) {
  return kMistake == mistake;
}

void throw_at(std::string_view mistake) {
  if (makes(mistake)) throw std::runtime_error(std::string(mistake));
}

// This function is nondeterministic on purpose.  Its static counter gives different results to two
// replicas, and to two runs of one seed.
std::int64_t next_static_number() {
  static std::int64_t count = 0;
  return ++count;
}

const unsigned kSalt = makes("static_salt") ? std::random_device()() : 0;

// Returns what a static variable has kept of the first call in this process.
std::string kept_of(std::string_view mistake, std::uint64_t value) {
  if (!makes(mistake)) return "";
  static const std::uint64_t first = value;
  return std::to_string(first);
}

// Needs a frame for each letter of the first word, as std::regex_match() does.
// NOLINTNEXTLINE(misc-no-recursion): this is the mistake
std::size_t letters_of(std::string_view text) {
  if (text.empty() || text.front() != 'c') return 0;
  const volatile std::size_t rest = letters_of(text.substr(1));
  return rest + 1;
}

void leave_the_simulation() {
  using std::chrono::milliseconds;
  if (makes("abort")) std::abort();
  if (makes("exit")) std::exit(0);
  if (makes("clock") || makes("allowed_clock")) std::chrono::steady_clock::now();
  if (makes("random")) std::random_device()();
  if (makes("thread")) std::thread([] {}).join();
  if (makes("socket")) ::socket(AF_UNIX, SOCK_STREAM, 0);
  if (makes("writes_file")) std::ofstream("made") << 1;
  if (makes("reads_file")) std::ifstream("/proc/self/comm").get();
  if (makes("other_call")) ::setsid();
  if (makes("sleep")) std::this_thread::sleep_for(milliseconds(1));
  if (makes("long_sleep")) std::this_thread::sleep_for(milliseconds(600'000));
  if (makes("future")) std::promise<void>().get_future().wait();
}

void look_at_the_machine() {
  const std::time_t time = 0;
  std::tm parts{};
  std::array<char, 64> name{};
  if (makes("variable") || makes("allowed_variable")) variable("FEE");
  if (makes("finds_file")) static_cast<void>(std::filesystem::exists("/etc/fees"));
  if (makes("time_zone")) ::localtime_r(&time, &parts);
  if (makes("local_date")) std::mktime(&parts);
  if (makes("locale")) std::ignore = std::locale("").name();
  if (makes("c_locale")) std::setlocale(LC_ALL, "");
  if (makes("host_name")) ::gethostname(name.data(), name.size());
  if (makes("process_id")) ::getpid();
  if (!makes("universal_time")) return;
  std::ostringstream() << std::put_time(::gmtime_r(&time, &parts), "%F %T");
  ::timegm(&parts);
}

void err_in(std::string_view function) {
  if (function != kFunction) return;
  leave_the_simulation();
  look_at_the_machine();
}

class Counter {
 public:
  Counter() { err_in("constructor"); }

  ~Counter() { err_in("destructor"); }

  std::string apply(const holdfast::Command& command) {
    err_in("apply");
    if (!command.is_from_tick && command.bytes != "c") throw_at("odd_command");
    is_due_ = !command.is_from_tick;
    count_ += makes("static_state") ? next_static_number() : 1;
    if (makes("deep_apply")) letters_of(command.bytes);
    if (makes("static_salt")) return std::to_string(kSalt);
    return std::string(makes("large_answer") ? kTooManyBytes : 1, 'a') +
           kept_of("first_time", command.time_ms / 3'600'000) +
           kept_of("first_position", command.position / 1000) + kept_of("constant", 7);
  }

  std::string query(std::string_view question) const {
    err_in("query");
    if (makes("odd_question") && !question.empty()) std::abort();
    if (makes("deep_query")) letters_of(question);
    throw_at("query_throws");
    return makes("large_query_answer") ? std::string(kTooManyBytes, 'a') : std::to_string(count_);
  }

  void tick(holdfast::Leader& leader) const {
    err_in("tick");
    throw_at("tick_throws");
    if (!is_due_ || makes("idle_tick")) return;
    leader.submit(std::to_string(makes("static_tick") ? next_static_number() : 0));
  }

  void report(holdfast::ServiceMetrics& metrics) const {
    err_in("report");
    if (count_ > 0) throw_at("report_throws");
    if (count_ > 0 && makes("report_crashes")) std::abort();
    metrics.counter("count_total", "", count_);
  }

  void dump(holdfast::Dump& /*out*/) const { err_in("dump"); }

  void check_state() const { err_in("check_state"); }

  void save(holdfast::Sink& out) const {
    err_in("save");
    if (count_ > 0) throw_at("save_throws");
    out.write(count_, is_due_);
  }

  void restore(holdfast::Source& in) {
    err_in("restore");
    throw_at("restore_throws");
    in.read(count_, is_due_);
  }

 private:
  std::int64_t count_ = 0;
  bool is_due_ = false;
};

int run_service(int argc, char** argv) {
  Simulation<Counter> counter("counter");
  counter.client("add", [](Session& s) {
    s.submit(std::string(makes("large_command") ? kTooManyBytes : 1, 'c'));
    s.query(makes("deep_query") ? "c" : "");
    throw_at("client_throws");
    if (makes("endless_client")) s.sleep_for(Duration::seconds(3600));
  });
  if (makes("allowed_clock")) counter.allow_real_clock();
  if (makes("allowed_variable")) counter.allow_environment();
  counter.always("mine", [](const Counter& /*counter*/) {
    err_in("condition");
    throw_at("condition_throws");
    return true;
  });
  return main_of(argc, argv, {counter});
}

struct Machine final : holdfast::StateMachine {
  explicit Machine(holdfast::Host& its_host) : host(its_host) {}

  void run() override {
    host.scheduler().sleep_for(Duration::seconds(makes("never_warm") ? 3600 : 10));
    is_warm = true;
  }

  holdfast::Host& host;
  bool is_warm = false;
};

int write_in_the_middle(holdfast::Files& files, const std::string& folder) {
  std::unique_ptr<holdfast::OpenFile> file;
  return files.make_directory(folder) ||
         files.open(folder + "/file", holdfast::Opening::kEmpty, &file) || file->write(0, "abc") ||
         file->write(1, "x");
}

void put(Machine& machine, Call& call) {
  leave_the_simulation();
  if (makes("stops")) machine.host.stop("for no reason");
  if (makes("middle_write") && !machine.host.files().run("write", write_in_the_middle)) return;
  if (makes("unshared_mutex")) {
    std::mutex mutex;
    const std::lock_guard lock(mutex);
    machine.host.scheduler().sleep_for(Duration::milliseconds(1));
  }
  call.outcome = makes("refuses_writes") ? Outcome::kFailed : Outcome::kOk;
}

// The process then behaves as on a kernel without seccomp.
bool hide_seccomp() {
  std::array<sock_filter, 4> filter{{BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
                                     BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_seccomp, 0, 1),
                                     BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
                                     BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)}};
  const sock_fprog program{filter.size(), filter.data()};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

int run_machine(int argc, char** argv) {
  if (variable("SECCOMP") == "no" && !hide_seccomp()) return 1;
  Simulation<Machine> machine("machine");
  machine.write("put", put).digest([](const Machine& /*machine*/) { return ""; });
  if (!makes("slowly_warm"))
    machine.standbys_agree([](const Machine& /*machine*/) { return Applied{}; });
  if (makes("condition_throws")) {
    machine.always("mine", [](const std::vector<const Machine*>& all) {
      return all.at(9)->is_warm ? "" : "it is cold";
    });
  }
  if (makes("never_warm") || makes("slowly_warm")) {
    machine.eventually("warm", [](const std::vector<const Machine*>& all) {
      return std::ranges::all_of(all, &Machine::is_warm) ? "" : "an instance is cold";
    });
  }
  return main_of(argc, argv, {machine});
}

// Keeps one list on its disk.
class ListKeeper final : public ProtocolProcess {
 public:
  explicit ListKeeper(NodeContext& context) : context_(context), list_(context.saved()) {}

  void start() override {
    if (!makes("no_role") && !makes("silent")) context_.role("keeper");
    if (makes("busy")) on_timer("");
    if (makes("slowly_warm")) context_.set_timer("warm", Duration::seconds(100));
  }

  void on_timer(const std::string& name) override {
    is_warm_ = name == "warm";
    if (!is_warm_) context_.set_timer(name, Duration::microseconds(3));
  }

  void on_frame(const holdfast::Frame& /*frame*/) override {}

  void on_request(std::string_view /*name*/, std::int64_t /*number*/) override {
    leave_the_simulation();
  }

  void on_call(const Call& asked) override {
    leave_the_simulation();
    Call call = asked;
    call.returns(call.role == Role::kRead ? list_ : "");
    if (makes("static_state")) call.output += std::to_string(next_static_number());
    if (makes("changes_input")) call.input += "!";
    if (call.role == Role::kWrite && makes("refuses_writes")) {
      call.outcome = Outcome::kFailed;
    } else if (call.role == Role::kWrite && !makes("forgets")) {
      context_.save_and_wait(list_ += call.input);
    }
    context_.answer(call);
  }

  std::optional<std::string> digest() const override { return list_; }

  bool is_warm() const { return is_warm_; }

 private:
  NodeContext& context_;
  std::string list_;
  bool is_warm_ = false;
};

std::optional<Objection> find_own(const History& history) {
  if (makes("undecided")) return Objection::undecided("the history is too long");
  if (makes("own_check") && history.size() > 1) return Objection{"there is a second call"};
  return std::nullopt;
}

std::string judge_disks(JudgeMemory& /*memory*/, const Observation& seen) {
  return seen.what == "wiped" ? "a disk is gone" : "";
}

int run_protocol(int argc, char** argv) {
  Protocol protocol{
      .name = "list",
      .nodes = 1,
      .make = [](NodeContext& context) { return std::make_unique<ListKeeper>(context); },
      .judges = {{.name = "disks", .check = judge_disks}}};
  protocol.wipes = makes("wiped") ? 1 : 0;
  protocol.may_read_real_clock = makes("allowed_clock");
  if (makes("never_warm") || makes("slowly_warm") || makes("condition_throws")) {
    protocol.eventually<ListKeeper>("warm", [](const std::vector<const ListKeeper*>& all) {
      throw_at("condition_throws");
      return all.front()->is_warm() ? "" : "node 1 is cold";
    });
  }
  if (makes("slowly_warm")) protocol.judges.clear();
  if (makes("long_sleep") || makes("silent") || makes("slowly_warm")) {
    protocol.requests = {{.name = "act"}};
    return protocol_main(argc, argv, protocol);
  }
  protocol.timeout = Duration::milliseconds(100);
  protocol.calls = {{"add", Role::kWrite}, {"get", Role::kRead}};
  protocol.keys = {"a"};
  protocol.checks = {nothing_lost(), {"own", "the mistake is not made", find_own}};
  protocol.roles = {"keeper"};
  return protocol_main(argc, argv, protocol);
}

}  // namespace

int main(int argc, char** argv) {
  if (variable("RUNS_AS") == "service") return run_service(argc, argv);
  return variable("RUNS_AS") == "machine" ? run_machine(argc, argv) : run_protocol(argc, argv);
}
