"""How long the installation and a start take. All jars run at the same moment, on the same CPU."""

import json
import tempfile
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from figures.report import markdown, spread
from harness import exchange, machine, origin, peers, procfs
from harness.installation import Installation
from harness.process import Process
from harness.scenarios import HOST


class _Contestant:
    """An installed jar, or a native executable if `java` is None."""

    def __init__(
        self, java: str | None, program: Path, home: Path, ports: machine.Ports, endpoint: int, cpu: int
    ) -> None:
        self.seconds: dict[str, list[float]] = defaultdict(list)
        self._home, self._cpu = home, cpu
        self._plain = [java, "-jar", str(program)]
        self._installation = Installation(java, program, home) if java else None
        self._launcher = self._installation.launcher if self._installation else str(program)
        self._port = ports.free()
        self._process: Process | None = None
        (home / "apps.d").mkdir(parents=True)
        application = {"name": "site", "listen-port": self._port, "application-port": endpoint, "domains": [HOST]}
        (home / "apps.d/site.yaml").write_text(json.dumps(application))
        configuration = {
            "port": ports.free(),
            "admin-address": f"127.0.0.1:{ports.free()}",
            "allowed-listen-ports": [self._port],
            "application-config-dir": str(home / "apps.d"),
        }
        (home / "scrimp.json").write_text(json.dumps(configuration))
        variables = {"SCRIMP_CONFIG": str(home / "scrimp.json"), "STATE_DIRECTORY": str(home / "state")}
        self._environment = peers.environment(variables | (self._installation.variables if java else {}))

    def install(self) -> None:
        self.seconds["Installation"].append(self._installation.install())

    def start(self, packaged: bool) -> None:
        command = [self._launcher] if packaged else self._plain
        log = self._home / "log"
        log.unlink(missing_ok=True)
        process = self._process = Process([*command, "lb"], self._cpu, log, self._environment)
        exchange.await_answer("Scrimp LB", process, self._port)
        row = "Start until the first answer" + ("" if packaged else ", plain `java -jar`")
        self.seconds[row].append(procfs.lifetime_seconds(process.pid))
        exchange.await_started("Scrimp LB", process)

    def stop(self) -> None:
        if self._process:
            self._process.stop()
            self._process = None


def table(
    java: str, jars: dict[str, Path], say: Callable[[str], None], native: Path | None = None, rounds: int = 3
) -> str:
    cpus, ports = machine.choose_cpus(), machine.Ports()
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="scrimp-startup-")))
        endpoints = (ports.free(), ports.free())
        stack.callback(origin.start(directory, endpoints, cpus.load).stop)
        packages = {
            name: _Contestant(java, jar, directory / name, ports, endpoints[0], cpus.proxy)
            for name, jar in jars.items()
        }
        everyone = dict(packages)
        if native:
            everyone[peers.Native.name] = _Contestant(
                None, native, directory / "native", ports, endpoints[0], cpus.proxy
            )
        threads = stack.enter_context(ThreadPoolExecutor(len(everyone)))
        for installation in everyone.values():
            stack.callback(installation.stop)

        def together(group: dict[str, _Contestant], step: Callable[..., None], *arguments: object) -> None:
            list(threads.map(lambda installation: step(installation, *arguments), group.values()))

        say("installing …")
        together(packages, _Contestant.install)
        for number in range(rounds):
            say(f"starts, round {number + 1} …")
            together(packages, _Contestant.start, False)
            together(packages, _Contestant.stop)
            together(everyone, _Contestant.start, True)
            together(everyone, _Contestant.stop)
    columns = [installation.seconds for installation in everyone.values()]
    rows = [[row, *(spread(column[row]) if row in column else "–" for column in columns)] for row in columns[0]]
    return markdown(["Seconds of CPU time", *everyone], rows)
