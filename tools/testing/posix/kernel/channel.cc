#include "tools/testing/posix/kernel/channel.h"

#include <cerrno>

#include <sys/socket.h>
#include <unistd.h>

namespace holdfast::posix {
namespace {

struct MessageHead {
  Message::Kind kind;
  std::array<std::int64_t, 4> numbers;
  std::size_t text;
  std::size_t data;
};

}  // namespace

Channel::~Channel() {
  ::close(socket_);
}

void Channel::send(const Message& message) {
  const auto& [kind, numbers, text, data] = message;
  outgoing_.append(bytes_of(MessageHead{kind, numbers, text.size(), data.size()}))
      .append(text)
      .append(data);
}

std::optional<Message> Channel::receive() {
  for (std::string_view rest = outgoing_; !rest.empty();) {
    const ssize_t sent =
        TEMP_FAILURE_RETRY(::send(socket_, rest.data(), rest.size(), MSG_NOSIGNAL));
    if (sent <= 0) return std::nullopt;
    rest.remove_prefix(static_cast<std::size_t>(sent));
  }
  outgoing_.clear();
  std::string bytes;
  if (!take(sizeof(MessageHead), bytes)) return std::nullopt;
  const auto head = from_bytes<MessageHead>(bytes);
  Message message{head.kind, head.numbers};
  if (!take(head.text, message.text) || !take(head.data, message.data)) return std::nullopt;
  return message;
}

bool Channel::take(std::size_t count, std::string& bytes) {
  while (bytes.size() < count) {
    if (incoming_.empty()) {
      const ssize_t got = TEMP_FAILURE_RETRY(::read(socket_, buffer_.data(), buffer_.size()));
      if (got <= 0) return false;
      incoming_ = {buffer_.data(), static_cast<std::size_t>(got)};
    }
    const std::string_view part = incoming_.substr(0, count - bytes.size());
    bytes += part;
    incoming_.remove_prefix(part.size());
  }
  return true;
}

}  // namespace holdfast::posix
