#include "tools/testing/posix/kernel/simulator.h"

#include <utility>

#include <unistd.h>

#include "tools/testing/runner/stack.h"

namespace holdfast::posix {

Simulator::Simulator(int socket)
    : channel_(socket),
      boot_(receive()),
      settings_(from_bytes<BootSettings>(boot_.data)) {}

Message Simulator::receive() {
  std::optional<Message> message = channel_.receive();
  if (!message) ::_exit(0);
  return std::move(*message);
}

void Simulator::print(std::string_view bytes) {
  constexpr std::size_t kLineMax = 400;
  for (const char c : bytes) {
    if (c != '\n' && line_.size() < kLineMax) line_ += c;
    if (c != '\n' || line_.empty()) continue;
    printed_ = std::exchange(line_, "");
    if (settings_.is_traced != 0) send({Message::Kind::kNote, {}, "prints " + printed_});
  }
}

void Simulator::exit(int status) {
  print("\n");
  end_with({Message::Kind::kExit, {status}});
}

void Simulator::crash(std::string_view text) {
  print("\n");
  fail(Message::Kind::kCrashed,
       std::string(text) + (printed_.empty() ? "" : "\nIts last output: ") + printed_);
}

void Simulator::refuse(const std::string& text) {
  fail(Message::Kind::kRefused, text);
}

void Simulator::fail(Message::Kind kind, const std::string& text) {
  if (!failure_) {
    failure_ = {kind, {}, text};
    failure_->data = bytes_of(tools::this_stack());
  }
  end_with(*failure_);
}

void Simulator::end_with(const Message& last) {
  send(last);
  channel_.receive();
  ::_exit(0);
}

}  // namespace holdfast::posix
