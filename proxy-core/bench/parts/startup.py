"""How long the installation, a start and the commands take. All jars run at the same moment, on the same CPU."""

import json
import os
import subprocess
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from figures.report import markdown, spread
from harness import exchange, machine, origin, peers
from harness.failure import Failure
from harness.paths import ROOT
from harness.process import Process
from harness.scenarios import HOST

_SCRIPTS = ROOT / "app" / "dist"
_COMMANDS = ("status", "show", "config validate", "add blog=9,blog.example.com@{port}")


class _Installation:
    """A jar with the scripts of the package in a temporary directory, or a native executable if `java` is None."""

    def __init__(
        self, java: str | None, program: Path, home: Path, ports: machine.Ports, endpoint: int, cpu: int
    ) -> None:
        self.seconds: dict[str, list[float]] = defaultdict(list)
        self._home, self._cpu = home, cpu
        self._plain = [java, "-jar", str(program)]
        self._launcher = str(home / "bin/scrimp" if java else program)
        self._port = ports.free()
        self._process: Process | None = None
        (home / "apps.d").mkdir(parents=True)
        if java:
            self._unpack(program)
            (home / "bin/java").symlink_to(java)
        application = {"name": "site", "listen-port": self._port, "application-port": endpoint, "domains": [HOST]}
        (home / "apps.d/site.yaml").write_text(json.dumps(application))
        configuration = {
            "port": ports.free(),
            "admin-address": f"127.0.0.1:{ports.free()}",
            "allowed-listen-ports": [self._port],
            "application-config-dir": str(home / "apps.d"),
        }
        (home / "scrimp.json").write_text(json.dumps(configuration))
        self._environment = peers.environment(
            {
                "PATH": f"{home}/bin:{os.environ['PATH']}",
                "JAVA_HOME": "",
                "SCRIMP_CONFIG": str(home / "scrimp.json"),
                "STATE_DIRECTORY": str(home / "state"),
            }
        )

    def _unpack(self, jar: Path) -> None:
        for directory in ("bin", "libexec/scrimplb", "share/scrimplb", "cache"):
            (self._home / directory).mkdir(parents=True)
        (self._home / "share/scrimplb/scrimp-proxy.jar").write_bytes(jar.read_bytes())
        scripts = jar.with_suffix(".dist") if jar.with_suffix(".dist").is_dir() else _SCRIPTS
        for script in (scripts / "scrimp", *(scripts / "systemd").iterdir()):
            copy = self._home / ("bin" if script.name == "scrimp" else "libexec/scrimplb") / script.name
            text = script.read_text().replace("/usr/local", str(self._home))
            copy.write_text(text.replace("/var/cache/scrimplb", str(self._home / "cache")))
            copy.chmod(0o755)

    def install(self) -> None:
        self._run("Installation", [str(self._home / "libexec/scrimplb/after-install"), "classes"])
        if not any(self._home.glob("cache/*.jsa")):
            raise Failure("the installation did not create a class data archive")

    def start(self, packaged: bool) -> None:
        command = [self._launcher] if packaged else self._plain
        log = self._home / "log"
        log.unlink(missing_ok=True)
        process = self._process = Process([*command, "lb"], self._cpu, log, self._environment)
        exchange.await_answer("Scrimp LB", process, self._port)
        # Fields 14 to 17 include the children that have ended, such as a JVM that the launcher ran.
        ticks = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()[11:15]
        row = "Start until the first answer" + ("" if packaged else ", plain `java -jar`")
        self.seconds[row].append(sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK"))
        # /readyz cannot be used here, because only one of the processes gets the default HTTP port.
        deadline = time.monotonic() + exchange.START_SECONDS
        while "load balancer ready" not in log.read_text():
            if process.ended() or time.monotonic() > deadline:
                raise Failure(f"Scrimp LB did not finish starting: {process.last_words()}")
            time.sleep(0.1)

    def command(self, line: str) -> None:
        arguments = line.format(port=self._port).split()
        words = " ".join(filter(str.isalpha, arguments))
        self._run(f"`scrimp {words}`", ["taskset", "-c", str(self._cpu), self._launcher, *arguments])

    def stop(self) -> None:
        if self._process:
            self._process.stop()
            self._process = None
        (self._home / "apps.d/blog.yaml").unlink(missing_ok=True)

    def _run(self, row: str, command: list[str]) -> None:
        with subprocess.Popen(
            command, env=self._environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        ) as process:
            output = process.stdout.read()
            _, status, usage = os.wait4(process.pid, 0)
        if status != 0:
            raise Failure(f"{row} failed: {output.strip()}")
        self.seconds[row].append(usage.ru_utime + usage.ru_stime)


def table(
    java: str, jars: dict[str, Path], say: Callable[[str], None], native: Path | None = None, rounds: int = 3
) -> str:
    """The scripts for NAME.jar are taken from the directory NAME.dist if it exists, and otherwise from app/dist."""
    cpus, ports = machine.choose_cpus(), machine.Ports()
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="scrimp-startup-")))
        endpoints = (ports.free(), ports.free())
        stack.callback(origin.start(directory, endpoints, cpus.load).stop)
        packages = {
            name: _Installation(java, jar, directory / name, ports, endpoints[0], cpus.proxy)
            for name, jar in jars.items()
        }
        everyone = dict(packages)
        if native:
            everyone[peers.Native.name] = _Installation(
                None, native, directory / "native", ports, endpoints[0], cpus.proxy
            )
        threads = stack.enter_context(ThreadPoolExecutor(len(everyone)))
        for installation in everyone.values():
            stack.callback(installation.stop)

        def together(group: dict[str, _Installation], step: Callable[..., None], *arguments: object) -> None:
            list(threads.map(lambda installation: step(installation, *arguments), group.values()))

        say("installing …")
        together(packages, _Installation.install)
        for number in range(rounds):
            say(f"starts and commands, round {number + 1} …")
            together(packages, _Installation.start, False)
            together(packages, _Installation.stop)
            together(everyone, _Installation.start, True)
            for command in _COMMANDS:
                together(everyone, _Installation.command, command)
            together(everyone, _Installation.stop)
    columns = [installation.seconds for installation in everyone.values()]
    rows = [[row, *(spread(column[row]) if row in column else "–" for column in columns)] for row in columns[0]]
    return markdown(["Seconds of CPU time", *everyone], rows)
