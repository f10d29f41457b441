"""What a tunnel carries, compared to a direct way with TLS, and what it costs at each end."""

import json
import secrets
import statistics
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from harness import certificate, exchange, machine, origin, peers, process, procfs, tools
from harness.failure import Failure
from harness.paths import BENCH
from harness.process import Process
from harness.scenarios import HOST

_DIRECT, _TUNNEL = "direct.example.com", "tunnel.example.com"


@dataclass(frozen=True)
class Kind:
    """One kind of load. A bulk request moves 1 MB."""

    title: str
    path: str
    connections: int
    unit: str
    upload: bool = False


KINDS = (
    Kind("Small requests", "/small", 32, "request"),
    Kind("Downloads", "/1m", 4, "MB"),
    Kind("Uploads", "/upload", 4, "MB", upload=True),
)


@dataclass(frozen=True)
class Pair:
    """A load balancer and a backend of one jar."""

    port: int
    balancer: Process
    backend: Process


@dataclass(frozen=True)
class Run:
    """Requests a second, and CPU microseconds for each."""

    rate: float
    balancer: float
    backend: float


def table(java: str, jars: dict[str, Path], say: Callable[[str], None], rounds: int = 5, seconds: int = 2) -> str:
    """The load balancer has one CPU. The backend, the application and the load share the other."""
    cpus = machine.choose_cpus()
    rows = []
    with running(java, jars, cpus) as (directory, pairs):
        for kind in KINDS:
            say(f"tunnel: {kind.title.lower()} …")
            runs: dict[tuple[str, str], list[Run]] = {(name, host): [] for name in pairs for host in (_DIRECT, _TUNNEL)}
            # The first round only warms up.
            for number in range(rounds + 1):
                for name, host in list(runs)[:: -1 if number % 2 else 1]:
                    runs[name, host].append(load(directory, pairs[name], host, kind, seconds, cpus.load))
            rows += [_row(kind, name, runs[name, _DIRECT][1:], runs[name, _TUNNEL][1:]) for name in pairs]
    head = ["", "jar", "direct by TLS, a second", "tunnel, a second", "tunnel of direct"]
    head += ["load balancer, CPU µs direct", "through the tunnel", "backend, CPU µs", "of direct, by CPU time"]
    lines = [f"| {' | '.join(line)} |" for line in (head, ["---"] * len(head), *rows)]
    return "\n".join(lines) + (
        f"\n\nMedian of {rounds} rounds [least–most]. The load balancer (128m) has one CPU. The backend, nginx as the"
        " application, and wrk share the other. The last column is the rate that the CPU time allows if the load"
        " balancer and the backend have one CPU each."
    )


def _row(kind: Kind, name: str, direct: list[Run], tunnel: list[Run]) -> list[str]:
    def median(runs: list[Run], figure: str) -> float:
        return statistics.median(getattr(run, figure) for run in runs)

    def spread(ratios: list[float]) -> str:
        return f"{statistics.median(ratios):.2f} [{min(ratios):.2f}–{max(ratios):.2f}]"

    both = list(zip(direct, tunnel))
    row = [f"{kind.title}, {kind.connections} connections, by the {kind.unit}", name]
    row += [f"{median(runs, 'rate'):,.0f}" for runs in (direct, tunnel)]
    row += [spread([through.rate / plain.rate for plain, through in both])]
    row += [
        f"{cpu:,.1f}" for cpu in (median(direct, "balancer"), median(tunnel, "balancer"), median(tunnel, "backend"))
    ]
    return [*row, spread([plain.balancer / max(through.balancer, through.backend) for plain, through in both])]


def load(directory: Path, pair: Pair, host: str, kind: Kind, seconds: int, cpu: int) -> Run:
    script = directory / "wrk.lua"
    body = f'wrk.method = "POST"\nwrk.body = string.rep("u", {len(origin.ONE_M)})\n' if kind.upload else ""
    script.write_text(body + (BENCH / "wrk-report.lua").read_text())
    command = [tools.path_of("wrk"), "--threads", "1", "--connections", str(kind.connections), "--timeout", "10s"]
    command += ["--duration", f"{seconds}s", "--script", str(script), "--header", f"Host: {host}"]
    ends = (pair.balancer.pid, pair.backend.pid)
    before = [procfs.working(pid) for pid in ends]
    output, _ = process.run([*command, f"http://127.0.0.1:{pair.port}{kind.path}"], cpu, seconds + 60)
    used = [procfs.worked(earlier, procfs.working(pid)) for earlier, pid in zip(before, ends)]
    figures = json.loads(output.partition("FIGURES ")[2] or "{}")
    if not figures.get("requests") or figures["errors"]:
        raise Failure(f"{kind.path} of {host} failed: {output.strip()[-300:]}")
    return Run(figures["requests"] / figures["seconds"], *(1e6 * part / figures["requests"] for part in used))


@contextmanager
def running(java: str, jars: dict[str, Path], cpus: machine.Cpus) -> Iterator[tuple[Path, dict[str, Pair]]]:
    """One application, and for each jar a load balancer that reaches it both ways."""
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="scrimp-tunnel-")))
        ports = machine.Ports()
        plain, encrypted = ports.free(), ports.free()
        shown = certificate.make(directory)
        application = _application(directory, plain, encrypted, shown, cpus.load)
        stack.callback(application.stop)
        exchange.await_answer("the application", application, plain)

        def start(name: str, role: str, cpu: int, configuration: dict, *flags: str) -> Process:
            home = directory / name / role
            home.mkdir(parents=True)
            file = home / "scrimp.json"
            file.write_text(json.dumps({"bind-address": "127.0.0.1", "admin-address": "127.0.0.1:0", **configuration}))
            options = peers.packaged_options(java, jars[name], role, file)
            command = [java, *options, "-jar", str(jars[name]), role, "-c", str(file), *flags]
            environment = peers.environment({"STATE_DIRECTORY": str(home), "SCRIMP_CLUSTER_SECRET": secret})
            started = Process(command, cpu, home / "log", environment)
            stack.callback(started.stop)
            return started

        secret = secrets.token_urlsafe(32)
        pairs = {}
        for name in jars:
            port, cluster_port = ports.free(), ports.free()
            direct = {"name": "direct", "listen-port": port, "protocol": "https", "domains": [_DIRECT]}
            direct |= {"address": [f"127.0.0.1:{encrypted}"], "backend-tls": {"insecure": True}}
            settings = {"static-backends": [direct], "limits": {"memory": "128m"}, "access-log": {"format": "off"}}
            settings["allowed-listen-ports"] = [port]
            own = {"port": cluster_port, "provider": "dummy", "resolver": "dummy", **settings}
            flags = ["--join", f"127.0.0.1:{cluster_port}", "--tunnel=on", "--app", f"tunnel={plain},{_TUNNEL}@{port}"]
            balancer = start(name, "lb", cpus.proxy, own)
            pairs[name] = Pair(port, balancer, start(name, "backend", cpus.load, {"port": 0}, *flags))
        for name, pair in pairs.items():
            for host, needed in ((_DIRECT, pair.balancer), (_TUNNEL, pair.backend)):
                exchange.await_answer(f"{host} of {name}", needed, pair.port, host=host)
                if exchange.get(pair.port, "/1m", host=host)[1] != origin.ONE_M:
                    raise Failure(f"{host} of {name} does not answer with the application's bytes")
        yield directory, pairs


def _application(directory: Path, plain: int, encrypted: int, shown: certificate.Certificate, cpu: int) -> Process:
    """nginx reads an upload to its end only if it passes the request on."""
    (directory / "1m").write_bytes(origin.ONE_M)
    configuration = directory / "nginx.conf"
    configuration.write_text(f"""{origin.nginx_main(directory)}
events {{ worker_connections 1024; }}
http {{
  access_log off; server_tokens off; default_type text/plain; {origin.temporary_paths(directory)}
  keepalive_timeout 600s; keepalive_requests 1000000000;
  sendfile on; tcp_nopush on; tcp_nodelay on; open_file_cache max=10 inactive=600s;
  server {{
    listen 127.0.0.1:{plain}; listen 127.0.0.1:{encrypted} ssl; server_name {HOST}; root {directory};
    ssl_certificate {shown.chain}; ssl_certificate_key {shown.key}; ssl_protocols TLSv1.3;
    location = /small {{ return 200 "{origin.SMALL.decode()}"; }}
    location = /upload {{
      client_max_body_size 2m; client_body_buffer_size 2m; proxy_pass_request_body off;
      proxy_set_header Content-Length ""; proxy_pass http://127.0.0.1:{plain}/small;
    }}
  }}
}}
""")
    command = [tools.path_of("nginx"), "-e", f"{directory}/error.log", "-c", str(configuration)]
    return Process(command, cpu, directory / "log")
