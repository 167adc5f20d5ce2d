// The program of a service, as release 0.3.0 let people write it.  NEVER EDITED.

#include <holdfast/service.h>

#include "seats.h"

int main(int argc, char** argv) {
  const holdfast::ServiceOptions options{.snapshot_after_bytes = 4096,
                                         .tick_interval = holdfast::Duration::milliseconds(50)};
  return holdfast::serve<Seats>(argc, argv, options, false);
}
