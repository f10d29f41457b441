"""Runs the same ordinary workloads through nginx, HAProxy and Scrimp LB with default settings, and prints one table.
Exits with 1 if Scrimp LB has more faults than one of the others in any row, and with 3 if a program is missing."""

import argparse
import functools
import http.client
import importlib.util
import math
import multiprocessing
import signal
import socket
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from compatibility import deployments
from compatibility.deployments import Deployment
from compatibility.workloads import WORKLOADS, Result, Workload
from harness import certificate, peers, tools
from harness.exchange import START_SECONDS, await_answer
from harness.failure import Failure, Missing
from harness.machine import Ports
from harness.paths import JAR
from harness.process import Process, enter_own_network

_HERE = Path(__file__).resolve().parent
_CELLS_AT_ONCE = 6  # Most of them wait most of the time.

Proxy = Callable[[Deployment], list[str]]


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="compat", description=__doc__)
    parser.add_argument("jar", nargs="?", type=Path, default=JAR, help="default: the one in app/target")
    parser.add_argument("--java", help="default: that of JAVA_HOME, else the one in the path")
    parser.add_argument("--only", action="append", choices=[row.name for row in WORKLOADS], help="may be repeated")
    options = parser.parse_args(arguments)
    # Like Ctrl-C, this stops the servers and removes the files.
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    try:
        _require(options.jar)
        ours = functools.partial(deployments.scrimp, tools.java(options.java), options.jar.resolve())
        proxies = {"nginx": deployments.nginx, "HAProxy": deployments.haproxy, "Scrimp LB": ours}
        return _compare([row for row in WORKLOADS if not options.only or row.name in options.only], proxies)
    except Failure as failure:
        print(f"compat: {failure}", file=sys.stderr)
        return failure.exit_code
    except KeyboardInterrupt:
        return 128 + signal.SIGINT


def _require(jar: Path) -> None:
    if not jar.is_file():
        raise Missing(f"{jar} is missing: mvn -q -DskipTests package")
    for tool in ("nginx", "haproxy", "gunicorn", "git"):
        tools.path_of(tool)
    if not importlib.util.find_spec("grpc"):
        raise Missing(f"{sys.executable} has no gRPC: apt-get install --no-install-recommends python3-grpcio")


def _compare(workloads: list[Workload], proxies: dict[str, Proxy]) -> int:
    """Each cell has its own client process, proxy and endpoints."""
    ports = Ports()
    with (
        tempfile.TemporaryDirectory(prefix="scrimp-compat-") as directory,
        multiprocessing.Pool(_CELLS_AT_ONCE, signal.signal, (signal.SIGINT, signal.SIG_IGN), 1) as pool,
    ):
        shown = certificate.make(Path(directory))

        def begin(workload: Workload, proxy: Proxy):
            endpoints = tuple(ports.free() for _ in range(workload.application.endpoints))
            own = Path(tempfile.mkdtemp(dir=directory))
            site = Deployment(workload.application, own, shown, ports.free(), endpoints)
            return pool.apply_async(_cell, (workload, proxy, site))

        begun = [[begin(workload, proxy) for proxy in proxies.values()] for workload in workloads]
        rows = [[cell.get() for cell in row] for row in begun]
        # Leaving the block would send SIGTERM to workers that hold the pool's locks.
        pool.close()
        pool.join()
    table = [["Workload", *proxies, "Scrimp LB is"]]
    table += [[workload.title, *(cell.text for cell in row), _verdict(row)] for workload, row in zip(workloads, rows)]
    widths = [max(map(len, column)) for column in zip(*table)]
    for line in (table[0], ["-" * width for width in widths], *table[1:]):
        print("| " + " | ".join(map(str.ljust, line, widths)) + " |")
    return int(any(_verdict(row) == "WORSE" for row in rows))


def _verdict(row: list[Result]) -> str:
    *others, ours = (cell.faults for cell in row)
    if math.isnan(ours):
        return "not tried"
    if ours > min(others) or math.isinf(ours):
        return "WORSE"
    return "better" if ours < min(others) else "as good"


def _cell(workload: Workload, proxy: Proxy, site: Deployment) -> Result:
    if workload.send_buffer_bytes:
        if not enter_own_network():
            return Result(math.nan, "needs root")
        Path("/proc/sys/net/ipv4/tcp_wmem").write_text(f"4096 16384 {workload.send_buffer_bytes}")
    with ExitStack() as running:

        def start(command: list[str], port: int, **variables: str) -> Process:
            environment = peers.environment(variables | {"PYTHONDONTWRITEBYTECODE": "1"})
            server = Process(command, None, site.directory / f"{port}.log", environment)
            running.callback(server.stop)
            _await_port(Path(command[0]).name, server, port)
            return server

        for number, port in enumerate(site.endpoint_ports):
            if site.application.grpc:
                start([sys.executable, str(_HERE / "applications.py"), str(port)], port)
            else:
                command = [tools.path_of("gunicorn"), "--chdir", str(_HERE), "--bind", f"127.0.0.1:{port}"]
                # With the default of 2 s, it closes connections just as the next request comes.
                command += ["--keep-alive", "75", "--threads", str(site.application.threads), "applications:web"]
                await_answer("gunicorn", start(command, port, ENDPOINT=str(number), SHARED=str(site.directory)), port)
        start(proxy(site), site.port)
        try:
            return workload.run(site)
        except (OSError, http.client.HTTPException) as failure:
            return Result(math.inf, type(failure).__name__)


def _await_port(name: str, server: Process, port: int) -> None:
    """Sends no request, because the first ones belong to the workload."""
    deadline = time.monotonic() + START_SECONDS
    while not server.ended() and time.monotonic() < deadline:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return
        time.sleep(0.05)
    raise Failure(f"{name} did not start: {server.last_words()}")
