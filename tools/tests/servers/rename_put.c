// usage: rename_put THEN NAME
//
// Puts a synced file into place by a rename, and then makes the sync that THEN names.

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int main(int count, char** words) {
  if (count != 3) return 2;
  const int log = open("log", O_RDWR | O_CREAT, 0644);
  if (pwrite(log, "0", 1, 0) != 1 || fsync(log) != 0) return 1;
  const int file = open("new", O_WRONLY | O_CREAT | O_TRUNC, 0644);
  if (write(file, "x", 1) != 1 || fsync(file) != 0 || rename("new", words[2]) != 0) return 1;
  if (strcmp(words[1], "fsync") == 0) return fsync(file) != 0;
  if (strcmp(words[1], "fdatasync") == 0) return fdatasync(file) != 0;
  if (strcmp(words[1], "overwrite") == 0) return pwrite(log, "1", 1, 0) != 1 || fdatasync(log) != 0;
  if (strcmp(words[1], "append") == 0)
    return pwrite(log, "1", 1, lseek(log, 0, SEEK_END)) != 1 || fdatasync(log) != 0;
  return 0;
}
