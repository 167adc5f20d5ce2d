#include "real/config/host_name.h"

#include <cstdlib>
#include <string_view>

#include <sys/utsname.h>

#include "protocol/env/check.h"

namespace holdfast::real {
namespace {

std::string own_host_name() {
  const char* const given = std::getenv("HOSTNAME");
  if (given != nullptr && *given != '\0') return given;
  utsname machine{};
  const int result = ::uname(&machine);
  HOLDFAST_CHECK(result == 0, result);
  return machine.nodename;
}

}  // namespace

std::string with_host_name(std::string text) {
  constexpr std::string_view kVariable = "${HOSTNAME}";
  for (std::size_t at = text.find(kVariable); at != std::string::npos;) {
    const std::string name = own_host_name();
    text.replace(at, kVariable.size(), name);
    at = text.find(kVariable, at + name.size());
  }
  return text;
}

}  // namespace holdfast::real
