// A protocol with calls, timers and roles, which were new in release 0.3.0.  NEVER EDITED.
//
// Node 1 keeps one register, and node 2 sends clients there.  Each switch plants a bug.

#include <memory>
#include <optional>
#include <string>

#include <holdfast/testing/protocol.h>

namespace {

using namespace holdfast;
using namespace holdfast::testing;

constexpr NodeId kKeeper{1};

class Register final : public ProtocolProcess {
 public:
  explicit Register(NodeContext& context) : context_(context), value_(context.saved()) {}

  void start() override {
    context_.set_timer("cancelled", Duration::milliseconds(1));
    context_.cancel_timer("cancelled");
    context_.set_timer("started", Duration::milliseconds(10));
    if (context_.self() == kKeeper) context_.role("keeper");
  }

  void on_timer(const std::string& name) override { context_.emit(name, {context_.self().value}); }

  void on_call(const Call& call) override {
    if (context_.self() != kKeeper) return context_.redirect(call, kKeeper);
    if (context_.has("stops")) return context_.stop("planted");
    Call answered = call;
    if (call.role == Role::kWrite) {
      value_ = call.input;
      context_.note("writes " + value_);
      context_.save_and_wait(value_);
      answered.outcome = Outcome::kOk;
    } else {
      answered.returns(context_.has("stale") ? "" : value_);
    }
    context_.answer(answered);
  }

  void on_frame(const Frame&) override {}

  std::string progress_note() override { return "waits for calls"; }

  std::optional<std::string> digest() const override { return value_; }

 private:
  NodeContext& context_;
  std::string value_;
};

std::string stays_cancelled(JudgeMemory&, const Observation& seen) {
  return seen.what == "cancelled" ? "a timer has fired after cancel_timer()" : "";
}

}  // namespace

int main(int argc, char** argv) {
  const Protocol protocol{
      .name = "register",
      .nodes = 2,
      .make = [](NodeContext& context) { return std::make_unique<Register>(context); },
      .judges = {{.name = "stays_cancelled", .impact = "a late timer", .check = stays_cancelled}},
      .switches = {"stale", "stops"},
      .may_read_real_clock = true,
      .timeout = Duration::milliseconds(50),
      .links = LinkKind::kOrdered,
      .calls = {ProtocolCall{.name = "put",
                             .role = Role::kWrite,
                             .repeats = false,
                             .nodes = {1},
                             .explored = 1,
                             .patience = 8},
                {"get", Role::kRead}},
      .keys = {"a"},
      .checks = {linearizable(register_model)},
      .roles = {"keeper"},
      .must_occur = {"started"},
      .value_names = {{"started", {"node"}}},
      .calls_max = 40};
  return protocol_main(argc, argv, protocol);
}
