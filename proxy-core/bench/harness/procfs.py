"""CPU time and memory, as the kernel counts them. Everything here reads /proc."""

import os
import re
import time
from contextlib import suppress

_TICKS = os.sysconf("SC_CLK_TCK")


def _fields(path: str) -> tuple[str, list[int]]:
    """Of a stat file the name and what follows it: [0] is field 3 of proc(5), the state, here 0 for it is a letter."""
    with open(path, encoding="latin-1") as file:
        stat = file.read()
    # The name stands in brackets and may hold blanks and brackets itself.
    words = stat[stat.rindex(")") + 2 :].split()
    return stat[stat.index("(") + 1 : stat.rindex(")")], [0, *(int(word) for word in words[1:])]


def session(leader: int) -> list[int]:
    """Returns the processes of a session."""
    pids = []
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with suppress(OSError):  # it ended meanwhile
            if os.getsid(pid) == leader:
                pids.append(pid)
    return pids


def cpu_seconds(pids: list[int]) -> float:
    """Returns the CPU time of processes, including compilers and threads that have ended."""
    # This is the clock that clock_getcpuclockid(3) returns.
    return sum(_cpu_seconds(pid) for pid in pids)


def _cpu_seconds(pid: int) -> float:
    try:
        return time.clock_gettime(~pid << 3 | 2)
    except OSError:
        # nginx's cache loader ends after a minute, during the warm-up.
        return 0


def megabytes(leader: int) -> tuple[float, float]:
    """Returns the resident memory of a session's largest process, and the part of it that is not backed by files.

    A sum would count the pages twice that nginx's worker shares with its master.
    """

    def size(pid: int, field: str) -> float:
        line = first_line(f"/proc/{pid}/status", field)
        return int(line.split()[1]) / 1024 if line else 0

    return max(((size(pid, "VmRSS:"), size(pid, "RssAnon:")) for pid in session(leader)), default=(0, 0))


def _threads(pid: int) -> list[str]:
    try:
        return os.listdir(f"/proc/{pid}/task")
    except OSError:
        return []  # it ended meanwhile


def lifetime_seconds(leader: int) -> float:
    """Returns the CPU time of a session, with that of the leader's children that have ended, such as old workers."""
    return cpu_seconds(session(leader)) + sum(_fields(f"/proc/{leader}/stat")[1][13:15]) / _TICKS


def _thread_seconds(pids: list[int], compilers: bool) -> dict[int, float]:
    """Returns the CPU seconds of each thread that is a JIT compiler, or of each other thread."""
    seconds = {}
    for pid in pids:
        for thread in _threads(pid):
            try:
                name, fields = _fields(f"/proc/{pid}/task/{thread}/stat")
            except OSError:
                continue  # it ended meanwhile
            if bool(re.match(r"C[12] Compiler", name)) == compilers:
                # A tick is 10 ms, and on a busy machine a run may get only a few. Not every kernel counts finer.
                nanoseconds = int(first_line(f"/proc/{pid}/task/{thread}/schedstat").partition(" ")[0] or 0)
                seconds[int(thread)] = nanoseconds / 1e9 or sum(fields[11:13]) / _TICKS
    return seconds


def compiling(pids: list[int]) -> dict[int, float]:
    """CPU seconds of each JIT compiler of some processes."""
    return _thread_seconds(pids, compilers=True)


def working(leader: int) -> dict[int, float]:
    """CPU seconds of each thread of a session that is no JIT compiler.

    The whole less the compilers would not do: they run on between the two readings, and may use far more than the rest.
    """
    return _thread_seconds(session(leader), compilers=False)


def worked(before: dict[int, float], after: dict[int, float]) -> float:
    """CPU seconds between two results of `working` or `compiling`. A thread that has ended counts nothing."""
    return sum(seconds - before.get(thread, 0.0) for thread, seconds in after.items())


def first_line(path: str, start: str = "") -> str:
    """The first line with this start; empty when there is none."""
    try:
        with open(path, encoding="latin-1") as file:
            return next((line.strip() for line in file if line.startswith(start)), "")
    except OSError:
        return ""
