"""What idle processes cost, and what clients see when a backend of 100 members dies. Needs root for namespaces."""

import ctypes
import http.client
import http.server
import json
import os
import re
import signal
import socketserver
import statistics
import subprocess
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack
from pathlib import Path

from figures import report
from harness import origin, peers, procfs, tools
from harness.failure import Failure
from harness.paths import ROOT
from harness.process import Process

_MONTH_SECONDS = 30 * 24 * 3600
_ALONE = "one process with ten applications"
_KINDS = (
    "load balancer of a cluster of six",
    "backend of a cluster of six",
    _ALONE,
    "load balancer of one tunnel",
    "backend behind a tunnel",
)


class _Engine(http.server.BaseHTTPRequestHandler):
    """Answers like a Docker daemon with three labelled containers, which use the network of the host."""

    def do_GET(self) -> None:
        ports = [str(port) for port in range(8006, 8009)]
        answers: dict[str, object] = {"/containers/json?all=1": [{"Id": port, "State": "running"} for port in ports]}
        for port in ports:
            answers[f"/containers/{port}/json"] = {
                "Id": port,
                "Name": f"/container{port}",
                "State": {"Status": "running"},
                "HostConfig": {"NetworkMode": "host"},
                "Config": {"Labels": {"scrimp.domains": f"container{port}.example.com", "scrimp.port": port}},
            }
        self.send_response_only(200)
        self.end_headers()
        if self.path == "/events":
            self.rfile.read()  # There are no events, so wait until the client disconnects.
        else:
            self.wfile.write(json.dumps(answers.get(self.path, {})).encode())


class _Network:
    """Machines on one switch. Each is a network namespace whose applications listen on the ports from 8000."""

    def __init__(self, java: str, jar: Path, stack: ExitStack, settings: dict[str, str] | None = None) -> None:
        if os.geteuid() != 0:
            raise Failure("idle: needs root, to give each member a network namespace")
        self.java, self.jar, self._stack = java, jar, stack
        self.directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="scrimp-idle-")))
        self.file = self.directory / "scrimp.json"
        self.file.write_text(json.dumps(settings or {}))
        self.options = {role: peers.packaged_options(java, jar, role, self.file) for role in ("lb", "backend")}
        self.hosts: dict[int, Process] = {}
        self.applications: dict[int, Process] = {}
        self._host(0, "ip link add name switch type bridge && ip link set switch up")

    def _host(self, number: int, setup: str) -> None:
        # Without IPv6, whose router solicitations would count as traffic.
        script = f"echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6; ip link set lo up && {setup} && echo up"
        host = self.hosts[number] = self._start(
            ["unshare", "-n", "sh", "-c", script + " && exec sleep 1d"], f"net{number}"
        )
        _until(lambda: host.log.read_text().endswith("up\n"), host)

    def _start(self, command: list[str], name: str, additions: dict[str, str] | None = None) -> Process:
        process = Process(command, None, self.directory / f"{name}.log", peers.environment(additions or {}))
        self._stack.callback(_kill, process)
        return process

    def start(self, number: int, command: list[str], name: str) -> Process:
        home = self.directory / str(number)
        return self._start([*self.inside(number), *command], name, {"STATE_DIRECTORY": str(home / "state")})

    def inside(self, number: int) -> list[str]:
        return ["nsenter", "-n", "-t", str(self.hosts[number].pid)]

    def machine(self, number: int, applications: int) -> None:
        switch = self.hosts[0].pid
        self._host(
            number,
            f"ip link add eth0 type veth peer name port{number} netns {switch}"
            f" && ip address add 10.0.0.{number}/24 dev eth0"
            f" && ip link set eth0 up && ip route add default dev eth0"
            f" && nsenter -n -t {switch} ip link set port{number} master switch up",
        )
        home = self.directory / str(number)
        (home / "state").mkdir(parents=True, mode=0o700)
        if applications:
            ports = " ".join(f"listen {8000 + i};" for i in range(applications))
            server = f"{origin.temporary_paths(home)} access_log off; server {{ {ports} return 200 ok; }}"
            (home / "nginx.conf").write_text(f"{origin.nginx_main(home)} events {{}} http {{ {server} }}")
            command = [tools.path_of("nginx"), "-e", "stderr", "-c", str(home / "nginx.conf")]
            self.applications[number] = self.start(number, command, f"nginx{number}")

    def member(self, number: int, role: str, applications: int, *flags: str, name: str = "") -> Process:
        self.machine(number, applications)
        name = name or f"app{number}"
        command = [self.java, *self.options[role], "-jar", str(self.jar), role, "-c", str(self.file), *flags]
        command += [f"--app={name}-{i}={8000 + i},{name}-{i}.example.com" for i in range(applications)]
        return self.start(number, command, f"{role}{number}")

    def alone(self, number: int) -> Process:
        """Starts a load balancer with six ports in `apps.d`, three containers and a directory of static files."""
        self.machine(number, 9)
        home = self.directory / str(number)
        definitions, site, socket, file = (home / name for name in ("apps.d", "site", "docker.sock", "scrimp.json"))
        definitions.mkdir()
        site.mkdir()
        (site / "index.html").write_text("ok")
        for i in range(6):
            (definitions / f"app{i}.yaml").write_text(f"port: {8000 + i}\ndomains: app{number}-{i}.example.com\n")
        engine = self._stack.enter_context(socketserver.ThreadingUnixStreamServer(str(socket), _Engine))
        threading.Thread(target=engine.serve_forever, daemon=True).start()
        self._stack.callback(engine.shutdown)
        settings = {"application-config-dir": str(definitions)}
        file.write_text(json.dumps(json.loads(self.file.read_text()) | settings))
        command = ["env", f"DOCKER_HOST=unix://{socket}", self.java, *self.options["lb"], "-jar", str(self.jar), "lb"]
        command += ["-c", str(file), "--docker", f"--app=site={site},site.example.com"]
        process = self.start(number, command, f"lb{number}")
        for name in (f"app{number}-0", "container8006", "site"):
            _until(lambda: self.get(number, "127.0.0.1", "-H", f"Host: {name}.example.com"), process)
        return process

    def get(self, number: int, url: str, *flags: str) -> str:
        """The body of a good answer; empty for anything else."""
        return _output([*self.inside(number), tools.path_of("curl"), "-sf", "--noproxy", "*", "-m", "5", *flags, url])

    def invitation(self, number: int, role: str) -> str:
        command = ["env", f"STATE_DIRECTORY={self.directory}/{number}/state", *self.inside(number), self.java]
        text = _output([*command, "-XX:TieredStopAtLevel=1", "-jar", str(self.jar), "invite", "--role", role])
        found = re.search(r"scrimp-invite-\S+", text)
        if not found:
            raise Failure(f"idle: {self.jar} gave no invitation")
        return f"--join={found[0]}"


def _output(command: list[str]) -> str:
    return subprocess.run(command, capture_output=True, text=True, timeout=120, check=False).stdout


def _kill(process: Process) -> None:
    if not process.ended():
        os.killpg(process.pid, signal.SIGKILL)
    process.stop()


def _until(condition: Callable[[], object], process: Process, seconds: float = 180, pause: float = 0.3) -> None:
    end = time.monotonic() + seconds
    while not condition():
        if process.ended() or time.monotonic() > end:
            raise Failure(f"idle: {process.log.stem} did not get ready: {process.last_words()}")
        time.sleep(pause)


def _sites(net: _Network) -> dict[str, list[Process]]:
    """Starts the processes of all kinds, and returns when each application answers."""
    firsts = {1: net.member(1, "lb", 0), 21: net.member(21, "lb", 0)}
    for number, first in firsts.items():
        _until(lambda: net.get(number, "127.0.0.1:9494/healthz"), first)
    second = net.member(2, "lb", 0, net.invitation(1, "lb"))
    hidden = net.member(22, "backend", 10, net.invitation(21, "backend"), "--tunnel=on")
    backends = {n: net.member(n, "backend", 2 + n % 2, net.invitation(1, "backend")) for n in range(3, 7)}
    ways = [(lb, n, backends[n]) for lb in (1, 2) for n in backends] + [(21, 22, hidden)]
    for lb, number, process in ways:
        _until(lambda: net.get(lb, "127.0.0.1", "-H", f"Host: app{number}-0.example.com"), process)
    return dict(zip(_KINDS, ([firsts[1], second], [*backends.values()], [net.alone(11)], [firsts[21]], [hidden])))


def _counters(process: Process) -> tuple[float, ...]:
    """Seconds, CPU seconds, wake-ups, and bytes in both directions with the headers of Ethernet, IP and TCP."""
    if process.ended():
        raise Failure(f"idle: {process.log.stem} has ended: {process.last_words()}")
    tasks = Path(f"/proc/{process.pid}/task").iterdir()
    wake_ups = sum(int(procfs.first_line(f"{task}/status", "voluntary_ctxt").partition(":")[2] or 0) for task in tasks)
    device = procfs.first_line(f"/proc/{process.pid}/net/dev", "  eth0:").split()
    # The CPU clock of a process, as clock_getcpuclockid(3) names it. It includes threads that have ended.
    return time.monotonic(), time.clock_gettime(~process.pid << 3 | 2), wake_ups, int(device[1]) + int(device[9])


def _threads(process: Process) -> Counter[str]:
    """CPU seconds by thread name. The kernel cuts names to 15 characters."""
    seconds: Counter[str] = Counter()
    for task in Path(f"/proc/{process.pid}/task").iterdir():
        nanoseconds = procfs.first_line(f"{task}/schedstat").partition(" ")[0]
        seconds[procfs.first_line(f"{task}/comm")] += int(nanoseconds or 0) / 1e9
    return seconds


def _thread_table(used: dict[str, Counter[str]], seconds: float) -> str:
    """The ten busiest threads, with a column for each jar."""
    busiest = sum(used.values(), Counter()).most_common(10)
    rows = [[name, *(f"{100 * threads[name] / seconds:.3f}" for threads in used.values())] for name, _ in busiest]
    return report.markdown([f"Threads of {_ALONE}, % of a core", *used], rows)


def _spread(values: list[float], digits: int) -> str:
    return f"{statistics.median(values):.{digits}f} ({min(values):.{digits}f}–{max(values):.{digits}f})"


def table(java: str, jars: dict[str, Path], say: Callable[[str], None], settle: int = 60, seconds: int = 60) -> str:
    """CPU time, wake-ups and traffic of idle processes. All jars run side by side, for three periods."""
    say(f"idle: starting nine processes of each jar; {settle} s to settle, {seconds} s to measure")
    # The threads outlive the processes, which end with the thread that has started them.
    with ThreadPoolExecutor(len(jars)) as threads, ExitStack() as stack:
        started = [threads.submit(_sites, _Network(java, jar, stack)) for jar in jars.values()]
        wait(started)
        sites = dict(zip(jars, (future.result() for future in started)))
        time.sleep(settle)
        readings = {process: [] for site in sites.values() for kind in site.values() for process in kind}
        before = {name: _threads(site[_ALONE][0]) for name, site in sites.items()}
        for period in range(4):
            time.sleep(seconds / 3 if period else 0)
            for process, values in readings.items():
                values.append(_counters(process))
        used = {name: _threads(site[_ALONE][0]) - before[name] for name, site in sites.items()}
    rows = []
    for kind in _KINDS:
        for name, site in sites.items():
            periods = [pair for process in site[kind] for pair in zip(readings[process], readings[process][1:])]
            cpu, wake_ups, traffic = ([(b[i] - a[i]) / (b[0] - a[0]) for a, b in periods] for i in (1, 2, 3))
            cells = [_spread([100 * share for share in cpu], 2), f"{max(0, statistics.median(wake_ups)):.0f}"]
            rows.append([kind, name, *cells, _spread([rate * _MONTH_SECONDS / 1e9 for rate in traffic], 2)])
    head = ["Idle", "jar", "% of a core", "wake-ups a second", "GB a month, in and out"]
    return report.markdown(head, rows) + "\n\n" + _thread_table(used, seconds)


def _visit(net: _Network, times: list[float | None], end: threading.Event) -> None:
    """Sends ten requests a second to the first load balancer, and notes how long each takes; None for a failure."""
    with open(f"/proc/{net.hosts[1].pid}/ns/net", "rb") as namespace:
        ctypes.CDLL(None).setns(namespace.fileno(), 0)
    connection = http.client.HTTPConnection("127.0.0.1", 80, timeout=20)
    while not end.wait(0.1):
        began = time.monotonic()
        try:
            connection.request("GET", "/", headers={"Host": "shop-0.example.com"})
            response = connection.getresponse()
            times.append(time.monotonic() - began if response.read() == b"ok" else None)
        except (OSError, http.client.HTTPException):
            times.append(None)
            connection.close()


def _fault(net: _Network, balancer: Process, hit: Callable[[], object]) -> list[str]:
    times: list[float | None] = []
    end = threading.Event()
    with ThreadPoolExecutor(20) as visitors:
        try:
            for _ in range(20):
                visitors.submit(_visit, net, times, end)
            time.sleep(4)
            times.clear()
            known, began, seconds = len(balancer.log.read_text()), time.monotonic(), []
            hit()
            for event in (": (suspect|leave)\n", ": leave\n"):
                _until(lambda: re.search(event, balancer.log.read_text()[known:]), balancer, 60, 0.05)
                seconds.append(f"{time.monotonic() - began:.1f}")
            time.sleep(2)
        finally:
            end.set()
    good = [took for took in times if took is not None]
    slow = sum(took > 0.5 for took in good)
    return [str(len(times)), str(len(times) - len(good)), str(slow), f"{max(good, default=0):.1f}", *seconds]


def members_table(java: str, jars: dict[str, Path], say: Callable[[str], None], members: int = 100) -> str:
    """Three backends serve one application, and two of them die under load. All further backends share one JVM.

    The cluster has no secret, because that JVM would need minutes for the handshakes of all its members.
    """
    classes = ROOT / "membership" / "target" / "test-classes"
    if not classes.is_dir():
        raise Failure(f"{classes} is missing; build it: mvn -q -DskipTests package")
    seeds, rows = "10.0.0.1:9999,10.0.0.2:9999", []
    joins = [f"--join={seed}" for seed in seeds.split(",")]
    for name, jar in jars.items():
        say(f"idle: {members} members of {name}")
        with ExitStack() as stack:
            net = _Network(java, jar, stack, {"cluster-name": "bench", "open-cluster": True})
            first = net.member(1, "lb", 0, *joins)
            _until(lambda: net.get(1, "127.0.0.1:9494/healthz"), first)
            net.member(2, "lb", 0, *joins)
            backends = {number: net.member(number, "backend", 1, *joins, name="shop") for number in (3, 4, 5)}
            orders = [f"start BACKEND crowd{i} 10.0.0.6 0 {seeds}" for i in range(members - 5)]
            crowd = [java, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx2g", "-cp", f"{jar}:{classes}"]
            feed = ["sh", "-c", '(echo "$0"; exec sleep 1d) | "$@"', "\n".join(orders)]
            log = first.log.read_text
            _until(lambda: log().count(": join\n") >= 5, first)
            net.machine(6, 0)
            net.start(6, [*feed, *crowd, "io.scrimplb.membership.bench.MemberHost"], "crowd")
            _until(lambda: log().count(": join\n") - log().count(": leave\n") >= members, first)
            time.sleep(10)
            unplug = [*net.inside(0), "ip", "link", "set", "port4", "nomaster"]
            for fault, hit in (
                ("kill -9 of a backend and its application", lambda: [*map(_kill, (backends[3], net.applications[3]))]),
                ("its machine falls silent", lambda: _output(unplug)),
            ):
                rows.append([fault, name, *_fault(net, first, hit)])
    head = ["requests", "failed", "over 0.5 s", "slowest, s", "suspected after, s", "removed after, s"]
    return report.markdown([f"{members} members", "jar", *head], sorted(rows, key=lambda row: row[0]))
