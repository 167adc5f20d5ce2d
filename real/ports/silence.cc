#include "real/ports/silence.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "protocol/env/check.h"

namespace holdfast::real {

void enable_keepalive(int socket) {
  const auto set = [socket](int level, int name, int value) {
    maybe(::setsockopt(socket, level, name, &value, sizeof(value)) == 0);
  };
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, kSilenceSeconds / 2);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 1);
  set(IPPROTO_TCP, TCP_KEEPCNT, kSilenceSeconds / 2);
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, kSilenceSeconds * 1000);
}

}  // namespace holdfast::real
