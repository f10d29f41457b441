"""A quiet site from the moment of its start. At this load, a JVM needs a long time to compile its code."""

from collections.abc import Callable
from contextlib import ExitStack

from figures import report
from harness import exchange, origin, procfs
from harness.failure import Failure
from harness.peers import Ours, Peer, Scrimp
from harness.scenarios import BY_NAME
from harness.stage import Stage, isolate_network
from harness.window import take_window

_WARM_WINDOWS = 2
_TRAINING_LOAD = 3


def measure(peers: list[Peer], windows: int, seconds: int, warmup_seconds: int, say: Callable[[str], None]) -> dict:
    """Returns the CPU seconds until each proxy's first answer, the windows, and the memory after the last window.

    The jars then serve a busy site for `warmup_seconds`, and further windows show their cost once they are warm.
    """
    scenario = BY_NAME["quiet"]
    isolate_network()
    with ExitStack() as stack:
        stage, everyone, start = Stage(stack), [], {}
        for peer in peers:
            say(f"quiet: starting {peer.name}")
            running = stage.start(peer, [scenario])
            start[peer.name] = procfs.cpu_seconds(procfs.session(running.process.pid))
            everyone.append(running)
            if isinstance(peer, Ours):
                exchange.await_started(peer.name, running.process)
        taken = [take_window(stage, everyone, scenario, seconds, turn) for turn in range(windows)]
        memory = {running.peer.name: procfs.megabytes(running.process.pid) for running in everyone}
        say("quiet: warming up the jars")
        jars = [running.target(scenario) for running in everyone if isinstance(running.peer, Scrimp)]
        stage.load.send_or_fail(BY_NAME["site"], jars * _TRAINING_LOAD, warmup_seconds)
        warm = [take_window(stage, everyone, scenario, seconds, turn) for turn in range(_WARM_WINDOWS)]
        # The responses are checked last, because these requests would warm the proxies up.
        for running in everyone:
            exchange.check(running.peer.name, running.site.https_port, "/small", origin.SMALL, True)
            if report.problem(taken + warm, running.peer.name):
                raise Failure(f"requests to {running.peer.name} failed")
    return {"seconds": seconds, "start": start, "windows": taken, "warm": warm, "memory": memory}
