// The program of the stored services.  The setting release=VERSION chooses the class.

#include <holdfast/service.h>

#include "tools/tests/stored/desk.h"
#include "tools/tests/stored/seats.h"

int main(int argc, char** argv) {
  if (holdfast::service_settings(argc, argv)["release"] == "0.3.0")
    return holdfast::serve<Seats>(argc, argv, {}, false);
  return holdfast::serve<Desk<2>>(argc, argv, {}, false);
}
