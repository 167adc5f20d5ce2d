#include "tools/testing/posix/durability.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <mutex>

#include <fmt/format.h>

#include "sim/plan/keyed_random.h"

namespace holdfast::testing {
namespace {

// A value consists of a call's input, the length of a padding, a colon and the padding.  The
// padding is computed from the text before it, so a damaged value can be recognised on its own.
std::string value_of(const std::string& input, std::uint64_t length) {
  std::string value = fmt::format("{}{}:", input, length);
  const std::uint64_t key = hash_bytes(value);
  for (std::uint64_t i = 0; i < length; ++i)
    value += static_cast<char>('0' + mix(key, i) % 64);
  return value;
}

std::string input_in(const std::string& value) {
  if (value.empty()) return "";
  const std::string input = value.substr(0, value.find('>') + 1);
  const std::uint64_t length = std::strtoull(&value[input.size()], nullptr, 10);
  return length < value.size() && value == value_of(input, length) ? input : "a damaged value";
}

// Returns a violation if `reader` saw a value that was never put, or missed an acknowledged put.
// Unlike linearizable(), it lets an unacknowledged put be read and then be lost in a power failure.
std::optional<Objection> find_loss(const History& history, const Call& reader) {
  const auto is_put = [&](const Call& call) {
    return call.role == Role::kWrite && call.key == reader.key;
  };
  const auto shown = std::ranges::find_if(
      history, [&](const Call& call) { return is_put(call) && call.input == reader.output; });
  const std::string found = fmt::format("call {} found {} at key {}",
                                        reader.number,
                                        reader.output.empty() ? "nothing" : reader.output,
                                        reader.key);
  if (shown == history.end() && !reader.output.empty())
    return Objection{found + ", which no call has put there", {reader.number}};
  for (auto put = history.rbegin(); put != history.rend(); ++put) {
    if (!is_put(*put) || put->outcome != Outcome::kOk || put->returned > reader.called) continue;
    // The reader began after `put` was acknowledged.  It may still see the value of a put (`shown`)
    // that returned after `put` began, since that one may have taken effect later.  That is ruled
    // out if `put`, which first reads the old value into its output, saw the value of `shown`.
    if (shown != history.end() && shown->returned > put->called && shown->input != put->output)
      continue;
    return Objection{
        fmt::format("{}, although the put of {} had been acknowledged", found, put->input),
        {put->number, reader.number}};
  }
  return std::nullopt;
}

std::optional<Objection> find_first_loss(const History& history) {
  for (const Call& call : history) {
    if (call.outcome != Outcome::kOk) continue;
    if (auto objection = find_loss(history, call)) return objection;
  }
  return std::nullopt;
}

template <typename Code>
void restart_on_disk_error(const ProgramContext& context, const Code& code) {
  try {
    code();
  } catch (const std::exception& error) {
    std::fprintf(stderr, "the store reports an error: %s\n", error.what());
    if (context.disk_has_failed()) std::_Exit(1);
    std::abort();
  }
}

}  // namespace

Program durability_test(const std::string& name, const OpenStore& open) {
  struct State {
    std::mutex mutex;
    DurableStore* store = nullptr;
  };

  // Each boot is a new process, and so has its own copy of this state.
  const auto state = std::make_shared<State>();
  // A put reads the old value first, because overwriting it would otherwise hide that it was lost.
  const auto perform = [state](ProgramContext& context, Call& call) {
    const std::lock_guard lock(state->mutex);
    restart_on_disk_error(context, [&] {
      call.returns(input_in(state->store->get(call.key)));
      const auto length = static_cast<std::uint64_t>(sim::log_uniform(call.seed, 1, 16'000));
      if (call.role == Role::kWrite) state->store->put(call.key, value_of(call.input, length));
    });
  };
  return {.name = name,
          .main =
              [state, open](ProgramContext& context) {
                restart_on_disk_error(context, [&] { state->store = open(context).release(); });
              },
          .calls = {{"put", Role::kWrite, perform}, {"get", Role::kRead, perform}},
          .keys = {"a", "b", "c", "d", "e", "f"},
          .checks = {{"durable",
                      "an acknowledged value stays until another one replaces it",
                      find_first_loss}}};
}

}  // namespace holdfast::testing
