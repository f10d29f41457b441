"""The CPU time of a plain site, from the start of the proxies, as a multiple of the first proxy's."""

import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass

from figures import report
from harness import exchange, origin, procfs
from harness.failure import Failure
from harness.peers import Caddy, Ours, Peer, Scrimp, Traefik
from harness.scenarios import BY_NAME, Scenario
from harness.stage import Running, Stage, isolate_network, takes_part
from harness.window import take_window

# The longest time for which `until_ratio` extends a scenario.
FURTHER_SECONDS = 150
_WARMUP_WINDOW_SECONDS = 10
# A JVM compiles a method after a number of calls, so a higher rate shortens the wait for the steady state.
_TRAINING_LOAD = 2


@dataclass(frozen=True)
class Plan:
    peers: list[Peer]  # the first is the unit of all ratios
    scenarios: list[Scenario]
    warmup_seconds: int  # of the scenario `site`, directly after the start
    training_seconds: int | None  # before each scenario; None for the scenario's own value
    windows: int
    seconds: int  # of a window
    until_ratio: float | None = None  # measure again while a jar's mean ratio is higher

    def groups(self) -> list[list[Peer]]:
        """Caddy and Traefik would fill the CPU if they ran beside all others. Each group includes the unit."""
        unit, *others = self.peers
        costly = [peer for peer in others if isinstance(peer, Caddy | Traefik)]
        return [[unit, *group] for group in ([peer for peer in others if peer not in costly], costly) if group] or [
            [unit]
        ]

    def too_costly(self, windows: list[dict]) -> bool:
        if self.until_ratio is None:
            return False
        jars = (peer.name for peer in self.peers if isinstance(peer, Scrimp) and peer.name in windows[0]["us"])
        return any(report.ratio(windows, jar) > self.until_ratio for jar in jars)


def measure(plan: Plan, figures: dict, say: Callable[[str], None]) -> None:
    """Adds each result to `figures` at once, so that a failure does not lose the earlier ones."""
    unit = plan.peers[0]
    for scenario in plan.scenarios:
        if not takes_part(unit, scenario):
            raise Failure(f"{unit.name} cannot run the scenario {scenario.name}; name another proxy first in --peers")
    isolate_network()
    figures.update(peers=[peer.name for peer in plan.peers], warmup={}, scenarios={}, memory={}, summary={})
    for group in plan.groups():
        with ExitStack() as stack:
            _measure_group(plan, Stage(stack), group, figures, say)
    windows = [window for kind in ("warmup", "scenarios") for row in figures[kind].values() for window in row]
    failed = [name for name in figures["peers"] if report.problem(windows, name)]
    if failed:
        raise Failure(f"requests to {', '.join(failed)} failed")


def _measure_group(plan: Plan, stage: Stage, group: list[Peer], figures: dict, say: Callable[[str], None]) -> None:
    site = BY_NAME["site"]
    say(f"cpu: starting {', '.join(peer.name for peer in group)}")
    everyone = [stage.start(peer, [site, *plan.scenarios]) for peer in group]
    jars = [running for running in everyone if isinstance(running.peer, Scrimp)]
    for running in everyone:
        if isinstance(running.peer, Ours):
            exchange.await_started(running.peer.name, running.process)

    def note_memory(moment: str) -> None:
        for running in everyone:
            figures["memory"].setdefault(moment, {}).setdefault(
                running.peer.name, procfs.megabytes(running.process.pid)
            )

    def note(kind: str, row: str, windows: list[dict]) -> None:
        figures[kind].setdefault(row, []).extend(windows)
        cells = ", ".join(f"{name} {report.cpu_cell(windows, name)}" for name in windows[0]["us"])
        say(f"cpu: {row}: {cells}; CPU {max(window['busy'] for window in windows):.0%} busy")

    note_memory("After the start")
    warmup_seconds = plan.warmup_seconds if jars else min(plan.warmup_seconds, _WARMUP_WINDOW_SECONDS)
    for turn, second in enumerate(range(0, warmup_seconds, _WARMUP_WINDOW_SECONDS)):
        window = take_window(stage, everyone, site, _WARMUP_WINDOW_SECONDS, turn)
        note("warmup", f"{second}–{second + _WARMUP_WINDOW_SECONDS} s", [window])
    for scenario in plan.scenarios:
        contestants = [running for running in everyone if takes_part(running.peer, scenario)]
        if jars or contestants[1:]:
            windows = _measure_scenario(plan, stage, contestants, scenario)
            note("scenarios", scenario.name, windows)
            for name in windows[0]["us"]:
                errors = sum(name in window["problems"] for window in windows)
                summary = {"ratio": report.ratio(windows, name), "errors": errors}
                figures["summary"].setdefault(scenario.name, {})[name] = summary
        if scenario is site:
            note_memory("As a busy site")
    note_memory("After all scenarios")


def _measure_scenario(plan: Plan, stage: Stage, contestants: list[Running], scenario: Scenario) -> list[dict]:
    path = scenario.load.paths[0]
    for running in contestants:
        target = running.target(scenario)
        exchange.check(running.peer.name, target.port, path, origin.BODIES[path], target.encrypted)
    jars = [running.target(scenario) for running in contestants if isinstance(running.peer, Scrimp)]
    training = scenario.training_seconds if plan.training_seconds is None else plan.training_seconds
    if jars and training:
        stage.load.send_or_fail(scenario, jars * _TRAINING_LOAD, training)
    # This opens the connections to the origin, and lets the compilers finish.
    stage.load.send_or_fail(
        scenario, [running.target(scenario) for running in contestants], plan.seconds if jars else 1
    )
    return take_windows(plan, lambda turn: take_window(stage, contestants, scenario, plan.seconds, turn))


def take_windows(plan: Plan, take: Callable[[int], dict], clock: Callable[[], float] = time.monotonic) -> list[dict]:
    """Returns the planned number of windows. While a jar is too costly, a new window replaces the oldest.

    No fixed warm-up is enough on a busy machine, where a compiler gets only the CPU time that other programs leave.
    A window with failed requests is never replaced.
    """
    windows = [take(turn) for turn in range(plan.windows)]
    deadline, turn = clock() + FURTHER_SECONDS, plan.windows
    while plan.too_costly(windows) and not windows[0]["problems"] and clock() < deadline:
        windows, turn = [*windows[1:], take(turn)], turn + 1
    return windows
