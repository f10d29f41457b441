"""What the start, changes, commands and the admin API cost, with few and with many applications.

The cost is the CPU time of a command plus that of the server meanwhile. All contestants do the same at the same moment.
"""

import hashlib
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from http.client import HTTPException
from typing import TypeVar

from figures.rows import Row, new_row
from harness import exchange, procfs
from harness.failure import Failure
from harness.installation import Installation
from harness.operated import Operated
from harness.operations import ADD, OPERATIONS, START, Operation
from harness.peers import Ours, Peer, Scrimp
from harness.scenarios import Job
from harness.stage import Stage, isolate_network
from harness.window import Window

_Result = TypeVar("_Result")

SIZES = (10, 100, 1000)
# The request log stores a burst of 10,000 requests to each of five applications in full, and only samples more.
_BUSY_APPLICATIONS = 5
_REQUESTS_FOR_EACH_APPLICATION = 50


def _row_name(operation: Operation, size: int) -> str:
    return f"{operation.name}-{size}"


GROUPS = {
    f"Operating {size:,} applications, with {size * _REQUESTS_FOR_EACH_APPLICATION:,} logged requests": [
        _row_name(operation, size) for operation in OPERATIONS
    ]
    for size in SIZES
}


def measure(
    peers: list[Peer],
    names: list[str],
    rounds: int,
    warmup_seconds: int,
    record: Callable[[str, Row], None],
    say: Callable[[str], None],
) -> None:
    """Records each of the named rows at once.

    :param warmup_seconds: the pause after the start, in which a JVM finishes compiling
    """
    if not isolate_network():
        raise Failure("control needs root for a network namespace, because some commands would ask outside servers")
    say("control: installing the jars")
    jars = [peer for peer in peers if isinstance(peer, Scrimp)]
    with ThreadPoolExecutor() as threads:
        installations = dict(zip((jar.name for jar in jars), threads.map(_install, jars)))
    for size in SIZES:
        operations = [operation for operation in OPERATIONS if _row_name(operation, size) in names]
        if not operations:
            continue
        say(f"control: starting with {size} applications")
        with ExitStack() as stack:
            # A child ends with the thread that has started it, so the threads have to outlive the stage.
            threads = stack.enter_context(ThreadPoolExecutor(len(peers)))
            stage = Stage(stack)
            needed = [peer for peer in peers if any(_can_do(peer, operation) for operation in operations)]
            # The added ones are among the size, because Scrimp LB reads at most 1,000 application files.
            initial = max(size - rounds, _BUSY_APPLICATIONS) if ADD in operations else size
            everyone = [Operated(stage, peer, initial, installations.get(peer.name)) for peer in needed]
            session = _Session(stage, everyone, threads, size)
            start = session.start(rounds if START in operations else 1, warmup_seconds)
            for operation in operations:
                record(_row_name(operation, size), start if operation is START else session.row(operation, rounds))


def _install(jar: Scrimp) -> Installation:
    assert jar.archives
    digest = hashlib.sha256(jar.jar.read_bytes()).hexdigest()[:12]
    installation = Installation(jar.java, jar.jar, jar.archives.resolve().with_name(f"{jar.name}-{digest}"))
    if not installation.is_installed():
        installation.install()
    return installation


def _can_do(peer: Peer, operation: Operation) -> bool:
    return isinstance(peer, Ours) or peer.name in operation.peers


class _Session:
    """All contestants with one number of applications."""

    def __init__(self, stage: Stage, everyone: list[Operated], threads: ThreadPoolExecutor, size: int) -> None:
        self._stage, self._everyone, self._threads, self._size = stage, everyone, threads, size
        self._not_started: dict[str, str] = {}
        self._traffic_problems: dict[str, str] | None = None  # None until the traffic has been sent

    def start(self, rounds: int, warmup_seconds: int) -> Row:
        """Afterwards, each application has had a request, and so has its metrics and a connection."""

        def visit(proxy: Operated) -> None:
            if isinstance(proxy.peer, Ours):
                exchange.await_started(proxy.peer.name, proxy.process)
            for application in proxy.site.features:
                proxy.await_served(application)

        row = self.row(START, rounds)
        self._not_started = dict(row["problems"])
        self._together(self._everyone, visit, self._not_started)
        time.sleep(warmup_seconds)
        return row

    def row(self, operation: Operation, rounds: int) -> Row:
        able = [proxy for proxy in self._everyone if _can_do(proxy.peer, operation)]
        earlier = self._not_started | (self._send_traffic() if operation.needs_traffic else {})
        problems = {proxy.peer.name: earlier[proxy.peer.name] for proxy in able if proxy.peer.name in earlier}
        if not operation.act:
            running = [proxy for proxy in able if proxy.peer.name not in problems]
            row = new_row(operation.title, [], problems)
            row["memory"] = {proxy.peer.name: procfs.megabytes(proxy.process.pid) for proxy in running}
            return row
        windows: list[Window] = []
        for _ in range(1 if operation.once else rounds):
            if operation.prepare:
                self._together(able, operation.prepare, problems)
            costs = self._together(able, lambda proxy: _cost(operation, proxy), problems)
            windows.append({"unit": None, "us": costs, "problems": {}, "busy": 0})
        return new_row(operation.title, windows, problems)

    def _together(
        self, proxies: list[Operated], step: Callable[[Operated], _Result], problems: dict[str, str]
    ) -> dict[str, _Result]:
        """Runs a step for each proxy that has no problem yet, and adds those where it fails to `problems`."""
        steps = {one.peer.name: self._threads.submit(step, one) for one in proxies if one.peer.name not in problems}
        results = {}
        for name, future in steps.items():
            try:
                results[name] = future.result()
            except (Failure, OSError, HTTPException) as failure:
                problems[name] = str(failure)
        return results

    def _send_traffic(self) -> dict[str, str]:
        """Fills the request logs and caches of our contestants once, and returns the problems."""
        if self._traffic_problems is None:
            requests = self._size * _REQUESTS_FOR_EACH_APPLICATION // _BUSY_APPLICATIONS
            job = Job("/articles/{n}", rate=requests, bulk=True, connections=2, choices=100_000, contains="s" * 128)
            ours = [proxy for proxy in self._everyone if isinstance(proxy.peer, Ours)]
            busy = [(proxy, application) for proxy in ours for application in proxy.site.features[:_BUSY_APPLICATIONS]]
            try:
                seen = self._stage.load.generator.send(job, [proxy.target(one) for proxy, one in busy], seconds=1)
                problems = {proxy.peer.name: one.problem for (proxy, _), one in zip(busy, seen) if one.problem}
            except Failure as failure:
                problems = {proxy.peer.name: str(failure) for proxy in ours}
            self._traffic_problems = problems
            self._stage.load.disconnect()
            time.sleep(2)  # The log is written within a second.
        return self._traffic_problems


def _cost(operation: Operation, proxy: Operated) -> float:
    """Returns CPU microseconds."""
    assert operation.act
    before = proxy.cpu_seconds()
    commands = sum(operation.act(proxy).cpu_seconds for _ in range(operation.calls))
    time.sleep(operation.settle_seconds)
    if proxy.process.ended():
        raise Failure(f"{proxy.peer.name} has ended: {proxy.process.last_words()}")
    return 1e6 * (commands + proxy.cpu_seconds() - before) / operation.calls
