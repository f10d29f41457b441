"""Memory control groups of either version."""

import os
import tempfile
from contextlib import ExitStack
from pathlib import Path

from harness.procfs import first_line


def create(stack: ExitStack, megabytes: int) -> Path | None:
    """Creates a control group with a memory limit and without swap. Returns None if that is not permitted."""
    first_version = Path("/sys/fs/cgroup/memory")
    if first_version.is_dir():
        own = next(line for line in Path("/proc/self/cgroup").read_text().split() if ":memory:" in line)
        parent = first_version / own.split(":", 2)[2].lstrip("/")
        limits = {"memory.limit_in_bytes": megabytes << 20, "memory.swappiness": 0}
    else:
        parent, limits = first_version.parent, {"memory.max": megabytes << 20, "memory.swap.max": 0}
    try:
        group = Path(tempfile.mkdtemp(prefix="scrimp-bench-", dir=parent))
        stack.callback(group.rmdir)
        for name, value in limits.items():
            (group / name).write_text(str(value))
        return group
    except OSError:
        return None


def confine(group: Path | None, command: list[str]) -> list[str]:
    """Returns a command that runs in the group, if there is one."""
    return ["sh", "-c", f'echo $$ >{group}/cgroup.procs && exec "$@"', "-", *command] if group else command


def kills(group: Path) -> int:
    """Returns the number of processes that the kernel has killed for lack of memory."""
    line = first_line(f"{group}/memory.oom_control", "oom_kill ") or first_line(f"{group}/memory.events", "oom_kill ")
    return int(line.split()[1])


def evict(file: Path) -> None:
    """A page of a file counts for the control group that has read it first."""
    with open(file, "rb") as opened:
        os.fsync(opened)
        os.posix_fadvise(opened.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
