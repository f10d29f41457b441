"""Memory of proxies that have little to do, and the time until their first answer."""

import json
import os
import resource
import shutil
import socket
import ssl
import statistics
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path

import certificate
import exchange
import machine
import origin
import peers as peers_module
from failure import Failure
from peers import Peer, Scrimp, Site
from process import Process
from procfs import Cpu, pss_kib
from scenarios import HOST

_REQUEST = f"GET /small HTTP/1.1\r\nHost: {HOST}\r\n\r\n".encode()
_ANSWER_SECONDS = 10


@dataclass(frozen=True)
class SizePlan:
    peers: list[Peer]
    starts: int
    connections: int
    settle_seconds: int  # until an idle process is measured
    cpus: machine.Cpus


@dataclass
class Sizes:
    """What was seen of one program."""

    name: str
    first_seconds: list[float] = field(default_factory=list)
    first_cpu_seconds: list[float] = field(default_factory=list)
    ready_seconds: list[float] = field(default_factory=list)
    idle_kib: int = 0
    plain_kib: int | None = None
    tls_kib: int | None = None

    def row(self) -> str:
        firsts = (self.first_seconds, self.first_cpu_seconds, self.ready_seconds)
        first = " | ".join(f"{statistics.median(seconds):.2f}" if seconds else "–" for seconds in firsts)
        sizes = [f"{kib / 1024:.0f}" if kib else "–" for kib in (self.idle_kib, self.plain_kib, self.tls_kib)]
        return f"| {self.name} | {first} | {' | '.join(sizes)} |"


def measure(plan: SizePlan, say: Callable[[str], None]) -> None:
    """Prints the table at the end."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    needed = plan.connections + 100
    if hard != resource.RLIM_INFINITY and hard < needed:
        raise Failure(f"--connections {plan.connections} needs {needed} open files; allowed are {hard} (ulimit -Hn)")
    resource.setrlimit(resource.RLIMIT_NOFILE, (needed, hard))
    with ExitStack() as stack:
        directory = Path(tempfile.mkdtemp(prefix="scrimp-sizes-"))
        stack.callback(shutil.rmtree, directory, ignore_errors=True)
        ports = machine.Ports()
        endpoints = (ports.free(), ports.free())
        (directory / "origin").mkdir()
        server = origin.start(directory / "origin", endpoints, plan.cpus.load)
        stack.callback(server.stop)
        shown = certificate.make(directory)
        seen = []
        for peer in plan.peers:
            home = directory / peer.name
            home.mkdir()
            addresses = tuple(f"127.0.0.1:{port}" for port in endpoints)
            site = Site(home, ports.free(), ports.free(), ports.free(), shown, addresses, ports.free())
            say(f"{peer.name} …")
            seen += _measure(plan, peer, site, ports)
        facts = ", ".join(f"{value}" for key, value in machine.facts().items() if key == "cpu")
        say(f"\n{facts}; each program has one CPU. Memory in MB (PSS: what processes share is divided among them).\n")
        many = f"{plan.connections:,}"
        say(f"| | first answer, s | CPU time until then, s | ready, s | idle | {many} idle connections | {many} by TLS |")
        say("|---|---|---|---|---|---|---|")
        for sizes in seen:
            say(sizes.row())


def _measure(plan: SizePlan, peer: Peer, site: Site, ports: machine.Ports) -> list[Sizes]:
    sizes = Sizes(peer.name)
    for _ in range(plan.starts):
        process, begun = _start(plan, peer, site)
        try:
            sizes.first_seconds.append(time.monotonic() - begun)
            sizes.first_cpu_seconds.append(sum(Cpu().session(process.pid)))
            if isinstance(peer, Scrimp):
                exchange.await_ready(peer.name, process, site.admin_port)
                sizes.ready_seconds.append(time.monotonic() - begun)
        finally:
            process.stop()
    found = [sizes]
    for encrypted in (False, True):
        cluster_port = ports.free()
        process, _ = _start(plan, peer, site, cluster_port)
        backend = None
        try:
            if isinstance(peer, Scrimp) and not encrypted:
                backend = _backend(plan, peer, site, cluster_port)
            time.sleep(plan.settle_seconds)
            if not encrypted:
                sizes.idle_kib = pss_kib(process.pid)
            if backend:
                found.append(Sizes(f"{peer.name}, backend", idle_kib=pss_kib(backend.pid)))
            with _connections(plan.connections, site.https_port if encrypted else site.http_port, encrypted):
                kib = pss_kib(process.pid)
            if encrypted:
                sizes.tls_kib = kib
            else:
                sizes.plain_kib = kib
        finally:
            process.stop()
            if backend:
                backend.stop()
    return found


def _start(plan: SizePlan, peer: Peer, site: Site, cluster_port: int = 0) -> tuple[Process, float]:
    """Returns after the first answer, with the moment of the start."""
    command, additions = peer.command(site)
    if isinstance(peer, Scrimp):
        file = site.directory / "scrimp.json"
        configuration = json.loads(file.read_text())
        configuration["port"] = cluster_port
        file.write_text(json.dumps(configuration))
    start = time.monotonic()
    process = Process(command, plan.cpus.proxy, site.directory / "log", peers_module.environment(additions))
    try:
        exchange.await_answer(peer.name, process, site.http_port)
    except BaseException:
        process.stop()
        raise
    return process, start


def _backend(plan: SizePlan, peer: Scrimp, site: Site, cluster_port: int) -> Process:
    """A backend in the cluster of the load balancer. Its application is there, but gets no requests."""
    options = peers_module.packaged_options(peer.java, peer.jar, "backend", site.directory / "scrimp.json", peer.archives)
    command = [peer.java, *options, "-jar", str(peer.jar), "backend"]
    command += ["--join", f"127.0.0.1:{cluster_port}", "--admin-address", "127.0.0.1:0"]
    command += ["--app", f"idle={site.endpoints[0].rpartition(':')[2]},idle.example.com@{site.http_port}"]
    environment = peers_module.environment({"SCRIMP_BIND_ADDRESS": "127.0.0.1", "SCRIMP_PORT": "0"})
    return Process(command, plan.cpus.proxy, site.directory / "backend.log", environment)


class _connections:
    """Idle keep-alive connections, each after one request."""

    def __init__(self, count: int, port: int, encrypted: bool) -> None:
        self._stack = ExitStack()
        context = ssl._create_unverified_context() if encrypted else None
        with self._stack:
            for i in range(count):
                # One address of loopback has too few ports for more than some ten thousand.
                source = (f"127.0.0.{2 + i // 4000}", 0)
                connection = socket.create_connection(("127.0.0.1", port), _ANSWER_SECONDS, source)
                # Else the request waits for the acknowledgement of the TLS handshake's end, 40 ms each time.
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                if context:
                    connection = context.wrap_socket(connection, server_hostname=HOST)
                self._stack.callback(connection.close)
                connection.sendall(_REQUEST)
                if not connection.recv(4096).startswith(b"HTTP/1.1 200"):
                    raise Failure(f"connection {i + 1} got no answer")
            self._stack = self._stack.pop_all()

    def __enter__(self) -> None:
        pass

    def __exit__(self, *unused: object) -> None:
        self._stack.close()
