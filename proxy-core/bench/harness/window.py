"""A window: a few seconds in which several proxies get the same load at the same moment, on the same CPU.

Runs that take turns cannot tell 10 % apart on a virtual machine, because its speed changes from second to second. Here
every change of speed affects all contestants alike ("duet benchmarking", Bulej et al., ICPE 2020).
"""

import time
from typing import TypedDict

from harness import procfs
from harness.failure import Failure
from harness.scenarios import Scenario
from harness.stage import Running, Stage


class _Required(TypedDict):
    unit: str | None  # the contestant that the others are a multiple of
    us: dict[str, float]  # CPU microseconds for each request, GB or operation
    problems: dict[str, str]  # of the contestants that gave a wrong answer, or none
    busy: float  # the share of the CPU that all used together


class Window(_Required, total=False):
    """The figures of a window, as the results file has them. The keys of the mappings are the contestants."""

    compiling: dict[str, float]  # the part of `us` that JIT compilers took
    bytes: dict[str, int]  # of a response, where the contestants make their own


def take_window(stage: Stage, contestants: list[Running], scenario: Scenario, seconds: int, turn: int) -> Window:
    """Loads all contestants at once. In each turn, the load of another contestant begins first."""
    first = turn % len(contestants)
    order = contestants[first:] + contestants[:first]
    names = [running.peer.name for running in order]
    sessions = [[pid for one in running.processes(scenario) for pid in procfs.session(one.pid)] for running in order]
    compilers = [procfs.compiling(session) for session in sessions]
    before, began = [procfs.cpu_seconds(session) for session in sessions], time.monotonic()
    outcomes = stage.load.send(scenario, [running.target(scenario) for running in order], seconds)
    if not scenario.is_bulk():
        # The last visitor leaves early, and the idle time until the end of the window counts too.
        time.sleep(max(0, began + seconds - time.monotonic()))
    used = [procfs.cpu_seconds(session) - earlier for session, earlier in zip(sessions, before)]
    busy = sum(used) / (time.monotonic() - began)
    compiled = [procfs.worked(earlier, procfs.compiling(session)) for session, earlier in zip(sessions, compilers)]
    for running in order:
        if running.process.ended():
            raise Failure(f"{running.peer.name} ended in the scenario {scenario.name}: {running.process.last_words()}")
    scale = 1e6 / scenario.units(seconds)
    window: Window = {
        "unit": contestants[0].peer.name,
        "us": {name: scale * cpu for name, cpu in zip(names, used)},
        "compiling": {name: scale * cpu for name, cpu in zip(names, compiled) if cpu},
        "problems": {name: outcome.problem for name, outcome in zip(names, outcomes) if outcome.problem},
        "busy": busy,
    }
    if scenario.has_varying_size():
        window["bytes"] = {name: seen.bytes // scenario.load.count(seconds) for name, seen in zip(names, outcomes)}
    return window
