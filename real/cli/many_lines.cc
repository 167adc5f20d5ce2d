#include "real/cli/many_lines.h"

#include <algorithm>
#include <cstdio>
#include <deque>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "protocol/client/causes.h"

#include "real/client/append_stream.h"

namespace holdfast::tools {
namespace {

using real::ExitCode;

// No further input line is sent while the lines that await their result have this many bytes.
constexpr std::size_t kBytesInFlightMax = 8 << 20;

class Feeder {
 public:
  Feeder(const Call& call, const ManyLines& lines, Output& output)
      : lines_(lines),
        output_(output),
        stream_(call.client, call.patience) {}

  // Appends lines until the input ends, a line fails or the output is closed.
  void feed(LineReader& reader) {
    while (true) {
      while (has_room()) {
        auto line = reader.next(stream_.outstanding() == 0 ? LineReader::Wait::kYes
                                                           : LineReader::Wait::kNo);
        if (!line) break;
        send(std::move(*line));
      }
      if (stream_.outstanding() == 0) return;
      stream_.wait(Instant::never());
      print_acknowledged();
    }
  }

  // Reports what became of the lines whose positions were not printed, and returns the exit code.
  int conclude() const {
    if (open_.empty() && is_output_open_) return 0;
    if (open_.empty()) {
      fmt::print(stderr, "holdfast: stopped after line {}: standard output was closed\n", printed_);
      return 0;
    }
    int code = complain(open_.front().result->error());
    std::size_t written = 0;
    bool is_unknown = false;
    for (const Line& line : open_) {
      written += line.result->has_value() ? 1 : 0;
      is_unknown |= !*line.result && line.result->error().kind == real::ErrorKind::kUnknown;
    }
    // The exit code becomes kUnknown if a line after the first failed one was appended, or a line's
    // outcome is unknown.  Any other code would promise that none of these lines is in the log.
    if (written > 0 || is_unknown) code = static_cast<int>(ExitCode::kUnknown);
    fmt::print(
        stderr,
        "holdfast: stopped at line {0}; the lines before it are in the log, and so are {1} of "
        "the {2} that were sent after it\n",
        printed_ + 1,
        written,
        open_.size() - 1);
    if (open_.front().result->error().is_too_old) {
      lines_.keys.advise_on_old(printed_, open_.front().result->error());
      return code;
    }
    if (real::is_key_in_use(open_.front().result->error())) return code;
    fmt::print(stderr,
               "holdfast: to go on without duplicates{}, {}append the lines from {} on with {}\n",
               written > 0 ? " (but not in the order of the lines)" : "",
               real::is_too_large(open_.front().result->error()) ? "shorten that line, and " : "",
               printed_ + 1,
               lines_.keys.flags_from(printed_, below_open_lines()));
    return code;
  }

 private:
  struct Line {
    std::size_t bytes = 0;
    std::optional<real::ClientResult<Position>> result = {};
  };

  // `open_` holds the lines that were sent but not reported as appended.  Returns a log position
  // that lies before every entry that these lines may have become, if one is known.
  std::optional<Position> below_open_lines() const {
    std::optional<Position> lowest;
    if (lines_.keys.may_be_repeat(printed_)) lowest = lines_.keys.after.value_or(Position{});
    for (const Line& line : open_) {
      const auto& result = *line.result;
      if (!result && result.error().kind != real::ErrorKind::kUnknown) continue;
      const auto below = result ? std::optional(result->previous()) : result.error().after;
      if (!below) return std::nullopt;
      lowest = std::min(lowest.value_or(*below), *below);
    }
    return lowest;
  }

  bool has_room() const {
    return !has_failed_ && is_output_open_ && open_.size() < lines_.in_flight &&
           bytes_ < kBytesInFlightMax;
  }

  void send(std::string entry) {
    const std::size_t index = printed_ + open_.size();
    Line& line = open_.emplace_back(Line{entry.size()});
    bytes_ += line.bytes;
    const auto done = [this, &line](const auto& result) {
      line.result = result;
      has_failed_ |= !result;
    };
    const LineKeys& keys = lines_.keys;
    if (!keys.may_be_repeat(index))
      return stream_.append(std::move(entry), keys.key_of(index), done);
    stream_.append_again(std::move(entry), keys.key_of(index), keys.after, done);
  }

  void print_acknowledged() {
    while (!open_.empty() && open_.front().result && *open_.front().result) {
      std::puts(std::to_string((*open_.front().result)->value).c_str());
      bytes_ -= open_.front().bytes;
      open_.pop_front();
      ++printed_;
    }
    is_output_open_ = output_.flush();
  }

  const ManyLines& lines_;
  Output& output_;
  // These are the lines that were sent, from the first one whose position is not printed yet.
  std::deque<Line> open_;
  std::size_t printed_ = 0;
  std::size_t bytes_ = 0;
  bool has_failed_ = false;
  bool is_output_open_ = true;
  real::AppendStream stream_;
};

}  // namespace

std::string LineKeys::flags_from(std::size_t line, std::optional<Position> below) const {
  const IdempotencyKey key = key_of(line);
  return fmt::format("--key {}:{}", key.client, key.sequence) +
         (below ? fmt::format(" --after {}", below->value) : "");
}

void LineKeys::advise_on_old(std::size_t line, const real::Failed& failed) const {
  if (!is_given || after || !failed.position) return;
  fmt::print(stderr,
             "holdfast: the cluster has forgotten old keys, and cannot tell a first attempt from a "
             "repeat.  If this was never written, use {} now and in every repeat\n",
             flags_from(line, failed.position));
}

int append_many_lines(const Call& call,
                      LineReader& reader,
                      const ManyLines& lines,
                      Output& output) {
  Feeder feeder(call, lines, output);
  feeder.feed(reader);
  return feeder.conclude();
}

}  // namespace holdfast::tools
