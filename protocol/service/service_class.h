#pragma once

// What a replicated service is: a plain class without fibers or waits (docs/program/services.md).
//
//   struct Counter {
//     std::string apply(const holdfast::Command& command);  // changes the state, and answers
//     std::string query(std::string_view question) const;   // only answers
//     void save(holdfast::Sink& out) const;
//     void restore(holdfast::Source& in);                   // called on a new object
//
//     // These are optional.
//     static constexpr holdfast::ServiceInfo info{.name = "counter", .newest = 2};
//     void tick(holdfast::Leader& leader) const;
//     void report(holdfast::ServiceMetrics& metrics) const;
//     void dump(holdfast::Dump& out) const;  // for consumers that start late
//     void check_state() const;              // only tests call it
//   };
//
// The library calls one function at a time.  The state must depend only on the commands.

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "protocol/env/time.h"

#include "protocol/service/service_metrics.h"
#include "protocol/service/snapshot_streams.h"

namespace holdfast {

// What a class says about itself, as `static constexpr holdfast::ServiceInfo info`.
struct ServiceInfo {
  static constexpr std::size_t kNameBytesMax = 64;

  // The log keeps this name, and refuses programs with another.  The default is the class's name.
  std::string_view name = {};
  // The versions whose commands and snapshots the class understands.
  std::uint32_t oldest = 1;
  std::uint32_t newest = 1;
  // If true, commands have Command::caller.
  bool wants_caller = false;
};

struct Command {
  // Valid until apply() returns.
  std::string_view bytes;
  // The position in the log.  It rises with each command, so it can serve as a fencing token.
  std::uint64_t position = 0;
  // The log's Unix time in milliseconds.  It is equal on all machines, and never falls.
  std::uint64_t time_ms = 0;
  // True if tick() submitted the command.  A client cannot fake this.
  bool is_from_tick = false;
  // The version of the service by which the command must be applied.  It comes from the log.
  std::uint32_t version = 1;
  // The time at which the service last began to work after an outage, or 0.
  std::uint64_t resumed_ms = 0;
  // With ServiceInfo::wants_caller: the name in the client's certificate, or empty.
  std::string_view caller = {};
  // Receives the lines of log(), unless it is null.
  std::vector<std::string>* lines = nullptr;
  // Receives the events of emit(), unless it is null.
  std::vector<std::string>* events = nullptr;

  // Writes a line to the machine's log, except when the machine applies the command again.
  void log(std::string_view text) const {
    if (lines != nullptr) lines->emplace_back(text);
  }

  // Adds an event to the service's feed of changes (docs/program/feed.md).  Like the answer, the
  // events must depend only on the commands.
  void emit(std::string event) const {
    if (events != nullptr) events->push_back(std::move(event));
  }
};

// Takes the events with which dump() describes the whole state to a consumer that starts late.
struct Dump {
  std::vector<std::string> events = {};

  void emit(std::string event) { events.push_back(std::move(event)); }
};

// What tick() may do.  It runs only at the coordinator, so it must not change the state itself.
class Leader {
 public:
  explicit Leader(std::uint64_t time_ms, std::uint32_t version = 1, std::uint64_t resumed_ms = 0)
      : time_ms_(time_ms),
        version_(version),
        resumed_ms_(resumed_ms) {}

  // These are the values that a command would get now.
  std::uint64_t time_ms() const { return time_ms_; }

  std::uint32_t version() const { return version_; }

  std::uint64_t resumed_ms() const { return resumed_ms_; }

  // Appends a command after tick() has returned.  Other commands may be applied first, and a change
  // of the coordinator may drop it.  The next tick() sees its effect, if it has one.
  void submit(std::string command) { commands_.push_back(std::move(command)); }

  const std::vector<std::string>& commands() const { return commands_; }

 private:
  std::uint64_t time_ms_;
  std::uint32_t version_;
  std::uint64_t resumed_ms_;
  std::vector<std::string> commands_;
};

// Machines may differ in these settings.
struct ServiceOptions {
  // A snapshot is due when the commands since the last snapshot add up to at least this many bytes,
  // and to at least the size of that snapshot.
  std::uint64_t snapshot_after_bytes = 16 << 20;
  // The pause between two calls of tick().
  Duration tick_interval = Duration::milliseconds(100);
  // A machine keeps the latest events up to the first size.  While a hold asks for older ones, it
  // keeps them up to the second size.  Each event counts with 128 bytes more than it has.
  std::uint64_t feed_bytes = 16 << 20;
  std::uint64_t held_feed_bytes = 256 << 20;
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

  virtual void report(ServiceMetrics&) const {}

  virtual void dump(Dump&) const {}

  virtual void check_state() const {}
};

struct ServiceType {
  // Returns an object in the state before the first command.
  std::function<std::unique_ptr<ServiceObject>()> make;
  bool has_tick = false;
  ServiceInfo info = {.name = "service"};
  // Whether the class declares its own `info`, and whether it has report() and dump().
  bool has_info = false;
  bool has_report = false;
  bool has_dump = false;
};

namespace internal {

// Returns the name of T without namespaces and template arguments, which compilers print
// differently.
template <typename T>
constexpr std::string_view name_of_class() {
  std::string_view name = __PRETTY_FUNCTION__;
  name.remove_prefix(name.find("T = ") + 4);
  name = name.substr(0, name.find_first_of("<;]"));
  return name.substr(name.rfind(':') + 1, ServiceInfo::kNameBytesMax);
}

template <typename T>
concept HasServiceInfo = std::same_as<std::remove_cv_t<decltype(T::info)>, ServiceInfo>;

template <typename T>
constexpr ServiceInfo info_of_class() {
  ServiceInfo info;
  if constexpr (HasServiceInfo<T>) info = T::info;
  if (info.name.empty()) info.name = name_of_class<T>();
  return info;
}

}  // namespace internal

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
  // Unlike for tick(), the signature must match, because a class that does not know this hook may
  // have an unrelated member named `report`.
  static constexpr bool kHasReport = requires(const T& service, ServiceMetrics& metrics) {
    &T::report;
    service.report(metrics);
  };
  static constexpr bool kHasDump = requires(const T& service, Dump& out) {
    &T::dump;
    service.dump(out);
  };
  static constexpr bool kHasCheck = requires(const T& service) {
    { service.check_state() } -> std::same_as<void>;
  };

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

  void report([[maybe_unused]] ServiceMetrics& metrics) const override {
    if constexpr (kHasReport) service_.report(metrics);
  }

  void dump([[maybe_unused]] Dump& out) const override {
    if constexpr (kHasDump) service_.dump(out);
  }

  void check_state() const override {
    if constexpr (kHasCheck) service_.check_state();
  }

 private:
  T service_;
};

// Each object is constructed as T(arguments...).
template <ServiceClass T, typename... Arguments>
ServiceType service_type(Arguments... arguments) {
  constexpr ServiceInfo kInfo = internal::info_of_class<T>();
  static_assert(kInfo.name.size() <= ServiceInfo::kNameBytesMax, "info.name has over 64 bytes");
  static_assert(1 <= kInfo.oldest && kInfo.oldest <= kInfo.newest,
                "info needs 1 <= oldest <= newest");
  return {[arguments...] { return std::make_unique<ServiceObjectOf<T>>(arguments...); },
          ServiceObjectOf<T>::kHasTick,
          kInfo,
          internal::HasServiceInfo<T>,
          ServiceObjectOf<T>::kHasReport,
          ServiceObjectOf<T>::kHasDump};
}

}  // namespace holdfast
