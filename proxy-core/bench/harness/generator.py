"""Builds and drives the Go program in `generator`, which is the load and the origin of the feature scenarios."""

import json
import os
import subprocess
from dataclasses import asdict, dataclass
from pathlib import Path

from harness import content, process, tools
from harness.failure import Failure
from harness.paths import BENCH
from harness.scenarios import Job

_BUILD_SECONDS = 600
_GRACE_SECONDS = 60


@dataclass(frozen=True)
class Target:
    """Where load goes."""

    port: int
    host: str
    encrypted: bool


@dataclass(frozen=True)
class Outcome:
    """What the load of one window got from one target."""

    problem: str = ""  # empty if all answers were right
    bytes: int = 0  # of the response bodies as they were sent, if the load counts them


class Generator:
    def __init__(self, directory: Path, cpu: int) -> None:
        self._directory, self._cpu = directory, cpu
        self._bodies = content.write(directory / "bodies", content.bodies())
        self._program = directory / "generator"
        self._load: tuple[Job, subprocess.Popen[str]] | None = None
        command = [tools.path_of("go"), "build", "-buildvcs=false", "-o", str(self._program), "."]
        environment = {**os.environ, "CGO_ENABLED": "0", "GOTOOLCHAIN": "local"}
        built = subprocess.run(
            command, cwd=BENCH / "generator", env=environment, capture_output=True, text=True, timeout=_BUILD_SECONDS
        )
        if built.returncode:
            raise Failure(f"the load generator does not compile: {built.stderr.strip()}")

    def origin_command(self, plain: str, secure: str, udp: str, pem: Path) -> list[str]:
        return [str(self._program), "origin", str(self._bodies), plain, secure, udp, str(pem)]

    def send(self, job: Job, targets: list[Target], seconds: int) -> list[Outcome]:
        """Sends one window's load to all targets at once. Connections stay open until another job is sent."""
        if not self._load or self._load[0] != job:
            self.stop()
            if job.kind == "h3":
                tools.path_of("gtlsclient")
            command = [str(self._program), "load", str(self._bodies)]
            self._load = job, process.converse(command, self._cpu, {**os.environ, "TMPDIR": str(self._directory)})
        load = self._load[1]
        assert load.stdin and load.stdout
        common = asdict(job) | {"count": job.count(seconds), "interval": 0 if job.bulk else 1 / job.rate}
        common["patience"] = 3 * seconds + _GRACE_SECONDS
        jobs = [common | {"address": f"127.0.0.1:{to.port}", "host": to.host, "tls": to.encrypted} for to in targets]
        print(json.dumps(jobs), file=load.stdin, flush=True)
        answer = load.stdout.readline()
        if not answer:
            self.stop()
            raise Failure("the load generator has ended")
        return [Outcome(**outcome) for outcome in json.loads(answer)]

    def stop(self) -> None:
        """Closes the connections of the last job."""
        if self._load:
            process.kill(self._load[1])
            self._load = None
