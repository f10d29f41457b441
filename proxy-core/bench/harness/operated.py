"""A proxy with many applications, and what an operator does to it."""

import os
import re
from dataclasses import dataclass, replace
from pathlib import Path

from harness import exchange, origin, peers, process, procfs
from harness.failure import Failure
from harness.features import Feature
from harness.generator import Target
from harness.installation import Installation
from harness.peers import Caddy, Native, Nginx, Ours, Peer
from harness.process import Process
from harness.stage import Stage

# Each question costs the proxy a TLS handshake.
_POLL_SECONDS = 0.05
CACHED = "app2"
_DEPLOYED = "app1"
_APPLIED = "app3"


@dataclass(frozen=True)
class Done:
    """The part of an operation's cost that is not the server's."""

    cpu_seconds: float = 0
    output: str = ""


class Operated:
    """The applications are called app0, app1 and so on. The proxy has one CPU, and its commands have the other."""

    def __init__(self, stage: Stage, peer: Peer, applications: int, installation: Installation | None) -> None:
        """:param installation: runs the commands of a jar"""
        self.peer, self._stage, self._installation = peer, stage, installation
        site = stage.site(encrypted=True)
        features = [Feature(f"app{number}", site.endpoints[0]) for number in range(applications)]
        features = [replace(one, scrimp={"cache": "1h"}) if one.name == CACHED else one for one in features]
        self.site = replace(site, features=tuple(features), managed=True)
        self._command, self._variables = peer.command(self.site)
        self._process: Process | None = None

    @property
    def process(self) -> Process:
        if not self._process:
            raise Failure(f"{self.peer.name} is not running")
        return self._process

    def cpu_seconds(self) -> float:
        return procfs.lifetime_seconds(self._process.pid) if self._process else 0

    def target(self, application: Feature) -> Target:
        return Target(self.site.https_port, application.domain, encrypted=True)

    def start(self) -> Done:
        (self.site.directory / "log").unlink(missing_ok=True)  # It tells of the previous start.
        self._process = self._stage.launch(self.site.directory, self._command, self._variables)
        self.await_served(self.site.features[-1])
        return Done()

    def stop(self) -> None:
        if self._process:
            self._process.stop()
            self._process = None

    def await_served(self, application: Feature) -> None:
        """Waits until a request gets the right body from the application's endpoint."""
        expected = (200, origin.SMALL, _port(application))

        def is_served() -> bool:
            return exchange.get(self.site.https_port, "/small", True, application.domain) == expected

        exchange.await_true(self.peer.name, self.process, f"serve {application.name}", is_served, _POLL_SECONDS)

    def add(self) -> Done:
        new = Feature(f"app{len(self.site.features)}", self.site.endpoints[0])
        self.site = replace(self.site, features=(*self.site.features, new))
        return self._change(new, "add", f"{new.name}={_port(new)}@{self.site.https_port},{new.domain}")

    def deploy(self) -> Done:
        moved = self._move(_DEPLOYED)
        return self._change(moved, "deploy", moved.name, "--to", _port(moved))

    def _move(self, name: str) -> Feature:
        """Gives an application the origin's other port, without telling the proxy."""
        old = self._application(name)
        new = replace(old, endpoint=next(other for other in self.site.endpoints if other != old.endpoint))
        self.site = replace(self.site, features=tuple(new if one is old else one for one in self.site.features))
        return new

    def _application(self, name: str) -> Feature:
        return next(one for one in self.site.features if one.name == name)

    def _change(self, application: Feature, *words: str) -> Done:
        done = self.scrimp(*words) if isinstance(self.peer, Ours) else self.reload()
        self.await_served(application)
        return done

    def prepare_apply(self) -> None:
        """Exports the settings, and changes the port of one application in that file."""
        port = rf"(?ms)(^  {_APPLIED}\.yaml:$.*?^    port: )\S+"
        exported = self.scrimp("config", "export").output
        self._exported.write_text(re.sub(port, rf"\g<1>{_port(self._move(_APPLIED))}", exported, count=1))

    def apply(self) -> Done:
        return self._change(self._application(_APPLIED), "config", "apply", str(self._exported), "--yes")

    @property
    def _exported(self) -> Path:
        return self.site.directory / "exported.yaml"

    def reload(self) -> Done:
        """Another proxy's configuration is written anew before."""
        if isinstance(self.peer, Ours):
            return self.scrimp("reload")
        (program, *arguments), variables = self.peer.command(self.site)
        if isinstance(self.peer, Caddy):
            return self._run([program, "reload", "--force", *arguments[1:]], variables)
        if not isinstance(self.peer, Nginx):
            return Done()  # Traefik watches its file.
        workers = set(procfs.session(self.process.pid)) - {self.process.pid}
        done = self._run([program, *arguments, "-s", "reload"], variables)

        def are_gone() -> bool:
            return not any(os.path.exists(f"/proc/{worker}") for worker in workers)

        exchange.await_true(self.peer.name, self.process, "replace its worker", are_gone, _POLL_SECONDS)
        return done

    def scrimp(self, *words: str, expected: str = "", exit_codes: tuple[int, ...] = (0,)) -> Done:
        """Runs a command, whose output must contain `expected`."""
        if isinstance(self.peer, Native):
            program, variables = str(self.peer.executable), self._variables
        else:
            assert self._installation
            program, variables = self._installation.launcher, self._variables | self._installation.variables
        done = self._run([program, *words, "-c", str(self.site.directory / "scrimp.json")], variables, exit_codes)
        if expected not in done.output:
            raise Failure(f"the output of {words[0]} lacks '{expected}': {done.output.strip()[-200:]}")
        return done

    def _run(self, command: list[str], variables: dict[str, str], exit_codes: tuple[int, ...] = (0,)) -> Done:
        finished = process.finish(command, self._stage.cpus.load, peers.environment(variables), exit_codes)
        return Done(finished.cpu_seconds, finished.output)

    def admin(self, path: str) -> bytes:
        """Returns the body of a call of the admin API, as it was sent."""
        # Scrimp LB's socket needs no token.
        to = self.site.directory / "state/admin-lb/socket" if isinstance(self.peer, Ours) else self.site.admin_port
        host = "localhost" if isinstance(to, Path) else f"127.0.0.1:{to}"
        status, body, _ = exchange.get(to, path, host=host, coding="gzip")
        if status != 200 or not body:
            raise Failure(f"{path} gives {status} and {len(body)} bytes")
        return body


def _port(application: Feature) -> str:
    return str(application.endpoint).rpartition(":")[2]
