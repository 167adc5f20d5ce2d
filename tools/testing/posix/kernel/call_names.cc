#include "tools/testing/posix/kernel/call_names.h"

#include <initializer_list>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/fs.h>
#include <linux/futex.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include "tools/testing/runner/system_calls.h"

namespace holdfast::posix {
namespace {

std::string name_in(unsigned value, std::initializer_list<std::pair<unsigned, const char*>> names) {
  for (const auto& [known, name] : names)
    if (known == value) return name;
  return fmt::format("{:#x}", value);
}

// clang-format off
#define HOLDFAST_NAMED(constant) {constant, #constant}

std::string option_name(int level, unsigned option) {
  if (level == SOL_SOCKET)
    return name_in(option, {HOLDFAST_NAMED(SO_ZEROCOPY), HOLDFAST_NAMED(SO_RCVLOWAT),
        HOLDFAST_NAMED(SO_TIMESTAMP), HOLDFAST_NAMED(SO_TIMESTAMPING), HOLDFAST_NAMED(SO_PEERCRED),
        HOLDFAST_NAMED(SO_BINDTODEVICE), HOLDFAST_NAMED(SO_MARK), HOLDFAST_NAMED(SO_BUSY_POLL),
        HOLDFAST_NAMED(SO_INCOMING_CPU), HOLDFAST_NAMED(SO_INCOMING_NAPI_ID)});
  if (level == IPPROTO_TCP)
    return name_in(option, {HOLDFAST_NAMED(TCP_INFO), HOLDFAST_NAMED(TCP_INQ),
        HOLDFAST_NAMED(TCP_CONGESTION), HOLDFAST_NAMED(TCP_FASTOPEN), HOLDFAST_NAMED(TCP_MD5SIG),
        HOLDFAST_NAMED(TCP_FASTOPEN_CONNECT), HOLDFAST_NAMED(TCP_ULP)});
  if (level == IPPROTO_IP)
    return name_in(option, {HOLDFAST_NAMED(IP_FREEBIND), HOLDFAST_NAMED(IP_RECVERR),
        HOLDFAST_NAMED(IP_PKTINFO), HOLDFAST_NAMED(IP_MTU), HOLDFAST_NAMED(IP_TRANSPARENT)});
  return fmt::format("level {}, option {}", level, option);
}

std::string selector_of(const SystemCall& call) {
  const auto& a = call.arguments;
  switch (call.number) {
    case SYS_setsockopt:
    case SYS_getsockopt:
      return option_name(a[1], a[2]);
    case SYS_socket:
    case SYS_socketpair:
      return name_in(a[0], {HOLDFAST_NAMED(AF_INET), HOLDFAST_NAMED(AF_INET6),
                            HOLDFAST_NAMED(AF_UNIX), HOLDFAST_NAMED(AF_NETLINK)}) + ", " +
             name_in(unsigned{a[1]} & 0xf, {HOLDFAST_NAMED(SOCK_STREAM), HOLDFAST_NAMED(SOCK_DGRAM),
                                            HOLDFAST_NAMED(SOCK_RAW)});
    case SYS_ioctl:
      return name_in(a[1], {HOLDFAST_NAMED(FICLONE), HOLDFAST_NAMED(FICLONERANGE),
          HOLDFAST_NAMED(FS_IOC_GETFLAGS), HOLDFAST_NAMED(FS_IOC_SETFLAGS), HOLDFAST_NAMED(FIOASYNC),
          HOLDFAST_NAMED(FS_IOC_GETVERSION), HOLDFAST_NAMED(BLKGETSIZE64), HOLDFAST_NAMED(BLKSSZGET),
          HOLDFAST_NAMED(SIOCGIFCONF), HOLDFAST_NAMED(SIOCGIFINDEX)});
    case SYS_fcntl:
      return name_in(a[1], {HOLDFAST_NAMED(F_SETFL), HOLDFAST_NAMED(F_SETOWN),
          HOLDFAST_NAMED(F_SETLEASE), HOLDFAST_NAMED(F_NOTIFY), HOLDFAST_NAMED(F_SETPIPE_SZ),
          HOLDFAST_NAMED(F_GETPIPE_SZ), HOLDFAST_NAMED(F_ADD_SEALS)});
    case SYS_prctl:
      return name_in(a[0], {HOLDFAST_NAMED(PR_SET_THP_DISABLE), HOLDFAST_NAMED(PR_GET_THP_DISABLE),
          HOLDFAST_NAMED(PR_CAPBSET_READ), HOLDFAST_NAMED(PR_SET_SECCOMP),
          HOLDFAST_NAMED(PR_SET_MM), HOLDFAST_NAMED(PR_SET_VMA)});
    case SYS_futex:
      return name_in(unsigned{a[1]} & 0x7f, {HOLDFAST_NAMED(FUTEX_LOCK_PI),
          HOLDFAST_NAMED(FUTEX_UNLOCK_PI), HOLDFAST_NAMED(FUTEX_WAKE_OP)});
    default:
      return "";
  }
}

#undef HOLDFAST_NAMED
// clang-format on

}  // namespace

std::string name_of(const SystemCall& call) {
  if (call.number == SYS_clone && (call.arguments[0].value & CLONE_VM) == 0) return "fork";
  const std::string selector = selector_of(call);
  return std::string(tools::system_call_name(call.number)) +
         (selector.empty() ? "" : "(" + selector + ")");
}

}  // namespace holdfast::posix
