#include "real/endpoints/grpc/grpc_log.h"

#include <mutex>
#include <string_view>

#include <grpcpp/version_info.h>

// From version 1.65 on, gRPC logs through Abseil.
#if GRPC_CPP_VERSION_MINOR >= 65
#include <absl/log/globals.h>
#include <absl/log/initialize.h>
#include <absl/log/log_sink.h>
#include <absl/log/log_sink_registry.h>
#else
#include <grpc/support/log.h>
#endif

namespace holdfast::real {
namespace {

// A connection that was handed to gRPC longer ago than this can no longer fail its handshake.
constexpr Duration kLately = GrpcLog::kHandshakeMax + Duration::seconds(5);
// The log line about a failed handshake lists the addresses that connected recently, but only if
// there are at most this many.
constexpr std::size_t kCallersNamed = 4;
constexpr std::size_t kCallersKept = 1024;

// The mutex guards `current`, and is held while `current` handles a message.
std::mutex current_log_mutex;
GrpcLog* current = nullptr;

using ErrorHandler = void (*)(std::string_view file, int line, std::string_view message);

// gRPC reports a failed handshake only by a line in its log, so the line is known by its words.
bool tells_of_handshake(std::string_view line) {
  return line.find("Handshake ") != std::string_view::npos;
}

// Sends the errors that gRPC logs to `handler`, and no longer to the standard error.
void redirect_errors(ErrorHandler handler) {
  static const ErrorHandler kHandler = handler;
#if GRPC_CPP_VERSION_MINOR >= 65
  struct Sink final : absl::LogSink {
    Sink() {
      absl::InitializeLog();
      absl::SetStderrThreshold(absl::LogSeverityAtLeast::kFatal);
      absl::AddLogSink(this);
    }

    void Send(const absl::LogEntry& entry) override {
      // From version 1.65 on, gRPC does not log a failed handshake as an error, so that message is
      // passed on too.
      const std::string_view text = entry.text_message();
      if (entry.log_severity() >= absl::LogSeverity::kError || tells_of_handshake(text))
        kHandler(entry.source_filename(), entry.source_line(), text);
    }
  };

  // The sink is never destroyed, because gRPC's threads may log until the process ends.
  [[maybe_unused]] static const Sink* const kSink = new Sink;
#else
  gpr_set_log_function([](gpr_log_func_args* said) {
    if (said->severity >= GPR_LOG_SEVERITY_ERROR) kHandler(said->file, said->line, said->message);
  });
#endif
}

}  // namespace

GrpcLog::GrpcLog(EventLoop& loop, Journal& journal)
    : loop_(loop),
      refusals_(loop, journal, "grpc"),
      journal_(journal) {
  const std::lock_guard lock(current_log_mutex);
  current = this;
  redirect_errors([](std::string_view file, int line, std::string_view message) {
    const std::lock_guard heard(current_log_mutex);
    if (current == nullptr) return;
    current->hear(std::string(file) + ":" + std::to_string(line), std::string(message));
  });
}

GrpcLog::~GrpcLog() {
  const std::lock_guard lock(current_log_mutex);
  current = nullptr;
}

void GrpcLog::hear(const std::string& place, const std::string& message) {
  if (tells_of_handshake(message)) {
    loop_.post([message] {
      // This GrpcLog may be destroyed before the callback runs, so the callback uses the global
      // pointer `current`.  It needs no lock, because a GrpcLog is destroyed on this same thread.
      if (current != nullptr) current->note_failed_handshake(message);
    });
    return;
  }
  std::uint64_t held_back = 0;
  if (!quiet_.allows(place, monotonic_now(), held_back)) return;
  journal_.say(
      Level::kWarning, "grpc", {{"why", message}, {"held_back", std::to_string(held_back)}});
}

void GrpcLog::note_caller(const Address& from) {
  const Instant now = loop_.now();
  if (recent_callers_.size() >= kCallersKept) {
    std::erase_if(recent_callers_, [now](const auto& each) { return now - each.second > kLately; });
  }
  if (recent_callers_.size() < kCallersKept) recent_callers_.insert_or_assign(from.host, now);
}

void GrpcLog::note_failed_handshake(const std::string& why) {
  const Instant now = loop_.now();
  std::erase_if(recent_callers_, [now](const auto& each) { return now - each.second > kLately; });
  refusals_.note(Address{.host = callers()}, "handshake", why);
}

std::string GrpcLog::callers() const {
  if (recent_callers_.empty() || recent_callers_.size() > kCallersNamed) return "somebody";
  std::string hosts;
  for (const auto& [host, when] : recent_callers_)
    hosts += (hosts.empty() ? "" : "|") + host;
  return hosts;
}

}  // namespace holdfast::real
