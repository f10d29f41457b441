"""A long run of one load balancer with 128m, in which files, compression, logins, a tunnel, HTTP/3, deploys and
replacements meet. Clients check every byte and repeat nothing. Started as a program, this file is the application."""

import base64
import gzip
import hashlib
import http.client
import http.server
import itertools
import json
import random
import select
import ssl
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

import certificate
import machine
import peers
import tools
from exchange import START_SECONDS, await_answer
from failure import Failure
from process import Process
from procfs import first_line
from report import markdown
from scenarios import HOST

_SIZES = (0, 100, 700, 5_000, 16_384, 70_000, 300_000, 1_500_000)
_WEIGHTS = (1, 8, 8, 8, 4, 3, 1, 0.3)
_TEXT = base64.b64encode(random.Random(1).randbytes(3 * max(_SIZES) // 4))
_CREDENTIALS = "Basic " + base64.b64encode(b"anna:a password for the soak").decode()
_PATIENCE_SECONDS = 60
_EVENT_SECONDS = 15
_ALLOWED_GROWTH_MB = 4


def _content(application: str, size: int) -> bytes:
    """Differs by application, so that an answer of the wrong one is noticed."""
    return (application.encode() + _TEXT)[:size]


class _Application(http.server.BaseHTTPRequestHandler):
    """GET /NAME/SIZE.txt has that many bytes. POST answers with the hash of its body, and prints its query."""

    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def do_GET(self) -> None:
        _, name, file = (self.path + "/").split("/")[:3]
        if name == "login":
            self._answer(200 if self.headers["Cookie"] == "session=anna" else 401, b"")
        else:
            self._answer(200, _content(name, int(file.removesuffix(".txt")) if file.endswith(".txt") else 0))

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        sys.stdout.write(f"POST {self.path.partition('?')[2]}\n")
        sys.stdout.flush()
        self._answer(200, hashlib.sha256(body).digest())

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
        kinds = [(self._by_http1, 0.05)] * 4 + [(self._by_http2, 1), (self._by_http3, 1)]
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
        if not connection or not connection.sock or select.select([connection.sock], [], [], 0)[0] or chance.random() < 0.05:
            trusting = ssl._create_unverified_context()
            connection = http.client.HTTPSConnection("127.0.0.1", self._port, timeout=_PATIENCE_SECONDS, context=trusting)
            self._own.connection = connection
        name, size = chance.choice(("site", "blog", "shop", "wiki", "crm")), chance.choices(_SIZES, _WEIGHTS)[0]
        known = name not in ("wiki", "crm") or chance.random() < 0.9
        headers = {"Host": HOST, "Accept-Encoding": "gzip"}
        headers |= {"Authorization": _CREDENTIALS, "Cookie": "session=anna"} if known else {}
        expected, kind = _content(name, size), "GET"
        if known and name != "site" and chance.random() < 0.2:
            connection.request("POST", f"/{name}/?{uuid.uuid4()}", expected, headers)
            expected, kind = hashlib.sha256(expected).digest(), "POST"
        else:
            connection.request("GET", f"/{name}/{size}.txt", headers=headers)
        response = connection.getresponse()
        body = response.read()
        if response.getheader("Content-Encoding") == "gzip":
            body, kind = gzip.decompress(body), "GET, gzip"
        if response.status != (200 if known else 401) or (known and body != expected):
            raise Failure(f"{kind} /{name}/{size}: {response.status} {response.getheader('X-Scrimp-Error')}, {len(body)} bytes")
        return [f"HTTP/1.1 {kind if known else 'without a login, refused'}"]

    def _by_http2(self, chance: random.Random) -> list[str]:
        command = [tools.path_of("curl"), "--silent", "--show-error", "--fail", "--insecure", "--noproxy", "*", "--http2"]
        command += ["--parallel", "--compressed", "--remote-name-all", "--resolve", f"{HOST}:{self._port}:127.0.0.1"]
        command += ["--header", f"Authorization: {_CREDENTIALS}", "--cookie", "session=anna"]
        return self._download("HTTP/2 GET, compressed if it pays", command, ("site", "blog", "shop", "wiki", "crm"), chance)

    def _by_http3(self, chance: random.Random) -> list[str]:
        command = [tools.path_of("gtlsclient"), "--quiet", "--exit-on-all-streams-close", "--download=."]
        return self._download("HTTP/3 GET", [*command, "127.0.0.1", str(self._port)], ("site", "blog", "shop"), chance)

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
    forward auth, are behind the tunnel of a backend."""

    def __init__(self, stack: ExitStack, java: str, jar: Path, directory: Path) -> None:
        self._stack, self._java, self._jar, self._directory = stack, java, jar, directory
        ports = machine.Ports()
        self.port, cluster, blue, green, self._shop_port = (ports.free() for _ in range(5))
        self._targets = itertools.cycle((green, blue))
        _, _, self._shop = (self._start_application(port) for port in (blue, green, self._shop_port))
        (directory / "www" / "site").mkdir(parents=True)
        for size in _SIZES:
            for place in ("www", "www/site"):
                (directory / place / f"{size}.txt").write_bytes(_content("site", size))
        shown, hashed = certificate.make(directory), self._run("lb", "hash-password", given="a password for the soak\n")

        def applications(**each: dict) -> dict:
            common = {"domains": [HOST], "listen-port": self.port, "compress": True}
            return {"applications": [{"name": name, "paths": [f"/{name}"], **common, **own} for name, own in each.items()]}

        settings = {"limits": {"memory": "128m"}, "http3": True, "https-redirect-port": "off"}
        settings |= {"certificates": [{"chain": str(shown.chain), "key": str(shown.key)}], "allowed-listen-ports": [self.port]}
        settings["logins"] = [{"name": "sso", "url": f"http://127.0.0.1:{blue}/login", "domains": [HOST]}]
        wiki = {"port": blue, "filters": [{"auth": {"users": {"anna": hashed.strip()}}}]}
        local = applications(site={"files": {"dir": str(directory / "www")}}, blog={"port": blue}, wiki=wiki)
        crm = {"port": green, "filters": [{"auth": {"login": "sso"}}]}
        remote = applications(shop={"port": self._shop_port}, crm=crm) | {"tunnel": "on"}
        common = {"bind-address": "127.0.0.1", "admin-address": "127.0.0.1:0", "cluster-secret": str(uuid.uuid4())}
        balancer = {"port": cluster, "load-balancer-config": settings, "backend-config": local}
        (directory / "lb.json").write_text(json.dumps(common | balancer))
        (directory / "backend.json").write_text(json.dumps(common | {"port": 0, "backend-config": remote}))
        self.balancer, self.backend = self._start("lb"), self._start("backend", "--join", f"127.0.0.1:{cluster}")
        probe = [tools.path_of("curl"), "-fsk", "--noproxy", "*", "--retry", str(START_SECONDS), "--retry-delay", "1"]
        probe += ["--retry-all-errors", "-H", f"Host: {HOST}", f"https://127.0.0.1:{self.port}/shop/"]
        if subprocess.run(probe, capture_output=True).returncode:
            raise Failure(f"nothing is served: {self.balancer.last_words()}; {self.backend.last_words()}")

    def _start_application(self, port: int) -> Process:
        started = Process([sys.executable, __file__, str(port)], None, self._directory / "applications.log")
        self._stack.callback(started.stop)
        await_answer("the application", started, port)
        return started

    def _environment(self, role: str) -> dict[str, str]:
        return peers.environment({"STATE_DIRECTORY": str(self._directory / role)})

    def _start(self, role: str, *flags: str) -> Process:
        file = self._directory / f"{role}.json"
        options = peers.packaged_options(self._java, self._jar, role, file, self._directory / "classes")
        command = [self._java, *options, "-jar", str(self._jar), role, "-c", str(file), *flags]
        started = Process(command, None, self._directory / f"{role}.log", self._environment(role))
        self._stack.callback(started.stop)
        return started

    def _run(self, role: str, *arguments: str, given: str = "", meanwhile: Callable[[], None] = lambda: None) -> str:
        command = [self._java, "-XX:TieredStopAtLevel=1", "-jar", str(self._jar), *arguments]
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

    def replace(self) -> None:
        old, self.balancer = self.balancer, self._start("lb", "--replace")
        _await_end(old)


def _await_end(process: Process) -> None:
    deadline = time.monotonic() + 2 * _PATIENCE_SECONDS
    while not process.ended():
        if time.monotonic() > deadline:
            raise Failure(f"a process did not end: {process.last_words()}")
        time.sleep(0.05)


def _size(process: Process) -> tuple[float, float]:
    """Memory in MB: PSS, and the part of it that is no copy of a file."""
    if process.ended():
        raise Failure(f"a process ended: {process.last_words()}")
    rollup = f"/proc/{process.pid}/smaps_rollup"
    return tuple(int(first_line(rollup, name).split()[1]) / 1024 for name in ("Pss:", "Anonymous:"))


def run(java: str, jar: Path, minutes: int, directory: Path, say: Callable[[str], None]) -> None:
    """Replacements fall into the first third and the last step, so that one process lives long enough to show a leak.

    :param directory: empty; it keeps the logs
    """
    events, sizes = Counter(), {"load balancer": [], "backend": []}
    with ExitStack() as stack:
        site = _Site(stack, java, jar, directory)
        clients = _Clients(site.port, directory, say)
        stack.callback(clients.stop)
        start = time.monotonic()
        for step in itertools.cycle((site.switch, site.restart, site.replace)):
            time.sleep(_EVENT_SECONDS)
            progress = (time.monotonic() - start) / (60 * minutes)
            if progress > 1 / 3:
                sizes["load balancer"].append(_size(site.balancer))
                sizes["backend"].append(_size(site.backend))
            if progress < 1 / 3 or progress > 1 or step != site.replace:
                try:
                    step()
                    events[step.__name__] += 1
                except Failure as failure:
                    clients.fail(str(failure))
            if progress > 1 and step == site.replace:
                break
        time.sleep(_EVENT_SECONDS)
        clients.stop()
    posts = Counter(line for line in (directory / "applications.log").read_text().splitlines() if line[:5] == "POST ")
    twice = sum(count > 1 for count in posts.values())
    counts = [*sorted(Counter(clients.answers).items()), *events.items()]
    counts += [("POSTs that ran twice", twice), ("failed or wrong", len(clients.failures))]
    say(markdown(["", "count"], [[name, f"{count:,}"] for name, count in counts]))
    rows, grown = [], []
    for name, seen in sizes.items():
        quarters = [seen[len(seen) * i // 4 : len(seen) * (i + 1) // 4] or seen for i in range(4)]
        medians = [[statistics.median(column) for column in zip(*quarter)] for quarter in quarters]
        rows.append([name, *(f"{pss:.0f} ({own:.1f})" for pss, own in medians)])
        grown += [name] if medians[3][1] - medians[1][1] > _ALLOWED_GROWTH_MB else []
    say("\n" + markdown(["MB in the last two thirds: PSS (not from files)", "1st quarter", "2nd", "3rd", "4th"], rows))
    if clients.failures or twice or grown:
        raise Failure(f"{len(clients.failures)} failed, {twice} ran twice, memory grew in {grown}; see the logs in {directory}")


if __name__ == "__main__":
    http.server.ThreadingHTTPServer.request_queue_size = 128
    http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), _Application).serve_forever()
