"""The machine: which CPU does what, which ports are free, and what it is."""

import os
import random
import socket
from dataclasses import dataclass

from harness.failure import Failure
from harness.procfs import first_line


@dataclass(frozen=True)
class Cpus:
    """The proxies run on one CPU; the load and the origin share another."""

    proxy: int
    load: int


def choose_cpus() -> Cpus:
    """Returns the first two CPUs that this process may use, or the same one twice if there is no other."""
    usable = sorted(os.sched_getaffinity(0))[:2]
    return Cpus(proxy=usable[-1], load=usable[0])


class Ports:
    """Ports that are free on all addresses, below those that the kernel gives to outgoing connections."""

    def __init__(self) -> None:
        low = int(first_line("/proc/sys/net/ipv4/ip_local_port_range").split()[0])
        # Where nothing is below, any port has to do: a clash fails the start and is seen.
        self._range = (10_000, low - 1) if low > 11_000 else (10_000, 60_000)
        self._given: set[int] = set()

    def free(self) -> int:
        for _ in range(1000):
            port = random.randint(*self._range)
            with socket.socket() as probe:
                try:
                    probe.bind(("0.0.0.0", port))
                except OSError:
                    continue
            if port not in self._given:
                self._given.add(port)
                return port
        raise Failure("no free port found")


def facts() -> dict[str, str]:
    """What a reader has to know of the machine."""
    model = first_line("/proc/cpuinfo", "model name").partition(":")[2].strip()
    return {
        "cpu": f"{os.cpu_count()} × {model or os.uname().machine}",
        "kernel": f"{os.uname().sysname} {os.uname().release}",
        "congestion control": first_line("/proc/sys/net/ipv4/tcp_congestion_control"),
    }
