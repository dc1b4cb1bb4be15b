/* LD_PRELOAD shim: statvfs() reports every file system as empty, so a write fails before the node sees a full disk. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

int statvfs(const char* path, struct statvfs* result) {
  const int file = open(path, O_PATH | O_CLOEXEC);
  if (file < 0) return -1;
  const int status = fstatvfs(file, result);
  close(file);
  if (status == 0) result->f_bavail = result->f_blocks;
  return status;
}
