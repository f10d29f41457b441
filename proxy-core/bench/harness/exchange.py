"""One plain request, to see whether somebody is there and answers rightly."""

import http.client
import socket
import ssl
import time
from collections.abc import Callable
from pathlib import Path

from harness.failure import Failure
from harness.process import Process
from harness.scenarios import HOST

START_SECONDS = 90
# For one request to a cold JVM on a busy machine.
_ANSWER_SECONDS = 30
# Everybody shows a certificate that was made a moment ago; what is tried is the answer.
_TRUSTING = ssl._create_unverified_context()


def get(
    to: int | Path, path: str, encrypted: bool = False, host: str = HOST, coding: str = "identity"
) -> tuple[int, bytes, str]:
    """Asks a local port or a Unix socket. Returns the status, the body as it was sent, and the origin's endpoint."""
    family, address = (socket.AF_INET, ("127.0.0.1", to)) if isinstance(to, int) else (socket.AF_UNIX, str(to))
    connection = http.client.HTTPConnection(host)
    try:
        connection.sock = socket.socket(family)
        connection.sock.settimeout(_ANSWER_SECONDS)
        connection.sock.connect(address)
        if family == socket.AF_INET:
            connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if encrypted:
            connection.sock = _TRUSTING.wrap_socket(connection.sock, server_hostname=host)
        connection.request("GET", path, headers={"Host": host, "Connection": "close", "Accept-Encoding": coding})
        response = connection.getresponse()
        return response.status, response.read(), response.getheader("X-Endpoint", "")
    finally:
        connection.close()


def await_answer(
    name: str,
    process: Process,
    port: int,
    path: str = "/small",
    host: str = HOST,
    encrypted: bool = False,
    pause: float = 0.01,
) -> None:
    """Waits for the first 200."""
    await_true(name, process, f"answer 200 on port {port}", lambda: get(port, path, encrypted, host)[0] == 200, pause)


def await_true(name: str, process: Process, what: str, done: Callable[[], bool], pause: float) -> None:
    """Waits until a process has done `what`. A request that gets no response counts as not yet."""
    deadline = time.monotonic() + START_SECONDS
    while time.monotonic() < deadline:
        if process.ended():
            raise Failure(f"{name} has ended: {process.last_words()}")
        try:
            if done():
                return
        except (OSError, http.client.HTTPException):
            pass
        time.sleep(pause)
    raise Failure(f"{name} did not {what} within {START_SECONDS} s: {process.last_words()}")


def await_started(name: str, process: Process) -> None:
    """Waits until Scrimp LB has finished its start.

    /readyz cannot tell this if several run at once, because only two of them get a default port, such as 443 or 8443.
    """
    await_true(name, process, "finish its start", lambda: b"load balancer ready" in process.log.read_bytes(), 0.1)


def await_ready(name: str, process: Process, admin_port: int) -> None:
    """Waits until Scrimp LB asks for clients."""
    await_answer(name, process, admin_port, "/readyz", "localhost")


def check(name: str, port: int, path: str, expected: bytes, encrypted: bool) -> None:
    """What is fast but wrong is not compared: bodies have to be the origin's, and both endpoints have to be used."""
    endpoints = set()
    for _ in range(24):
        status, body, endpoint = get(port, path, encrypted)
        if status != 200 or body != expected:
            seen = f"{status} and {len(body)} bytes"
            raise Failure(f"{name} answers {path} with {seen}, not with the origin's {len(expected)}")
        endpoints.add(endpoint)
    if len(endpoints) < 2:
        raise Failure(f"{name} used only the endpoint {endpoints}, not both")
