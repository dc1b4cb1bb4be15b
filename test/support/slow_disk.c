// LD_PRELOAD shim: a disk that writes BURROW_DISK_BYTES_PER_SECOND. All threads share the rate. It applies to write()
// on regular files other than standard output and error, which is how the store appends to its WAL and its tables.
// pwrite() is exempt: the store uses it for the zeros ahead of the WAL, whose amount depends on the load.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static const int64_t second = 1000000000;
// The disk may make up for this much idle time, so that a thread that wakes late does not lower the rate.
static const int64_t credit = 20000000;
static _Atomic int64_t busy_until;

static void wait_for_disk(int fd, size_t size) {
  const char* text = getenv("BURROW_DISK_BYTES_PER_SECOND");
  int64_t rate = text ? atoll(text) : 0;
  struct stat file;
  if (rate <= 0 || fd <= STDERR_FILENO || fstat(fd, &file) != 0 || !S_ISREG(file.st_mode)) return;
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  int64_t earliest = now.tv_sec * second + now.tv_nsec - credit;
  int64_t previous = atomic_load(&busy_until);
  int64_t done;
  do {
    done = (previous > earliest ? previous : earliest) + (int64_t)size * second / rate;
  } while (!atomic_compare_exchange_weak(&busy_until, &previous, done));
  struct timespec until = {done / second, done % second};
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL) == EINTR) {
  }
}

ssize_t write(int fd, const void* data, size_t size) {
  wait_for_disk(fd, size);
  return ((ssize_t(*)(int, const void*, size_t))dlsym(RTLD_NEXT, "write"))(fd, data, size);
}
