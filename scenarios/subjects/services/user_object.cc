#include "scenarios/subjects/services/user_object.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "protocol/service/service_worker.h"

#include "scenarios/subjects/machines/conditions.h"
#include "scenarios/subjects/machines/story.h"

namespace holdfast::testing {
namespace {

using protocol_service::ServiceCall;

constexpr std::size_t kLentBytesMax = 1 << 20;

// Fills the part of the stack in which the caller's next call keeps its variables.
[[gnu::noinline, gnu::no_sanitize_address]] void fill_stack(unsigned char fill) {
  std::array<unsigned char, 4096> bytes;
  bytes.fill(fill);
  // This keeps the compiler from dropping the writes.
  __asm__ volatile("" : : "r"(bytes.data()) : "memory");
}

}  // namespace

std::string CallFailed::text() const {
  return fmt::format("{} throws {}", function, in_quotes(what(), 200));
}

UserObject::UserObject(const ServiceType& type, Memory memory) : memory_(memory) {
  call(ServiceCall::kConstructor, [&] { inner_ = type.make(); });
}

UserObject::~UserObject() {
  const RunningScope scope(code_of("the destructor"));
  inner_.reset();
}

// Memory::kDirty fills memory with the byte 1, so that an uninitialised `bool` is still valid.
RunningCode UserObject::code_of(std::string_view function) const {
  using Kind = RunningCode::Kind;
  return {function,
          function == ServiceCall::kReport ? Kind::kReport : Kind::kDeterministic,
          static_cast<unsigned char>(memory_ == Memory::kDirty ? 1 : 0)};
}

void UserObject::call(std::string_view function, const std::function<void()>& body) const {
  const auto thrown = thrown_by([&] {
    const RunningScope scope(code_of(function));
    fill_stack(running_code.fill);
    body();
  });
  if (thrown) throw CallFailed(function, *thrown);
}

// Each copy is kept for a while after its call.  So a class that wrongly keeps a view of the copy
// reads known bytes instead of freed memory, and fails in the same way in every replay.
void UserObject::lend(std::string_view bytes,
                      const std::function<void(std::string_view)>& body) const {
  for (; lent_bytes_ > kLentBytesMax; lent_.pop_front())
    lent_bytes_ -= sizeof(std::string) + lent_.front().size();
  lent_bytes_ += sizeof(std::string) + bytes.size();
  std::string& copy = lent_.emplace_back(bytes);
  body(copy);
  if (memory_ == Memory::kDirty) std::ranges::fill(copy, kGone);
}

std::string UserObject::apply(const Command& command) {
  std::string answer;
  Command lent = command;
  lend(std::string(command.caller).append(command.bytes), [&](std::string_view both) {
    lent.caller = both.substr(0, command.caller.size());
    lent.bytes = both.substr(command.caller.size());
    call(ServiceCall::kApply, [&] { answer = inner_->apply(lent); });
  });
  return answer;
}

std::string UserObject::query(std::string_view question) const {
  std::string answer;
  lend(question, [&](std::string_view lent) {
    call(ServiceCall::kQuery, [&] { answer = inner_->query(lent); });
  });
  return answer;
}

void UserObject::save(Sink& out) const {
  call(ServiceCall::kSave, [&] { inner_->save(out); });
}

void UserObject::restore(Source& in) {
  call(ServiceCall::kRestore, [&] { inner_->restore(in); });
}

void UserObject::tick(Leader& leader) {
  call(ServiceCall::kTick, [&] { inner_->tick(leader); });
}

void UserObject::report(ServiceMetrics& metrics) const {
  call(ServiceCall::kReport, [&] { inner_->report(metrics); });
}

void UserObject::dump(Dump& out) const {
  call(ServiceCall::kDump, [&] { inner_->dump(out); });
}

void UserObject::check_state() const {
  call(ServiceCall::kCheckState, [&] { inner_->check_state(); });
}

}  // namespace holdfast::testing
