"""What a comparison needs around the proxies: a directory, a certificate, the origin and the load generators."""

import os
import tempfile
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from pathlib import Path

from harness import certificate, exchange, machine, origin, peers
from harness.load import Load
from harness.peers import Peer, Site
from harness.process import Process, enter_own_network
from harness.scenarios import Scenario


def isolate_network() -> None:
    """Moves this process into its own network namespace, if that is permitted."""
    if enter_own_network():
        # BBR paces even loopback. Reno is the only algorithm that every namespace may choose.
        with suppress(OSError):
            Path("/proc/sys/net/ipv4/tcp_congestion_control").write_text("reno")


@dataclass(frozen=True)
class Running:
    """A proxy that has answered its first request."""

    peer: Peer
    process: Process
    site: Site

    def port(self, scenario: Scenario) -> int:
        if scenario.encrypted():
            return self.site.https_port
        return self.site.tcp_port if scenario.protocol == "tcp" else self.site.http_port


class Stage:
    """The proxies get one CPU, and everything else the other. Closing the stack removes all processes and files."""

    def __init__(self, stack: ExitStack) -> None:
        self._stack = stack
        self.cpus, self.ports = machine.choose_cpus(), machine.Ports()
        stack.callback(os.sched_setaffinity, 0, os.sched_getaffinity(0))
        os.sched_setaffinity(0, {self.cpus.load})
        self.directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="scrimp-bench-")))
        self.load = Load(self.cpus.load, self.directory)
        self.certificate = certificate.make(self.directory)
        self.endpoints = (self.ports.free(), self.ports.free())
        stack.callback(origin.start(self.new_directory(), self.endpoints, self.cpus.load).stop)

    def new_directory(self) -> Path:
        return Path(tempfile.mkdtemp(dir=self.directory))

    def site(self, scenarios: list[Scenario]) -> Site:
        """Returns a site with new ports and with only the features that the scenarios use."""
        home, protocols = self.new_directory(), {scenario.protocol for scenario in scenarios}
        return Site(
            home,
            http_port=self.ports.free(),
            https_port=self.ports.free(),
            tcp_port=self.ports.free(),
            admin_port=self.ports.free(),
            certificate=self.certificate if any(scenario.encrypted() for scenario in scenarios) else None,
            endpoints=tuple(f"127.0.0.1:{port}" for port in self.endpoints),
            files=origin.write_files(home) if {"files", "copies"} & set(protocols) else None,
            gzip="gzip" in protocols,
            cache=bool({"cache", "cache-tls", "copies"} & set(protocols)),
            http3="h3" in protocols,
        )

    def start(self, peer: Peer, scenarios: list[Scenario]) -> Running:
        site = self.site(scenarios)
        command, additions = peer.command(site)
        process = Process(command, self.cpus.proxy, site.directory / "log", peers.environment(additions))
        self._stack.callback(process.stop)
        exchange.await_answer(peer.name, process, site.http_port)
        return Running(peer, process, site)
