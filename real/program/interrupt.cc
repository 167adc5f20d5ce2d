#include "real/program/interrupt.h"

#include <csignal>

namespace holdfast::tools {
namespace {

volatile std::sig_atomic_t received_signal = 0;

// Installs `handler` for the next delivery of `signal` only.  After that, the signal has its
// default action again.
void handle_once(int signal, void (*handler)(int)) {
  struct sigaction action = {};
  action.sa_handler = handler;
  action.sa_flags = static_cast<int>(SA_RESETHAND);
  sigaction(signal, &action, nullptr);
}

void note(int signal) {
  received_signal = signal;
}

// Records the signal, and lets the process survive one more, because timeout(1) sends its signal to
// the process, and then again to the process group.
void note_and_allow_another(int signal) {
  note(signal);
  handle_once(signal, note);
}

}  // namespace

void note_interrupts() {
  handle_once(SIGINT, note);
  struct sigaction action = {};
  action.sa_handler = note_and_allow_another;
  sigaction(SIGTERM, &action, nullptr);
}

int interrupt_signal() {
  return received_signal;
}

}  // namespace holdfast::tools
