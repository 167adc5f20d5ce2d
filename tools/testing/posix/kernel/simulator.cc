#include "tools/testing/posix/kernel/simulator.h"

#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "tools/testing/runner/stack.h"

namespace holdfast::posix {
namespace {

constexpr int kRepeatsShown = 2;

}  // namespace

Simulator::Simulator(int socket)
    : channel_(socket),
      boot_(receive()),
      settings_(from_bytes<BootSettings>(boot_.data)) {}

Message Simulator::receive() {
  std::optional<Message> message = channel_.receive();
  if (!message) ::_exit(0);
  return std::move(*message);
}

void Simulator::print(std::string line) {
  if (line == printed_ && ++repeats_ > kRepeatsShown) return;
  if (line != printed_) end_repeats();
  printed_ = std::move(line);
  // What an executable prints can say that it is ready or has a role, so every run needs that.
  if (settings_.is_traced != 0 || settings_.only_launches != 0)
    send({Message::Kind::kNote, {}, "prints " + printed_});
}

void Simulator::end_repeats() {
  if (repeats_ > kRepeatsShown && (settings_.is_traced != 0 || settings_.only_launches != 0))
    send({Message::Kind::kNote,
          {},
          fmt::format("prints {} more times: {}", repeats_ - kRepeatsShown, printed_)});
  repeats_ = 0;
}

Message Simulator::with_stack(Message message) const {
  const std::optional<std::string> text = foreign_stack();
  message.numbers[0] = text ? 1 : 0;
  message.data = text ? *text : bytes_of(tools::this_stack());
  return message;
}

void Simulator::exit(int status) {
  flush_output();
  end_with({Message::Kind::kExit, {status}});
}

void Simulator::crash(std::string_view text) {
  flush_output();
  fail(Message::Kind::kCrashed,
       std::string(text) + (printed_.empty() ? "" : "\nIts last output: ") + printed_);
}

void Simulator::refuse(const std::string& text) {
  fail(Message::Kind::kRefused, text);
}

void Simulator::fail(Message::Kind kind, const std::string& text) {
  if (!failure_) {
    failure_ = {kind, {}, text};
    failure_ = with_stack(*failure_);
  }
  end_with(*failure_);
}

void Simulator::end_with(const Message& last) {
  send(last);
  channel_.receive();
  ::_exit(0);
}

}  // namespace holdfast::posix
