#pragma once

// What a replicated service is: a plain class without fibers or waits (docs/program/services.md).
//
//   struct Counter {
//     std::string apply(const holdfast::Command& command);  // changes the state, and answers
//     std::string query(std::string_view question) const;   // only answers
//     void save(holdfast::Sink& out) const;
//     void restore(holdfast::Source& in);                   // called on a new object
//     void tick(holdfast::Leader& leader) const;            // optional
//   };
//
// The library calls one function at a time.  The state must depend only on the commands.

#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/env/time.h"

#include "protocol/service/snapshot_streams.h"

namespace holdfast {

struct Command {
  // Valid until apply() returns.
  std::string_view bytes;
  // The position in the log.  It rises with each command, so it can serve as a fencing token.
  std::uint64_t position = 0;
  // The log's Unix time in milliseconds.  It is equal on all machines, and never falls.
  std::uint64_t time_ms = 0;
  // True if tick() submitted the command, which no client can pretend.
  bool is_from_tick = false;
};

// What tick() may do.  It runs only at the coordinator, so it must not change the state itself.
class Leader {
 public:
  explicit Leader(std::uint64_t time_ms) : time_ms_(time_ms) {}

  // The time that a command would get now.
  std::uint64_t time_ms() const { return time_ms_; }

  // Appends a command after tick() has returned.  Other commands may be applied first, and a change
  // of the coordinator may drop it.  The next tick() sees its effect, if it has one.
  void submit(std::string command) { commands_.push_back(std::move(command)); }

  const std::vector<std::string>& commands() const { return commands_; }

 private:
  std::uint64_t time_ms_;
  std::vector<std::string> commands_;
};

// Machines may differ in these settings.
struct ServiceOptions {
  // A snapshot is due when the commands since the last one have this size, and also the size of
  // that snapshot.
  std::uint64_t snapshot_after_bytes = 16 << 20;
  // The pause between two calls of tick().
  Duration tick_interval = Duration::milliseconds(100);
};

// An object of a service's class, whatever that class is.
class ServiceObject {
 public:
  virtual ~ServiceObject() = default;

  virtual std::string apply(const Command& command) = 0;
  virtual std::string query(std::string_view question) const = 0;
  virtual void save(Sink& out) const = 0;
  virtual void restore(Source& in) = 0;
  virtual void tick(Leader& leader) = 0;
};

struct ServiceType {
  // Returns an object in the state before the first command.
  std::function<std::unique_ptr<ServiceObject>()> make;
  bool has_tick = false;
};

template <typename T>
concept ServiceClass = requires(T& service, const T& constant, Sink& out, Source& in) {
  { service.apply(Command{}) } -> std::convertible_to<std::string>;
  { constant.query(std::string_view()) } -> std::convertible_to<std::string>;
  constant.save(out);
  service.restore(in);
};

template <ServiceClass T>
class ServiceObjectOf final : public ServiceObject {
 public:
  // Any public member of that name counts, so that a wrong signature fails to compile.
  static constexpr bool kHasTick = requires { &T::tick; };

  template <typename... Arguments>
  explicit ServiceObjectOf(const Arguments&... arguments) : service_(arguments...) {}

  const T& service() const { return service_; }

  std::string apply(const Command& command) override { return service_.apply(command); }

  std::string query(std::string_view question) const override { return service_.query(question); }

  void save(Sink& out) const override { service_.save(out); }

  void restore(Source& in) override { service_.restore(in); }

  void tick([[maybe_unused]] Leader& leader) override {
    if constexpr (kHasTick) service_.tick(leader);
  }

 private:
  T service_;
};

// Each object is constructed as T(arguments...).
template <ServiceClass T, typename... Arguments>
ServiceType service_type(Arguments... arguments) {
  return {[arguments...] { return std::make_unique<ServiceObjectOf<T>>(arguments...); },
          ServiceObjectOf<T>::kHasTick};
}

}  // namespace holdfast
