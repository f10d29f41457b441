"""Memory with the options for a machine of 512 MB: idle, as a site, and under floods in a control group of 192 MB."""

import json
import re
import resource
import socket
import ssl
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from figures.report import markdown, memory_cell, title
from harness import cgroup, exchange, peers
from harness.failure import Failure
from harness.generator import Target
from harness.peers import Native, Ours
from harness.process import Process
from harness.procfs import megabytes
from harness.scenarios import BY_NAME, HOST
from harness.stage import Stage

_MB = 1 << 20
_LIMIT_MB = 192
_SETTLE_SECONDS = 6
_APPLICATIONS = 10
_IDLE_CONNECTIONS = 4000
_SLOW_DOWNLOADS = 1000


def _start(stack: ExitStack, stage: Stage, ours: Ours, role: str, configuration: dict, group: Path | None) -> Process:
    home = stage.new_directory()
    file = home / "scrimp.json"
    common = {"bind-address": "127.0.0.1", "admin-address": "127.0.0.1:0", "resolver": "dummy"}
    file.write_text(json.dumps(common | configuration))
    command = [*ours.program(role, file), role, "-c", str(file)]
    mapped = [ours.executable] if isinstance(ours, Native) else [ours.jar, *ours.archives.glob("*.jsa")]
    if group:
        for cached in mapped:
            cgroup.evict(cached)
        command = cgroup.confine(group, command)
    process = Process(
        command, stage.cpus.proxy, home / "log", peers.environment({"STATE_DIRECTORY": str(home / "state")})
    )
    stack.callback(process.stop)
    return process


def _queued_megabytes(port: int, origin_port: int) -> float:
    """Returns the data in the load balancer's sockets, both to its clients and to the origin."""
    queued = 0
    for file in Path("/proc/net").glob("tcp*"):
        for line in file.read_text().splitlines()[1:]:
            _, local, remote, _, queues, *_ = line.split()
            if local.endswith(f":{port:04X}") or remote.endswith(f":{origin_port:04X}"):
                queued += sum(int(queue, 16) for queue in queues.split(":"))
    return queued / _MB


@contextmanager
def _peaks(sample: Callable[[], tuple[float, ...]]) -> Iterator[list[float]]:
    """Yields a list that holds the highest value so far of each sampled figure."""
    done, peaks = threading.Event(), list(sample())

    def watch() -> None:
        while not done.wait(0.5):
            peaks[:] = map(max, peaks, sample())

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield peaks
    finally:
        done.set()
        watcher.join()


def _hold(stack: ExitStack, port: int, path: str, count: int) -> None:
    """TLS clients that send one request and never read. The load balancer may close those that it has no room for."""
    context = ssl._create_unverified_context()

    def connect(i: int) -> None:
        with suppress(OSError):
            plain = stack.enter_context(socket.socket())
            plain.settimeout(10)
            plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            plain.bind((f"127.0.0.{2 + i % 200}", 0))
            plain.connect(("127.0.0.1", port))
            client = stack.enter_context(context.wrap_socket(plain, server_hostname=HOST))
            client.sendall(f"GET {path} HTTP/1.1\r\nHost: {HOST}\r\n\r\n".encode())

    with ThreadPoolExecutor(16) as threads:
        list(threads.map(connect, range(count)))


def _measure(stack: ExitStack, stage: Stage, ours: Ours) -> dict[str, str]:
    """Returns the cell of each row."""
    port, plain, cluster, origin_port = stage.ports.free(), stage.ports.free(), stage.ports.free(), stage.endpoints[0]
    domains = [HOST, *(f"site{i}.example.com" for i in range(1, _APPLICATIONS))]
    common = {"listen-port": port, "address": [f"127.0.0.1:{origin_port}"]}
    local = [{"name": f"site{i}", "domains": [domain], **common} for i, domain in enumerate(domains)]
    settings = {
        "limits": {"memory": ours.memory} if ours.memory else {},
        "certificates": [{"chain": str(stage.certificate.chain), "key": str(stage.certificate.key)}],
        "plain-ports": [plain],
        "allowed-listen-ports": [plain],
        "https-redirect-port": "off",
        "static-backends": local,
    }
    group = cgroup.create(stack, _LIMIT_MB)
    balancer = _start(stack, stage, ours, "lb", {"port": cluster, "open-cluster": True, **settings}, group)
    announced = [{"name": "plain", "domains": [HOST], "listen-port": plain, "port": origin_port}]
    member = {"port": 0, "provider": "manual", "provider-config": {"addresses": [f"127.0.0.1:{cluster}"]}}
    backend = _start(stack, stage, ours, "backend", member | {"applications": announced}, None)
    exchange.await_answer(ours.name, balancer, plain)
    exchange.get(port, "/small", encrypted=True)
    time.sleep(_SETTLE_SECONDS)
    cells = {
        "Idle backend": memory_cell(*megabytes(backend.pid)),
        f"Idle load balancer with {_APPLICATIONS} applications and HTTPS": memory_cell(*megabytes(balancer.pid)),
    }
    with _peaks(lambda: megabytes(balancer.pid)) as site:
        stage.load.send_or_fail(BY_NAME["site"], [Target(port, HOST, True)], 5)
    with (
        _peaks(lambda: (*megabytes(balancer.pid), _queued_megabytes(port, origin_port))) as flood,
        ExitStack() as clients,
    ):
        _hold(clients, port, "/small", _IDLE_CONNECTIONS)
        _hold(clients, port, "/1m", _SLOW_DOWNLOADS)
        stage.load.h2load(BY_NAME["h2"].load, Target(port, HOST, True), 100, ["--clients=64", "--duration=3"], 3)
    if balancer.ended() or re.search("OutOf(Direct)?MemoryError", balancer.log.read_text("utf-8", "replace")):
        raise Failure(f"{ours.name} ran out of memory or ended under the floods: {balancer.last_words()}")
    exchange.await_answer(ours.name, balancer, plain)
    floods = f"{_IDLE_CONNECTIONS:,} idle clients, {_SLOW_DOWNLOADS:,} stalled downloads and an HTTP/2 flood"
    return cells | {
        "Its peak in the first seconds as a site": memory_cell(*site),
        f"Its peak with {floods}": memory_cell(*flood[:2]),
        "Peak of the data in its sockets, in addition": f"{flood[2]:.0f}",
        "Survived without `OutOfMemoryError`": f"in a control group of {_LIMIT_MB} MB" if group else "without a limit",
    }


def table(contestants: list[Ours], say: Callable[[str], None]) -> str:
    """Measures each contestant once."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 65_536), hard))
    columns = []
    for ours in contestants:
        say(f"memory: {ours.name}")
        with ExitStack() as stack:
            columns.append(_measure(stack, Stage(stack), ours))
    rows = [[row, *(column[row] for column in columns)] for row in columns[0]]
    return markdown(["Resident MB (of which anonymous)", *(title(ours.name) for ours in contestants)], rows)
