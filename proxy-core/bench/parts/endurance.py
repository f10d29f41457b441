"""A soak of a 512 MB machine with containers, files, PHP, logins, a tunnel, HTTP/3, deploys and replacements.
Clients check every byte and never retry. When it is started as a program, this file is the application."""

import base64
import gzip
import hashlib
import http.client
import http.server
import itertools
import json
import os
import random
import re
import select
import shutil
import ssl
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from pathlib import Path

from figures.report import markdown
from harness import certificate, cgroup, containers, machine, peers, tools
from harness.exchange import START_SECONDS, await_answer
from harness.failure import Failure, Missing
from harness.paths import BENCH
from harness.process import Process, enter_own_network
from harness.procfs import first_line
from harness.scenarios import HOST

_SIZES = (0, 100, 700, 5_000, 16_384, 70_000, 300_000, 1_500_000)
_WEIGHTS = (1, 8, 8, 8, 4, 3, 1, 0.3)
_TEXT = base64.b64encode(random.Random(1).randbytes(3 * max(_SIZES) // 4))
_CREDENTIALS = "Basic " + base64.b64encode(b"anna:a password for the soak").decode()
_PATIENCE_SECONDS = 60
_EVENT_SECONDS = 10
_MACHINE_MB = 512
_ALLOWED_GROWTH = {"anonymous MB": 4, "live heap MB": 1, "open files": 30, "threads": 20}
# This figure is reported to tell the work of the JIT compiler from a leak.
_COMPILED = "compiled code within the anonymous MB"
# The application of each container. Requests for `solo` must wait while its only container is re-created.
_CONTAINERS = ("solo", "pool", "pool", "pool")
_READ_ONLY = ("site", "solo", "pool")
_PUBLIC = (*_READ_ONLY, "blog", "shop", "forum")
_PROTECTED = ("wiki", "crm")
# This script behaves like _Application.
_PHP = r"""<?php
header('Content-Type: text/plain');
if ($_SERVER['REQUEST_METHOD'] == 'POST') {
    file_put_contents('../applications.log', "POST {$_SERVER['QUERY_STRING']}\n", FILE_APPEND);
    echo hash_file('sha256', 'php://input', true);
} else {
    readfile('../www/forum/' . basename($_SERVER['REQUEST_URI']));
}
"""


def _content(application: str, size: int) -> bytes:
    """Differs by application, so that an answer of the wrong one is noticed."""
    return (application.encode() + _TEXT[:size])[:size]


class _Application(http.server.BaseHTTPRequestHandler):
    """GET /NAME/SIZE.txt has that many bytes. POST answers with the hash of its body, and prints its query."""

    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def do_GET(self) -> None:
        _, name, file = (self.path + "/").split("/")[:3]
        if name == "login":
            self._answer(200 if self.headers["Cookie"] == "session=anna" else 401, b"")
        elif self.headers["Upgrade"]:
            self._echo()
        else:
            self._answer(200, _content(name, int(file.removesuffix(".txt")) if file.endswith(".txt") else 0))

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        sys.stdout.write(f"POST {self.path.partition('?')[2]}\n")
        sys.stdout.flush()
        self._answer(200, hashlib.sha256(body).digest())

    def _echo(self) -> None:
        """Accepts a WebSocket. The proxy does not read its frames, so plain bytes stand for them."""
        self.close_connection = True
        self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
        while data := self.rfile.read1():
            self.wfile.write(data)

    def _answer(self, status: int, body: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Type", "text/plain")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *unused: object) -> None:
        pass


class _Clients:
    """Threads that send requests until `stop`. Each function returns what it has checked, or raises."""

    def __init__(self, port: int, directory: Path, say: Callable[[str], None]) -> None:
        self._port, self._directory, self._say = port, directory, say
        self._done, self._own = threading.Event(), threading.local()
        self.answers: list[str] = []
        self.failures: list[str] = []
        kinds = [(self._by_http1, 0.16)] * 4 + [(self._by_http2, 2), (self._by_http3, 2), (self._by_websocket, 2)]
        self._threads = [threading.Thread(target=self._repeat, args=(*kind, seed)) for seed, kind in enumerate(kinds)]
        for thread in self._threads:
            thread.start()

    def stop(self) -> None:
        self._done.set()
        for thread in self._threads:
            thread.join()

    def fail(self, what: str) -> None:
        self.failures.append(what)
        self._say(f"{time.strftime('%X')} {what}")

    def _repeat(self, send: Callable[[random.Random], list[str]], pause_seconds: float, seed: int) -> None:
        chance = random.Random(seed)
        while not self._done.wait(chance.uniform(0, 2 * pause_seconds)):
            try:
                self.answers += send(chance)
            except Exception as problem:
                self._own.connection = None
                self.fail(f"{send.__name__.strip('_')}: {problem!r}")

    def _by_http1(self, chance: random.Random) -> list[str]:
        connection = getattr(self._own, "connection", None)
        # As a browser, it does not use a connection that the server has closed.
        if (
            not connection
            or not connection.sock
            or select.select([connection.sock], [], [], 0)[0]
            or chance.random() < 0.05
        ):
            trusting = ssl._create_unverified_context()
            connection = http.client.HTTPSConnection(
                "127.0.0.1", self._port, timeout=_PATIENCE_SECONDS, context=trusting
            )
            self._own.connection = connection
        name, size = chance.choice(_PUBLIC + _PROTECTED), chance.choices(_SIZES, _WEIGHTS)[0]
        known = name not in _PROTECTED or chance.random() < 0.9
        headers = {"Host": HOST, "Accept-Encoding": "gzip"}
        headers |= {"Authorization": _CREDENTIALS, "Cookie": "session=anna"} if known else {}
        expected, kind = _content(name, size), "GET"
        if known and name not in _READ_ONLY and chance.random() < 0.2:
            connection.request("POST", f"/{name}/?{uuid.uuid4()}", expected, headers)
            expected, kind = hashlib.sha256(expected).digest(), "POST"
        else:
            connection.request("GET", f"/{name}/{size}.txt", headers=headers)
        response = connection.getresponse()
        body = response.read()
        if response.getheader("Content-Encoding") == "gzip":
            body, kind = gzip.decompress(body), "GET, gzip"
        if response.status != (200 if known else 401) or (known and body != expected):
            raise Failure(
                f"{kind} /{name}/{size}: {response.status} {response.getheader('X-Scrimp-Error')}, {len(body)} bytes"
            )
        return [f"HTTP/1.1 {kind if known else 'without a login, refused'}"]

    def _by_http2(self, chance: random.Random) -> list[str]:
        command = [
            tools.path_of("curl"),
            "--silent",
            "--show-error",
            "--fail",
            "--insecure",
            "--noproxy",
            "*",
            "--http2",
        ]
        command += ["--parallel", "--compressed", "--remote-name-all", "--resolve", f"{HOST}:{self._port}:127.0.0.1"]
        command += ["--header", f"Authorization: {_CREDENTIALS}", "--cookie", "session=anna"]
        return self._download("HTTP/2 GET, compressed if it pays", command, _PUBLIC + _PROTECTED, chance)

    def _by_http3(self, chance: random.Random) -> list[str]:
        command = [tools.path_of("gtlsclient"), "--quiet", "--exit-on-all-streams-close", "--download=."]
        return self._download("HTTP/3 GET", [*command, "127.0.0.1", str(self._port)], _PUBLIC, chance)

    def _by_websocket(self, chance: random.Random) -> list[str]:
        name, trusting = chance.choice(_PROTECTED), ssl._create_unverified_context()
        headers = {"Host": HOST, "Authorization": _CREDENTIALS, "Cookie": "session=anna"}
        with closing(
            http.client.HTTPSConnection("127.0.0.1", self._port, timeout=_PATIENCE_SECONDS, context=trusting)
        ) as link:
            link.request("GET", f"/{name}/", headers=headers | {"Connection": "upgrade", "Upgrade": "websocket"})
            response = link.getresponse()
            if response.status != 101:
                raise Failure(f"/{name}/: {response.status} {response.getheader('X-Scrimp-Error')}")
            for _ in range(10):
                message = chance.randbytes(chance.randint(1, 20_000))
                link.sock.sendall(message)
                if response.fp.read(len(message)) != message:
                    raise Failure(f"/{name}/: a wrong echo of {len(message)} bytes")
        return ["WebSocket with ten echoes"]

    def _download(self, kind: str, command: list[str], names: tuple[str, ...], chance: random.Random) -> list[str]:
        """Several files at once on one connection."""
        files = {size: chance.choice(names) for size in chance.choices(_SIZES[1:], _WEIGHTS[1:], k=8)}
        urls = [f"https://{HOST}:{self._port}/{name}/{size}.txt" for size, name in files.items()]
        with tempfile.TemporaryDirectory(dir=self._directory) as place:
            result = subprocess.run([*command, *urls], cwd=place, capture_output=True, timeout=_PATIENCE_SECONDS)
            for size, name in files.items():
                file = Path(place, f"{size}.txt")
                if not file.exists() or file.read_bytes() != _content(name, size):
                    raise Failure(f"/{name}/{size}: {file.exists() and file.read_bytes()[:60]} {result.stderr[-200:]}")
        return [kind] * len(files)


class _Site:
    """`site` has files, `blog` changes between two ports, and `wiki` has a password. `shop` and `crm`, which has
    forward auth, are behind the tunnel of a backend. `forum` is a PHP script, and `solo` and `pool` are containers.

    The control group holds the load balancers, their commands, Docker and PHP. The backend stands for another machine.
    """

    def __init__(self, stack: ExitStack, java: str | None, program: Path, directory: Path) -> None:
        self._stack, self._java, self._directory = stack, java, directory
        # The pages of a private copy count for the control group, and a build cannot change it during the run.
        self._program = Path(shutil.copy(program, directory))
        cgroup.evict(self._program)
        self._options: dict[str, list[str]] = {}
        self.group = cgroup.create(stack, _MACHINE_MB)
        ports = machine.Ports()
        self.port, cluster, blue, green, self._shop_port = (ports.free() for _ in range(5))
        self._targets = itertools.cycle((green, blue))
        _, _, self._shop = (self._start_application(port) for port in (blue, green, self._shop_port))
        self._write_files()
        self.engine = containers.Engine(
            stack, directory, directory / "www", lambda command: self._confine("lb", command)
        )
        for name in _CONTAINERS:
            self.engine.start({"name": name, "domains": HOST, "paths": f"/{name}", "listen-port": str(self.port)})
        shown, hashed = certificate.make(directory), self._run("lb", "hash-password", given="a password for the soak\n")

        def applications(**each: dict) -> dict:
            common = {"domains": [HOST], "listen-port": self.port, "compress": True}
            return {
                "applications": [{"name": name, "paths": [f"/{name}"], **common, **own} for name, own in each.items()]
            }

        settings = {"docker": {"socket": str(self.engine.socket)}, "http3": True, "https-redirect-port": "off"}
        settings |= {
            "certificates": [{"chain": str(shown.chain), "key": str(shown.key)}],
            "allowed-listen-ports": [self.port],
        }
        settings["logins"] = [{"name": "sso", "url": f"http://127.0.0.1:{blue}/login", "domains": [HOST]}]
        wiki = {"port": blue, "filters": [{"auth": {"users": {"anna": hashed.strip()}}}]}
        site, forum = {"files": {"dir": str(directory / "www")}}, {"files": self._start_php()}
        local = applications(site=site, blog={"port": blue}, wiki=wiki, forum=forum)
        crm = {"port": green, "filters": [{"auth": {"login": "sso"}}]}
        remote = applications(shop={"port": self._shop_port}, crm=crm) | {"tunnel": "on"}
        common = {"bind-address": "127.0.0.1", "admin-address": "127.0.0.1:0", "cluster-secret": str(uuid.uuid4())}
        balancer = {"port": cluster, **settings, **local}
        (directory / "lb.json").write_text(json.dumps(common | balancer))
        (directory / "backend.json").write_text(json.dumps(common | {"port": 0, **remote}))
        self.balancer, self.backend = self._start("lb"), self._start("backend", "--join", f"127.0.0.1:{cluster}")
        probe = [tools.path_of("curl"), "-fsk", "--noproxy", "*", "--retry", str(START_SECONDS), "--retry-delay", "1"]
        probe += ["--retry-all-errors", "-H", f"Host: {HOST}"]
        for name in _PUBLIC:
            if subprocess.run(
                [*probe, f"https://127.0.0.1:{self.port}/{name}/100.txt"], capture_output=True
            ).returncode:
                raise Failure(f"{name} is not served: {self.balancer.last_words()}; {self.backend.last_words()}")

    def _write_files(self) -> None:
        for place in ("", *_READ_ONLY, "forum"):
            (self._directory / "www" / place).mkdir()
            for size in _SIZES:
                (self._directory / "www" / place / f"{size}.txt").write_bytes(_content(place or "site", size))

    def _start_php(self) -> dict:
        """Returns the `files` settings of the application."""
        scripts, socket, file, log = (self._directory / name for name in ("php", "php.sock", "php.conf", "php.log"))
        scripts.mkdir()
        (scripts / "index.php").write_text(_PHP)
        file.write_text(f"[global]\nerror_log={log}\n[www]\nlisten={socket}\npm=static\npm.max_children=5\n")
        command = [
            tools.php_fpm(),
            "--no-php-ini",
            "--nodaemonize",
            "--allow-to-run-as-root",
            "--fpm-config",
            str(file),
        ]
        started = Process(self._confine("lb", command), None, log)
        self._stack.callback(started.stop)
        started.await_file(socket)
        return {"dir": str(scripts), "php": f"unix:{socket}", "fallback": "/index.php"}

    def _confine(self, role: str, command: list[str]) -> list[str]:
        return cgroup.confine(self.group if role == "lb" else None, command)

    def _start_application(self, port: int) -> Process:
        command = ["env", f"PYTHONPATH={BENCH}", sys.executable, "-B", __file__, str(port)]
        started = Process(command, None, self._directory / "applications.log")
        self._stack.callback(started.stop)
        await_answer("the application", started, port)
        return started

    def _environment(self, role: str) -> dict[str, str]:
        # The launcher, app/dist/scrimp, allows one malloc arena per processor.
        arenas = len(os.sched_getaffinity(0))
        return peers.environment({"STATE_DIRECTORY": str(self._directory / role), "MALLOC_ARENA_MAX": str(arenas)})

    def _launcher(self, role: str) -> list[str]:
        jvm = [self._java, *self._options.get(role, []), "-jar"] if self._java else []
        return [*jvm, str(self._program)]

    def _start(self, role: str, *flags: str) -> Process:
        file = self._directory / f"{role}.json"
        if self._java and role not in self._options:
            archives = self._directory / f"{role}-classes"
            self._options[role] = peers.packaged_options(self._java, self._program, role, file, archives)
            for cached in (self._program, *archives.glob("*.jsa")):
                cgroup.evict(cached)
        command = [*self._launcher(role), role, "-c", str(file), *flags]
        started = Process(self._confine(role, command), None, self._directory / f"{role}.log", self._environment(role))
        self._stack.callback(started.stop)
        return started

    def _run(self, role: str, *arguments: str, given: str = "", meanwhile: Callable[[], None] = lambda: None) -> str:
        # As in the package, commands use the options of a backend.
        command = self._confine(role, [*self._launcher("backend"), *arguments])
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        with subprocess.Popen(command, text=True, env=self._environment(role), **pipes) as running:
            meanwhile()
            output, errors = running.communicate(given, 3 * _PATIENCE_SECONDS)
        if running.returncode:
            raise Failure(f"scrimp {' '.join(arguments)}: {errors.strip() or output.strip()}")
        return output

    def switch(self) -> None:
        self._run("lb", "deploy", "blog", "--to", str(next(self._targets)))

    def restart(self) -> None:
        def start_again() -> None:
            _await_end(self._shop)
            self._shop = self._start_application(self._shop_port)

        self._run("backend", "deploy", "shop", "--", "sh", "-c", f"kill -9 {self._shop.pid}", meanwhile=start_again)

    def reload(self) -> None:
        self._run("lb", "reload")

    def replace(self) -> None:
        old, self.balancer = self.balancer, self._start("lb", "--replace")
        _await_end(old)


def _await_end(process: Process) -> None:
    deadline = time.monotonic() + 2 * _PATIENCE_SECONDS
    while not process.ended():
        if time.monotonic() > deadline:
            raise Failure(f"a process did not end: {process.last_words()}")
        time.sleep(0.05)
    process.stop()


def _histogram(process: Process, jcmd: str) -> tuple[int, str]:
    """Returns the bytes in the heap after a full collection, and their distribution by class."""
    command = [jcmd, "-J-Xint", str(process.pid), "GC.class_histogram"]
    # The JVM skips the collection while a thread is inside zlib, and reports that only in its own output.
    for _ in range(30):
        logged = process.log.stat().st_size
        result = subprocess.run(command, capture_output=True, text=True, timeout=_PATIENCE_SECONDS)
        if b"GC was skipped" not in process.log.read_bytes()[logged:]:
            break
    else:
        raise Failure(f"the JVM skipped every collection; see {process.log}")
    total = re.search(r"^Total +\d+ +(\d+)", result.stdout, re.MULTILINE)
    if not total:
        raise Failure(f"jcmd printed no histogram: {result.stdout[-200:]} {result.stderr[:200]}")
    return int(total[1]), result.stdout


class Usage:
    """The resources that one process holds over time."""

    def __init__(self) -> None:
        self.samples: dict[str, list[float]] = {figure: [] for figure in (*_ALLOWED_GROWTH, _COMPILED)}

    def sample(self, process: Process) -> None:
        if process.ended():
            raise Failure(f"a process ended: {process.last_words()}")
        proc = f"/proc/{process.pid}"
        self.samples["anonymous MB"].append(int(first_line(f"{proc}/smaps_rollup", "Anonymous:").split()[1]) / 1024)
        code = re.findall(r" rwxp .*?^Anonymous: +(\d+)", Path(proc, "smaps").read_text(), re.DOTALL | re.MULTILINE)
        self.samples[_COMPILED].append(sum(map(int, code)) / 1024)
        self.samples["open files"].append(len(os.listdir(f"{proc}/fd")))
        self.samples["threads"].append(len(os.listdir(f"{proc}/task")))

    def sample_heap(self, process: Process, jcmd: str) -> None:
        """Finds leaks that fit into the heap that is already resident. This forces a collection, so call it rarely."""
        # Requests in flight also count, so take the smallest result.
        size, histogram = min(_histogram(process, jcmd) for _ in range(3))
        heaps = self.samples["live heap MB"]
        heaps.append(size / (1 << 20))
        process.log.with_suffix(f".heap{len(heaps)}").write_text(histogram)

    def quarters(self, figure: str) -> list[float]:
        """Returns the median of each quarter of the samples."""
        seen = self.samples[figure]
        return [statistics.median(seen[len(seen) * i // 4 : len(seen) * (i + 1) // 4]) for i in range(4)]

    def grown(self) -> list[str]:
        """Returns the figures that have grown too much between the second quarter and the last."""
        measured = {name: self.quarters(name) for name in _ALLOWED_GROWTH if self.samples[name]}
        return [name for name, quarters in measured.items() if quarters[3] - quarters[1] > _ALLOWED_GROWTH[name]]


def _soak(site: _Site, jcmd: str | None, seconds: int, fail: Callable[[str], None]) -> tuple[Counter, dict[str, Usage]]:
    """A replacement would hide a leak, so they happen only in the first sixth and after the last sample. The second
    sixth warms up the process that is measured in the other four. Returns the counts of the events, and the samples."""
    events, start = Counter(), time.monotonic()
    deploys = itertools.cycle((site.switch, site.restart, site.reload))

    def perform(*steps: Callable[[], None]) -> None:
        for step in steps:
            try:
                step()
                events[step.__name__] += 1
            except Failure as failure:
                fail(str(failure))
            time.sleep(_EVENT_SECONDS)

    def rounds_until(sixth: int) -> Iterator[None]:
        while True:
            perform(next(deploys), site.engine.recreate)
            yield
            if time.monotonic() - start > seconds * sixth / 6:
                return

    for _ in rounds_until(1):
        perform(site.replace, next(deploys), site.engine.recreate)
    for _ in rounds_until(2):
        pass
    usages = {site.balancer: Usage(), site.backend: Usage()}
    for sixth in range(3, 7):
        for _ in rounds_until(sixth):
            for process, usage in usages.items():
                usage.sample(process)
        if jcmd:
            for process, usage in usages.items():
                usage.sample_heap(process, jcmd)
    perform(site.replace, site.switch)
    return events, dict(zip(("load balancer", "backend"), usages.values()))


def run(java: str | None, program: Path, minutes: int, directory: Path, say: Callable[[str], None]) -> None:
    """Soaks a jar, or a native executable if `java` is None. The directory must be empty, and keeps the logs."""
    jcmd = tools.jcmd(java) if java else None
    for tool in ("dockerd", "docker", "busybox", "curl", "gtlsclient"):
        tools.path_of(tool)
    if not enter_own_network():
        raise Missing("the soak needs root for Docker and for its network namespace")
    start = os.times()
    with ExitStack() as stack:
        site = _Site(stack, java, program, directory)
        limit = f"in a control group of {_MACHINE_MB} MB" if site.group else "WITHOUT a memory control group"
        say(f"{time.strftime('%X')} Running for {minutes} minutes {limit}. The logs are in {directory}.")
        clients = _Clients(site.port, directory, say)
        stack.callback(clients.stop)
        events, usages = _soak(site, jcmd, 60 * minutes, clients.fail)
        clients.stop()
        killed = cgroup.kills(site.group) if site.group else 0
    *cpu_seconds, elapsed = (after - before for before, after in zip(start, os.times()))
    posts = Counter(line for line in (directory / "applications.log").read_text().splitlines() if line[:5] == "POST ")
    logs = "".join((directory / f"{role}.log").read_text("utf-8", "replace") for role in ("lb", "backend"))
    faults = {
        "failed or wrong": len(clients.failures),
        "POSTs that ran twice": sum(count > 1 for count in posts.values()),
        "processes killed for lack of memory": killed,
        "memory errors in the logs": len(re.findall("OutOf(?:Direct)?MemoryError|LEAK:", logs)),
    }
    counts = [*sorted(Counter(clients.answers).items()), *events.items(), *faults.items()]
    say(markdown(["", "count"], [[name, f"{count:,}"] for name, count in counts]))
    rows = [
        [f"{name}: {figure}", *(f"{value:.1f}" for value in usage.quarters(figure))]
        for name, usage in usages.items()
        for figure, samples in usage.samples.items()
        if any(samples)
    ]
    say("\n" + markdown(["In the last two thirds", "1st quarter", "2nd", "3rd", "4th"], rows))
    say(f"\nIncluding its setup, the soak used {sum(cpu_seconds) / elapsed:.0%} of one CPU.")
    problems = [f"{name}: {count}" for name, count in faults.items() if count]
    problems += [f"the {name}'s {figure} grew" for name, usage in usages.items() for figure in usage.grown()]
    if problems:
        raise Failure(f"{'; '.join(problems)}; see the logs in {directory}")


if __name__ == "__main__":
    http.server.ThreadingHTTPServer.request_queue_size = 128
    http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), _Application).serve_forever()
