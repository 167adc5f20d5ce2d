#include "real/member/first_start.h"

#include <unistd.h>

#include "protocol/node.h"

#include "real/member/data_directory.h"

namespace holdfast::real {
namespace {

constexpr Duration kPermitInterval = Duration::milliseconds(200);

}  // namespace

std::string first_start_file(const Config& config) {
  return config.self->data_directory + "/first-start";
}

FirstStartWatch::FirstStartWatch(const Config& config, const Node& node, Loop& loop)
    : file_(first_start_file(config)),
      lasting_file_(config.self->data_directory + "/" + kMayFound),
      node_(node),
      loop_(loop),
      timer_(loop, [this] { look(); }) {
  ::unlink(file_.c_str());
  if (!node_.options().newcomer) timer_.set(loop_.now() + kPermitInterval);
}

void FirstStartWatch::look() {
  if (node_.is_ready()) {
    const Status status = node_.image().metadata().status;
    if (status != Status::kEmpty && status != Status::kStarting) {
      ::unlink(lasting_file_.c_str());
      return;
    }
    if (::unlink(file_.c_str()) == 0 || ::access(lasting_file_.c_str(), F_OK) == 0)
      needs_restart_ = node_.options().auto_initialise != AutoInitialise::kOn;
  }
  timer_.set(loop_.now() + kPermitInterval);
}

}  // namespace holdfast::real
