"""Memory on a machine of 512 MB: of idle processes, and of a load balancer in a container of its `limits.memory`."""

import json
import os
import resource
import socket
import ssl
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from pathlib import Path

import certificate
import exchange
import machine
import origin
import peers
from failure import Failure, Missing
from load import Load
from process import Process
from procfs import first_line
from report import markdown
from scenarios import BY_NAME, HOST

_MB = 1 << 20
_APPLICATIONS = 10
_IDLE_CONNECTIONS = 4000
_SLOW_DOWNLOADS = 1000


class Machine:
    """A control group with a limit for memory, which a JVM takes for the size of its machine. Swap is off."""

    def __init__(self, stack: ExitStack, directory: Path, megabytes: int) -> None:
        self._stack, self.directory = stack, directory
        directory.mkdir()
        first_version = Path("/sys/fs/cgroup/memory")
        if first_version.is_dir():
            own = next(line for line in Path("/proc/self/cgroup").read_text().split() if ":memory:" in line)
            parent = first_version / own.split(":", 2)[2].lstrip("/")
            limits = {"memory.limit_in_bytes": megabytes * _MB, "memory.swappiness": 0}
        else:
            parent, limits = first_version.parent, {"memory.max": megabytes * _MB, "memory.swap.max": 0}
        try:
            self._group = Path(tempfile.mkdtemp(prefix="scrimp-bench-", dir=parent))
            stack.callback(self._group.rmdir)
            for name, value in limits.items():
                (self._group / name).write_text(str(value))
        except OSError as problem:
            raise Missing(f"no control group for memory can be made ({problem}); run this as root") from problem

    def start(self, java: str, jar: Path, role: str, configuration: dict, archives: Path | None, cpu: int) -> Process:
        """With the packaged options if there is a directory for archives, else by plain `java -jar`."""
        file = self.directory / f"{role}.json"
        file.write_text(json.dumps({"bind-address": "127.0.0.1", "admin-address": "127.0.0.1:0", **configuration}))
        options = peers.packaged_options(java, jar, role, file, archives) if archives else []
        for cached in (jar, *(archives.glob("*.jsa") if archives else ())):
            _evict(cached)
        command = ["sh", "-c", f'echo $$ >{self._group}/cgroup.procs && exec "$@"', "-"]
        command += [java, *options, "-jar", str(jar), role, "-c", str(file)]
        environment = peers.environment({"STATE_DIRECTORY": str(self.directory / role)})
        process = Process(command, cpu, self.directory / f"{role}.log", environment)
        self._stack.callback(process.stop)
        return process


def _evict(file: Path) -> None:
    """A page of a file counts for the control group that has read it first."""
    with open(file, "rb") as opened:
        os.fsync(opened)
        os.posix_fadvise(opened.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def _size(process: Process) -> tuple[float, float]:
    """PSS in MB, and the part of it that is no copy of a file, which the kernel cannot take back."""
    if process.ended():
        raise Failure(f"a process ended: {process.last_words()}")
    rollup = f"/proc/{process.pid}/smaps_rollup"
    pss, anonymous = (int(first_line(rollup, name).split()[1]) / 1024 for name in ("Pss:", "Anonymous:"))
    return pss, anonymous


@contextmanager
def _peak(process: Process, seen: list[tuple[float, float]]) -> Iterator[None]:
    done = threading.Event()

    def watch() -> None:
        with suppress(Failure, IndexError):
            while not done.wait(0.2):
                seen.append(_size(process))

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield
    finally:
        done.set()
        watcher.join()


def _hold(stack: ExitStack, port: int, path: str, count: int) -> None:
    """Clients by TLS that send one request and never read. The load balancer may close those that it has no room for."""
    context = ssl._create_unverified_context()
    for i in range(count):
        with suppress(OSError):
            plain = stack.enter_context(socket.socket())
            plain.settimeout(10)
            plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            plain.bind((f"127.0.0.{2 + i % 200}", 0))
            plain.connect(("127.0.0.1", port))
            client = stack.enter_context(context.wrap_socket(plain, server_hostname=HOST))
            client.sendall(f"GET {path} HTTP/1.1\r\nHost: {HOST}\r\n\r\n".encode())


class _Measurement:
    def __init__(self, stack: ExitStack, java: str, settle_seconds: int) -> None:
        self._java, self._settle_seconds = java, settle_seconds
        self._directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="scrimp-memory-")))
        self._cpus, self._ports = machine.choose_cpus(None, None), machine.Ports()
        self._endpoints = (self._ports.free(), self._ports.free())
        (self._directory / "origin").mkdir()
        stack.callback(origin.start(self._directory / "origin", self._endpoints, self._cpus.load).stop)
        self._certificate = certificate.make(self._directory)

    def _applications(self, port: int) -> list[dict]:
        domains = [HOST, *(f"site{i}.example.com" for i in range(1, _APPLICATIONS))]
        return [{"name": f"site{i}", "domains": [one], "listen-port": port} for i, one in enumerate(domains)]

    def pair(self, name: str, jar: Path, packaged: bool) -> list[tuple[float, float]]:
        """An idle load balancer and an idle backend on one machine, without TLS."""
        archives = self._directory / name if packaged else None
        cluster, port = self._ports.free(), self._ports.free()
        settings = {"limits": {"memory": "128m"}, "allowed-listen-ports": [port]}
        balancer = {"port": cluster, "provider": "dummy", "resolver": "dummy", "load-balancer-config": settings}
        applications = [{**one, "port": self._endpoints[0]} for one in self._applications(port)]
        backend = {"port": 0, "provider": "manual", "provider-config": {"addresses": [f"127.0.0.1:{cluster}"]}}
        backend |= {"resolver": "dummy", "backend-config": {"applications": applications}}
        with ExitStack() as stack:
            host = Machine(stack, self._directory / f"{name}-pair-{packaged}", 512)
            roles = (("lb", balancer), ("backend", backend))
            both = [host.start(self._java, jar, role, given, archives, self._cpus.proxy) for role, given in roles]
            exchange.await_answer(name, both[1], port)
            time.sleep(self._settle_seconds)
            return [_size(process) for process in both]

    def alone(self, name: str, jar: Path, megabytes: int) -> list[tuple[float, float]]:
        """One process with HTTPS: idle, its peak as a site, and its peak with a full budget."""
        port, plain = self._ports.free(), self._ports.free()
        local = [{**one, "addresses": [f"127.0.0.1:{self._endpoints[0]}"]} for one in self._applications(port)]
        settings = {
            "limits": {"memory": "128m"},
            "certificates": [{"chain": str(self._certificate.chain), "key": str(self._certificate.key)}],
            "plain-ports": [plain],
            "https-redirect-port": "off",
            "static-backends": [*local, {**local[0], "name": "plain", "listen-port": plain}],
        }
        with ExitStack() as stack:
            host = Machine(stack, self._directory / f"{name}-alone-{megabytes}", megabytes)
            given = {"port": 0, "load-balancer-config": settings}
            process = host.start(self._java, jar, "lb", given, self._directory / name, self._cpus.proxy)
            exchange.await_answer(name, process, plain)
            exchange.get(port, "/small", encrypted=True)
            time.sleep(self._settle_seconds)
            idle, site, full = _size(process), [], []
            load = Load(self._cpus.load, host.directory)
            with _peak(process, site):
                load.saturate(BY_NAME["site"], port, 8)
            with _peak(process, full), ExitStack() as clients:
                _hold(clients, port, "/small", _IDLE_CONNECTIONS)
                _hold(clients, port, "/1m", _SLOW_DOWNLOADS)
                load.saturate(replace(BY_NAME["h2"], connections=64, streams=100), port, 3)
            exchange.await_answer(name, process, plain)
            return [idle, *(tuple(map(max, zip(*seen, strict=True))) for seen in (site, full))]


def table(java: str, jars: dict[str, Path], say: Callable[[str], None], settle_seconds: int = 12) -> str:
    """One run of each row. Other JVMs on this machine would share pages, and so lower the figures."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 65_536), hard))
    rows = [
        ["Idle load balancer beside a backend, plain `java -jar`", "90"],
        ["That backend", "60"],
        ["Idle load balancer beside a backend, packaged", "70"],
        ["That backend", "50"],
        [f"One process with {_APPLICATIONS} applications and HTTPS, idle", "90"],
        ["Its peak as a site (`site`)", "128"],
        [f"Its peak with {_IDLE_CONNECTIONS:,} idle clients, {_SLOW_DOWNLOADS:,} stalled downloads and an HTTP/2 flood", "128"],
        ["The same in a container of 128 MB, which must not end it (shared libraries count elsewhere)", ""],
    ]
    with ExitStack() as stack:
        measurement = _Measurement(stack, java, settle_seconds)
        for name, jar in jars.items():
            say(f"memory of {name} …")
            sizes = [*measurement.pair(name, jar, False), *measurement.pair(name, jar, True)]
            sizes += [*measurement.alone(name, jar, 512), measurement.alone(name, jar, 128)[-1]]
            for row, (pss, anonymous) in zip(rows, sizes, strict=True):
                row.append(f"{pss:.0f} ({anonymous:.0f})")
    return markdown(["MB of PSS (of it not backed by files), `limits.memory` 128m", "goal", *jars], rows)
