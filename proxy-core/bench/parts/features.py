"""The CPU time of each feature, as a multiple of the cheapest peer that has it."""

import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass

from figures.rows import Row, new_row
from harness import exchange
from harness.failure import Failure
from harness.feature_scenarios import BY_NAME
from harness.peers import Ours, Peer, Scrimp
from harness.scenarios import Scenario
from harness.stage import Running, Stage, isolate_network, takes_part
from harness.window import Window, take_window

# A JVM compiles a method after a number of calls, so a higher rate shortens the wait for the steady state.
_TRAINING_LOAD = 3
# The code that these use is part of most other scenarios.
_WARMUP = [BY_NAME["base"], BY_NAME["base-h2"]]


@dataclass(frozen=True)
class Plan:
    peers: list[Peer]
    scenarios: list[Scenario]
    warmup_seconds: int  # for the jars, after their start
    training_seconds: int | None  # before each scenario; None for the scenario's own value
    windows: int
    seconds: int  # of a window


def measure(plan: Plan, record: Callable[[str, Row], None], say: Callable[[str], None]) -> None:
    """Records each row at once. A contestant that fails loses its cell, and a process that ends loses one row."""
    isolate_network()
    with ExitStack() as stack:
        stage, scenarios = Stage(stack), []
        for scenario in plan.scenarios:
            try:
                stage.feature(scenario)
                scenarios.append(scenario)
            except Failure as failure:
                record(scenario.name, _failed(plan, scenario, failure))
        cast = _Cast(plan, stage, scenarios, say)
        for scenario in scenarios:
            try:
                row = _measure_row(plan, stage, cast, scenario)
            except (Failure, OSError) as failure:
                row = _failed(plan, scenario, failure)
            stage.load.disconnect()
            record(scenario.name, row)


class _Cast:
    """The running contestants. One process serves all scenarios, and is replaced only if it ends."""

    def __init__(self, plan: Plan, stage: Stage, scenarios: list[Scenario], say: Callable[[str], None]) -> None:
        self._plan, self._stage, self._scenarios, self._say = plan, stage, scenarios, say
        self._running: dict[str, Running] = {}
        self._unstartable: dict[str, str] = {}

    def gather(self, scenario: Scenario, problems: dict[str, str]) -> list[Running]:
        """Returns those that are ready for the scenario, and adds the others to `problems`."""
        ready, new = [], []
        for peer in (peer for peer in self._plan.peers if takes_part(peer, scenario)):
            try:
                if peer.name not in self._running or self._running[peer.name].process.ended():
                    new.append(self._start(peer))
                self._stage.prepare(self._running[peer.name], scenario)
                ready.append(self._running[peer.name])
            except Failure as failure:
                problems[peer.name] = str(failure)
        for warmup in _WARMUP:
            problems |= _train(self._plan, self._stage, new, warmup, self._plan.warmup_seconds / len(_WARMUP))
        return ready

    def _start(self, peer: Peer) -> Running:
        if peer.name in self._unstartable:
            raise Failure(self._unstartable[peer.name])
        self._say(f"features: starting {peer.name}")
        try:
            running = self._stage.start(peer, [*_WARMUP, *self._scenarios])
            if isinstance(peer, Ours):
                exchange.await_started(peer.name, running.process)
        except Failure as failure:
            self._unstartable[peer.name] = str(failure)
            raise
        self._running[peer.name] = running
        return running


def _measure_row(plan: Plan, stage: Stage, cast: _Cast, scenario: Scenario) -> Row:
    problems: dict[str, str] = {}
    contestants = cast.gather(scenario, problems)

    def remaining() -> list[Running]:
        return [running for running in contestants if running.peer.name not in problems]

    windows: list[Window] = []
    for turn in range(1 + plan.windows):
        if not remaining():
            break
        windows.append(take_window(stage, remaining(), scenario, plan.seconds, turn))
        problems |= windows[-1]["problems"]
        if turn == 0:
            training = scenario.training_seconds if plan.training_seconds is None else plan.training_seconds
            problems |= _train(plan, stage, remaining(), scenario, training)
    # The first window has only opened the connections and filled the caches.
    return new_row(scenario.title, windows[1:], problems, per_gigabyte=scenario.is_bulk())


def _train(plan: Plan, stage: Stage, everyone: list[Running], scenario: Scenario, seconds: float) -> dict[str, str]:
    """Loads the jars without measuring them, and returns the problems that this has shown."""
    problems: dict[str, str] = {}
    deadline = time.monotonic() + seconds
    # The last round ends at about the deadline.
    while time.monotonic() + plan.seconds / 2 < deadline:
        jars = [one for one in everyone if isinstance(one.peer, Scrimp) and one.peer.name not in problems]
        if not jars:
            break
        jars *= 1 if scenario.is_bulk() else _TRAINING_LOAD
        outcomes = stage.load.send(scenario, [jar.target(scenario) for jar in jars], plan.seconds)
        problems |= {jar.peer.name: f"{seen.problem} (warm-up)" for jar, seen in zip(jars, outcomes) if seen.problem}
    return problems


def _failed(plan: Plan, scenario: Scenario, failure: Exception) -> Row:
    return new_row(scenario.title, [], {peer.name: str(failure) for peer in plan.peers if takes_part(peer, scenario)})
