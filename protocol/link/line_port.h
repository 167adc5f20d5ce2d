#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "protocol/env/lines.h"

#include "protocol/link/dial.h"
#include "protocol/link/farewells.h"
#include "protocol/link/loop.h"

namespace holdfast::protocol_link {

struct NetworkOptions;

// The port Lines: a line is a connection to the members' port of another machine.
class LinePort final : public Lines {
 public:
  // Lines on which this machine was called, at the same time.
  static constexpr std::size_t kCallersMax = 64;

  struct Callbacks {
    std::function<void(LineId, const Frame&)> deliver;
    // Not for lines that this process hung up.
    std::function<void(LineId, const std::string& why)> ended;
  };

  // What is given by reference outlives it.
  LinePort(Loop& loop, const Dial& dial, const NetworkOptions& options, Callbacks callbacks);
  ~LinePort() override;

  void call(LineId line, const std::string& address) override;
  void send(LineId line, Frame frame) override;
  void hang_up(LineId line) override;

  // A machine called this one, and was welcomed.  The caller of this function passes on what
  // comes, and its end.  None: there are too many.
  std::optional<LineId> take(ConnectionPtr connection);

  void heard(LineId line, const Frame& frame) { callbacks_.deliver(line, frame); }

  void lost(LineId line, const std::string& why);

  // Ends all lines; nothing is said of that.
  void close();

 private:
  class Call;

  Loop& loop_;
  const Dial& dial_;
  const NetworkOptions& options_;
  Callbacks callbacks_;
  Farewells farewells_{kCallersMax};
  std::map<LineId, std::unique_ptr<Call>> calls_;
  std::map<LineId, ConnectionPtr> callers_;
  std::uint64_t answered_ = 0;
};

}  // namespace holdfast::protocol_link
