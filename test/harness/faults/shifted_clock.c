/* Preloaded into a server: its wall clock is ahead by CONCLAVE_CLOCK_SHIFT_S seconds. */
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec* now) {
    const int failed = (int)syscall(SYS_clock_gettime, clock, now);
    const char* const shift = getenv("CONCLAVE_CLOCK_SHIFT_S");
    if (failed == 0 && clock == CLOCK_REALTIME && shift != NULL) {
        now->tv_sec += atol(shift);
    }
    return failed;
}
