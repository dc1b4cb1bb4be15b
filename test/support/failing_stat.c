/* LD_PRELOAD shim for the test of backup retention: while the file BURROW_FAILING_STAT exists, stat() fails with ESTALE
 * for the path that this file contains, as it can on NFS. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int should_fail(const char* path) {
  const char* const control = getenv("BURROW_FAILING_STAT");
  const int file = control == NULL ? -1 : open(control, O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  char wanted[4096] = {0};
  const ssize_t size = read(file, wanted, sizeof wanted - 1);
  close(file);
  return size > 0 && strcmp(path, wanted) == 0;
}

int stat(const char* path, struct stat* result) {
  if (!should_fail(path)) return fstatat(AT_FDCWD, path, result, 0);
  errno = ESTALE;
  return -1;
}

/* A libstdc++ that was built for glibc before 2.33, as conda-forge's is, calls this instead. */
int __xstat(int version, const char* path, struct stat* result) {
  (void)version;
  return stat(path, result);
}
