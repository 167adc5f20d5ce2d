// This test program runs a state machine in a HostedMember, and also opens the member's ports for
// operators' tools.  Usage: hosted --config FILE
//
// Each new coordinator appends the entry "elected".

#include <cstdio>
#include <memory>
#include <string>

#include <holdfast/member.h>

namespace {

class Announcer final : public holdfast::StateMachine {
 public:
  explicit Announcer(holdfast::Host& host) : host_(host) {}

  void run() override {}

  void lead() override {
    const auto entry = std::make_shared<const std::string>("elected");
    if (!host_.log().current_writer().append(entry).ok()) std::fputs("not appended\n", stderr);
  }

 private:
  holdfast::Host& host_;
};

}  // namespace

int main(int argc, char** argv) {
  const auto config = holdfast::load_config(argc == 3 ? argv[2] : "");
  if (!config) return static_cast<int>(holdfast::ExitCode::kUsage);
  holdfast::TextJournal journal(stderr, config->logging);
  const auto member =
      holdfast::HostedMember<Announcer>::open(holdfast::operator_ports, *config, journal);
  return static_cast<int>(member ? (*member)->run() : member.error());
}
