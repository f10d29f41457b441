"""What the first clients of a proxy see: latency and CPU time in the seconds after it has got ready."""

import statistics
import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import exchange
import machine
import origin
import peers as peers_module
from load import Figures, Load
from peers import Peer, Scrimp, Site
from process import Process
from procfs import Cpu, pss_kib
from scenarios import BY_NAME


@dataclass(frozen=True)
class StartPlan:
    peers: list[Peer]
    starts: int
    rate: int  # requests a second
    ends: list[int]  # of the periods, in seconds after it is ready, ascending
    unready: bool  # load from the first answer on, without waiting for /readyz
    cpus: machine.Cpus

    def periods(self) -> list[tuple[int, int]]:
        return list(zip([0, *self.ends], self.ends))


@dataclass(frozen=True)
class Period:
    """What one start showed in one period."""

    figures: Figures
    cpu_seconds: float
    kib: int


def measure(plan: StartPlan, say: Callable[[str], None]) -> None:
    """Starts the proxies in turn, and prints the table at the end."""
    seen: dict[str, list[list[Period]]] = {peer.name: [] for peer in plan.peers}
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="scrimp-first-")))
        load = Load(plan.cpus.load, directory)
        load.prepare_fixed_rate()
        ports = machine.Ports()
        endpoints = (ports.free(), ports.free())
        (directory / "origin").mkdir()
        stack.callback(origin.start(directory / "origin", endpoints, plan.cpus.load).stop)
        addresses = tuple(f"127.0.0.1:{port}" for port in endpoints)
        for start in range(plan.starts):
            for peer in plan.peers:
                say(f"{peer.name}, start {start + 1} …")
                home = directory / f"{peer.name}-{start}"
                home.mkdir()
                site = Site(home, ports.free(), ports.free(), ports.free(), None, addresses, ports.free())
                seen[peer.name].append(_one_start(plan, peer, site, load, start))
    say(f"\n{plan.rate:,} requests a second; each program has one CPU. Median of {plan.starts} starts [least–most].\n")
    say("| | seconds | p99, ms | longest, ms | CPU µs a request | MB (PSS) | errors |\n|---|---|---|---|---|---|---|")
    for name, starts in seen.items():
        for (begin, end), periods in zip(plan.periods(), zip(*starts)):
            say(row(name, begin, end, periods))


def _one_start(plan: StartPlan, peer: Peer, site: Site, load: Load, seed: int) -> list[Period]:
    command, additions = peer.command(site)
    process = Process(command, plan.cpus.proxy, site.directory / "log", peers_module.environment(additions))
    try:
        exchange.await_answer(peer.name, process, site.http_port)
        if isinstance(peer, Scrimp) and not plan.unready:
            exchange.await_ready(peer.name, process, site.admin_port)
        periods = []
        for begin, end in plan.periods():
            before = sum(Cpu().session(process.pid))
            figures, _ = load.fixed_rate(BY_NAME["small"], site.http_port, end - begin, None, plan.rate, seed + 1)
            periods.append(Period(figures, sum(Cpu().session(process.pid)) - before, pss_kib(process.pid)))
        return periods
    finally:
        process.stop()


def row(name: str, begin: int, end: int, periods: tuple[Period, ...]) -> str:
    def spread(values: list[float], digits: int) -> str:
        return f"{statistics.median(values):.{digits}f} [{min(values):.{digits}f}–{max(values):.{digits}f}]"

    cells = [
        spread([period.figures.p99 / 1000 for period in periods], 1),
        spread([period.figures.longest / 1000 for period in periods], 1),
        spread([1e6 * period.cpu_seconds / max(1, period.figures.requests) for period in periods], 0),
        spread([period.kib / 1024 for period in periods], 0),
        str(sum(period.figures.errors for period in periods)),
    ]
    return f"| {name} | {begin}–{end} | {' | '.join(cells)} |"
