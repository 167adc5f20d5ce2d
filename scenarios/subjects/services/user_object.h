#pragma once

// Every call of a user's service in a test goes through a UserObject.  It tells the guard against
// non-determinism which function runs (running_code.h), and names that function if it throws.  It
// also decides what the function finds in memory that it must not read, such as uninitialised
// variables.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

#include "protocol/service/service_class.h"

#include "scenarios/subjects/services/running_code.h"

namespace holdfast::testing {

// A UserObject throws this in place of any exception of the user's class, with the same message.
struct CallFailed : std::runtime_error {
  CallFailed(std::string_view its_function, const std::string& what)
      : std::runtime_error(what),
        function(its_function) {}

  // Such as `save() throws "no room"`.
  std::string text() const;

  std::string_view function;
};

class UserObject final : public ServiceObject {
 public:
  // What the class finds in memory that it must not read.  A correct class behaves alike with both
  // values.
  enum class Memory : std::uint8_t {
    // Uninitialised variables are 0, and the bytes of a request outlast its call.
    kClean,
    // Uninitialised variables are not 0, and a request is overwritten with kGone after its call.
    kDirty,
  };

  static constexpr char kGone = '\xdd';

  explicit UserObject(const ServiceType& type, Memory memory = Memory::kClean);
  ~UserObject() override;

  std::string apply(const Command& command) override;
  std::string query(std::string_view question) const override;
  void save(Sink& out) const override;
  void restore(Source& in) override;
  void tick(Leader& leader) override;
  void report(ServiceMetrics& metrics) const override;
  void dump(Dump& out) const override;
  void check_state() const override;

  // The object that `type` has made.
  const ServiceObject& inner() const { return *inner_; }

 private:
  RunningCode code_of(std::string_view function) const;
  void call(std::string_view function, const std::function<void()>& body) const;
  // Calls `body` with a copy of `bytes`.
  void lend(std::string_view bytes, const std::function<void(std::string_view)>& body) const;

  const Memory memory_;
  // The latest copies that lend() has made, and the memory that they take.
  mutable std::deque<std::string> lent_;
  mutable std::size_t lent_bytes_ = 0;
  std::unique_ptr<ServiceObject> inner_;
};

}  // namespace holdfast::testing
