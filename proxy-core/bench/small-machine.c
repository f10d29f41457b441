/*
 * Loaded with LD_PRELOAD, this makes a JVM see a machine with less memory, so that `jvm-options` of any jar prints what
 * it would print there. A control group would look like a container, which gets other options.
 *
 * Compile with BYTES, the size of the machine, and MEMINFO, the path of a replacement for /proc/meminfo.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <string.h>
#include <unistd.h>

long sysconf(int name) {
    long (*real)(int) = dlsym(RTLD_NEXT, "sysconf");
    return name == _SC_PHYS_PAGES ? BYTES / real(_SC_PAGESIZE) : real(name);
}

int open64(const char *path, int flags, int mode) {
    int (*real)(const char *, int, ...) = dlsym(RTLD_NEXT, "open64");
    return real(strcmp(path, "/proc/meminfo") == 0 ? MEMINFO : path, flags, mode);
}
