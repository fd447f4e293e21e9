/* Preloaded into a node by FlushDelay.java. Each flush first waits for the milliseconds in the file $TRESTLE_FLUSH_DELAY. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* The file's only byte. It is mapped, so that a flush without a delay needs no additional system call. */
static const volatile unsigned char *millis;

__attribute__((constructor)) static void map_setting(void) {
  const char *path = getenv("TRESTLE_FLUSH_DELAY");
  int file = path ? open(path, O_RDONLY) : -1;
  millis = mmap(NULL, 1, PROT_READ, MAP_SHARED, file, 0);
  if (millis == MAP_FAILED) abort();
  close(file);
}

static long delayed(long call, long first, long second, long third) {
  struct timespec left = {0, *millis * 1000000L};
  while (left.tv_nsec > 0 && nanosleep(&left, &left) != 0 && errno == EINTR) {}
  return syscall(call, first, second, third);
}

int fsync(int file) { return delayed(SYS_fsync, file, 0, 0); }
int fdatasync(int file) { return delayed(SYS_fdatasync, file, 0, 0); }
int msync(void *start, size_t bytes, int flags) { return delayed(SYS_msync, (long) start, bytes, flags); }
