"""What the filter auth costs: a request of a known user, and a flood of wrong passwords for the other applications."""

import asyncio
import base64
import collections
import http.client
import itertools
import json
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from threading import Event

from figures.report import spread
from harness import exchange, oidc, peers
from harness.content import BCRYPT_HASH, PASSWORD, USER
from harness.failure import Failure
from harness.load import Load
from harness.peers import Scrimp, Site
from harness.process import Process
from harness.procfs import cpu_seconds
from harness.scenarios import HOST
from harness.stage import Stage

_WRONG_A_SECOND = 500
_GUESSING_CLIENTS = 100
_OTHER_A_SECOND = 1000


def _basic(password: str) -> str:
    return "Basic " + base64.b64encode(f"{USER}:{password}".encode()).decode()


@dataclass(frozen=True)
class Kind:
    """A way to be let in. Each has an application at a port of its own, for which `header` makes the proof."""

    name: str
    auth: dict
    header: Callable[[int], str]


KINDS = [
    Kind("known password", {"users": {USER: BCRYPT_HASH}}, lambda _: f"Authorization: {_basic(PASSWORD)}"),
    Kind("session", {"login": "sso", "emails": ["@example.com"]}, lambda port: oidc.log_in(port, HOST)),
]


def measure(peer: Scrimp, rounds: int, warmup_seconds: int, say: Callable[[str], None]) -> None:
    """Prints the table for one jar. The load balancer has one CPU for everything, the hashing included."""
    with ExitStack() as stack:
        stage = Stage(stack)
        load, site = stage.load, stage.site(encrypted=False)
        ports = {kind.name: stage.ports.free() for kind in KINDS}
        provider = oidc.Provider(site.directory)
        stack.callback(provider.stop)
        process = _start(peer, site, ports, provider, stage.cpus.proxy)
        stack.callback(process.stop)
        exchange.await_answer(peer.name, process, site.http_port)

        def cpu(port: int, header: str, seconds: int) -> float:
            before = cpu_seconds([process.pid])
            figures = load.saturate(port, header, seconds)
            if figures.errors or not figures.requests:
                raise Failure(f"{figures.errors} of {figures.requests} requests to port {port} failed")
            return 1e6 * (cpu_seconds([process.pid]) - before) / figures.requests

        loads = {"none": (site.http_port, "")}
        loads |= {kind.name: (ports[kind.name], kind.header(ports[kind.name])) for kind in KINDS}
        for port, header in itertools.islice(itertools.cycle(loads.values()), warmup_seconds // 2):
            cpu(port, header, 2)
        seen = collections.defaultdict(list)
        for turn in range(rounds):
            for name in list(loads)[:: -1 if turn % 2 else 1]:
                seen[name].append(cpu(*loads[name], 2))
        say(f"{peer.name}: median of {rounds} rounds [least–most]\n")
        say("| auth | CPU µs a request | against none |\n|---|---|---|")
        for name, values in seen.items():
            say(f"| {name} | {spread(values, 1)} | {spread([a / b for a, b in zip(values, seen['none'])], 2)} |")
        _under_flood(load, site.http_port, ports[KINDS[0].name], rounds, say)


def _start(peer: Scrimp, site: Site, ports: dict[str, int], provider: oidc.Provider, cpu: int) -> Process:
    command, additions = peer.command(site)
    file = Path(command[-1])
    configuration = json.loads(file.read_text())
    configuration["logins"] = [provider.login(HOST)]
    backends = configuration["static-backends"]
    for number, kind in enumerate(KINDS):
        own = {"name": f"auth{number}", "listen-port": ports[kind.name], "filters": [{"auth": kind.auth}]}
        backends.append(backends[0] | own)
    file.write_text(json.dumps(configuration))
    return Process(command, cpu, site.directory / "log", peers.environment(additions))


def _under_flood(load: Load, other: int, guarded: int, rounds: int, say: Callable[[str], None]) -> None:
    p99 = collections.defaultdict(list)
    logins, statuses, errors = [], collections.Counter(), 0
    with _flood(guarded, collections.Counter()):
        load.fixed_rate(other, 5, None, _OTHER_A_SECOND, 1)
    for turn in range(rounds):
        figures = load.fixed_rate(other, 3, None, _OTHER_A_SECOND, turn + 1)
        p99["none"].append(figures.p99 / 1000)
        with _flood(guarded, statuses):

            def log_in() -> None:
                logins.append(_log_in(guarded, f"127.0.2.{turn + 1}"))

            figures = load.fixed_rate(other, 5, log_in, _OTHER_A_SECOND, turn + 1)
        p99[f"{_WRONG_A_SECOND} a second"].append(figures.p99 / 1000)
        errors += figures.errors
    say("\n| wrong passwords | p99 of another application, ms |\n|---|---|")
    for name, values in p99.items():
        say(f"| {name} | {spread(values, 1)} |")
    say(f"\nIt had {errors} errors. A new user got in after {spread(logins, 2)} s. Guesses by status: {dict(statuses)}")


def _log_in(port: int, source: str) -> float:
    """Seconds until the right password passes from an address that the load balancer has not seen."""
    start = time.monotonic()
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30, source_address=(source, 0))
    try:
        connection.request("GET", "/small", headers={"Host": HOST, "Authorization": _basic(PASSWORD)})
        status = connection.getresponse().status
    finally:
        connection.close()
    if status != 200:
        raise Failure(f"a user with the right password got {status} during the flood")
    return time.monotonic() - start


@contextmanager
def _flood(port: int, statuses: collections.Counter) -> Iterator[None]:
    """Sends wrong passwords at a fixed rate, each a new one, however long the answers take."""
    stop = Event()
    idle = collections.defaultdict(list)

    async def guess(number: int) -> None:
        source = f"127.0.1.{1 + number % _GUESSING_CLIENTS}"
        kept = idle[source]
        reader, writer = (
            kept.pop() if kept else await asyncio.open_connection("127.0.0.1", port, local_addr=(source, 0))
        )
        password = _basic(f"{time.monotonic()}-{number}")
        writer.write(f"HEAD /small HTTP/1.1\r\nHost: {HOST}\r\nAuthorization: {password}\r\n\r\n".encode())
        try:
            statuses[int((await reader.readuntil(b"\r\n\r\n"))[9:12])] += 1
            kept.append((reader, writer))
        except BaseException:
            writer.close()
            raise

    async def send() -> None:
        start, running = time.monotonic(), set()
        for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
            await asyncio.sleep(start + number / _WRONG_A_SECOND - time.monotonic())
            task = asyncio.create_task(guess(number))
            running.add(task)
            task.add_done_callback(running.discard)
        for _, writer in itertools.chain(*idle.values()):
            writer.close()

    with ThreadPoolExecutor(1) as thread:
        sending = thread.submit(lambda: asyncio.run(send()))
        try:
            yield
        finally:
            stop.set()
        sending.result()
