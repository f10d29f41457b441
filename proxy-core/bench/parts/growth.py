"""CPU time that one change of one application costs a load balancer, with few and with many applications."""

import glob
import http.client
import http.server
import json
import os
import shutil
import socket
import statistics
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from harness import exchange, peers, procfs
from harness.failure import Failure, Missing
from harness.process import Process, enter_own_network

SIZES = (100, 1_000)
_MEMORY = "512m"  # the same for all sizes, so that the JVMs have the same options
_AFTER_SECONDS = 1.2  # files are saved within a second of a change
_IDLE_ROUNDS = 7
_PATIENCE_SECONDS = 120
_HTTP, _ADMIN, _CLUSTER, _ORIGIN = 80, 9494, 7800, 8081


class _Origin(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *unused: object) -> None:
        pass


class Database:
    """A PostgreSQL server of our own. It refuses to run as root, so it runs as nobody."""

    def __init__(self, stack: ExitStack, directory: Path) -> None:
        found = sorted(glob.glob("/usr/lib/postgresql/*/bin/initdb"))
        if not found:
            raise Missing("PostgreSQL is missing: apt-get install --no-install-recommends postgresql")
        self._bin = Path(found[-1]).parent
        data = directory / "database"
        data.mkdir()
        shutil.chown(data, "nobody")
        user = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
        _run([*user, found[-1], "-D", str(data), "-U", "postgres", "-E", "UTF8", "--no-locale", "--no-sync"])
        command = [*user, str(self._bin / "postgres"), "-D", str(data), "-F", "-k", ""]
        stack.callback(Process(command, None, directory / "database.log").stop)
        ready = [str(self._bin / "pg_isready"), "-q", "-h", "127.0.0.1"]
        _until("PostgreSQL", lambda: subprocess.run(ready, check=False).returncode == 0)
        self.sql("CREATE ROLE scrimp LOGIN")

    def sql(self, statement: str) -> None:
        _run([str(self._bin / "psql"), "-h", "127.0.0.1", "-U", "postgres", "-c", statement])


class Fleet:
    """A load balancer with its applications in PostgreSQL, and a backend that announces one more."""

    def __init__(self, directory: Path, size: int) -> None:
        self.directory, self._size = directory, size
        self._changes = 0

    def start(self, stack: ExitStack, java: str, jar: Path, memory: str = _MEMORY) -> None:
        """Moves the calling thread into a network of its own. Only that thread can use the fleet."""
        if not enter_own_network():
            raise Failure("growth needs root, because it makes network namespaces")
        (self.directory / "applications").mkdir(parents=True)
        origin = http.server.ThreadingHTTPServer(("127.0.0.1", _ORIGIN), _Origin)
        threading.Thread(target=origin.serve_forever, daemon=True).start()
        stack.callback(origin.shutdown)
        self._database = Database(stack, self.directory)
        url = "jdbc:postgresql://127.0.0.1/postgres"
        store = {"type": "postgresql", "url": url, "user": "scrimp", "password": "unused", "timeout": "60s"}
        common = {"bind-address": "127.0.0.1", "cluster-secret": os.urandom(24).hex()}
        own = {"store": store, "limits": {"memory": memory}}
        balancer = {**common, "port": _CLUSTER, "admin-address": f"127.0.0.1:{_ADMIN}"}
        file = self._write("lb.json", {**balancer, **own})
        migrate = ["config", "store", "migrate", "--owner", "postgres", "-c", str(file)]
        _run([java, "-XX:TieredStopAtLevel=1", "-jar", str(jar), *migrate], {"PGPASSWORD": "unused"})
        content = f"""'{{"address": ["127.0.0.1:{_ORIGIN}"], "domains": ["app-' || n || '.example.com"]}}'"""
        rows = f"SELECT 'static-backends', 'app-' || n, ({content})::jsonb FROM generate_series(2, {self._size}) n"
        self._database.sql(f"INSERT INTO scrimp.documents {rows}")
        self.balancer = self._process(stack, java, jar, "lb", file, [])
        exchange.await_answer("the load balancer", self.balancer, _ADMIN, "/healthz", "localhost")
        served = self.announce()
        own = {"application-config-dir": str(self.directory / "applications")}
        file = self._write("backend.json", {**common, "port": 0, "admin-address": "off", **own})
        self._process(stack, java, jar, "backend", file, ["--join", f"127.0.0.1:{_CLUSTER}"])
        _until("the backend's application", served)

    def _process(self, stack: ExitStack, java: str, jar: Path, role: str, file: Path, flags: list[str]) -> Process:
        command = [java, *peers.packaged_options(java, jar, role, file), "-jar", str(jar), role, "-c", str(file)]
        environment = peers.environment({"STATE_DIRECTORY": str(self.directory / role)})
        process = Process([*command, *flags], None, self.directory / f"{role}.log", environment)
        stack.callback(process.stop)
        return process

    def _write(self, name: str, content: dict) -> Path:
        partial = self.directory / "partial"
        partial.write_text(json.dumps(content))
        partial.chmod(0o600)
        return partial.replace(self.directory / name)

    def _next_domain(self) -> tuple[str, Callable[[], bool]]:
        self._changes += 1
        # Spread over the sorted list of all domains.
        domain = f"app-{self._changes * 37 % 100}-{self._changes}.example.com"
        return domain, lambda: _request(_HTTP, "GET", "/", domain) == 200

    # Each of these makes a change, and returns a test of whether requests follow it.

    def announce(self) -> Callable[[], bool]:
        domain, served = self._next_domain()
        self._write("applications/app-1.scrimp.json", {"name": "app-1", "port": _ORIGIN, "domains": [domain]})
        return served

    def put_backend(self) -> Callable[[], bool]:
        domain, served = self._next_domain()
        self._put("static-backends/app-2", {"address": [f"127.0.0.1:{_ORIGIN}"], "domains": [domain]})
        return served

    def put_settings(self) -> Callable[[], bool]:
        self._changes += 1
        status = 400 + self._changes % 2 * 10
        self._put("applications/app-3", {"filters": [{"respond": {"status": status}}]})
        return lambda: _request(_HTTP, "GET", "/", "app-3.example.com") == status

    def update_row(self) -> Callable[[], bool]:
        domain, served = self._next_domain()
        content = f"""content || '{{"domains": ["{domain}"]}}'"""
        self._database.sql(f"UPDATE scrimp.documents SET content = {content} WHERE name = 'app-4'")
        return served

    def _put(self, document: str, content: dict) -> None:
        admin = self.directory / "lb" / "admin-lb" / "socket"
        status = _request(admin, "PUT", f"/api/v1/config/{document}", "localhost", json.dumps(content))
        if status != 200:
            raise Failure(f"PUT {document} got the status {status}")

    def cost(self, change: Callable[["Fleet"], Callable[[], bool]], after: float) -> tuple[float, float]:
        """CPU seconds and seconds from a change until some time after requests follow it."""
        start, before = time.monotonic(), procfs.working(self.balancer.pid)
        _until("a change", change(self))
        time.sleep(after)
        return procfs.worked(before, procfs.working(self.balancer.pid)), time.monotonic() - start


WAYS = {
    "a backend announces another domain": Fleet.announce,
    "the API changes a static backend": Fleet.put_backend,
    "the API changes settings": Fleet.put_settings,
    "SQL changes a row": Fleet.update_row,
}


def table(java: str, jars: dict[str, Path], say: Callable[[str], None], rounds: int = 3) -> str:
    """Runs all jars and sizes side by side."""
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="scrimp-growth-")))
        directory.chmod(0o711)
        fleets = {(name, size): Fleet(directory / f"{name}-{size}", size) for name in jars for size in SIZES}
        threads = {key: stack.enter_context(ThreadPoolExecutor(1)) for key in fleets}
        say(f"growth: starting {len(fleets)} load balancers …")
        for start in [threads[key].submit(fleets[key].start, stack, java, jars[key[0]]) for key in fleets]:
            start.result()

        def each(change: Callable[[Fleet], Callable[[], bool]], after: float) -> list[tuple[float, float]]:
            return [cost.result() for cost in [threads[key].submit(fleets[key].cost, change, after) for key in fleets]]

        for change in WAYS.values():
            each(change, _AFTER_SECONDS)  # loads the classes
        # Some periodic work is seldom. The median leaves it out here as it does for the changes.
        quiet = list(zip(*(each(lambda fleet: lambda: True, _AFTER_SECONDS) for _ in range(_IDLE_ROUNDS))))
        idle = [statistics.median(cpu / seconds for cpu, seconds in seen) for seen in quiet]
        costs: dict[str, dict[tuple[str, int], list[float]]] = {way: {key: [] for key in fleets} for way in WAYS}
        for way, change in WAYS.items():
            say(f"growth: {way} …")
            for _ in range(rounds):
                for key, rate, (cpu, seconds) in zip(fleets, idle, each(change, _AFTER_SECONDS)):
                    costs[way][key].append(1000 * (cpu - rate * seconds))
    lines = [
        "CPU time of the load balancer for one change, in ms: all threads but the JIT compiler's, less what they take "
        f"while idle. Median (least to most) of {rounds}, with `limits.memory` {_MEMORY}.\n",
        "| applications | " + " | ".join(f"{name}, {size:,}" for name, size in fleets) + " | growth |",
        "|---" * (len(fleets) + 2) + "|",
    ]
    for way, seen in costs.items():
        median = {key: statistics.median(values) for key, values in seen.items()}
        cells = [f"{median[key]:.0f} ({min(values):.0f} to {max(values):.0f})" for key, values in seen.items()]
        growth = " → ".join(f"{median[name, SIZES[-1]] / median[name, SIZES[0]]:.1f}" for name in jars)
        lines.append(f"| {way} | {' | '.join(cells)} | {growth} |")
    means = [statistics.mean(1000 * cpu / seconds for cpu, seconds in seen) for seen in quiet]
    lines.append("| idle, mean in ms a second | " + " | ".join(f"{mean:.0f}" for mean in means) + " | |")
    return "\n".join(lines)


def _request(to: int | Path, method: str, path: str, host: str, body: str | None = None) -> int:
    """The status from a local port or a Unix socket; 0 without an answer."""
    connection = http.client.HTTPConnection(host)
    family, address = (socket.AF_INET, ("127.0.0.1", to)) if isinstance(to, int) else (socket.AF_UNIX, str(to))
    connection.sock = socket.socket(family)
    try:
        connection.sock.settimeout(_PATIENCE_SECONDS)
        connection.sock.connect(address)
        connection.request(method, path, body, {"Host": host})
        return connection.getresponse().status
    except OSError:
        return 0
    finally:
        connection.close()


def _until(what: str, done: Callable[[], bool]) -> None:
    """Asks seldom, because each question costs the load balancer CPU time."""
    deadline = time.monotonic() + _PATIENCE_SECONDS
    while time.monotonic() < deadline:
        time.sleep(0.4)
        if done():
            return
    raise Failure(f"waited {_PATIENCE_SECONDS} s for {what}")


def _run(command: list[str], additions: dict[str, str] | None = None) -> None:
    environment = peers.environment(additions or {})
    result = subprocess.run(command, capture_output=True, text=True, env=environment, cwd="/", check=False)
    if result.returncode:
        raise Failure(f"{Path(command[0]).name} failed: {result.stderr.strip()}")
