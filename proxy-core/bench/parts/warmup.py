"""What the first visitors of a site see: the latency of a proxy that has just started, and has one CPU to itself."""

import math
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from figures.report import markdown, spread, title
from harness import exchange
from harness.peers import Ours, Peer, Scrimp
from harness.scenarios import BY_NAME
from harness.stage import Stage

_VISITORS_A_SECOND = 5
_REQUESTS_A_VISITOR = 20
_RATE = _VISITORS_A_SECOND * _REQUESTS_A_VISITOR


def table(peers: list[Peer], starts: int, seconds: int, ready: bool, say: Callable[[str], None]) -> str:
    """Starts each jar several times, and the other proxies, which compile nothing, once.

    :param ready: whether the load waits for /readyz instead of beginning at the first answer
    """
    seen: dict[str, list[list[float]]] = {peer.name: [] for peer in peers}
    with ExitStack() as stack:
        stage = Stage(stack)
        for start in range(starts):
            for peer in peers:
                if isinstance(peer, Scrimp) or start == 0:
                    say(f"warmup: {peer.name}, start {start + 1}")
                    seen[peer.name].append(_latencies(stage, peer, seconds, ready))
    periods = {"First second": slice(_RATE), f"First {seconds} seconds": slice(None)}
    if seconds > 1:
        periods["The same without the first second"] = slice(_RATE, None)
    rows = [
        [name, *(spread([p99(latencies[period]) for latencies in runs], 0) for runs in seen.values())]
        for name, period in periods.items()
    ]
    beginning = "readiness" if ready else "the first answer"
    return markdown([f"p99 in ms from {beginning}, at {_RATE} requests a second", *map(title, seen)], rows)


def p99(values: list[float]) -> float:
    return sorted(values)[math.ceil(0.99 * len(values)) - 1]


def _latencies(stage: Stage, peer: Peer, seconds: int, ready: bool) -> list[float]:
    """Returns milliseconds in the order of the visitors, who arrive on time however long the earlier ones wait."""
    site = BY_NAME["site"]
    running = stage.start(peer, [site])
    if ready and isinstance(peer, Ours):
        exchange.await_ready(peer.name, running.process, running.site.admin_port)
    count, began, visits = seconds * _VISITORS_A_SECOND, time.monotonic(), []
    with ThreadPoolExecutor(count) as threads:
        for number in range(count):
            time.sleep(max(0, began + number / _VISITORS_A_SECOND - time.monotonic()))
            streams = site.load.clients[number % len(site.load.clients)].streams
            visits.append(
                threads.submit(stage.load.visit, site.load, running.target(site), _REQUESTS_A_VISITOR, streams)
            )
    running.process.stop()
    return [latency for visit in visits for latency in visit.result()]
