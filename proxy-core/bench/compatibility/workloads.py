"""The rows of `compat`: what clients do, and what counts as a fault."""

import http.client
import os
import queue
import ssl
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from dataclasses import dataclass

from compatibility import applications
from compatibility.deployments import Application, Deployment
from harness import process
from harness.failure import Failure
from harness.scenarios import HOST

_ANSWER_SECONDS = 30
_PUSH_SECONDS = 15
_QUIET_SECONDS = 95


@dataclass(frozen=True)
class Result:
    faults: float  # fewer are better; infinite if the workload broke off
    text: str


@dataclass(frozen=True)
class Workload:
    name: str
    title: str
    application: Application
    run: Callable[[Deployment], Result]
    send_buffer_bytes: int | None = None  # limit for all sockets; needs root


def _count(successes: list[bool], what: str) -> Result:
    return Result(successes.count(False), f"{sum(successes)} of {len(successes)} {what}")


@contextmanager
def _request(site: Deployment, path: str, method: str = "GET", cookie: str = "") -> Iterator[http.client.HTTPResponse]:
    trust = ssl.create_default_context(cafile=site.certificate.chain)
    with closing(http.client.HTTPSConnection("127.0.0.1", site.port, timeout=_ANSWER_SECONDS, context=trust)) as client:
        client.request(method, path, headers={"Host": HOST} | ({"Cookie": cookie} if cookie else {}))
        yield client.getresponse()


def _endpoint(site: Deployment, path: str, method: str = "GET") -> bytes | None:
    """Who answered; None for another status than 200."""
    with _request(site, path, method) as response:
        return response.read() if response.status == 200 else None


def _one_worker(site: Deployment) -> Result:
    methods, answers = ("DELETE", "GET", "POST"), []
    for method in methods:
        answers += [_endpoint(site, "/") for _ in range(20)]
        answers.append(_endpoint(site, "/work?5", method))
    runs = [(site.directory / "runs").read_text().split().count(method) for method in methods]
    failed = answers.count(None)
    return Result(failed + sum(abs(n - 1) for n in runs), f"runs: {', '.join(map(str, runs))}; {failed} failed")


def _long_polling(site: Deployment) -> Result:
    """The sessions of one endpoint poll; those of the other make quick requests, and so look faster."""

    def begin() -> tuple[bytes, str]:
        with _request(site, "/") as response:
            return response.read(), response.getheader("Set-Cookie", "").partition(";")[0]

    def go_on(number: int) -> list[bool]:
        (home, cookie), stayed = sessions[number], []
        polls = home == sessions[0][0]
        trust = ssl.create_default_context(cafile=site.certificate.chain)
        source = (f"127.0.0.{number + 2}", 0)
        client = http.client.HTTPSConnection(
            "127.0.0.1", site.port, timeout=_ANSWER_SECONDS, source_address=source, context=trust
        )
        with closing(client):
            for _ in range(8):
                client.request("GET", "/work?2" if polls else "/", headers={"Host": HOST, "Cookie": cookie})
                stayed.append(client.getresponse().read() == home)
                time.sleep(0 if polls else 1.5)
        return stayed

    with ThreadPoolExecutor(20) as clients:
        sessions = list(clients.map(lambda _: begin(), range(20)))
        return _count(sum(clients.map(go_on, range(len(sessions))), []), "stayed")


def _events(site: Deployment) -> Result:
    with _request(site, "/events") as response:
        delays = [time.monotonic() - float(line[5:]) for line in response if line.startswith(b"data:")]
    lost = [False] * (applications.EVENTS - len(delays))
    return _count([delay < applications.EVENT_SECONDS for delay in delays] + lost, "in time")


def _slow_starter(site: Deployment) -> Result:
    answered = []
    for _ in range(10 * applications.START_SECONDS):
        answered.append(_endpoint(site, "/starting") is not None)
        time.sleep(0.1)
    return _count(answered, "answered")


def _quiet_site(site: Deployment) -> Result:
    answers = [_endpoint(site, "/") for _ in range(60)]
    shares = answers.count(b"0"), answers.count(b"1")
    uneven = min(shares) < 0.35 * len(answers)
    return Result(answers.count(None) + uneven, f"{shares[0]} to {shares[1]}")


def _git(site: Deployment) -> Result:
    work = site.directory / "work"
    # The user's settings could choose another version of HTTP, or other authorities.
    git = ["env", "-i", f"PATH={os.environ['PATH']}", f"GIT_SSL_CAINFO={site.certificate.chain}", "git"]
    git += ["-C", str(work), "-c", f"http.curloptResolve={HOST}:{site.port}:127.0.0.1", "-c", "core.compression=0"]
    git += ["-c", "user.name=compat", "-c", "user.email=compat@example.com"]

    def local(*arguments: str) -> None:
        subprocess.run([*git, *arguments], check=True, capture_output=True)

    def push(branch: str) -> bool:
        local("checkout", "--orphan", branch)
        (work / "data").write_bytes(os.urandom(8 << 20))
        local("add", "data")
        local("commit", "-m", branch)
        try:
            command = [*git, "push", f"https://{HOST}:{site.port}/repository.git", branch]
            return "[new branch]" in process.run(command, None, _PUSH_SECONDS)[0]
        except Failure:
            return False

    work.mkdir()
    local("init")
    local("init", "--bare", "../repository.git")
    return _count([push(f"branch{i}") for i in range(10)], "pushed")


def _channel(site: Deployment):
    import grpc  # Not before the servers run: its threads do not survive a fork.

    trust = grpc.ssl_channel_credentials(site.certificate.chain.read_bytes())
    options = [("grpc.ssl_target_name_override", HOST), ("grpc.enable_http_proxy", 0)]
    return grpc.secure_channel(f"127.0.0.1:{site.port}", trust, options)


class _Chat:
    """A bidirectional gRPC stream whose server repeats each message."""

    def __init__(self, channel) -> None:
        self._messages = queue.SimpleQueue()
        self._call = channel.stream_stream("/compat/Chat")(iter(self._messages.get, None), timeout=2 * _QUIET_SECONDS)

    def echoes(self) -> bool:
        import grpc

        self._messages.put(b"hello")
        try:
            return next(self._call, None) == b"hello"
        except grpc.RpcError:
            return False

    def close(self) -> None:
        self._call.cancel()
        self._messages.put(None)


def _grpc_calls(site: Deployment) -> Result:
    calls = [("Echo", b"small", "OK")] * 200 + [("Echo", bytes(3 << 20), "OK"), ("Cancel", b"", "CANCELLED")]
    calls += [("Fail", code.encode(), code) for code in ("NOT_FOUND", "INTERNAL", "UNAVAILABLE")]
    with _channel(site) as channel:

        def status(method: str, message: bytes) -> str:
            return channel.unary_unary(f"/compat/{method}").future(message, _ANSWER_SECONDS).code().name

        return _count([status(method, message) == code for method, message, code in calls], "right")


def _grpc_cancels(site: Deployment) -> Result:
    """A stream that stays open shows whether the connection survives."""
    with _channel(site) as channel, closing(_Chat(channel)) as lasting:
        answered = []
        for _ in range(400):
            with closing(_Chat(channel)) as cancelled:
                answered.append(cancelled.echoes() and lasting.echoes())
            time.sleep(0.02)
        return _count(answered, "answered")


def _grpc_quiet(site: Deployment) -> Result:
    with _channel(site) as channel, closing(_Chat(channel)) as chat:
        before = chat.echoes()
        time.sleep(_QUIET_SECONDS)
        return _count([before, chat.echoes()], "answered")


# The longest comes first, so that the others run beside it.
WORKLOADS = (
    Workload("grpc-quiet", "gRPC: a stream pauses for 95 s", Application(grpc=True, long_pauses=True), _grpc_quiet),
    Workload("grpc-calls", "gRPC: calls and errors", Application(grpc=True), _grpc_calls),
    Workload("grpc-cancels", "gRPC: up to 50 cancelled streams a second", Application(grpc=True), _grpc_cancels),
    Workload("one-worker", "gunicorn, one worker: DELETE, GET, POST of 5 s", Application(4), _one_worker),
    Workload("long-polling", "Long polling, sticky sessions", Application(2, threads=32, sticky=True), _long_polling),
    Workload("events", "Server-sent events", Application(), _events),
    Workload("git", "git push of 8 MB by HTTPS", Application(threads=4), _git),
    Workload("git-full", "git push with send buffers of 128 KiB", Application(threads=4), _git, 128 * 1024),
    Workload("slow-starter", "An endpoint starts with 503", Application(2, health_path="/starting"), _slow_starter),
    Workload("quiet-site", "Balance of a quiet site", Application(2), _quiet_site),
)
