"""The load generators: h2load and gtlsclient for the scenarios, wrk for saturation, and openloop.c for latency."""

import json
import re
import shlex
import tempfile
import zlib
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from harness import origin, process, tools
from harness.failure import Failure
from harness.paths import BENCH
from harness.scenarios import HOST, Clients, Scenario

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

    def send(self, scenario: Scenario, ports: list[int], seconds: int) -> list[int]:
        """Sends the scenario's load to all ports at once. Returns the number of failed requests for each port."""
        with ThreadPoolExecutor(len(ports) * len(scenario.clients)) as threads:
            loads = [
                [threads.submit(self._send, scenario, kind, port, seconds) for kind in scenario.clients]
                for port in ports
            ]
        return [scenario.rate() * seconds - sum(load.result() for load in of_port) for of_port in loads]

    def send_or_fail(self, scenario: Scenario, ports: list[int], seconds: int) -> None:
        """Sends load for which no table shows failed requests, and ends the measurement if there are any."""
        failed = sum(self.send(scenario, ports, seconds))
        if failed:
            raise Failure(f"{failed} requests failed in the scenario {scenario.name}")

    def _send(self, scenario: Scenario, clients: Clients, port: int, seconds: int) -> int:
        """Returns the number of good responses."""
        if scenario.protocol == "h3":
            return self._send_by_http3(scenario, clients, port, seconds)
        options = [f"--requests={clients.connections * clients.requests * seconds}"]
        if clients.kept:
            options += [f"--clients={clients.connections}", f"--rps={clients.requests}"]
        else:
            options += [
                f"--clients={clients.connections * seconds}",
                "--rate=1",
                f"--rate-period={1000 // clients.connections}ms",
            ]
        return good_responses(
            self.h2load(scenario, port, clients.streams, options, seconds), scenario.protocol == "gzip"
        )

    def _send_by_http3(self, scenario: Scenario, clients: Clients, port: int, seconds: int) -> int:
        command = [
            tools.path_of("gtlsclient"),
            "--no-quic-dump",
            "--no-http-dump",
            "--exit-on-all-streams-close",
            "--timeout=5s",
        ]
        command += [
            f"--nstreams={clients.requests}",
            "127.0.0.1",
            str(port),
            f"https://{HOST}:{port}{scenario.paths[0]}",
        ]
        client = f"{shlex.join(command)} 2>&1 | grep -ac ':status: 200' & sleep {1 / clients.connections}; "
        output, _ = process.run(
            ["sh", "-c", client * clients.connections * seconds + "wait"], self._cpu, seconds + _GRACE_SECONDS
        )
        return sum(map(int, output.split()))

    def visit(self, scenario: Scenario, port: int, requests: int, streams: int) -> list[float]:
        """Sends requests on one new connection, and returns their latencies in milliseconds."""
        with tempfile.NamedTemporaryFile("r", dir=self._directory) as log:
            output = self.h2load(scenario, port, streams, [f"--requests={requests}", f"--log-file={log.name}"], 0)
            if good_responses(output) < requests:
                raise Failure(f"a visitor got only {good_responses(output)} of {requests} responses")
            return visit_latencies(log.read(), output, streams)

    def h2load(self, scenario: Scenario, port: int, streams: int, options: list[str], seconds: int) -> str:
        """Runs h2load, which is expected to take `seconds`, and returns its output."""
        command = [tools.path_of("h2load"), *options, f"--max-concurrent-streams={streams}" if streams else "--h1"]
        command += [f"--header={line}" for line in (f":authority: {HOST}", *scenario.headers)]
        first, *further = scenario.paths
        command += [
            f"--connect-to=127.0.0.1:{port}",
            f"{'https' if scenario.encrypted() else 'http'}://{HOST}{first}",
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


def good_responses(output: str, compressed: bool = False) -> int:
    """Counts the complete 2xx responses in the output of h2load.

    :param compressed: subtract an estimate of the uncompressed responses, which would make a proxy look cheap
    """
    found = re.search(r"(\d+) succeeded.*?(\d+) 2xx.*\((\d+)\) data", output, re.DOTALL)
    if not found:
        raise Failure(f"h2load gave no figures: {output.strip()[-300:]}")
    good = min(int(found[1]), int(found[2]))
    if not compressed:
        return good
    # A tenth more is allowed for other settings of zlib.
    packed = 1.1 * len(zlib.compress(origin.PAGE, 4))
    return good - max(0, round((int(found[3]) - good * packed) / (len(origin.PAGE) - packed)))


def visit_latencies(log: str, output: str, streams: int) -> list[float]:
    """Reads milliseconds from h2load's log, and adds the handshake to the requests that had to wait for it."""
    number, unit = re.search(r"connect\s*:\s+([\d.]+)(us|ms|s)", output).groups()
    handshake = float(number) * {"us": 0.001, "ms": 1, "s": 1000}[unit]
    requests = sorted([int(field) for field in line.split()[:3]] for line in log.splitlines())
    return [micros / 1000 + (handshake if i < max(1, streams) else 0) for i, (_, _, micros) in enumerate(requests)]
