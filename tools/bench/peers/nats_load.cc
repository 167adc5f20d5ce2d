// A load on a stream of NATS JetStream that takes the subject "log".  It speaks the text protocol
// itself, so that it costs as little as the other loads.
//
// nats-load HOST PORT OUTSTANDING CONNECTIONS BYTES SECONDS WARM-UP-SECONDS
// nats-load HOST PORT SUBJECT ENTRIES: receives that many entries from the push consumer that
// delivers to SUBJECT.

#include <algorithm>
#include <array>
#include <charconv>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <poll.h>
#include <unistd.h>

#include "tools/bench/peers/load.h"
#include "tools/bench/peers/socket.h"

namespace holdfast::peers {
namespace {

constexpr int kSilenceMaxMs = 30'000;

struct Message {
  std::string_view subject;
  // The reply subject is empty if the sender wants no reply.
  std::string_view reply_to;
  std::string_view body;
  // Only the server's own messages have headers here: flow control, heartbeats and errors.
  bool has_headers = false;
};

// Returns the number that follows the last `separator` in `text`.
std::size_t last_number(std::string_view text, char separator) {
  const std::string_view digits = text.substr(text.rfind(separator) + 1);
  std::size_t number = 0;
  if (std::from_chars(digits.begin(), digits.end(), number).ec != std::errc())
    fail("no number at the end of " + std::string(text));
  return number;
}

// `line` is "MSG subject id [reply-to] bytes" or "HMSG subject id [reply-to] header-bytes bytes".
Message message_of(std::string_view line, std::string_view body) {
  std::array<std::string_view, 6> words;
  std::size_t count = 0;
  while (!line.empty() && count < words.size()) {
    const std::string_view word = line.substr(0, line.find(' '));
    if (!word.empty()) words[count++] = word;
    line.remove_prefix(std::min(line.size(), word.size() + 1));
  }
  const bool has_headers = words[0] == "HMSG";
  return {.subject = words[1],
          .reply_to = count == (has_headers ? 6 : 5) ? words[3] : std::string_view(),
          .body = body,
          .has_headers = has_headers};
}

// A connection with one subscription.
class Connection {
 public:
  Connection(const std::string& host, std::uint16_t port, const std::string& subject)
      : socket_(host, port) {
    socket_.put(R"(CONNECT {"verbose":false,"headers":true,"no_responders":true})");
    socket_.put("\r\nSUB " + subject + " 1\r\n");
  }

  pollfd handle() const { return socket_.handle(false); }

  void put(std::string_view bytes) { socket_.put(bytes); }

  // Passes each message that has arrived to `use`, and sends the bytes that put() has queued.
  template <typename Use>
  void progress(const Use& use) {
    socket_.receive([&](std::string_view bytes) {
      unread_ += bytes;
      std::string_view rest = unread_;
      while (const std::size_t taken = take(rest, use))
        rest.remove_prefix(taken);
      unread_.erase(0, unread_.size() - rest.size());
      socket_.flush();
    });
    socket_.flush();
  }

 private:
  // Handles the first operation in `bytes`.  Returns its length, or 0 if it is incomplete.
  template <typename Use>
  std::size_t take(std::string_view bytes, const Use& use) {
    const std::size_t end = bytes.find("\r\n");
    if (end == std::string_view::npos) return 0;
    const std::string_view line = bytes.substr(0, end);
    if (line.starts_with("-ERR")) fail(std::string(line));
    if (line == "PING") socket_.put("PONG\r\n");
    if (!line.starts_with("MSG ") && !line.starts_with("HMSG ")) return end + 2;
    const std::size_t size = last_number(line, ' ');
    if (bytes.size() < end + size + 4) return 0;
    use(message_of(line, bytes.substr(end + 2, size)));
    return end + size + 4;
  }

  Socket socket_;
  std::string unread_;
};

// Each append in flight has a numbered slot.  The number is the last part of the NATS subject on
// which the append is acknowledged.
class Publisher {
 public:
  Publisher(const Load& load, std::size_t number, Counted& counted)
      : load_(load),
        counted_(counted),
        inbox_("r" + std::to_string(::getpid()) + "-" + std::to_string(number) + "."),
        payload_(std::string(load.bytes, 'x') + "\r\n"),
        connection_(load.host, load.port, inbox_ + "*") {
    for (std::size_t i = 0; i < load.share(number); ++i) {
      slots_.push_back({.line = "PUB log " + inbox_ + std::to_string(i) + " " +
                                std::to_string(load.bytes) + "\r\n"});
      publish(slots_.back());
    }
  }

  pollfd handle() const { return connection_.handle(); }

  void progress() {
    connection_.progress([this](const Message& answer) {
      Slot& slot = slots_.at(last_number(answer.subject, '.'));
      const bool refused = answer.body.find("\"error\"") != std::string_view::npos;
      counted_.ended(slot.began_ns, !answer.has_headers && !refused);
      if (now_ns() < load_.to_ns) publish(slot);
    });
  }

 private:
  struct Slot {
    std::string line;
    std::int64_t began_ns = 0;
  };

  void publish(Slot& slot) {
    slot.began_ns = now_ns();
    connection_.put(slot.line);
    connection_.put(payload_);
  }

  const Load& load_;
  Counted& counted_;
  const std::string inbox_;
  const std::string payload_;
  Connection connection_;
  std::vector<Slot> slots_;
};

int append(Load load) {
  Counted counted(load);
  std::vector<std::unique_ptr<Publisher>> publishers(load.connections);
  for (std::size_t i = 0; i < load.connections; ++i)
    publishers[i] = std::make_unique<Publisher>(load, i, counted);
  load.begin();
  return counted.run([&] { progress_all(publishers); });
}

int replay(char** arguments) {
  Connection connection(arguments[0], number_of<std::uint16_t>(arguments[1]), arguments[2]);
  auto missing = number_of<std::int64_t>(arguments[3]);
  while (missing > 0) {
    pollfd handle = connection.handle();
    if (::poll(&handle, 1, kSilenceMaxMs) == 0) fail(std::to_string(missing) + " entries missing");
    connection.progress([&](const Message& message) {
      if (!message.has_headers) {
        --missing;
      } else if (!message.reply_to.empty()) {
        // Flow control: the consumer pauses until it has this answer.
        connection.put("PUB " + std::string(message.reply_to) + " 0\r\n\r\n");
      }
    });
  }
  return 0;
}

}  // namespace
}  // namespace holdfast::peers

int main(int argc, char** argv) {
  using holdfast::peers::Load;
  if (argc == 5) return holdfast::peers::replay(argv + 1);
  if (argc != Load::kArgumentCount + 1)
    holdfast::peers::fail(std::string("usage: ") + Load::kArguments);
  return holdfast::peers::append(Load::of(argv + 1));
}
