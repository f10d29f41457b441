"""System calls a request of the thread that forwards, as strace counts them under a bounded load. Its times are of no
use, since it slows down all."""

import re
import signal
import subprocess
import time
from contextlib import ExitStack
from pathlib import Path

from harness import procfs, tools
from harness.failure import Failure
from harness.peers import Peer
from harness.scenarios import Scenario
from harness.stage import Running, Stage, isolate_network, takes_part

_SECONDS = 5
# What is rarer than once in so many requests belongs to the connections, not to the requests.
_RARE = 100
_ATTACH_SECONDS = 10


def count(peers: list[Peer], scenarios: list[Scenario], say) -> None:
    strace = tools.path_of("strace")
    isolate_network()
    with ExitStack() as stack:
        stage = Stage(stack)
        everyone = [stage.start(peer, scenarios) for peer in peers]
        for scenario in scenarios:
            for running in (running for running in everyone if takes_part(running.peer, scenario)):
                requests, calls = scenario.load.count(_SECONDS), _trace(strace, stage, running, scenario)
                each = sum(calls.values()) / requests
                say(f"\n{running.peer.name}, {scenario.title}: {each:.2f} a request of {requests:,}")
                for name, times in sorted(calls.items(), key=lambda call: -call[1]):
                    if times * _RARE > requests:
                        say(f"  {name:16}{times / requests:8.2f}")


def _trace(strace: str, stage: Stage, running: Running, scenario: Scenario) -> dict[str, int]:
    stage.prepare(running, scenario)
    # This load warms the proxy up, and shows which thread forwards.
    before = procfs.working(running.process.pid)
    stage.load.send_or_fail(scenario, [running.target(scenario)], _SECONDS)
    after = procfs.working(running.process.pid)
    busiest = max(after, key=lambda thread: after[thread] - before.get(thread, 0))
    directory: Path = running.site.directory
    counts, messages = directory / "strace-counts", directory / "strace-messages"
    with open(messages, "wb") as output:
        # One thread only: every proxy here forwards in one, and strace would slow down a JVM's compiler for nothing.
        command = [strace, "-c", "-o", str(counts), "-p", str(busiest)]
        tracer = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    try:
        _await_attached(tracer, messages)
        if stage.load.send(scenario, [running.target(scenario)], _SECONDS)[0].problem:
            raise Failure(f"requests to {running.peer.name} failed under strace")
    finally:
        if tracer.poll() is None:
            tracer.send_signal(signal.SIGINT)
        tracer.wait(_ATTACH_SECONDS)
    return _parse(counts.read_text())


def _await_attached(tracer: subprocess.Popen, messages: Path) -> None:
    deadline = time.monotonic() + _ATTACH_SECONDS
    while time.monotonic() < deadline:
        said = messages.read_text("utf-8", "replace")
        if tracer.poll() is not None:
            raise Failure(f"strace may not attach (run as root, or set kernel.yama.ptrace_scope=0): {said.strip()}")
        if "attached" in said:
            return
        time.sleep(0.05)
    raise Failure(f"strace did not attach within {_ATTACH_SECONDS} s")


def _parse(table: str) -> dict[str, int]:
    """Lines of: % time, seconds, usecs/call, calls, perhaps errors, name."""
    calls = {}
    for line in table.splitlines():
        match = re.match(r"\s*[\d.]+\s+[\d.]+\s+\d+\s+(\d+)\s+(?:\d+\s+)?(\w+)$", line)
        if match and match[2] != "total":
            calls[match[2]] = int(match[1])
    return calls
