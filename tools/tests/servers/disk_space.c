// Needs a disk with room for one reservation of 600 KB, but not for two.  Prints what each gets.

#define _GNU_SOURCE

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

static const char* reserve(int file) {
  return fallocate(file, FALLOC_FL_KEEP_SIZE, 0, 600000) == 0 ? "fits" : "full";
}

int main(void) {
  const int first = creat("first", 0644);
  const int second = creat("second", 0644);
  printf("first %s, ", reserve(first));
  printf("second %s, ", reserve(second));
  if (unlink("first") != 0) return 1;
  printf("after the removal %s, ", reserve(second));
  if (close(first) != 0) return 1;
  printf("after the close %s\n", reserve(second));
  return 0;
}
