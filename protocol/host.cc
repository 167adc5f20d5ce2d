#include "protocol/host.h"

#include <utility>

namespace holdfast {

Host::Host(Node& node, Files& files, std::string folder, Make make, Watcher* watcher)
    : node_(node),
      files_(node.scheduler(), node.ports().disk, files, std::move(folder)),
      make_(std::move(make)),
      watcher_(watcher) {
  node.lost_entries().forbid_passing();
}

Host::~Host() {
  node_.scheduler().shut_down();
}

void Host::ready() {
  machine_ = make_(*this);
  node_.scheduler().spawn([this] { machine_->run(); });
}

void Host::elected() {
  leading_ = node_.scheduler().spawn([this] { machine_->lead(); });
}

void Host::lost() {
  if (leading_) leading_->cancel();
  leading_.reset();
}

void Host::stop(std::string reason, int error_number) {
  node_.fail({.kind = StoreError::Kind::kIo,
              .text = std::string(kStopPrefix) + std::move(reason),
              .error_number = error_number,
              .cause = StoreError::Cause::kStateMachine});
  // This function must not return, so it sleeps forever.  The node stops when the current event
  // handler ends, and that unwinds this fiber.
  while (true)
    node_.scheduler().sleep_until(Instant::never());
}

}  // namespace holdfast
