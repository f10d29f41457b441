"""The load generators: wrk for HTTP/1.1, h2load for HTTP/2 and gtlsclient for HTTP/3, as fast as it goes, and our own
with a fixed rate."""

import json
import re
import shlex
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

import process
import tools
from failure import Failure
from scenarios import BROWSER_HEADERS, HOST, VISITED, VISITORS, Scenario

_HERE = Path(__file__).parent
_GRACE_SECONDS = 60
# Requests of one HTTP/3 connection: so many that its handshake does not count.
_HTTP3_REQUESTS = 2000


@dataclass(frozen=True)
class Figures:
    """What a load generator saw. Latencies in microseconds."""

    requests: int
    seconds: float
    bytes: int
    errors: int
    p50: float
    p99: float
    p999: float
    longest: float = 0  # only at a fixed rate


class Load:
    def __init__(self, cpu: int, directory: Path) -> None:
        self._cpu = cpu
        self._directory = directory
        self._wrk = tools.path_of("wrk")
        self._open_loop: Path | None = None
        self.forwarded: Callable[[], int] = lambda: 0  # requests that the origin has got

    def prepare_fixed_rate(self) -> None:
        """Compiles the generator with a fixed rate."""
        compiler = tools.path_of("cc")
        program = self._directory / "openloop"
        command = [compiler, "-O2", "-Wall", "-o", str(program), str(_HERE / "openloop.c"), "-lm"]
        output, _ = process.run(command, self._cpu, 60)
        if not program.exists():
            raise Failure(f"openloop.c does not compile: {output.strip()}")
        self._open_loop = program

    def saturate(
        self, scenario: Scenario, port: int, seconds: int, midway: Callable[[], None] | None = None
    ) -> tuple[Figures, int]:
        """As many requests as go: each connection sends its next one when the last is answered.

        :param midway: what is called once under load
        :return: the figures, and the session of the generator
        """
        if scenario.visits:
            return self._visit(port, seconds, midway)
        if scenario.protocol == "h3":
            return self._saturate_by_http3(scenario, port, seconds, midway)
        if scenario.streams:
            return self._saturate_by_http2(scenario, port, seconds, midway)
        command = [self._wrk, "--threads", "1", "--connections", str(scenario.connections)]
        command += ["--duration", f"{seconds}s", "--timeout", "5s", "--script", str(self._script(scenario))]
        command += ["--header", f"Host: {HOST}"] + (["--header", "Connection: close"] if scenario.close else [])
        command += ["--header", "Accept-Encoding: gzip"] if scenario.protocol == "gzip" else []
        command += ["--header", scenario.header] if scenario.header else []
        scheme = "https" if scenario.protocol == "https" else "http"
        return self._run([*command, f"{scheme}://127.0.0.1:{port}{scenario.path}"], seconds, midway)

    def _script(self, scenario: Scenario) -> Path:
        """wrk is slower with any function `delay`, so only a scenario with a pause gets one."""
        report = _HERE / "wrk-report.lua"
        if not scenario.pause_ms:
            return report
        paused = self._directory / "wrk-paused.lua"
        paused.write_text(f"{report.read_text()}\nfunction delay() return {scenario.pause_ms} end\n")
        return paused

    def _saturate_by_http2(
        self, scenario: Scenario, port: int, seconds: int, midway: Callable[[], None] | None
    ) -> tuple[Figures, int]:
        log = self._directory / "h2load.log"
        log.unlink(missing_ok=True)
        command = [tools.path_of("h2load"), "--threads", "1", "--clients", str(scenario.connections)]
        command += ["--max-concurrent-streams", str(scenario.streams), "--duration", str(seconds)]
        command += ["--log-file", str(log), "--connect-to", f"127.0.0.1:{port}", "--header", f":authority: {HOST}"]
        command += [f"https://{HOST}:{port}{scenario.path}"]
        output, session = process.run(command, self._cpu, seconds + _GRACE_SECONDS, midway, seconds / 2)
        if not log.exists():
            raise Failure(f"h2load gave no figures: {output.strip()[-300:]}")
        return h2load_figures(log.read_text(), output, seconds), session

    def _visit(self, port: int, seconds: int, midway: Callable[[], None] | None) -> tuple[Figures, int]:
        """The same requests at the same rate for every proxy."""
        log = self._directory / "h2load.log"
        script = ""
        for i, visitors in enumerate(VISITORS):
            clients = visitors.per_second * seconds
            command = [tools.path_of("h2load"), "--clients", str(clients), "--requests", str(clients * visitors.requests)]
            command += ["--rate", "1", "--rate-period", f"{1000 // visitors.per_second}ms"]
            command += ["--max-concurrent-streams", str(visitors.streams)] if visitors.streams else ["--h1"]
            command += [f"--header={line}" for line in (f":authority: {HOST}", *BROWSER_HEADERS)]
            command += ["--log-file", f"{log}.{i}", "--connect-to", f"127.0.0.1:{port}"]
            script += shlex.join([*command, f"https://{HOST}:{port}{VISITED[0]}", *VISITED[1:]]) + " & "
        start = time.monotonic()
        output, session = process.run(["sh", "-c", script + "wait"], self._cpu, seconds + _GRACE_SECONDS, midway, seconds / 2)
        elapsed, lines = time.monotonic() - start, ""
        for part in self._directory.glob(f"{log.name}.*"):
            lines += part.read_text()
            part.unlink()
        figures = h2load_figures(lines, output, elapsed)
        sent = seconds * sum(visitors.per_second * visitors.requests for visitors in VISITORS)
        return replace(figures, errors=sent - figures.requests), session

    def _saturate_by_http3(
        self, scenario: Scenario, port: int, seconds: int, midway: Callable[[], None] | None
    ) -> tuple[Figures, int]:
        """gtlsclient tells no figures, so there is no latency. What did not reach the origin counts as an error."""
        command = [tools.path_of("gtlsclient"), "--quiet", "--exit-on-all-streams-close", "--timeout=5s"]
        command += [f"--nstreams={_HTTP3_REQUESTS}", "127.0.0.1", str(port)]
        command += [f"https://{HOST}:{port}{scenario.path}"]
        client = f"while kill -0 $timer 2>/dev/null; do {shlex.join(command)}; echo CLOSED; done & "
        script = f"sleep {seconds} & timer=$!; {client * scenario.connections} wait"
        before, start = self.forwarded() + 1, time.monotonic()
        output, session = process.run(["sh", "-c", script], self._cpu, seconds + _GRACE_SECONDS, midway, seconds / 2)
        elapsed, forwarded = time.monotonic() - start, self.forwarded() - before
        lost = max(0, output.count("CLOSED") * _HTTP3_REQUESTS - forwarded)
        return Figures(forwarded, elapsed, 0, lost, 0, 0, 0), session

    def fixed_rate(
        self, scenario: Scenario, port: int, seconds: int, midway: Callable[[], None] | None, rate: float, seed: int
    ) -> tuple[Figures, int]:
        """Requests at random moments, on average so many a second; latency counts from the moment of intent."""
        command = [self._open_loop, port, HOST, scenario.path, f"{rate:.1f}", seconds, scenario.connections, seed]
        return self._run([str(word) for word in command], seconds, midway)

    def _run(self, command: list[str], seconds: int, midway: Callable[[], None] | None) -> tuple[Figures, int]:
        output, session = process.run(command, self._cpu, seconds + _GRACE_SECONDS, midway, seconds / 2)
        lines = [line for line in output.splitlines() if line.startswith("FIGURES ")]
        if not lines:
            raise Failure(f"{Path(command[0]).name} gave no figures: {output.strip()[-300:]}")
        return Figures(**json.loads(lines[0].removeprefix("FIGURES "))), session


def h2load_figures(log: str, output: str, seconds: float) -> Figures:
    """Of a line a request (begin, status, microseconds) and of what it said at the end."""
    lines = (line.split("\t") for line in log.splitlines())
    latencies = sorted(int(microseconds) for _, status, microseconds in lines if status == "200")
    # With those that got no answer, but not those that were under way at the end.
    failed = re.findall(r"(\d+) failed", output)
    traffic = re.findall(r"traffic: \S+ \((\d+)\) total", output)

    def percentile(share: float) -> float:
        return latencies[min(int(len(latencies) * share), len(latencies) - 1)] if latencies else 0

    received, errors = (sum(map(int, found)) for found in (traffic, failed))
    return Figures(len(latencies), seconds, received, errors, percentile(0.5), percentile(0.99), percentile(0.999))
