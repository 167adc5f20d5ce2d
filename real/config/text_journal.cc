#include "real/config/text_journal.h"

#include <algorithm>
#include <chrono>
#include <climits>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <poll.h>

#include "protocol/env/check.h"

#include "protocol/text/terminal_text.h"

namespace holdfast::real {
namespace {

class FileOutput final : public LogOutput {
 public:
  static_assert(kPartBytes <= PIPE_BUF);

  explicit FileOutput(std::FILE* file) : file_(file) {}

  bool has_room() override {
    pollfd entry{.fd = ::fileno(file_), .events = POLLOUT, .revents = 0};
    return entry.fd < 0 || ::poll(&entry, 1, 0) != 0;
  }

  void write(std::string_view part) override {
    std::fwrite(part.data(), 1, part.size(), file_);
    std::fflush(file_);
  }

 private:
  std::FILE* file_;
};

std::string_view level_name(Level level) {
  switch (level) {
    case Level::kInfo:
      return "info";
    case Level::kWarning:
      return "warning";
    case Level::kError:
      return "error";
  }
  HOLDFAST_UNREACHABLE("level");
}

bool is_plain(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
         std::string_view("-_.:/+[]").find(c) != std::string_view::npos;
}

// Quotes and escapes a value, so that text from the network cannot forge a log line.
std::string in_quotes(std::string_view value) {
  if (!value.empty() && std::all_of(value.begin(), value.end(), is_plain)) {
    return std::string(value);
  }
  std::string out = "\"";
  for (const char c : value) {
    if (c == '"' || c == '\\') {
      out.append({'\\', c});
    } else if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) {
      out.append(fmt::format("\\x{:02x}", static_cast<unsigned char>(c)));
    } else {
      out.push_back(c);
    }
  }
  // terminal_text() escapes what the loop has not: invalid UTF-8, and control characters above
  // ASCII.
  return protocol_text::terminal_text(out) + '"';
}

}  // namespace

std::string TextJournal::line(Level level, std::string_view event, const Fields& fields) {
  std::string out = fmt::format("level={} event={}", level_name(level), event);
  for (const Field& field : fields)
    out.append(fmt::format(" {}={}", field.name, in_quotes(field.value)));
  return out;
}

std::string TextJournal::json_line(std::string_view time,
                                   Level level,
                                   std::string_view event,
                                   const Fields& fields) {
  nlohmann::ordered_json out;
  if (!time.empty()) out["time"] = time;
  out["level"] = level_name(level);
  out["event"] = event;
  for (const Field& field : fields)
    out[std::string(field.name)] = field.value;
  return out.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::string TextJournal::text_of(Level level, std::string_view event, const Fields& fields) const {
  const auto now =
      std::chrono::time_point_cast<std::chrono::milliseconds>(std::chrono::system_clock::now());
  const auto ms = now.time_since_epoch().count() % 1000;
  const std::string time = fmt::format(
      "{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(std::chrono::system_clock::to_time_t(now)), ms);
  return json_ ? json_line(time, level, event, fields) + "\n"
               : fmt::format("time={} {}\n", time, line(level, event, fields));
}

void TextJournal::say(Level level, std::string_view event, const Fields& fields) {
  if (level < lowest_) return;
  const std::string text = text_of(level, event, fields);
  const std::lock_guard lock(mutex_);
  FileOutput out(out_);
  lines_.write(out, text, [this](std::uint64_t lost) {
    return text_of(Level::kWarning, "lines_lost", {{"lines", std::to_string(lost)}});
  });
}

}  // namespace holdfast::real
