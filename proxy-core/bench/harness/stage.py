"""What a comparison needs around the proxies: a directory, a certificate, the origins and the load generators."""

import os
import tempfile
from contextlib import ExitStack, suppress
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path

from harness import certificate, exchange, features, machine, origin, peers
from harness.features import Feature
from harness.fixtures import Fixtures
from harness.generator import Target
from harness.load import Load
from harness.peers import Nginx, Ours, Peer, Site
from harness.process import Process, enter_own_network
from harness.scenarios import HOST, Scenario


def isolate_network() -> bool:
    """Moves this process into its own network namespace. Returns False if that is not permitted."""
    if not enter_own_network():
        return False
    # BBR paces even loopback. Reno is the only algorithm that every namespace may choose.
    with suppress(OSError):
        Path("/proc/sys/net/ipv4/tcp_congestion_control").write_text("reno")
    return True


def takes_part(peer: Peer, scenario: Scenario) -> bool:
    return isinstance(peer, Ours) or peer.name in scenario.peers


@dataclass
class Running:
    """A proxy that has answered its first request."""

    peer: Peer
    process: Process
    site: Site
    far_end: Process | None = None  # of its tunnel, once a scenario has needed it

    def target(self, scenario: Scenario) -> Target:
        feature = self.site.feature(scenario.feature)
        host = feature.domain if feature else HOST
        if feature and feature.relay:
            return Target(self.site.relay_ports[feature.name], host, feature.relay == "tls")
        ports = {"http": self.site.http_port, "https": self.site.https_port, "tcp": self.site.tcp_port}
        return Target(ports[scenario.listener], host, scenario.listener == "https")

    def processes(self, scenario: Scenario) -> list[Process]:
        """Returns those whose CPU time counts."""
        return [self.process, self.far_end] if self.far_end and scenario.feature == "tunnel" else [self.process]


class Stage:
    """The proxies get one CPU, and everything else the other. Closing the stack removes all processes and files."""

    def __init__(self, stack: ExitStack) -> None:
        self._stack = stack
        self.cpus, self.ports = machine.choose_cpus(), machine.Ports()
        stack.callback(os.sched_setaffinity, 0, os.sched_getaffinity(0))
        os.sched_setaffinity(0, {self.cpus.load})
        self.directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="scrimp-bench-")))
        self.load = Load(self.cpus.load, self.directory)
        stack.callback(self.load.disconnect)
        self.certificate = certificate.make(self.directory)
        self.endpoints = (self.ports.free(), self.ports.free())
        stack.callback(origin.start(self.new_directory(), self.endpoints, self.cpus.load).stop)

    @cached_property
    def _fixtures(self) -> Fixtures:
        directory = self.new_directory()
        return Fixtures(self._stack, directory, self.cpus.load, self.ports, self.certificate, self.load.generator)

    def new_directory(self) -> Path:
        return Path(tempfile.mkdtemp(dir=self.directory))

    def feature(self, scenario: Scenario) -> Feature | None:
        """Returns the scenario's feature, whose files and servers then exist."""
        return self._fixtures.feature(scenario.feature) if scenario.feature else None

    def site(self, encrypted: bool) -> Site:
        """Returns the plain site with new ports."""
        return Site(
            self.new_directory(),
            http_port=self.ports.free(),
            https_port=self.ports.free(),
            tcp_port=self.ports.free(),
            admin_port=self.ports.free(),
            certificate=self.certificate if encrypted else None,
            endpoints=(f"127.0.0.1:{self.endpoints[0]}", f"127.0.0.1:{self.endpoints[1]}"),
        )

    def start(self, peer: Peer, scenarios: list[Scenario]) -> Running:
        """Starts a proxy with only the features that it needs for the scenarios."""
        own = [scenario for scenario in scenarios if takes_part(peer, scenario)]
        site = self.site(any(scenario.listener == "https" or scenario.feature for scenario in own))
        for name in dict.fromkeys(scenario.feature for scenario in own if scenario.feature):
            site = self._with_feature(site, peer, self._fixtures.feature(name))
        process = self.launch(site.directory, *peer.command(site))
        exchange.await_answer(peer.name, process, site.http_port)
        return Running(peer, process, site)

    def _with_feature(self, site: Site, peer: Peer, feature: Feature) -> Site:
        if feature.relay:
            # Scrimp LB passes TLS through at the port where it also ends TLS.
            port = site.https_port if feature.relay == "tls" and isinstance(peer, Ours) else self.ports.free()
            site = replace(site, relay_ports={**site.relay_ports, feature.name: port})
        if feature.name == "tunnel":
            site = replace(site, tunnel_port=self.ports.free())
            if not isinstance(peer, Ours):
                feature = features.near_end(feature, site.tunnel_port)
        return replace(site, features=(*site.features, feature))

    def launch(self, directory: Path, command: list[str], additions: dict[str, str]) -> Process:
        """Starts a command on the proxies' CPU, with its log in the directory."""
        process = Process(command, self.cpus.proxy, directory / "log", peers.environment(additions))
        self._stack.callback(process.stop)
        return process

    def prepare(self, running: Running, scenario: Scenario) -> None:
        """Starts the far end of the proxy's tunnel, if the scenario is the first to need it."""
        if scenario.feature != "tunnel" or (running.far_end and not running.far_end.ended()):
            return
        tunnel = self._fixtures.feature("tunnel")
        far = replace(self.site(encrypted=True), https_port=running.site.tunnel_port, features=(tunnel,))
        if isinstance(running.peer, Ours):
            command = peers.tunnel_backend(running.peer, running.site, far.directory)
        else:
            command = Nginx().command(replace(far, logs=False))
        running.far_end = self.launch(far.directory, *command)
        to, name = running.target(scenario), f"the tunnel of {running.peer.name}"
        exchange.await_answer(name, running.far_end, to.port, "/body/small", to.host, encrypted=True, pause=0.5)
