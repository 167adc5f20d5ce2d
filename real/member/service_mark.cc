#include "real/member/service_mark.h"

#include <fcntl.h>
#include <unistd.h>

namespace holdfast::real {

void mark_as_service(const std::string& directory) {
  const int fd =
      ::open((directory + "/" + kServiceMark).c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
  if (fd >= 0) ::close(fd);
}

StoreResult<void> check_no_service(const std::string& directory) {
  const std::string mark = directory + "/" + kServiceMark;
  if (::access(mark.c_str(), F_OK) != 0) return {};
  return tl::unexpected(StoreError{
      StoreError::Kind::kForeign,
      directory +
          ": is marked as the log of a service; start the service's own program, because this one "
          "would let clients delete the service's state. If it is a plain log, remove " +
          mark});
}

}  // namespace holdfast::real
