"""The load generators: h2load and `generator` for the scenarios, wrk for saturation, and openloop.c for latency."""

import json
import re
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from harness import process, tools
from harness.failure import Failure
from harness.generator import Generator, Outcome, Target
from harness.paths import BENCH
from harness.scenarios import HOST, Clients, Job, Scenario, Visitors

_GRACE_SECONDS = 60
_CONNECTIONS = 64


@dataclass(frozen=True)
class Figures:
    """What a load generator saw. Latencies in microseconds."""

    requests: int
    seconds: float
    bytes: int
    errors: int
    p99: float


class Load:
    def __init__(self, cpu: int, directory: Path) -> None:
        self._cpu = cpu
        self._directory = directory

    @cached_property
    def generator(self) -> Generator:
        """It is built at its first use, so that the scenarios of the plain site need no Go."""
        return Generator(self._directory, self._cpu)

    def disconnect(self) -> None:
        """Closes the connections that the generator keeps between windows."""
        if "generator" in vars(self):
            self.generator.stop()

    def send(self, scenario: Scenario, targets: list[Target], seconds: int) -> list[Outcome]:
        """Sends the scenario's load to all targets at once."""
        load = scenario.load
        if isinstance(load, Job):
            return self.generator.send(load, targets, seconds)
        with ThreadPoolExecutor(len(targets) * len(load.clients)) as threads:
            sent = [[threads.submit(self._send, load, kind, to, seconds) for kind in load.clients] for to in targets]
        failed = [load.count(seconds) - sum(good.result() for good in of_target) for of_target in sent]
        return [Outcome(f"{count} requests failed" if count else "") for count in failed]

    def send_or_fail(self, scenario: Scenario, targets: list[Target], seconds: int) -> None:
        """Sends load for which no table shows failed requests, and ends the measurement if there are any."""
        for outcome in self.send(scenario, targets, seconds):
            if outcome.problem:
                raise Failure(f"{outcome.problem} in the scenario {scenario.name}")

    def _send(self, visitors: Visitors, clients: Clients, target: Target, seconds: int) -> int:
        """Returns the number of good responses."""
        options = [f"--requests={clients.connections * clients.requests * seconds}"]
        if clients.kept:
            options += [f"--clients={clients.connections}", f"--rps={clients.requests}"]
        else:
            options += [
                f"--clients={clients.connections * seconds}",
                "--rate=1",
                f"--rate-period={1000 // clients.connections}ms",
            ]
        return good_responses(self.h2load(visitors, target, clients.streams, options, seconds))

    def visit(self, visitors: Visitors, target: Target, requests: int, streams: int) -> list[float]:
        """Sends requests on one new connection, and returns their latencies in milliseconds."""
        with tempfile.NamedTemporaryFile("r", dir=self._directory) as log:
            output = self.h2load(visitors, target, streams, [f"--requests={requests}", f"--log-file={log.name}"], 0)
            if good_responses(output) < requests:
                raise Failure(f"a visitor got only {good_responses(output)} of {requests} responses")
            return visit_latencies(log.read(), output, streams)

    def h2load(self, visitors: Visitors, target: Target, streams: int, options: list[str], seconds: int) -> str:
        """Runs h2load, which is expected to take `seconds`, and returns its output."""
        command = [tools.path_of("h2load"), *options, f"--max-concurrent-streams={streams}" if streams else "--h1"]
        command += [f"--header={line}" for line in (f":authority: {target.host}", *visitors.headers)]
        first, *further = visitors.paths
        command += [
            f"--connect-to=127.0.0.1:{target.port}",
            f"{'https' if target.encrypted else 'http'}://{target.host}{first}",
            *further,
        ]
        return process.run(command, self._cpu, 3 * seconds + _GRACE_SECONDS)[0]

    def saturate(self, port: int, header: str, seconds: int) -> Figures:
        """Sends small requests as fast as they are answered."""
        command = [tools.path_of("wrk"), "--threads", "1", "--connections", str(_CONNECTIONS)]
        command += ["--duration", f"{seconds}s", "--timeout", "5s", "--script", str(BENCH / "wrk-report.lua")]
        command += ["--header", f"Host: {HOST}"] + (["--header", header] if header else [])
        return self._run([*command, f"http://127.0.0.1:{port}/small"], seconds, None)

    def fixed_rate(self, port: int, seconds: int, midway: Callable[[], None] | None, rate: float, seed: int) -> Figures:
        """Sends small requests at random moments. Latency counts from the moment at which a request was due."""
        program = self._directory / "openloop"
        if not program.exists():
            tools.compile_c("openloop.c", program, "-lm")
        command = [program, port, HOST, "/small", f"{rate:.1f}", seconds, _CONNECTIONS, seed]
        return self._run([str(word) for word in command], seconds, midway)

    def _run(self, command: list[str], seconds: int, midway: Callable[[], None] | None) -> Figures:
        output, _ = process.run(command, self._cpu, seconds + _GRACE_SECONDS, midway, seconds / 2)
        lines = [line for line in output.splitlines() if line.startswith("FIGURES ")]
        if not lines:
            raise Failure(f"{Path(command[0]).name} gave no figures: {output.strip()[-300:]}")
        return Figures(**json.loads(lines[0].removeprefix("FIGURES ")))


def good_responses(output: str) -> int:
    """Counts the complete 2xx responses in the output of h2load."""
    found = re.search(r"(\d+) succeeded.*?(\d+) 2xx", output, re.DOTALL)
    if not found:
        raise Failure(f"h2load gave no figures: {output.strip()[-300:]}")
    return min(int(found[1]), int(found[2]))


def visit_latencies(log: str, output: str, streams: int) -> list[float]:
    """Reads milliseconds from h2load's log, and adds the handshake to the requests that had to wait for it."""
    number, unit = re.search(r"connect\s*:\s+([\d.]+)(us|ms|s)", output).groups()
    handshake = float(number) * {"us": 0.001, "ms": 1, "s": 1000}[unit]
    requests = sorted([int(field) for field in line.split()[:3]] for line in log.splitlines())
    return [micros / 1000 + (handshake if i < max(1, streams) else 0) for i, (_, _, micros) in enumerate(requests)]
