"""The highest request rate on one CPU, and the latency at that rate. The proxies take turns."""

from collections.abc import Callable
from contextlib import ExitStack

from harness import exchange, origin, procfs
from harness.failure import Failure
from harness.peers import Peer, Scrimp
from harness.scenarios import BY_NAME
from harness.stage import Running, Stage, isolate_network


def measure(peers: list[Peer], rounds: int, seconds: int, warmup_seconds: int, say: Callable[[str], None]) -> dict:
    """Returns the rounds of each proxy."""
    isolate_network()
    with ExitStack() as stack:
        stage, seen = Stage(stack), {peer.name: [] for peer in peers}
        everyone = [stage.start(peer, [BY_NAME["small"]]) for peer in peers]
        for running in everyone:
            say(f"rate: warming up {running.peer.name}")
            exchange.check(running.peer.name, running.site.http_port, "/small", origin.SMALL, False)
            _saturate(stage, running, warmup_seconds if isinstance(running.peer, Scrimp) else 1)
        for number in range(rounds):
            say(f"rate: round {number + 1}")
            for running in everyone:
                seen[running.peer.name].append(_saturate(stage, running, seconds))
    return seen


def _saturate(stage: Stage, running: Running, seconds: int) -> dict[str, float]:
    session = procfs.session(running.process.pid)
    before = procfs.cpu_seconds(session)
    load = stage.load.saturate(running.site.http_port, "", seconds)
    if load.errors or not load.requests:
        raise Failure(
            f"{running.peer.name} answered {load.requests} requests at its highest rate, with {load.errors} errors"
        )
    busy = (procfs.cpu_seconds(session) - before) / load.seconds
    return {"rate": load.requests / load.seconds, "p99_ms": load.p99 / 1000, "busy": busy}
