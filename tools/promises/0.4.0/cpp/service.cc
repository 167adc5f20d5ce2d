// The program of a service with settings, as release 0.4.0 let people write it.  NEVER EDITED.
//
// The setting release=1 chooses the first release of the class, and differs=true plants a bug.

#include <holdfast/service.h>

#include "desk.h"

int main(int argc, char** argv) {
  auto settings = holdfast::service_settings(argc, argv);
  const bool differs = settings["differs"] == "true";
  if (settings["release"] == "1") return holdfast::serve<Desk<1>>(argc, argv, {}, differs);
  return holdfast::serve<Desk<2>>(argc, argv, {}, differs);
}
