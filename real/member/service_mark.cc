#include "real/member/service_mark.h"

#include <fcntl.h>
#include <unistd.h>

#include "real/wire/descriptor.h"

namespace holdfast::real {

void mark_as_service(const std::string& directory) {
  open_descriptor(directory + "/" + kServiceMark, O_RDONLY | O_CREAT).close();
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
