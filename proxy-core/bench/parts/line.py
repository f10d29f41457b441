"""Measures uploads and tunnels on an emulated long line, as a share of plain TCP on the same line.

Each contestant has a line of its own to a separate network namespace, the far side. The line delays IP packets, so the
kernel's congestion control and socket buffers behave as they do over a real distance."""

import ctypes
import fcntl
import http.client
import http.server
import json
import os
import queue
import random
import secrets
import socket
import struct
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from functools import cache, partial
from pathlib import Path

from figures.report import markdown
from harness import certificate, exchange, machine, origin, peers, process, tools
from harness.failure import Failure
from harness.process import Process
from harness.scenarios import HOST

_MBIT = 200
_BYTES = 20_000_000
_CUT_SECONDS = 4
_PAUSED_DOWNLOADS = 4
_PAUSE_AFTER_BYTES = 10_000_000  # late enough for a download to have reached full speed
_LINES_AT_ONCE = 3
_APPLICATION_PORT, _H2C_PORT = 8000, 8001
_TUNNEL, _FAR_H1, _FAR_H2 = "tunnel.example.com", "h1.example.com", "h2.example.com"
_TUNSETIFF, _IFF_TUN_NO_PI = 0x400454CA, 0x1001


@dataclass(frozen=True)
class Condition:
    title: str
    millis: int
    loss: float = 0
    later_millis: int = 0  # the round trip after the first quarter of a transfer
    paused: bool = False


# The delay decreases, because BBR on a tunnel's lasting connections would remember a shorter one for ten seconds.
_USUAL = Condition("100 ms", 100)
CONDITIONS = (
    Condition("200 ms", 200),
    _USUAL,
    Condition("100 ms, paused downloads", 100, paused=True),
    Condition("100 ms, 1 % loss", 100, loss=0.01),
    Condition("20 ms", 20),
    Condition("20, then 100 ms", 20, later_millis=100),
)


class Line:
    """A line from this process's network namespace to a new one."""

    def __init__(self, stack: ExitStack, program: Path, number: int) -> None:
        self.near_address, self.far_address = f"10.9.{number}.1", f"10.9.{number}.2"
        self._name = f"line{number}"
        self._near = self._far = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        ends = [self._open_device(self.near_address)]
        with self.far_side():
            process.enter_own_network()
            self._far = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
            ends.append(self._open_device(self.far_address))
        command = [program, *map(str, ends), str(_MBIT)]
        self._emulator = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, pass_fds=ends, bufsize=0))
        self.set(CONDITIONS[0].millis)

    def _open_device(self, address: str) -> int:
        device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(device, _TUNSETIFF, struct.pack("16sH22x", self._name.encode(), _IFF_TUN_NO_PI))
        _ip(f"address add {address}/24 dev {self._name}")
        _ip(f"link set {self._name} txqueuelen 10000 up")
        Path(f"/proc/sys/net/ipv4/conf/{self._name}/route_localnet").write_text("1")
        Path("/proc/sys/net/ipv4/tcp_no_metrics_save").write_text("1")
        return device

    def extend_loopback(self) -> None:
        """Makes 127.0.0.1 on the far side lead across the line, because the peers listen only on that address."""
        with self.far_side():
            _ip("address flush dev lo")
            _ip(f"route add 127.0.0.1 dev {self._name} src {self.far_address}")
        self.near_address = "127.0.0.1"

    def set(self, millis: int, loss: float = 0) -> None:
        self._emulator.stdin.write(f"{millis} {loss}\n".encode())

    @contextmanager
    def far_side(self) -> Iterator[None]:
        """Sockets and processes that this thread creates within the block belong to the far side."""
        setns = ctypes.CDLL(None).setns
        setns(self._far, 0)
        try:
            yield
        finally:
            setns(self._near, 0)


def _ip(arguments: str) -> None:
    subprocess.run([tools.path_of("ip"), *arguments.split()], check=True)


@cache
def _body() -> bytes:
    return random.Random(1).randbytes(_BYTES)


def _receive(line: Line, condition: Condition, read: Callable[[int], bytes]) -> float:
    """Returns the Mbit/s of a body from its first byte on, or 0 if it is damaged or incomplete."""
    count, began, later_millis = len(read(1)), time.monotonic(), condition.later_millis
    while count < _BYTES and time.monotonic() - began < _CUT_SECONDS:
        part = read(min(65536, _BYTES - count))
        if not part or not _body().startswith(part, count):
            return 0
        count += len(part)
        if later_millis and count > _BYTES / 4:
            line.set(later_millis)
            later_millis = 0
    return count * 8e-6 / (time.monotonic() - began)


class _Application(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    receivers: dict[str, Callable] = {}  # by the path of an expected upload

    def handle(self) -> None:
        with suppress(OSError):
            super().handle()

    def do_GET(self) -> None:
        body = _body() if self.path == "/body" else b""
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % len(body))
        self.wfile.write(body)

    def do_PUT(self) -> None:
        self.receivers.pop(self.path)(self.rfile.read)
        self.wfile.write(b"HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")
        self.close_connection = True


def _serve_application(stack: ExitStack) -> None:
    server = stack.enter_context(http.server.ThreadingHTTPServer(("", _APPLICATION_PORT), _Application))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    stack.callback(server.shutdown)


@dataclass
class Contestant:
    name: str
    line: Line
    file: Path
    http_port: int
    paused_host: str = HOST
    transfers: dict[str, Callable[[Condition], float]] = field(default_factory=dict)
    further: dict[str, Callable[[Condition], float]] = field(default_factory=dict)  # measured at 100 ms only

    def upload(self, scheme: str, host: str, port: int, version: str, condition: Condition) -> float:
        path, result = "/" + secrets.token_hex(8), queue.Queue()
        _Application.receivers[path] = lambda read: result.put(_receive(self.line, condition, read))
        command = [tools.path_of("curl"), "-sk", version, "--noproxy", "*", "-H", "Expect:", "-H", f"Host: {host}"]
        command += ["-T", self.file, "--connect-to", f"::{self.line.near_address}:{port}", f"{scheme}://{host}{path}"]
        with ExitStack() if host == _TUNNEL else self.line.far_side():
            curl = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        try:
            return result.get(timeout=3 * _CUT_SECONDS)
        except queue.Empty:
            return 0
        finally:
            curl.kill()
            curl.wait()

    def add_uploads(self, https_port: int) -> None:
        for version in ("1.1", "2"):
            upload = partial(self.upload, "https", HOST, https_port, f"--http{version}")
            self.transfers[f"HTTP/{version} upload"] = upload

    @contextmanager
    def request(self, host: str) -> Iterator[http.client.HTTPResponse]:
        with socket.socket() as client:
            client.settimeout(3 * _CUT_SECONDS)
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 128 * 1024)
            client.connect((self.line.near_address, self.http_port))
            client.sendall(f"GET /body HTTP/1.1\r\nHost: {host}\r\n\r\n".encode())
            with http.client.HTTPResponse(client) as response:
                response.begin()
                yield response

    def download(self, host: str, condition: Condition) -> float:
        with suppress(OSError), self.request(host) as response:
            return _receive(self.line, condition, response.read)
        return 0

    def measure(self) -> dict[tuple[str, Condition], float]:
        rates = {}
        for condition in CONDITIONS:
            with ExitStack() as paused:
                for _ in range(_PAUSED_DOWNLOADS if condition.paused else 0):
                    paused.enter_context(self.request(self.paused_host)).read(_PAUSE_AFTER_BYTES)
                for title, transfer in (self.transfers | (self.further if condition == _USUAL else {})).items():
                    self.line.set(condition.millis, condition.loss)
                    rates[title, condition] = transfer(condition)
        return rates


class _Setup:
    """Starts the contestants, which run until the stack is closed."""

    def __init__(self, stack: ExitStack) -> None:
        self._stack, self._ports, self._lines = stack, machine.Ports(), 0
        self._directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="scrimp-line-")))
        self._certificate = certificate.make(self._directory)
        (self._directory / "body").write_bytes(_body())
        tools.compile_c("line.c", self._directory / "line")
        _serve_application(stack)
        self.waits: list[Callable[[], None]] = []

    def _contestant(self, name: str, http_port: int) -> tuple[Contestant, Path]:
        self._lines += 1
        home = self._directory / str(self._lines)
        home.mkdir()
        line = Line(self._stack, self._directory / "line", self._lines)
        return Contestant(name, line, self._directory / "body", http_port), home

    def _start(self, command: list[str], log: Path, environment: dict[str, str]) -> Process:
        started = Process(command, None, log, peers.environment(environment))
        self._stack.callback(started.stop)
        return started

    def plain(self) -> Contestant:
        contestant, _ = self._contestant("no proxy", _APPLICATION_PORT)
        contestant.transfers["Plain TCP"] = partial(contestant.upload, "http", HOST, _APPLICATION_PORT, "--http1.1")
        return contestant

    def peer(self, peer: peers.Peer) -> Contestant:
        plain, encrypted, raw = (self._ports.free() for _ in range(3))
        contestant, home = self._contestant(peer.name, plain)
        contestant.line.extend_loopback()
        endpoints = (f"127.0.0.1:{_APPLICATION_PORT}", f"127.0.0.2:{_APPLICATION_PORT}")
        command, environment = peer.command(peers.Site(home, plain, encrypted, raw, self._certificate, endpoints))
        if peer.name == "nginx":
            file, streaming = home / "nginx.conf", "http { client_max_body_size 0; proxy_request_buffering off;"
            file.write_text(file.read_text().replace("http {", streaming))
        started = self._start(command, home / "log", environment)
        self.waits.append(partial(exchange.await_answer, peer.name, started, plain))
        contestant.add_uploads(encrypted)
        return contestant

    def scrimp(self, java: str, name: str, jar: Path) -> Contestant:
        plain, encrypted, raw, cluster = (self._ports.free() for _ in range(4))
        contestant, home = self._contestant(name, plain)
        line, secret = contestant.line, secrets.token_urlsafe(32)

        def start(role: str, configuration: dict, *flags: str) -> Process:
            file = home / f"{role}.json"
            file.write_text(json.dumps({"admin-address": "127.0.0.1:0", **configuration}))
            command = [java, *peers.packaged_options(java, jar, role, file), "-jar", str(jar), role, "-c", str(file)]
            environment = {"STATE_DIRECTORY": str(home / role), "SCRIMP_CLUSTER_SECRET": secret}
            return self._start([*command, *flags], home / f"{role}.log", environment)

        def application(host: str, port: int, protocol: str, address: str) -> dict:
            common = {"name": host.partition(".")[0], "listen-port": port, "protocol": protocol, "address": [address]}
            return common if protocol == "tcp" else common | {"domains": [host]}

        settings = {
            "static-backends": [
                application(HOST, encrypted, "http", f"127.0.0.1:{_APPLICATION_PORT}"),
                application("raw", raw, "tcp", f"127.0.0.1:{_APPLICATION_PORT}"),
                application(_FAR_H1, plain, "http", f"{line.far_address}:{_APPLICATION_PORT}"),
                application(_FAR_H2, plain, "h2c", f"{line.far_address}:{_H2C_PORT}"),
            ],
            "tls-chain-location": str(self._certificate.chain),
            "tls-key-location": str(self._certificate.key),
            "plain-ports": [plain],
            "allowed-listen-ports": [plain, encrypted, raw],
            "https-redirect-port": "off",
            "access-log": {"format": "off"},
        }
        own = {"bind-address": line.near_address, "port": cluster, "provider": "dummy", "resolver": "dummy"}
        balancer = start("lb", own | settings)
        with line.far_side():
            _serve_application(self._stack)
            self._start_h2c_endpoint(home)
            flags = ["--join", f"{line.near_address}:{cluster}", "--tunnel=on"]
            flags += ["--app", f"tunnel={_APPLICATION_PORT},{_TUNNEL}@{plain}"]
            backend = start("backend", {"bind-address": line.far_address, "port": 0}, *flags)
        for host, needed in ((_FAR_H1, balancer), (_TUNNEL, backend)):
            self.waits.append(partial(exchange.await_answer, name, needed, plain, host=host))
        contestant.paused_host = _TUNNEL
        contestant.add_uploads(encrypted)
        contestant.transfers["Tunnel download"] = partial(contestant.download, _TUNNEL)
        contestant.transfers["Tunnel upload"] = partial(contestant.upload, "http", _TUNNEL, plain, "--http1.1")
        contestant.further = {
            "Upload to a TCP application": partial(contestant.upload, "http", HOST, raw, "--http1.1"),
            "Download from a distant HTTP/1.1 endpoint": partial(contestant.download, _FAR_H1),
            "Download from a distant HTTP/2 endpoint": partial(contestant.download, _FAR_H2),
        }
        return contestant

    def _start_h2c_endpoint(self, home: Path) -> None:
        file = home / "nginx.conf"
        file.write_text(f"""{origin.nginx_main(home)} events {{}}
http {{ access_log off; {origin.temporary_paths(home)} server {{ listen {_H2C_PORT} http2; root {self._directory}; }} }}
""")
        self._start([tools.path_of("nginx"), "-e", f"{home}/error.log", "-c", str(file)], home / "nginx.log", {})


def table(java: str, jars: dict[str, Path], say: Callable[[str], None], others: Sequence[peers.Peer] = ()) -> str:
    if not os.path.exists("/dev/net/tun") or not process.enter_own_network():
        raise Failure("the emulated line needs root and /dev/net/tun")
    with ExitStack() as stack:
        setup = _Setup(stack)
        contestants = [setup.plain(), *(setup.scrimp(java, name, jar) for name, jar in jars.items())]
        contestants += map(setup.peer, others)
        for wait in setup.waits:
            wait()
        say("line: measuring transfers …")
        with ThreadPoolExecutor(_LINES_AT_ONCE) as pool:
            results = list(pool.map(Contestant.measure, contestants))

    def cell(rate: float | None, condition: Condition) -> str:
        plain = results[0]["Plain TCP", condition]
        if rate is None:
            return ""
        return f"{100 * rate / plain:.0f} % ({rate:.0f})" if rate and plain else "failed"

    rows = []
    for title in dict.fromkeys(title for rates in results for title, _ in rates):
        for contestant, rates in zip(contestants, results):
            cells = [cell(rates.get((title, condition)), condition) for condition in CONDITIONS]
            if any(cells):
                rows.append([title, contestant.name, *cells])
    control = Path("/proc/sys/net/ipv4/tcp_congestion_control").read_text().strip()
    return markdown(["", "", *(condition.title for condition in CONDITIONS)], rows) + (
        f"\n\nShare of plain TCP (and Mbit/s) on a {_MBIT} Mbit/s line with {control}. Each figure is one transfer of"
        f" {_BYTES // 10**6} MB, timed from its first byte for at most {_CUT_SECONDS} s."
        " A tunnel can exceed 100 % because its connections are already warm."
        f" The {_PAUSED_DOWNLOADS} paused downloads use the tunnel if there is one."
    )
